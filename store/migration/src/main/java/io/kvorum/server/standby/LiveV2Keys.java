package io.kvorum.server.standby;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParseException;
import com.google.gson.JsonParser;
import io.kvorum.client.Address;
import io.kvorum.client.Tls;
import io.netty.handler.ssl.JdkSslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import java.io.IOException;
import java.net.HttpURLConnection;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Stream;

/** Asks a running etcd for keys of its v2 API, which no snapshot or watch shows. */
public final class LiveV2Keys {
  private static final int NAMED_MAX = 5;
  private static final long RESPONSE_BYTES_MAX = 4 << 20;
  private static final long TIMEOUT_SECONDS = 10;

  private LiveV2Keys() {}

  /**
   * Refuses to continue if the source serves such keys, or if that cannot be ruled out.
   *
   * @param version that of the source's status, or empty if it refuses that call
   */
  public static void requireNone(Address source, Tls tls, String version)
      throws IOException, InterruptedException {
    // etcd 3.6 has removed that API.
    if (!version.isEmpty() && !version.matches("3\\.[0-5]\\..*")) {
      return;
    }
    List<String> keys;
    try {
      keys = list(source, tls);
    } catch (ExecutionException
        | TimeoutException
        | JsonParseException
        | IllegalArgumentException
        | IllegalStateException unknown) {
      throw new IOException(
          "the source may have keys of etcd's v2 API, which would be left behind, but "
              + source
              + " does not list them at /v2/keys ("
              + unknown
              + "); pass --drop-v2-keys if no application uses that API",
          unknown);
    }
    if (!keys.isEmpty()) {
      throw new IOException(
          "the source has keys of etcd's v2 API, which would be left behind, such as "
              + String.join(", ", keys).replaceAll("\\p{C}", "?")
              + ". Move the applications that use them to the v3 API, and then pass --drop-v2-keys"
              + " to continue without these keys");
    }
  }

  private static List<String> list(Address source, Tls tls)
      throws IOException, InterruptedException, ExecutionException, TimeoutException {
    HttpClient.Builder settings = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1);
    if (source.secure()) {
      SslContextBuilder context = SslContextBuilder.forClient().sslProvider(SslProvider.JDK);
      tls.keyManager().ifPresent(context::keyManager);
      context.trustManager(tls.trustManager());
      settings.sslContext(((JdkSslContext) context.build()).context());
    }
    String origin = (source.secure() ? "https://" : "http://") + source.authority();
    var request = HttpRequest.newBuilder(URI.create(origin + "/v2/keys/?recursive=true")).build();
    HttpClient client = settings.build();
    try {
      HttpResponse<String> response =
          client
              .sendAsync(
                  request, BodyHandlers.limiting(BodyHandlers.ofString(), RESPONSE_BYTES_MAX))
              .get(TIMEOUT_SECONDS, TimeUnit.SECONDS);
      return switch (response.statusCode()) {
        case HttpURLConnection.HTTP_NOT_FOUND -> List.of();
        case HttpURLConnection.HTTP_OK ->
            keys(JsonParser.parseString(response.body())).limit(NAMED_MAX).toList();
        default -> throw new IllegalStateException("HTTP status " + response.statusCode());
      };
    } finally {
      client.shutdownNow();
    }
  }

  /** As in a conversion, an empty directory does not count. */
  private static Stream<String> keys(JsonElement element) {
    JsonObject json = element.getAsJsonObject();
    if (json.has("node")) {
      return keys(json.get("node"));
    } else if (json.has("nodes")) {
      return json.get("nodes").getAsJsonArray().asList().stream().flatMap(LiveV2Keys::keys);
    }
    return Stream.ofNullable(json.has("dir") ? null : json.get("key"))
        .map(JsonElement::getAsString);
  }
}
