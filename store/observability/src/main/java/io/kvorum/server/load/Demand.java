package io.kvorum.server.load;

import io.kvorum.server.share.Client;
import java.util.List;

/**
 * Knows until when clients need the member for small requests. The two that need it longest are
 * enough to tell any client whether another one does. One thread at a time writes, and any reads.
 */
final class Demand {
  record Need(Client client, long until) {}

  private record Longest(Need first, Need second) {}

  private volatile Longest longest;

  Demand(long now) {
    Need none = new Need(Client.NOBODY, now);
    longest = new Longest(none, none);
  }

  void extend(Client client, long until) {
    Longest before = longest;
    boolean isFirst = before.first.client.equals(client);
    if (until - before.first.until > 0) {
      longest = new Longest(new Need(client, until), isFirst ? before.second : before.first);
    } else if (!isFirst && until - before.second.until > 0) {
      longest = new Longest(before.first, new Need(client, until));
    }
  }

  boolean hasOtherThan(Client client, long now) {
    Longest known = longest;
    return (known.first.client.equals(client) ? known.second : known.first).until - now > 0;
  }

  List<Need> longest() {
    Longest known = longest;
    return List.of(known.first, known.second);
  }
}
