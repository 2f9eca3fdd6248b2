package io.kvorum.mvcc.index;

/**
 * A leaf in the tree. Its entries are in {@link Blocks}, and everybody works on a short-lived
 * {@link Leaf} that is copied from there. The writer stores the changed copy over the old entries,
 * so a write leaves nothing behind for the old generation.
 *
 * <p>The monitor is held only to copy one leaf, or by the writer to move a slab's worth of blocks.
 */
final class StoredLeaf extends Node {
  /** This object, the header of its prefix, its separator and its share of the nodes above. */
  private static final int OVERHEAD_BYTES = 160;

  /** Only very long keys make more, and readers share those entries instead of copying them. */
  private static final int COPIED_BYTES_MAX = 2 * Leaf.MAX_BYTES;

  private final Blocks blocks;

  /** How often the index had been pruned when this leaf was created. */
  private final int generation;

  /** Only {@link Blocks} changes it. It is void once the leaf is retired. */
  int firstBlock;

  private byte[] prefix;

  /** Null while the entries are in the blocks. */
  private byte[] entries;

  private History[] spill;
  private int length;
  private int size;
  private boolean plain;

  StoredLeaf(Blocks blocks, int generation, Leaf content) {
    this.blocks = blocks;
    this.generation = generation;
    this.firstBlock = blocks.create(this);
    write(content);
  }

  synchronized Leaf read() {
    return new Leaf(
        prefix,
        size,
        entries != null ? entries : blocks.read(firstBlock, length),
        spill == null ? null : spill.clone(),
        new Leaf.Sums((int) live(), liveBytes(), storedBytes()),
        newest(),
        plain);
  }

  /** Replaces the content by one that only adds newer revisions to it. */
  synchronized void write(Leaf content) {
    length = content.bytes();
    entries = length > COPIED_BYTES_MAX ? content.data() : null;
    blocks.write(firstBlock, entries == null ? content.data() : Bytes.EMPTY);
    prefix = content.prefix();
    size = content.size();
    plain = content.plain();
    spill = content.spill(spill);
    add(
        content.live() - live(),
        content.liveBytes() - liveBytes(),
        content.storedBytes() - storedBytes(),
        content.newest());
  }

  /**
   * Frees the blocks of a leaf that has left the writer's tree. Older views may still read it, so
   * its entries move to an array that the garbage collector frees with the last of those views.
   */
  synchronized void retire() {
    if (entries == null) {
      entries = blocks.read(firstBlock, length);
    }
    blocks.delete(firstBlock);
  }

  /** Estimates the heap of this leaf with its spilled revisions. */
  synchronized long heapBytes() {
    long bytes = OVERHEAD_BYTES + prefix.length + Blocks.heapBytes(length);
    for (int i = 0; spill != null && i < size; i++) {
      bytes += spill[i] == null ? 0 : spill[i].heapBytes();
    }
    return bytes;
  }

  // Only the writer may call the following methods.

  int generation() {
    return generation;
  }

  int size() {
    return size;
  }

  int bytes() {
    return length;
  }

  /** Whether each key has exactly one revision, a put, so that nothing can be compacted. */
  boolean plain() {
    return plain;
  }
}
