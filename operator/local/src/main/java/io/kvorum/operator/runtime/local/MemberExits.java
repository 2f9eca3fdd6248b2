package io.kvorum.operator.runtime.local;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.kvorum.operator.cluster.observe.Observation.Termination;
import io.kvorum.operator.cluster.plan.DataVerdict;
import io.kvorum.operator.shared.status.FatalLine;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Notices members that have exited by themselves, and finds the reason in their logs. */
final class MemberExits {
  private static final int TAIL_BYTES = 64 << 10;
  private static final int TERMINATION_BYTES = 4 << 10;
  private static final int REASON_CHARS_MAX = 600;

  /** A JVM that cannot start prints three lines, of which the first has the cause. */
  private static final int PLAIN_LINES_MAX = 3;

  private static final ObjectMapper JSON = new ObjectMapper();

  private final Places places;
  private Map<String, Seen> seen = new HashMap<>();

  /** The exits of a process that were reported, and the size that its log had then. */
  private record Seen(int restarts, long logBytes) {}

  /** Exits and log lines of earlier runs are not reported. */
  MemberExits(Places places, Collection<ProcessRecord> known) {
    this.places = places;
    known.forEach(process -> seen.put(process.uid(), now(process)));
  }

  /** Returns a message for each process that has exited since the last call. */
  List<String> since(Collection<ProcessRecord> processes) {
    List<String> messages = new ArrayList<>();
    Map<String, Seen> next = new HashMap<>();
    for (ProcessRecord process : processes) {
      Seen before = seen.getOrDefault(process.uid(), new Seen(0, 0));
      boolean exited = process.restarts() > before.restarts();
      next.put(process.uid(), exited ? now(process) : before);
      if (exited) {
        Path log = places.log(process.member());
        messages.add(
            "%s exited: %s (log: %s)"
                .formatted(process.member(), reason(tail(log, before.logBytes())), log));
      }
    }
    seen = next;
    return messages;
  }

  private Seen now(ProcessRecord process) {
    return new Seen(process.restarts(), places.log(process.member()).toFile().length());
  }

  /**
   * Returns the end of a stopped member's log as a kubelet would, if it says to keep the volume.
   * The log spans several processes, so it must never be the reason for a deletion.
   */
  static Optional<Termination> refusal(Path log, long exitMillis) {
    String end = tail(log, Math.max(0, log.toFile().length() - TERMINATION_BYTES)).strip();
    return DataVerdict.inLog(end)
        .filter(DataVerdict::keepsVolume)
        .map(_ -> new Termination("Error", 1, end, Instant.ofEpochMilli(exitMillis)));
  }

  static String tail(Path log, long from) {
    try (InputStream in = Files.newInputStream(log)) {
      in.skipNBytes(Math.max(from, Files.size(log) - TAIL_BYTES));
      return new String(in.readNBytes(TAIL_BYTES), StandardCharsets.UTF_8);
    } catch (IOException unreadable) {
      return "";
    }
  }

  /** Returns what the end of a log says: a fatal entry, or else what the JVM itself printed. */
  static String reason(String log) {
    List<String> plain = new ArrayList<>();
    for (String line : log.lines().filter(each -> !each.isBlank()).toList().reversed()) {
      Optional<String> fatal = FatalLine.cause(line);
      if (fatal.isPresent() && plain.isEmpty()) {
        return printable(fatal.get());
      }
      if (entry(line).has("level") || plain.size() == PLAIN_LINES_MAX) {
        break;
      }
      plain.addFirst(line.strip());
    }
    return plain.isEmpty()
        ? "it logged no error, so it was probably killed"
        : printable(String.join(" ", plain));
  }

  private static JsonNode entry(String line) {
    try {
      return JSON.readTree(line);
    } catch (IOException notJson) {
      return JSON.missingNode();
    }
  }

  private static String printable(String text) {
    String line = text.replaceAll("\\p{Cntrl}", " ");
    return line.length() > REASON_CHARS_MAX ? line.substring(0, REASON_CHARS_MAX) + "..." : line;
  }
}
