package io.kvorum.server.front;

import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.QueryStringEncoder;
import java.net.URI;
import java.net.URISyntaxException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.Map;

/** Redirects as etcd sends them. Status 307 makes a client repeat the method and the body. */
public final class Redirects {
  private Redirects() {}

  /** Returns the path without repeated slashes and dot segments. A trailing slash is kept. */
  static String canonical(String path) {
    if (path.isEmpty()) {
      return "/";
    }
    if (!path.startsWith("/") || (!path.contains("//") && !path.contains("/."))) {
      return path;
    }
    ArrayDeque<String> segments = new ArrayDeque<>();
    for (String segment : path.split("/", -1)) {
      switch (segment) {
        case "", "." -> {}
        case ".." -> segments.pollLast();
        default -> segments.add(segment);
      }
    }
    return "/"
        + String.join("/", segments)
        + (path.endsWith("/") && !segments.isEmpty() ? "/" : "");
  }

  /** Sends the client to another path of this server, with the same query. */
  public static HttpResponse to(String path, HttpRequest request) {
    QueryStringEncoder target = new QueryStringEncoder(encoded(path));
    request.query().forEach((name, all) -> all.forEach(value -> target.addParam(name, value)));
    String location = target.toString();
    int status = HttpResponseStatus.TEMPORARY_REDIRECT.code();
    if (!request.method().equals("GET") && !request.method().equals("HEAD")) {
      return new HttpResponse(status, Map.of("Location", location), new byte[0]);
    }
    String link = "<a href=\"" + location.replace("&", "&amp;") + "\">Temporary Redirect</a>.\n\n";
    return new HttpResponse(
        status,
        Map.of("Location", location, "Content-Type", "text/html; charset=utf-8"),
        link.getBytes(StandardCharsets.UTF_8));
  }

  private static String encoded(String path) {
    try {
      return new URI(null, null, path, null).toASCIIString();
    } catch (URISyntaxException e) {
      throw new IllegalArgumentException("the target of a redirect is not an absolute path", e);
    }
  }
}
