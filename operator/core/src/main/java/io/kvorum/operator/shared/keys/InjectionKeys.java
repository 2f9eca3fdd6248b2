package io.kvorum.operator.shared.keys;

import static io.kvorum.operator.shared.keys.Codec.BOOLEAN;
import static io.kvorum.operator.shared.keys.Codec.ITEMS;
import static io.kvorum.operator.shared.keys.Codec.TEXT;
import static io.kvorum.operator.shared.keys.Codec.TIME;
import static io.kvorum.operator.shared.keys.Codec.UP_TO_A_DAY;
import static io.kvorum.operator.shared.keys.Codec.number;
import static io.kvorum.operator.shared.keys.Key.SetBy.OPERATOR;
import static io.kvorum.operator.shared.keys.Key.SetBy.USERS;
import static io.kvorum.operator.shared.keys.Key.annotation;
import static io.kvorum.operator.shared.keys.Key.label;

import java.time.Duration;
import java.time.Instant;
import java.util.List;

/** The label and the annotations of pods that ask for an agent, and of the webhook. */
public final class InjectionKeys {
  /** The name of the cluster whose agent the pod gets. */
  public static final Key<String> INJECT = label("kvorum.io/inject", TEXT, USERS);

  /** The cluster's namespace. Default: the pod's. */
  public static final Key<String> INJECT_NAMESPACE =
      annotation("kvorum.io/inject-namespace", TEXT, USERS);

  /** The prefixes that the pod may read and write. Default: none. */
  public static final Key<List<String>> PREFIXES = annotation("kvorum.io/prefixes", ITEMS, USERS);

  /**
   * The prefixes of the local copy, within the pod's prefixes or `services/`. Default: all of the
   * pod's. An empty value disables the copy.
   */
  public static final Key<List<String>> MIRROR = annotation("kvorum.io/mirror", ITEMS, USERS);

  /** With `true`, the copy serves serializable reads while the cluster is unreachable. */
  public static final Key<Boolean> STALE_READS =
      annotation("kvorum.io/stale-reads", BOOLEAN, USERS);

  /**
   * With `true`, a pod that needs its cluster is not ready [during an
   * outage](injection.md#during-an-outage). Default: `false`.
   */
  public static final Key<Boolean> CONTINUOUS_READINESS =
      annotation("kvorum.io/continuous-readiness", BOOLEAN, USERS);

  /** The agent's loopback port. Default: `2379`. */
  public static final Key<Integer> AGENT_PORT =
      annotation("kvorum.io/agent-port", number(1024, 65_535, ""), USERS);

  /** The port for health checks and metrics. Default: the first free one from 2381. */
  public static final Key<Integer> AGENT_METRICS_PORT =
      annotation("kvorum.io/agent-metrics-port", number(1024, 65_535, ""), USERS);

  /**
   * The [resources](injection.md#resources), as `cpu=…,memory=…` or a `ResourceRequirements` object
   * in JSON.
   */
  public static final Key<List<String>> AGENT_RESOURCES =
      annotation("kvorum.io/agent-resources", ITEMS, USERS);

  /** With `true`, the agent is the pod's [resolver](injection.md#dns). Default: `false`. */
  public static final Key<Boolean> DNS = annotation("kvorum.io/dns", BOOLEAN, USERS);

  /**
   * With `true`, the resolver gets a [fallback](injection.md#while-the-agent-restarts). Default:
   * `false`.
   */
  public static final Key<Boolean> DNS_FALLBACK =
      annotation("kvorum.io/dns-fallback", BOOLEAN, USERS);

  /** A loopback port for DNS, which does not change the pod's resolver. */
  public static final Key<Integer> DNS_PORT =
      annotation("kvorum.io/dns-port", number(1, 65_535, ""), USERS);

  /**
   * How long DNS [keeps expired instances](../dns.md#when-most-of-a-service-expires). Default: `0`.
   */
  public static final Key<Duration> DNS_KEEP_EXPIRED =
      annotation("kvorum.io/dns-keep-expired", UP_TO_A_DAY, USERS);

  /**
   * The service under which the pod is [registered](injection.md#service-registration), as a DNS
   * label.
   */
  public static final Key<String> REGISTER = annotation("kvorum.io/register", TEXT, USERS);

  /** The number or name of the port to register. Default: the pod's only TCP port. */
  public static final Key<String> REGISTER_PORT =
      annotation("kvorum.io/register-port", TEXT, USERS);

  /** Metadata such as `weight=10,…`. */
  public static final Key<List<String>> REGISTER_METADATA =
      annotation("kvorum.io/register-metadata", ITEMS, USERS);

  /**
   * `none` to register the pod always, or a [URL](../service-discovery.md#readiness-probes) such as
   * `http://:8080/ready` that replaces the probe's request or command. Its host is empty or a
   * loopback address.
   */
  public static final Key<String> REGISTER_READINESS =
      annotation("kvorum.io/register-readiness", TEXT, USERS);

  /**
   * How long containers without a `preStop` hook keep running after deregistration, up to half of
   * the grace period. Default: `5`.
   */
  public static final Key<Integer> DRAIN_SECONDS =
      annotation("kvorum.io/drain-seconds", number(0, 3_600, "s"), USERS);

  /**
   * A pod has the webhook's warnings, one on each line, because its controller shows them to
   * nobody.
   */
  public static final Key<String> INJECTION_WARNINGS =
      annotation("kvorum.io/injection-warnings", TEXT, OPERATOR);

  /** The webhook's Secret has the time at which the phase of its CA began. */
  public static final Key<Instant> PHASE_SINCE =
      annotation("kvorum.io/phase-since", TIME, OPERATOR);

  /** The annotations that a pod can have. Any other one under {@code kvorum.io/} gets a warning. */
  public static final List<Key<?>> OF_PODS =
      List.of(
          INJECT_NAMESPACE,
          PREFIXES,
          REGISTER,
          MIRROR,
          AGENT_PORT,
          AGENT_METRICS_PORT,
          AGENT_RESOURCES,
          STALE_READS,
          DNS_PORT,
          DNS,
          DNS_FALLBACK,
          DNS_KEEP_EXPIRED,
          REGISTER_PORT,
          REGISTER_METADATA,
          REGISTER_READINESS,
          DRAIN_SECONDS,
          CONTINUOUS_READINESS,
          INJECTION_WARNINGS);

  private InjectionKeys() {}
}
