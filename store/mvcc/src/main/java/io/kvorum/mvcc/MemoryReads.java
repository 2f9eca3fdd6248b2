package io.kvorum.mvcc;

import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;

/**
 * Reads little-endian numbers on the hot paths. {@link MemorySegment#get} looks up its VarHandle at
 * run time, which the native executable has to interpret. These handles are constants that its
 * compiler can inline.
 */
public final class MemoryReads {
  private static final VarHandle BYTE = ValueLayout.JAVA_BYTE.varHandle();
  private static final VarHandle INT =
      ValueLayout.JAVA_INT_UNALIGNED.withOrder(ByteOrder.LITTLE_ENDIAN).varHandle();
  private static final VarHandle LONG =
      ValueLayout.JAVA_LONG_UNALIGNED.withOrder(ByteOrder.LITTLE_ENDIAN).varHandle();

  private MemoryReads() {}

  public static byte byteAt(MemorySegment memory, long offset) {
    return (byte) BYTE.get(memory, offset);
  }

  public static int intAt(MemorySegment memory, long offset) {
    return (int) INT.get(memory, offset);
  }

  public static long longAt(MemorySegment memory, long offset) {
    return (long) LONG.get(memory, offset);
  }
}
