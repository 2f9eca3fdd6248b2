package io.kvorum.operator.inject;

import io.kvorum.operator.crd.Api;
import io.kvorum.operator.workload.Declaration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;

/** Annotations of pods that ask for an agent, beside those that {@link io.kvorum.operator.workload.Declaration} reads. */
public final class Annotations {
  /** Prefixes that the agent keeps a copy of, by commas; all that it may read and write when absent, none when empty. */
  public static final String MIRROR = Api.GROUP + "/mirror";

  /** Port of the agent on loopback; 2379 when absent. */
  public static final String PORT = Api.GROUP + "/agent-port";

  /** Port of the agent's health and metrics; the first free one from 2381 when absent. */
  public static final String METRICS_PORT = Api.GROUP + "/agent-metrics-port";

  /** Resources of the agent's container: a ResourceRequirements in JSON, or {@code cpu=QUANTITY,memory=QUANTITY}. */
  public static final String RESOURCES = Api.GROUP + "/agent-resources";

  /** {@code true}: serializable reads of mirrored prefixes go on while the agent is cut off. */
  public static final String STALE_READS = Api.GROUP + "/stale-reads";

  /** {@code true}: the agent's readiness probe keeps counting after its first success. */
  public static final String CONTINUOUS_READINESS = Api.GROUP + "/continuous-readiness";

  /** Port on loopback where registered services answer to DNS, UDP and TCP; nowhere when absent. */
  public static final String DNS_PORT = Api.GROUP + "/dns-port";

  /** {@code true}: the agent is the pod's resolver, and forwards all other names to the pod's previous nameservers. */
  public static final String DNS = Api.GROUP + "/dns";

  /** {@code true}: the previous nameservers follow the agent in the pod's resolv.conf. */
  public static final String DNS_FALLBACK = Api.GROUP + "/dns-fallback";

  /** How long DNS keeps the instances of a service when most of them expire at once, such as {@code 5m}. */
  public static final String DNS_KEEP_EXPIRED = Api.GROUP + "/dns-keep-expired";

  /** Number or name of a container port that is registered; the only one that the containers declare when absent. */
  public static final String REGISTER_PORT = Api.GROUP + "/register-port";

  /** Metadata of the entry: {@code KEY=VALUE} by commas. */
  public static final String REGISTER_METADATA = Api.GROUP + "/register-metadata";

  /** What says that the pod is ready, in place of its readinessProbe: {@code http://127.0.0.1:PORT/PATH}, {@code tcp://…}, {@code grpc://…} or {@code none}. */
  public static final String REGISTER_READINESS = Api.GROUP + "/register-readiness";

  /** Seconds between the entry's end and the application's SIGTERM; 5 when absent. */
  public static final String DRAIN_SECONDS = Api.GROUP + "/drain-seconds";

  /** The webhook writes its warnings here, one per line, because a controller that creates a pod shows them to nobody. */
  public static final String WARNINGS = Api.GROUP + "/injection-warnings";

  private static final List<String> KNOWN =
      List.of(
          Declaration.INJECT_NAMESPACE, Declaration.PREFIXES, Declaration.REGISTER, MIRROR, PORT, METRICS_PORT, RESOURCES, STALE_READS, DNS_PORT, DNS, DNS_FALLBACK,
          DNS_KEEP_EXPIRED, REGISTER_PORT, REGISTER_METADATA, REGISTER_READINESS, DRAIN_SECONDS, CONTINUOUS_READINESS, WARNINGS);

  private static final Pattern ODD_PREFIX = Pattern.compile("^[#\\[\"']|\\s");
  private static final Pattern SECOND_PAIR = Pattern.compile("\\s[-\\w.]+=");

  private Annotations() {}

  /** Describes what is valid, but probably not what its author meant. */
  static List<String> warnings(Map<String, String> annotations, Set<String> labels) {
    List<String> warnings = new ArrayList<>(warnOfUnknown(annotations.keySet()));
    KNOWN.stream()
        .filter(name -> labels.contains(name) && !annotations.containsKey(name))
        .forEach(name -> warnings.add("the label " + name + " is ignored; make it an annotation"));
    for (String name : List.of(Declaration.PREFIXES, MIRROR, REGISTER_METADATA)) {
      Declaration.items(annotations.getOrDefault(name, "")).stream()
          .filter((name.equals(REGISTER_METADATA) ? SECOND_PAIR : ODD_PREFIX).asPredicate())
          .findFirst()
          .ifPresent(item -> warnings.add(name + ": \"" + item + "\" is taken literally as one item; separate items only with commas or newlines"));
    }
    return warnings;
  }

  private static List<String> warnOfUnknown(Set<String> names) {
    return names.stream()
        .filter(name -> name.startsWith(Api.GROUP + "/") && !KNOWN.contains(name))
        .sorted()
        .map(name -> "the unknown annotation " + name + " is ignored; " + advice(name))
        .toList();
  }

  private static String advice(String name) {
    if (name.equals(Declaration.INJECT)) {
      return "only the label of that name counts";
    }
    return KNOWN.stream()
        .filter(known -> similarity(known, name) >= 0.5)
        .max(Comparator.comparingDouble(known -> similarity(known, name)))
        .map(known -> "did you mean " + known + "?")
        .orElse("remove it");
  }

  /** Returns the share of adjacent letters that both names have (Dice's coefficient). */
  private static double similarity(String known, String name) {
    String one = known.substring(Api.GROUP.length());
    String other = name.substring(Api.GROUP.length()).toLowerCase(Locale.ROOT);
    int shared = 0;
    for (int i = 2; i <= one.length(); i++) {
      shared += other.contains(one.substring(i - 2, i)) ? 1 : 0;
    }
    return 2.0 * shared / (one.length() + other.length() - 2);
  }
}
