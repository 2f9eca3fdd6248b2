package io.kvorum.server.backup.repository;

import java.time.Instant;

/**
 * The storage's promise to keep an object.
 *
 * @param mode in the provider's words, such as {@code COMPLIANCE} or {@code Unlocked}
 */
public record ObjectLock(Instant until, String mode) {}
