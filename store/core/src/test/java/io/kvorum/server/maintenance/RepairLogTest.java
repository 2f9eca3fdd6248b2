package io.kvorum.server.maintenance;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.files.WriteGuard;
import io.kvorum.protocol.v1.Repair;
import io.kvorum.server.maintenance.RepairLog.Part;
import io.kvorum.server.metrics.MetricsText;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.logging.Handler;
import java.util.logging.LogRecord;
import java.util.logging.Logger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class RepairLogTest {
  @TempDir Path directory;

  private long nowMillis = 1_800_000_000_000L;

  private Path file() {
    return directory.resolve("repairs");
  }

  private RepairLog start() {
    return RepairLog.open(file(), WriteGuard.NONE, () -> nowMillis);
  }

  private void pass(Duration time) {
    nowMillis += time.toMillis();
  }

  private static RepairLog repair(RepairLog log, Part part, String file) {
    log.found(part, file, "checksum mismatch");
    log.repaired(part, file, "fetched from a peer", 100);
    return log;
  }

  private static int incidents(RepairLog log) {
    return log.report().getIncidentMillisCount();
  }

  private static List<String> metrics(RepairLog log) {
    MetricsText text = new MetricsText();
    log.collect(text);
    return text.toString().lines().toList();
  }

  @Test
  void aNewDatabaseEndsTheDamageOfItsFilesButNotThatOfTheWal() {
    RepairLog log = start();
    log.found(Part.SEGMENT, "1.seg", "missing");
    log.found(Part.SIDE_FILE, "1.side", "missing");
    log.found(Part.MANIFEST, "MANIFEST", "missing");
    log.found(Part.WAL, "1.log", "missing");
    repair(log, Part.DATABASE, "store");
    assertThat(log.report().getUnrepairedList())
        .extracting(Repair::getFile)
        .containsExactly("1.log");
  }

  @Test
  void damageIsUnrepairedUntilItsOwnFileIsRepaired() {
    RepairLog log = start();
    log.found(Part.SEGMENT, "1.seg", "first");
    log.found(Part.SEGMENT, "1.seg", "second");
    log.found(Part.SEGMENT, "2.seg", "third");
    assertThat(log.report().getUnrepairedList())
        .extracting(Repair::getDamage)
        .containsExactly("first", "third");
    assertThat(log.problems()).isEmpty();

    log.waiting(Part.SEGMENT, "2.seg", "no peer responds");
    assertThat(log.mostUrgent().map(Repair::getFile)).contains("2.seg");
    log.repaired(Part.SEGMENT, "1.seg", "fetched", 7);
    assertThat(log.problems()).containsExactly("the repair of 2.seg is waiting: no peer responds");
    assertThat(metrics(log))
        .contains(
            "kvorum_unrepaired_files 1",
            "kvorum_repairs_total{part=\"segment\"} 1",
            "kvorum_repairs_total{part=\"wal\"} 0",
            "kvorum_repair_fetched_bytes_total 7",
            "kvorum_repair_incidents 1");

    log.repaired(Part.SEGMENT, "2.seg", "fetched", 1);
    assertThat(log.problems()).isEmpty();
    assertThat(log.mostUrgent()).isEmpty();
  }

  @Test
  void aWaitingRepairIsLoggedTwiceAMinute() {
    List<String> lines = new ArrayList<>();
    Handler handler =
        new Handler() {
          @Override
          public void publish(LogRecord line) {
            lines.add(line.getMessage());
          }

          @Override
          public void flush() {}

          @Override
          public void close() {}
        };
    Logger logger = Logger.getLogger(RepairLog.class.getName());
    logger.addHandler(handler);
    try {
      RepairLog log = start();
      for (int second = 0; second < 60; second++) {
        log.waiting(Part.WAL, "1.wal", "attempt " + second);
        pass(Duration.ofSeconds(1));
      }
    } finally {
      logger.removeHandler(handler);
    }
    assertThat(lines).hasSize(2);
  }

  @Test
  void oneFaultIsOneIncidentHoweverManyFilesAndRestartsItsRepairTakes() {
    repair(start(), Part.WAL, "incoming-raft-state");
    RepairLog log = repair(repair(start(), Part.WAL, "1.wal"), Part.MANIFEST, "MANIFEST");
    log.found(Part.SIDE_FILE, "1.side", "missing");
    repair(repair(log, Part.SEGMENT, "1.seg"), Part.SEGMENT, "1.seg");
    pass(Duration.ofHours(5));
    log.repaired(Part.SIDE_FILE, "1.side", "fetched when a peer came back", 1);
    assertThat(incidents(log)).isEqualTo(1);

    pass(RepairHistory.KEPT);
    for (int i = 0; i < 5; i++) {
      log = repair(start(), Part.SEGMENT, i + ".seg");
      pass(Duration.ofMinutes(10));
    }
    assertThat(incidents(log)).isEqualTo(1);
  }

  @Test
  void damageThatReturnsAfterEachRestartRepeats() {
    for (int i = 1; i <= 3; i++) {
      RepairLog log = repair(repair(start(), Part.WAL, i + ".wal"), Part.MANIFEST, "MANIFEST");
      assertThat(incidents(log)).isEqualTo(i);
      pass(Duration.ofSeconds(5));
    }
    assertThat(metrics(start()))
        .contains("kvorum_repair_incidents 3", "kvorum_repairs_total{part=\"wal\"} 0");
  }

  @Test
  void aDiskThatNeverStopsFailingRepeatsEveryHourAndTheHistoryStaysBounded() {
    RepairLog log = start();
    for (int i = 0; i < 90; i++) {
      log.repaired(Part.SEGMENT, i + ".seg", i == 89 ? "long".repeat(2_500) : "fetched", 0);
      pass(Duration.ofMinutes(2));
    }
    assertThat(incidents(start())).isEqualTo(3);
    assertThat(start().report().getFinishedList()).hasSize(RepairHistory.REPAIRS_MAX);
    assertThat(start().report().getSerializedSize()).isLessThan(8 << 10);

    pass(RepairHistory.KEPT);
    assertThat(log.report().getSerializedSize()).isZero();
  }

  @Test
  void theTimesOfRepairsGrowAlthoughTheClockIsSetBack() {
    repair(repair(start(), Part.SEGMENT, "1.seg"), Part.SEGMENT, "2.seg");
    pass(Duration.ofDays(-30));
    RepairLog log = repair(start(), Part.SEGMENT, "3.seg");
    assertThat(log.report().getFinishedList().stream().map(Repair::getRepairedMillis).toList())
        .hasSize(3)
        .isSorted()
        .doesNotHaveDuplicates();
    assertThat(log.report().getIncidentMillisList()).containsExactly(nowMillis);
  }

  @Test
  void aDamagedHistoryIsIgnored() throws IOException {
    repair(start(), Part.WAL, "1.wal");
    byte[] intact = Files.readAllBytes(file());
    for (int i = 0; i < intact.length; i += 7) {
      byte[] flipped = intact.clone();
      flipped[i] ^= 1;
      for (byte[] content : List.of(flipped, Arrays.copyOf(intact, i), new byte[i])) {
        Files.write(file(), content);
        assertThat(start().report().getSerializedSize()).isZero();
      }
    }
    repair(start(), Part.WAL, "1.wal");
    assertThat(incidents(start())).isEqualTo(1);
  }

  @Test
  void aHistoryThatCannotBeReadOrWrittenStaysInMemory() throws IOException {
    Files.createDirectories(file().resolve("in-the-way"));
    assertThat(repair(start(), Part.WAL, "1.wal").report().getFinishedList()).hasSize(1);
  }
}
