package io.kvorum.client.registration;

import com.google.protobuf.ByteString;
import java.nio.ByteBuffer;
import java.util.random.RandomGenerator;
import java.util.zip.CRC32;

/**
 * Chooses the lease ids of one registrant. An id has 24 random bits that identify the registrant, a
 * counter of 16 bits, and a checksum of 23 bits over these and the key.
 *
 * <p>A correct checksum <em>marks</em> the lease of a registrant that obeys overrides. So the entry
 * needs no field that Go's format lacks, and no second key. One in eight million other ids has a
 * correct checksum by chance.
 */
final class LeaseIds {
  private static final int OWNER_BITS = 24;
  private static final int COUNTER_BITS = 16;
  private static final int CHECKSUM_BITS = 23;
  private static final long CHECKSUM_MASK = (1L << CHECKSUM_BITS) - 1;

  private final ByteString key;
  private final long owner;
  private int counter;

  LeaseIds(ByteString key, RandomGenerator random) {
    this.key = key;
    this.owner = random.nextLong(1, 1L << OWNER_BITS);
    this.counter = random.nextInt(1 << COUNTER_BITS);
  }

  /** Returns a positive id. The ids repeat after 65,536 calls. */
  long next(boolean marked) {
    counter = (counter + 1) % (1 << COUNTER_BITS);
    long head = (owner << COUNTER_BITS) | counter;
    return (head << CHECKSUM_BITS) | (checksum(key, head) ^ (marked ? 0 : 1));
  }

  /** Whether {@link #next} has returned the id. A restored backup can bring back an earlier one. */
  boolean isOwn(long id) {
    return id >>> (COUNTER_BITS + CHECKSUM_BITS) == owner
        && (isMarked(key, id) || isMarked(key, id ^ 1));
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
