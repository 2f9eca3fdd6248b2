package io.kvorum.mvcc.index;

import java.util.Arrays;

/**
 * A leaf in the tree. Its prefix and entries are in one of the {@link Slots}. Readers work on a
 * short-lived {@link Leaf} that is copied from there. The writer changes the slot in place, so a
 * write leaves nothing behind for the old generation.
 *
 * <p>The lock is held only to copy or change one leaf, or by the writer to move a page of them.
 */
final class StoredLeaf extends Node {
  /** This object, and its share of its page and of the nodes above, without its separator. */
  private static final int OVERHEAD_BYTES = 128;

  /** The objects around the bytes of a leaf without a slot. */
  private static final int UNSTORED_BYTES = 128;

  private static final int CACHE_LINE_BYTES = 64;

  private final Slots slots;
  private final int lock;

  /** How often the index had been pruned when this leaf was created. */
  private final int generation;

  /** The content of a leaf without a slot, which is retired or has very long keys. */
  private Leaf unstored = Leaf.EMPTY;

  private int page;
  private int slot;
  private int offset;
  private int prefixBytes;
  private int entryBytes;
  private History[] spill;
  private int size;
  private boolean plain;

  /** It only keeps the compiler from dropping the reads of {@link #peek}. */
  @SuppressWarnings("UnusedVariable")
  private byte prefetched;

  StoredLeaf(Slots slots, int generation, Leaf content) {
    this.slots = slots;
    this.lock = slots.nextLock();
    this.generation = generation;
    write(content);
  }

  Leaf read() {
    synchronized (slots.lock(lock)) {
      if (unstored != null) {
        return unstored;
      }
      byte[] copy = Arrays.copyOfRange(slots.slab(page), offset + prefixBytes, end());
      return leaf(copy, 0, spill == null ? null : spill.clone());
    }
  }

  @Override
  long keys() {
    return size;
  }

  /** Estimates the heap of this leaf with its spilled revisions. */
  long heapBytes() {
    synchronized (slots.lock(lock)) {
      int length = prefixBytes + entryBytes;
      long slotBytes =
          length > Slots.SLOT_BYTES_MAX
              ? UNSTORED_BYTES + Integer.BYTES * size + length
              : Slots.slotBytes(length);
      long bytes = OVERHEAD_BYTES + slotBytes + (spill == null ? 0 : Integer.BYTES * size);
      for (int i = 0; spill != null && i < size; i++) {
        bytes += spill[i] == null ? 0 : spill[i].heapBytes();
      }
      return bytes;
    }
  }

  // Only the writer may call the following methods.

  /** Returns the content without a copy. It is void after any change of the index. */
  Leaf peek() {
    if (unstored != null) {
      return unstored;
    }
    byte[] slab = slots.slab(page);
    // These cache misses overlap. Those of the walk from one entry to the next would not.
    for (int at = offset; at < end(); at += CACHE_LINE_BYTES) {
      prefetched ^= slab[at];
    }
    return leaf(slab, offset + prefixBytes, spill);
  }

  private Leaf leaf(byte[] data, int start, History[] spilled) {
    byte[] prefix = Arrays.copyOfRange(slots.slab(page), offset, offset + prefixBytes);
    Leaf.Sums sums = new Leaf.Sums((int) live(), liveBytes(), storedBytes(), newest(), plain);
    return new Leaf(prefix, size, data, start, spilled, sums);
  }

  /** Applies an edit of what {@link #peek} has returned. It may only add newer revisions. */
  @SuppressWarnings("ReferenceEquality") // The same array means the same prefix.
  void apply(Leaf present, Leaf.Edit edit) {
    synchronized (slots.lock(lock)) {
      if (edit.prefix() != present.prefix() || !fits(prefixBytes + entryBytes + edit.growth())) {
        write(present.with(edit));
        return;
      }
      byte[] slab = slots.slab(page);
      System.arraycopy(slab, edit.to(), slab, edit.to() + edit.growth(), end() - edit.to());
      System.arraycopy(edit.bytes(), 0, slab, edit.from(), edit.bytes().length);
      entryBytes += edit.growth();
      describe(edit.size(), edit.spill(), edit.sums());
    }
  }

  private boolean fits(int length) {
    return unstored == null
        && length <= Slots.SLOT_BYTES_MAX
        && Slots.slotBytes(length) == Slots.slotBytes(prefixBytes + entryBytes);
  }

  /** The content must be a copy, because slots move here. */
  private void write(Leaf content) {
    int length = content.prefix().length + content.bytes();
    if (!fits(length)) {
      leaveSlot(content);
      if (length <= Slots.SLOT_BYTES_MAX) {
        slots.allocate(this, length);
        unstored = null;
      }
    }
    prefixBytes = content.prefix().length;
    entryBytes = content.bytes();
    if (unstored == null) {
      byte[] slab = slots.slab(page);
      System.arraycopy(content.prefix(), 0, slab, offset, prefixBytes);
      System.arraycopy(content.data(), 0, slab, offset + prefixBytes, entryBytes);
    }
    describe(content.size(), content.spill(), content.sums());
  }

  @SuppressWarnings("ReferenceEquality") // Only another array, or null, replaces this leaf's.
  private void describe(int newSize, History[] spilled, Leaf.Sums sums) {
    if (spilled != null && spill != null && newSize == size) {
      // A new array would be garbage in the old generation after the next write.
      System.arraycopy(spilled, 0, spill, 0, size);
    } else if (spilled != spill) {
      spill = spilled == null ? null : spilled.clone();
    }
    size = newSize;
    plain = sums.plain();
    add(
        sums.live() - live(),
        sums.liveBytes() - liveBytes(),
        sums.storedBytes() - storedBytes(),
        sums.newest());
  }

  /**
   * Frees the slot of a leaf that has left the writer's tree. Older views may still read it, so its
   * content moves to a copy that the garbage collector frees with the last of those views.
   */
  void retire() {
    synchronized (slots.lock(lock)) {
      leaveSlot(read());
    }
  }

  private void leaveSlot(Leaf content) {
    if (unstored == null) {
      slots.free(page, slot);
    }
    unstored = content;
  }

  /** Takes its content along, if it has a slot. */
  void moveTo(int newPage, int newSlot, int newOffset) {
    synchronized (slots.lock(lock)) {
      if (unstored == null) {
        System.arraycopy(slots.slab(page), offset, slots.slab(newPage), newOffset, end() - offset);
      }
      page = newPage;
      slot = newSlot;
      offset = newOffset;
    }
  }

  private int end() {
    return offset + prefixBytes + entryBytes;
  }

  int generation() {
    return generation;
  }

  int size() {
    return size;
  }

  /** Whether each key has exactly one revision, a put, so that nothing can be compacted. */
  boolean plain() {
    return plain;
  }
}
