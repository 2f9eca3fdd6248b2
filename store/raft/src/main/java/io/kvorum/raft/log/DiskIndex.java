package io.kvorum.raft.log;

import io.kvorum.raft.Entry;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;

/**
 * Where written entries are: a sample about every 32 KiB, and one wherever the order of the file stops being the order of the log (a new file, an
 * overwritten suffix), so that a scan from a
 * sample up to the next one meets only entries that count. Not thread-safe, but {@link Plan#run} reads without touching it.
 */
final class DiskIndex {
  private static final long SAMPLE_BYTES = 32 << 10;

  /** A segment file in use. */
  record Segment(Path path, SegmentHeader header) {
    long sequence() {
      return header.sequence();
    }
  }

  /** {@code continues}: a scan from the sample before may run on into this one. */
  private record Sample(Segment segment, long offset, boolean continues) {}

  private final TreeMap<Long, Sample> samples = new TreeMap<>();

  /** The index of the first sample of each file, by its sequence number. Holds can keep hundreds of files, so cutting must not walk all samples. */
  private final TreeMap<Long, Long> firstIndexes = new TreeMap<>();

  private boolean needsSample = true;
  private long lastSampleOffset;
  private Segment lastSegment;

  /** A record of entries that begins with {@code firstIndex} was written. */
  void wrote(Segment segment, long offset, long firstIndex) {
    if (needsSample || segment != lastSegment || offset - lastSampleOffset >= SAMPLE_BYTES) {
      samples.put(firstIndex, new Sample(segment, offset, !needsSample && segment == lastSegment));
      firstIndexes.putIfAbsent(segment.sequence(), firstIndex);
      needsSample = false;
      lastSegment = segment;
      lastSampleOffset = offset;
    }
  }

  /** Everything behind {@code index} became void. */
  void truncated(long index) {
    samples.tailMap(index, false).clear();
    firstIndexes.values().removeIf(first -> first > index);
    needsSample = true;
  }

  void clear() {
    samples.clear();
    firstIndexes.clear();
    needsSample = true;
    lastSegment = null;
  }

  /** Last index that counts in any file up to {@code sequence}, or {@code lastIndex} if no later file holds entries that count. */
  long lastIndexUpTo(long sequence, long lastIndex) {
    Map.Entry<Long, Long> later = firstIndexes.higherEntry(sequence);
    return later == null ? lastIndex : later.getValue() - 1;
  }

  /** Files up to {@code sequence} are gone. */
  void dropUpTo(long sequence) {
    samples.headMap(lastIndexUpTo(sequence, Long.MAX_VALUE), true).clear();
    firstIndexes.headMap(sequence, true).clear();
  }

  /** Stretches of files to read for some entries. */
  record Plan(List<Stretch> stretches) {
    private record Stretch(Segment segment, long offset, long from, long to) {}

    /** Reads the entries; at least one, else as long as they fit in {@code maxBytes}. */
    List<Entry> run(Disk disk, long maxBytes) throws IOException {
      List<Entry> out = new ArrayList<>();
      run(disk, maxBytes, out, _ -> {});
      return out;
    }

    /**
     * Adds the entries to {@code out}, which keeps those before a damaged one.
     *
     * @param skipped is told of damaged records, whether or not they held a wanted entry
     */
    void run(Disk disk, long maxBytes, List<Entry> out, Consumer<LogCorruptException> skipped) throws IOException {
      long left = maxBytes;
      for (Stretch stretch : stretches) {
        try {
          left = read(disk, stretch, left, out, skipped);
        } catch (IOException e) {
          throw LogCorruptException.of(stretch.segment.path, e);
        }
        if (left <= 0) {
          break;
        }
      }
    }

    private static long read(Disk disk, Stretch stretch, long budget, List<Entry> out, Consumer<LogCorruptException> skipped) throws IOException {
      long left = budget;
      try (SegmentReader reader = SegmentReader.open(disk, stretch.segment)) {
        long offset = stretch.offset;
        long want = stretch.from;
        while (want < stretch.to) {
          long at = reader.readFrom(offset);
          boolean passed = at < 0 || reader.type() == RecordFormat.Type.END || (reader.type() == RecordFormat.Type.ENTRIES && reader.payload().getLong(0) > want);
          if (passed || at > offset) {
            LogCorruptException damage = new LogCorruptException(stretch.segment.path, offset, "a record can no longer be read");
            if (passed) {
              throw damage;
            }
            skipped.accept(damage);
          }
          if (reader.type() == RecordFormat.Type.ENTRIES) {
            ByteBuffer in = reader.payload();
            long index = in.getLong();
            int count = in.getInt();
            for (int i = 0; i < count && want < stretch.to; i++, index++) {
              if (index != want) {
                RecordFormat.skipEntry(in);
                continue;
              }
              Entry entry = RecordFormat.getEntry(in, index);
              if (entry.sizeBytes() > left && !out.isEmpty()) {
                return 0;
              }
              out.add(entry);
              left -= entry.sizeBytes();
              want++;
            }
          }
          offset = reader.next();
        }
      }
      return left;
    }
  }

  /** Where entries {@code [from, to)} are; all of them must be written. The plan is empty if the file of the first one is missing. */
  Plan plan(long from, long to) {
    List<Plan.Stretch> stretches = new ArrayList<>();
    long at = from;
    while (at < to) {
      Map.Entry<Long, Sample> sample = samples.floorEntry(at);
      if (sample == null) {
        break;
      }
      long end = end(sample, to);
      stretches.add(new Plan.Stretch(sample.getValue().segment, sample.getValue().offset, at, end));
      at = end;
    }
    return new Plan(stretches);
  }

  /** First index, at most {@code to}, to which a scan from the sample cannot run on. */
  private long end(Map.Entry<Long, Sample> sample, long to) {
    for (Map.Entry<Long, Sample> next : samples.tailMap(sample.getKey(), false).entrySet()) {
      if (next.getKey() >= to || !next.getValue().continues) {
        return Math.min(next.getKey(), to);
      }
    }
    return to;
  }
}
