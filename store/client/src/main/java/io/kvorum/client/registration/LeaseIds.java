package io.kvorum.client.registration;

import com.google.protobuf.ByteString;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.random.RandomGenerator;
import java.util.zip.CRC32;

/**
 * Chooses the lease ids of one registrant. An id has 40 random bits, and a checksum of 23 bits over
 * these and the key. Others can read an id, so it says nothing about the next one.
 *
 * <p>A correct checksum <em>marks</em> the lease of a registrant that obeys overrides. So the entry
 * needs no field that Go's format lacks, and no second key. One in eight million other ids has a
 * correct checksum by chance.
 */
final class LeaseIds {
  private static final int RANDOM_BITS = 40;
  private static final int REMEMBERED_MAX = 1_024;
  private static final int CHECKSUM_BITS = 23;
  private static final long CHECKSUM_MASK = (1L << CHECKSUM_BITS) - 1;

  private final ByteString key;
  private final RandomGenerator random;
  private final Deque<Long> recent = new ArrayDeque<>();

  /** The ids are only as unpredictable as the generator. */
  LeaseIds(ByteString key, RandomGenerator random) {
    this.key = key;
    this.random = random;
  }

  /** Returns a positive id. */
  long next(boolean marked) {
    long head = random.nextLong(1, 1L << RANDOM_BITS);
    long id = (head << CHECKSUM_BITS) | (checksum(key, head) ^ (marked ? 0 : 1));
    if (recent.size() == REMEMBERED_MAX) {
      recent.removeLast();
    }
    recent.addFirst(id);
    return id;
  }

  /**
   * Whether the id is among the last {@value #REMEMBERED_MAX} that {@link #next} has returned. A
   * restored backup can bring back an earlier one.
   */
  boolean isOwn(long id) {
    return recent.contains(id);
  }

  static boolean isMarked(ByteString key, long id) {
    return id > 0 && (id & CHECKSUM_MASK) == checksum(key, id >>> CHECKSUM_BITS);
  }

  private static long checksum(ByteString key, long head) {
    CRC32 crc = new CRC32();
    crc.update(key.asReadOnlyByteBuffer());
    crc.update(ByteBuffer.allocate(Long.BYTES).putLong(head).array());
    return crc.getValue() & CHECKSUM_MASK;
  }
}
