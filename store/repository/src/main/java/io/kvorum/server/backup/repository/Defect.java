package io.kvorum.server.backup.repository;

/**
 * Why a backup cannot be restored.
 *
 * @param missingFile whether a deleted file can explain it
 */
public record Defect(String text, boolean missingFile) {}
