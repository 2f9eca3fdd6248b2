/**
 * How the members of a new cluster find each other when {@code --initial-cluster} does not name
 * them: through another cluster, or by records of a domain.
 */
package io.kvorum.server.bootstrap;
