package io.kvorum.mvcc.index;

import java.util.Arrays;
import java.util.List;

/** An inner node: children and the least key that may stand in each (separators). Only its sums ever change. */
final class Inner extends Node {
  static final int FANOUT = 64;

  private final Node[] children;
  /** Separator i is above all keys of child i - 1 and not above any of child i; number 0 is not used. */
  private final byte[][] separators;

  /** Bytes that all separators share. */
  private final int shared;

  private final long[] heads;

  private Inner(Node[] children, byte[][] separators, int shared, long[] heads) {
    this.children = children;
    this.separators = separators;
    this.shared = shared;
    this.heads = heads;
    long live = 0;
    long liveBytes = 0;
    long storedBytes = 0;
    long newest = 0;
    for (Node child : children) {
      live += child.live();
      liveBytes += child.liveBytes();
      storedBytes += child.storedBytes();
      newest = Math.max(newest, child.newest());
    }
    add(live, liveBytes, storedBytes, newest);
  }

  /**
   * Makes a node.
   *
   * @param separators as many as children; the first is ignored
   */
  static Inner of(List<Node> children, List<byte[]> separators) {
    int n = children.size();
    byte[][] keys = new byte[n][];
    long[] heads = new long[n];
    for (int i = 1; i < n; i++) {
      keys[i] = separators.get(i);
    }
    int shared = n < 3 ? n < 2 ? 0 : keys[1].length : Bytes.commonPrefix(keys[1], keys[n - 1]);
    for (int i = 1; i < n; i++) {
      heads[i] = Bytes.head(keys[i], shared);
    }
    return new Inner(children.toArray(new Node[0]), keys, shared, heads);
  }

  int size() {
    return children.length;
  }

  Node child(int i) {
    return children[i];
  }

  byte[] separator(int i) {
    return separators[i];
  }

  /** The only child in which a key can be. */
  int childFor(byte[] key) {
    int n = children.length;
    if (n == 1) {
      return 0;
    }
    int order = Arrays.compareUnsigned(key, 0, Math.min(key.length, shared), separators[1], 0, shared);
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
        byte[] separator = separators[middle];
        c = Arrays.compareUnsigned(separator, shared, separator.length, key, shared, key.length);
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
    return new Inner(nextChildren, separators, shared, heads);
  }

  /** A copy in which one child became two. */
  Inner withSplit(int i, Node left, byte[] separator, Node right) {
    int n = children.length;
    Node[] nextChildren = new Node[n + 1];
    byte[][] nextSeparators = new byte[n + 1][];
    System.arraycopy(children, 0, nextChildren, 0, i);
    System.arraycopy(separators, 0, nextSeparators, 0, i + 1);
    nextChildren[i] = left;
    nextChildren[i + 1] = right;
    nextSeparators[i + 1] = separator;
    System.arraycopy(children, i + 1, nextChildren, i + 2, n - i - 1);
    System.arraycopy(separators, i + 1, nextSeparators, i + 2, n - i - 1);
    return of(List.of(nextChildren), Arrays.asList(nextSeparators));
  }

  /** The children from one position to another as a node of their own. */
  Inner part(int from, int to) {
    return of(Arrays.asList(children).subList(from, to), Arrays.asList(separators).subList(from, to));
  }
}
