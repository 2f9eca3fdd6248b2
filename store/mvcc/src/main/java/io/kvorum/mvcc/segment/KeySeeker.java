package io.kvorum.mvcc.segment;

import java.util.Arrays;

/** Finds keys in a side file, in ascending order, without reading all the keys between them. */
final class KeySeeker {
  private final SideFile file;
  private final long[] samples;
  private KeyCursor cursor;
  private boolean more;

  /** The first sample that may lie beyond the cursor. */
  private int nextSample;

  KeySeeker(SideFile file) {
    this.file = file;
    this.samples = file.keySamples();
    this.cursor = file.keys();
    this.more = cursor.next();
  }

  /**
   * Returns a cursor positioned at the key, or null if the file does not have it.
   *
   * @param key not below the key of the previous call
   */
  KeyCursor seek(byte[] key) {
    if (!more) {
      return null;
    }
    int order = Arrays.compareUnsigned(cursor.key(), key);
    if (order < 0) {
      skipTowards(key);
      while (more && (order = Arrays.compareUnsigned(cursor.key(), key)) < 0) {
        more = cursor.next();
      }
    }
    return more && order == 0 ? cursor : null;
  }

  /** Moves to the last sample at or below the key, unless the cursor is past that sample. */
  private void skipTowards(byte[] key) {
    int high = samples.length - 1;
    int probe = nextSample;
    while (nextSample <= high) {
      KeyCursor sample = file.keysFrom(samples[probe]);
      sample.next();
      if (Arrays.compareUnsigned(sample.key(), key) <= 0) {
        cursor = sample;
        nextSample = probe + 1;
      } else {
        high = probe - 1;
      }
      probe = (nextSample + high) >>> 1;
    }
  }
}
