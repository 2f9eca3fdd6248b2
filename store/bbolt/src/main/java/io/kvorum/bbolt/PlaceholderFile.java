package io.kvorum.bbolt;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;

/**
 * A file with a text, which bbolt refuses to open and {@link BoltReader} reads as empty.
 *
 * <p>bbolt takes the page size from the first meta page, and requires two whole pages. The reader
 * takes it from the newer meta page, which names smaller pages and a root without buckets.
 */
public final class PlaceholderFile {
  private static final int LARGE_PAGE = 4_096;
  private static final int SMALL_PAGE = 1_024;
  private static final int ROOT = 2;

  private PlaceholderFile() {}

  /** The text must end before the root page, so it may have 1,968 bytes. */
  public static byte[] withText(String text) {
    ByteBuffer file = ByteBuffer.allocate(LARGE_PAGE + SMALL_PAGE).order(ByteOrder.LITTLE_ENDIAN);
    file.put(new Meta(LARGE_PAGE, ROOT, ROOT + 1, 0).encode(0));
    file.put(new Meta(SMALL_PAGE, ROOT, ROOT + 1, 1).encode(1));
    file.put(Meta.BYTES, text.getBytes(StandardCharsets.UTF_8));
    Page.header(file.position(ROOT * SMALL_PAGE), ROOT, Page.LEAF, 0, 0);
    return file.array();
  }
}
