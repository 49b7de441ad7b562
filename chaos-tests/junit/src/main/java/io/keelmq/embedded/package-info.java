/**
 * A broker in this JVM, for the tests of applications: see {@link
 * io.keelmq.embedded.KeelExtension}. The module {@code chaos-tests/local} adds the program of
 * {@code bin/dev} to this package, and the tests of {@code chaos-tests} add clusters with links
 * that can be cut.
 */
package io.keelmq.embedded;
