package io.kvorum.server.agent.dns;

import com.google.protobuf.ByteString;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.nio.ByteBuffer;

/**
 * A resource record of class IN. Names are in lower case and end with a dot.
 *
 * @param owner the record's name, or {@link #OF_QUESTION}
 * @param data the encoded data, up to the target
 * @param target the name at the end of the data, or the empty string
 */
record Resource(String owner, int type, ByteString data, String target) {
  static final int A = 1;
  static final int NS = 2;
  static final int CNAME = 5;
  static final int SOA = 6;
  static final int AAAA = 28;
  static final int SRV = 33;
  static final int OPT = 41;
  static final int ANY = 255;

  static final int CLASS_IN = 1;

  /** Stands for the name in the question. */
  static final String OF_QUESTION = "@.";

  /** A registration can end at any moment, and a query on the loopback interface is cheap. */
  static final int TTL_SECONDS = 1;

  private static final String NAME_SERVER = "localhost.";
  private static final int REFRESH_SECONDS = 3_600;
  private static final int RETRY_SECONDS = 600;
  private static final int EXPIRE_SECONDS = 86_400;

  /** Returns {@link #A} or {@link #AAAA}. */
  static int typeOf(InetAddress address) {
    return address instanceof Inet4Address ? A : AAAA;
  }

  static Resource address(String owner, InetAddress address) {
    return new Resource(owner, typeOf(address), ByteString.copyFrom(address.getAddress()), "");
  }

  static Resource alias(String target) {
    return new Resource(OF_QUESTION, CNAME, ByteString.EMPTY, target);
  }

  static Resource service(ServiceInstance instance, int port, String target) {
    ByteBuffer data = ByteBuffer.allocate(3 * Short.BYTES);
    data.putShort((short) instance.priority());
    data.putShort((short) instance.weight());
    data.putShort((short) port);
    return new Resource(OF_QUESTION, SRV, ByteString.copyFrom(data.array()), target);
  }

  /** Returns the zone's SOA record, whose last field is the TTL of negative responses. */
  static Resource authority(String domain, long serial) {
    byte[] server = DnsNames.wire(NAME_SERVER);
    byte[] mailbox = DnsNames.wire("nobody.invalid.");
    ByteBuffer data = ByteBuffer.allocate(server.length + mailbox.length + 5 * Integer.BYTES);
    data.put(server).put(mailbox).putInt((int) serial);
    data.putInt(REFRESH_SECONDS).putInt(RETRY_SECONDS).putInt(EXPIRE_SECONDS).putInt(TTL_SECONDS);
    return new Resource(domain, SOA, ByteString.copyFrom(data.array()), "");
  }

  static Resource nameServer(String domain) {
    return new Resource(domain, NS, ByteString.EMPTY, NAME_SERVER);
  }
}
