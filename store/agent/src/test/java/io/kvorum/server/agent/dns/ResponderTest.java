package io.kvorum.server.agent.dns;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.kvorum.client.ServiceEntry;
import io.kvorum.server.base.Fuzz;
import io.netty.buffer.Unpooled;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.channel.socket.DatagramPacket;
import io.netty.handler.codec.DecoderException;
import io.netty.handler.codec.dns.DatagramDnsQuery;
import io.netty.handler.codec.dns.DatagramDnsQueryDecoder;
import io.netty.handler.codec.dns.DatagramDnsResponse;
import io.netty.handler.codec.dns.DefaultDnsQuestion;
import io.netty.handler.codec.dns.DefaultDnsRawRecord;
import io.netty.handler.codec.dns.DnsRecordType;
import io.netty.handler.codec.dns.DnsResponseCode;
import io.netty.handler.codec.dns.DnsSection;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Test;

/** Tests DNS queries from the bytes of a datagram to the response, without a socket. */
class ResponderTest {
  private static final InetSocketAddress SOMEBODY = new InetSocketAddress("127.0.0.1", 5_353);
  private static final int IN = 1;

  private final ServiceMap table = new ServiceMap("services/");
  private final Responder responder =
      new Responder(new Zone("services.kvorum.local.", table, new Random(1)), new DnsMeter());

  @Test
  void each_query_that_can_be_read_is_answered() throws Exception {
    table.put(
        ByteString.copyFromUtf8("services/web/a"),
        ByteString.copyFromUtf8(new ServiceEntry("10.0.0.1:80", Map.of()).toJson()));
    table.reached(7);
    List<byte[]> samples =
        List.of(
            DnsMessage.query(1, 0, "web.services.kvorum.local", Resource.A, IN, 0, 0),
            DnsMessage.query(2, 0, "_web._tcp.services.kvorum.local", Resource.SRV, IN, 1_232, 0),
            DnsMessage.query(3, 0, "a.web.services.kvorum.local", Resource.ANY, IN, 65_535, 1));
    int refused = Fuzz.of(1_500, samples).refusedWith(DecoderException.class).run(this::answer);
    assertThat(refused).isPositive();
  }

  private void answer(byte[] input) {
    EmbeddedChannel channel = new EmbeddedChannel(new DatagramDnsQueryDecoder());
    try {
      channel.writeInbound(new DatagramPacket(Unpooled.wrappedBuffer(input), SOMEBODY, SOMEBODY));
      DatagramDnsQuery query = channel.readInbound();
      for (boolean tcp : new boolean[] {false, true}) {
        DatagramDnsResponse response =
            new DatagramDnsResponse(SOMEBODY, SOMEBODY, query.id(), query.opCode());
        responder.respond(query, response, tcp);
        assertThat(response.count(DnsSection.QUESTION)).isLessThanOrEqualTo(1);
      }
    } finally {
      channel.finishAndReleaseAll();
    }
  }

  @Test
  void a_second_opt_record_is_a_format_error() {
    table.reached(7);
    DatagramDnsQuery query = new DatagramDnsQuery(SOMEBODY, SOMEBODY, 1);
    query.addRecord(
        DnsSection.QUESTION, new DefaultDnsQuestion("web.services.kvorum.local.", DnsRecordType.A));
    for (DnsResponseCode code : List.of(DnsResponseCode.NXDOMAIN, DnsResponseCode.FORMERR)) {
      query.addRecord(
          DnsSection.ADDITIONAL,
          new DefaultDnsRawRecord(".", DnsRecordType.OPT, 1_232, 0, Unpooled.EMPTY_BUFFER));
      DatagramDnsResponse response = new DatagramDnsResponse(SOMEBODY, SOMEBODY, 1);
      responder.respond(query, response, false);
      assertThat(response.code()).isEqualTo(code);
      assertThat(response.count(DnsSection.ADDITIONAL)).isEqualTo(1);
      response.release();
    }
    query.release();
  }
}
