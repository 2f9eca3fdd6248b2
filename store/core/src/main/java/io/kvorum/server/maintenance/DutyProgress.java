package io.kvorum.server.maintenance;

import io.kvorum.files.WriteGuard;
import io.kvorum.server.base.ChecksummedFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Map;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.Supplier;
import java.util.stream.LongStream;

/**
 * Keeps the progress of periodic duties across restarts. For each duty that has any, the file holds
 * its key, a count and so many values, all as longs. An old, missing or damaged file only delays or
 * repeats work.
 */
public final class DutyProgress {
  public static final long REVISION_AGES = 1;
  public static final long SCRUB = 2;
  public static final long REVISION_COMPACTION = 3;
  public static final long CORRUPTION_CHECK = 4;
  public static final long COMPACTION_HASH_CHECK = 5;

  private final ChecksummedFile file;
  private final WriteGuard guard;
  private final Map<Long, Supplier<long[]>> sources = new ConcurrentSkipListMap<>();
  private byte[] saved;

  public DutyProgress(Path path, WriteGuard guard) throws IOException {
    this.file = new ChecksummedFile(path);
    this.guard = guard;
    saved = file.read().orElse(new byte[0]);
    for (var in = ByteBuffer.wrap(saved).asLongBuffer(); in.hasRemaining(); ) {
      long key = in.get();
      long[] values = LongStream.generate(in::get).limit(in.get()).toArray();
      track(key, () -> values);
    }
  }

  /** Returns a duty's progress, which is empty if it has none. */
  long[] get(long key) {
    return sources.getOrDefault(key, () -> new long[0]).get();
  }

  /** From now on, takes a duty's progress from this source, on any thread. */
  void track(long key, Supplier<long[]> source) {
    sources.put(key, source);
  }

  /** Replaces the file if any progress has changed. */
  public synchronized void save() throws IOException {
    long[] all = sources.keySet().stream().flatMapToLong(this::encode).toArray();
    ByteBuffer content = ByteBuffer.allocate(all.length * Long.BYTES);
    content.asLongBuffer().put(all);
    if (!Arrays.equals(content.array(), saved)) {
      guard.check();
      file.write(content.array());
      saved = content.array();
    }
  }

  private LongStream encode(long key) {
    long[] values = get(key);
    return values.length == 0
        ? LongStream.empty()
        : LongStream.concat(LongStream.of(key, values.length), LongStream.of(values));
  }
}
