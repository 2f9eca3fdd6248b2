package io.kvorum.server.agent.dns;

import com.google.protobuf.ByteString;
import io.kvorum.server.agent.dns.Message.Question;
import java.net.InetAddress;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.random.RandomGenerator;

/** Makes the response to a query, from the zone or from an upstream resolver. Not thread-safe. */
final class Responder {
  private static final int TCP_BYTES_MAX = 65_535;

  /** The size of a datagram without EDNS. */
  private static final int DATAGRAM_BYTES_MIN = 512;

  /** The most that UDP over IPv4 carries. The loopback interface does not fragment it. */
  private static final int DATAGRAM_BYTES_MAX = 65_507;

  private static final int CLASS_ANY = 255;
  private static final int TYPE_TRANSFER_MIN = 251;
  private static final int TYPE_TRANSFER_MAX = 254;

  /** Finds the addresses of a host name outside the zone. */
  interface Hosts {
    /** Returns the addresses of one record type. The future fails if that is not known in time. */
    CompletableFuture<List<InetAddress>> addresses(String host, int type);
  }

  private final Zone zone;
  private final Optional<Forwarder> forwarder;
  private final Hosts hosts;
  private final DnsMeter meter;
  private final RandomGenerator random;

  Responder(
      Zone zone,
      Optional<Forwarder> forwarder,
      Hosts hosts,
      DnsMeter meter,
      RandomGenerator random) {
    this.zone = zone;
    this.forwarder = forwarder;
    this.hosts = hosts;
    this.meter = meter;
    this.random = random;
  }

  /** Returns the response, or nothing if the bytes are not a query. */
  Optional<CompletableFuture<ByteString>> respond(ByteString bytes, boolean tcp) {
    Optional<Message> query = Message.parse(bytes).filter(read -> !read.has(Message.RESPONSE));
    if (query.isEmpty()) {
      meter.malformed();
    }
    return query.map(read -> respond(read, tcp));
  }

  private CompletableFuture<ByteString> respond(Message query, boolean tcp) {
    if (query.has(Message.OPCODE)) {
      return failure(query, Answer.NOT_IMPLEMENTED, tcp);
    }
    // RFC 6891, section 6.1.1, allows one OPT record.
    if (query.question().isEmpty() || query.options().size() > 1) {
      return failure(query, Answer.FORMAT_ERROR, tcp);
    }
    Question question = query.question().get();
    int type = question.type();
    // A zone transfer has several responses, so it is not forwarded either.
    boolean served = type != Resource.OPT && (type < TYPE_TRANSFER_MIN || type > TYPE_TRANSFER_MAX);
    if (served && forwarder.isPresent() && !zone.contains(question.labels())) {
      return forward(query, type, tcp);
    }
    if (query.options().stream().anyMatch(edns -> edns.version() != 0)) {
      return failure(query, Answer.BAD_VERSION, tcp);
    }
    if (!served || (question.dnsClass() != Resource.CLASS_IN && question.dnsClass() != CLASS_ANY)) {
      return failure(query, Answer.REFUSED, tcp);
    }
    return withHosts(zone.answer(question.labels(), type), type)
        .thenApply(answer -> encode(query, answer, tcp));
  }

  private CompletableFuture<ByteString> forward(Message query, int type, boolean tcp) {
    return forwarder
        .orElseThrow()
        .forward(query, tcp)
        .handle((response, failure) -> {
          if (failure != null) {
            return encode(query, Answer.failure(Answer.SERVER_FAILURE), tcp);
          }
          meter.answered(type, response.code(), response.has(Message.TRUNCATED));
          // Equal queries share one response, so it may have the id of another one.
          return query.id().concat(response.bytes().substring(Message.ID_BYTES));
        });
  }

  /** Stub resolvers do not follow a CNAME, so the answer needs the addresses of its hosts. */
  private CompletableFuture<Answer> withHosts(Zone.Result result, int type) {
    List<CompletableFuture<List<InetAddress>>> lookups =
        result.hosts().stream().map(host -> hosts.addresses(host, type)).toList();
    return CompletableFuture.allOf(lookups.toArray(CompletableFuture<?>[]::new))
        .handle((all, failure) -> {
          List<InetAddress> found =
              lookups.stream()
                  .filter(lookup -> !lookup.isCompletedExceptionally())
                  .flatMap(lookup -> lookup.join().stream())
                  .toList();
          Answer answer = result.answer().withAddresses(found);
          return failure == null || answer.answers().stream().anyMatch(r -> r.type() == type)
              ? answer
              : Answer.failure(Answer.SERVER_FAILURE);
        });
  }

  private CompletableFuture<ByteString> failure(Message query, int code, boolean tcp) {
    return CompletableFuture.completedFuture(encode(query, Answer.failure(code), tcp));
  }

  private ByteString encode(Message query, Answer answer, boolean tcp) {
    int accepted = query.options().isEmpty() ? 0 : query.options().getFirst().datagramBytes();
    int bytesMax =
        tcp ? TCP_BYTES_MAX : Math.clamp(accepted, DATAGRAM_BYTES_MIN, DATAGRAM_BYTES_MAX);
    ResponseWriter.Response response =
        ResponseWriter.write(query, answer, bytesMax, tcp, forwarder.isPresent(), random);
    meter.answered(
        query.question().map(Question::type).orElse(0), answer.code(), response.truncated());
    return response.bytes();
  }
}
