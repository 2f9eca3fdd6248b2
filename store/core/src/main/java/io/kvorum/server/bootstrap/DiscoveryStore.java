package io.kvorum.server.bootstrap;

import io.kvorum.server.cluster.BootstrapException;
import java.io.IOException;
import java.util.List;

/**
 * The keys of the discovery cluster, through which the members of a new cluster find each other.
 * Methods throw {@link IOException} for failures that can be retried, and {@link
 * BootstrapException} for permanent ones.
 */
interface DiscoveryStore extends AutoCloseable {
  /**
   * A key and its value.
   *
   * @param created the key's create revision
   */
  record Entry(String key, String value, long created) {}

  /**
   * All keys with a prefix.
   *
   * @param revision the revision at which they were read
   */
  record Listing(List<Entry> entries, long revision) {}

  /** Returns the key's value, or an empty list if the key does not exist. */
  List<String> read(String key) throws IOException, BootstrapException, InterruptedException;

  Listing list(String prefix) throws IOException, BootstrapException, InterruptedException;

  void put(String key, String value) throws IOException, BootstrapException, InterruptedException;

  /** Waits, without a timeout, until a key with the prefix changes at or after the revision. */
  void awaitChange(String prefix, long revision)
      throws IOException, BootstrapException, InterruptedException;

  @Override
  void close();
}
