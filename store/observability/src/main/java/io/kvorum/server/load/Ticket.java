package io.kvorum.server.load;

import com.google.protobuf.ByteString;
import io.kvorum.server.share.Client;

/** One request, or one piece of a streamed range, in a {@link FairQueue}. */
final class Ticket {
  /** What a request tells about its cost before it runs. */
  enum Kind {
    /** It writes a few keys. Its response is small unless earlier ones were not. */
    POINT,
    /** It reads a few keys. Their values are small unless earlier ones were not. */
    GET,
    /** It reads or deletes a range, whose size only earlier requests can tell. */
    RANGE,
    /**
     * It continues a streamed range, or parses JSON. It is large, is never refused, and has paid
     * its rate.
     */
    PIECE
  }

  enum State {
    NEW,
    WAITING,
    RUNNING,
    DONE
  }

  /** Hears what became of a ticket that had to wait. It is called without a lock. */
  interface Waiter {
    void start(Ticket ticket);

    void refuse(Ticket ticket);
  }

  final Client client;
  final ByteString prefix;
  final Kind kind;
  final long bytes;
  final Waiter waiter;

  // These belong to the queue.
  State state = State.NEW;
  ClientQueue owner;
  Ticket older;
  Ticket newer;
  long expectedBytes;
  boolean large;
  boolean waited;
  boolean refused;
  long arrivedAt;
  long startedAt;

  Ticket(Client client, ByteString prefix, Kind kind, long bytes, Waiter waiter) {
    this.client = client;
    this.prefix = prefix;
    this.kind = kind;
    this.bytes = bytes;
    this.waiter = waiter;
  }
}
