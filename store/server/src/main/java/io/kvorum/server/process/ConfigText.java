package io.kvorum.server.process;

import com.google.common.base.Splitter;
import io.kvorum.server.config.Options;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/**
 * One version of the configuration file. YAML that is cut off is usually still valid. A cut within
 * a line leaves no final line break, and a cut between lines removes options or items of a list. A
 * reload therefore accepts those two only from a version that is known to be complete.
 *
 * @param realPath the file after following all links
 */
record ConfigText(String text, Path realPath) {
  private static final Splitter ITEMS = Splitter.on(',').trimResults().omitEmptyStrings();

  /** Returns why this version, which makes these changes, may be half-written. */
  Optional<String> whyIncomplete(ConfigText before, List<Options.Change> changes) {
    // Kubernetes links to a new file only when it has written all of it.
    if (changes.isEmpty() || marksItsEnd() || !realPath.equals(before.realPath)) {
      return Optional.empty();
    }
    for (Options.Change change : changes) {
      if (ITEMS.splitToList(change.after()).size() < ITEMS.splitToList(change.before()).size()) {
        return Optional.of("it lacks " + change.name() + " or one of its items");
      }
    }
    return text.endsWith("\n") ? Optional.empty() : Optional.of("its last line has no line break");
  }

  /** YAML has an end marker, and JSON that is cut off does not parse. */
  private boolean marksItsEnd() {
    List<String> content =
        text.lines().filter(line -> !line.isBlank() && !line.strip().startsWith("#")).toList();
    return !content.isEmpty()
        && (content.getLast().stripTrailing().equals("...")
            || content.getFirst().strip().startsWith("{"));
  }
}
