package io.kvorum.server.mirror;

import com.google.protobuf.ByteString;
import io.kvorum.server.cli.KeyRange;
import java.util.HexFormat;

/**
 * How far a mirror is, as it stands in the destination: written in the same transaction as the changes that it stands for, so that both are there or neither.
 *
 * @param source id of the cluster that is followed
 * @param copying whether the first copy is still under way
 * @param revision the source's revision that is copied, or up to which its changes were made
 * @param next of a copy, the key that comes next. Afterwards, the first key of the mirrored prefix, which versions before 0.4.0 ignore and leave empty
 * @param step counts transactions, so that no two positions are alike, in its low 32 bits. The bits above hold a part of the source's history id, or 0: older releases refuse a
 *     position with another field, but keep these bits
 */
record Position(long source, boolean copying, long revision, ByteString next, long step) {
  private static final String FORMAT = "1";
  private static final int FIELDS = 6;
  private static final int HEX = 16;
  private static final long COUNT_BITS = 0xffff_ffffL;
  private static final long HISTORY_BITS = Long.MAX_VALUE & ~COUNT_BITS;

  static Position copy(long source, long revision, ByteString first) {
    return new Position(source, true, revision, first, 0);
  }

  static Position following(long source, long revision) {
    return new Position(source, false, revision, ByteString.EMPTY, 0);
  }

  Position copiedUpTo(ByteString key) {
    return new Position(source, true, revision, key, nextStep());
  }

  Position at(long newRevision) {
    return new Position(source, false, newRevision, ByteString.EMPTY, nextStep());
  }

  /** Returns this position with a record of the prefix, for which only a finished copy has room. */
  Position within(KeyRange span) {
    return copying ? this : new Position(source, false, revision, span.key(), step);
  }

  /** False if the span is known to have keys that the mirror has left out up to this position. */
  boolean mayCover(KeyRange span) {
    return copying ? span.contains(next) : next.equals(KeyRange.prefix("").key()) || span.key().startsWith(next);
  }

  private long nextStep() {
    return (step & HISTORY_BITS) | ((step + 1) & COUNT_BITS);
  }

  /** The same position, of the history with this id; unchanged if the id is empty. */
  Position of(String historyId) {
    return historyId.isEmpty() ? this : new Position(source, copying, revision, next, historyBits(historyId) | (step & COUNT_BITS));
  }

  /** False only if both this position and the source know their history, and the two differ. */
  boolean mayBeOf(String historyId) {
    return historyId.isEmpty() || (step & HISTORY_BITS) == 0 || (step & HISTORY_BITS) == historyBits(historyId);
  }

  private static long historyBits(String historyId) {
    return Long.parseUnsignedLong(historyId, HEX) & HISTORY_BITS;
  }

  /** Whether a key of the mirrored range, as it was at {@link #revision}, is in the destination. */
  boolean has(ByteString key) {
    return !copying || ByteString.unsignedLexicographicalComparator().compare(key, next) < 0;
  }

  ByteString encode() {
    String phase = copying ? "copying" : "following";
    String text = String.join(" ", FORMAT, Long.toHexString(source), phase, Long.toString(revision), Long.toString(step), HexFormat.of().formatHex(next.toByteArray()) + ".");
    return ByteString.copyFromUtf8(text);
  }

  /** @throws IllegalArgumentException when these are not the words of a mirror */
  static Position decode(ByteString value) {
    String[] fields = value.toStringUtf8().split(" ");
    if (fields.length != FIELDS || !fields[0].equals(FORMAT) || !fields[FIELDS - 1].endsWith(".")) {
      throw new IllegalArgumentException("\"" + value.toStringUtf8() + "\" is not the position of a mirror");
    }
    String next = fields[FIELDS - 1].substring(0, fields[FIELDS - 1].length() - 1);
    return new Position(
        Long.parseUnsignedLong(fields[1], HEX), fields[2].equals("copying"), Long.parseLong(fields[3]), ByteString.copyFrom(HexFormat.of().parseHex(next)),
        Long.parseLong(fields[4]));
  }
}
