package io.kvorum.server.offline;

import io.kvorum.raft.Entry;
import io.kvorum.raft.EntryType;
import java.io.PrintStream;
import java.util.Base64;

/**
 * Prints Raft log entries, one per line, as the base64 of the request. The request's fields below
 * 2000 are those of etcd's InternalRaftRequest. Entries without a request (a leader's first entry,
 * membership changes) print nothing. A lease that was granted together with its key prints two
 * lines: the grant and the put.
 */
public final class EntryPrinter {
  private final PrintStream out;
  private final boolean withIndex;

  /**
   * @param withIndex whether each line begins with the entry's index and a space
   */
  public EntryPrinter(PrintStream out, boolean withIndex) {
    this.out = out;
    this.withIndex = withIndex;
  }

  void print(Entry entry) {
    if (entry.type() != EntryType.NORMAL || entry.data().length == 0) {
      return;
    }
    for (byte[] request : EtcdRequests.of(entry.data())) {
      String line = Base64.getEncoder().encodeToString(request);
      out.println(withIndex ? entry.index() + " " + line : line);
    }
  }
}
