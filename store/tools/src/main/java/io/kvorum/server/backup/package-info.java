/** Backups: the run that ships a member's frozen state to a repository, and what makes a data directory of it again. */
package io.kvorum.server.backup;
