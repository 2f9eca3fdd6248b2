package io.kvorum.client;

import io.grpc.Channel;
import io.grpc.ClientInterceptors;
import io.grpc.Metadata;
import io.grpc.stub.MetadataUtils;

/** The gRPC metadata that etcd's API uses. */
public final class Headers {
  /** The auth token: the result of {@code Authenticate}, or a JWT. */
  public static final Metadata.Key<String> TOKEN =
      Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER);

  /** Makes a member without a leader fail the call instead of silently serving stale data. */
  public static final Metadata.Key<String> HAS_LEADER =
      Metadata.Key.of("hasleader", Metadata.ASCII_STRING_MARSHALLER);

  private Headers() {}

  /**
   * Returns a channel that sends the auth token with each call.
   *
   * @param token empty to send none
   */
  public static Channel withToken(Channel channel, String token) {
    return token.isEmpty() ? channel : with(channel, TOKEN, token);
  }

  /** Returns a channel whose calls fail on a member that has no leader. */
  public static Channel withLeader(Channel channel) {
    return with(channel, HAS_LEADER, "true");
  }

  private static Channel with(Channel channel, Metadata.Key<String> key, String value) {
    Metadata headers = new Metadata();
    headers.put(key, value);
    return ClientInterceptors.intercept(
        channel, MetadataUtils.newAttachHeadersInterceptor(headers));
  }
}
