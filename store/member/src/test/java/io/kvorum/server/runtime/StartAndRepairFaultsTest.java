package io.kvorum.server.runtime;

import static io.kvorum.server.runtime.RestartableMember.files;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.files.FaultyFileSystem;
import io.kvorum.files.SetAside;
import io.kvorum.server.base.FileTrees;
import io.kvorum.server.runtime.directory.StartException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.logging.Level;
import java.util.logging.Logger;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Fails each file call of a start and of its repairs in turn. The member may stop, but the next
 * start must serve every acknowledged write.
 *
 * <p>Loops and threads repeat calls in no fixed order, so a call is identified by its lines in the
 * innermost classes of its stack, and fails once in all scenarios together. {@code
 * -Dkvorum.frames=N} compares more frames.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Tag("integration")
class StartAndRepairFaultsTest {
  private static final int FRAMES = Integer.getInteger("kvorum.frames", 2);
  private static final Pattern HELPERS =
      Pattern.compile(
          ".*[.](Faulty|StartAndRepairFaults|RestartableMember|CheckedFiles|DirectoryLock).*");
  private static final String SEALED = "[0-9a-f]{32}-.*seg";

  /** Hundreds of starts would fill the output. */
  private final Logger log = Logger.getLogger("io.kvorum");

  @TempDir Path temp;
  private final Map<String, String> acknowledged = new HashMap<>();
  private final Set<String> failedCalls = new HashSet<>();
  private List<RestartableMember> cluster;
  private RestartableMember member;

  /** A member without peers shows a loss that a further repair would hide. */
  enum Damage {
    NONE(1),
    MANIFEST_AND_SIDE_FILES(1),
    RECORD_AND_WAL_ENTRY(3),
    BOTH_MANIFESTS(3);

    final int members;

    Damage(int members) {
      this.members = members;
    }
  }

  /** Fails the first call that has not failed with this error before. */
  private final class NextCall implements FaultyFileSystem.Hook {
    private final String error;
    private volatile Optional<String> failed = Optional.empty();

    NextCall(String error) {
      this.error = error;
    }

    @Override
    public synchronized void before(String call, Path file) throws IOException {
      // A medium's error differs from the others only where it can be taken for damage.
      if (failed.isPresent() || (error.equals(FaultyFileSystem.EIO) && !call.equals("read"))) {
        return;
      }
      Set<String> classes = new HashSet<>();
      String place =
          call
              + " at "
              + StackWalker.getInstance()
                  .walk(frames ->
                      frames
                          .filter(frame ->
                              frame.getClassName().startsWith("io.kvorum")
                                  && !HELPERS.matcher(frame.getClassName()).matches())
                          .filter(frame -> classes.add(frame.getClassName()))
                          .limit(error.equals(FaultyFileSystem.EIO) ? FRAMES + 1 : FRAMES)
                          .toList());
      if (failedCalls.add(error + place)) {
        failed = Optional.of(file + ": " + place);
        throw new FileSystemException(file.toString(), null, error);
      }
    }
  }

  @AfterEach
  void stopAll() {
    cluster.forEach(RestartableMember::close);
    log.setLevel(null);
  }

  @ParameterizedTest
  @EnumSource
  void anErrorThatProvesNothingLosesNothing(Damage damage) throws Exception {
    failEachCall(damage, FaultyFileSystem.EMFILE);
  }

  @Test
  void aPassingErrorOfTheMediumLosesNothing() throws Exception {
    failEachCall(Damage.NONE, FaultyFileSystem.EIO);
  }

  private void failEachCall(Damage damage, String error) throws Exception {
    log.setLevel(Level.OFF);
    acknowledged.clear();
    cluster = RestartableMember.cluster(temp, damage.members);
    member = cluster.getFirst();
    for (RestartableMember peer : cluster.subList(1, cluster.size())) {
      peer.start();
    }
    if (damage.members > 1) {
      cluster.getLast().content();
    }
    start();
    put("sealed", "IN-A-SEGMENT");
    member.close();
    if (damage.members == 1) {
      // This empties the WAL, whose replay would hide the loss of the segment.
      member.start("--wal-dir=" + wal(), "--force-new-cluster");
      member.content();
      member.close();
    }
    start();
    put("logged", "IN-THE-WAL");
    member.crash();
    Path template = temp.resolve("template");
    copy(member.root, template);

    int call = 0;
    for (boolean failed = true; failed; call++) {
      NextCall fault = new NextCall(error);
      try {
        inflict(damage);
        List<Path> segments = files(member.store(), SEALED);
        startWith(fault, error);
        if (damage == Damage.NONE && error.equals(FaultyFileSystem.EMFILE)) {
          assertThat(member.root.resolve("member/repairs")).doesNotExist();
        }
        start();
        assertThat(member.content())
            .as("after %s", member.server.failure())
            .isEqualTo(acknowledged);
        if (damage == Damage.BOTH_MANIFESTS) {
          assertSetAside(segments);
        }
        prepareNextRound(template, call);
      } catch (Exception | AssertionError failure) {
        throw new AssertionError("call " + call + ": " + fault.failed.orElse("none"), failure);
      }
      failed = fault.failed.isPresent();
    }
    System.out.println(damage + ", " + error + ": " + call + " calls");
    assertThat(call).isGreaterThan(5);
  }

  private Path wal() {
    return member.root.resolve("wal");
  }

  private void start() throws IOException, StartException {
    member.start("--wal-dir=" + wal(), "--max-wals=1");
  }

  private void put(String key, String value) throws InterruptedException {
    member.put(key, value);
    acknowledged.put(key, value);
  }

  private void startWith(NextCall fault, String error) throws Exception {
    member.hook = fault;
    try {
      start();
      Map<String, String> served = member.content();
      if (!member.server.failure().isDone()) {
        assertThat(served).isEqualTo(acknowledged);
      }
    } catch (IOException | UncheckedIOException | StartException refused) {
      assertThat(fault.failed).as("the cause of %s", refused).isPresent();
      if (refused instanceof StartException told && error.equals(FaultyFileSystem.EMFILE)) {
        // The operator would delete the volume.
        assertThat(told.event()).as(told.getMessage()).doesNotContain("damaged");
      }
    } finally {
      // The checkpoint of a shutdown completes the repair of a WAL.
      member.close();
      member.hook = RestartableMember.NO_FAULT;
    }
  }

  /** Peers would notice a member that returns to the template. */
  private void prepareNextRound(Path template, int call) throws Exception {
    if (cluster.size() == 1) {
      member.close();
      FileTrees.delete(member.root);
      copy(template, member.root);
      return;
    }
    put("logged", "IN-THE-WAL-" + call + ".");
    member.crash();
    for (Path parent : List.of(member.store(), wal())) {
      if (Files.exists(parent.resolve(SetAside.NAME))) {
        FileTrees.delete(parent.resolve(SetAside.NAME));
      }
    }
  }

  private void inflict(Damage damage) throws IOException {
    switch (damage) {
      case NONE -> {}
      case MANIFEST_AND_SIDE_FILES -> {
        flip(files(member.store(), "MANIFEST"), "m0");
        flip(files(member.store(), ".*side"), "sealed");
      }
      case RECORD_AND_WAL_ENTRY -> {
        flip(files(member.store(), SEALED), acknowledged.get("sealed"));
        flip(files(wal(), ".*log"), acknowledged.get("logged"));
      }
      case BOTH_MANIFESTS -> member.deleteFromStore("MANIFEST.*");
    }
  }

  private static void flip(List<Path> files, String text) throws IOException {
    int flipped = 0;
    for (Path file : files) {
      byte[] bytes = Files.readAllBytes(file);
      int at = new String(bytes, ISO_8859_1).indexOf(text);
      if (at >= 0) {
        bytes[at] ^= 1;
        Files.write(file, bytes);
        flipped++;
      }
    }
    assertThat(flipped).as("files with %s", text).isPositive();
  }

  private void assertSetAside(List<Path> segments) throws IOException {
    assertThat(
            new SetAside(member.store(), InstantSource.system())
                .list().stream().flatMap(batch -> batch.files().stream()).map(Path::getFileName))
        .containsAll(segments.stream().map(Path::getFileName).toList());
  }

  private static void copy(Path from, Path to) throws IOException {
    try (Stream<Path> all = Files.walk(from)) {
      for (Path file : all.toList()) {
        Files.copy(file, to.resolve(from.relativize(file)));
      }
    }
  }
}
