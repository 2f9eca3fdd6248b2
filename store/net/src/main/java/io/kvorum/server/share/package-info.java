/** Accounts for what each client holds of a member's resources, and keeps it within its share. */
package io.kvorum.server.share;
