package io.kvorum.raft.log;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.raft.Entry;
import io.kvorum.raft.EntryType;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;

/** Entries for tests. */
final class LogFixture {
  private LogFixture() {}

  static Entry entry(long term, long index, String data) {
    return new Entry(term, index, EntryType.NORMAL, 1000 + index, data.getBytes(StandardCharsets.UTF_8));
  }

  static Entry entry(long term, long index, int bytes) {
    byte[] data = new byte[bytes];
    for (int i = 0; i < bytes; i++) {
      data[i] = (byte) (term * 31 + index * 7 + i);
    }
    return new Entry(term, index, EntryType.NORMAL, 1000 + index, data);
  }

  /** Entries from..to, both included. */
  static List<Entry> entries(long term, long from, long to, int bytes) {
    List<Entry> out = new ArrayList<>();
    for (long i = from; i <= to; i++) {
      out.add(entry(term, i, bytes));
    }
    return out;
  }

  static String text(Entry entry) {
    return entry.index() + "/" + entry.term() + "/" + entry.type() + "/" + entry.timeMillis() + "/" + new String(entry.data(), StandardCharsets.ISO_8859_1);
  }

  static List<String> texts(List<Entry> entries) {
    return entries.stream().map(LogFixture::text).toList();
  }

  /** Everything that the log holds, read in small steps. */
  static List<Entry> all(SegmentedLog log) {
    List<Entry> out = new ArrayList<>();
    long next = log.firstIndex();
    while (next <= log.lastIndex()) {
      List<Entry> part = log.entries(next, log.lastIndex() + 1, 3000);
      out.addAll(part);
      next += part.size();
    }
    return out;
  }

  static void await(Callable<Boolean> condition) throws Exception {
    long end = System.nanoTime() + 30_000_000_000L;
    while (!condition.call()) {
      assertThat(System.nanoTime()).as("deadline").isLessThan(end);
      Thread.sleep(2);
    }
  }
}
