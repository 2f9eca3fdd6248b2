package io.kvorum.server.process;

import io.kvorum.server.base.FileIdentity;
import io.kvorum.server.config.Options;
import java.util.List;
import java.util.Optional;

/**
 * One version of the configuration file. YAML that is cut off is usually still valid, so a reload
 * compares the file with its previous version to see whether it is whole.
 */
record ConfigText(String text, FileIdentity identity) {
  private static final String END_MARKER = "...";

  /** Returns the evidence that this version, which makes these changes, is not written in full. */
  Optional<String> whyIncomplete(ConfigText before, List<Options.Change> changes) {
    List<String> content = lines().stream().filter(line -> !line.startsWith("#")).toList();
    if (changes.isEmpty() || (!content.isEmpty() && endsDocument(content))) {
      return Optional.empty();
    }
    if (content.stream().allMatch("---"::equals)) {
      return Optional.of("it is empty, and a file without options must say {}");
    }
    if (before.text.endsWith("\n") && !text.endsWith("\n")) {
      return Optional.of("its last line has no line break");
    }
    // A cut can only remove options or shorten their values, and it takes the last line with it.
    long lost = changes.stream().filter(c -> c.before().startsWith(c.after())).count();
    String lastKey = before.lines().isEmpty() ? "" : key(before.lines().getLast());
    String newLastKey = key(lines().getLast());
    boolean isPrefix = before.text.startsWith(text);
    boolean endsInLine =
        content.getLast().endsWith(":")
            || (isPrefix && !text.endsWith("\n") && !before.text.startsWith("\n", text.length()));
    boolean endsEarly =
        isPrefix
            || endsInLine
            || count(lastKey) < before.count(lastKey)
            || (!newLastKey.equals(lastKey) && before.count(newLastKey) > 0);
    // A new file may be whole, or an editor may still write it. Kubernetes links to a finished one.
    long lostMax =
        endsInLine || identity.equals(before.identity) || lastKey.equals(END_MARKER) ? 0 : 1;
    return lost > lostMax && endsEarly && identity.realPath().equals(before.identity.realPath())
        ? Optional.of("its former end is missing")
        : Optional.empty();
  }

  /** JSON that is cut off does not parse, so it needs no marker. */
  private static boolean endsDocument(List<String> content) {
    return content.getLast().equals(END_MARKER) || content.getFirst().startsWith("{");
  }

  /** Several sections may have the same key. */
  private long count(String key) {
    return lines().stream().map(ConfigText::key).filter(key::equals).count();
  }

  private List<String> lines() {
    return text.lines().map(String::strip).filter(line -> !line.isEmpty()).toList();
  }

  /** A line keeps its key when its value changes, and when it is commented out. */
  private static String key(String line) {
    return line.replaceFirst("^[#\\s]+", "").split(":", 2)[0];
  }
}
