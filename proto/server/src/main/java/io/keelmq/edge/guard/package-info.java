/**
 * The check of each call and each Remoting request: its caller, rights and quotas. Imports the
 * other packages of {@code edge}.
 */
package io.keelmq.edge.guard;
