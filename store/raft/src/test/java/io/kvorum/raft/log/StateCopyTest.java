package io.kvorum.raft.log;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.raft.EntryId;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class StateCopyTest {
  private static final Path COPY = Path.of("/member/copy");
  private static final StateCopy.State OLD =
      new StateCopy.State(7, 1, 0, 1, 5, 4096, List.of(new SegmentedLog.Position(7, 0)));
  private static final StateCopy.State REPAIRED = OLD.withLostTerm(5000);
  private static final StateCopy.Mark MARK = new StateCopy.Mark(900, 3, 0, 11);
  private static final StateCopy.Commits COMMITS =
      new StateCopy.Commits(new EntryId(2, 7), new EntryId(4, 7));

  private final FaultDisk disk = new FaultDisk();

  @BeforeEach
  void writeTheOldCopy() throws IOException {
    try (StateCopy copy = copyOn(disk)) {
      copy.write(OLD, new StateCopy.Mark(500, 1, 0));
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aRepairOnAFullDiskOverwritesTheCopy(boolean creationFails) throws IOException {
    disk.room(0);
    if (creationFails) {
      disk.refuseFilesIn(COPY.getParent());
    }
    StateCopy copy = copyOn(disk);
    copy.replace(COMMITS);
    copy.writeRepaired(REPAIRED, MARK);
    assertThat(disk.list(COPY.getParent())).containsExactly("copy");
    for (int seed = 0; seed < 20; seed++) {
      assertThat(copyOn(disk.crash(new Random(seed * 7919L))).read())
          .contains(new StateCopy.Content(REPAIRED, MARK, true, false, COMMITS));
    }

    disk.resume();
    StateCopy.Mark later = new StateCopy.Mark(1200, 4, 0, 12);
    copy.write(REPAIRED, later);
    assertThat(copy.isIntact(later)).isTrue();
  }

  @Test
  void anotherErrorLeavesTheCopyAloneAndTheNextRepairReusesTheFile() throws IOException {
    disk.failForces(true);
    try (StateCopy copy = copyOn(disk)) {
      assertThatThrownBy(() -> copy.writeRepaired(REPAIRED, MARK)).hasMessage("Input/output error");
      assertThat(copy.read().orElseThrow().state()).isEqualTo(OLD);
    }

    disk.failForces(false);
    try (StateCopy copy = copyOn(disk)) {
      copy.writeRepaired(REPAIRED, MARK);
      assertThat(copy.isIntact(MARK)).isTrue();
    }
    assertThat(disk.list(COPY.getParent())).containsExactly("copy");
  }

  private static StateCopy copyOn(Disk disk) {
    return new StateCopy(disk, new StateCopyOptions(COPY, 1));
  }
}
