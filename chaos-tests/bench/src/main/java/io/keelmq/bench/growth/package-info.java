/** Measurements of clusters with many broker groups, with real processes. */
package io.keelmq.bench.growth;
