package io.kvorum.server.backup.repository.cloud;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.server.backup.repository.Bucket;
import io.kvorum.server.backup.repository.BucketContract;
import io.kvorum.server.backup.repository.Content;
import io.kvorum.server.backup.repository.EarlierVersions;
import io.kvorum.server.backup.repository.ObjectLock;
import java.io.IOException;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Map;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/** Runs against fake-gcs-server, which stores a retention but does not enforce it. */
class GcsStoreCheck extends BucketContract {
  @AutoClose
  private final ScriptedServer metadata = new ScriptedServer().then(200, ScriptedServer.token("t"));

  @Override
  protected Bucket store() throws IOException {
    return (Bucket)
        Destination.parse(
            "gs://backups/" + prefix,
            emulator("GCS_ENDPOINT", Map.of("GCE_METADATA_HOST", metadata.host())));
  }

  @Test
  void aLockIsReadBack() throws IOException {
    try (Bucket store = store()) {
      store.put("a", Content.of(new byte[1]));
      assertThat(store.lock("a")).isEmpty();
      ObjectLock lock =
          new ObjectLock(
              Instant.now().plusSeconds(600).truncatedTo(ChronoUnit.SECONDS), "Unlocked");
      store.extendLock("a", lock);
      assertThat(store.lock("a")).contains(lock);
    }
  }

  @Test
  void aReplacedAndDeletedVersionIsRead() throws IOException {
    try (Bucket store = store()) {
      store.put("a", Content.of(new byte[] {1}));
      Instant written = store.find("a").orElseThrow().modified();
      store.put("a", Content.of(new byte[] {2}));
      store.delete("a");
      assertThat(content(EarlierVersions.of(store, written), "a")).containsExactly(1);
    }
  }
}
