/**
 * The program {@code kubernetes-job}, with which the Helm chart's Job creates and updates the
 * servers. It runs on one thread, and speaks only to the API server of Kubernetes.
 */
package io.keelmq.local.kubernetes;
