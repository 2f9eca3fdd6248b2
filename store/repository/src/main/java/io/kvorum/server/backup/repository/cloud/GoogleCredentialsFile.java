package io.kvorum.server.backup.repository.cloud;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.api.client.http.apache.v5.Apache5HttpTransport;
import com.google.auth.oauth2.GoogleCredentials;
import com.google.common.base.Throwables;
import io.kvorum.client.TextFile;
import io.kvorum.server.backup.repository.BackupException;
import io.kvorum.server.backup.repository.FileErrorText;
import io.kvorum.server.backup.repository.RateLimit;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.file.Path;
import org.apache.hc.client5.http.impl.classic.CloseableHttpClient;
import org.apache.hc.core5.io.CloseMode;

/** Signs requests with the tokens that Google's library gets for a credentials file. */
final class GoogleCredentialsFile implements RestClient.Signer {
  private final CloseableHttpClient http;
  private final Path file;
  private final RateLimit.Sleeper sleeper;
  private GoogleCredentials credentials;

  GoogleCredentialsFile(String file, S3Options options, RateLimit.Sleeper sleeper)
      throws BackupException {
    this.sleeper = sleeper;
    this.file = Path.of(file);
    // Plain HTTP leads to a metadata server, where a proxy would get the token of its own machine.
    Proxies proxies = Proxies.forHttps(options.environment());
    this.http = StorageHttp.create(StorageTrust.forTokenServices(options), proxies);
  }

  @Override
  public synchronized void sign(RestRequest request) throws BackupException {
    sign(request, 1);
  }

  private void sign(RestRequest request, int attempt) throws BackupException {
    try {
      if (credentials == null) {
        var json = new ByteArrayInputStream(TextFile.read(file).getBytes(UTF_8));
        credentials =
            GoogleCredentials.fromStream(json, () -> new Apache5HttpTransport(http))
                .createScoped("https://www.googleapis.com/auth/cloud-platform");
      }
      credentials.getRequestMetadata().forEach((name, all) -> request.header(name, all.getFirst()));
    } catch (IOException | RuntimeException failed) {
      if (TokenRetries.pauseAfter(attempt, failed, sleeper)) {
        sign(request, attempt + 1);
        return;
      }
      // The library quotes responses, in which any long word may be a token.
      String reason = FileErrorText.reason(Throwables.getRootCause(failed));
      throw new BackupException(
          BackupException.Reason.DESTINATION_UNAVAILABLE,
          "no access token: %.400s; %s"
              .formatted(
                  reason.replaceAll("[\\w.+/=%-]{32,}", "...").replaceAll("\\s+", " "),
                  TokenRetries.isTemporary(failed)
                      ? "the token service is unavailable, so check the network or try again later"
                      : "check the file that GOOGLE_APPLICATION_CREDENTIALS names"));
    }
  }

  @Override
  public synchronized boolean discard(RestRequest refused) {
    credentials = null;
    return true;
  }

  @Override
  public void close() {
    http.close(CloseMode.IMMEDIATE);
  }
}
