package io.kvorum.operator.plugin;

import java.io.Closeable;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.zip.ZipEntry;
import java.util.zip.ZipOutputStream;

/** The ZIP file of a support bundle. It ends with notes.txt, which says what is missing and why. */
final class ReportArchive implements Closeable {
  /** The most that a bundle holds before compression, apart from its notes. */
  static final long BYTES_MAX = 64L << 20;

  private final ZipOutputStream zip;
  private final String directory;
  private final List<String> notes = new ArrayList<>();
  private long bytesLeft;

  ReportArchive(OutputStream out, String directory, long bytesMax) {
    this.zip = new ZipOutputStream(out);
    this.directory = directory;
    this.bytesLeft = bytesMax;
  }

  /** Adds a file if it fits. A failure to write is unchecked, because it ends the whole report. */
  void add(String name, String text) {
    byte[] bytes = text.getBytes(StandardCharsets.UTF_8);
    if (bytes.length > bytesLeft) {
      note(name, "left out, because the report has reached its size limit");
      return;
    }
    bytesLeft -= bytes.length;
    write(name, bytes);
  }

  void note(String part, String why) {
    notes.add(part + ": " + why);
  }

  List<String> notes() {
    return List.copyOf(notes);
  }

  private void write(String name, byte[] bytes) {
    try {
      zip.putNextEntry(new ZipEntry(directory + "/" + name));
      zip.write(bytes);
      zip.closeEntry();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Override
  public void close() throws IOException {
    try (zip) {
      String text = notes.isEmpty() ? "Everything was collected." : String.join("\n", notes);
      write("notes.txt", (text + "\n").getBytes(StandardCharsets.UTF_8));
    }
  }
}
