/**
 * Internal: how a reader reads by offset. A {@link io.keelmq.client.read.ReadCursor} gives the
 * messages to the application and knows its offsets; its {@link io.keelmq.client.read.ReadSession}
 * with a broker group reads ahead over one {@link io.keelmq.client.route.PacedStream}, normally to
 * the group's leader.
 *
 * <p>The polling thread owns the cursor, the loop owns sessions and streams. May import {@code
 * route}, the values and errors of {@code io.keelmq.client}, the protocol and gRPC.
 */
package io.keelmq.client.read;
