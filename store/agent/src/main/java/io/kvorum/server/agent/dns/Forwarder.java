package io.kvorum.server.agent.dns;

import com.google.protobuf.ByteString;
import io.kvorum.server.agent.dns.DnsMeter.ForwardFailure;
import io.kvorum.server.agent.dns.Message.Question;
import io.kvorum.server.front.EventLoops;
import io.kvorum.server.logging.Log;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.Comparator;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * Forwards queries to upstream resolvers, unchanged and over the client's protocol. It has no
 * cache, and runs on the server's single network thread.
 *
 * <ol>
 *   <li>An {@link Exchange} asks the upstreams in their configured order. One that did not respond
 *       is asked last for {@value #AVOID_SECONDS} seconds.
 *   <li>Queries that differ only in their id share one exchange. So a query that an upstream
 *       forwards back to this agent waits for itself, until another upstream responds.
 *   <li>A loop that changes the query starts a new exchange on each round. At {@value
 *       #SAME_QUESTION_MAX} of them the question is refused until all of them have ended.
 * </ol>
 */
final class Forwarder {
  static final int EXCHANGES_MAX = 512;
  static final int QUERIES_MAX = 4_096;
  static final int SAME_QUESTION_MAX = 32;
  static final long AVOID_SECONDS = 10;

  private static final long LOG_SECONDS = 60;
  private static final Log LOG = Log.of(Forwarder.class);

  private record Key(ByteString withoutId, boolean tcp) {}

  private final List<InetSocketAddress> upstreams;
  private final EventLoops loop;
  private final DnsMeter meter;
  private final Map<Key, CompletableFuture<Message>> exchanges = new HashMap<>();
  private final Map<Question, Integer> exchangesByQuestion = new HashMap<>();
  private final Set<Question> looping = new HashSet<>();
  private final Set<InetSocketAddress> avoided = new HashSet<>();
  private final Set<ForwardFailure> logged = EnumSet.noneOf(ForwardFailure.class);
  private int queries;

  Forwarder(List<InetSocketAddress> upstreams, EventLoops loop, DnsMeter meter) {
    this.upstreams = upstreams;
    this.loop = loop;
    this.meter = meter;
  }

  /**
   * Forwards a query that has a question.
   *
   * @return the response, possibly with the id of an equal query; fails if there is none
   */
  CompletableFuture<Message> forward(Message query, boolean tcp) {
    meter.forwarded();
    Key key = new Key(query.bytes().substring(Message.ID_BYTES), tcp);
    Question question = query.question().orElseThrow();
    CompletableFuture<Message> response = exchanges.get(key);
    if (queries >= QUERIES_MAX || (response == null && exchanges.size() >= EXCHANGES_MAX)) {
      return failed(ForwardFailure.OVERLOAD);
    }
    if (response == null) {
      if (exchangesByQuestion.getOrDefault(question, 0) >= SAME_QUESTION_MAX) {
        addFor(looping, question, Exchange.TIMEOUT_SECONDS);
      }
      if (looping.contains(question)) {
        return failed(ForwardFailure.LOOP);
      }
      response = start(key, question, query);
    }
    queries++;
    return response
        .whenComplete((ignored, failure) -> queries--)
        .exceptionallyCompose(failure -> failed(ForwardFailure.NO_RESPONSE));
  }

  private CompletableFuture<Message> start(Key key, Question question, Message query) {
    List<InetSocketAddress> order =
        upstreams.stream().sorted(Comparator.comparing(avoided::contains)).toList();
    Exchange exchange =
        new Exchange(query, key.tcp(), order, loop, slow -> addFor(avoided, slow, AVOID_SECONDS));
    CompletableFuture<Message> response =
        exchange
            .response()
            .whenComplete((ignored, failure) -> {
              exchanges.remove(key);
              exchangesByQuestion.compute(question, (same, n) -> n == 1 ? null : n - 1);
            });
    exchanges.put(key, response);
    exchangesByQuestion.merge(question, 1, Integer::sum);
    exchange.start();
    return response;
  }

  /** Adds an element to a set for some time, and returns whether it is new. */
  private <T> boolean addFor(Set<T> set, T element, long seconds) {
    boolean added = set.add(element);
    if (added) {
      loop.group().schedule(() -> set.remove(element), seconds, TimeUnit.SECONDS);
    }
    return added;
  }

  private CompletableFuture<Message> failed(ForwardFailure reason) {
    meter.forwardFailed(reason);
    if (addFor(logged, reason, LOG_SECONDS)) {
      LOG.warn(
          "cannot forward a DNS query, so its client gets SERVFAIL",
          "reason",
          reason.explanation(),
          "dns-forward",
          upstreams.stream().map(DnsSettings::text).toList());
    }
    return CompletableFuture.failedFuture(new IOException(reason.explanation()));
  }
}
