package io.kvorum.client;

import io.grpc.Channel;
import io.grpc.ManagedChannel;
import io.grpc.StatusRuntimeException;
import java.time.Duration;
import java.util.function.Function;

/**
 * Makes blocking calls to one member, with an auth token if the cluster requires one. A token
 * becomes invalid when it expires or when users or roles change. A call that fails for that reason
 * is retried once with a new token. Thread-safe.
 */
public final class Connection implements AutoCloseable {
  private final ManagedChannel channel;
  private final Login login;

  /**
   * Creates a connection. Nothing is sent before the first call.
   *
   * @param channel is closed together with this connection
   * @param loginTimeout the timeout of each login
   */
  public Connection(ManagedChannel channel, Credentials credentials, Duration loginTimeout) {
    this.channel = channel;
    this.login =
        new Login(credentials, loginTimeout.toNanos(), System::nanoTime, Login.Listener.NONE);
  }

  /**
   * Makes a call. A streaming call must wait for its first response inside {@code call}, because an
   * invalid token is reported there.
   *
   * @throws StatusRuntimeException if the call or the login fails
   */
  public <T> T call(Function<Channel, T> call) {
    String token = token();
    try {
      return call.apply(Headers.withToken(channel, token));
    } catch (StatusRuntimeException refused) {
      if (!login.concerns(refused.getStatus())) {
        throw refused;
      }
      login.refused(token);
      return call.apply(Headers.withToken(channel, token()));
    }
  }

  /** Returns the channel, which sends no auth token. */
  public ManagedChannel channel() {
    return channel;
  }

  private String token() {
    return Calls.join(login.token(channel));
  }

  /** Cancels all calls and closes the channel. */
  @Override
  public void close() {
    channel.shutdownNow();
  }
}
