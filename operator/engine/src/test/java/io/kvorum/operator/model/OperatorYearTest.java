package io.kvorum.operator.model;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.operator.backups.catalog.Chains;
import io.kvorum.operator.backups.catalog.Continuous;
import io.kvorum.operator.backups.catalog.Places;
import io.kvorum.operator.crd.Api;
import io.kvorum.operator.crd.Condition;
import io.kvorum.operator.crd.KvorumBackupSpec.Type;
import io.kvorum.operator.shared.objects.Names;
import io.kvorum.operator.shared.objects.Names.Plane;
import io.kvorum.operator.shared.objects.Secrets;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Runs a cluster with managed certificates, nightly backups and deltas under a fast clock. Each
 * morning brings a fault, and each evening checks the costs and the restores. The default is a
 * month with a short retention. {@code -Dkvorum.days=365} keeps backups for 30 days.
 */
@Tag("exhaustive")
final class OperatorYearTest {
  private static final long SEED = Long.getLong("kvorum.seed", 1);
  private static final int DAYS = Integer.getInteger("kvorum.days", 30);
  private static final int KEPT_DAYS = DAYS > 60 ? 30 : 7;
  private static final int DELTA_MINUTES = DAYS > 60 ? 10 : 15;
  private static final int DELTAS_A_DAY = 24 * 60 / DELTA_MINUTES;

  /** If nightly runs fail, a chain ends after 288 deltas, which outages delay. */
  private static final int CHAIN_DAYS_MAX = 288 / DELTAS_A_DAY + 2;

  private final TlsCluster cluster =
      new TlsCluster(SEED, TlsCluster.both("mode: Managed", "Required"));
  private final ModelWorld world = cluster.world;
  private final Random random = new Random(SEED);
  private final Set<Instant> expiries = new HashSet<>();
  private ModelBackupOperator operator;
  private Instant start;

  @Test
  @Timeout(value = 1, unit = TimeUnit.HOURS)
  void costsStayLevelAndEveryRetainedSecondCanBeRestored() {
    // The certificates are renewed after 243 days, which even the month must include.
    world.now = world.now.plus(Duration.ofDays(230));
    start = world.now;
    cluster.history.spec(
        "backup",
        Map.of(
            "destination",
            Map.of("s3", Map.of("bucket", "b")),
            "delta",
            Map.of("enabled", true, "interval", DELTA_MINUTES + "m")));
    operator =
        new ModelBackupOperator(
            world,
            Map.of(
                "clusterRef",
                "c",
                "schedule",
                "0 3 * * *",
                "retention",
                Map.of("keepLast", 2, "keepFor", KEPT_DAYS + "d"),
                "verify",
                Map.of("every", 1)));
    world.backupOperator = Optional.of(operator);
    for (int day = 1; day <= DAYS; day++) {
      operator.passes = 0;
      operator.deletionJobs = 0;
      runFor(Duration.ofMinutes(30 + random.nextInt(360)));
      String fault = fault(Duration.ofMinutes(20 + random.nextInt(240)));
      runFor(Duration.between(world.now, start.plus(Duration.ofDays(day))));
      System.out.printf(
          "seed %d, day %d, %s: %d objects, %d manifests, %d passes, %d deletions%n",
          SEED,
          day,
          fault,
          world.backups.size(),
          operator.repository.manifests.size(),
          operator.passes,
          operator.deletionJobs);
      try {
        checkCosts();
        checkStatus();
        checkRestores();
        checkCertificates();
      } catch (AssertionError failure) {
        throw new AssertionError(
            "seed %d, day %d, after %s: %s%n%s"
                .formatted(SEED, day, fault, failure.getMessage(), cluster.history.tail(5)),
            failure);
      }
    }
    assertThat(Collections.max(expiries)).isAfter(start.plus(Duration.ofDays(365)));
  }

  private void runFor(Duration time) {
    for (Instant end = world.now.plus(time); world.now.isBefore(end); ) {
      world.now = world.now.plusSeconds(DELTA_MINUTES * 60L);
      // A whole reconcile checks signatures, which would take most of the time.
      if (random.nextInt(360 / DELTA_MINUTES) == 0) {
        reconcile();
      } else {
        var ordered = Chains.inLogOrder(operator.all().stream().sorted(Chains.BY_AGE).toList());
        Continuous.due(world.now, world.cluster, ordered).ifPresent(world::createBackup);
      }
      operator.work();
    }
    reconcile();
  }

  private void reconcile() {
    world.events.clear();
    cluster.until(() -> !cluster.condition("Ready").trouble());
  }

  private String fault(Duration length) {
    return switch (random.nextInt(6)) {
      case 0 -> {
        world.now = world.now.plus(length);
        cluster.history.restartOperator();
        cluster.trust.restartOperator();
        operator.restart();
        yield "a late restart of the operator";
      }
      case 1 -> {
        world.pods.keySet().removeIf(world.store::leads);
        reconcile();
        yield "the loss of the leader's pod";
      }
      case 2, 3 -> {
        operator.repository.unavailable = true;
        runFor(length);
        operator.repository.unavailable = false;
        operator.repository.logLost = random.nextInt(3) == 0;
        yield "a storage outage";
      }
      default -> {
        Duration skew =
            Duration.ofHours(List.of(2, 30, 40 * 24).get(random.nextInt(3)))
                .multipliedBy(random.nextBoolean() ? 1 : -1);
        setSkew(skew);
        runFor(length);
        setSkew(Duration.ZERO);
        yield "a clock that was wrong by " + skew;
      }
    };
  }

  private void setSkew(Duration skew) {
    world.now = operator.trueTime().plus(skew);
    operator.skew = skew;
    cluster.trust.syncMounts();
  }

  /**
   * A fault adds up to two chains to its day. Three deltas, six failures and one new run have
   * objects too.
   */
  private void checkCosts() {
    var manifests = operator.repository.manifests.values();
    long chains = manifests.stream().filter(one -> one.previous().isEmpty()).count();
    assertThat((long) world.backups.size())
        .as("KvorumBackups %s", world.backups.keySet())
        .isLessThanOrEqualTo(chains + 3 + 6 + 1);
    assertThat(chains).isLessThanOrEqualTo(3L * (KEPT_DAYS + 1));
    assertThat(Instant.ofEpochSecond(manifests.iterator().next().to()))
        .as("the oldest stored backup")
        .isAfter(world.now.minus(Duration.ofDays(KEPT_DAYS + CHAIN_DAYS_MAX)));
    assertThat(operator.passes).isLessThan(12 * DELTAS_A_DAY);
    assertThat(operator.deletionJobs).isLessThanOrEqualTo(4);
  }

  private void checkRestores() {
    long from =
        Math.max(
            start.plus(Duration.ofDays(1)).getEpochSecond() - 7200,
            world.now.minus(Duration.ofDays(KEPT_DAYS)).getEpochSecond());
    long to = world.now.getEpochSecond() - 2 * 60L * DELTA_MINUTES;
    operator.ledger.values().removeIf(revision -> revision < from);
    List<String> names = List.copyOf(operator.ledger.keySet());
    String full =
        operator.all().stream()
            .filter(one -> Chains.usable(one) && one.known().type() == Type.FULL)
            .findFirst()
            .orElseThrow()
            .getMetadata()
            .getName();
    for (int i = 0; i < 20; i++) {
      String name = names.get(random.nextInt(names.size()));
      assertThat(restore(name, Optional.empty())).as(name).contains(operator.ledger.get(name));
      long second = i == 0 ? from : random.nextLong(from, to);
      var hole = operator.repository.holes.lowerEntry(second);
      if (hole == null || hole.getValue() <= second) {
        String time = Instant.ofEpochSecond(second).toString();
        assertThat(restore(full, Optional.of(time))).as(time).contains(second);
      }
    }
  }

  private Optional<Long> restore(String name, Optional<String> time) {
    return Places.of(name, Optional.empty(), time, operator.all(), 0, false)
        .restore()
        .flatMap(operator.repository::restore);
  }

  private void checkStatus() {
    long yesterday = world.now.minus(Duration.ofDays(1)).getEpochSecond();
    assertThat(Api.time(world.cluster.known().memory().lastComparison()).orElseThrow())
        .isBeforeOrEqualTo(world.now);
    assertThat(world.backups.values())
        .as("today's run")
        .anyMatch(one ->
            one.getMetadata().getName().startsWith("nightly")
                && Instant.parse(one.getMetadata().getCreationTimestamp()).getEpochSecond()
                    > yesterday);

    Condition health = cluster.condition("BackupHealthy");
    assertThat(health.status()).as(health.message()).isEqualTo(Condition.Status.TRUE);
    operator
        .repository
        .holes
        .tailMap(yesterday)
        .values()
        .forEach(end -> assertThat(health.message()).contains("before " + end));
  }

  private void checkCertificates() {
    for (String member : world.members.keySet()) {
      for (Plane plane : Plane.values()) {
        X509Certificate leaf =
            Secrets.pair(cluster.api.secrets.get(Names.certificate(member, plane))).parsed();
        assertThat(world.now)
            .as("the validity of %s", member)
            .isBetween(leaf.getNotBefore().toInstant(), leaf.getNotAfter().toInstant());
        expiries.add(leaf.getNotAfter().toInstant());
      }
    }
    assertThat(cluster.condition("CertificatesValid").status()).isEqualTo(Condition.Status.TRUE);
  }
}
