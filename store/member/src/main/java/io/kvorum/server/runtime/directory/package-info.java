/**
 * A member's data directory: its layout, lock and identity, the checks that refuse a start, and
 * opening and repairing the store. This package does not depend on the member's wiring.
 */
package io.kvorum.server.runtime.directory;
