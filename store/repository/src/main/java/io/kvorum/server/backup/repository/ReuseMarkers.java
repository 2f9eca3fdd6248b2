package io.kvorum.server.backup.repository;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.regex.Pattern;

/**
 * Keeps garbage collection away from an old, unreferenced object that a running backup reuses. The
 * backup normally uploads such an object again to make it young, but a lock forbids that. A marker
 * cannot be replaced either, so its name has the day. It counts on that day and the next.
 */
record ReuseMarkers(ObjectStore store, InstantSource clock) {
  private static final String PREFIX = "reused/";
  private static final Pattern MARKER = Pattern.compile(PREFIX + "[0-9]+-[a-z]+-[0-9a-f]{64}");

  void add(String object) throws IOException {
    store.putUnlessLocked(name(object, 0), Content.of(new byte[0]));
  }

  boolean protects(String object) throws IOException {
    return store.find(name(object, 1)).isPresent() || store.find(name(object, 0)).isPresent();
  }

  void removeExpired() throws IOException {
    Instant before = clock.instant().minus(Duration.ofDays(2));
    for (StoredObject marker : store.list(PREFIX)) {
      if (marker.modified().isBefore(before) && MARKER.matcher(marker.name()).matches()) {
        store.deleteUnlessLocked(marker.name());
      }
    }
  }

  private String name(String object, int daysAgo) {
    long day = Duration.ofMillis(clock.millis()).toDays() - daysAgo;
    return PREFIX + day + "-" + object.replace('/', '-');
  }
}
