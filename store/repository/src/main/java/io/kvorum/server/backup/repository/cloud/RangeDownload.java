package io.kvorum.server.backup.repository.cloud;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Reads an object in ranges, so that a broken connection costs only one of them. */
final class RangeDownload extends InputStream {
  /** The status for a range of an empty object. */
  static final int NOT_SATISFIABLE = 416;

  static final int RANGE_BYTES = 8 << 20;

  private static final int PARTIAL_CONTENT = 206;
  private static final Pattern RANGE = Pattern.compile("bytes ([0-9]{1,18})-[0-9]+/([0-9]{1,18})");

  @FunctionalInterface
  interface Ranges {
    /** Returns a success or {@link #NOT_SATISFIABLE} for this value of the header Range. */
    RestResponse get(String range) throws IOException;
  }

  private final Ranges ranges;
  private InputStream buffered = InputStream.nullInputStream();
  private String version = "";
  private long fetched;
  private long length;

  RangeDownload(Ranges ranges) throws IOException {
    this.ranges = ranges;
    fetch();
  }

  private void fetch() throws IOException {
    RestResponse response =
        ranges.get("bytes=" + fetched + "-" + (fetched + RANGE_BYTES - 1)).requireObject();
    byte[] bytes = response.status() == NOT_SATISFIABLE ? new byte[0] : response.body();
    if (fetched > 0 && !version.equals(version(response))) {
      throw response.failure("but the object was replaced during the download; try again");
    }
    if (fetched > 0 || (response.status() == PARTIAL_CONTENT && bytes.length > 0)) {
      Matcher range = RANGE.matcher(response.header("Content-Range"));
      if (!range.matches() || Long.parseLong(range.group(1)) != fetched || bytes.length == 0) {
        throw response.failure("without the requested range; check the endpoint and any proxy");
      }
      length = Long.parseLong(range.group(2));
    }
    version = version(response);
    fetched += bytes.length;
    buffered = new ByteArrayInputStream(bytes);
  }

  /** Google's ETag also changes with the metadata, as when another backup extends a lock. */
  private static String version(RestResponse response) {
    String generation = response.header("X-Goog-Generation");
    return generation.isEmpty() ? response.header("ETag") : generation;
  }

  private InputStream filled() throws IOException {
    if (buffered.available() == 0 && fetched < length) {
      fetch();
    }
    return buffered;
  }

  @Override
  public int read() throws IOException {
    return filled().read();
  }

  @Override
  public int read(byte[] into, int offset, int count) throws IOException {
    return count == 0 ? 0 : filled().read(into, offset, count);
  }
}
