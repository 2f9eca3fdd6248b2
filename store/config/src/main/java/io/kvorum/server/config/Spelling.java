package io.kvorum.server.config;

import java.util.Collection;
import java.util.Comparator;
import java.util.Locale;
import java.util.Optional;

/** Finds the name that a user probably meant. */
public final class Spelling {
  private static final int TYPOS_MAX = 3;

  /** Longer than every name, and a bound on the work for a long argument. */
  private static final int LENGTH_MAX = 80;

  private Spelling() {}

  /** Returns the nearest of these lower-case names, in whose words hyphens are the separator. */
  public static Optional<String> nearest(String written, Collection<String> names) {
    if (written.length() > LENGTH_MAX) {
      return Optional.empty();
    }
    String typed =
        written.toLowerCase(Locale.ROOT).replace('_', '-').replaceFirst("^experimental-", "");
    // By its letters alone, this is nearer to cert-file.
    if (typed.matches("crl(-?file)?") && names.contains("client-crl-file")) {
      return Optional.of("client-crl-file");
    }
    return names.stream()
        .filter(name ->
            (typed.length() > TYPOS_MAX && name.startsWith(typed))
                || distance(typed, name) <= Math.min(TYPOS_MAX, name.length() / 3))
        .min(Comparator.comparingInt((String name) -> distance(typed, name)).thenComparing(n -> n));
  }

  /** Counts inserted, deleted, replaced and swapped letters. */
  public static int distance(String from, String to) {
    int[][] edits = new int[from.length() + 1][to.length() + 1];
    for (int i = 0; i <= from.length(); i++) {
      for (int j = 0; j <= to.length(); j++) {
        if (i == 0 || j == 0) {
          edits[i][j] = i + j;
          continue;
        }
        int replaced = edits[i - 1][j - 1] + (from.charAt(i - 1) == to.charAt(j - 1) ? 0 : 1);
        edits[i][j] = Math.min(replaced, Math.min(edits[i - 1][j], edits[i][j - 1]) + 1);
        if (i > 1
            && j > 1
            && from.charAt(i - 1) == to.charAt(j - 2)
            && from.charAt(i - 2) == to.charAt(j - 1)) {
          edits[i][j] = Math.min(edits[i][j], edits[i - 2][j - 2] + 1);
        }
      }
    }
    return edits[from.length()][to.length()];
  }
}
