package io.kvorum.server.migrate;

import static io.kvorum.server.migrate.EtcdDatabaseWriter.memberJson;
import static io.kvorum.server.migrate.EtcdWalWriter.MEMBER;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.tuple;

import com.google.protobuf.ByteString;
import io.kvorum.protocol.internal.StoredMember;
import io.kvorum.raft.HardState;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class EtcdMemberStateTest {
  @TempDir Path directory;

  private final EtcdWalWriter wal =
      new EtcdWalWriter()
          .state(new HardState(2, 0, 0))
          .snapshot(2, 10, MEMBER)
          .state(new HardState(2, 0, 10));

  private EtcdMemberState read(EtcdDatabaseWriter database) throws IOException {
    database.writeTo(directory.resolve("db"));
    wal.writeTo(directory);
    try (EtcdWalDirectory files = EtcdWalDirectory.lock(directory)) {
      return EtcdMemberState.read(directory, EtcdWal.read(files));
    }
  }

  private static EtcdDatabaseWriter database(String version, long term, long index) {
    return new EtcdDatabaseWriter(version, term, index).member(MEMBER, false);
  }

  @Test
  void aReceivedDatabaseThatEtcdHasNotMovedIntoPlaceIsUsed() throws IOException {
    Path received = database("3.7.0", 2, 10).writeTo(directory.resolve("000000000000000a.snap.db"));
    assertThat(read(database("3.7.0", 2, 4)).database()).isEqualTo(received);
    assertThat(read(database("3.7.0", 2, 10)).database()).isEqualTo(directory.resolve("db"));
  }

  @Test
  void aDatabaseThatTheWalDoesNotContinueIsRefused() {
    wal.entry(2, 11, ByteString.EMPTY);
    for (long[] position : new long[][] {{2, 9}, {2, 12}, {3, 11}}) {
      assertThatThrownBy(() -> read(database("3.7.0", position[0], position[1])))
          .hasMessageContaining("not among the WAL's entries 10 to 11");
    }
  }

  @Test
  void aWalThatLacksEntriesIsRefused() {
    wal.state(new HardState(2, 0, 11));
    assertThatThrownBy(() -> read(database("3.7.0", 2, 10)))
        .hasMessageContaining("it ends at entry 10, but 11 is committed");
    wal.entry(2, 13, ByteString.EMPTY);
    assertThatThrownBy(() -> read(database("3.7.0", 2, 10)))
        .hasMessageContaining("entries 11 to 12 are missing");
  }

  @Test
  void unknownVersionsAreRefused() {
    assertThatThrownBy(() -> read(database("3.8.0", 2, 10))).hasMessageContaining("3.8.0 is newer");
    assertThatThrownBy(() -> read(database("next", 2, 10))).hasMessageContaining("next is unknown");
    assertThatThrownBy(() -> read(database("", 0, 10))).hasMessageContaining("etcd 3.4 or older");
  }

  @Test
  void theWalCorrectsTheMembersOfEtcd35Only() throws IOException {
    wal.confChange(2, 11, 3, 2, memberJson(2, true))
        .confChange(2, 12, 0, 2, "{\"id\":2,\"peerURLs\":null,\"isPromote\":true}");
    assertThat(
            read(database("", 2, 12).member(2, true).member(3, false)).cluster().getMembersList())
        .extracting(StoredMember::getId, StoredMember::getIsLearner)
        .containsExactly(tuple(2L, false), tuple(MEMBER, false));
    assertThatThrownBy(() -> read(database("3.6.0", 2, 12).member(2, true)))
        .hasMessageContaining("but the WAL has the voters");
  }

  @Test
  void anAdditionThatEtcdRefusedAddsNoMember() throws IOException {
    wal.confChange(2, 11, 0, 2, memberJson(2, false));
    assertThat(read(database("3.7.0", 2, 11)).cluster().getMembersCount()).isEqualTo(1);
  }

  @Test
  void aVoterThatTheDatabaseLacksIsRefused() {
    wal.snapshot(2, 11, MEMBER, 2).state(new HardState(2, 0, 11));
    assertThatThrownBy(() -> read(database("", 2, 11)))
        .hasMessageContaining("the WAL has the voters");
  }

  @Test
  void aRemovedMemberIsRefused() {
    wal.snapshot(2, 11, 2).state(new HardState(2, 0, 11));
    assertThatThrownBy(() -> read(new EtcdDatabaseWriter("3.7.0", 2, 11).member(2, false)))
        .hasMessageContaining("was removed from its cluster");
  }

  @Test
  void aDatabaseThatChangesDuringTheConversionIsRefused() throws IOException {
    EtcdMemberState state = read(database("3.7.0", 2, 10));
    state.requireUnchanged();
    database("3.7.0", 2, 10).put("k".repeat(9_000)).writeTo(state.database());
    assertThatThrownBy(state::requireUnchanged).hasMessageContaining("etcd stays stopped");
  }
}
