/**
 * Holds a consumer group to one rate in the whole cluster. Each broker lines up its deliveries, and
 * books turns for them at the leader of the first broker group. Nothing here blocks or is stored.
 * It imports only the quotas of {@code access}.
 */
package io.keelmq.broker.serve.rates;
