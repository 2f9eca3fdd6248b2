package io.kvorum.client;

import io.grpc.Channel;

/** Provides a channel to one member of a cluster at a time. Thread-safe. */
public interface Route extends AutoCloseable {
  /** Returns the channel to the current member. */
  Channel channel();

  /**
   * Switches to the next member, unless that has already happened.
   *
   * @param failed the result of {@link #channel} on which a call failed
   */
  void turn(Channel failed);

  /** Closes the connections that this route has opened. */
  @Override
  void close();

  /** Returns a route over a channel that fails over by itself. The caller closes the channel. */
  static Route of(Channel channel) {
    return new Route() {
      @Override
      public Channel channel() {
        return channel;
      }

      @Override
      public void turn(Channel failed) {
        // The channel fails over by itself.
      }

      @Override
      public void close() {
        // The caller closes the channel.
      }
    };
  }
}
