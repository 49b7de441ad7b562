/**
 * A whole cluster of one broker in this JVM: for tests of applications, and for {@code bin/dev}.
 */
package io.keelmq.embedded;
