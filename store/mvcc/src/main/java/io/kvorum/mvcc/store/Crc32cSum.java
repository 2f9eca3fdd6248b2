package io.kvorum.mvcc.store;

import java.util.stream.IntStream;

/**
 * The CRC-32C of some bytes, in a form that can be joined to that of the bytes that follow. A CRC
 * is a remainder of polynomials over GF(2), so appending n bytes multiplies it by x^(8n).
 *
 * @param crc the checksum
 * @param shift x^(8n) modulo the CRC's polynomial, in the CRC's reflected bit order
 */
record Crc32cSum(int crc, int shift) {
  private static final int POLYNOMIAL = 0x82f63b78;
  private static final int ONE = 1 << 31;

  static final Crc32cSum EMPTY = new Crc32cSum(0, ONE);

  /** The shift for 2^i bytes at index i. */
  private static final int[] SHIFTS =
      IntStream.iterate(ONE >>> Byte.SIZE, shift -> multiply(shift, shift))
          .limit(Long.SIZE)
          .toArray();

  static Crc32cSum of(int crc, long bytes) {
    int shift = ONE;
    for (long rest = bytes; rest != 0; rest &= rest - 1) {
      shift = multiply(shift, SHIFTS[Long.numberOfTrailingZeros(rest)]);
    }
    return new Crc32cSum(crc, shift);
  }

  /** Returns the sum of these bytes followed by the other's. */
  Crc32cSum then(Crc32cSum other) {
    return new Crc32cSum(multiply(crc, other.shift) ^ other.crc, multiply(shift, other.shift));
  }

  private static int multiply(int a, int b) {
    int product = 0;
    int term = b;
    for (int rest = a; rest != 0; rest <<= 1) {
      product ^= term & (rest >> 31);
      term = (term >>> 1) ^ (POLYNOMIAL & -(term & 1));
    }
    return product;
  }
}
