/** {@code kvorum undo}, which puts keys of a live cluster back as they were. */
package io.kvorum.server.undo;
