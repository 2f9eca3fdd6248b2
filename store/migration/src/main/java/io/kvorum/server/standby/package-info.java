/**
 * Follows another cluster over its client API, with identical revisions, and promotes the copy.
 * docs/internals/standby.md describes the protocol.
 */
package io.kvorum.server.standby;
