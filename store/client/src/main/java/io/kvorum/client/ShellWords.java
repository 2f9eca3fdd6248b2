package io.kvorum.client;

import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** Writes commands that a user can paste into a POSIX shell. */
public final class ShellWords {
  private static final Pattern PLAIN = Pattern.compile("[-\\w./:,@%+][-\\w./:,@%+=]*");

  private ShellWords() {}

  /** Returns the text of a path or another value as one word, in quotes if it needs them. */
  public static String quote(Object value) {
    String text = value.toString();
    return PLAIN.matcher(text).matches() ? text : "'" + text.replace("'", "'\\''") + "'";
  }

  /** Returns the words as one line. */
  public static String join(List<String> words) {
    return words.stream().map(ShellWords::quote).collect(Collectors.joining(" "));
  }
}
