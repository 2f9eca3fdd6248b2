package io.kvorum.operator.shared.objects;

import io.kvorum.operator.crd.ImageSpec;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * What the operator's installation decides for all clusters.
 *
 * @param imageRepository image of the members when a cluster names none
 * @param clusterDomain DNS domain of the Kubernetes cluster, e.g. cluster.local
 * @param imageDigests digest of that image by version; versions that are not listed are pulled by their tag alone
 * @param pullSecrets names of Secrets for clusters that name none, in each cluster's namespace
 * @param assignedUsers the platform gives pods their users and groups, and refuses others
 * @param architecture of the nodes that the image runs on, as their label kubernetes.io/arch has it; empty for all
 * @param agentImage native image for the agents of clusters that name no image; without a repository they run the members' image
 */
public record Defaults(
    String imageRepository, String clusterDomain, Map<String, String> imageDigests, List<String> pullSecrets, boolean assignedUsers, String architecture,
    ImageSpec agentImage) {
  /** The maximum number of clusters in a rolling update at the same time. */
  public static final int CLUSTERS_AT_ONCE = 5;

  public Defaults {
    imageDigests = Map.copyOf(imageDigests);
    pullSecrets = List.copyOf(pullSecrets);
  }

  /** Agents run the members' image. */
  public Defaults(
      String imageRepository, String clusterDomain, Map<String, String> imageDigests, List<String> pullSecrets, boolean assignedUsers, String architecture) {
    this(imageRepository, clusterDomain, imageDigests, pullSecrets, assignedUsers, architecture, ImageSpec.DEFAULTS);
  }

  /** Images by tag, for every node, without Secrets, on a platform that leaves users to the pods. */
  public Defaults(String imageRepository, String clusterDomain) {
    this(imageRepository, clusterDomain, Map.of(), List.of(), false, "");
  }

  /** Returns these defaults with this image's repository and digest. */
  public Defaults withImage(String image) {
    Map<String, String> digests = new HashMap<>(repository(image).equals(imageRepository) ? imageDigests : Map.of());
    digests.remove(tag(image));
    if (image.contains("@")) {
      digests.put(tag(image), image.substring(image.indexOf('@') + 1));
    }
    return new Defaults(repository(image), clusterDomain, digests, pullSecrets, assignedUsers, architecture, agentImage);
  }

  /** Returns an image without its tag and digest. */
  public static String repository(String image) {
    String tagged = image.replaceFirst("@.*", "");
    return tagged.substring(0, Math.max(0, tagged.lastIndexOf(':')));
  }

  /** Returns an image's tag, which is its version. */
  public static String tag(String image) {
    String tagged = image.replaceFirst("@.*", "");
    return tagged.substring(tagged.lastIndexOf(':') + 1);
  }
}
