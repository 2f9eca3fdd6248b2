package io.kvorum.server.backup.repository.cloud;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;

/**
 * A fake server for the three ways to get IAM role credentials: AssumeRoleWithWebIdentity of STS at
 * {@code /}, the container credentials endpoint at {@code /container}, and IMDSv2 at {@code
 * /latest}. The n-th credentials are {@code ASIAn} with the session token {@code session-n}.
 */
final class RoleServer implements AutoCloseable {
  private final HttpServer server;
  private int given;

  /** What each caller authenticated with: the web identity token, or the endpoint's header. */
  final List<String> proofs = new ArrayList<>();

  /** The lifetime of the credentials. */
  Duration life = Duration.ofHours(1);

  /** Whether web identities are refused. */
  boolean refuses;

  /** How many of the next requests get a 503. */
  int unavailable;

  RoleServer() throws IOException {
    server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    server.createContext("/", this::handle);
    server.start();
  }

  String url() {
    return "http://127.0.0.1:" + server.getAddress().getPort();
  }

  private synchronized void handle(HttpExchange exchange) throws IOException {
    try (exchange) {
      String body = new String(exchange.getRequestBody().readAllBytes(), StandardCharsets.UTF_8);
      if (unavailable > 0) {
        unavailable--;
        answer(exchange, 503, "");
        return;
      }
      switch (exchange.getRequestMethod() + " " + exchange.getRequestURI().getPath()) {
        case "POST /" -> assumeRole(exchange, body);
        case "GET /container" -> {
          proofs.add(exchange.getRequestHeaders().getFirst("Authorization"));
          answer(exchange, 200, json());
        }
        case "PUT /latest/api/token" -> answer(exchange, 200, "metadata-token");
        case "GET /latest/meta-data/iam/security-credentials/" ->
            answer(exchange, 200, "backup-role");
        case "GET /latest/meta-data/iam/security-credentials/backup-role" -> {
          proofs.add(exchange.getRequestHeaders().getFirst("X-aws-ec2-metadata-token"));
          answer(exchange, 200, json());
        }
        default -> answer(exchange, 404, "");
      }
    }
  }

  private void assumeRole(HttpExchange exchange, String body) throws IOException {
    if (refuses) {
      answer(
          exchange,
          403,
          "<ErrorResponse><Error><Code>AccessDenied</Code><Message>you said "
              + body.replace("&", "&amp;")
              + "</Message></Error><RequestId>request-8</RequestId></ErrorResponse>");
      return;
    }
    proofs.add(
        URLDecoder.decode(
            body.replaceAll(
                ".*(RoleArn|WebIdentityToken)=([^&]*+)&?.*?(RoleArn|WebIdentityToken)=([^&]*).*",
                "$2 $4"),
            StandardCharsets.UTF_8));
    given++;
    answer(
        exchange,
        200,
        "<AssumeRoleWithWebIdentityResponse><AssumeRoleWithWebIdentityResult><Credentials><AccessKeyId>ASIA"
            + given
            + "</AccessKeyId><SecretAccessKey>secret</SecretAccessKey><SessionToken>session-"
            + given
            + "</SessionToken><Expiration>"
            + Instant.now().plus(life)
            + "</Expiration></Credentials></AssumeRoleWithWebIdentityResult></AssumeRoleWithWebIdentityResponse>");
  }

  private String json() {
    given++;
    return "{\"Code\":\"Success\",\"AccessKeyId\":\"ASIA"
        + given
        + "\",\"SecretAccessKey\":\"secret\",\"Token\":\"session-"
        + given
        + "\",\"Expiration\":\""
        + Instant.now().plus(life)
        + "\"}";
  }

  private static void answer(HttpExchange exchange, int status, String body) throws IOException {
    byte[] bytes = body.getBytes(StandardCharsets.UTF_8);
    exchange.sendResponseHeaders(status, bytes.length == 0 ? -1 : bytes.length);
    exchange.getResponseBody().write(bytes);
  }

  @Override
  public void close() {
    server.stop(0);
  }
}
