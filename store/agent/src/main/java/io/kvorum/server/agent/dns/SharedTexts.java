package io.kvorum.server.agent.dns;

import java.util.Locale;

/**
 * Lets thousands of instances share one string for the same zone, version or port name. It keeps
 * only a few short texts, because applications choose them. {@link String#intern} would keep all of
 * them forever in the native executable.
 */
final class SharedTexts {
  private static final int SLOTS = 1_024;
  private static final int LENGTH_MAX = 63;

  /** It needs no lock, because a lost update only costs one more copy of a text. */
  private final String[] recent = new String[SLOTS];

  String lowerCase(String value) {
    String text = value.toLowerCase(Locale.ROOT);
    if (text.length() > LENGTH_MAX) {
      return text;
    }
    int slot = Math.floorMod(text.hashCode(), SLOTS);
    String known = recent[slot];
    if (text.equals(known)) {
      return known;
    }
    recent[slot] = text;
    return text;
  }
}
