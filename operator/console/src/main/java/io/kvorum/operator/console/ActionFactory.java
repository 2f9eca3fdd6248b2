package io.kvorum.operator.console;

import com.fasterxml.jackson.databind.JsonNode;
import io.fabric8.kubernetes.api.model.ObjectMetaBuilder;
import io.kvorum.operator.crd.KvorumBackup;
import io.kvorum.operator.crd.KvorumBackupSpec;
import io.kvorum.operator.crd.KvorumBackupSpec.DeletionPolicy;
import io.kvorum.operator.crd.KvorumCluster;
import io.kvorum.operator.crd.KvorumOperation;
import io.kvorum.operator.crd.KvorumOperationSpec;
import io.kvorum.operator.crd.KvorumOperationSpecBuilder;
import io.kvorum.operator.shared.keys.ClusterKeys;
import java.net.HttpURLConnection;
import java.util.List;
import java.util.function.Supplier;

/**
 * Builds the KvorumOperations and KvorumBackups that console users request. None of them can lose
 * data.
 */
final class ActionFactory {
  private static final String REASON = "requested in the console";

  /** Supplies the suffixes that make object names unique. */
  private final Supplier<String> suffixes;

  ActionFactory(Supplier<String> suffixes) {
    this.suffixes = suffixes;
  }

  /**
   * Builds an operation.
   *
   * @param body has {@code type} and, for some types, {@code member}
   * @throws ConsoleException if the console does not offer this operation
   */
  KvorumOperation operation(KvorumCluster cluster, JsonNode body) {
    String type = body.path("type").asText();
    String member = member(cluster, body.path("member").asText(""));
    List<String> members = member == null ? List.of() : List.of(member);
    KvorumOperationSpecBuilder spec =
        KvorumOperationSpecBuilder.builder().clusterRef(cluster.getMetadata().getName());
    String verb =
        switch (type) {
          case "moveLeader" -> {
            spec.transferLeader(new KvorumOperationSpec.TransferLeader(member));
            yield "transfer-leader";
          }
          case "compact" -> {
            spec.compact(new KvorumOperationSpec.Compact(null));
            yield "compact";
          }
          case "defragment" -> {
            spec.defragment(new KvorumOperationSpec.Defragment(members));
            yield "defragment";
          }
          case "restart" -> {
            spec.restart(new KvorumOperationSpec.Restart(members, REASON));
            yield "restart";
          }
          default ->
              throw ConsoleException.badRequest(
                  "\"type\" must be moveLeader, compact, defragment or restart");
        };
    KvorumOperation operation = new KvorumOperation();
    operation.setMetadata(
        new ObjectMetaBuilder().withName(name(cluster, "-" + verb + "-")).build());
    operation.setSpec(spec.build());
    return operation;
  }

  private static String member(KvorumCluster cluster, String name) {
    if (name.isEmpty()) {
      return null;
    }
    if (cluster.getStatus() == null
        || cluster.getStatus().members().stream().noneMatch(one -> one.name().equals(name))) {
      throw ConsoleException.badRequest("\"member\" must be the name of a member of this cluster");
    }
    return name;
  }

  /**
   * Builds a backup to the cluster's own destination.
   *
   * @param body may have {@code type} (Full or Delta) and {@code verify}
   * @throws ConsoleException if the cluster has no backup destination
   */
  KvorumBackup backup(KvorumCluster cluster, JsonNode body) {
    if (cluster.getSpec().backup() == null || cluster.getSpec().backup().destination() == null) {
      throw new ConsoleException(
          HttpURLConnection.HTTP_CONFLICT,
          "this cluster has no backup destination; set spec.backup.destination");
    }
    KvorumBackupSpec.Type type =
        switch (body.path("type").asText("Full")) {
          case "Full" -> KvorumBackupSpec.Type.FULL;
          case "Delta" -> KvorumBackupSpec.Type.DELTA;
          default -> throw ConsoleException.badRequest("\"type\" must be Full or Delta");
        };
    KvorumBackup backup = new KvorumBackup();
    backup.setMetadata(
        new ObjectMetaBuilder()
            .withName(name(cluster, "-"))
            .addToLabels(ClusterKeys.CLUSTER.name(), cluster.getMetadata().getName())
            .build());
    backup.setSpec(
        new KvorumBackupSpec(
            cluster.getMetadata().getName(),
            type,
            null,
            null,
            body.path("verify").asBoolean(false),
            DeletionPolicy.RETAIN));
    return backup;
  }

  private String name(KvorumCluster cluster, String between) {
    return cluster.getMetadata().getName() + between + suffixes.get();
  }
}
