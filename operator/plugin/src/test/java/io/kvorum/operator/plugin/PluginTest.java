package io.kvorum.operator.plugin;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.fabric8.kubernetes.api.model.ObjectMetaBuilder;
import io.fabric8.kubernetes.client.utils.Serialization;
import io.kvorum.operator.crd.Condition;
import io.kvorum.operator.crd.KvorumBackup;
import io.kvorum.operator.crd.KvorumBackupSpec;
import io.kvorum.operator.crd.KvorumBackupStatus;
import io.kvorum.operator.crd.KvorumCluster;
import io.kvorum.operator.crd.KvorumClusterSpec;
import io.kvorum.operator.crd.KvorumClusterStatus;
import io.kvorum.operator.crd.KvorumClusterStatusBuilder;
import io.kvorum.operator.crd.KvorumMemberStatus;
import io.kvorum.operator.crd.KvorumOperation;
import io.kvorum.operator.crd.KvorumOperationSpec;
import io.kvorum.operator.crd.KvorumOperationStatus;
import io.kvorum.operator.crd.KvorumOperationStatus.Phase;
import io.kvorum.operator.shared.runtime.OperatorVersion;
import io.kvorum.operator.shared.status.AdvisedCommand;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyPairGenerator;
import java.security.PrivateKey;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import org.bouncycastle.openssl.jcajce.JcaPEMWriter;
import org.bouncycastle.openssl.jcajce.JcaPKCS8Generator;
import org.junit.jupiter.api.Test;
import picocli.CommandLine;

class PluginTest {
  private final List<KvorumOperation> asked = new ArrayList<>();
  private final Deque<KvorumOperationStatus> answers = new ArrayDeque<>();
  private final List<KvorumBackup> taken = new ArrayList<>();
  private final Deque<String> steps = new ArrayDeque<>();
  private boolean none;
  private Optional<String> doubt = Optional.empty();
  private final StringWriter out = new StringWriter();
  private final StringWriter err = new StringWriter();

  private int run(String... arguments) {
    CommandLine line = Plugin.commandLine(new Plugin(FakeObjects::new));
    line.setOut(new PrintWriter(out, true)).setErr(new PrintWriter(err, true));
    return line.execute(arguments);
  }

  private static KvorumOperationStatus answer(Phase phase, String step, String message) {
    return new KvorumOperationStatus(1L, phase, "", step, "", "", message);
  }

  @Test
  void an_operation_is_followed_to_its_end() {
    answers.add(answer(Phase.RUNNING, "Transfer", "to main-2"));
    answers.add(answer(Phase.SUCCEEDED, "", "main-2 leads"));

    assertThat(run("transfer-leader", "main", "--to", "main-2")).isZero();

    assertThat(asked).hasSize(1);
    assertThat(asked.getFirst().getSpec().clusterRef()).isEqualTo("main");
    assertThat(asked.getFirst().getSpec().transferLeader().to()).isEqualTo("main-2");
    assertThat(asked.getFirst().getSpec().restart()).isNull();
    assertThat(out.toString()).contains("Running  Transfer  to main-2").contains("main-2 leads");
  }

  private void giveUp(KvorumOperationStatus... statuses) {
    assertThat(run("compact", "main", "--no-wait")).isZero();
    answers.addAll(List.of(statuses));
    var follower = new OperationFollower(new FakeObjects(), asked.getFirst().getMetadata().getName(), new PrintWriter(out), new PrintWriter(err));
    assertThatThrownBy(() -> follower.follow(Duration.ZERO)).hasMessageContaining("did not finish in time");
  }

  @Test
  void giving_up_withdraws_an_operation_that_has_not_started() {
    giveUp(answer(Phase.PENDING, "", "waits"));
    assertThat(asked).isEmpty();
    assertThat(err.toString()).contains("had not started, and was withdrawn");
  }

  @Test
  void an_operation_that_starts_during_its_withdrawal_is_reported_as_running() {
    giveUp(answer(Phase.PENDING, "", "waits"), answer(Phase.RUNNING, "Do", "compaction"));
    assertThat(asked).hasSize(1);
    assertThat(err.toString()).contains("is still running").contains("Running  Do  compaction").doesNotContain("withdrawn");
  }

  @Test
  void the_status_lists_unfinished_operations() {
    assertThat(run("compact", "main", "--no-wait")).isZero();
    asked.getFirst().setStatus(answer(Phase.PENDING, "", "waits for a pause"));
    assertThat(run("status", "main")).isZero();
    assertThat(out.toString()).containsPattern("Operation main-compact-\\w+: Pending +waits for a pause");
  }

  @Test
  void a_missing_operator_is_reported_before_the_status_and_with_an_operation() {
    doubt = Optional.of("Warning: no operator");
    assertThat(run("status", "main")).isZero();
    assertThat(out.toString()).startsWith("Warning: no operator\nCluster:");
    assertThat(run("compact", "main", "--no-wait")).isZero();
    assertThat(err.toString()).contains("Warning: no operator");
  }

  @Test
  void confirmations_become_annotations_of_the_operation() {
    assertThat(run("promote", "main", "--no-wait")).isZero();
    assertThat(run("promote", "main", "--skip-lease-check", "--no-wait")).isZero();
    assertThat(run("follow", "main", "--accept-source", "--no-wait")).isZero();
    assertThat(asked).map(one -> one.getMetadata().getAnnotations().toString())
        .containsExactly("{}", "{kvorum.io/skip-lease-check=true}", "{kvorum.io/accept-source=true}");
  }

  @Test
  void an_advised_command_refuses_another_cluster_and_another_history() {
    KvorumCluster namesake = cluster();
    namesake.getMetadata().setUid("other");
    KvorumCluster restored = cluster();
    restored.setStatus(Serialization.unmarshal("clusterID: 1f", KvorumClusterStatus.class));
    for (KvorumCluster other : List.of(namesake, restored)) {
      assertThat(paste(AdvisedCommand.plugin(other, "recover") + " --acknowledge-data-loss --no-wait")).isOne();
      assertThat(paste(AdvisedCommand.plugin(other, "promote") + " --force --no-wait")).isOne();
      assertThat(paste(AdvisedCommand.annotate(other, "kvorum.io/cluster-id", ""))).isOne();
      assertThat(paste(AdvisedCommand.plugin(other, "exclude-pvc") + " data-main-1")).isOne();
      assertThat(paste(AdvisedCommand.plugin(other, "delete-member") + " main-1")).isOne();
    }
    assertThat(err.toString().lines()).hasSize(10).allMatch(line -> line.contains("printed for another cluster"));
    assertThat(asked).isEmpty();

    assertThat(paste(AdvisedCommand.plugin(cluster(), "promote") + " --force --no-wait")).isZero();
    assertThat(asked).hasSize(1);
  }

  private int paste(String command) {
    return run(command.replace("kubectl kvorum ", "").split(" "));
  }

  @Test
  void the_version_is_shown_by_every_command() {
    assertThat(run("--version")).isZero();
    assertThat(run("status", "--version")).isZero();
    assertThat(out.toString().lines()).containsExactly("kubectl kvorum " + OperatorVersion.read(), "kubectl kvorum " + OperatorVersion.read());
  }

  @Test
  void logs_take_a_cluster_and_members() {
    assertThat(run("logs", "main", "main-1", "--tail", "1")).isZero();
    assertThat(out.toString().lines()).containsExactly("[main-1] ready");
    assertThat(run("logs", "main", "-f", "-p")).isEqualTo(2);
    assertThat(run("logs", "other")).isOne();
  }

  @Test
  void a_rejected_operation_is_a_failure_with_its_reason() {
    answers.add(answer(Phase.REJECTED, "", "main-9 is no member"));
    assertThat(run("replace", "main", "main-9")).isEqualTo(1);
    assertThat(out.toString()).contains("Rejected").contains("main-9 is no member");
  }

  @Test
  void without_waiting_it_is_only_asked_for() {
    assertThat(run("restart", "main", "main-0", "main-1", "--reason", "new kernel", "--no-wait")).isZero();
    assertThat(asked.getFirst().getSpec().restart().members()).containsExactly("main-0", "main-1");
    assertThat(asked.getFirst().getSpec().restart().reason()).isEqualTo("new kernel");
  }

  @Test
  void an_unknown_cluster_and_an_unacknowledged_loss_are_refused_before_anything_is_asked() {
    assertThat(run("compact", "other")).isEqualTo(1);
    assertThat(err.toString()).contains("there is no cluster other");
    assertThat(run("recover", "main")).isEqualTo(2);
    assertThat(asked).isEmpty();
  }

  @Test
  void status_shows_members_and_every_condition_that_is_not_as_it_should_be() {
    assertThat(run("status", "main")).isZero();
    assertThat(out.toString())
        .contains("Cluster:   main")
        .contains("Degraded  2/3")
        .containsPattern("main-1 +Voter +Voting +no")
        .contains("Ready: False, MembersUnhealthy: main-1 does not answer")
        .doesNotContain("QuorumAvailable");
  }

  private static KvorumCluster cluster() {
    KvorumCluster cluster = new KvorumCluster();
    cluster.setMetadata(new ObjectMetaBuilder().withName("main").withNamespace("shop").build());
    cluster.setSpec(
        Serialization.unmarshal(
            "---\n{version: 0.8.0, storage: {size: 1Gi}, paused: true, tls: {client: {mode: Secret, secretRef: own}}, backup: {destination: {s3: {bucket: b, prefix: kv/}}}, bootstrap: {recovery: {backupRef: old}}}",
            KvorumClusterSpec.class));
    KvorumClusterStatus.Member member =
        new KvorumClusterStatus.Member(
            "main-1", "a1", KvorumMemberStatus.Role.VOTER, KvorumMemberStatus.Phase.VOTING, false, "1.0.0", "", 3L, 1L << 20, 1L << 20, "", "");
    List<Condition> conditions =
        List.of(
            new Condition("Ready", Condition.Status.FALSE, "MembersUnhealthy", "main-1 does not answer", "", 1L),
            new Condition("QuorumAvailable", Condition.Status.TRUE, "Healthy", "", "", 1L));
    cluster.setStatus(
        KvorumClusterStatusBuilder.builder()
            .observedGeneration(1L).phase(KvorumClusterStatus.Phase.DEGRADED).summary("2/3").replicas(3).clusterID("c1").members(List.of(member)).nextMemberOrdinal(3)
            .conditions(conditions).build());
    return cluster;
  }

  private static KvorumBackup backup(String name, String status) {
    KvorumBackup backup = new KvorumBackup();
    backup.setMetadata(new ObjectMetaBuilder().withName(name).withCreationTimestamp("2026-01-0" + name.charAt(name.length() - 1) + "T00:00:00Z").build());
    backup.setSpec(new KvorumBackupSpec("main", null, null, null, null, null));
    backup.setStatus(Serialization.unmarshal("---\n" + status, KvorumBackupStatus.class));
    return backup;
  }

  private static final String COMPLETED = "{phase: Completed, type: Full, size: 3Mi, completedAt: t, artefact: {id: i, uri: 's3://b/i', toRevision: 77}}";
  private static final String VERIFIED = COMPLETED.replace("Completed,", "Verified, conditions: [{type: Verified, status: 'True', reason: Equal}],");

  @Test
  void a_backup_is_followed_to_its_end_and_one_to_be_verified_beyond() {
    steps.add("{phase: Running, message: reading from main-1}");
    steps.add(COMPLETED);
    assertThat(run("backup", "main", "--type", "delta")).isZero();
    KvorumBackupSpec spec = taken.getFirst().getSpec();
    assertThat(spec.type()).isEqualTo(KvorumBackupSpec.Type.DELTA);
    assertThat(spec.deletionPolicy()).isEqualTo(KvorumBackupSpec.DeletionPolicy.RETAIN);
    assertThat(out.toString()).contains("Running  reading from main-1").contains("s3://b/i  revision 77  3Mi");

    steps.clear();
    steps.add(COMPLETED);
    steps.add(VERIFIED);
    assertThat(run("backup", "main", "--verify", "--delete-artefact")).isZero();
    assertThat(taken.getLast().getSpec().verify()).isTrue();
    assertThat(taken.getLast().getSpec().deletionPolicy()).isEqualTo(KvorumBackupSpec.DeletionPolicy.DELETE);
    assertThat(out.toString()).contains("restored, content matches");
  }

  @Test
  void a_backup_that_failed_says_why() {
    steps.add("{phase: Failed, reason: DestinationUnavailable, message: no such bucket}");
    assertThat(run("backup", "main")).isEqualTo(1);
    assertThat(out.toString()).contains("Failed  no such bucket");
  }

  @Test
  void status_of_nothing_says_so() {
    none = true;
    assertThat(run("status")).isZero();
    assertThat(out.toString()).isEqualTo("No clusters.\n");
  }

  @Test
  void status_lists_backups_newest_first() {
    taken.add(backup("b-1", VERIFIED));
    taken.add(backup("b-2", "{phase: Running, message: reading from main-1}"));
    assertThat(run("status", "main")).isZero();
    assertThat(out.toString()).containsPattern("b-2 +Full +Running +- +- +- +- +reading from main-1").containsPattern("b-1 +Full +Verified +77 +3Mi +True +t");
    assertThat(out.toString().indexOf("b-2")).isLessThan(out.toString().indexOf("b-1"));
  }

  @Test
  void a_cluster_is_put_back_only_when_the_loss_is_acknowledged() {
    taken.add(backup("b-1", VERIFIED));
    assertThat(run("restore", "main", "b-1")).isEqualTo(2);
    assertThat(err.toString()).contains("--acknowledge-data-loss").contains("--into NEW | kubectl apply -f -");
    assertThat(run("restore", "main", "b-1", "--revision", "5", "--time", "2026-01-01T00:00:00Z", "--into", "x")).isEqualTo(2);
    assertThat(asked).isEmpty();

    answers.add(answer(Phase.SUCCEEDED, "", "back at revision 70"));
    assertThat(run("restore", "main", "b-1", "--revision", "70", "--acknowledge-data-loss")).isZero();
    assertThat(asked.getFirst().getSpec().restoreInPlace().backupRef()).isEqualTo("b-1");
    assertThat(asked.getFirst().getSpec().restoreInPlace().revision()).isEqualTo(70);
  }

  @Test
  void a_new_cluster_is_like_the_old_one_but_begins_with_the_backup() {
    taken.add(backup("b-1", COMPLETED));
    assertThat(run("restore", "main", "b-1", "--into", "main-2", "--time", "2026-01-01 01:00+01:00")).isZero();

    KvorumCluster made = Serialization.unmarshal(out.toString(), KvorumCluster.class);
    assertThat(made.getMetadata().getName()).isEqualTo("main-2");
    assertThat(made.getMetadata().getNamespace()).isEqualTo("shop");
    assertThat(made.getSpec().bootstrap().recovery().backupRef()).isEqualTo("b-1");
    assertThat(made.getSpec().bootstrap().recovery().target().time()).isEqualTo("2026-01-01T00:00:00Z");
    assertThat(made.getSpec().version()).isEqualTo("0.8.0");
    assertThat(made.getSpec().paused()).isFalse();
    assertThat(made.getSpec().backup().destination().s3().prefix()).as("not into the old one's folder").isEqualTo("kv-main-2");
    assertThat(err.toString()).contains("names the TLS Secrets of main");
    assertThat(asked).isEmpty();
  }

  @Test
  void what_cannot_be_restored_is_refused_before_anything_is_asked() {
    taken.add(backup("b-1", "{phase: Failed, message: damaged}"));
    assertThat(run("restore", "main", "b-1", "--acknowledge-data-loss")).isEqualTo(1);
    assertThat(err.toString()).contains("b-1 cannot be restored").contains("damaged");
    assertThat(run("verify", "main", "b-9")).isEqualTo(1);
    assertThat(err.toString()).contains("there is no backup b-9");
    assertThat(asked).isEmpty();
  }

  @Test
  void the_kind_of_a_kubeconfigs_key_is_seen_in_each_of_its_forms() throws Exception {
    for (String kind : List.of("EC", "RSA")) {
      KeyPairGenerator generator = KeyPairGenerator.getInstance(kind);
      // Only the encoding matters here, and an RSA key of the default size takes seconds to generate.
      generator.initialize(kind.equals("EC") ? 256 : 1024);
      PrivateKey key = generator.generateKeyPair().getPrivate();
      for (Object form : List.of(key, new JcaPKCS8Generator(key, null))) {
        StringWriter pem = new StringWriter();
        try (JcaPEMWriter writer = new JcaPEMWriter(pem)) {
          writer.writeObject(form);
        }
        assertThat(KubernetesObjects.isElliptic(pem.toString())).as(pem.toString().lines().findFirst().orElseThrow()).isEqualTo(kind.equals("EC"));
      }
    }
    assertThat(KubernetesObjects.isElliptic("")).isFalse();
  }

  private final class FakeObjects implements Objects {
    @Override
    public List<KvorumCluster> clusters() {
      return none ? List.of() : List.of(PluginTest.cluster());
    }

    @Override
    public Optional<KvorumCluster> cluster(String name) {
      return clusters().stream().filter(cluster -> cluster.getMetadata().getName().equals(name)).findFirst();
    }

    @Override
    public Optional<String> doubt(KvorumCluster cluster) {
      return doubt;
    }

    @Override
    public Optional<KvorumOperation> operation(String name) {
      KvorumOperation operation = asked.getFirst();
      assertThat(operation.getMetadata().getName()).isEqualTo(name);
      operation.setStatus(answers.size() > 1 ? answers.poll() : answers.peek());
      return Optional.of(operation);
    }

    @Override
    public List<KvorumOperation> operations() {
      return List.copyOf(asked);
    }

    @Override
    public boolean deleteUnchanged(KvorumOperation operation) {
      return answers.size() == 1 && answers.peek().equals(operation.getStatus()) && asked.remove(operation);
    }

    @Override
    public void create(KvorumOperation operation) {
      asked.add(operation);
    }

    @Override
    public List<KvorumBackup> backups(String cluster) {
      return List.copyOf(taken);
    }

    @Override
    public Optional<KvorumBackup> backup(String name) {
      Optional<KvorumBackup> found = taken.stream().filter(backup -> backup.getMetadata().getName().equals(name)).findFirst();
      if (!steps.isEmpty()) {
        found.orElseThrow().setStatus(Serialization.unmarshal("---\n" + (steps.size() > 1 ? steps.poll() : steps.peek()), KvorumBackupStatus.class));
      }
      return found;
    }

    @Override
    public void create(KvorumBackup backup) {
      taken.add(backup);
    }

    @Override
    public KubernetesApi api() {
      FakeApi api = new FakeApi();
      api.items("/pods\\?", FakeApi.pod("db", "main-0", "kvorum", "a", false), FakeApi.pod("db", "main-1", "kvorum", "b", false));
      api.text("/log", "2026-03-01T12:00:00Z ready\n");
      return api;
    }

    @Override
    public void close() {
      // Nothing is open.
    }
  }

  @Test
  void every_type_of_operation_has_a_command() throws IOException {
    String source = Files.readString(Path.of("src/main/java/io/kvorum/operator/plugin/Plugin.java"));

    assertThat(KvorumOperationSpec.Request.class.getPermittedSubclasses()).extracting(Class::getSimpleName)
        .filteredOn(type -> !source.contains("new KvorumOperationSpec." + type + "(")).as("operations that no command creates").isEmpty();
  }
}
