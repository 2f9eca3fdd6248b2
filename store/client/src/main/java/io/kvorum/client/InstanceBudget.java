package io.kvorum.client;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Bounds the memory of the instances that a reader holds, and decides which must go when it is used
 * up. Pure, and not thread-safe.
 *
 * <p>A reader does not know who has written a key, but write permissions cover prefixes. So the
 * keys form a binary radix tree, and the key that goes is found by taking the heavier branch at
 * each node. If the keys outside a prefix take less than half of the budget, none of them is ever
 * evicted, however many services and instances are invented below that prefix.
 */
public final class InstanceBudget {
  /** The most instances that fit into any budget. */
  public static final int INSTANCES_MAX = 100_000;

  /** A character is compared as an int, so that the end of a key differs from all characters. */
  private static final int CHAR_SHIFT = 5;

  private final long bytesMax;
  private Node root;

  /** A leaf has a key. Any other node has two children, whose keys first differ at its bit. */
  private static final class Node {
    private String key;
    private int bit;
    private Node zero;
    private Node one;
    private long bytes;

    Node toward(String wanted) {
      return isSet(wanted, bit) ? one : zero;
    }

    void become(Node other) {
      key = other.key;
      bit = other.bit;
      zero = other.zero;
      one = other.one;
      bytes = other.bytes;
    }
  }

  /** Creates an empty budget of so many bytes. */
  public InstanceBudget(long bytesMax) {
    this.bytesMax = Math.max(INSTANCES_MAX, bytesMax - bytesMax % INSTANCES_MAX);
  }

  private static int symbol(String key, int index) {
    return index < key.length() ? key.charAt(index) + 1 : 0;
  }

  private static boolean isSet(String key, int bit) {
    return symbol(key, bit >> CHAR_SHIFT) << (bit % Integer.SIZE) < 0;
  }

  private Optional<Node> nearestLeaf(String key) {
    Node node = root;
    while (node != null && node.key == null) {
      node = node.toward(key);
    }
    return Optional.ofNullable(node);
  }

  /**
   * Adds or replaces an instance.
   *
   * @return the keys that the caller must drop, which may include this one
   */
  public List<String> put(String key, long bytes) {
    remove(key);
    Node leaf = new Node();
    leaf.key = key;
    leaf.bytes = Math.max(bytes, bytesMax / INSTANCES_MAX);
    nearestLeaf(key).ifPresentOrElse(near -> insert(leaf, near.key), () -> root = leaf);
    List<String> evicted = new ArrayList<>();
    while (usedBytes() > bytesMax) {
      Node node = root;
      while (node.key == null) {
        node = node.zero.bytes > node.one.bytes ? node.zero : node.one;
      }
      evicted.add(node.key);
      remove(node.key);
    }
    return evicted;
  }

  private void insert(Node leaf, String nearest) {
    int index = 0;
    while (symbol(leaf.key, index) == symbol(nearest, index)) {
      index++;
    }
    int bit =
        (index << CHAR_SHIFT)
            + Integer.numberOfLeadingZeros(symbol(leaf.key, index) ^ symbol(nearest, index));
    Node node = root;
    while (node.key == null && node.bit < bit) {
      node.bytes += leaf.bytes;
      node = node.toward(leaf.key);
    }
    Node moved = new Node();
    moved.become(node);
    node.key = null;
    node.bit = bit;
    node.zero = isSet(leaf.key, bit) ? moved : leaf;
    node.one = isSet(leaf.key, bit) ? leaf : moved;
    node.bytes += leaf.bytes;
  }

  /** Removes an instance, if it is there. */
  public void remove(String key) {
    Node leaf = nearestLeaf(key).filter(near -> near.key.equals(key)).orElse(null);
    if (leaf == null) {
      return;
    }
    Node parent = null;
    for (Node node = root; node.key == null; node = node.toward(key)) {
      node.bytes -= leaf.bytes;
      parent = node;
    }
    if (parent == null) {
      root = null;
    } else {
      parent.become(isSet(key, parent.bit) ? parent.zero : parent.one);
    }
  }

  long usedBytes() {
    return root == null ? 0 : root.bytes;
  }

  boolean isHalfFree() {
    return usedBytes() <= bytesMax / 2;
  }

  void clear() {
    root = null;
  }
}
