package io.kvorum.client.x509;

import java.io.ByteArrayOutputStream;
import java.math.BigInteger;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * Reads and writes the subset of DER (X.690) that Kvorum needs for keys and certificates. Bouncy
 * Castle is not used, because Netty registers it as a security provider whenever it is on the class
 * path, which adds most of a second to each start with TLS.
 */
public final class Der {
  public static final int BOOLEAN = 0x01;
  public static final int INTEGER = 0x02;
  public static final int BIT_STRING = 0x03;
  public static final int OCTET_STRING = 0x04;
  public static final int OBJECT_IDENTIFIER = 0x06;
  public static final int UTC_TIME = 0x17;
  public static final int GENERALIZED_TIME = 0x18;
  public static final int SEQUENCE = 0x30;

  private static final int CONTEXT = 0x80;
  private static final int CONSTRUCTED = 0x20;
  private static final int LONG_FORM = 0x80;
  private static final int LENGTH_BYTES_MAX = 3;
  private static final int SEVEN_BITS = 0x7f;

  /**
   * Fits a UUID. The time to decode a number of an object identifier is quadratic in its length.
   */
  private static final int NUMBER_BITS_MAX = 128;

  private Der() {}

  /** One DER element: its tag and its content, without the length. */
  @SuppressWarnings("ArrayRecordComponent") // Elements are never compared or changed.
  public record Element(int tag, byte[] content) {
    /** Parses the content of a constructed element. */
    public List<Element> inside() {
      return elements(content);
    }

    /** Returns the element with its tag and length. */
    public byte[] encoded() {
      return element(tag, content);
    }
  }

  /** Returns the context-specific tag with this number. */
  public static int field(int number, boolean constructed) {
    return CONTEXT | (constructed ? CONSTRUCTED : 0) | number;
  }

  /** Encodes an element whose content is the concatenation of the parts. */
  public static byte[] element(int tag, byte[]... parts) {
    int length = 0;
    for (byte[] part : parts) {
      length += part.length;
    }
    ByteArrayOutputStream out = new ByteArrayOutputStream(length + 2 + LENGTH_BYTES_MAX);
    out.write(tag);
    if (length < LONG_FORM) {
      out.write(length);
    } else {
      int bytes = (Integer.SIZE - Integer.numberOfLeadingZeros(length) + Byte.SIZE - 1) / Byte.SIZE;
      out.write(LONG_FORM | bytes);
      for (int i = bytes - 1; i >= 0; i--) {
        out.write(length >> Byte.SIZE * i);
      }
    }
    for (byte[] part : parts) {
      out.writeBytes(part);
    }
    return out.toByteArray();
  }

  public static byte[] sequence(byte[]... parts) {
    return element(SEQUENCE, parts);
  }

  public static byte[] integer(BigInteger value) {
    return element(INTEGER, value.toByteArray());
  }

  /** Encodes a bit string that has no unused bits. */
  public static byte[] bits(byte[] content) {
    return element(BIT_STRING, new byte[] {0}, content);
  }

  /** Encodes an object identifier of at least two numbers, such as 2.5.29.17. */
  public static byte[] objectIdentifier(String dotted) {
    long[] numbers = Arrays.stream(dotted.split("\\.")).mapToLong(Long::parseLong).toArray();
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    base128(out, numbers[0] * 40 + numbers[1]);
    for (int i = 2; i < numbers.length; i++) {
      base128(out, numbers[i]);
    }
    return element(OBJECT_IDENTIFIER, out.toByteArray());
  }

  /** Decodes the content of an object identifier. */
  static String dotted(byte[] content) {
    StringBuilder text = new StringBuilder();
    BigInteger number = BigInteger.ZERO;
    for (byte group : content) {
      number = number.shiftLeft(7).or(BigInteger.valueOf(group & SEVEN_BITS));
      if (number.bitLength() > NUMBER_BITS_MAX) {
        throw new IllegalArgumentException("DER object identifier has a number that is too large");
      }
      if ((group & LONG_FORM) == 0) {
        if (text.isEmpty()) {
          int first = number.min(BigInteger.valueOf(80)).intValue() / 40;
          text.append(first);
          number = number.subtract(BigInteger.valueOf(first * 40L));
        }
        text.append('.').append(number);
        number = BigInteger.ZERO;
      }
    }
    return text.toString();
  }

  private static void base128(ByteArrayOutputStream out, long number) {
    int groups = Math.max(1, (Long.SIZE - Long.numberOfLeadingZeros(number) + 6) / 7);
    for (int i = groups - 1; i >= 0; i--) {
      out.write((int) (number >> 7 * i) & SEVEN_BITS | (i > 0 ? LONG_FORM : 0));
    }
  }

  /**
   * Parses consecutive elements.
   *
   * @throws IllegalArgumentException if the bytes are not valid DER
   */
  public static List<Element> elements(byte[] encoded) {
    List<Element> found = new ArrayList<>();
    int at = 0;
    while (at < encoded.length) {
      int start = at + 2;
      if (start > encoded.length) {
        throw new IllegalArgumentException("DER data ends inside an element");
      }
      int length = encoded[at + 1] & 0xff;
      if (length >= LONG_FORM) {
        int bytes = length & SEVEN_BITS;
        if (bytes > LENGTH_BYTES_MAX || start + bytes > encoded.length) {
          throw new IllegalArgumentException("DER element has an invalid length");
        }
        length = bytes == 0 ? 0 : new BigInteger(1, encoded, start, bytes).intValue();
        start += bytes;
      }
      if (length > encoded.length - start) {
        throw new IllegalArgumentException("DER data ends inside an element");
      }
      found.add(
          new Element(encoded[at] & 0xff, Arrays.copyOfRange(encoded, start, start + length)));
      at = start + length;
    }
    return found;
  }
}
