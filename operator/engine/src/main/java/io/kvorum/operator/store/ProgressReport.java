package io.kvorum.operator.store;

import java.time.Duration;

/**
 * A member's response to {@code /progress}.
 *
 * @param startedMillis identifies the process
 * @param activity empty if the process does no long work
 * @param detail the step and how far it is
 * @param workBytes grows whenever the process advances
 * @param idle the time since it last grew
 */
public record ProgressReport(
    long startedMillis,
    String activity,
    String detail,
    long workBytes,
    Duration idle,
    long appliedIndex) {}
