package io.kvorum.server.backup;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.regex.Pattern;

/** What a file is, judged by its first bytes and not by its name. */
enum InputKind {
  /** bbolt's magic number follows the header of the first page. */
  SNAPSHOT(16, "edda0ced"),
  GZIP(0, "1f8b08"),
  ZIP(0, "504b0304"),
  ZSTD(0, "28b52ffd"),
  XZ(0, "fd377a585a00"),
  BZIP2(0, "425a68"),
  LZ4(0, "04224d18"),
  TAR(257, "7573746172"),
  EMPTY(0, ""),
  /** An HTML or XML page. */
  MARKUP(0, ""),
  UNKNOWN(0, "");

  static final int HEAD_BYTES = 512;
  private static final Pattern TAG = Pattern.compile("\\A\\x{feff}?\\s*<[?!A-Za-z]");

  private final int offset;
  private final String magic;

  InputKind(int offset, String magic) {
    this.offset = offset;
    this.magic = magic;
  }

  /** A pipe or a device is unknown, because reading it would consume it. */
  static InputKind of(Path file) throws IOException {
    if (!Files.isRegularFile(file)) {
      return UNKNOWN;
    }
    try (InputStream in = Files.newInputStream(file)) {
      return of(in);
    }
  }

  static InputKind of(InputStream in) throws IOException {
    byte[] head = in.readNBytes(HEAD_BYTES);
    for (InputKind kind : values()) {
      byte[] magic = HexFormat.of().parseHex(kind.magic);
      int end = kind.offset + magic.length;
      if (magic.length > 0
          && head.length >= end
          && Arrays.equals(head, kind.offset, end, magic, 0, magic.length)) {
        return kind;
      }
    }
    if (head.length == 0) {
      return EMPTY;
    }
    return TAG.matcher(new String(head, StandardCharsets.UTF_8)).find() ? MARKUP : UNKNOWN;
  }
}
