package io.kvorum.client;

import io.kvorum.client.text.TextDecoder;
import java.io.IOException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

/**
 * A file with a password, which is its text without the surrounding white space. Thread-safe.
 *
 * <p>The password may have been set by a program that takes the whole file, as a member does for
 * root and as Kubernetes does for a Secret, or only its first line. A login tries those readings
 * too, so that the file that set a password always logs in.
 */
public final class PasswordFile implements Credentials.Password {
  private final Path file;
  private String lastText;

  /** A regular file is read for each login, so that its password may change. A pipe cannot be. */
  public PasswordFile(Path file) {
    this.file = file;
  }

  @Override
  public String read() throws IOException {
    return text().strip();
  }

  @Override
  public List<String> alternatives() throws IOException {
    String text = text();
    return Stream.of(text.lines().findFirst().orElse(""), text)
        .filter(reading -> !reading.isBlank() && !reading.equals(text.strip()))
        .distinct()
        .toList();
  }

  private synchronized String text() throws IOException {
    if (lastText == null || Files.isRegularFile(file) || !Files.exists(file)) {
      String text = TextDecoder.decode(LimitedInput.read(file, LimitedInput.TEXT_BYTES_MAX));
      // A file is empty while it is rewritten, and no login can succeed without a password.
      lastText = text.isEmpty() && lastText != null ? lastText : text;
    }
    if (lastText.indexOf('\uFFFD') >= 0) {
      throw refusal("the file is not UTF-8 text; save it as UTF-8");
    }
    if (lastText.isBlank()) {
      throw refusal("the file is empty; it must contain a password");
    }
    return lastText;
  }

  private FileSystemException refusal(String reason) {
    return new FileSystemException(file.toString(), null, reason);
  }
}
