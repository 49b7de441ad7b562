package io.keelmq.client.migrate.plan;

/**
 * One case of a difference. It never contains a secret.
 *
 * @param subject such as {@code topic orders}
 * @param details may be empty
 */
public record Finding(Difference difference, String subject, String details) {}
