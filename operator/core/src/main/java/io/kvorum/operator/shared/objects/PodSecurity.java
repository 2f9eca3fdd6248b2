package io.kvorum.operator.shared.objects;

import io.fabric8.kubernetes.api.model.Container;
import io.fabric8.kubernetes.api.model.PodSecurityContext;
import io.fabric8.kubernetes.api.model.PodSecurityContextBuilder;
import io.fabric8.kubernetes.api.model.PodSpec;
import io.fabric8.kubernetes.api.model.SecurityContext;
import io.fabric8.kubernetes.api.model.SecurityContextBuilder;

/** What the restricted Pod Security Standard asks for. */
public final class PodSecurity {
  /** User and group of the members' image. */
  private static final long USER = 1001;

  public static final int SECRET_MODE = 0440;

  private PodSecurity() {}

  /** @param wanted what the user set; absent fields get the defaults, but for users and groups where the platform gives them */
  public static PodSecurityContext pod(PodSecurityContext wanted, Defaults defaults) {
    PodSecurityContextBuilder context = wanted == null ? new PodSecurityContextBuilder() : new PodSecurityContextBuilder(wanted);
    if (context.getRunAsNonRoot() == null) {
      context.withRunAsNonRoot(true);
    }
    if (!defaults.assignedUsers()) {
      user(context);
    }
    if (context.getFsGroupChangePolicy() == null) {
      context.withFsGroupChangePolicy("OnRootMismatch");
    }
    if (context.buildSeccompProfile() == null) {
      context.withNewSeccompProfile().withType("RuntimeDefault").endSeccompProfile();
    }
    return context.build();
  }

  private static void user(PodSecurityContextBuilder context) {
    if (context.getRunAsUser() == null) {
      context.withRunAsUser(USER);
    }
    if (context.getRunAsGroup() == null) {
      context.withRunAsGroup(USER);
    }
    if (context.getFsGroup() == null) {
      context.withFsGroup(USER);
    }
  }

  public static SecurityContext container() {
    return new SecurityContextBuilder()
        .withAllowPrivilegeEscalation(false)
        .withReadOnlyRootFilesystem(true)
        .withNewCapabilities()
        .withDrop("ALL")
        .endCapabilities()
        .build();
  }

  /**
   * Of a container in a pod of somebody else's: everything that the pod itself may have set otherwise. The user is left to the image or to the platform, which may
   * refuse any other, unless the pod says one: root's pod would make it root's container, and in a pod that is of another user its files are its own.
   */
  public static SecurityContext sidecar(PodSpec spec, Defaults defaults) {
    PodSecurityContext pod = spec.getSecurityContext();
    SecurityContextBuilder context = new SecurityContextBuilder(container()).withRunAsNonRoot(true).withPrivileged(false);
    // OpenShift's constraint anyuid forbids every profile. Its stricter constraints give the pod one.
    if (!defaults.assignedUsers() || hasSeccompProfile(spec)) {
      context.withNewSeccompProfile().withType("RuntimeDefault").endSeccompProfile();
    }
    Long user = pod == null ? null : pod.getRunAsUser();
    // Where the platform gives users, the pod's own was admitted, and 1001 would not be; but root is for pods that may be anybody.
    if (user != null && (user == 0 || !defaults.assignedUsers())) {
      context.withRunAsUser(USER).withRunAsGroup(USER);
    }
    return context.build();
  }

  private static boolean hasSeccompProfile(PodSpec spec) {
    return (spec.getSecurityContext() != null && spec.getSecurityContext().getSeccompProfile() != null)
        || spec.getContainers().stream().map(Container::getSecurityContext).anyMatch(context -> context != null && context.getSeccompProfile() != null);
  }
}
