package io.kvorum.server.agent.probe;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.Writer;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;

/** Answers each request with the next text of a script, and repeats the last one. */
final class ScriptedServer implements AutoCloseable {
  /** At the end of a response, this keeps the connection open. */
  static final String STALL = "<stall>";

  /** Each request as its lines. */
  final List<List<String>> requests = new CopyOnWriteArrayList<>();

  private final ServerSocket listening;
  private volatile List<String> script = List.of(response(200));

  ScriptedServer() throws IOException {
    this(new ServerSocket(0, 50, InetAddress.ofLiteral("127.0.0.1")));
  }

  ScriptedServer(ServerSocket listening) {
    this.listening = listening;
    Thread.ofPlatform().daemon().start(this::accept);
  }

  static String response(int status, String... headers) {
    String lines = headers.length == 0 ? "" : String.join("\r\n", headers) + "\r\n";
    return "HTTP/1.1 " + status + " X\r\n" + lines + "Content-Length: 0\r\n\r\n";
  }

  static String redirect(String location) {
    return response(302, "Location: " + location);
  }

  int port() {
    return listening.getLocalPort();
  }

  synchronized void answer(String... responses) {
    requests.clear();
    script = List.of(responses);
  }

  private void accept() {
    try {
      while (true) {
        Socket client = listening.accept();
        Thread.ofPlatform().daemon().start(() -> serve(client));
      }
    } catch (IOException closed) {
      // The test is over.
    }
  }

  private synchronized String next(List<String> request) {
    requests.add(request);
    return script.get(Math.min(requests.size(), script.size()) - 1);
  }

  private void serve(Socket client) {
    try (client) {
      BufferedReader in =
          new BufferedReader(
              new InputStreamReader(client.getInputStream(), StandardCharsets.UTF_8));
      List<String> request = new ArrayList<>();
      for (String line = in.readLine(); line != null && !line.isEmpty(); line = in.readLine()) {
        request.add(line);
      }
      String response = next(request);
      client.getOutputStream().write(response.replace(STALL, "").getBytes(StandardCharsets.UTF_8));
      if (response.endsWith(STALL)) {
        in.transferTo(Writer.nullWriter());
      }
    } catch (IOException disconnected) {
      // A probe may hang up at any time.
    }
  }

  @Override
  public void close() throws IOException {
    listening.close();
  }
}
