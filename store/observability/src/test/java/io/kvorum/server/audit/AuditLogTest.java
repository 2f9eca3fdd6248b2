package io.kvorum.server.audit;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import com.google.protobuf.ByteString;
import io.kvorum.server.logging.Rotation;
import io.kvorum.server.metrics.MetricsText;
import io.kvorum.server.runtime.Await;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class AuditLogTest {
  @TempDir Path temp;

  private final List<JsonObject> written = new CopyOnWriteArrayList<>();
  private final AtomicLong nanos = new AtomicLong();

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
    try (AuditLog log = AuditLog.start("m0", hung, 10_000, nanos::get)) {
      entered.get();
      assertThat(log.isFailing()).isFalse();
      nanos.set(AuditLog.HUNG_NANOS);
      assertThat(log.isFailing()).isTrue();
      for (int i = 0; i < 1_000; i++) {
        log.add(event("Put"), List.of());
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
    try (AuditLog log = AuditLog.start("m0", hung, 10_000, nanos::get)) {
      for (int i = 0; i < 1_000; i++) {
        log.addRefusal(event("Authenticate"), List.of());
      }
      assertThat(log.isFailing()).isFalse();
      log.add(event("UserChangePassword"), List.of());
      released.complete(null);
      Await.until("the queue empties", () -> metrics(log).contains("_queue_bytes 0\n"));
      assertThat(methods()).contains("Authenticate", "UserChangePassword");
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
    try (AuditLog log = AuditLog.start("m0", disk, 10_000, nanos::get)) {
      log.add(event("first"), List.of());
      Await.until("the failure shows", log::isFailing);
      log.add(event("second"), List.of());
      full.set(false);
      Await.until("the writer recovers", () -> !log.isFailing());
    }
    Await.until("the log ends", () -> written.size() == 4);
    assertThat(methods()).containsExactly("AuditLogStarted", "first", "second", "AuditLogStopped");
  }

  @Test
  void aFileContinuesOnANewLineAndIsCreatedAgainWhenItIsMoved() throws IOException {
    Path path = Files.writeString(temp.resolve("audit.log"), "{\"cut");
    AuditFile file = new AuditFile(path, new Rotation(1_000, 0, 0, false, false));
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
    AuditFile file = new AuditFile(path, new Rotation(10, 0, 2, false, false));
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
