package io.kvorum.server.bootstrap;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.Test;

/** Runs against a name server inside the test. */
class DnsLookupTest {
  private static final int HEADER_BYTES = 12;
  private static final int ANSWER = 0x8180;
  private static final int NAME_ERROR = 0x8183;
  private static final int SRV = 33;

  /**
   * Responds to one query: with a record for {@code _etcd-server}, and with none for other names.
   */
  private static void answer(DatagramSocket server) {
    try {
      DatagramPacket packet = new DatagramPacket(new byte[512], 512);
      server.receive(packet);
      ByteBuffer question = ByteBuffer.wrap(packet.getData(), 0, packet.getLength());
      String text = new String(packet.getData(), StandardCharsets.ISO_8859_1);
      boolean known = text.contains("_etcd-server\u0004_tcp");
      // The type and class follow the name. The rest of the query is not echoed.
      int end = text.indexOf('\0', HEADER_BYTES) + 5;
      ByteBuffer out = ByteBuffer.allocate(512);
      out.putShort(question.getShort()).putShort((short) (known ? ANSWER : NAME_ERROR));
      out.putShort((short) 1).putShort((short) (known ? 1 : 0)).putInt(0);
      out.put(packet.getData(), HEADER_BYTES, end - HEADER_BYTES);
      if (known) {
        byte[] target = "\u0002m1\u0007example\0".getBytes(StandardCharsets.ISO_8859_1);
        out.putShort((short) 0xc00c).putShort((short) SRV).putShort((short) 1).putInt(60);
        out.putShort((short) (6 + target.length)).putShort((short) 0).putShort((short) 5);
        out.putShort((short) 2380).put(target);
      }
      server.send(new DatagramPacket(out.array(), out.position(), packet.getSocketAddress()));
    } catch (IOException closed) {
      // The test has closed the socket.
    }
  }

  @Test
  void reads_srv_records_and_says_which_name_has_none() throws Exception {
    try (DatagramSocket server = new DatagramSocket(0, InetAddress.getLoopbackAddress())) {
      Thread.ofVirtual()
          .start(() -> {
            while (!server.isClosed()) {
              answer(server);
            }
          });
      DnsLookup lookup = new DnsLookup("127.0.0.1:" + server.getLocalPort());
      assertThat(lookup.targets("_etcd-server._tcp.example"))
          .containsExactly(new SrvDiscovery.Target("m1.example.", 2380));
      assertThatThrownBy(() -> lookup.targets("_etcd-server-ssl._tcp.example"))
          .isInstanceOf(IOException.class)
          .hasMessageStartingWith("lookup _etcd-server-ssl._tcp.example: ");
    }
  }
}
