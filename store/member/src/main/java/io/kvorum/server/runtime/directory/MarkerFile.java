package io.kvorum.server.runtime.directory;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.kvorum.server.base.DuplicatedFile;
import java.io.IOException;
import java.io.StringReader;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Optional;
import java.util.Properties;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.zip.CRC32C;

/**
 * The properties in {@code member/kvorum}. The first line is a comment with their checksum.
 * Versions before 0.5.0 ignore that line and drop it when they rewrite the file, so they never
 * leave a wrong checksum.
 */
final class MarkerFile {
  static final String NAME = "kvorum";

  /** No flipped bit makes a file with a checksum begin like this. */
  private static final Pattern WITHOUT_CHECKSUM = Pattern.compile("[a-z-]+=");

  private static final Pattern FORMAT = Pattern.compile("^format=[0-9]{1,9}$", Pattern.MULTILINE);

  private final Path path;
  private final DuplicatedFile file;

  MarkerFile(Path memberDirectory) {
    this(memberDirectory, NAME);
  }

  /** Takes another file of the same format. */
  MarkerFile(Path directory, String name) {
    this.path = directory.resolve(name);
    this.file = new DuplicatedFile(path, MarkerFile::isIntact);
  }

  boolean exists() throws IOException {
    return file.exists();
  }

  Properties read() throws IOException, DataDirectory.RefusedException {
    Properties content = new Properties();
    try {
      content.load(new StringReader(new String(file.read().orElseThrow(this::damaged), UTF_8)));
    } catch (IllegalArgumentException malformed) {
      throw damaged();
    }
    return content;
  }

  void write(Properties content) throws IOException {
    file.write(
        withChecksum(
            content.stringPropertyNames().stream()
                .sorted()
                .map(key -> key + "=" + content.getProperty(key) + "\n")
                .collect(Collectors.joining())));
  }

  /** Repairs the file or its copy, and adds the checksum to the file of an older version. */
  Optional<Path> repair() throws IOException {
    Optional<Path> repaired = file.repair();
    Optional<String> text = file.read().map(bytes -> new String(bytes, UTF_8));
    if (text.isPresent() && WITHOUT_CHECKSUM.matcher(text.get()).lookingAt()) {
      file.write(withChecksum(text.get()));
    }
    return repaired;
  }

  DataDirectory.RefusedException damaged() {
    return new DataDirectory.RefusedException(
        "damaged marker file "
            + path
            + ". Put it back from a recent copy of this directory, or "
            + StartException.REPLACE,
        DataState.DAMAGED);
  }

  private static byte[] withChecksum(String properties) {
    CRC32C crc = new CRC32C();
    crc.update(properties.getBytes(UTF_8));
    return ("# crc32c " + Long.toHexString(crc.getValue()) + "\n" + properties).getBytes(UTF_8);
  }

  private static boolean isIntact(byte[] bytes) {
    String text = new String(bytes, UTF_8);
    return FORMAT.matcher(text).find()
        && (WITHOUT_CHECKSUM.matcher(text).lookingAt()
            || Arrays.equals(bytes, withChecksum(text.substring(text.indexOf('\n') + 1))));
  }
}
