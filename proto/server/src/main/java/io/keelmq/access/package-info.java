/**
 * Rights, secrets, quotas and the audit log, apart from any transport. It imports {@code common}
 * and the protocol. Only the audit log has a thread.
 */
package io.keelmq.access;
