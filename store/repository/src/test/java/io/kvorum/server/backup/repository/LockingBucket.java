package io.kvorum.server.backup.repository;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.server.backup.repository.BackupException.Reason;
import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * A bucket with a retention policy like Google's: a locked object is neither replaced nor deleted.
 */
final class LockingBucket implements Bucket {
  static final Duration RETENTION = Duration.ofDays(30);

  final MemoryStore memory;
  final List<String> opened = new ArrayList<>();
  final List<String> locksRead = new ArrayList<>();

  /** So many more locks can be extended. */
  int extensions = Integer.MAX_VALUE;

  private final Map<String, ObjectLock> locks = new HashMap<>();
  private final InstantSource clock;

  LockingBucket(InstantSource clock) {
    this.clock = clock;
    this.memory = new MemoryStore(clock, () -> {});
  }

  private void requireUnlocked(String name) throws ObjectLockedException {
    if (locks.containsKey(name) && locks.get(name).until().isAfter(clock.instant())) {
      throw new ObjectLockedException(name);
    }
  }

  @Override
  public synchronized void put(String name, Content content) throws IOException {
    requireUnlocked(name);
    memory.put(name, content);
    locks.put(name, new ObjectLock(clock.instant().plus(RETENTION), "Locked"));
  }

  @Override
  public synchronized void delete(String name) throws IOException {
    requireUnlocked(name);
    memory.delete(name);
  }

  @Override
  public synchronized Optional<ObjectLock> lock(String name) {
    locksRead.add(name);
    return Optional.of(locks.get(name));
  }

  @Override
  public synchronized void extendLock(String name, ObjectLock lock) throws IOException {
    if (extensions-- <= 0) {
      throw new BackupException(Reason.DESTINATION_UNAVAILABLE, "403");
    }
    assertThat(lock.until()).isAfterOrEqualTo(locks.get(name).until());
    locks.put(name, lock);
  }

  @Override
  public synchronized InputStream open(String name) throws IOException {
    opened.add(name);
    return memory.open(name);
  }

  @Override
  public synchronized Optional<StoredObject> find(String name) {
    return memory.find(name);
  }

  @Override
  public synchronized List<StoredObject> list(String prefix) {
    return memory.list(prefix);
  }

  @Override
  public List<ObjectVersion> versions() {
    throw new UnsupportedOperationException();
  }

  @Override
  public InputStream openVersion(ObjectVersion version) {
    throw new UnsupportedOperationException();
  }

  @Override
  public int removePartial(Instant before) {
    return 0;
  }

  @Override
  public String uri(String name) {
    return memory.uri(name);
  }

  @Override
  public void close() {}
}
