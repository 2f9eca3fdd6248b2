package io.kvorum.operator.console;

/**
 * Something that happened to a cluster.
 *
 * @param type Normal or Warning
 * @param reason in one word for programs
 * @param object what it is about, as KIND/NAME
 * @param count how often
 * @param last when it last did, as RFC 3339
 */
public record ClusterEvent(
    String type, String reason, String message, String object, int count, String last) {}
