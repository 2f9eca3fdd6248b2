package io.kvorum.server.backup.repository.cloud;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.sun.net.httpserver.Headers;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;

/** A server on loopback that gives prepared responses in turn, and repeats the last one. */
public final class ScriptedServer implements AutoCloseable {
  record Request(String line, Headers headers, String body) {}

  private record Response(int status, String body, Headers headers) {}

  final List<Request> requests = new CopyOnWriteArrayList<>();
  private final List<Response> responses = new CopyOnWriteArrayList<>();
  private final HttpServer server;

  public ScriptedServer() {
    try {
      server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    server.createContext("/", this::handle);
    server.start();
  }

  /** Adds a response. The headers are names and values in turn. */
  public ScriptedServer then(int status, String body, String... headers) {
    responses.add(new Response(status, body, Headers.of(headers)));
    return this;
  }

  public String host() {
    return "127.0.0.1:" + server.getAddress().getPort();
  }

  String url() {
    return "http://" + host();
  }

  /** Returns options that have this server as the endpoint. */
  public S3Options options(Map<String, String> environment) {
    return new S3Options(
        Optional.of(URI.create(url())),
        Optional.empty(),
        true,
        Optional.empty(),
        Optional.empty(),
        environment);
  }

  /** Returns a header of each request, which is null where it was missing. */
  List<String> headers(String name) {
    return requests.stream().map(request -> request.headers().getFirst(name)).toList();
  }

  private void handle(HttpExchange exchange) throws IOException {
    try (exchange) {
      Response response = responses.get(Math.min(requests.size(), responses.size() - 1));
      requests.add(
          new Request(
              exchange.getRequestMethod() + " " + exchange.getRequestURI(),
              exchange.getRequestHeaders(),
              new String(exchange.getRequestBody().readAllBytes(), UTF_8)));
      byte[] body = response.body().getBytes(UTF_8);
      exchange.getResponseHeaders().putAll(response.headers());
      exchange.sendResponseHeaders(response.status(), body.length == 0 ? -1 : body.length);
      if (body.length > 0) {
        exchange.getResponseBody().write(body);
      }
    }
  }

  /** Returns the response of a token endpoint. */
  public static String token(String value) {
    return "{\"token_type\":\"Bearer\",\"expires_in\":3599,\"access_token\":\"" + value + "\"}";
  }

  @Override
  public void close() {
    server.stop(0);
  }
}
