package io.kvorum.mvcc.index;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.TreeSet;

/**
 * Holds the entries of all leaves of an index in a few large arrays, the slabs. A garbage collector
 * has nothing to trace in them, and a write changes them in place.
 *
 * <p>A leaf owns a chain of blocks. Each block begins with the number of the next one, and the last
 * one with the complement of its owner's number. When a slab's worth of blocks is free, the highest
 * blocks move into the holes and the empty slabs are dropped, so the heap shrinks with the index.
 *
 * <p>Only the index's writer changes anything here. The monitor of a leaf guards its chain.
 */
final class Blocks {
  private static final int BLOCK_BYTES = 256;
  private static final int PAYLOAD_BYTES = BLOCK_BYTES - Integer.BYTES;

  /**
   * The native executable never moves an array of 128 KiB or more. With its header, a slab stays
   * below 256 KiB, so that slabs fill the regions of G1.
   */
  private static final int SLAB_BLOCKS = 1_023;

  private static final VarHandle LINK =
      MethodHandles.byteArrayViewVarHandle(int[].class, ByteOrder.nativeOrder());

  private final List<StoredLeaf> owners = new ArrayList<>();
  private final BitSet ownerNumbers = new BitSet();
  private final TreeSet<Integer> holes = new TreeSet<>();
  private volatile byte[][] slabs = new byte[0][];

  /** The blocks below this number are in a chain or among the holes. */
  private int end;

  /** All owners' numbers below this one are in use. */
  private int usedBelow;

  /** Returns the first block of a new chain. */
  int create(StoredLeaf owner) {
    int number = ownerNumbers.nextClearBit(usedBelow);
    ownerNumbers.set(number);
    usedBelow = number + 1;
    if (number == owners.size()) {
      owners.add(owner);
    } else {
      owners.set(number, owner);
    }
    return allocate(~number);
  }

  byte[] read(int first, int length) {
    byte[] content = new byte[length];
    for (int at = 0, block = first; at < length; at += PAYLOAD_BYTES, block = next(block)) {
      int bytes = Math.min(PAYLOAD_BYTES, length - at);
      System.arraycopy(slab(block), offset(block) + Integer.BYTES, content, at, bytes);
    }
    return content;
  }

  /** Replaces the content of a chain, which grows or shrinks to fit. */
  void write(int first, byte[] content) {
    int block = first;
    for (int at = 0; at < content.length; at += PAYLOAD_BYTES) {
      if (at > 0) {
        if (next(block) < 0) {
          link(block, allocate(next(block)));
        }
        block = next(block);
      }
      int bytes = Math.min(PAYLOAD_BYTES, content.length - at);
      System.arraycopy(content, at, slab(block), offset(block) + Integer.BYTES, bytes);
    }
    link(block, free(next(block)));
    shrink();
  }

  void delete(int first) {
    int number = ~free(first);
    owners.set(number, null);
    ownerNumbers.clear(number);
    usedBelow = Math.min(usedBelow, number);
    shrink();
  }

  /** Returns the heap that a chain with content of this length takes. */
  static long heapBytes(int length) {
    return (long) Math.max(1, Math.ceilDiv(length, PAYLOAD_BYTES)) * BLOCK_BYTES;
  }

  private int allocate(int next) {
    int block = holes.isEmpty() ? end++ : holes.removeFirst();
    if (block / SLAB_BLOCKS == slabs.length) {
      byte[][] more = Arrays.copyOf(slabs, slabs.length + 1);
      more[slabs.length] = new byte[SLAB_BLOCKS * BLOCK_BYTES];
      slabs = more;
    }
    link(block, next);
    return block;
  }

  /** Frees the rest of a chain, and returns the link that ended it. */
  private int free(int from) {
    int block = from;
    for (; block >= 0; block = next(block)) {
      holes.add(block);
    }
    return block;
  }

  private void shrink() {
    if (holes.size() < SLAB_BLOCKS) {
      return;
    }
    while (!holes.isEmpty()) {
      if (!holes.remove(--end)) {
        move(end, holes.removeFirst());
      }
    }
    slabs = Arrays.copyOf(slabs, Math.ceilDiv(end, SLAB_BLOCKS));
  }

  private void move(int from, int to) {
    int last = from;
    while (next(last) >= 0) {
      last = next(last);
    }
    StoredLeaf owner = owners.get(~next(last));
    synchronized (owner) {
      System.arraycopy(slab(from), offset(from), slab(to), offset(to), BLOCK_BYTES);
      if (owner.firstBlock == from) {
        owner.firstBlock = to;
        return;
      }
      int before = owner.firstBlock;
      while (next(before) != from) {
        before = next(before);
      }
      link(before, to);
    }
  }

  private int next(int block) {
    return (int) LINK.get(slab(block), offset(block));
  }

  private void link(int block, int next) {
    LINK.set(slab(block), offset(block), next);
  }

  private byte[] slab(int block) {
    return slabs[block / SLAB_BLOCKS];
  }

  private static int offset(int block) {
    return block % SLAB_BLOCKS * BLOCK_BYTES;
  }
}
