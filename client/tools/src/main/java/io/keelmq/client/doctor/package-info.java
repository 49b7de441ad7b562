/**
 * The checks of {@code keelmq doctor}. A {@link io.keelmq.client.doctor.Observation} is collected
 * from name servers, replicas and metrics pages, and the examinations are pure functions of it.
 * Owned by the thread of the command. May import {@code io.keelmq.client}, {@code io.keelmq.common}
 * and {@code io.keelmq.v1}.
 */
package io.keelmq.client.doctor;
