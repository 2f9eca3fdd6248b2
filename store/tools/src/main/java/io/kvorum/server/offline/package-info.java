/**
 * The commands that work on the data directory of a stopped member: restore, import, export,
 * inspect and dump-log.
 */
package io.kvorum.server.offline;
