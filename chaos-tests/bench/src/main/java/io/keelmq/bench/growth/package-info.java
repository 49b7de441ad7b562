/** Measurements of clusters with many broker groups or many topics, with real processes. */
package io.keelmq.bench.growth;
