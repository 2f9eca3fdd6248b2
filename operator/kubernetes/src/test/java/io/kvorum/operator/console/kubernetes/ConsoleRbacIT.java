package io.kvorum.operator.console.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.ServiceAccount;
import io.fabric8.kubernetes.api.model.ServiceAccountBuilder;
import io.fabric8.kubernetes.api.model.authentication.TokenRequest;
import io.fabric8.kubernetes.api.model.authentication.TokenRequestBuilder;
import io.fabric8.kubernetes.api.model.rbac.ClusterRole;
import io.fabric8.kubernetes.api.model.rbac.RoleBindingBuilder;
import io.kvorum.operator.console.Caller;
import io.kvorum.operator.console.ClusterEvent;
import io.kvorum.operator.console.ConsolePermission;
import io.kvorum.operator.crd.KvorumCluster;
import io.kvorum.operator.crd.KvorumOperation;
import io.kvorum.operator.crd.KvorumOperationSpec;
import io.kvorum.operator.crd.KvorumOperationSpecBuilder;
import io.kvorum.operator.shared.kubernetes.ApiServerFixture;
import io.kvorum.operator.shared.kubernetes.EventPublisher;
import io.kvorum.operator.shared.kubernetes.FreshCaches;
import io.kvorum.operator.shared.kubernetes.Installation;
import io.kvorum.operator.shared.objects.ClusterRef;
import io.kvorum.operator.shared.objects.Defaults;
import io.kvorum.operator.shared.status.EventReason;
import io.kvorum.operator.shared.status.PlannedEvent;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Clock;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Tests the console's authorization with the chart's RBAC roles. */
class ConsoleRbacIT extends ApiServerFixture {
  private static final Path CHART = Path.of("../../charts/golden/full.yaml");

  private final KubernetesAuthorizer authorizer = new KubernetesAuthorizer(client);

  /** Creates a ServiceAccount that is bound to the chart's roles with these name suffixes. */
  private Caller caller(String name, String... roles) throws IOException {
    ServiceAccount account =
        client
            .resource(
                new ServiceAccountBuilder()
                    .withNewMetadata()
                    .withNamespace(namespace)
                    .withName(name)
                    .endMetadata()
                    .build())
            .create();
    for (String role : roles) {
      client.resource(role(role)).serverSideApply();
      client
          .resource(
              new RoleBindingBuilder()
                  .withNewMetadata()
                  .withNamespace(namespace)
                  .withName(name + role)
                  .endMetadata()
                  .withNewRoleRef(
                      "rbac.authorization.k8s.io",
                      "ClusterRole",
                      role(role).getMetadata().getName())
                  .addNewSubject("", "ServiceAccount", name, namespace)
                  .build())
          .create();
    }
    TokenRequest token =
        client
            .serviceAccounts()
            .resource(account)
            .tokenRequest(new TokenRequestBuilder().withNewSpec().endSpec().build());
    return authorizer.authenticate(token.getStatus().getToken()).orElseThrow();
  }

  private static ClusterRole role(String end) throws IOException {
    try (var chart = Files.newInputStream(CHART)) {
      return client.load(chart).items().stream()
          .filter(object -> object instanceof ClusterRole)
          .filter(object -> object.getMetadata().getName().endsWith(end))
          .map(ClusterRole.class::cast)
          .findFirst()
          .orElseThrow();
    }
  }

  @Test
  void theRolesOfTheChartGiveWhatTheySay() throws Exception {
    ClusterRef here = new ClusterRef(namespace, "kv");
    Caller viewer = caller("viewer", "-console-viewer");
    Caller editor = caller("editor", "-console-login", "-console-editor");
    Caller reader = caller("reader", "-console-keys");
    Caller nobody = caller("nobody");

    assertThat(viewer.name()).isEqualTo("system:serviceaccount:" + namespace + ":viewer");
    // A new binding takes effect a moment later, and each KubernetesAuthorizer caches its results.
    await(() -> !rights(new KubernetesAuthorizer(client), reader, here).isEmpty());
    assertThat(rights(new KubernetesAuthorizer(client), viewer, here))
        .containsExactly(
            ConsolePermission.VIEW,
            ConsolePermission.EVENTS,
            ConsolePermission.BACKUPS,
            ConsolePermission.SCHEDULES);
    assertThat(rights(new KubernetesAuthorizer(client), reader, here))
        .containsExactly(ConsolePermission.KEYS);
    assertThat(rights(new KubernetesAuthorizer(client), editor, here))
        .containsExactly(
            ConsolePermission.LOG_IN, ConsolePermission.EDIT, ConsolePermission.DISARM);
    assertThat(rights(authorizer, nobody, here)).isEmpty();
    assertThat(rights(authorizer, viewer, new ClusterRef("default", "kv"))).isEmpty();
    assertThat(authorizer.authenticate("nonsense")).isEmpty();
  }

  private static List<ConsolePermission> rights(
      KubernetesAuthorizer fresh, Caller caller, ClusterRef cluster) {
    return Stream.of(ConsolePermission.values())
        .filter(permission -> fresh.may(caller, permission, cluster))
        .toList();
  }

  @Test
  void eventsOfTheClusterAreFoundAndOperationsNameWhoAsked() throws Exception {
    KubernetesClusterSource source =
        new KubernetesClusterSource(
            new Installation(
                client,
                new FreshCaches(client),
                new Defaults("kvorum/kvorum", "cluster.local"),
                Clock.systemUTC(),
                new SecureRandom(),
                "it"));
    ClusterRef here = new ClusterRef(namespace, "kv");
    HasMetadata cluster =
        client.resources(KvorumCluster.class).inNamespace(namespace).withName("kv").get();
    new EventPublisher(client, Clock.systemUTC(), "it")
        .publish(new PlannedEvent(EventReason.MEMBER_UNHEALTHY, "kv-0", "no answer"), cluster);

    assertThat(source.events(here))
        .extracting(
            ClusterEvent::type, ClusterEvent::reason, ClusterEvent::message, ClusterEvent::object)
        .containsExactly(tuple("Warning", "MemberUnhealthy", "no answer", "KvorumCluster/kv"));

    KvorumOperation operation = new KvorumOperation();
    operation.getMetadata().setName("move");
    operation.setSpec(
        KvorumOperationSpecBuilder.builder()
            .clusterRef("kv")
            .transferLeader(new KvorumOperationSpec.TransferLeader(null))
            .build());
    source.create(here, operation, caller("asker"));
    assertThat(
            client
                .resources(KvorumOperation.class)
                .inNamespace(namespace)
                .withName("move")
                .get()
                .getMetadata()
                .getAnnotations())
        .containsEntry("kvorum.io/requested-by", "system:serviceaccount:" + namespace + ":asker");
  }
}
