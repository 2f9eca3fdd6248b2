package io.kvorum.operator.backups.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.batch.v1.Job;
import io.fabric8.kubernetes.client.utils.Serialization;
import io.kvorum.operator.backups.catalog.JobResult;
import io.kvorum.operator.backups.job.BackupJob;
import io.kvorum.operator.backups.run.JobState;
import io.kvorum.operator.backups.run.JobState.Phase;
import io.kvorum.operator.cluster.kubernetes.Inspections;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class JobStatesTest {
  private static Job job(String status) {
    return Serialization.unmarshal(
        """
        apiVersion: batch/v1
        kind: Job
        metadata: {name: n-verify-1, labels: {kvorum.io/backup-job: verify}}
        status: %s
        """
            .formatted(status),
        Job.class);
  }

  private static Pod pod(String state) {
    return Serialization.unmarshal(
        """
        apiVersion: v1
        kind: Pod
        metadata: {name: n-verify-1-abcde, creationTimestamp: "2026-01-01T00:00:00Z"}
        status:
          phase: Running
          containerStatuses: [{name: kvorum, state: %s}]
        """
            .formatted(state),
        Pod.class);
  }

  private static JobState of(Job job, Pod... pods) {
    return JobStates.state(job, List.of(pods), "");
  }

  private static final String FAILED = "{conditions: [{type: Failed, status: 'True', reason: BackoffLimitExceeded, message: 'it failed'}]}";

  @Test
  void aJobWithoutAPodWaits() {
    JobState state = of(job("{}"));
    assertThat(state.phase()).isEqualTo(Phase.WAITING);
    assertThat(state.kind()).isEqualTo(BackupJob.Kind.VERIFY);
    assertThat(state.message()).isEqualTo("its pod has not been created yet");
  }

  @Test
  void aPodThatCannotStartSaysWhy() {
    JobState state = of(job("{active: 1}"), pod("{waiting: {reason: ImagePullBackOff}}"));
    assertThat(state.phase()).isEqualTo(Phase.WAITING);
    assertThat(state.message()).isEqualTo("ImagePullBackOff");
  }

  @Test
  void aRunningContainerIsARunningJob() {
    assertThat(of(job("{active: 1}"), pod("{running: {startedAt: t}}")).phase()).isEqualTo(Phase.RUNNING);
    assertThat(of(job("{active: 1}"), pod("{terminated: {exitCode: 0}}")).phase()).as("before the Job itself has seen it").isEqualTo(Phase.SUCCEEDED);
  }

  @Test
  void theCommandsContainerDecidesBesideASidecar() {
    String sidecar = "}, {name: proxy, state: {running: {startedAt: t}}";
    JobState done = of(job("{active: 1}"), pod("{terminated: {exitCode: 0, message: '{\"ok\":true}'}}" + sidecar));
    assertThat(done.phase()).isEqualTo(Phase.SUCCEEDED);
    assertThat(done.lingers()).isTrue();
    JobState failed = of(job("{active: 1}"), pod("{terminated: {exitCode: 137}}" + sidecar));
    assertThat(failed.phase()).isEqualTo(Phase.FAILED);
    assertThat(failed.message()).isEqualTo("exit code 137");
    assertThat(failed.lingers()).isTrue();
    assertThat(of(job("{active: 1}"), pod("{running: {startedAt: t}}" + sidecar)).lingers()).isFalse();
    JobState besideAFailure = of(job(FAILED), pod("{terminated: {exitCode: 0}}}, {name: proxy, state: {terminated: {exitCode: 1}}"));
    assertThat(besideAFailure.phase()).isEqualTo(Phase.SUCCEEDED);
    assertThat(besideAFailure.lingers()).isFalse();
  }

  @Test
  void anInspectionEndsWithItsOwnContainer() {
    String sidecar = "}, {name: proxy, state: {running: {startedAt: t}}";
    assertThat(Inspections.phase(pod("{terminated: {exitCode: 0}}" + sidecar))).isEqualTo("Succeeded");
    assertThat(Inspections.phase(pod("{terminated: {exitCode: 1}}" + sidecar))).isEqualTo("Failed");
    assertThat(Inspections.phase(pod("{running: {startedAt: t}}" + sidecar))).isEqualTo("Running");
  }

  @Test
  void aListThatIsTooLongForTheTerminationMessageIsReadFromTheLog() {
    JobState ended = new JobState("n-list-1", BackupJob.Kind.LIST, Phase.SUCCEEDED, Optional.empty(), "", false, "\"b\"}]}");
    String whole = "{\"ok\":true,\"backups\":[{\"id\":\"a\"},{\"id\":\"b\"}]}";
    assertThat(JobStates.withList(ended, "a warning\n" + whole + "\n").output()).isEqualTo(whole);
    assertThat(JobStates.withList(ended, "{\"ok\":true,\"backups\":[{\"id\":\"a\"}").output()).as("the log is cut").isEqualTo(ended.output());
  }

  @Test
  void theResultIsTheTerminationMessage() {
    JobState state =
        of(
            job("{conditions: [{type: Complete, status: 'True'}]}"),
            pod("{terminated: {exitCode: 0, message: '{\"ok\":true,\"command\":\"verify\",\"id\":\"b\",\"hashMatched\":true,\"restoredRevision\":7}'}}"));
    assertThat(state.phase()).isEqualTo(Phase.SUCCEEDED);
    assertThat(state.result().map(JobResult::restoredRevision)).contains(7L);
    assertThat(state.message()).isEmpty();
  }

  @Test
  void aFailureThatLeftAResultHasItsReason() {
    JobState state = of(job(FAILED), pod("{terminated: {exitCode: 4, message: '{\"ok\":false,\"reason\":\"ContentCorrupt\",\"message\":\"segments/ab\"}'}}"));
    assertThat(state.phase()).isEqualTo(Phase.FAILED);
    assertThat(state.result().map(JobResult::reason)).contains(JobResult.CONTENT_CORRUPT);
  }

  @Test
  void aFailureWithoutAResultHasTheEndOfWhatWasPrinted() {
    JobState state = of(job(FAILED), pod("{terminated: {exitCode: 137, message: '" + "x".repeat(2000) + "the last line'}}"));
    assertThat(state.result()).isEmpty();
    assertThat(state.message()).startsWith("exit code 137: ").endsWith("the last line").hasSizeLessThan(600);
  }

  @Test
  void theLinesThatWerePrintedAreJoined() {
    JobState state = of(job(FAILED), pod("{terminated: {exitCode: 1, message: \"one\\n\\ntwo\\n\"}}"));
    assertThat(state.message()).isEqualTo("exit code 1: one; two");
  }

  @Test
  void anEvictionIsNamedWhetherOrNotThePodIsStillThere() {
    Pod drained = pod("{terminated: {exitCode: 143, message: 'log: 1.0 MB'}}").edit().editStatus()
        .addNewCondition().withType("DisruptionTarget").withStatus("True").withMessage("Eviction API: evicting").endCondition().endStatus().build();
    Pod full = pod("{terminated: {exitCode: 137}}").edit().editStatus().withReason("Evicted").withMessage("low on ephemeral-storage").endStatus().build();
    assertThat(List.of(of(job("{active: 1}"), drained), of(job(FAILED), full), of(job(FAILED))))
        .extracting(state -> state.result().map(result -> result.reason() + ": " + result.message()).orElse(state.message()))
        .containsExactly(
            "Evicted: its pod was evicted: Eviction API: evicting", "Evicted: its pod was evicted: low on ephemeral-storage",
            "Evicted: its pod was evicted or deleted before it finished");
  }

  @Test
  void aJobBeyondItsDeadlineHasNoPodAndSaysSo() {
    JobState state = of(job("{conditions: [{type: Failed, status: 'True', reason: DeadlineExceeded, message: 'too long'}]}"));
    assertThat(state.phase()).isEqualTo(Phase.FAILED);
    assertThat(state.message()).isEqualTo("DeadlineExceeded: too long");
  }
}
