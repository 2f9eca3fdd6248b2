package io.kvorum.mvcc.index;

import io.kvorum.mvcc.KeyValueCodec;
import java.util.Arrays;

/** Makes packed revision lists; the format stands at {@link RevisionCursor}. A list that {@link #isTooLong} is spilled. */
final class RevisionList {
  /** Twenty to thirty revisions; beyond it copying a leaf for each new revision would cost too much. */
  private static final int MAX_PACKED_BYTES = 96;

  /** A list has room for a final tombstone, because spilling takes several times the heap, and no quota refuses a delete. */
  static final int MAX_DELETED_BYTES = Byte.MAX_VALUE;

  private static final int MAX_ONE = 20;
  private static final int NO_NEWER = -1;

  private RevisionList() {}

  static boolean isTooLong(byte[] list) {
    return list.length > ((list[0] & RevisionCursor.TOMBSTONE) == 0 ? MAX_PACKED_BYTES : MAX_DELETED_BYTES);
  }

  static byte[] single(long main, int sub, boolean tombstone, int length) {
    byte[] out = new byte[MAX_ONE];
    return Arrays.copyOf(out, write(out, 0, main, sub, tombstone, length, NO_NEWER));
  }

  /** A new list with one newer revision in front. */
  static byte[] prepend(byte[] data, int from, int to, long main, int sub, boolean tombstone, int length) {
    byte[] out = new byte[to - from + 2 * MAX_ONE];
    int at = write(out, 0, main, sub, tombstone, length, NO_NEWER);
    RevisionCursor newest = new RevisionCursor();
    newest.packed(data, from, to);
    newest.next();
    at = write(out, at, main - newest.main(), newest.sub(), newest.tombstone(), newest.length(), length);
    int rest = to - newest.position();
    System.arraycopy(data, newest.position(), out, at, rest);
    return Arrays.copyOf(out, at + rest);
  }

  /** Packs revisions that stand oldest first. */
  static byte[] pack(History history) {
    byte[] out = new byte[history.size() * MAX_ONE];
    int at = 0;
    long newer = 0;
    int newerLength = NO_NEWER;
    for (int i = history.size() - 1; i >= 0; i--) {
      long main = history.main(i);
      at = write(out, at, i == history.size() - 1 ? main : newer - main, history.sub(i), history.tombstone(i), history.length(i), newerLength);
      newer = main;
      newerLength = history.length(i);
    }
    return Arrays.copyOf(out, at);
  }

  private static int write(byte[] out, int at, long number, int sub, boolean tombstone, int length, int newerLength) {
    long word = number << RevisionCursor.FLAG_BITS | (tombstone ? RevisionCursor.TOMBSTONE : 0) | (sub != 0 ? RevisionCursor.HAS_SUB : 0);
    word |= length != newerLength ? RevisionCursor.HAS_LENGTH : 0;
    int position = KeyValueCodec.writeVarint(out, at, word);
    position = sub == 0 ? position : KeyValueCodec.writeVarint(out, position, sub);
    return length == newerLength ? position : KeyValueCodec.writeVarint(out, position, length);
  }
}
