package io.kvorum.server.backup.repository.cloud;

import io.kvorum.server.backup.repository.BackupException;
import io.kvorum.server.backup.repository.BackupException.Reason;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Optional;
import java.util.regex.Pattern;

/** Signs requests with an OAuth 2.0 access token, which it renews before it expires. */
final class AccessTokens implements RestClient.Signer {
  private static final Duration RENEW_BEFORE = Duration.ofMinutes(2);
  private static final Pattern ERROR_CODE = Pattern.compile("(AADSTS[0-9]{1,10})");
  private static final Pattern TOKEN = Pattern.compile("[!-~]+");

  @FunctionalInterface
  interface TokenRequest {
    RestRequest create() throws IOException;
  }

  private final RestClient client;
  private final TokenRequest tokenRequest;
  private final String advice;
  private final InstantSource clock;
  private String token = "";
  private Instant renewAt = Instant.MIN;

  /** The advice tells users what to do if they get no token. */
  AccessTokens(RestClient client, TokenRequest tokenRequest, String advice, InstantSource clock) {
    this.client = client;
    this.tokenRequest = tokenRequest;
    this.advice = advice;
    this.clock = clock;
  }

  @Override
  public synchronized void sign(RestRequest request) throws IOException {
    if (!clock.instant().isBefore(renewAt)) {
      try {
        renew();
      } catch (BackupException failed) {
        throw new BackupException(
            Reason.DESTINATION_UNAVAILABLE, failed.getMessage() + "; " + advice);
      }
    }
    request.header("Authorization", "Bearer " + token);
  }

  /** A token can be revoked, or expire early by the server's clock. */
  @Override
  public synchronized boolean discard(RestRequest refused) {
    if (("Bearer " + token).equals(refused.headers.get("authorization"))) {
      renewAt = Instant.MIN;
    }
    return true;
  }

  private void renew() throws IOException {
    Instant asked = clock.instant();
    RestResponse response =
        client.send("no access token for the workload identity", tokenRequest.create());
    if (!response.isSuccess()) {
      throw response.failure(response.find(ERROR_CODE));
    }
    // The JDK would quote a token that is not a valid header.
    token =
        response.json(json ->
            Optional.of(json.get("access_token").getAsString())
                .filter(TOKEN.asMatchPredicate())
                .orElseThrow());
    renewAt =
        response
            .json(json -> asked.plusSeconds(json.get("expires_in").getAsLong()))
            .minus(RENEW_BEFORE);
  }

  @Override
  public void close() {
    client.close();
  }
}
