package io.kvorum.mvcc.store;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.files.FailPoint;
import io.kvorum.mvcc.Change;
import io.kvorum.mvcc.IncomingSnapshot;
import io.kvorum.mvcc.KeyValueCodec;
import io.kvorum.mvcc.MvccOptions;
import io.kvorum.mvcc.MvccStore;
import io.kvorum.mvcc.ReadView;
import io.kvorum.mvcc.SnapshotFiles;
import io.kvorum.mvcc.WriteTxn;
import io.kvorum.mvcc.segment.FailPoints;
import io.kvorum.mvcc.segment.SealedFiles;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * The follower has the first 250 of the leader's 600 entries, in segments that are cut elsewhere.
 */
class IncomingSnapshotTest {
  @TempDir Path directory;
  private volatile FailPoint failPoint = FailPoint.NONE;
  private Path home;
  private MvccStore leader;
  private MvccStore follower;
  private SnapshotFiles snapshot;
  private ReadView.HashResult before;

  @BeforeEach
  void fallBehind() throws IOException {
    home = directory.resolve("follower");
    leader = open(directory.resolve("leader"));
    follower = open(home);
    apply(leader, 0, 600, 100);
    apply(follower, 0, 250, 125);
    before = hash(follower);
    snapshot = leader.snapshot();
  }

  @AfterEach
  void close() {
    snapshot.close();
    leader.close();
    follower.close();
  }

  private MvccStore open(Path path) throws IOException {
    return VersionedStore.open(path, new MvccOptions(0, true, name -> failPoint.reached(name)));
  }

  private static void apply(MvccStore store, int after, int last, int checkpointEvery)
      throws IOException {
    for (int index = after + 1; index <= last; index++) {
      WriteTxn txn = store.begin();
      txn.put(("key" + index).getBytes(UTF_8), new byte[200], 0);
      txn.end();
      store.publish();
      if (index % checkpointEvery == 0) {
        store.checkpoint(index, 1, new byte[0]);
      }
    }
  }

  private static ReadView.HashResult hash(MvccStore store) {
    try (ReadView view = store.view()) {
      return view.hash(0);
    }
  }

  private IncomingSnapshot receive() {
    return follower.receive(snapshot.entries());
  }

  private List<String> catchUp() throws IOException {
    Path prepared = Files.createTempDirectory(directory, "incoming");
    List<String> sent = Transfers.complete(snapshot, receive(), prepared);
    follower.install(prepared);
    assertThat(hash(follower)).isEqualTo(hash(leader));
    return sent;
  }

  private void sendAllAndStop() throws IOException {
    try (IncomingSnapshot incoming = receive()) {
      Transfers.send(snapshot, incoming, Long.MAX_VALUE);
    }
  }

  private void restart() throws IOException {
    follower.close();
    follower = open(home);
  }

  private List<Path> files(String suffix) throws IOException {
    try (Stream<Path> all = Files.list(home)) {
      return all.filter(file -> file.toString().endsWith(suffix)).sorted().toList();
    }
  }

  @Test
  void theInstallSealsNoSegmentAndEachRecordIsStoredOnce() throws IOException {
    Transfers.complete(snapshot, receive(), directory.resolve("incoming"));
    assertThat(hash(follower)).isEqualTo(before);
    List<String> reached = new CopyOnWriteArrayList<>();
    failPoint = reached::add;

    follower.install(directory.resolve("incoming"));

    assertThat(reached).contains(FailPoints.INSTALL_AFTER_MANIFEST);
    assertThat(reached).doesNotContain(FailPoints.SEAL_BEFORE_FORCE);
    assertThat(hash(follower)).isEqualTo(hash(leader));
    assertThat(follower.sizeBytes()).isEqualTo(leader.sizeBytes());
    assertThat(files(".tmp")).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        FailPoints.RECEIVE_BEFORE_RECEIPT,
        FailPoints.RECEIVE_AFTER_RECEIPT,
        FailPoints.SEAL_AFTER_FORCE,
        FailPoints.SEAL_AFTER_RENAME,
        FailPoints.INSTALL_BEFORE_MANIFEST,
        FailPoints.MANIFEST_BEFORE_RENAME,
        FailPoints.INSTALL_AFTER_MANIFEST
      })
  void aCrashLeavesOneWholeStateAndTheNextAttemptSucceeds(String point) throws IOException {
    List<Path> crashes = new CopyOnWriteArrayList<>();
    failPoint =
        name -> {
          if (name.equals(point)) {
            crashes.add(copyOfHome());
          }
        };
    catchUp();
    failPoint = FailPoint.NONE;

    assertThat(crashes).isNotEmpty();
    for (Path crash : crashes) {
      home = crash;
      restart();
      boolean installed = point.equals(FailPoints.INSTALL_AFTER_MANIFEST);
      assertThat(hash(follower)).isEqualTo(installed ? hash(leader) : before);
      if (!installed) {
        catchUp();
      }
      follower.checkpoint(600, 1, new byte[0]);
      restart();
      assertThat(hash(follower)).isEqualTo(hash(leader));
      assertThat(files(".tmp")).isEmpty();
    }
  }

  private Path copyOfHome() {
    try {
      Path copy = Files.createTempDirectory(directory, "crash");
      for (Path file : files("")) {
        try {
          Files.copy(file, copy.resolve(file.getFileName()));
        } catch (NoSuchFileException renamedMeanwhile) {
          // Another thread is sealing, and a crash does not wait for that either.
        }
      }
      return copy;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Test
  void afterARestartOnlyTheManifestIsSentAgain() throws IOException {
    sendAllAndStop();
    for (Path file : files("")) {
      assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(file)))
          .isEqualTo("rw-------");
    }
    restart();
    apply(follower, 250, 420, 420);

    assertThat(catchUp()).containsExactly(snapshot.entries().getFirst().name());
  }

  enum Moment {
    DURING_THE_ATTEMPT,
    AFTER_THE_ATTEMPT,
    AFTER_A_RESTART
  }

  @ParameterizedTest
  @EnumSource
  void receivedSegmentsThatTheMemberHasAppliedItselfAreDeletedAndNotSentAgain(Moment applies)
      throws Exception {
    List<Path> own = files(".side");
    try (IncomingSnapshot incoming = receive()) {
      Transfers.send(snapshot, incoming, Long.MAX_VALUE);
      incoming.finish(Files.createTempDirectory(directory, "abandoned"));
    }
    List<Path> received = new ArrayList<>(files(".side"));
    received.removeAll(own);
    assertThat(received).hasSize(4);

    if (applies == Moment.AFTER_A_RESTART) {
      restart();
      apply(follower, 250, 420, 420);
    }
    try (IncomingSnapshot incoming = receive()) {
      if (applies == Moment.DURING_THE_ATTEMPT) {
        apply(follower, 250, 420, 420);
        // This attempt still continues the checkpoint at 250, so it needs all of them.
        assertThat(received).allMatch(Files::exists);
      }
      assertThat(incoming.wanted()).hasSize(1);
    }
    if (applies == Moment.AFTER_THE_ATTEMPT) {
      apply(follower, 250, 420, 420);
    }

    long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(10);
    while (received.stream().filter(Files::exists).count() > 2) {
      assertThat(System.nanoTime()).as("two segments are deleted in time").isLessThan(deadline);
      Thread.sleep(5);
    }
    assertThat(catchUp()).containsExactly(snapshot.entries().getFirst().name());
  }

  @ParameterizedTest
  @ValueSource(strings = {".seg", ".side", ".tmp"})
  void aReceivedFileThatIsDamagedAtTheRestartIsSentAgain(String suffix) throws IOException {
    sendAllAndStop();
    follower.close();
    String stream = snapshot.entries().getLast().name();
    for (Path file : files(suffix)) {
      if (file.getFileName().toString().startsWith(stream.replace(".records", ""))) {
        byte[] bytes = Files.readAllBytes(file);
        bytes[SealedFiles.lastCheckedByte(file)] ^= 1;
        Files.write(file, bytes);
      }
    }
    follower = open(home);

    assertThat(follower.damage()).isEmpty();
    assertThat(catchUp()).containsExactly(snapshot.entries().getFirst().name(), stream);
  }

  @Test
  void receivedFilesAreDeletedOnceTheMemberHasCaughtUpFromTheLog() throws IOException {
    sendAllAndStop();
    restart();
    apply(follower, 250, 599, 599);
    assertThat(files(".tmp")).hasSize(6);

    apply(follower, 599, 600, 600);

    assertThat(files(".tmp")).isEmpty();
  }

  @Test
  void filesThatAnotherLeaderDoesNotOfferAreDeletedBeforeItsOwnArrive() throws IOException {
    List<Path> own = files(".side");
    sendAllAndStop();
    snapshot.close();
    leader.close();
    leader = open(directory.resolve("successor"));
    apply(leader, 0, 660, 110);
    snapshot = leader.snapshot();

    receive().close();

    assertThat(files(".side")).isEqualTo(own);
    catchUp();
  }

  @Test
  void aMemberWhoseRecordsDifferReceivesAllOfTheNextAttempt() throws IOException {
    WriteTxn txn = follower.begin();
    txn.put("key251".getBytes(UTF_8), "diverged".getBytes(UTF_8), 0);
    txn.end();
    follower.checkpoint(251, 1, new byte[0]);

    assertThatThrownBy(this::catchUp).hasMessageContaining("differs").hasMessageContaining("252");

    catchUp();
  }

  @Test
  void theStagedRowsOfACheckpointDoNotSurviveTheSnapshot() throws IOException {
    byte[] key = "staged".getBytes(UTF_8);
    byte[] encoded = KeyValueCodec.put(key, 252, 252, 1, new byte[1], 0);
    WriteTxn txn = follower.begin();
    txn.stage(new Change(false, key, 252, 0, encoded, 252, 1, 0, 0));
    txn.end();
    follower.checkpoint(251, 1, new byte[0]);

    catchUp();

    assertThat(follower.sizeBytes()).isEqualTo(leader.sizeBytes());
  }

  @Test
  void aDamagedByteAnywhereInAStreamIsRefused() throws IOException {
    List<SnapshotFiles.Entry> entries = snapshot.entries();
    // Of the first stream only the rows are kept, and the last one is rebuilt.
    for (SnapshotFiles.Entry stream : List.of(entries.get(1), entries.getLast())) {
      for (int at : new int[] {0, 9, 14, 32, 39, 47, 51, 52, 55, 59, (int) stream.length() - 1}) {
        try (IncomingSnapshot incoming = follower.receive(List.of(entries.getFirst(), stream))) {
          incoming.write(entries.getFirst().name(), 0, read(entries.getFirst()));
          ByteBuffer damaged = read(stream);
          damaged.put(at, (byte) (damaged.get(at) ^ 0x40));
          assertThatThrownBy(() -> incoming.write(stream.name(), 0, damaged))
              .isInstanceOf(IOException.class)
              .hasMessageContaining(stream.name());
        }
      }
    }
    assertThat(follower.damage()).isEmpty();
    assertThat(catchUp()).hasSameSizeAs(entries);
  }

  @Test
  void aFileThatTheManifestDoesNotListIsRefused() throws IOException {
    List<SnapshotFiles.Entry> offered = new ArrayList<>(snapshot.entries());
    offered.add(1, new SnapshotFiles.Entry("../escaped", 1, 0));
    try (IncomingSnapshot incoming = follower.receive(offered)) {
      incoming.write(offered.getFirst().name(), 0, read(offered.getFirst()));
      assertThatThrownBy(() -> incoming.finish(directory)).hasMessageContaining("missing");
      assertThatThrownBy(() -> incoming.write("../escaped", 0, ByteBuffer.allocate(1)))
          .hasMessageContaining("does not list");
    }
  }

  private ByteBuffer read(SnapshotFiles.Entry entry) throws IOException {
    ByteBuffer bytes = ByteBuffer.allocate((int) entry.length());
    snapshot.read(entry.name(), 0, bytes);
    return bytes.flip();
  }
}
