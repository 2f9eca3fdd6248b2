package io.kvorum.server.agent.dns;

import java.net.InetAddress;
import java.util.List;
import java.util.stream.Stream;

/**
 * The content of a response, before it is cut to the size that the client accepts.
 *
 * @param code the response code
 * @param authoritative whether the name is in the zone
 * @param answers the records, of which a truncated response keeps the first ones
 * @param additional the addresses of SRV targets, which a response may leave out
 */
record Answer(
    int code,
    boolean authoritative,
    List<Resource> answers,
    List<Resource> authority,
    List<Resource> additional) {
  static final int NO_ERROR = 0;
  static final int FORMAT_ERROR = 1;
  static final int SERVER_FAILURE = 2;
  static final int NAME_ERROR = 3;
  static final int NOT_IMPLEMENTED = 4;
  static final int REFUSED = 5;
  static final int BAD_VERSION = 16;

  static Answer failure(int code) {
    return new Answer(code, false, List.of(), List.of(), List.of());
  }

  static Answer found(List<Resource> answers, List<Resource> additional) {
    return new Answer(NO_ERROR, true, answers, List.of(), additional);
  }

  /** Adds addresses: to the target if the answer is a CNAME, and otherwise to the asked name. */
  Answer withAddresses(List<InetAddress> addresses) {
    if (addresses.isEmpty()) {
      return this;
    }
    String owner = isAlias() ? answers.getFirst().target() : Resource.OF_QUESTION;
    Stream<Resource> added = addresses.stream().map(address -> Resource.address(owner, address));
    return found(Stream.concat(answers.stream(), added).distinct().toList(), additional);
  }

  boolean isAlias() {
    return !answers.isEmpty() && answers.getFirst().type() == Resource.CNAME;
  }
}
