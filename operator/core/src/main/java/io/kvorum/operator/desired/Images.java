package io.kvorum.operator.desired;

import io.fabric8.kubernetes.api.model.LocalObjectReference;
import io.kvorum.operator.api.ImageSpec;
import io.kvorum.operator.api.KvorumCluster;
import java.util.List;
import java.util.Map;

/**
 * Where the store's image comes from: what a cluster says, else what the installation says for all
 * of them.
 */
public final class Images {
  /** Label of nodes. */
  public static final String ARCHITECTURE = "kubernetes.io/arch";

  private Images() {}

  /** The image of one version, by its digest too where that is known. */
  static String of(ImageSpec wanted, String version, Defaults defaults) {
    boolean own = !wanted.repository().isEmpty();
    // A digest belongs to the image of one repository and one version: it must not follow a cluster
    // to another.
    Map<String, String> digests =
        own || !wanted.digests().isEmpty() ? wanted.digests() : defaults.imageDigests();
    String image = (own ? wanted.repository() : defaults.imageRepository()) + ":" + version;
    String digest = digests.getOrDefault(version, "");
    return digest.isEmpty() ? image : image + "@" + digest;
  }

  /** The image of a cluster's agents. */
  public static String ofAgents(KvorumCluster cluster, Defaults defaults) {
    ImageSpec wanted = cluster.getSpec().image();
    return of(
        takesAgentImage(wanted, defaults) ? defaults.agentImage() : wanted,
        cluster.acceptedVersion(),
        defaults);
  }

  /** Whether that image has the native executable. Of the members' image only its name tells. */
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
   * What a node must have for the image to run on it, unless the cluster itself says which
   * architecture.
   */
  public static Map<String, String> nodes(Map<String, String> wanted, Defaults defaults) {
    String architecture = wanted.getOrDefault(ARCHITECTURE, defaults.architecture());
    return architecture.isEmpty() ? Map.of() : Map.of(ARCHITECTURE, architecture);
  }

  /** Secrets that the image is pulled with. */
  public static List<LocalObjectReference> pullSecrets(ImageSpec wanted, Defaults defaults) {
    List<String> names =
        wanted.pullSecrets().isEmpty() ? defaults.pullSecrets() : wanted.pullSecrets();
    return names.stream().map(LocalObjectReference::new).toList();
  }
}
