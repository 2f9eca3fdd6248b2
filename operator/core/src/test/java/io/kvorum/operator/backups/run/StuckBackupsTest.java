package io.kvorum.operator.backups.run;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.operator.backups.catalog.Chains;
import io.kvorum.operator.backups.catalog.Continuous;
import io.kvorum.operator.backups.job.BackupJob.Kind;
import io.kvorum.operator.crd.KvorumBackup;
import io.kvorum.operator.crd.KvorumBackupStatus.Phase;
import io.kvorum.operator.model.Specs;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** One backup gets stuck, and all reconcilers go on running. */
class StuckBackupsTest {
  private static final Map<String, Object> OWN = Map.of("s3", Map.of("bucket", "b"));
  private static final Duration TICK = Duration.ofSeconds(5);

  private final World world = new World();
  private final List<Instant> completions = new ArrayList<>();
  private String stuck = "stuck";

  /** How a backup gets stuck, and for how many minutes it may delay the others once. */
  enum Fault {
    LISTING_NEVER_STARTS(1),
    POD_NEVER_STARTS(1),
    JOB_IS_REFUSED(1),
    JOB_KEEPS_FAILING(1),
    NEVER_RECONCILED(1),
    DELETION_NEVER_STARTS(1),
    VERIFICATION_NEVER_STARTS(1),
    JOB_HANGS(5);

    private final int minutes;

    Fault(int minutes) {
      this.minutes = minutes;
    }
  }

  StuckBackupsTest() {
    world.listing = null;
  }

  private void takeDeltasEveryMinute() {
    Map<String, Object> delta = Map.of("enabled", true, "interval", "1m");
    world.cluster.setSpec(
        Specs.with(world.cluster.getSpec(), "backup", Map.of("destination", OWN, "delta", delta)));
  }

  private void createStuckBackup() {
    world.backup(
        stuck,
        Map.of(
            "destination",
            Map.of("pvc", Map.of("claimName", "missing")),
            "verify",
            true,
            "deletionPolicy",
            "Delete"));
  }

  private void run(Duration time, Fault fault) {
    for (long tick = 0; tick < time.dividedBy(TICK); tick++) {
      world.later(TICK);
      List<KvorumBackup> all = world.backups.values().stream().sorted(Chains.BY_AGE).toList();
      Continuous.due(world.now, world.cluster, all)
          .ifPresent(due -> world.add(due.name(), due.spec(), due.labels()));
      world.schedules.keySet().forEach(schedule -> world.passSchedule(schedule, false));
      for (String name : List.copyOf(world.backups.keySet())) {
        if (name.equals(stuck) && fault == Fault.NEVER_RECONCILED) {
          continue;
        }
        world.pass(name);
        if (world.backups.containsKey(name) && !world.status(name).job().isEmpty()) {
          JobState job = world.jobs.get(name).get(world.status(name).job());
          if (job != null && (!name.equals(stuck) || !inject(fault, job))) {
            finish(name, job);
          }
        }
      }
    }
  }

  /** Returns whether the fault keeps this Job from succeeding. */
  private boolean inject(Fault fault, JobState job) {
    Kind affected =
        switch (fault) {
          case LISTING_NEVER_STARTS -> Kind.LIST;
          case VERIFICATION_NEVER_STARTS -> Kind.VERIFY;
          default -> Kind.BACKUP;
        };
    if (job.kind() != affected) {
      return job.kind() == Kind.DELETE;
    }
    switch (fault) {
      case JOB_IS_REFUSED -> world.jobs.get(stuck).clear();
      case JOB_KEEPS_FAILING -> world.fail(stuck, "DestinationUnavailable");
      case DELETION_NEVER_STARTS -> world.delete(stuck);
      case JOB_HANGS -> world.progress(stuck, "log: 1.0 MB", world.now.toEpochMilli() + " B/s");
      default -> world.job(stuck, JobState.Phase.WAITING, "", "there is no PVC missing");
    }
    return true;
  }

  private void finish(String name, JobState job) {
    switch (job.kind()) {
      case LIST -> world.fail(name, "NotFound");
      case BACKUP -> {
        world.succeed(name, "\"type\":\"full\",\"clusterID\":\"c1\"");
        completions.add(world.now);
      }
      case VERIFY, DELETE -> world.succeed(name, "\"hashMatched\":true");
    }
  }

  private void assertABackupEveryMinute(Fault fault, int minutes) {
    assertThat(completions).hasSizeGreaterThan(minutes / 2);
    completions.add(world.now);
    for (int i = 1; i < completions.size(); i++) {
      assertThat(Duration.between(completions.get(i - 1), completions.get(i)))
          .isLessThan(Duration.ofMinutes(fault.minutes + 2));
    }
  }

  @ParameterizedTest
  @EnumSource
  void deltasGoOn(Fault fault) {
    takeDeltasEveryMinute();
    run(Duration.ofMinutes(1), fault);
    createStuckBackup();
    run(Duration.ofMinutes(40), fault);
    assertABackupEveryMinute(fault, 40);
  }

  @ParameterizedTest
  @EnumSource
  void aScheduleAndItsRetentionGoOn(Fault fault) {
    world.schedule("s", Map.of("schedule", "* * * * *"));
    createStuckBackup();
    run(Duration.ofMinutes(20), fault);
    assertABackupEveryMinute(fault, 20);
    assertThat(world.removed).hasSizeGreaterThan(8);
  }

  @ParameterizedTest
  @EnumSource
  void aLaterBackupIsTakenAndVerified(Fault fault) {
    createStuckBackup();
    run(Duration.ofSeconds(20), fault);
    world.backup("later", Map.of("verify", true));
    run(Duration.ofMinutes(fault.minutes + 1), fault);
    assertThat(world.status("later").phase()).isEqualTo(Phase.VERIFIED);
  }

  @ParameterizedTest
  @EnumSource(names = {"POD_NEVER_STARTS", "JOB_HANGS"})
  void aStuckDeltaDoesNotStopTheNextOnes(Fault fault) {
    takeDeltasEveryMinute();
    stuck = "c-delta-260601000005";
    run(Duration.ofMinutes(20), fault);
    assertThat(world.status(stuck).phase()).isEqualTo(Phase.RUNNING);
    assertABackupEveryMinute(fault, 20);
  }

  @Test
  void stuckRunsDoNotPileUp() {
    takeDeltasEveryMinute();
    world.schedule("s", Map.of("schedule", "* * * * *"));
    for (int minute = 0; minute < 25; minute++) {
      world.later(Duration.ofMinutes(1));
      Continuous.due(world.now, world.cluster, List.copyOf(world.backups.values()))
          .ifPresent(due -> world.add(due.name(), due.spec(), due.labels()));
      world.passSchedule("s", false);
      List.copyOf(world.backups.keySet()).forEach(world::pass);
    }
    assertThat(world.backups).as("two deltas and two runs of the schedule").hasSize(4);
  }

  @Test
  void aBackupWhoseJobIsAlwaysRefusedFailsInTheEnd() {
    createStuckBackup();
    run(Duration.ofMinutes(130), Fault.JOB_IS_REFUSED);
    assertThat(world.status(stuck).phase()).isEqualTo(Phase.FAILED);
    assertThat(world.status(stuck).reason()).isEqualTo("Stalled");
  }

  @Test
  void aBackupThatMakesProgressKeepsItsTurnAndTheOthersKeepTheirOrder() {
    world.listing = "{\"ok\":true,\"backups\":[]}";
    for (String name : List.of("long", "z-second", "a-third")) {
      world.backup(name, Map.of());
      world.later(TICK).pass(name);
    }
    for (int megabytes = 1; megabytes < 100; megabytes++) {
      world.progress("long", "log: " + megabytes + ".0 MB", "1.0 kB/s");
      world.later(Pass.WATCHING);
      List.copyOf(world.backups.keySet()).forEach(world::pass);
    }
    world.succeed("long", "\"type\":\"full\"");
    List.of("long", "a-third", "z-second").forEach(world::pass);
    assertThat(world.status("a-third").phase()).isEqualTo(Phase.PENDING);
    assertThat(world.status("z-second").phase()).isEqualTo(Phase.RUNNING);
  }

  @Test
  void aScheduleWaitsForAHibernatedClusterAndThenCatchesUpOnce() {
    world.schedule("s", Map.of("schedule", "0 * * * *"));
    world.cluster.setSpec(Specs.with(world.cluster.getSpec(), "hibernated", true));
    world.members("c-0 VOTER");
    for (int hour = 0; hour < 5; hour++) {
      world.later(Duration.ofHours(1)).passSchedule("s", false);
    }
    assertThat(world.backups).isEmpty();
    assertThat(world.schedules.get("s").known().message()).contains("hibernated");

    world.cluster.setSpec(Specs.with(world.cluster.getSpec(), "hibernated", false));
    world.passSchedule("s", false);
    assertThat(world.backups).containsOnlyKeys("s-2606010500");
  }

  @Test
  void aRetryThatRunsShowsNeitherTheLastFailureNorWhyItsPodWaited() {
    world.listing = "{\"ok\":true,\"backups\":[]}";
    world.backup("x", Map.of());
    world.later(TICK).pass("x");
    world.job("x", JobState.Phase.FAILED, "", "exit code 143");
    world.pass("x");
    world.later(Duration.ofMinutes(1)).pass("x");
    world.job("x", JobState.Phase.WAITING, "", "ContainerCreating");
    world.pass("x");
    world.job("x", JobState.Phase.RUNNING, "", "");
    world.pass("x");
    assertThat(world.status("x").reason()).isEmpty();
    assertThat(world.status("x").message()).isEmpty();
  }
}
