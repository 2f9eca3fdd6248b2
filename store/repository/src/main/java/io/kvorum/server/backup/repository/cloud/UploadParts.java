package io.kvorum.server.backup.repository.cloud;

import io.kvorum.server.backup.repository.BackupException;
import io.kvorum.server.backup.repository.BackupException.Reason;
import io.kvorum.server.backup.repository.Content;
import java.io.IOException;
import java.io.InputStream;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.Base64;

/** Cuts content into parts. It hands out the last one only if the content has ended correctly. */
final class UploadParts implements AutoCloseable {
  /** Google needs a multiple of 256 KiB. */
  static final int PART_BYTES = 8 << 20;

  private final InputStream in;
  private final String uri;
  private final int partBytes;
  private long left;

  UploadParts(Content content, int partBytes, String uri) throws IOException {
    this.in = content.open();
    this.left = content.bytes();
    this.partBytes = partBytes;
    this.uri = uri;
  }

  boolean hasNext() {
    return left > 0;
  }

  /** Returns the next part, which is empty for empty content. */
  byte[] next() throws IOException {
    byte[] part = new byte[(int) Math.min(partBytes, left)];
    if (in.readNBytes(part, 0, part.length) < part.length) {
      throw new BackupException(Reason.FAILED, uri + ": the content is shorter than announced");
    }
    left -= part.length;
    // Reading the end makes a stream check what it has given.
    if (left == 0 && in.read() >= 0) {
      throw new BackupException(Reason.FAILED, uri + ": the content is longer than announced");
    }
    return part;
  }

  static MessageDigest md5() {
    try {
      return MessageDigest.getInstance("MD5");
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("MD5 is part of every runtime", e);
    }
  }

  static String contentMd5(byte[] bytes) {
    return Base64.getEncoder().encodeToString(md5().digest(bytes));
  }

  @Override
  public void close() throws IOException {
    in.close();
  }
}
