package io.kvorum.operator.console;

import com.google.protobuf.ByteString;
import io.kvorum.client.KeyStream;
import io.kvorum.client.ShellWords;
import io.kvorum.kubernetes.NamedSelection;
import io.kvorum.kubernetes.ObjectName;
import io.kvorum.kubernetes.ObjectSelection;
import io.kvorum.kubernetes.ObjectVersion;
import io.kvorum.kubernetes.UndoPlan;
import io.kvorum.kubernetes.UndoPlanner;
import java.io.IOException;
import java.net.HttpURLConnection;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.zip.CRC32C;

/** Plans the return of a deleted Kubernetes object from the live history, as kvorum undo does. */
record ObjectUndo(long revision, UndoPlan plan) {
  private static final int SELECTION_MEBIBYTES_MAX = 16;

  /** The server closes a connection that is idle for a minute. */
  private static final Duration READING_MAX = Duration.ofSeconds(45);

  record Line(String action, Responses.Bytes key, String note) {}

  record Preview(String revision, String hash, List<Line> items) {}

  /** Plans with the revision at which the key was deleted. */
  static ObjectUndo plan(StoreSession store, ByteString key, long deleted) {
    KeyReader reader = new KeyReader(store);
    long deadline = System.nanoTime() + READING_MAX.toNanos();
    ByteString registry =
        key.substring(0, key.toString(StandardCharsets.ISO_8859_1).indexOf('/', 1) + 1);
    if (deleted < 2 || ObjectName.of(registry, reader.pair(key, deleted - 1)).name().isEmpty()) {
      throw ConsoleException.badRequest(
          "this is no deleted key of an API server; run kvorum undo with --etcd-prefix");
    }
    var selection = new ObjectSelection(registry, reader.pair(key, deleted - 1));
    try {
      long at = NamedSelection.beforeDeletion(selection, deleted - 1, false, reader::pair);
      requireKnownVersion(ObjectVersion.of(registry, selection.root()), at);
      ObjectSelection.States states = revision -> reader.all(registry, revision, deadline);
      KeyStream old = NamedSelection.of(selection, at, Instant.EPOCH, states, reader::pair);
      var options =
          new UndoPlanner.Options(deleted, _ -> false, false, Set.of(), SELECTION_MEBIBYTES_MAX);
      UndoPlan plan = new UndoPlanner(registry, options).run(old, states.at(0));
      if (!plan.misleading().isEmpty()) {
        throw ConsoleException.badRequest(
            "the garbage collector could delete these objects again; run kvorum undo"
                + " --kubernetes, which prints the step that prevents this");
      }
      return new ObjectUndo(at, plan);
    } catch (IOException | IllegalArgumentException refused) {
      throw ConsoleException.badRequest(refused.getMessage());
    } catch (InterruptedException stopped) {
      Thread.currentThread().interrupt();
      throw new ConsoleException(HttpURLConnection.HTTP_UNAVAILABLE, "the console is stopping");
    }
  }

  private static void requireKnownVersion(ObjectVersion it, long last) {
    if (it.mayBeMarked()) {
      String undo = "kvorum undo --kubernetes " + ShellWords.quote(it.typedName()) + " --rev=";
      throw ConsoleException.badRequest(
          "the object is encrypted, so its last update may have begun its deletion; if it did, run %s%d; if it was an edit, run %s%d"
              .formatted(undo, it.pair().getModRevision() - 1, undo, last));
    }
  }

  String hash() {
    CRC32C hash = new CRC32C();
    plan.writes().forEach(step -> hash.update(step.wanted().pair().toByteArray()));
    return Long.toHexString(hash.getValue());
  }

  Preview preview() {
    return new Preview(
        Long.toString(revision), hash(), plan.steps().stream().map(ObjectUndo::line).toList());
  }

  private static Line line(UndoPlan.Step step) {
    String action = step.action().name().toLowerCase(Locale.ROOT);
    return new Line(action, KeyValues.bytes(step.wanted().key()), step.note());
  }
}
