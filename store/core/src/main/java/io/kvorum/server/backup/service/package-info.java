/**
 * The member's side of a backup: the gRPC service that freezes a state for a client to read, and
 * the marks that retain the WAL for the next incremental backup.
 */
package io.kvorum.server.backup.service;
