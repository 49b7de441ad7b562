package io.keelmq.client.cli.base;

import java.io.InputStream;
import java.io.PrintStream;
import java.time.InstantSource;
import java.util.Map;
import java.util.function.LongSupplier;

/**
 * The environment of a command: streams, variables and clock. Immutable.
 *
 * @param inIsTerminal standard input is a terminal, so that a user can answer a question
 * @param outIsTerminal standard output is a terminal
 * @param errIsTerminal standard error is a terminal, so that a line can be rewritten in place
 */
public record Console(
    InputStream in,
    Output out,
    PrintStream err,
    Map<String, String> variables,
    boolean inIsTerminal,
    boolean outIsTerminal,
    boolean errIsTerminal,
    InstantSource clock,
    LongSupplier nanos,
    Stop stop) {}
