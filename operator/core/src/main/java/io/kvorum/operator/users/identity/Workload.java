package io.kvorum.operator.users.identity;

import io.fabric8.kubernetes.api.model.ObjectMeta;
import io.fabric8.kubernetes.api.model.OwnerReference;
import io.fabric8.kubernetes.api.model.Pod;
import io.kvorum.operator.shared.objects.Names;
import io.kvorum.operator.shared.store.Account;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * What a user runs, and what a user of the store is made for: the top owner of a pod, as far as the pod itself tells. See {@link WorkloadScope} for the workloads that have
 * credentials apart from others of their name.
 *
 * @param namespace of the pods
 * @param name of the Deployment, StatefulSet, DaemonSet, Job or other controller, or of the pod itself
 * @param scope see {@link WorkloadScope}; empty for the plain names
 */
public record Workload(String namespace, String name, String scope) {
  /** Names that Kubernetes has; what people call users by hand may be anything. */
  private static final Pattern NAME = Pattern.compile("[a-z0-9]([-a-z0-9.]{0,251}[a-z0-9])?");

  private static final String TEMPLATE_HASH = "pod-template-hash";
  private static final int SECRET_NAME = 253;

  public Workload(String namespace, String name) {
    this(namespace, name, "");
  }

  /**
   * The workload of a pod, the same before the API server has given the pod its name and after. The namespace is the given one, since a pod under admission may carry
   * none.
   */
  public static Workload of(Pod pod, String namespace) {
    ObjectMeta about = pod.getMetadata();
    Optional<OwnerReference> controller = about.getOwnerReferences().stream().filter(owner -> Boolean.TRUE.equals(owner.getController())).findFirst();
    return new Workload(namespace, controller.map(owner -> top(owner, about)).orElseGet(() -> own(about)));
  }

  /** The workload of a pod that the API server has, without a scope. {@link WorkloadScope#mounted} says whose credentials it uses. */
  public static Workload of(Pod pod) {
    return of(pod, pod.getMetadata().getNamespace());
  }

  /** A Deployment names its ReplicaSets by the hash that their pods carry as a label. */
  private static String top(OwnerReference controller, ObjectMeta pod) {
    Map<String, String> labels = pod.getLabels() == null ? Map.of() : pod.getLabels();
    String end = "-" + labels.getOrDefault(TEMPLATE_HASH, "");
    String name = controller.getName();
    boolean ofDeployment = controller.getKind().equals("ReplicaSet") && end.length() > 1 && name.endsWith(end) && name.length() > end.length();
    return ofDeployment ? name.substring(0, name.length() - end.length()) : name;
  }

  /** A pod of nobody's; one with a generated name goes by what its name begins with, which is all that is known of it under admission. */
  private static String own(ObjectMeta pod) {
    String generate = pod.getGenerateName();
    if (generate == null || generate.isEmpty()) {
      return pod.getName();
    }
    return generate.replaceAll("[-.]+$", "");
  }

  /** The workload whose user this is; empty for any other user. */
  public static Optional<Workload> ofUser(String user) {
    if (!user.startsWith(Account.AGENT_PREFIX)) {
      return Optional.empty();
    }
    String[] parts = user.substring(Account.AGENT_PREFIX.length()).split(":", -1);
    String scope = parts.length == 3 ? parts[2] : "";
    boolean valid = (parts.length == 2 || WorkloadScope.isValid(scope)) && NAME.matcher(parts[0]).matches() && NAME.matcher(parts[1]).matches();
    return valid ? Optional.of(new Workload(parts[0], parts[1], scope)) : Optional.empty();
  }

  /** Its user, and the role that is this user's alone: {@code agent:NAMESPACE:NAME[:SCOPE]}. */
  public String user() {
    return Account.AGENT_PREFIX + namespace + ":" + scopedName();
  }

  public String scopedName() {
    return scope.isEmpty() ? name : name + ":" + scope;
  }

  /** Whether both are the same workload, possibly with the credentials of different clusters. */
  public boolean sameOwner(Workload other) {
    return namespace.equals(other.namespace) && name.equals(other.name) && WorkloadScope.of(this) == WorkloadScope.of(other);
  }

  /** Its user and its role. */
  public Account account() {
    return new Account(user(), user());
  }

  /** The Secret in its namespace with what its agents show to the cluster; a name that is too long is cut and ends with a hash of the whole. */
  public String secret() {
    return Names.shortened("kvorum-" + (scope.isEmpty() ? "agent" : scope) + "-" + name, SECRET_NAME);
  }

  @Override
  public String toString() {
    return namespace + "/" + name;
  }
}
