package io.kvorum.server.migrate;

import static io.kvorum.server.migrate.EtcdBuckets.ascii;

import com.google.protobuf.ByteString;
import io.kvorum.bbolt.Bucket;
import io.kvorum.protocol.mvccpb.KeyValue;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.SortedMap;
import java.util.TreeMap;

/** Writes the database of an etcd member. */
public final class EtcdDatabaseWriter {
  private final SortedMap<String, SortedMap<byte[], byte[]>> buckets = new TreeMap<>();
  private long revision = 1;

  /** An empty version is what etcd 3.5 has, and term 0 is what etcd 3.4 has. */
  public EtcdDatabaseWriter(String version, long term, long index) {
    row(EtcdBuckets.META, EtcdBuckets.CONSISTENT_INDEX, EtcdBuckets.number(index));
    if (term > 0) {
      row(EtcdBuckets.META, EtcdBuckets.TERM, EtcdBuckets.number(term));
    }
    if (!version.isEmpty()) {
      row(EtcdBuckets.META, EtcdBuckets.STORAGE_VERSION, ascii(version));
    }
  }

  public static String memberJson(long id, boolean learner) {
    return "{\"id\":%s,\"peerURLs\":[\"http://127.0.0.1:%d\"],\"isLearner\":%b}"
        .formatted(Long.toUnsignedString(id), id & 0xff, learner);
  }

  public EtcdDatabaseWriter member(long id, boolean learner) {
    return row(EtcdBuckets.MEMBERS, ascii(Long.toHexString(id)), ascii(memberJson(id, learner)));
  }

  /** Creates a key in the next revision. */
  public EtcdDatabaseWriter put(String key) {
    revision++;
    KeyValue pair =
        KeyValue.newBuilder()
            .setKey(ByteString.copyFromUtf8(key))
            .setCreateRevision(revision)
            .setModRevision(revision)
            .setVersion(1)
            .build();
    return row(EtcdBuckets.KEY, EtcdBuckets.revision(revision, 0, false), pair.toByteArray());
  }

  private EtcdDatabaseWriter row(String bucket, byte[] key, byte[] value) {
    buckets.computeIfAbsent(bucket, name -> new TreeMap<>(Arrays::compareUnsigned)).put(key, value);
    return this;
  }

  public Path writeTo(Path file) throws IOException {
    Files.createDirectories(file.getParent());
    return Exported.buckets(
        file,
        buckets.entrySet().stream()
            .map(rows -> Bucket.of(rows.getKey(), rows.getValue()))
            .toList());
  }
}
