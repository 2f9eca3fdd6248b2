package io.kvorum.server.config;

import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;

/** Finds characters that look like a space or like nothing, as in text pasted from a web page. */
final class UnusualSpaces {
  private static final String SPACE = "([\\p{Zs}\\u200B\\u2060&&[^ ]])";
  private static final Pattern ANYWHERE = Pattern.compile(SPACE);

  /** In the indentation, in a key or before a value. Comments and values may have such spaces. */
  private static final Pattern IN_YAML_SYNTAX = Pattern.compile("^[ \\w-]*+(?:: *+)?" + SPACE);

  private UnusualSpaces() {}

  static Optional<String> inFlagName(String name) {
    return describe(ANYWHERE.matcher(name), "the flag");
  }

  static Optional<String> inYaml(String yaml) {
    List<String> lines = yaml.lines().toList();
    return IntStream.range(0, lines.size())
        .mapToObj(i -> describe(IN_YAML_SYNTAX.matcher(lines.get(i)), "line " + (i + 1)))
        .flatMap(Optional::stream)
        .findFirst();
  }

  private static Optional<String> describe(Matcher found, String place) {
    if (!found.find()) {
      return Optional.empty();
    }
    return Optional.of(
        "%s has a no-break or other special space (U+%04X); replace it with a plain space"
            .formatted(place, found.group(1).codePointAt(0)));
  }
}
