package net.openhft.chronicle.hash.impl.util;

/**
 * Replaces Chronicle Map's class of this name, which needs an internal class that JDK 26 removed.
 * This module precedes Chronicle Map on every class path, because no other module declares that
 * library.
 */
public final class CleanerUtils {
  private static final java.lang.ref.Cleaner CLEANER = java.lang.ref.Cleaner.create();

  private CleanerUtils() {}

  /** Runs the action once: when the result is asked to, or when the map has become unreachable. */
  public static Cleaner createCleaner(Object map, Runnable release) {
    return CLEANER.register(map, release)::clean;
  }
}
