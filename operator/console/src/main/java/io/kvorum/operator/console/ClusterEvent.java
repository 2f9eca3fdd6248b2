package io.kvorum.operator.console;

/**
 * An Event of a cluster or of one of its objects.
 *
 * @param type Normal or Warning
 * @param reason the machine-readable reason
 * @param object the object concerned, as KIND/NAME
 * @param count the number of occurrences
 * @param last the time of the last occurrence, in RFC 3339
 */
public record ClusterEvent(
    String type, String reason, String message, String object, int count, String last) {}
