package io.kvorum.operator.cluster.kubernetes.state;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.api.model.ContainerState;
import io.fabric8.kubernetes.api.model.PersistentVolumeClaim;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.client.utils.Serialization;
import io.kvorum.operator.cluster.observe.Observation;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class SurroundingsTest {
  private static String reason(String restore) {
    return Surroundings.pod(restoring(restore)).waitingReason();
  }

  private static Pod restoring(String restore) {
    return
        Serialization.unmarshal(
            """
            apiVersion: v1
            kind: Pod
            metadata: {name: kv-0, uid: u, creationTimestamp: "2026-01-01T00:00:00Z", labels: {kvorum.io/member: kv-0}}
            spec: {}
            status:
              initContainerStatuses: [{name: restore, %s}]
              containerStatuses: [{name: kvorum, state: {waiting: {reason: PodInitializing}}}]
            """
                .formatted(restore),
            Pod.class);
  }

  @Test
  void theWarningOfACompletedRestoreIsRead() {
    Pod pod = restoring("state: {terminated: {exitCode: 0, message: '{\"ok\":true,\"timeWarning\":\"times run backwards\"}'}}");
    assertThat(Surroundings.pod(pod).restoreWarning()).isEqualTo("times run backwards");
  }

  @Test
  void aMemberThatIsBeingRestoredWaitsForThat() {
    assertThat(reason("state: {running: {startedAt: t}}")).isEqualTo("PodInitializing");
    assertThat(reason("state: {terminated: {exitCode: 0}}")).isEqualTo("PodInitializing");
  }

  @Test
  void aRestoreThatCannotStartSaysWhy() {
    assertThat(reason("state: {waiting: {reason: CreateContainerConfigError, message: no Secret}}")).isEqualTo("CreateContainerConfigError: no Secret");
  }

  @Test
  void onlyThePodOfARestoreCompletesAsRestored() {
    Pod pod = restoring("state: {terminated: {exitCode: 0}}, lastState: {terminated: {exitCode: 1}}");
    pod.getSpec().setRestartPolicy("OnFailure");
    assertThat(Surroundings.pod(pod).restored()).isFalse();
    pod.getStatus().getContainerStatuses().getFirst().setState(Serialization.unmarshal("terminated: {exitCode: 0}", ContainerState.class));
    assertThat(Surroundings.pod(pod).restored()).isTrue();
    pod.getSpec().setRestartPolicy("Always");
    assertThat(Surroundings.pod(pod).restored()).isFalse();
  }

  @Test
  void aRestoreThatFailedSaysWhyAlsoWhileItIsTriedAgain() {
    String terminated = "{terminated: {exitCode: 1, message: '{\"ok\":false,\"reason\":\"NotFound\",\"message\":\"no backup b\"}'}}";
    assertThat(reason("state: " + terminated)).isEqualTo("RestoreFailed: NotFound: no backup b");
    assertThat(reason("state: {waiting: {reason: CrashLoopBackOff}}, lastState: " + terminated)).isEqualTo("RestoreFailed: NotFound: no backup b");
    assertThat(reason("state: {terminated: {exitCode: 137}}")).isEqualTo("RestoreFailed: exit code 137");
  }

  private static Observation.PodState pod(String status) {
    return Surroundings.pod(
        Serialization.unmarshal(
            "---\n{apiVersion: v1, kind: Pod, metadata: {name: kv-0, uid: u, creationTimestamp: '2026-01-01T00:00:00Z', labels: {kvorum.io/member: kv-0}}, spec: {}, status: "
                + status + "}",
            Pod.class));
  }

  @Test
  void aPodThatNeverRunsAgainHasEndedAndSaysWhy() {
    assertThat(pod("{phase: Failed, reason: Evicted}")).extracting(Observation.PodState::ended, Observation.PodState::waitingReason).containsExactly(true, "Evicted");
    assertThat(pod("{phase: Succeeded, containerStatuses: [{name: kvorum, state: {terminated: {exitCode: 0, reason: Completed}}}]}"))
        .extracting(Observation.PodState::ended, Observation.PodState::waitingReason).containsExactly(true, "Completed");
    assertThat(pod("{phase: Pending}").ended()).isFalse();
    assertThat(pod("{phase: Running, containerStatuses: [{name: kvorum, state: {terminated: {exitCode: 1}}}]}").ended()).as("it is started again").isFalse();
  }

  @Test
  void whatKeepsAPodFromRunningIsOneWordForProgramsAndASentenceForPeople() {
    assertThat(pod("{phase: Pending, containerStatuses: [{name: kvorum, state: {waiting: {reason: ImagePullBackOff, message: 'no such image'}}}]}"))
        .extracting(Observation.PodState::waitingWord, Observation.PodState::waitingReason).containsExactly("ImagePullBackOff", "ImagePullBackOff: no such image");
    assertThat(pod("{phase: Running, containerStatuses: [{name: kvorum, state: {running: {startedAt: t}}}]}").waitingWord()).isEmpty();
  }

  @Test
  void theLastTerminationIsTheCurrentStateOrElseTheOneBefore() {
    String killed = "lastState: {terminated: {reason: OOMKilled, exitCode: 137, finishedAt: '2026-01-01T00:01:00Z'}}";
    assertThat(pod("{containerStatuses: [{name: kvorum, state: {running: {startedAt: t}}, " + killed + "}]}").lastTermination())
        .contains(new Observation.Termination("OOMKilled", 137, "", Instant.parse("2026-01-01T00:01:00Z")));
    assertThat(pod("{containerStatuses: [{name: kvorum, state: {terminated: {reason: Error, exitCode: 3, message: \"fatal\\tdamaged\"}}, " + killed + "}]}").lastTermination())
        .contains(new Observation.Termination("Error", 3, "fatal\tdamaged", Instant.EPOCH));
    assertThat(pod("{containerStatuses: [{name: sidecar, " + killed + "}, {name: kvorum}]}").lastTermination()).isEmpty();
  }

  @Test
  void aCrashLoopShowsTheFatalLineOfTheLogAlone() {
    String log = "cut off\"}\n\n{\"level\":\"info\",\"msg\":\"starting\"}\n{\"level\":\"fatal\",\"msg\":\"data directory refused\",\"error\":\"permission denied\"}";
    String last = "lastState: {terminated: {exitCode: 1, message: " + Serialization.asJson(log) + "}}";
    assertThat(pod("{containerStatuses: [{name: kvorum, state: {waiting: {reason: CrashLoopBackOff}}, " + last + "}]}").waitingReason())
        .isEqualTo("CrashLoopBackOff: data directory refused: permission denied");
  }

  private static boolean waitsForRestart(Instant now) {
    PersistentVolumeClaim claim =
        Serialization.unmarshal(
            """
            ---
            {apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: d, uid: u, labels: {kvorum.io/member: kv-0}}, spec: {},
             status: {phase: Bound, conditions: [{type: FileSystemResizePending, status: 'True', lastTransitionTime: '2026-01-01T00:00:00Z'}]}}
            """,
            PersistentVolumeClaim.class);
    return Surroundings.claim(claim, List.of(claim), Optional.empty(), false, now).fileSystemResizePending();
  }

  @Test
  void aFileSystemThatGrowsUnderARunningPodNeedsNoRestart() {
    Instant resized = Instant.parse("2026-01-01T00:00:00Z");
    assertThat(waitsForRestart(resized.plusSeconds(20))).isFalse();
    assertThat(waitsForRestart(resized.plus(Surroundings.FILE_SYSTEM))).isTrue();
  }

  @Test
  void anEvictionIsReportedInTheWordsOfTheKubelet() {
    assertThat(pod("{phase: Failed, reason: Evicted, message: low on memory}"))
        .extracting(Observation.PodState::waitingWord, Observation.PodState::waitingReason).containsExactly("Evicted", "Evicted: low on memory");
  }
}
