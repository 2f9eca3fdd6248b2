/**
 * Assembles a running member from its parts: the data directory, consensus, the services and the
 * ports. {@link io.kvorum.server.runtime.Server} starts and stops one.
 */
package io.kvorum.server.runtime;
