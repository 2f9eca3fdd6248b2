package io.kvorum.server.agent.registration;

import com.google.protobuf.ByteString;
import io.kvorum.client.EntryLimits;
import io.kvorum.client.ServiceEntry;
import io.kvorum.server.agent.probe.ReadinessSettings;
import java.nio.charset.StandardCharsets;

/**
 * The registration of one instance.
 *
 * @param prefix the prefix of all services; a missing trailing slash is added
 * @param service the name of the service, without a slash
 * @param instance the name of the instance, without a slash; usually that of the pod
 * @param ttlSeconds the TTL of the lease, which is how long the entry outlives a dead instance
 */
public record RegistrationSettings(
    String prefix,
    String service,
    String instance,
    ServiceEntry endpoint,
    long ttlSeconds,
    ReadinessSettings readiness) {
  private static final long TTL_MIN_SECONDS = 1;
  private static final long TTL_MAX_SECONDS = 3_600;
  private static final int NAME_BYTES_MAX = 253;

  /**
   * Validates the settings.
   *
   * @throws IllegalArgumentException with a message that names the wrong flag, or the limit that
   *     the entry exceeds
   */
  public RegistrationSettings {
    prefix = withSlash(prefix);
    String rule = " name of 1 to " + NAME_BYTES_MAX + " bytes without a slash";
    check(isName(service), "--register=" + service + " is not a service" + rule);
    check(isName(instance), "--register-name=" + instance + " is not an instance" + rule);
    check(
        ttlSeconds >= TTL_MIN_SECONDS && ttlSeconds <= TTL_MAX_SECONDS,
        "--register-ttl must be from " + TTL_MIN_SECONDS + " to " + TTL_MAX_SECONDS + " seconds");
    EntryLimits.check(
        ByteString.copyFromUtf8(prefix + service + "/" + instance),
        ByteString.copyFromUtf8(endpoint.toJson()));
  }

  /** Adds the trailing slash that clientv3's resolver expects, unless the prefix is empty. */
  public static String withSlash(String prefix) {
    return prefix.isEmpty() || prefix.endsWith("/") ? prefix : prefix + "/";
  }

  private static boolean isName(String name) {
    int bytes = name.getBytes(StandardCharsets.UTF_8).length;
    return bytes > 0 && bytes <= NAME_BYTES_MAX && name.indexOf('/') < 0;
  }

  private static void check(boolean holds, String message) {
    if (!holds) {
      throw new IllegalArgumentException(message);
    }
  }

  /** Returns the key of the entry: the prefix, the service, a slash and the instance. */
  public ByteString key() {
    return ByteString.copyFromUtf8(prefix + service + "/" + instance);
  }

  ByteString value() {
    return ByteString.copyFromUtf8(endpoint.toJson());
  }

  /** Returns the registered address without its port. */
  String host() {
    return endpoint.address().substring(0, endpoint.address().lastIndexOf(':'));
  }
}
