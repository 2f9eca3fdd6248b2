package io.kvorum.server.bootstrap;

import io.kvorum.server.cluster.BootstrapException;
import java.io.IOException;
import java.util.List;

/**
 * Keys of the cluster that members of a new one find each other through. What it does not answer is
 * an {@link IOException} and may be tried again; what trying again cannot change is a {@link
 * BootstrapException}.
 */
interface DiscoveryStore extends AutoCloseable {
  /**
   * A key and what it holds.
   *
   * @param created the revision that it was created at
   */
  record Entry(String key, String value, long created) {}

  /**
   * All keys that begin with a text.
   *
   * @param revision that they are of
   */
  record Listing(List<Entry> entries, long revision) {}

  /** What a key holds; nothing when there is no such key. */
  List<String> read(String key) throws IOException, BootstrapException;

  Listing list(String prefix) throws IOException, BootstrapException;

  void put(String key, String value) throws IOException, BootstrapException;

  /**
   * Returns when a key that begins with {@code prefix} has changed at a revision or behind it. That
   * may take as long as it likes.
   */
  void awaitChange(String prefix, long revision)
      throws IOException, BootstrapException, InterruptedException;

  @Override
  void close();
}
