/**
 * The communication of a replica with others: reports to name servers, requests to join a group,
 * and polls of its peers for checksums, disk problems and feature levels.
 *
 * <p>Work that blocks runs in a {@link BlockingPoll}, so that no caller waits for a slow peer.
 */
package io.keelmq.broker.operate.peers;
