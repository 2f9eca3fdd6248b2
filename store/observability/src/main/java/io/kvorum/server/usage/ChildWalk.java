package io.kvorum.server.usage;

import com.google.protobuf.ByteString;
import io.kvorum.mvcc.KeySizes;
import io.kvorum.mvcc.KeySpan;
import io.kvorum.mvcc.RangeSize;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.PriorityQueue;

/**
 * Finds the children of one prefix, and keeps only those that a query lists. It walks the keys of a
 * small child, and jumps over those of a large one with the sums of the index.
 */
final class ChildWalk {
  /** A jump costs about as much as walking this many keys. */
  private static final int WALKED_KEYS_MAX = 64;

  private static final int NO_SEPARATOR = -1;

  private final KeySizes sizes;
  private final int parentLength;
  private final UsageQuery query;
  private final Comparator<Child> order;
  private final PriorityQueue<Child> worstFirst;
  private Child current;
  private long count;
  private RangeSize total = RangeSize.EMPTY;

  /** One key, or all keys that agree up to the first separator after the parent. */
  final class Child {
    private final long position = count;
    private final byte[] firstKey;
    private final int separatorAt;
    private byte[] lastKey;
    private RangeSize size = RangeSize.EMPTY;

    private Child(byte[] firstKey) {
      this.firstKey = firstKey;
      this.separatorAt = separatorAt(firstKey, parentLength, query.separator());
    }

    boolean isKey() {
      return separatorAt == NO_SEPARATOR;
    }

    RangeSize size() {
      return size;
    }

    /** Returns the key, or the longest prefix that ends a level and that all keys share. */
    ByteString name() {
      if (isKey()) {
        return ByteString.copyFrom(firstKey);
      }
      int mismatch = Arrays.mismatch(firstKey, lastKey);
      int length = mismatch < 0 ? firstKey.length : mismatch;
      while (firstKey[length - 1] != query.separator()) {
        length--;
      }
      return ByteString.copyFrom(firstKey, 0, length);
    }

    private boolean contains(byte[] key) {
      int length = separatorAt + 1;
      return !isKey()
          && key.length >= length
          && Arrays.equals(key, parentLength, length, firstKey, parentLength, length);
    }
  }

  ChildWalk(KeySizes sizes, int parentLength, UsageQuery query) {
    this.sizes = sizes;
    this.parentLength = parentLength;
    this.query = query;
    Comparator<Child> byName = Comparator.comparingLong(child -> child.position);
    this.order =
        switch (query.order()) {
          case NAME -> byName;
          case KEYS ->
              Comparator.<Child>comparingLong(child -> -child.size.keys()).thenComparing(byName);
          case BYTES, UNRECOGNIZED ->
              Comparator.<Child>comparingLong(child -> -child.size.totalBytes())
                  .thenComparing(byName);
        };
    this.worstFirst = new PriorityQueue<>(order.reversed());
  }

  /** Returns the keys that follow the last child of the previous page, if any can. */
  static Optional<KeySpan> after(UsageQuery query) {
    if (query.after().isEmpty()) {
      return Optional.of(KeySpan.ALL);
    }
    byte[] name = query.after().toByteArray();
    int separatorAt = separatorAt(name, query.prefix().size(), query.separator());
    byte[] from = separatorAt == NO_SEPARATOR ? successor(name) : endOfLevel(name, separatorAt);
    return Optional.ofNullable(from).map(first -> new KeySpan(first, null));
  }

  /** Walks sorted spans within the parent, and returns the children to list, in order. */
  List<Child> first(List<KeySpan> spans) {
    spans.forEach(this::walk);
    finishChild();
    return worstFirst.stream().sorted(order).toList();
  }

  /** Returns the number of all children. */
  long count() {
    return count;
  }

  /** Returns the size of all children. */
  RangeSize total() {
    return total;
  }

  private void walk(KeySpan span) {
    KeySizes.Cursor keys = sizes.keys(span.from(), span.to());
    int walked = 0;
    while (keys.next()) {
      byte[] key = keys.key();
      if (current == null || !current.contains(key)) {
        finishChild();
        current = new Child(key);
        walked = 0;
      }
      current.lastKey = key;
      current.size = current.size.plus(keys.size());
      if (++walked == WALKED_KEYS_MAX) {
        byte[] end = endOfLevel(key, current.separatorAt);
        byte[] to = end != null && span.contains(end) ? end : span.to();
        current.size = current.size.plus(sizes.of(successor(key), to));
        current.lastKey = sizes.lastKey(key, to);
        if (to == null) {
          return;
        }
        keys = sizes.keys(to, span.to());
      }
    }
  }

  private void finishChild() {
    if (current == null) {
      return;
    }
    count++;
    total = total.plus(current.size);
    if (worstFirst.size() < query.limit()) {
      worstFirst.add(current);
    } else if (order.compare(current, worstFirst.element()) < 0) {
      worstFirst.remove();
      worstFirst.add(current);
    }
    current = null;
  }

  private static int separatorAt(byte[] key, int from, byte separator) {
    for (int i = from; i < key.length; i++) {
      if (key[i] == separator) {
        return i;
      }
    }
    return NO_SEPARATOR;
  }

  /** Returns the first key that differs from this one up to its separator, or null if none can. */
  private static byte[] endOfLevel(byte[] key, int separatorAt) {
    return KeySpan.ofPrefix(Arrays.copyOf(key, separatorAt + 1)).to();
  }

  private static byte[] successor(byte[] key) {
    return Arrays.copyOf(key, key.length + 1);
  }
}
