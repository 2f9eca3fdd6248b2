package io.kvorum.operator.cluster.member;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.SerializationFeature;
import io.kvorum.operator.crd.KvorumCluster;
import io.kvorum.operator.crd.KvorumClusterSpec;
import io.kvorum.operator.crd.PodTemplate;
import io.kvorum.operator.crd.StartMode;
import io.kvorum.operator.crd.TlsSpec;
import io.kvorum.operator.shared.objects.Defaults;
import io.kvorum.operator.shared.objects.Digest;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * Tells whether a pod is of the present template. It covers the wishes that a member consumes, not the pod that they lead to: an operator of another version
 * that makes pods a little differently does not restart anybody. Labels, annotations and reloadable options are left out; they change while the pod runs.
 */
public final class TemplateHash {
  private static final int LENGTH = 16;

  /** Raised only when pods must be made anew whatever the user wishes. */
  private static final int TEMPLATE = 1;

  private static final ObjectMapper JSON = new ObjectMapper().enable(SerializationFeature.ORDER_MAP_ENTRIES_BY_KEYS);

  private TemplateHash() {}

  /** The hash that an up-to-date member's pod carries. */
  public static String of(KvorumCluster cluster, Defaults defaults) {
    return hash(cluster, defaults, MemberConfig.restartHash(cluster.getSpec()), false);
  }

  /**
   * Returns the hash that a pod's recorded one stands for. A pod of an operator before 0.4.0 mounts the user's TLS Secret itself, and is up to date for as
   * long as the spec names that Secret.
   */
  public static String normalized(String recorded, KvorumCluster cluster, Defaults defaults) {
    String upgraded = upgraded(recorded, cluster, defaults);
    return upgraded.equals(hash(cluster, defaults, MemberConfig.restartHash(cluster.getSpec()), true)) ? of(cluster, defaults) : upgraded;
  }

  /**
   * Returns what a pod of this spec should record in place of a hash from before 0.8.0, which covers some reloadable options. Any other hash is returned
   * unchanged.
   */
  public static String upgraded(String recorded, KvorumCluster cluster, Defaults defaults) {
    String former = MemberConfig.formerRestartHash(cluster.getSpec());
    String present = MemberConfig.restartHash(cluster.getSpec());
    return Stream.of(false, true)
        .filter(directMounts -> !former.equals(present) && recorded.equals(hash(cluster, defaults, former, directMounts)))
        .map(directMounts -> hash(cluster, defaults, present, directMounts))
        .findFirst()
        .orElse(recorded);
  }

  private static String hash(KvorumCluster cluster, Defaults defaults, String options, boolean directMounts) {
    KvorumClusterSpec spec = cluster.getSpec();
    PodTemplate pod = spec.podTemplate();
    TreeMap<String, Object> wishes = new TreeMap<>();
    wishes.put("template", TEMPLATE);
    wishes.put("image", MemberPod.image(cluster, defaults));
    wishes.put("options", options);
    wishes.put("jvmOptions", spec.jvmOptions());
    wishes.put("tls", plane(spec.tls().client(), directMounts) + "/" + plane(spec.tls().peer(), directMounts));
    putPresent(wishes, "resources", spec.resources());
    putPresent(wishes, "affinity", pod.affinity());
    putPresent(wishes, "securityContext", pod.securityContext());
    putPresent(wishes, "terminationGracePeriodSeconds", pod.terminationGracePeriodSeconds());
    putPresent(wishes, "schedulerName", MemberPod.orNull(pod.schedulerName()));
    putPresent(wishes, "runtimeClassName", MemberPod.orNull(pod.runtimeClassName()));
    putPresent(wishes, "spread", spec.spread() == null ? null : spec.spread().require());
    wishes.put("nodeSelector", pod.nodeSelector());
    wishes.put("tolerations", pod.tolerations());
    wishes.put("topologySpreadConstraints", pod.topologySpreadConstraints());
    wishes.put("priorityClassName", pod.priorityClassName());
    wishes.put("extraEnv", pod.extraEnv());
    if (!StandbySource.files(spec).isEmpty()) {
      wishes.put("standby", StandbySource.files(spec).stream().map(file -> file.secret() + "/" + file.key()).toList());
    }
    try {
      return Digest.sha256(JSON.writeValueAsString(wishes)).substring(0, LENGTH);
    } catch (JsonProcessingException e) {
      throw new IllegalStateException(e);
    }
  }

  /** The hash that a pod started in this mode carries: one that forces a new cluster is outdated at once, so that it is restarted without the force. */
  static String of(KvorumCluster cluster, Defaults defaults, StartMode mode) {
    return mode == StartMode.FORCE_NEW_CLUSTER ? "forced" : of(cluster, defaults);
  }

  private static void putPresent(TreeMap<String, Object> wishes, String name, Object value) {
    if (value != null) {
      wishes.put(name, value);
    }
  }

  private static String plane(TlsSpec.Plane plane, boolean directMounts) {
    return (plane.on() ? directMounts && plane.mode() == TlsSpec.Mode.SECRET ? "secret:" + plane.secretRef() : "own" : "off")
        + (plane.clientAuth() == TlsSpec.ClientAuth.REQUIRED ? "+required" : "");
  }
}
