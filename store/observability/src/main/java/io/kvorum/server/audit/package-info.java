/**
 * The audit log. {@link io.kvorum.server.audit.Audit} is the entry point. Calls become events on
 * the threads that serve them, and one thread formats and writes the events.
 */
package io.kvorum.server.audit;
