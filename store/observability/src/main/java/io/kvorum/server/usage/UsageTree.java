package io.kvorum.server.usage;

import com.google.protobuf.ByteString;
import io.kvorum.mvcc.KeySizes;
import io.kvorum.mvcc.KeySpan;
import io.kvorum.mvcc.RangeSize;
import io.kvorum.protocol.v1.UsageNode;
import io.kvorum.protocol.v1.UsageResponse;
import io.kvorum.server.quota.Sizes;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;

/**
 * Builds the response to one usage request, level by level, so that the upper levels are complete
 * when the response reaches its limits. A level takes at most one pass over the keys.
 */
final class UsageTree {
  static final int NODES_MAX = 10_000;
  static final int NAME_BYTES_MAX = 2 << 20;

  private final KeySizes sizes;
  private final List<KeySpan> readable;
  private final UsageQuery query;
  private int nodesLeft = NODES_MAX - 1;
  private long nameBytesLeft = NAME_BYTES_MAX;
  private boolean truncated;

  private static final class Node {
    final UsageNode.Builder message = UsageNode.newBuilder();
    final List<Node> children = new ArrayList<>();
    final int level;

    Node(ByteString name, boolean isKey, RangeSize size, int level) {
      this.level = level;
      message.setName(name).setIsKey(isKey).setUsage(Sizes.message(size));
    }

    UsageNode build() {
      children.forEach(child -> message.addChildren(child.build()));
      return message.build();
    }
  }

  private UsageTree(KeySizes sizes, List<KeySpan> readable, UsageQuery query) {
    this.sizes = sizes;
    this.readable = readable;
    this.query = query;
  }

  /**
   * Returns the response without its header.
   *
   * @param readable the keys that the caller may read, sorted and disjoint
   */
  static UsageResponse.Builder of(KeySizes sizes, List<KeySpan> readable, UsageQuery query) {
    return new UsageTree(sizes, readable, query).build();
  }

  private UsageResponse.Builder build() {
    KeySpan prefix = KeySpan.ofPrefix(query.prefix().toByteArray());
    List<KeySpan> visible = prefix.clip(readable);
    RangeSize total = RangeSize.EMPTY;
    for (KeySpan span : visible) {
      total = total.plus(sizes.of(span.from(), span.to()));
    }
    Node root = new Node(query.prefix(), false, total, 0);
    Queue<Node> open = new ArrayDeque<>();
    expand(root, ChildWalk.after(query).map(rest -> rest.clip(visible)).orElse(List.of()), open);
    while (!open.isEmpty()) {
      Node node = open.remove();
      expand(node, KeySpan.ofPrefix(node.message.getName().toByteArray()).clip(readable), open);
    }
    return UsageResponse.newBuilder()
        .setRoot(root.build())
        .setRestricted(visible.stream().noneMatch(span -> span.covers(prefix)))
        .setTruncated(truncated);
  }

  private void expand(Node node, List<KeySpan> spans, Queue<Node> open) {
    ChildWalk walk = new ChildWalk(sizes, node.message.getName().size(), query);
    RangeSize omitted = RangeSize.EMPTY;
    for (ChildWalk.Child child : walk.first(spans)) {
      ByteString name = child.name();
      if (nodesLeft == 0 || name.size() > nameBytesLeft) {
        truncated = true;
        break;
      }
      nodesLeft--;
      nameBytesLeft -= name.size();
      omitted = omitted.minus(child.size());
      Node listed = new Node(name, child.isKey(), child.size(), node.level + 1);
      node.children.add(listed);
      if (!child.isKey() && listed.level < query.depth()) {
        open.add(listed);
      }
    }
    if (walk.count() > node.children.size()) {
      node.message
          .setOmittedChildren(walk.count() - node.children.size())
          .setOmitted(Sizes.message(omitted.plus(walk.total())));
    }
  }
}
