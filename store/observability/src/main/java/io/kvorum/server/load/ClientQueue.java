package io.kvorum.server.load;

import com.google.protobuf.ByteString;
import io.kvorum.server.base.TimeShare;
import io.kvorum.server.share.Client;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.SequencedMap;
import java.util.SequencedSet;
import java.util.concurrent.TimeUnit;

/**
 * One client's waiting requests and recent use. Small and large requests wait apart, and within
 * each kind the prefixes take turns. That matters behind kube-apiserver, where one client makes all
 * requests. Only {@link FairQueue} uses this class.
 */
final class ClientQueue {
  private static final int RESPONSE_SIZES_MAX = 128;
  private static final long LEARNED_BYTES_MIN = 4 << 10;
  private static final long BURST_NANOS = TimeUnit.SECONDS.toNanos(1);

  final Client client;
  final TimeShare share;
  final Map<Expense, TimeShare> expenses = new EnumMap<>(Expense.class);

  /** All waiting tickets, oldest first. */
  final SequencedSet<Ticket> waiting = new LinkedHashSet<>();

  long waitingBytes;
  int runningSmall;
  long runningSmallBytes;
  int runningLarge;
  long lastUsedAt;

  /** Until then, other clients must leave time for this one. */
  long neededUntil;

  private final SequencedMap<ByteString, SequencedSet<Ticket>> small = new LinkedHashMap<>();
  private final SequencedMap<ByteString, SequencedSet<Ticket>> large = new LinkedHashMap<>();

  /**
   * The recent cost of responses, by the hash of their prefix and kind. A collision only misjudges
   * a size.
   */
  private final SequencedMap<Integer, Long> responseBytes = new LinkedHashMap<>();

  private long rateReadyAt;

  ClientQueue(Client client, long now) {
    this.client = client;
    this.share = new TimeShare(now);
    this.neededUntil = now;
    this.rateReadyAt = now - BURST_NANOS;
  }

  void add(Ticket ticket) {
    waiting.add(ticket);
    waitingBytes += ticket.bytes;
    lines(ticket.large).computeIfAbsent(ticket.prefix, _ -> new LinkedHashSet<>()).add(ticket);
  }

  /** Removes a waiting ticket, and sends its prefix to the back. */
  void remove(Ticket ticket) {
    waiting.remove(ticket);
    waitingBytes -= ticket.bytes;
    SequencedSet<Ticket> line = lines(ticket.large).remove(ticket.prefix);
    line.remove(ticket);
    if (!line.isEmpty()) {
      lines(ticket.large).put(line.getFirst().prefix, line);
    }
  }

  /** Returns the next large or small ticket, or null. */
  Ticket next(boolean isLarge) {
    if (waiting.isEmpty()) {
      return null;
    }
    Map.Entry<ByteString, SequencedSet<Ticket>> line = lines(isLarge).firstEntry();
    return line == null ? null : line.getValue().getFirst();
  }

  /** Returns the newest ticket of the prefix that has the most requests or bytes waiting. */
  Ticket newestOfLongestLine(boolean byBytes) {
    SequencedSet<Ticket> longest = null;
    long most = -1;
    for (boolean isLarge : new boolean[] {true, false}) {
      for (SequencedSet<Ticket> line : lines(isLarge).values()) {
        long length = line.size() * (byBytes ? line.getLast().bytes : 1);
        if (length > most && line.getLast().kind != Ticket.Kind.PIECE) {
          most = length;
          longest = line;
        }
      }
    }
    return longest == null ? null : longest.getLast();
  }

  private SequencedMap<ByteString, SequencedSet<Ticket>> lines(boolean isLarge) {
    return isLarge ? large : small;
  }

  /** Returns the expected cost of a response in bytes, or the default for an unknown prefix. */
  long expectedBytes(Ticket ticket, long unknown) {
    return responseBytes.isEmpty() ? unknown : responseBytes.getOrDefault(slot(ticket), unknown);
  }

  private static int slot(Ticket ticket) {
    return 31 * ticket.prefix.hashCode() + ticket.kind.name().hashCode();
  }

  /** The estimate rises at once and falls slowly, so that a few small responses do not reset it. */
  void learn(Ticket ticket, long bytes) {
    long before = expectedBytes(ticket, 0);
    if (ticket.kind != Ticket.Kind.RANGE && Math.max(before, bytes) < LEARNED_BYTES_MIN) {
      return;
    }
    responseBytes.putLast(slot(ticket), Math.max(bytes, before - before / 8));
    if (responseBytes.size() > RESPONSE_SIZES_MAX) {
      responseBytes.pollFirstEntry();
    }
  }

  /** Whether the rate allows a request. A rate of 0 is no limit. */
  boolean withinRate(int rate, long now) {
    return rate == 0 || rateReadyAt + TimeUnit.SECONDS.toNanos(1) / rate - now <= 0;
  }

  void chargeRate(int rate, long now) {
    if (rate > 0) {
      rateReadyAt = now + Math.max(rateReadyAt - now, -BURST_NANOS);
      rateReadyAt += TimeUnit.SECONDS.toNanos(1) / rate;
    }
  }

  boolean isIdle() {
    return waiting.isEmpty() && runningSmall == 0 && runningLarge == 0;
  }
}
