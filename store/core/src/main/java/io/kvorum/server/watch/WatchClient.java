package io.kvorum.server.watch;

import io.grpc.Context;
import io.kvorum.protocol.v1.LoadClient;
import io.kvorum.server.share.Client;

/** The client behind a watch stream. Once the stream is open, only the watch thread calls it. */
public interface WatchClient {
  /** A client that nobody accounts for. */
  WatchClient UNKNOWN =
      new WatchClient() {
        @Override
        public Client identity() {
          return Client.NOBODY;
        }

        @Override
        public LoadClient describe() {
          return LoadClient.getDefaultInstance();
        }

        @Override
        public void sent(byte[] key, long bytes) {}

        @Override
        public int sharePercent() {
          return 100;
        }
      };

  /** Holds the client in the context of a Watch call. */
  Context.Key<WatchClient> CURRENT = Context.keyWithDefault("watch client", UNKNOWN);

  /** Returns a value that is equal for all streams of the same client. */
  Client identity();

  LoadClient describe();

  /** Counts bytes of events for the watcher of a key or of a range that starts at the key. */
  void sent(byte[] key, long bytes);

  /** The share of time that the client may spend on history at the moment, from 1 to 100. */
  int sharePercent();
}
