package io.keelmq.client.migrate.copy;

import io.keelmq.client.KeelClient;
import io.keelmq.client.Producer;
import io.keelmq.client.migrate.rocketmq.Rocketmq;
import io.keelmq.client.migrate.source.ImportReport;

/** What all parts of an import work with. Each of them is thread-safe. */
public record Sides(
    Rocketmq source, KeelClient client, Producer producer, Journal journal, ImportReport report) {}
