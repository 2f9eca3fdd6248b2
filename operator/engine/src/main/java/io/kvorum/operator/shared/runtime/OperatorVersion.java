package io.kvorum.operator.shared.runtime;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;

/** The version of the operator and the plugin. Like the store's, it is Maven's kvorum.version. */
public final class OperatorVersion {
  private OperatorVersion() {}

  /** Returns the version, or a placeholder for classes that were compiled without Maven. */
  public static String read() {
    try (InputStream in = OperatorVersion.class.getResourceAsStream("version.txt")) {
      return in == null
          ? "(not packaged)"
          : new String(in.readAllBytes(), StandardCharsets.UTF_8).strip();
    } catch (IOException e) {
      throw new UncheckedIOException("cannot read version.txt from the operator's jar", e);
    }
  }
}
