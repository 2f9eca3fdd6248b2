package io.kvorum.client;

import io.grpc.Status;
import io.kvorum.protocol.etcdserverpb.RangeResponse;

/**
 * Chooses how many keys to request next, so that a range with pairs of any size is read in
 * responses of bounded size. Pure, and not thread-safe.
 */
public final class PageSize {
  private static final int BYTES_WANTED = 1 << 20;
  private static final int BYTES_MAX = 8 << 20;

  /** A cluster can be configured to accept far larger requests than the usual 1.5 MiB. */
  private static final int SINGLE_PAIR_BYTES_MAX = 64 << 20;

  /** Four pairs of the usual maximum size fit into a page, and an instance has up to three keys. */
  private static final int FEW_KEYS = 4;

  private static final int FIRST_KEYS = 16;
  private static final int STEP = 4;

  private final int keysMax;
  private int keys;

  private PageSize(int keys, int keysMax) {
    this.keysMax = keysMax;
    this.keys = keys;
  }

  /** Starts with few keys, because even a rejected response costs the member time and memory. */
  public static PageSize growingTo(int keysMax) {
    return new PageSize(Math.min(FIRST_KEYS, keysMax), keysMax);
  }

  /** Starts with all keys, for a caller that reads only one page. */
  public static PageSize upTo(int keysMax) {
    return new PageSize(keysMax, keysMax);
  }

  /** Returns the limit of the next request. */
  public int keys() {
    return keys;
  }

  /** Returns the size above which the caller must reject the next response. */
  public int bytesMax() {
    return keys == 1 ? SINGLE_PAIR_BYTES_MAX : BYTES_MAX;
  }

  /**
   * Returns whether a failed request should be repeated with the now smaller number of keys. The
   * client and the server use the same code for a response that is too large for them.
   */
  public boolean shrink(Status failure) {
    if (keys == 1 || failure.getCode() != Status.Code.RESOURCE_EXHAUSTED) {
      return false;
    }
    keys = keys > FEW_KEYS ? Math.max(FEW_KEYS, keys / STEP) : 1;
    return true;
  }

  /** Returns whether a page that has timed out should be repeated once, with very few keys. */
  boolean shrinkAfterTimeout() {
    boolean many = keys > FEW_KEYS;
    keys = Math.min(keys, FEW_KEYS);
    return many;
  }

  /** Adapts the number of keys to the size of the pairs that have arrived. */
  public void received(RangeResponse page) {
    long fitting = (long) BYTES_WANTED * page.getKvsCount() / Math.max(1, page.getSerializedSize());
    keys = (int) Math.min(Math.min(keysMax, (long) keys * STEP), Math.max(FEW_KEYS, fitting));
  }
}
