package io.kvorum.server.backup.repository.cloud;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.server.backup.repository.BackupException.Reason;
import io.kvorum.server.backup.repository.BucketContract;
import io.kvorum.server.backup.repository.ObjectStore;
import java.io.IOException;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Runs against Azurite, which checks Shared Key signatures. */
class AzureStoreCheck extends BucketContract {
  private ObjectStore store(String container, String key) throws IOException {
    return Destination.parse(
        "azblob://" + container + "/" + prefix,
        emulator(
            "AZURITE_ENDPOINT",
            Map.of("AZURE_STORAGE_ACCOUNT", "kvorum", "AZURE_STORAGE_KEY", key)));
  }

  @Override
  protected ObjectStore store() throws IOException {
    return store("backups", environment("AZURITE_KEY"));
  }

  @Test
  void aWrongKeyAndAMissingContainerAreNotAMissingBlob() throws IOException {
    try (ObjectStore wrong = store("backups", "AAAA");
        ObjectStore missing = store("missing", environment("AZURITE_KEY"))) {
      assertThatThrownBy(() -> wrong.find("a")).hasMessageContaining("InvalidAuthenticationInfo");
      assertThatThrownBy(() -> missing.find("a")).hasMessageContaining("ContainerNotFound");
      assertReason(Reason.DESTINATION_UNAVAILABLE, () -> missing.open("a"));
    }
  }
}
