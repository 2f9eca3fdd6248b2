package io.kvorum.mvcc.index;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;

/**
 * Holds the content of all leaves of an index in a few large arrays, the slabs. A garbage collector
 * has nothing to trace in them, and a write changes them in place.
 *
 * <p>A slab has 16 pages, and a page has slots of one size. A leaf owns one slot. No holes remain:
 * the last slot of that size moves into a freed slot, and the last page into a freed page. The heap
 * therefore shrinks with the index.
 *
 * <p>A leaf knows its lock and its page only by their numbers, because each reference would cost a
 * garbage collection one cache miss. Readers call only {@link #lock} and {@link #slab}.
 */
final class Slots {
  /**
   * The native executable never moves an array of 128 KiB or more. With its header, a slab stays
   * below 256 KiB, so that slabs fill the regions of G1.
   */
  static final int PAGE_BYTES = 16_368;

  /** A longer leaf has its own arrays, because it could leave half of a page empty. */
  static final int SLOT_BYTES_MAX = PAGE_BYTES / 2;

  private static final int SLAB_PAGES = 16;
  private static final int PAGE_SLOTS_MAX = 64;

  /** The native executable would add an object to each leaf whose own monitor is used. */
  private static final int LOCKS = 256;

  private final List<Object> locks = Stream.generate(Object::new).limit(LOCKS).toList();
  private final List<Page> pages = new ArrayList<>();

  /** For each number of slots, the one page that has free ones, or null. */
  private final Page[] partial = new Page[PAGE_SLOTS_MAX + 1];

  private volatile byte[][] slabs = new byte[0][];
  private int nextLock;

  /** The first slots of a page are in use. */
  private static final class Page {
    private final StoredLeaf[] owners;
    private int used;
    private int number;

    private Page(int slots, int number) {
      this.owners = new StoredLeaf[slots];
      this.number = number;
    }
  }

  /** Returns the size of the slot for content of this length, which must fit the largest slot. */
  static int slotBytes(int length) {
    int slots = Math.min(PAGE_SLOTS_MAX, PAGE_BYTES / Math.max(1, length));
    // Four significant bits leave at most an eighth of a small slot empty, with few sizes.
    return PAGE_BYTES / (slots & -Math.max(1, Integer.highestOneBit(slots) / 8));
  }

  /** Returns the number of the lock for a new leaf. */
  int nextLock() {
    nextLock = (nextLock + 1) % LOCKS;
    return nextLock;
  }

  Object lock(int number) {
    return locks.get(number);
  }

  byte[] slab(int page) {
    return slabs[page / SLAB_PAGES];
  }

  /** Gives a leaf without content a slot. */
  void allocate(StoredLeaf owner, int length) {
    int slots = PAGE_BYTES / slotBytes(length);
    Page page = partial[slots];
    if (page == null) {
      page = new Page(slots, pages.size());
      pages.add(page);
      if (page.number / SLAB_PAGES == slabs.length) {
        byte[][] more = Arrays.copyOf(slabs, slabs.length + 1);
        more[slabs.length] = new byte[SLAB_PAGES * PAGE_BYTES];
        slabs = more;
      }
    }
    place(owner, page, page.used++);
    partial[slots] = page.used == slots ? null : page;
  }

  void free(int pageNumber, int slot) {
    Page page = pages.get(pageNumber);
    int slots = page.owners.length;
    Page source = partial[slots] == null ? page : partial[slots];
    int last = --source.used;
    if (source != page || last != slot) {
      place(source.owners[last], page, slot);
    }
    source.owners[last] = null;
    partial[slots] = last == 0 ? null : source;
    if (last == 0) {
      free(source);
    }
  }

  private void free(Page empty) {
    Page last = pages.removeLast();
    if (last != empty) {
      last.number = empty.number;
      pages.set(last.number, last);
      for (int slot = 0; slot < last.used; slot++) {
        place(last.owners[slot], last, slot);
      }
    }
    // The margin keeps an index of steady size from allocating and dropping one slab again and
    // again.
    if (pages.size() + SLAB_PAGES + 2 <= slabs.length * SLAB_PAGES) {
      slabs = Arrays.copyOf(slabs, slabs.length - 1);
    }
  }

  private void place(StoredLeaf owner, Page page, int slot) {
    page.owners[slot] = owner;
    int offset = page.number % SLAB_PAGES * PAGE_BYTES + slot * (PAGE_BYTES / page.owners.length);
    owner.moveTo(page.number, slot, offset);
  }
}
