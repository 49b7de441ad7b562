/**
 * Surveys RocketMQ and reads its queues for an import, so that each message is either passed on or
 * reported to the operator. It writes to neither system. The import's thread and its workers call
 * it.
 */
package io.keelmq.client.migrate.source;
