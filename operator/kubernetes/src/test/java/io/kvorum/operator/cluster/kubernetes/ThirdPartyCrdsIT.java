package io.kvorum.operator.cluster.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.api.model.GenericKubernetesResource;
import io.fabric8.kubernetes.api.model.Secret;
import io.fabric8.kubernetes.api.model.SecretBuilder;
import io.fabric8.kubernetes.api.model.apiextensions.v1.CustomResourceDefinition;
import io.fabric8.kubernetes.client.utils.Serialization;
import io.kvorum.operator.shared.kubernetes.ApiServerFixture;
import io.kvorum.operator.shared.objects.Names;
import io.kvorum.operator.shared.status.Refusal;
import java.util.Locale;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/**
 * Tests the objects for cert-manager and the Prometheus operator, with CRDs that accept any field.
 * The test acts as cert-manager.
 */
class ThirdPartyCrdsIT extends ApiServerFixture {
  private static final String CERT_MANAGER = "cert-manager.io/v1";
  private static final String MONITORING = "monitoring.coreos.com/v1";

  private static CustomResourceDefinition definition(String api, String kind) {
    String group = api.substring(0, api.indexOf('/'));
    String singular = kind.toLowerCase(Locale.ROOT);
    return Serialization.unmarshal(
        """
        apiVersion: apiextensions.k8s.io/v1
        kind: CustomResourceDefinition
        metadata: {name: %2$ss.%1$s}
        spec:
          group: %1$s
          names: {kind: %3$s, plural: %2$ss, singular: %2$s}
          scope: Namespaced
          versions: [{name: v1, served: true, storage: true, schema: {openAPIV3Schema: {type: object, x-kubernetes-preserve-unknown-fields: true}}}]
        """
            .formatted(group, singular, kind),
        CustomResourceDefinition.class);
  }

  private static void define(String api, String kind) {
    client.resource(definition(api, kind)).serverSideApply();
    await(() -> client.supports(api, kind));
  }

  @AfterEach
  void forget() {
    client.resource(definition(CERT_MANAGER, "Certificate")).delete();
    client.resource(definition(MONITORING, "ServiceMonitor")).delete();
    client.resource(definition(MONITORING, "PrometheusRule")).delete();
    await(() ->
        !client.supports(CERT_MANAGER, "Certificate")
            && !client.supports(MONITORING, "ServiceMonitor")
            && !client.supports(MONITORING, "PrometheusRule"));
  }

  private GenericKubernetesResource find(String api, String kind, String name) {
    return client.genericKubernetesResources(api, kind).inNamespace(namespace).withName(name).get();
  }

  private Secret secret(String name) {
    return client.secrets().inNamespace(namespace).withName(name).get();
  }

  /**
   * Creates the Secret as cert-manager does by default: with the template's labels, its own
   * annotation and no owner.
   */
  private void issue(String name, String member) {
    client
        .resource(
            new SecretBuilder()
                .withNewMetadata()
                .withName(name)
                .withNamespace(namespace)
                .withLabels(member.isEmpty() ? Names.labels("kv") : Names.labels("kv", member))
                .addToAnnotations("cert-manager.io/certificate-name", name.replace("-issued", ""))
                .endMetadata()
                .withType("kubernetes.io/tls")
                .withData(secret("kv-peer-ca").getData())
                .build())
        .create();
  }

  @Test
  void withoutCertManagerTheUserIsToldThatItIsMissing() {
    apply("tls: {client: {mode: CertManager, issuerRef: {name: ca}}, peer: {mode: Managed}}");
    pass();
    assertThat(runtime.refusals())
        .extracting(Refusal::text)
        .containsExactly(
            "Certificate kv-operator-tls: this Kubernetes cluster has no kind Certificate of"
                + " cert-manager.io/v1");
  }

  @Test
  void whatCertManagerLeavesGoesWithItsMemberAndWithTheMode() {
    define(CERT_MANAGER, "Certificate");
    apply("tls: {client: {mode: CertManager, issuerRef: {name: ca}}, peer: {mode: Managed}}");
    pass();
    create(MEMBER, 0);
    pass();
    assertThat(find(CERT_MANAGER, "Certificate", "kv-0-client-tls")).isNotNull();
    issue("kv-0-client-tls", MEMBER);
    issue("kv-operator-tls", "");
    issue("kv-7-client-tls", "kv-7");

    assertThat(runtime.surroundings().facts().certificates().certificates())
        .extracting(one -> one.name())
        .contains("kv-0-client-tls")
        .doesNotContain("kv-7-client-tls");
    pass();
    assertThat(secret("kv-7-client-tls")).as("of a member that is gone").isNull();
    assertThat(
            find(CERT_MANAGER, "Certificate", "kv-0-client-tls").<String>get("spec", "secretName"))
        .isEqualTo("kv-0-client-tls-issued");
    issue("kv-0-client-tls-issued", MEMBER);

    apply("tls: {client: {mode: Managed}, peer: {mode: Managed}}");
    pass();
    assertThat(find(CERT_MANAGER, "Certificate", "kv-0-client-tls")).isNull();
    assertThat(find(CERT_MANAGER, "Certificate", "kv-operator-tls")).isNull();
    assertThat(secret("kv-0-client-tls").getMetadata().getOwnerReferences())
        .singleElement()
        .satisfies(owner -> assertThat(owner.getKind()).isEqualTo("KvorumMember"));
    assertThat(secret("kv-0-client-tls-issued")).isNull();
  }

  @Test
  void monitorsComeAndGoWithTheSpecificationAndAreMissedWithoutTheirKinds() {
    apply("monitoring: {serviceMonitor: true, prometheusRule: true}");
    pass();
    assertThat(runtime.refusals())
        .extracting(Refusal::object)
        .containsExactly("PrometheusRule kv", "ServiceMonitor kv");
    assertThat(runtime.refusals()).noneMatch(Refusal::missing);

    define(MONITORING, "ServiceMonitor");
    define(MONITORING, "PrometheusRule");
    runtime = runtime();
    pass();
    assertThat(runtime.refusals()).isEmpty();
    assertThat(find(MONITORING, "ServiceMonitor", "kv")).isNotNull();

    apply("monitoring: {prometheusRule: true}");
    pass();
    assertThat(find(MONITORING, "ServiceMonitor", "kv")).isNull();
    assertThat(find(MONITORING, "PrometheusRule", "kv")).isNotNull();
  }

  @Test
  void noCertificateIsOrderedOverASecretOfSomebodyElse() {
    define(CERT_MANAGER, "Certificate");
    Secret theirs = emptySecret("kv-operator-tls-issued");
    apply("tls: {client: {mode: CertManager, issuerRef: {name: ca}}, peer: {mode: Managed}}");
    pass();
    assertThat(find(CERT_MANAGER, "Certificate", "kv-operator-tls")).isNull();
    assertThat(runtime.refusals())
        .extracting(Refusal::object)
        .containsExactly("Secret kv-operator-tls-issued");

    client.resource(theirs).delete();
    pass();
    assertThat(find(CERT_MANAGER, "Certificate", "kv-operator-tls")).isNotNull();
    assertThat(runtime.refusals()).isEmpty();
  }
}
