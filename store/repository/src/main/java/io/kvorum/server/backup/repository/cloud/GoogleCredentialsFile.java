package io.kvorum.server.backup.repository.cloud;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.api.client.http.javanet.NetHttpTransport;
import com.google.auth.oauth2.GoogleCredentials;
import com.google.common.base.Throwables;
import io.kvorum.client.TextFile;
import io.kvorum.server.backup.repository.BackupException;
import io.kvorum.server.backup.repository.FileErrorText;
import io.kvorum.server.backup.repository.RateLimit;
import io.kvorum.server.base.ReachableFirstResolver;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.util.Map;

/** Signs requests with the tokens that Google's library gets for a credentials file. */
final class GoogleCredentialsFile implements RestClient.Signer {
  private final NetHttpTransport.Builder transport = new NetHttpTransport.Builder();
  private final Path file;
  private final RateLimit.Sleeper sleeper;
  private GoogleCredentials credentials;
  private int port;

  GoogleCredentialsFile(String file, S3Options options, RateLimit.Sleeper sleeper)
      throws BackupException {
    this.sleeper = sleeper;
    this.file = Path.of(file);
    // Plain HTTP leads to a metadata server, where a proxy would get the token of its own machine.
    transport.setConnectionFactory(url -> {
      Proxies proxies =
          new Proxies(url.getProtocol().equals("http") ? Map.of() : options.environment());
      URI target = URI.create(url.toString());
      port = proxies.nextPort(target);
      return proxies.open(target);
    });
    transport.setSslSocketFactory(
        StorageTrust.context(StorageTrust.forTokenServices(options)).getSocketFactory());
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
            GoogleCredentials.fromStream(json, transport::build)
                .createScoped("https://www.googleapis.com/auth/cloud-platform");
      }
      ReachableFirstResolver.forPort(() -> port)
          .call(() -> credentials.getRequestMetadata())
          .forEach((name, all) -> request.header(name, all.getFirst()));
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
}
