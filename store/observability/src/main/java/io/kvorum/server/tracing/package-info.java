/**
 * Distributed tracing with OpenTelemetry, with the span names and attributes of etcd 3.7. No other
 * package knows OpenTelemetry, and nothing here is loaded while tracing is off.
 */
package io.kvorum.server.tracing;
