/** The command that rehearses a migration from etcd. */
package io.kvorum.server.rehearsal;
