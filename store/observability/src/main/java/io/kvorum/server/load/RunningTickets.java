package io.kvorum.server.load;

/**
 * The tickets in progress, oldest first. They are linked to each other, because every request
 * passes here, and a set would need a node and an identity hash for each. Not thread-safe.
 */
final class RunningTickets {
  private Ticket oldest;
  private Ticket newest;

  /** Returns null if none is in progress. */
  Ticket oldest() {
    return oldest;
  }

  void add(Ticket ticket) {
    ticket.older = newest;
    if (newest == null) {
      oldest = ticket;
    } else {
      newest.newer = ticket;
    }
    newest = ticket;
  }

  void remove(Ticket ticket) {
    if (ticket.older == null) {
      oldest = ticket.newer;
    } else {
      ticket.older.newer = ticket.newer;
    }
    if (ticket.newer == null) {
      newest = ticket.older;
    } else {
      ticket.newer.older = ticket.older;
    }
    ticket.older = null;
    ticket.newer = null;
  }
}
