package io.kvorum.mvcc.index;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/** An inner node: children and the least key that may stand in each (separators). Only its sums ever change. */
final class Inner extends Node {
  static final int FANOUT = 64;

  /** Each split copies the joined separators, so longer ones stay apart. */
  private static final int JOINED_BYTES_MAX = 256;

  private final Node[] children;
  /** The separators, one after the other, so that they are no objects. Separator i is above all keys of child i - 1 and not above any of child i; number 0 is empty. */
  private final byte[] separators;

  /** Where each separator ends. */
  private final int[] ends;

  /** The separators that are too long to be joined, at their numbers; null if there are none. */
  private final byte[][] apart;

  /** Bytes that all separators share. */
  private final int shared;

  private final long[] heads;

  /** The length of all separators in the subtree. */
  private final long separatorBytes;

  private volatile long keys;

  private Inner(Node[] children, byte[] separators, int[] ends, byte[][] apart, int shared, long[] heads) {
    this.children = children;
    this.separators = separators;
    this.ends = ends;
    this.apart = apart;
    this.shared = shared;
    this.heads = heads;
    long allSeparators = separators.length;
    for (int i = 0; apart != null && i < apart.length; i++) {
      allSeparators += apart[i] == null ? 0 : apart[i].length;
    }
    long all = 0;
    long live = 0;
    long liveBytes = 0;
    long storedBytes = 0;
    long newest = 0;
    for (Node child : children) {
      allSeparators += child.separatorBytes();
      all += child.keys();
      live += child.live();
      liveBytes += child.liveBytes();
      storedBytes += child.storedBytes();
      newest = Math.max(newest, child.newest());
    }
    separatorBytes = allSeparators;
    keys = all;
    add(live, liveBytes, storedBytes, newest);
  }

  /**
   * Makes a node.
   *
   * @param separators as many as children; the first is ignored
   */
  static Inner of(List<Node> children, List<byte[]> separators) {
    int n = children.size();
    int[] ends = new int[n];
    byte[][] apart = null;
    for (int i = 1; i < n; i++) {
      ends[i] = ends[i - 1];
      if (separators.get(i).length <= JOINED_BYTES_MAX) {
        ends[i] += separators.get(i).length;
      } else {
        apart = apart == null ? new byte[n][] : apart;
        apart[i] = separators.get(i);
      }
    }
    int shared = n < 2 ? 0 : Bytes.commonPrefix(separators.get(1), separators.get(n - 1));
    byte[] joined = new byte[ends[n - 1]];
    long[] heads = new long[n];
    for (int i = 1; i < n; i++) {
      System.arraycopy(separators.get(i), 0, joined, ends[i - 1], ends[i] - ends[i - 1]);
      heads[i] = Bytes.head(separators.get(i), shared);
    }
    return new Inner(children.toArray(new Node[0]), joined, ends, apart, shared, heads);
  }

  int size() {
    return children.length;
  }

  @Override
  long keys() {
    return keys;
  }

  @Override
  long separatorBytes() {
    return separatorBytes;
  }

  /** Counts a key that a leaf below has gained in place. Only the writer calls it. */
  void keyAdded() {
    keys = keys + 1;
  }

  Node child(int i) {
    return children[i];
  }

  byte[] separator(int i) {
    return isApart(i) ? apart[i] : Arrays.copyOfRange(separators, i == 0 ? 0 : ends[i - 1], ends[i]);
  }

  int separatorLength(int i) {
    return isApart(i) ? apart[i].length : ends[i] - ends[i - 1];
  }

  private boolean isApart(int i) {
    return apart != null && apart[i] != null;
  }

  /** Compares a key with a separator, from one offset to another or to their ends. */
  private int compare(byte[] key, int i, int from, int to) {
    byte[] data = isApart(i) ? apart[i] : separators;
    int start = isApart(i) ? 0 : ends[i - 1];
    int length = isApart(i) ? data.length : ends[i] - start;
    return Arrays.compareUnsigned(key, from, Math.min(key.length, to), data, start + from, start + Math.min(length, to));
  }

  /** The only child in which a key can be. */
  int childFor(byte[] key) {
    int n = children.length;
    if (n == 1) {
      return 0;
    }
    int order = compare(key, 1, 0, shared);
    if (order != 0) {
      return order < 0 ? 0 : n - 1;
    }
    long head = Bytes.head(key, shared);
    int low = 1;
    int high = n - 1;
    while (low <= high) {
      int middle = (low + high) >>> 1;
      int c = Long.compareUnsigned(heads[middle], head);
      if (c == 0) {
        c = -compare(key, middle, shared, Integer.MAX_VALUE);
      }
      if (c <= 0) {
        low = middle + 1;
      } else {
        high = middle - 1;
      }
    }
    return low - 1;
  }

  /** A copy in which one child is replaced. */
  Inner withChild(int i, Node child) {
    Node[] nextChildren = children.clone();
    nextChildren[i] = child;
    return new Inner(nextChildren, separators, ends, apart, shared, heads);
  }

  /** A copy in which one child became two. */
  Inner withSplit(int i, Node left, byte[] separator, Node right) {
    List<Node> nextChildren = new ArrayList<>(Arrays.asList(children));
    nextChildren.set(i, left);
    nextChildren.add(i + 1, right);
    List<byte[]> nextSeparators = separators(0, children.length);
    nextSeparators.add(i + 1, separator);
    return of(nextChildren, nextSeparators);
  }

  private List<byte[]> separators(int from, int to) {
    List<byte[]> all = new ArrayList<>(to - from + 1);
    for (int i = from; i < to; i++) {
      all.add(separator(i));
    }
    return all;
  }

  /** The children from one position to another as a node of their own. */
  Inner part(int from, int to) {
    return of(Arrays.asList(children).subList(from, to), separators(from, to));
  }
}
