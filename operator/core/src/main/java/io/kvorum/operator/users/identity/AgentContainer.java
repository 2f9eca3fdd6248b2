package io.kvorum.operator.users.identity;

import io.fabric8.kubernetes.api.model.Pod;

/** Reads from a pod whether it has an agent, and how that agent logs in. */
public final class AgentContainer {
  public static final String NAME = "kvorum-agent";

  private AgentContainer() {}

  /** Whether the pod has an agent. */
  public static boolean isIn(Pod pod) {
    return pod.getSpec().getInitContainers().stream().anyMatch(one -> one.getName().equals(NAME));
  }

  /** Whether the pod has an agent that presents no client certificate. */
  public static boolean lacksCertificate(Pod pod) {
    return lacks(pod, "--cert=");
  }

  /** Whether the pod has an agent that cannot log in with a password. */
  public static boolean lacksPassword(Pod pod) {
    return lacks(pod, "--user=");
  }

  private static boolean lacks(Pod pod, String option) {
    return pod.getSpec().getInitContainers().stream()
        .anyMatch(container ->
            container.getName().equals(NAME)
                && container.getArgs().stream().noneMatch(argument -> argument.startsWith(option)));
  }
}
