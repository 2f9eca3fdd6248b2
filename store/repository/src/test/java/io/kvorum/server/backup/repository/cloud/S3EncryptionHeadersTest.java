package io.kvorum.server.backup.repository.cloud;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.server.backup.repository.Content;
import io.kvorum.server.backup.repository.ObjectStore;
import java.io.IOException;
import java.net.URI;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class S3EncryptionHeadersTest {
  @Test
  void onlyRequestsThatCreateAnObjectAskForEncryption() throws IOException {
    try (ScriptedServer server = new ScriptedServer()) {
      server
          .then(200, "")
          .then(
              200,
              "<InitiateMultipartUploadResult><UploadId>7</UploadId></InitiateMultipartUploadResult>")
          .then(200, "")
          .then(200, "")
          .then(200, "<CompleteMultipartUploadResult/>");
      S3Options options =
          new S3Options(
              Optional.of(URI.create(server.url())),
              Optional.empty(),
              true,
              Optional.empty(),
              Optional.empty(),
              Map.of("AWS_ACCESS_KEY_ID", "a", "AWS_SECRET_ACCESS_KEY", "b"),
              Optional.of(new ServerSideEncryption("aws:kms", Optional.of("k"))));
      try (ObjectStore store = Destination.parse("s3://safe", options)) {
        store.put("small", Content.of(new byte[1]));
        store.put("large", Content.of(new byte[S3Store.PART_BYTES + 1]));
      }
      assertThat(server.headers("x-amz-server-side-encryption"))
          .containsExactly("aws:kms", "aws:kms", null, null, null);
      assertThat(server.headers("x-amz-server-side-encryption-aws-kms-key-id"))
          .containsExactly("k", "k", null, null, null);
      assertThatThrownBy(() -> Destination.parse("gs://safe", options))
          .hasMessageContaining("only to s3://");
    }
  }
}
