/**
 * The client for Kvorum and etcd clusters that all parts of Kvorum share.
 *
 * <ul>
 *   <li>{@link io.kvorum.client.Cluster} holds the endpoints, TLS settings and credentials.
 *   <li>{@link io.kvorum.client.Connection} makes authenticated, blocking calls to one member.
 *   <li>{@link io.kvorum.client.Failover} retries such calls at other members.
 *   <li>{@link io.kvorum.client.Followed} lists and watches a key range.
 *   <li>{@link io.kvorum.client.LeasedKey} manages a key that is attached to a lease.
 * </ul>
 */
package io.kvorum.client;
