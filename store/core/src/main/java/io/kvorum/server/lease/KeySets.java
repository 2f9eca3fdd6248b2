package io.kvorum.server.lease;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.TreeSet;

/**
 * Operations on the sorted keys of one lease, which are held in the smallest form that fits: null
 * for none, the key itself for one, an immutable array for a few, and a tree for many. A tree of
 * two keys would take more heap than the memory quota counts for the whole lease.
 *
 * <p>One thread changes a set and publishes the result. Any thread can read it.
 */
final class KeySets {
  static final int ARRAY_KEYS_MAX = 32;

  private static final Comparator<byte[]> ORDER = Arrays::compareUnsigned;
  private static final byte[][] NONE = {};

  /** The set is guarded by its own monitor. */
  private record Tree(TreeSet<byte[]> set) {}

  private KeySets() {}

  /** Returns the set with the key added. */
  static Object with(Object keys, byte[] key) {
    if (keys instanceof Tree(TreeSet<byte[]> set)) {
      synchronized (set) {
        set.add(key);
      }
      return keys;
    }
    byte[][] few = toArray(keys);
    int place = -Arrays.binarySearch(few, key, ORDER) - 1;
    if (place < 0) {
      return keys;
    }
    byte[][] more = Arrays.copyOf(few, few.length + 1);
    System.arraycopy(few, place, more, place + 1, few.length - place);
    more[place] = key;
    return fromArray(more);
  }

  /** Returns the set with the key removed. */
  static Object without(Object keys, byte[] key) {
    if (keys instanceof Tree(TreeSet<byte[]> set)) {
      synchronized (set) {
        set.remove(key);
        return set.size() > ARRAY_KEYS_MAX / 2 ? keys : set.toArray(NONE);
      }
    }
    byte[][] few = toArray(keys);
    int place = Arrays.binarySearch(few, key, ORDER);
    if (place < 0) {
      return keys;
    }
    byte[][] fewer = Arrays.copyOf(few, few.length - 1);
    System.arraycopy(few, place + 1, fewer, place, fewer.length - place);
    return fromArray(fewer);
  }

  static int size(Object keys) {
    if (keys instanceof Tree(TreeSet<byte[]> set)) {
      synchronized (set) {
        return set.size();
      }
    }
    return toArray(keys).length;
  }

  /** Returns a copy of the keys, in order. */
  static List<byte[]> toList(Object keys) {
    if (keys instanceof Tree(TreeSet<byte[]> set)) {
      synchronized (set) {
        return Collections.unmodifiableList(new ArrayList<>(set));
      }
    }
    return List.of(toArray(keys));
  }

  /** Returns the first key that is not less than {@code from}, or null. */
  static byte[] ceiling(Object keys, byte[] from) {
    if (keys instanceof Tree(TreeSet<byte[]> set)) {
      synchronized (set) {
        return set.ceiling(from);
      }
    }
    byte[][] few = toArray(keys);
    int found = Arrays.binarySearch(few, from, ORDER);
    int place = found >= 0 ? found : -found - 1;
    return place < few.length ? few[place] : null;
  }

  private static byte[][] toArray(Object keys) {
    if (keys instanceof byte[] only) {
      return new byte[][] {only};
    }
    return keys == null ? NONE : (byte[][]) keys;
  }

  private static Object fromArray(byte[][] keys) {
    if (keys.length > ARRAY_KEYS_MAX) {
      TreeSet<byte[]> set = new TreeSet<>(ORDER);
      set.addAll(Arrays.asList(keys));
      return new Tree(set);
    }
    if (keys.length > 1) {
      return keys;
    }
    return keys.length == 1 ? keys[0] : null;
  }
}
