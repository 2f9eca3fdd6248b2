package io.kvorum.server.backup.repository;

import io.kvorum.server.backup.repository.BackupManifest.LogChunk;
import io.kvorum.server.backup.repository.BackupManifest.Previous;
import io.kvorum.server.backup.repository.BackupManifest.Span;
import io.kvorum.server.backup.repository.BackupManifest.Type;
import java.io.IOException;
import java.io.InputStream;
import java.time.Instant;
import java.time.InstantSource;
import java.util.HexFormat;
import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;

/** A bucket in memory that counts its requests, with 1,000 names on each page of a listing. */
public final class BilledBucket implements Bucket {
  public final AtomicLong requests = new AtomicLong();
  private final NavigableMap<String, Item> items = new ConcurrentSkipListMap<>();
  private final InstantSource clock;

  private record Item(StoredObject object, Content content) {}

  public BilledBucket(InstantSource clock) {
    this.clock = clock;
  }

  /** Adds a chain with made-up files that precedes a real full backup, five minutes apart. */
  public void addChain(String real, Instant start, int length, Function<Instant, String> ids)
      throws IOException {
    BackupManifest model =
        Repository.manage(this, Settings.of(RateLimit.NONE)).backup(real).manifest();
    Optional<Previous> previous = Optional.empty();
    String previousHex = "";
    for (int i = 0; i < length; i++) {
      Instant time = start.plusSeconds(i * 300L);
      long index = time.getEpochSecond() / 300;
      String id = ids.apply(time);
      String hex = "%064x".formatted(index);
      byte[] document =
          ManifestJson.encode(
              new BackupManifest(
                  id,
                  i == 0 ? Type.FULL : Type.DELTA,
                  model.source(),
                  time,
                  time,
                  new Span(index - 1, index, 0, 1, 1, time.minusSeconds(300), time, 0),
                  model.contentHash(),
                  previous,
                  List.of(),
                  List.of(new LogChunk(hex, 1, 0, index, index, 1, 1, time, time, previousHex)),
                  i == 0 ? model.state() : Optional.empty(),
                  1,
                  1),
              Optional.empty());
      add("log/" + hex, new byte[1], time);
      add("published/" + id, new byte[0], time);
      add(Manifests.object(id), document, time);
      previous =
          Optional.of(
              new Previous(id, HexFormat.of().formatHex(DigestStream.sha256().digest(document))));
      previousHex = hex;
    }
  }

  private void add(String name, byte[] bytes, Instant time) {
    items.put(name, new Item(new StoredObject(name, bytes.length, time), Content.of(bytes)));
  }

  @Override
  public Optional<StoredObject> find(String name) {
    requests.incrementAndGet();
    return Optional.ofNullable(items.get(name)).map(Item::object);
  }

  @Override
  public InputStream open(String name) throws IOException {
    if (find(name).isEmpty()) {
      throw new BackupException(BackupException.Reason.NOT_FOUND, name);
    }
    return items.get(name).content().open();
  }

  @Override
  public void put(String name, Content content) throws IOException {
    requests.incrementAndGet();
    try (InputStream in = content.open()) {
      add(name, in.readAllBytes(), clock.instant());
    }
  }

  @Override
  public List<StoredObject> list(String prefix) {
    List<StoredObject> found =
        items.subMap(prefix, prefix + "~").values().stream().map(Item::object).toList();
    requests.addAndGet(Math.max(1, Math.ceilDiv(found.size(), 1_000)));
    return found;
  }

  @Override
  public void delete(String name) {
    requests.incrementAndGet();
    items.remove(name);
  }

  @Override
  public int removePartial(Instant before) {
    requests.incrementAndGet();
    return 0;
  }

  @Override
  public Optional<ObjectLock> lock(String name) {
    requests.incrementAndGet();
    return Optional.empty();
  }

  @Override
  public void extendLock(String name, ObjectLock lock) {
    throw new UnsupportedOperationException();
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
  public String uri(String name) {
    return "memory:" + name;
  }

  @Override
  public void close() {}
}
