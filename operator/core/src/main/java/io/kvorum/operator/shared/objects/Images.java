package io.kvorum.operator.shared.objects;

import io.fabric8.kubernetes.api.model.LocalObjectReference;
import io.kvorum.operator.crd.ImageSpec;
import io.kvorum.operator.crd.KvorumCluster;
import java.util.List;
import java.util.Map;

/** Chooses container images. A cluster's own settings override the operator's defaults. */
public final class Images {
  /** The node label that holds the CPU architecture. */
  public static final String ARCHITECTURE = "kubernetes.io/arch";

  private Images() {}

  /** Returns the image of a version, pinned by its digest if that is known. */
  public static String of(ImageSpec wanted, String version, Defaults defaults) {
    boolean own = !wanted.repository().isEmpty();
    // The default digests are valid only for the default repository.
    Map<String, String> digests =
        own || !wanted.digests().isEmpty() ? wanted.digests() : defaults.imageDigests();
    String image = (own ? wanted.repository() : defaults.imageRepository()) + ":" + version;
    String digest = digests.getOrDefault(version, "");
    return digest.isEmpty() ? image : image + "@" + digest;
  }

  /** Returns the image of a cluster's agents. */
  public static String ofAgents(KvorumCluster cluster, Defaults defaults) {
    ImageSpec wanted = cluster.getSpec().image();
    return of(
        takesAgentImage(wanted, defaults) ? defaults.agentImage() : wanted,
        cluster.acceptedVersion(),
        defaults);
  }

  /**
   * Whether the agents' image has the native executable. For the members' image, only the name
   * shows that.
   */
  public static boolean hasNativeAgents(KvorumCluster cluster, Defaults defaults) {
    ImageSpec wanted = cluster.getSpec().image();
    String members =
        wanted.repository().isEmpty() ? defaults.imageRepository() : wanted.repository();
    return takesAgentImage(wanted, defaults) || members.endsWith("-native");
  }

  private static boolean takesAgentImage(ImageSpec wanted, Defaults defaults) {
    return wanted.repository().isEmpty() && !defaults.agentImage().repository().isEmpty();
  }

  /**
   * Returns the node selector for the image's architecture. The cluster's own selector takes
   * precedence.
   */
  public static Map<String, String> nodes(Map<String, String> wanted, Defaults defaults) {
    String architecture = wanted.getOrDefault(ARCHITECTURE, defaults.architecture());
    return architecture.isEmpty() ? Map.of() : Map.of(ARCHITECTURE, architecture);
  }

  /** Returns the image pull Secrets. */
  public static List<LocalObjectReference> pullSecrets(ImageSpec wanted, Defaults defaults) {
    List<String> names =
        wanted.pullSecrets().isEmpty() ? defaults.pullSecrets() : wanted.pullSecrets();
    return names.stream().map(LocalObjectReference::new).toList();
  }
}
