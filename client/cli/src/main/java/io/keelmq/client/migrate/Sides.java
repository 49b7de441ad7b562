package io.keelmq.client.migrate;

import io.keelmq.client.KeelClient;
import io.keelmq.client.Producer;
import io.keelmq.client.migrate.rocketmq.Rocketmq;

/** What all parts of an import work with. Each of them is thread-safe. */
record Sides(
    Rocketmq source, KeelClient client, Producer producer, Journal journal, ImportReport report) {}
