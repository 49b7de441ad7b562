package io.keelmq.client.cli.bench;

import io.keelmq.client.cli.base.ParentCommand;
import picocli.CommandLine.Command;

/** {@code keelmq bench}. */
@Command(
    name = "bench",
    description = "Measures the throughput and latency of a cluster.",
    subcommands = {BenchProduce.class, BenchRead.class, BenchConsume.class})
public final class BenchCommand extends ParentCommand {}
