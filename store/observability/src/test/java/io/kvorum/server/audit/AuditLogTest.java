package io.kvorum.server.audit;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import com.google.protobuf.ByteString;
import io.kvorum.server.base.Await;
import io.kvorum.server.logging.Rotation;
import io.kvorum.server.metrics.MetricsText;
import io.kvorum.server.share.Account;
import io.kvorum.server.share.Client;
import io.kvorum.server.share.Ledger;
import io.kvorum.server.share.Resource;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class AuditLogTest {
  @TempDir Path temp;

  private final List<JsonObject> written = new CopyOnWriteArrayList<>();
  private final AtomicLong nanos = new AtomicLong();
  private final Ledger ledger = new Ledger();
  private final Account shop = ledger.account(Client.ofUser("shop"));
  private final Account buggy = ledger.account(Client.ofUser("buggy"));
  private final CompletableFuture<Void> resumed = new CompletableFuture<>();

  private AuditLog start(AuditOutput output, long queueBytes, boolean strict) {
    return AuditLog.start("m0", output, ledger, queueBytes, strict, nanos::get);
  }

  private void writeWhenResumed(byte[] line) {
    resumed.join();
    written.add(parse(line));
  }

  private static List<Fields> operations(int count) {
    return Collections.nCopies(count, new Fields().text("op", "put"));
  }

  private static byte[] line(String method, String result) {
    Fields fields = event(method).text("user", "\"result\":\"refused").text("result", result);
    return new AuditEvent(Instant.EPOCH, fields, List.of()).line("m0", 0);
  }

  private static JsonObject parse(byte[] line) {
    return JsonParser.parseString(new String(line, US_ASCII)).getAsJsonObject();
  }

  private static Fields event(String method) {
    return new Fields().text("method", method);
  }

  private List<String> methods() {
    return written.stream().map(line -> line.get("method").getAsString()).toList();
  }

  private static String metrics(AuditLog log) {
    MetricsText text = new MetricsText();
    log.collect(text);
    return text.toString();
  }

  @Test
  void hostileTextAndBinaryKeysStayOnOneLineOfAscii() {
    String hostile = "a\"}\n{\"log\":\"audit\"}\r\\\0\033[2J\177\u0085\u2028\u202e\ud83d\ude00";
    Fields fields =
        new Fields()
            .text("user", hostile)
            .key("key", ByteString.copyFromUtf8(hostile))
            .key("range_end", ByteString.copyFrom(new byte[] {-1, '\n', 0}));
    byte[] line = new AuditEvent(Instant.EPOCH, fields, List.of()).line("m\n0", 0);
    assertThat(new String(line, US_ASCII)).matches("[ -~]+\n");
    JsonObject json = parse(line);
    assertThat(json.get("user").getAsString()).isEqualTo(hostile);
    assertThat(json.get("key").getAsString()).isEqualTo(hostile);
    assertThat(json.get("range_end_base64").getAsString()).isEqualTo("/woA");
    assertThat(json.get("ts").getAsString()).isEqualTo("1970-01-01T00:00:00.000000Z");
  }

  @Test
  void longKeysAndTextsAreCutAndMarked() {
    String large = "k".repeat(1 << 20);
    Fields fields = new Fields().text("user", large).key("key", ByteString.copyFromUtf8(large));
    JsonObject json = parse(new AuditEvent(Instant.EPOCH, fields, List.of()).line("m0", 0));
    assertThat(json.get("key").getAsString()).hasSize(Fields.KEY_BYTES_MAX);
    assertThat(json.get("user").getAsString()).hasSize(Fields.TEXT_CHARACTERS_MAX);
    assertThat(json.keySet()).contains("key_truncated", "user_truncated");
    assertThat(fields.heapBytes()).isLessThan(4_096);
  }

  @Test
  void manyOperationsAreSpreadOverNumberedLines() {
    List<Fields> operations =
        IntStream.range(0, 250).mapToObj(i -> new Fields().number("n", i)).toList();
    AuditEvent event = new AuditEvent(Instant.EPOCH, event("Txn"), operations);
    List<JsonObject> lines =
        IntStream.range(0, event.lines()).mapToObj(i -> parse(event.line("m0", i))).toList();
    assertThat(lines)
        .map(line -> line.get("part") + "/" + line.get("parts"))
        .containsExactly("1/3", "2/3", "3/3");
    assertThat(lines.stream().flatMap(line -> line.getAsJsonArray("operations").asList().stream()))
        .map(operation -> operation.getAsJsonObject().get("n").getAsInt())
        .isEqualTo(IntStream.range(0, 250).boxed().toList());
  }

  @Test
  void aHungOutputBlocksNobodyAndTheDroppedEventsAreCounted() throws Exception {
    CompletableFuture<Void> entered = new CompletableFuture<>();
    CompletableFuture<Void> released = new CompletableFuture<>();
    AuditOutput hung =
        line -> {
          entered.complete(null);
          released.join();
          written.add(parse(line));
        };
    try (AuditLog log = start(hung, 10_000, false)) {
      entered.get();
      assertThat(log.isFailing()).isFalse();
      nanos.set(AuditLog.HUNG_NANOS);
      assertThat(log.isFailing()).isTrue();
      for (int i = 0; i < 1_000; i++) {
        log.add(shop, event("Put"), List.of());
      }
      assertThat(metrics(log))
          .contains("\nkvorum_audit_failing 1\n")
          .containsPattern("\nkvorum_audit_queue_bytes \\d{4}\n");
      released.complete(null);
      Await.until("the queue empties", () -> metrics(log).contains("_queue_bytes 0\n"));
      long kept = methods().stream().filter("Put"::equals).count();
      assertThat(kept).isBetween(10L, 100L);
      assertThat(written)
          .filteredOn(line -> line.has("count"))
          .map(line -> line.get("method").getAsString() + " " + line.get("count"))
          .containsExactly("AuditEventsDropped " + (1_000 - kept));
      assertThat(metrics(log)).contains("_dropped_events_total " + (1_000 - kept) + "\n");
      assertThat(log.isFailing()).isFalse();
    }
  }

  @Test
  void aFloodOfRefusalsLeavesRoomForChanges() throws Exception {
    CompletableFuture<Void> released = new CompletableFuture<>();
    AuditOutput hung =
        line -> {
          released.join();
          written.add(parse(line));
        };
    try (AuditLog log = start(hung, 10_000, false)) {
      for (int i = 0; i < 1_000; i++) {
        log.addRefusal(buggy.client(), event("Authenticate"), List.of());
      }
      assertThat(log.isFailing()).isFalse();
      log.add(shop, event("UserChangePassword"), List.of());
      released.complete(null);
      Await.until("the queue empties", () -> metrics(log).contains("_queue_bytes 0\n"));
      assertThat(methods()).contains("Authenticate", "UserChangePassword");
    }
  }

  @Test
  void refusalsBeyondTheirBudgetAreCountedByClient() throws Exception {
    try (AuditLog log = start(line -> written.add(parse(line)), 10_000, true)) {
      Await.until("the queue empties", () -> metrics(log).contains("_queue_bytes 0\n"));
      log.addRefusal(buggy.client(), event("Txn"), operations(1_000));
      log.addRefusal(buggy.client(), event("Txn"), operations(1_000));
      assertThat(metrics(log))
          .contains("_queue_bytes 0\n", "_dropped_refusals_total 2\n", "_dropped_events_total 0\n");
      nanos.set(TimeUnit.SECONDS.toNanos(10));
      log.report();
      Await.until("the summary", () -> methods().contains("AuditRefusalsDropped"));
      assertThat(written.getLast().toString()).contains("\"user\":\"buggy\"", "\"count\":2");
    }
  }

  @Test
  void aStreamTakesRefusalsAtALimitedRate() throws Exception {
    try (AuditLog log = start(line -> written.add(parse(line)), 64 << 20, false)) {
      for (int i = 0; i < 100; i++) {
        log.addRefusal(buggy.client(), event("Txn"), operations(100));
      }
      nanos.set(TimeUnit.SECONDS.toNanos(10));
      log.report();
      log.addRefusal(buggy.client(), event("later"), operations(100));
      Await.until("the later refusal", () -> methods().contains("later"));
      assertThat(methods()).filteredOn("Txn"::equals).hasSizeBetween(10, 20);
    }
  }

  @ParameterizedTest
  @CsvSource({"true,true", "true,false", "false,true"})
  void onlyTheHeavyClientIsRefusedAndNothingIsLost(boolean strict, boolean shares)
      throws Exception {
    ledger.enforceWhen(() -> shares, _ -> false);
    try (AuditLog log = start(this::writeWhenResumed, 1 << 20, strict)) {
      for (int i = 0; i < 200; i++) {
        var _ = log.addAdmitted(buggy, event("Txn"), operations(100));
      }
      assertThat(log.admit(buggy).getDescription())
          .contains("share exceeded", "\"buggy\"", "audit queue");
      assertThat(log.admit(shop).isOk()).isTrue();
      CompletableFuture<Boolean> put = log.addAdmitted(shop, event("Put"), List.of());
      for (int i = 0; i < 1_000; i++) {
        put = log.addAdmitted(shop, event("Put"), List.of());
      }
      assertThat(put).isNotDone();
      resumed.complete(null);
      assertThat(put.get()).isTrue();
      Await.until("the queue empties", () -> metrics(log).contains("_queue_bytes 0\n"));
      assertThat(methods().indexOf("Put")).as("it passes the backlog").isLessThan(20);
      assertThat(methods().lastIndexOf("Put")).as("backlogs take turns").isLessThan(1_050);
      assertThat(methods()).filteredOn("Txn"::equals).hasSize(200);
      assertThat(buggy.held(Resource.AUDIT_QUEUE)).isZero();
      assertThat(log.admit(buggy).isOk()).isTrue();
    }
  }

  @Test
  void withoutSharesAHeavyClientLosesOnlyItsOwnEvents() throws Exception {
    try (AuditLog log = start(this::writeWhenResumed, 10_000, false)) {
      var _ = log.addAdmitted(buggy, event("LeaseRevoke"), operations(1_000));
      assertThat(log.admit(buggy).isOk()).isTrue();
      assertThat(log.addAdmitted(buggy, event("Txn"), List.of())).isCompletedWithValue(false);
      CompletableFuture<Boolean> put = log.addAdmitted(shop, event("Put"), List.of());
      resumed.complete(null);
      assertThat(put.get()).isTrue();
    }
  }

  @Test
  void theExpiriesOfLargeLeasesAreShortenedAndNotLost() throws Exception {
    try (AuditLog log = start(this::writeWhenResumed, 1 << 20, true)) {
      for (int i = 0; i < 100; i++) {
        log.addOwn(event("LeaseExpired"), operations(1_000));
      }
      assertThat(metrics(log)).contains("_dropped_events_total 0\n");
      assertThat(log.admit(shop).isOk()).isTrue();
      resumed.complete(null);
    }
  }

  @ParameterizedTest
  @CsvSource({
    "Put,refused,refused",
    "Put,unknown,unknown",
    "etcdserverpb.Auth/Authenticate,ok,access"
  })
  void onlyChangesRotateChangesAwayEvenAcrossRestarts(String method, String result, String overflow)
      throws IOException {
    Path path = temp.resolve("audit.log");
    byte[] change = line("Put", "ok");
    Rotation rotation = new Rotation(100L * change.length, 0, 1, false, false);
    for (int restart = 0; restart < 10; restart++) {
      AuditFiles files = new AuditFiles(path, rotation);
      for (int i = 0; i < 40; i++) {
        files.write(i % 4 == 0 ? change : line(method, result));
      }
      files.close();
    }
    assertThat(Files.readAllLines(path))
        .filteredOn(new String(change, US_ASCII).strip()::equals)
        .hasSize(100);
    assertThat(Files.size(path) - rotation.maxBytes()).isBetween(1L, rotation.maxBytes() / 32);
    assertThat(temp.resolve("audit." + overflow + ".log")).content().contains(method);
    try (Stream<Path> files = Files.list(temp)) {
      assertThat(files).hasSize(3);
    }
  }

  @Test
  void eventsWaitInOrderWhileTheDiskIsFull() throws Exception {
    AtomicBoolean full = new AtomicBoolean(true);
    AuditOutput disk =
        line -> {
          if (full.get()) {
            throw new IOException("No space left on device");
          }
          written.add(parse(line));
        };
    try (AuditLog log = start(disk, 10_000, false)) {
      log.add(shop, event("first"), List.of());
      Await.until("the failure shows", log::isFailing);
      log.add(shop, event("second"), List.of());
      full.set(false);
      Await.until("the writer recovers", () -> !log.isFailing());
    }
    Await.until("the log ends", () -> written.size() == 4);
    assertThat(methods()).containsExactly("AuditLogStarted", "first", "second", "AuditLogStopped");
  }

  @Test
  void aFileContinuesOnANewLineAndIsCreatedAgainWhenItIsMoved() throws IOException {
    Path path = Files.writeString(temp.resolve("audit.log"), "{\"cut");
    AuditFiles file = new AuditFiles(path, new Rotation(1_000, 0, 0, false, false));
    file.write("one\n".getBytes(US_ASCII));
    Path moved = Files.move(path, temp.resolve("moved"));
    file.refresh();
    file.write("two\n".getBytes(US_ASCII));
    file.close();
    assertThat(Files.readAllLines(moved)).containsExactly("{\"cut", "one");
    assertThat(Files.readAllLines(path)).containsExactly("two");
  }

  @Test
  void rotationBoundsTheFiles() throws IOException {
    Path path = temp.resolve("audit.log");
    AuditFiles file = new AuditFiles(path, new Rotation(10, 0, 2, false, false));
    for (int i = 0; i < 9; i++) {
      file.refresh();
      file.write(("line " + i + "\n").getBytes(US_ASCII));
    }
    file.close();
    assertThat(Files.readAllLines(path)).containsExactly("line 8");
    try (Stream<Path> files = Files.list(temp)) {
      assertThat(files).hasSize(3);
    }
  }
}
