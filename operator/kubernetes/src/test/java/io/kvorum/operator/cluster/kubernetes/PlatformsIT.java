package io.kvorum.operator.cluster.kubernetes;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.api.model.ConfigMap;
import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.LabelSelectorRequirement;
import io.fabric8.kubernetes.api.model.admissionregistration.v1.MutatingWebhookConfiguration;
import io.fabric8.kubernetes.client.utils.Serialization;
import io.kvorum.operator.shared.kubernetes.ApiServerFixture;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Applies the chart and the GitOps examples with kubectl, beside what other tools have written. */
class PlatformsIT extends ApiServerFixture {
  private static final Path ROOT = Path.of("../..");

  @Test
  void theWebhookCanBeUpgradedOnAks() throws Exception {
    MutatingWebhookConfiguration webhook =
        (MutatingWebhookConfiguration)
            objects("charts/bundle.yaml").stream()
                .filter(MutatingWebhookConfiguration.class::isInstance)
                .findFirst()
                .orElseThrow();
    webhook.getMetadata().setName(namespace);
    try {
      run("kubectl apply --server-side -f -", Serialization.asYaml(webhook));
      runAdmissionsEnforcer(client.resource(webhook).get());

      run("kubectl apply --server-side -f -", Serialization.asYaml(webhook));
    } finally {
      client.resource(webhook).delete();
    }
  }

  /** AKS keeps every webhook that does not opt out away from its own namespaces. */
  private static void runAdmissionsEnforcer(MutatingWebhookConfiguration stored) throws Exception {
    if (!"true".equals(stored.getMetadata().getAnnotations().get("admissions.enforcer/disabled"))) {
      stored
          .getWebhooks()
          .getFirst()
          .getNamespaceSelector()
          .getMatchExpressions()
          .add(new LabelSelectorRequirement("control-plane", "NotIn", List.of("true")));
      run("kubectl replace --field-manager=admissionsenforcer -f -", Serialization.asYaml(stored));
    }
  }

  @Test
  void theArgoCdExampleKeepsArgoCdsSettings() throws Exception {
    define("argoproj.io", "v1alpha1", "Application", "applications");
    run("kubectl apply -f -", "{apiVersion: v1, kind: Namespace, metadata: {name: argocd}}");
    run(
        "kubectl apply -f -",
        "{apiVersion: v1, kind: ConfigMap, metadata: {name: argocd-cm, namespace: argocd},"
            + " data: {url: mine, oidc.config: mine}}");

    runReadmeCommands("gitops-argocd");

    ConfigMap settings = client.configMaps().inNamespace("argocd").withName("argocd-cm").get();
    assertThat(settings.getData())
        .containsAllEntriesOf(Map.of("url", "mine", "oidc.config", "mine"))
        .containsKey("resource.customizations.health.kvorum.io_KvorumCluster");
    run("kubectl -n argocd get applications.argoproj.io kvorum kvorum-clusters", "");
  }

  /** A Flux Kustomization applies none of its objects if one has no CRD or no namespace. */
  @Test
  void theFluxExampleNeedsOnlyFluxsOwnCrds() throws Exception {
    define("source.toolkit.fluxcd.io", "v1", "GitRepository", "gitrepositories");
    define("helm.toolkit.fluxcd.io", "v2", "HelmRelease", "helmreleases");
    define("kustomize.toolkit.fluxcd.io", "v1", "Kustomization", "kustomizations");
    run("kubectl apply -f -", "{apiVersion: v1, kind: Namespace, metadata: {name: flux-system}}");

    assertThat(objects("charts/examples/gitops-flux.yaml"))
        .isNotEmpty()
        .allSatisfy(object -> {
          assertThat(object.getApiVersion()).contains(".toolkit.fluxcd.io/");
          assertThat(object.getMetadata().getNamespace()).isEqualTo("flux-system");
        });
    runReadmeCommands("gitops-flux");
  }

  private static List<HasMetadata> objects(String file) throws IOException {
    try (var in = Files.newInputStream(ROOT.resolve(file))) {
      return client.load(in).items();
    }
  }

  /** Installs a CRD that accepts any content. */
  private static void define(String group, String version, String kind, String plural)
      throws Exception {
    run(
        "kubectl apply -f -",
        """
        apiVersion: apiextensions.k8s.io/v1
        kind: CustomResourceDefinition
        metadata: {name: %4$s.%1$s}
        spec:
          group: %1$s
          scope: Namespaced
          names: {kind: %3$s, plural: %4$s}
          versions:
          - name: %2$s
            served: true
            storage: true
            schema: {openAPIV3Schema: {type: object, x-kubernetes-preserve-unknown-fields: true}}
        """
            .formatted(group, version, kind, plural));
    await(() -> client.supports(group + "/" + version, kind));
  }

  private static void runReadmeCommands(String about) throws Exception {
    List<String> commands =
        Files.readAllLines(ROOT.resolve("charts/examples/README.md")).stream()
            .filter(line -> line.startsWith("$ ") && line.contains(about))
            .toList();
    assertThat(commands).isNotEmpty();
    for (String command : commands) {
      run(command.substring(2), "");
    }
  }

  private static void run(String command, String input) throws Exception {
    Process process =
        new ProcessBuilder("bash", "-c", command)
            .directory(ROOT.toFile())
            .redirectErrorStream(true)
            .start();
    try (OutputStream in = process.getOutputStream()) {
      // Without the first line, kubectl takes YAML in flow style for JSON.
      in.write((input.isEmpty() ? "" : "---\n" + input).getBytes(UTF_8));
    }
    String output = new String(process.getInputStream().readAllBytes(), UTF_8);
    assertThat(process.waitFor()).as("%s: %s", command, output).isZero();
  }
}
