package io.kvorum.server.auth;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Function;

/**
 * An immutable sorted map. A changed copy shares all but O(log n) nodes with its original.
 *
 * <p>It is a treap: a search tree by key, and a heap by a random priority, which keeps it balanced.
 */
final class SortedTree<K, V> {
  private record Node<K, V>(K key, V value, int priority, Node<K, V> left, Node<K, V> right) {
    Node<K, V> over(Node<K, V> newLeft, Node<K, V> newRight) {
      return new Node<>(key, value, priority, newLeft, newRight);
    }
  }

  private final Comparator<? super K> order;
  private final Node<K, V> root;

  SortedTree(Comparator<? super K> order) {
    this(order, null);
  }

  private SortedTree(Comparator<? super K> order, Node<K, V> root) {
    this.order = order;
    this.root = root;
  }

  /** Returns the value of a key, or null. */
  V get(K key) {
    Node<K, V> node = ceiling(key);
    return node != null && order.compare(key, node.key) == 0 ? node.value : null;
  }

  boolean containsKey(K key) {
    return get(key) != null;
  }

  /** Returns the lowest key that is not below the given one, or null. */
  K ceilingKey(K key) {
    Node<K, V> node = ceiling(key);
    return node == null ? null : node.key;
  }

  private Node<K, V> ceiling(K key) {
    Node<K, V> found = null;
    for (Node<K, V> node = root; node != null; ) {
      int side = order.compare(key, node.key);
      if (side == 0) {
        return node;
      }
      found = side < 0 ? node : found;
      node = side < 0 ? node.left : node.right;
    }
    return found;
  }

  SortedTree<K, V> with(K key, V value) {
    Node<K, V> added = new Node<>(key, value, ThreadLocalRandom.current().nextInt(), null, null);
    return new SortedTree<>(order, join(join(below(root, key), added), above(root, key)));
  }

  SortedTree<K, V> without(K key) {
    return new SortedTree<>(order, join(below(root, key), above(root, key)));
  }

  private Node<K, V> below(Node<K, V> node, K key) {
    if (node == null) {
      return null;
    }
    boolean kept = order.compare(node.key, key) < 0;
    return kept ? node.over(node.left, below(node.right, key)) : below(node.left, key);
  }

  private Node<K, V> above(Node<K, V> node, K key) {
    if (node == null) {
      return null;
    }
    boolean kept = order.compare(node.key, key) > 0;
    return kept ? node.over(above(node.left, key), node.right) : above(node.right, key);
  }

  /** All keys of the first tree must be below those of the second. */
  private Node<K, V> join(Node<K, V> low, Node<K, V> high) {
    if (low == null || high == null) {
      return low == null ? high : low;
    }
    return low.priority > high.priority
        ? low.over(low.left, join(low.right, high))
        : high.over(join(low, high.left), high.right);
  }

  List<K> keys() {
    return collect(root, Node::key, new ArrayList<>());
  }

  List<V> values() {
    return collect(root, Node::value, new ArrayList<>());
  }

  private <T> List<T> collect(Node<K, V> node, Function<Node<K, V>, T> part, List<T> into) {
    if (node != null) {
      collect(node.left, part, into).add(part.apply(node));
      collect(node.right, part, into);
    }
    return into;
  }
}
