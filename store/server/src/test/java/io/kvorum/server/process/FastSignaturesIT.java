package io.kvorum.server.process;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import io.netty.handler.ssl.util.InsecureTrustManagerFactory;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import javax.net.ssl.SSLContext;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** The JDK takes over without an error, so no other test notices a library that is not shipped. */
@EnabledOnOs(
    value = OS.LINUX,
    architectures = {"amd64", "aarch64"})
class FastSignaturesIT {
  @Test
  void aMemberLoadsTheLibraryOfItsDistribution(@TempDir Path temp) throws Exception {
    try (Processes members = new Processes(temp, 1)) {
      int port = members.clientPort(0);
      Process member =
          members.start(0, "--auto-tls", "--listen-client-urls=https://127.0.0.1:" + port);
      members.awaitLine(0, "ready to serve client requests");
      Path mappings = Path.of("/proc/" + member.pid() + "/maps");
      for (int i = 0; !Files.readString(mappings).contains("libamazonCorretto"); i++) {
        assertThat(i).as("handshakes").isLessThan(2_000);
        assertThat(members.log(0)).content().doesNotContain("a library is missing");
        SSLContext tls = SSLContext.getInstance("TLS");
        tls.init(null, InsecureTrustManagerFactory.INSTANCE.getTrustManagers(), null);
        try (Socket socket = tls.getSocketFactory().createSocket("127.0.0.1", port)) {
          socket.setSoTimeout(60_000);
          socket
              .getOutputStream()
              .write(
                  "GET /version HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n"
                      .getBytes(US_ASCII));
          assertThat(socket.getInputStream()).asString(US_ASCII).contains("200 OK");
        }
      }
    }
  }
}
