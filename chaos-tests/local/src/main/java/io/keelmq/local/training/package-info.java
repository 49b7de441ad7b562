/** The training run that makes brokers load the classes for the class archive. */
package io.keelmq.local.training;
