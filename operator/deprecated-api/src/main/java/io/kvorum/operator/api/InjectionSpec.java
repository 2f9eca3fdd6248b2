package io.kvorum.operator.api;

import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import io.fabric8.generator.annotation.Default;
import io.fabric8.generator.annotation.Pattern;
import io.fabric8.generator.annotation.Required;
import io.fabric8.generator.annotation.Size;
import io.fabric8.generator.annotation.ValidationRule;
import java.util.List;

/**
 * Which pods may ask for an agent of this cluster, by the label {@code kvorum.io/inject}, and what their users may be given. Pods of the cluster's own namespace
 * may declare any prefix, those of others only what is listed.
 */
@JsonInclude(JsonInclude.Include.NON_EMPTY)
@ValidationRule(
    value = "!has(self.namespaces) || self.namespaces.all(one, self.namespaces.exists_one(other, other.name == one.name))",
    message = "each namespace may be listed only once")
@JsonIgnoreProperties(ignoreUnknown = true)
public record InjectionSpec(
    @JsonPropertyDescription(
        "Whether agents are injected into pods. If false, new pods get no agent, and the users of all workloads are removed from the cluster.")
        @Default("true") Boolean enabled,
    @JsonPropertyDescription("Other namespaces whose pods may get an agent, for example [{name: web, prefixes: [shop/web/]}].")
        @Size(max = 64) List<Allowed> namespaces) {
  /** Own namespace only. */
  public static final InjectionSpec DEFAULTS = new InjectionSpec(null, null);

  public InjectionSpec {
    enabled = enabled == null || enabled;
    namespaces = namespaces == null ? List.of() : List.copyOf(namespaces);
  }

  /** Another namespace. */
  @JsonInclude(JsonInclude.Include.NON_EMPTY)
  @JsonIgnoreProperties(ignoreUnknown = true)
  public record Allowed(
      @JsonPropertyDescription("Name of the namespace.")
          @Required @Size(min = 1, max = 63) @Pattern("^[a-z0-9]([-a-z0-9]*[a-z0-9])?$") String name,
      @JsonPropertyDescription(
          "The key prefixes that pods in the namespace may request, including longer ones that start with them. If it is empty, the pods can only"
              + " discover services.")
          @Size(max = 64) List<@Size(min = 1, max = 512) @Pattern("^[!-+\\--~]+$") String> prefixes) {
    public Allowed {
      name = Api.orEmpty(name);
      prefixes = prefixes == null ? List.of() : List.copyOf(prefixes);
    }
  }

  /** Pods of a namespace may ask for an agent of a cluster in another. */
  public boolean admits(String clusterNamespace, String podNamespace) {
    return enabled && (clusterNamespace.equals(podNamespace) || namespaces.stream().anyMatch(one -> one.name().equals(podNamespace)));
  }

  /** A pod's user may be given this prefix of keys. */
  public boolean allows(String clusterNamespace, String podNamespace, String prefix) {
    return enabled
        && !prefix.isEmpty()
        && (clusterNamespace.equals(podNamespace)
            || namespaces.stream().filter(one -> one.name().equals(podNamespace)).anyMatch(one -> one.prefixes().stream().anyMatch(prefix::startsWith)));
  }
}
