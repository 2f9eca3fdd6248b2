package io.kvorum.operator.cluster.member;

import io.kvorum.operator.crd.Api;
import io.kvorum.operator.crd.KvorumClusterSpec;
import io.kvorum.operator.crd.StartMode;
import io.kvorum.operator.crd.TlsSpec;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Function;

/** The configuration of one member: what the specification asks for, at the place where the member runs. */
public final class MemberConfig {

  /** The fields of the spec that stand for options. A field takes precedence over {@code spec.config}. */
  private static final List<Field> FIELDS =
      List.of(
          new Field("quotaBytes", "quota-backend-bytes", KvorumClusterSpec::quotaBytes),
          new Field("autoCompaction", "auto-compaction-mode", spec -> spec.autoCompaction() == null ? null : spec.autoCompaction().mode().name().toLowerCase(Locale.ROOT)),
          new Field("autoCompaction", "auto-compaction-retention", spec -> spec.autoCompaction() == null ? null : spec.autoCompaction().serverRetention()),
          new Field("heartbeatInterval", "heartbeat-interval", spec -> millis(spec.heartbeatInterval())),
          new Field("electionTimeout", "election-timeout", spec -> millis(spec.electionTimeout())));

  /** @param value returns null if the field is not set */
  private record Field(String name, String option, Function<KvorumClusterSpec, Object> value) {}

  private MemberConfig() {}

  /**
   * Where a member runs.
   *
   * @param clientListen URL to listen on for clients
   * @param clientUrl URL that clients are told
   * @param peerListen URL to listen on for other members
   * @param peerUrl URL that other members are told
   * @param metricsListen URL for health and metrics in plain text, empty for none
   * @param dataDirectory of the member
   * @param tlsDirectory holds client/ and peer/ with ca.crt, tls.crt and tls.key
   */
  public record Place(
      String name, String clientListen, String clientUrl, String peerListen, String peerUrl, String metricsListen, String dataDirectory, String tlsDirectory) {}

  /**
   * How a member begins.
   *
   * @param clusterToken token of the cluster
   * @param initialPeers the members it begins with, as NAME=URL, its own included
   */
  public record Beginning(StartMode mode, String clusterToken, List<String> initialPeers) {
    public Beginning {
      initialPeers = List.copyOf(initialPeers);
    }
  }

  /** All options of a member. */
  public static ServerOptions options(KvorumClusterSpec spec, Place place, Beginning beginning) {
    SortedMap<String, String> values = new TreeMap<>(common(spec, ConfigOptions.canonical(spec.config())));
    // From spec.config, this option would split the cluster at the next restart.
    values.remove("force-new-cluster");
    values.put("name", place.name());
    values.put("data-dir", place.dataDirectory());
    values.put("listen-client-urls", place.clientListen());
    values.put("advertise-client-urls", place.clientUrl());
    values.put("listen-peer-urls", place.peerListen());
    values.put("initial-advertise-peer-urls", place.peerUrl());
    values.put("listen-metrics-urls", place.metricsListen());
    values.put("initial-cluster", String.join(",", beginning.initialPeers()));
    values.put("initial-cluster-token", beginning.clusterToken());
    values.put("initial-cluster-state", beginning.mode() == StartMode.EXISTING ? "existing" : "new");
    if (beginning.mode() == StartMode.FORCE_NEW_CLUSTER) {
      values.put("force-new-cluster", "true");
      values.put("force-new-cluster-token", beginning.clusterToken());
    }
    values.putAll(StandbySource.options(spec, place.tlsDirectory()));
    tls(values, spec.tls().client(), "", place.tlsDirectory() + "/client", spec.tls().client().clientAuth() == TlsSpec.ClientAuth.REQUIRED);
    tls(values, spec.tls().peer(), "peer-", place.tlsDirectory() + "/peer", true);
    return new ServerOptions(values);
  }

  /** The part of the options that all members share and that only a restart changes: what of them a pod template's hash covers. */
  public static String restartHash(KvorumClusterSpec spec) {
    // As they are written: whoever keeps a former name keeps the members that run with it.
    SortedMap<String, String> values = new TreeMap<>(common(spec, spec.config()));
    values.keySet().removeIf(ConfigOptions::isReloadable);
    values.put("tls", spec.tls().client().on() + "," + spec.tls().client().clientAuth() + "," + spec.tls().peer().on());
    return new ServerOptions(values).hash();
  }

  /** The hash that stands for "runs with the options that the specification asks for", whatever the member. */
  public static String sharedHash(KvorumClusterSpec spec) {
    return new ServerOptions(new TreeMap<>(common(spec, ConfigOptions.canonical(spec.config())))).hash();
  }

  private static Map<String, String> common(KvorumClusterSpec spec, Map<String, String> config) {
    Map<String, String> values = new TreeMap<>(config);
    FIELDS.forEach(field -> Optional.ofNullable(field.value().apply(spec)).ifPresent(value -> values.put(field.option(), value.toString())));
    return values;
  }

  /** The names of the fields that stand for options. */
  public static List<String> fields() {
    return FIELDS.stream().map(Field::name).distinct().toList();
  }

  private static Long millis(String duration) {
    return duration == null || duration.isEmpty() ? null : Api.duration(duration).toMillis();
  }

  private static void tls(Map<String, String> values, TlsSpec.Plane plane, String prefix, String directory, boolean clientAuth) {
    if (plane.on()) {
      values.put(prefix + "cert-file", directory + "/tls.crt");
      values.put(prefix + "key-file", directory + "/tls.key");
      if (clientAuth) {
        // An authority to trust alone would already make the server ask every client for a certificate.
        values.put(prefix + "trusted-ca-file", directory + "/ca.crt");
        values.put(prefix + "client-cert-auth", "true");
      }
    }
  }
}
