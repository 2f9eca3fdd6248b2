package io.kvorum.server.offline;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.protocol.etcdserverpb.CompactionRequest;
import io.kvorum.protocol.etcdserverpb.Compare;
import io.kvorum.protocol.etcdserverpb.DeleteRangeRequest;
import io.kvorum.protocol.etcdserverpb.KVGrpc;
import io.kvorum.protocol.etcdserverpb.LeaseGrantRequest;
import io.kvorum.protocol.etcdserverpb.LeaseGrpc;
import io.kvorum.protocol.etcdserverpb.PutRequest;
import io.kvorum.protocol.etcdserverpb.RangeRequest;
import io.kvorum.protocol.etcdserverpb.RequestOp;
import io.kvorum.protocol.etcdserverpb.TxnRequest;
import io.kvorum.server.base.Directories;
import io.kvorum.server.runtime.LoneMember;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BiFunction;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;

/**
 * The offline commands on a killed member that has sealed segments, and later writes in its WAL.
 */
@Tag("integration")
class OfflineDamageTest {
  private static final long LEASE = 7;

  @TempDir static Path shared;
  @TempDir Path temp;
  private Path data;
  private int copies;

  private record Result(int status, String out, String err) {
    Set<String> keys(String finding) {
      return out.lines()
          .filter(line -> line.startsWith(finding + " \""))
          .map(line -> line.split("\"", -1)[1])
          .collect(Collectors.toSet());
    }
  }

  private static PutRequest put(String key, String value) {
    return PutRequest.newBuilder().setKey(copyFromUtf8(key)).setValue(copyFromUtf8(value)).build();
  }

  private static TxnRequest swap(String key, String expected, String value) {
    return TxnRequest.newBuilder()
        .addCompare(
            Compare.newBuilder()
                .setKey(copyFromUtf8(key))
                .setTarget(Compare.CompareTarget.VALUE)
                .setValue(copyFromUtf8(expected)))
        .addSuccess(RequestOp.newBuilder().setRequestPut(put(key, value)))
        .build();
  }

  private static final Map<String, String> CURRENT =
      Map.of(
          "large", "x".repeat(20_000),
          "leased", "LEASED",
          "twice", "TWICE-2",
          "replaced", "REPLACED-2",
          "swapped", "SWAPPED-2",
          "young", "YOUNG",
          "last", "LAST");

  @BeforeAll
  static void write() throws Exception {
    Path running = shared.resolve("running");
    try (LoneMember member = new LoneMember(running)) {
      KVGrpc.KVBlockingStub kv = KVGrpc.newBlockingStub(member.channel);
      kv.put(put("large", CURRENT.get("large")));
      kv.put(put("compacted", "COMPACTED"));
      kv.deleteRange(DeleteRangeRequest.newBuilder().setKey(copyFromUtf8("compacted")).build());
      long revision = kv.put(put("twice", "TWICE-1")).getHeader().getRevision();
      kv.compact(CompactionRequest.newBuilder().setRevision(revision).setPhysical(true).build());
      kv.put(put("deleted", "DELETED"));
      kv.put(put("replaced", "REPLACED-1"));
      kv.put(put("swapped", "SWAPPED-1"));
    }
    try (LoneMember member = new LoneMember(running)) {
      KVGrpc.KVBlockingStub kv = KVGrpc.newBlockingStub(member.channel);
      LeaseGrpc.newBlockingStub(member.channel)
          .leaseGrant(LeaseGrantRequest.newBuilder().setID(LEASE).setTTL(600).build());
      kv.put(put("leased", "LEASED").toBuilder().setLease(LEASE).build());
      kv.put(put("twice", "TWICE-2"));
      kv.deleteRange(DeleteRangeRequest.newBuilder().setKey(copyFromUtf8("deleted")).build());
    }
    try (LoneMember member = new LoneMember(running)) {
      KVGrpc.KVBlockingStub kv = KVGrpc.newBlockingStub(member.channel);
      kv.put(put("replaced", "REPLACED-2"));
      kv.put(put("young", "YOUNG"));
      kv.txn(swap("swapped", "SWAPPED-1", "SWAPPED-2"));
      kv.put(put("last", "LAST"));
      Directories.copy(running, shared.resolve("killed"));
    }
  }

  @BeforeEach
  void copy() throws IOException {
    data = temp.resolve("data" + copies++);
    Directories.copy(shared.resolve("killed"), data);
  }

  private List<Path> files(String suffix) throws IOException {
    try (Stream<Path> files = Files.walk(data)) {
      return files
          .filter(file -> file.toString().endsWith(suffix))
          .filter(file -> !file.getFileName().toString().startsWith("active-"))
          .sorted()
          .toList();
    }
  }

  private Path holding(String text, String suffix) throws IOException {
    for (Path file : files(suffix)) {
      if (Files.readString(file, ISO_8859_1).contains(text)) {
        return file;
      }
    }
    throw new AssertionError("no " + suffix + " file holds " + text);
  }

  private void flip(String text, String suffix) throws IOException {
    Path file = holding(text, suffix);
    flip(file, Files.readString(file, ISO_8859_1).indexOf(text));
  }

  private static void flip(Path file, int offset) throws IOException {
    byte[] content = Files.readAllBytes(file);
    content[offset] ^= 1;
    Files.write(file, content);
  }

  private void deleteCopies() throws IOException {
    for (Path copy : files(".copy.tmp")) {
      Files.delete(copy);
    }
  }

  private Map<Path, String> fingerprint() throws IOException {
    Map<Path, String> all = new TreeMap<>();
    try (Stream<Path> files = Files.walk(data)) {
      for (Path file : files.toList()) {
        int content = Files.isDirectory(file) ? 0 : Arrays.hashCode(Files.readAllBytes(file));
        all.put(file, content + " " + Files.getLastModifiedTime(file));
      }
    }
    return all;
  }

  /** Every command is also required to leave the data directory as it is. */
  private Result run(BiFunction<PrintStream, PrintStream, Object> command, String... arguments)
      throws IOException {
    Map<Path, String> before = fingerprint();
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    ByteArrayOutputStream err = new ByteArrayOutputStream();
    PrintStream errors = new PrintStream(err, true, UTF_8);
    CommandLine line = new CommandLine(command.apply(new PrintStream(out, true, UTF_8), errors));
    line.setExecutionExceptionHandler((failure, _, _) -> {
      errors.println(failure);
      return 1;
    });
    int status = line.execute(arguments);
    assertThat(fingerprint()).isEqualTo(before);
    return new Result(status, out.toString(UTF_8), err.toString(UTF_8));
  }

  private Result export(String... flags) throws IOException {
    Stream<String> paths = Stream.of(data.toString(), data + ".db");
    return run(ExportCommand::new, Stream.concat(paths, Stream.of(flags)).toArray(String[]::new));
  }

  private Result inspect() throws IOException {
    return run((out, _) -> new InspectCommand(out, Map.of()), data.toString());
  }

  private Map<String, String> imported() throws Exception {
    Result result =
        run(
            (stdout, stderr) -> new ImportCommand(stdout, stderr, Map.of()),
            data + ".db",
            "--data-dir",
            data + ".imported");
    assertThat(result.status()).as(result.err()).isZero();
    try (LoneMember member = new LoneMember(Path.of(data + ".imported"))) {
      RangeRequest all =
          RangeRequest.newBuilder()
              .setKey(copyFromUtf8("a"))
              .setRangeEnd(copyFromUtf8("z"))
              .build();
      return KVGrpc.newBlockingStub(member.channel).range(all).getKvsList().stream()
          .collect(
              Collectors.toMap(
                  kv -> kv.getKey().toStringUtf8(), kv -> kv.getValue().toStringUtf8()));
    }
  }

  private Result assertNothingIsStopped() throws Exception {
    for (Result result : List.of(inspect(), run(DumpLogCommand::new, data.toString()))) {
      assertThat(result.status()).as(result.err()).isZero();
    }
    Result result = export();
    assertThat(result.status()).as(result.err()).isZero();
    assertThat(imported()).isEqualTo(CURRENT);
    return result;
  }

  /** Returns the result of an export that had to be told to skip damage. */
  private Result salvage() throws Exception {
    Result refused = export();
    assertThat(refused.status()).isEqualTo(1);
    assertThat(refused.err()).contains("--skip-damaged");
    assertThat(Path.of(data + ".db")).doesNotExist();
    assertThat(inspect().status()).isEqualTo(1);
    Result result = export("--skip-damaged");
    assertThat(result.status()).as(result.err()).isZero();
    assertThat(result.err()).contains("the snapshot is incomplete");
    return result;
  }

  private static Map<String, String> without(String... keys) {
    Map<String, String> rest = new TreeMap<>(CURRENT);
    rest.keySet().removeAll(List.of(keys));
    return rest;
  }

  @Test
  void theCommandsWriteNothingAfterAKill() throws Exception {
    assertThat(assertNothingIsStopped().err()).doesNotContain("warning");
  }

  @Test
  void damageInCompactedDataAndInTheOldWalChangesNothingInTheExport() throws Exception {
    String intact = export().out();
    flip("COMPACTED", ".seg");
    flip("TWICE-1", ".log");
    assertThat(assertNothingIsStopped().out()).isEqualTo(intact);
    assertThat(run(DumpLogCommand::new, data.toString()).err()).contains("damaged or missing");
  }

  @Test
  void damageInDeletedAndReplacedValuesCostsOnlyHistory() throws Exception {
    for (String value : List.of("DELETED", "TWICE-1", "REPLACED-1")) {
      flip(value, ".seg");
    }
    assertThat(assertNothingIsStopped().err()).contains("the snapshot is compacted");
  }

  @Test
  void filesWithAnIntactCopyStopNothing() throws Exception {
    for (String suffix : List.of(".side", "MANIFEST", "genesis", "kvorum")) {
      for (Path file : files(suffix)) {
        Files.write(file, new byte[3]);
      }
    }
    assertThat(assertNothingIsStopped().err()).doesNotContain("warning");
  }

  @Test
  void aKeyWithADamagedValueIsListedAndItsOlderValueIsNotExported() throws Exception {
    flip("TWICE-2", ".seg");
    Result result = salvage();
    assertThat(result.keys("lost")).containsExactly("twice");
    assertThat(result.keys("uncertain")).isEmpty();
    assertThat(imported()).isEqualTo(without("twice"));
  }

  @Test
  void inspectPrintsTheRaftPositionsBeforeItReportsADamagedValue() throws Exception {
    String intact = inspect().out();
    assertThat(intact).contains("last_index");
    flip("TWICE-2", ".seg");
    Result damaged = inspect();
    assertThat(damaged.out()).isEqualTo(intact);
    assertThat(damaged.status()).isEqualTo(1);
    assertThat(damaged.err()).contains("data is damaged; replace this member", "--skip-damaged");
  }

  @Test
  void aMissingSegmentLosesItsKeysButBringsNoDeletedKeyBack() throws Exception {
    Files.delete(holding("TWICE-2", ".seg"));
    assertThat(salvage().keys("lost")).contains("twice", "leased");
    assertThat(imported()).doesNotContainKeys("deleted", "twice").containsKeys("young", "last");
  }

  @Test
  void aTransactionThatComparesADamagedValueMakesItsKeyLostAndLaterPutsCount() throws Exception {
    flip("SWAPPED-1", ".seg");
    assertThat(salvage().keys("lost")).containsExactly("swapped");
    assertThat(imported()).isEqualTo(without("swapped"));
  }

  @Test
  void keysFromBeforeADamagedEntryAreUncertainAndLaterPutsAreSaved() throws Exception {
    flip("REPLACED-2", ".log");
    Result result = salvage();
    assertThat(result.keys("uncertain"))
        .containsExactlyInAnyOrder("large", "leased", "twice", "replaced", "swapped");
    assertThat(imported()).containsEntry("replaced", "REPLACED-1").containsEntry("last", "LAST");
  }

  @Test
  void aDamagedLastEntryDoesNotPassForATornWrite() throws Exception {
    flip("LAST", ".log");
    assertThat(salvage().keys("uncertain")).isEqualTo(without("last").keySet());
  }

  @Test
  void aSideFileWithoutACopyStillGivesItsRecords() throws Exception {
    deleteCopies();
    flip("leased", ".side");
    assertNothingIsStopped();
  }

  @Test
  void withoutAManifestAllKeysAreSaved() throws Exception {
    deleteCopies();
    flip(files("MANIFEST").getFirst(), 20);
    assertThat(salvage().err()).contains("the leases, the users and the roles are lost");
    assertThat(imported()).containsAllEntriesOf(without("swapped"));
  }

  @Test
  void noDamageMakesAWrongValuePassForACurrentOne() throws Exception {
    long seed = Long.getLong("kvorum.seed", 55);
    Random random = new Random(seed);
    for (int round = 0; round < Integer.getInteger("kvorum.tries", 12); round++) {
      copy();
      deleteCopies();
      String suffix = List.of(".seg", ".side", ".log", "MANIFEST").get(round % 4);
      Path file = files(suffix).get(random.nextInt(files(suffix).size()));
      byte[] content = Files.readAllBytes(file);
      int offset;
      do {
        offset = random.nextInt(content.length);
      } while (content[offset] == 0 || content[offset] == 'x');
      switch (round % 3) {
        case 0 -> flip(file, offset);
        case 1 -> Files.write(file, Arrays.copyOf(content, offset));
        default -> Files.delete(file);
      }
      Result result = export("--skip-damaged");
      String context =
          "seed %d, round %d, %s at %d: %s".formatted(seed, round, file, offset, result);
      assertThat(result.status()).as(context).isZero();
      Set<String> listed = new HashSet<>(result.keys("lost"));
      listed.addAll(result.keys("uncertain"));
      Map<String, String> saved = new TreeMap<>(imported());
      Set<String> absent = new HashSet<>(without(saved.keySet().toArray(String[]::new)).keySet());
      saved.keySet().removeAll(listed);
      saved.forEach((key, value) -> assertThat(value).as(context).isEqualTo(CURRENT.get(key)));
      if (!absent.isEmpty()) {
        assertThat(result.err()).as(context).contains("the snapshot is incomplete");
      }
    }
  }
}
