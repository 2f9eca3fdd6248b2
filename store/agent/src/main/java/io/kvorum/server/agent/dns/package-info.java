/**
 * The agent's DNS server, which listens on loopback addresses only.
 *
 * <p>{@link io.kvorum.server.agent.dns.DnsServer} has the sockets. {@code Responder} answers a
 * query from the {@code Zone} of the registered services, or passes it to the {@code Forwarder}.
 * {@link io.kvorum.server.agent.dns.WatchedServices} keeps the services up to date, so no query
 * causes a request to the cluster.
 *
 * <p>Messages are read and written here, because Netty's codec changes names with unusual bytes and
 * cannot compress names.
 */
package io.kvorum.server.agent.dns;
