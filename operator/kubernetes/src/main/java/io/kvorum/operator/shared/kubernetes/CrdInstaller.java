package io.kvorum.operator.shared.kubernetes;

import io.fabric8.kubernetes.api.model.apiextensions.v1.CustomResourceDefinition;
import io.fabric8.kubernetes.api.model.apiextensions.v1.CustomResourceDefinitionVersion;
import io.fabric8.kubernetes.api.model.apiextensions.v1.JSONSchemaProps;
import io.fabric8.kubernetes.client.CustomResource;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.fabric8.kubernetes.client.NamespacedKubernetesClient;
import io.fabric8.kubernetes.client.RequestConfig;
import io.fabric8.kubernetes.client.RequestConfigBuilder;
import io.fabric8.kubernetes.client.utils.Serialization;
import io.kvorum.operator.crd.KvorumBackup;
import io.kvorum.operator.crd.KvorumBackupSchedule;
import io.kvorum.operator.crd.KvorumCluster;
import io.kvorum.operator.crd.KvorumMember;
import io.kvorum.operator.crd.KvorumOperation;
import io.kvorum.operator.crd.KvorumUser;
import io.kvorum.operator.shared.objects.Names;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.logging.Level;
import java.util.logging.Logger;

/**
 * Installs and updates the CRDs when the operator starts, because Helm never upgrades CRDs. A CRD
 * with fields that this operator does not know belongs to a newer version and is left alone.
 * Replacing it would make the API server prune those fields from every object.
 */
public final class CrdInstaller {
  private static final Logger LOG = Logger.getLogger(CrdInstaller.class.getName());
  private static final List<Class<? extends CustomResource<?, ?>>> ALL =
      List.of(
          KvorumCluster.class,
          KvorumMember.class,
          KvorumOperation.class,
          KvorumBackup.class,
          KvorumBackupSchedule.class,
          KvorumUser.class);

  /**
   * The first requests of a cold JVM on a busy node are slow. The startup probe allows two minutes.
   */
  private static final RequestConfig LONG_TIMEOUTS =
      new RequestConfigBuilder().withRequestTimeout(45_000).withRequestRetryBackoffLimit(5).build();

  private static final long ESTABLISHED_SECONDS = 30;

  private CrdInstaller() {}

  /**
   * Creates missing CRDs and updates older ones. If the API server refuses, the manual command is
   * logged. If it does not respond, this throws, and the next start tries again.
   */
  public static void update(KubernetesClient client) {
    try {
      client
          .adapt(NamespacedKubernetesClient.class)
          .withRequestConfig(LONG_TIMEOUTS)
          .call(configured -> {
            ALL.forEach(kind -> update(configured, bundled(kind)));
            return ALL;
          });
    } catch (KubernetesClientException e) {
      if (e.getCode() == 0) {
        throw e;
      }
      LOG.log(
          Level.WARNING,
          "cannot update the operator's CRDs: {0}. Update them by hand: kubectl apply --server-side"
              + " --force-conflicts -f crds/",
          e.getMessage());
    }
  }

  private static void update(KubernetesClient client, CustomResourceDefinition bundled) {
    String name = bundled.getMetadata().getName();
    CustomResourceDefinition installed =
        client.apiextensions().v1().customResourceDefinitions().withName(name).get();
    if (installed != null
        && (installed.getSpec().equals(bundled.getSpec()) || !hasAllFieldsOf(bundled, installed))) {
      // Another replica may only just have created it.
      if (!established(installed)) {
        awaitEstablished(client, name);
      }
      return;
    }
    client.resource(bundled).fieldManager(Names.FIELD_MANAGER).forceConflicts().serverSideApply();
    if (installed == null) {
      awaitEstablished(client, name);
    }
    LOG.log(
        Level.INFO,
        "{0}: {1}",
        new Object[] {name, installed == null ? "CRD created" : "CRD updated"});
  }

  private static void awaitEstablished(KubernetesClient client, String name) {
    client
        .apiextensions()
        .v1()
        .customResourceDefinitions()
        .withName(name)
        .waitUntilCondition(CrdInstaller::established, ESTABLISHED_SECONDS, TimeUnit.SECONDS);
  }

  /** Unlike other resources, a new CRD has its conditions as an explicit null. */
  static boolean established(CustomResourceDefinition definition) {
    return definition != null
        && definition.getStatus() != null
        && definition.getStatus().getConditions() != null
        && definition.getStatus().getConditions().stream()
            .anyMatch(one -> one.getType().equals("Established") && one.getStatus().equals("True"));
  }

  /** Returns the CRD that was built into this operator. */
  public static CustomResourceDefinition bundled(Class<? extends CustomResource<?, ?>> kind) {
    try (InputStream file =
        CrdInstaller.class.getResourceAsStream(
            "/crds/" + CustomResource.getCRDName(kind) + ".yaml")) {
      return Serialization.unmarshal(file, CustomResourceDefinition.class);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Whether the first CRD has every version and field of the other. */
  static boolean hasAllFieldsOf(CustomResourceDefinition one, CustomResourceDefinition other) {
    return fields(one).containsAll(fields(other));
  }

  private static Set<String> fields(CustomResourceDefinition definition) {
    Set<String> fields = new HashSet<>();
    for (CustomResourceDefinitionVersion version : definition.getSpec().getVersions()) {
      fields(version.getName(), version.getSchema().getOpenAPIV3Schema(), fields);
    }
    return fields;
  }

  private static void fields(String path, JSONSchemaProps schema, Set<String> found) {
    found.add(path);
    schema.getEnum().forEach(value -> found.add(path + "=" + value));
    if (schema.getProperties() != null) {
      schema.getProperties().forEach((name, field) -> fields(path + "." + name, field, found));
    }
    if (schema.getItems() != null && schema.getItems().getSchema() != null) {
      fields(path + "[]", schema.getItems().getSchema(), found);
    }
  }
}
