/** Creates and checks golden folders: the data of a replica as a release has written it. */
package io.keelmq.chaos.golden;
