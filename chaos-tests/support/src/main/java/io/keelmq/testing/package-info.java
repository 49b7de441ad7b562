/**
 * What the tests of all modules share: seeds, free ports, required tools, and the JUnit extensions
 * that register themselves. Imports only the JDK, JUnit, Awaitility and gRPC. It is not part of the
 * distribution.
 */
package io.keelmq.testing;
