package io.kvorum.server.base;

import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Random;

/**
 * Mutates valid input, both with accidental damage and with changes that only an attacker would
 * make.
 */
public final class Mutator {
  private static final int CHANGES_MAX = 3;
  private static final int REPEATS_MAX = 40;
  private static final int STRETCH_MAX = 64;
  private static final long[] BORDERS = {
    0,
    1,
    -1,
    Byte.MAX_VALUE,
    Byte.MIN_VALUE,
    Short.MAX_VALUE,
    Short.MIN_VALUE,
    1 << 24,
    Integer.MAX_VALUE,
    Integer.MIN_VALUE,
    Long.MAX_VALUE,
    Long.MIN_VALUE
  };

  private final Random random;

  public Mutator(Random random) {
    this.random = random;
  }

  /** Returns a mutated copy, which may happen to have the same meaning. */
  public byte[] mutant(byte[] valid) {
    byte[] bytes = valid.clone();
    for (int left = 1 + random.nextInt(CHANGES_MAX); left > 0; left--) {
      bytes = changed(bytes);
    }
    return bytes;
  }

  private byte[] changed(byte[] bytes) {
    if (bytes.length == 0) {
      return new byte[] {(byte) random.nextInt()};
    }
    int at = random.nextInt(bytes.length);
    int end = at + random.nextInt(Math.min(STRETCH_MAX, bytes.length - at) + 1);
    return switch (random.nextInt(8)) {
      case 0 -> spliced(bytes, at, bytes.length, 0);
      case 1 -> spliced(bytes, at, end, 0);
      case 2 -> spliced(bytes, at, end, 1 + random.nextInt(REPEATS_MAX));
      case 3, 4 -> {
        bytes[at] ^= (byte) (1 << random.nextInt(Byte.SIZE));
        yield bytes;
      }
      case 5 -> {
        bytes[at] = (byte) random.nextInt();
        yield bytes;
      }
      default -> number(bytes, at);
    };
  }

  /** Repeats a range of the bytes the given number of times. */
  private static byte[] spliced(byte[] bytes, int at, int end, int times) {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    out.write(bytes, 0, at);
    for (int i = 0; i < times; i++) {
      out.write(bytes, at, end - at);
    }
    out.write(bytes, end, bytes.length - end);
    return out.toByteArray();
  }

  /**
   * Writes a number at an offset: a boundary value of some integer type, or about the input's
   * length.
   */
  private byte[] number(byte[] bytes, int at) {
    boolean length = random.nextBoolean();
    long value =
        length
            ? bytes.length - at + random.nextInt(9) - 4
            : BORDERS[random.nextInt(BORDERS.length)];
    ByteOrder order = random.nextBoolean() ? ByteOrder.BIG_ENDIAN : ByteOrder.LITTLE_ENDIAN;
    ByteBuffer out = ByteBuffer.wrap(bytes).order(order).position(at);
    int left = out.remaining();
    switch (random.nextInt(4)) {
      case 0 -> out.put((byte) value);
      case 1 -> out.put(at, encoded(value, order, Short.BYTES), 0, Math.min(left, Short.BYTES));
      case 2 -> out.put(at, encoded(value, order, Integer.BYTES), 0, Math.min(left, Integer.BYTES));
      default -> out.put(at, encoded(value, order, Long.BYTES), 0, Math.min(left, Long.BYTES));
    }
    return bytes;
  }

  private static byte[] encoded(long value, ByteOrder order, int bytes) {
    ByteBuffer out = ByteBuffer.allocate(Long.BYTES).order(order).putLong(0, value);
    byte[] number = new byte[bytes];
    out.get(order == ByteOrder.BIG_ENDIAN ? Long.BYTES - bytes : 0, number);
    return number;
  }
}
