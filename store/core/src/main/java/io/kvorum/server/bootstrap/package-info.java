/**
 * Finds the members of a new cluster when {@code --initial-cluster} does not list them: through
 * etcd's v3 discovery or through DNS SRV records.
 */
package io.kvorum.server.bootstrap;
