/** Clusters and clients for the serving tests. */
package io.keelmq.broker.serve.api.testing;
