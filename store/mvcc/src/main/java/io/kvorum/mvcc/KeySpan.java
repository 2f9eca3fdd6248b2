package io.kvorum.mvcc;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;

/** The keys from one key up to, but not including, another. The arrays must not be changed. */
public final class KeySpan {
  /** The lowest key that a client can write. A restore marks its revision with the empty key. */
  private static final byte[] FIRST_KEY = {0};

  public static final KeySpan ALL = new KeySpan(FIRST_KEY, null);

  private final byte[] from;
  private final byte[] to;

  /** Creates a span. If {@code to} is null, it has no end. */
  public KeySpan(byte[] from, byte[] to) {
    this.from = from;
    this.to = to;
  }

  /** Returns the keys that a request's key and range end select. */
  public static KeySpan ofRequest(byte[] key, byte[] rangeEnd) {
    if (rangeEnd.length == 0) {
      return new KeySpan(key, Arrays.copyOf(key, key.length + 1));
    }
    return new KeySpan(key, Arrays.equals(rangeEnd, FIRST_KEY) ? null : rangeEnd);
  }

  /** Returns the keys that begin with a prefix. */
  public static KeySpan ofPrefix(byte[] prefix) {
    for (int last = prefix.length - 1; last >= 0; last--) {
      if (prefix[last] != (byte) 0xff) {
        byte[] end = Arrays.copyOf(prefix, last + 1);
        end[last]++;
        return new KeySpan(prefix, end);
      }
    }
    return prefix.length == 0 ? ALL : new KeySpan(prefix, null);
  }

  /** Returns the same keys as sorted spans that neither overlap nor touch. */
  public static List<KeySpan> union(List<KeySpan> spans) {
    List<KeySpan> sorted = new ArrayList<>(spans);
    sorted.removeIf(KeySpan::isEmpty);
    sorted.sort(Comparator.comparing(KeySpan::from, Arrays::compareUnsigned));
    List<KeySpan> merged = new ArrayList<>();
    for (KeySpan span : sorted) {
      KeySpan last = merged.isEmpty() ? null : merged.getLast();
      if (last == null || compareEnds(last.to, span.from) < 0) {
        merged.add(span);
      } else if (compareEnds(last.to, span.to) < 0) {
        merged.set(merged.size() - 1, new KeySpan(last.from, span.to));
      }
    }
    return merged;
  }

  public byte[] from() {
    return from;
  }

  /** Returns the first key after the span, or null if it has no end. */
  public byte[] to() {
    return to;
  }

  /** Returns the end as a request writes it. */
  public byte[] rangeEnd() {
    return to == null ? FIRST_KEY.clone() : to;
  }

  public boolean isEmpty() {
    return compareEnds(to, from) <= 0;
  }

  public boolean contains(byte[] key) {
    return Arrays.compareUnsigned(from, key) <= 0 && compareEnds(key, to) < 0;
  }

  public boolean covers(KeySpan other) {
    return Arrays.compareUnsigned(from, other.from) <= 0 && compareEnds(other.to, to) <= 0;
  }

  /** Returns the parts of sorted, disjoint spans that lie within this one. */
  public List<KeySpan> clip(List<KeySpan> spans) {
    int low = 0;
    int high = spans.size();
    while (low < high) {
      int middle = (low + high) >>> 1;
      if (compareEnds(spans.get(middle).to, from) <= 0) {
        low = middle + 1;
      } else {
        high = middle;
      }
    }
    List<KeySpan> parts = new ArrayList<>();
    for (int i = low; i < spans.size() && compareEnds(spans.get(i).from, to) < 0; i++) {
      KeySpan span = spans.get(i);
      parts.add(
          new KeySpan(
              Arrays.compareUnsigned(from, span.from) < 0 ? span.from : from,
              compareEnds(span.to, to) < 0 ? span.to : to));
    }
    return parts;
  }

  private static int compareEnds(byte[] left, byte[] right) {
    return left == null || right == null
        ? Boolean.compare(left == null, right == null)
        : Arrays.compareUnsigned(left, right);
  }
}
