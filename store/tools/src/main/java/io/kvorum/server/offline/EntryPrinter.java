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
 *
 * @param withIndex whether each line begins with the entry's index and a space
 * @param json whether each line is an object with the index and the request
 */
public record EntryPrinter(PrintStream out, boolean withIndex, boolean json) {
  void print(Entry entry) {
    if (entry.type() != EntryType.NORMAL || entry.data().length == 0) {
      return;
    }
    for (byte[] request : EtcdRequests.of(entry.data())) {
      String line = Base64.getEncoder().encodeToString(request);
      String plain = withIndex ? entry.index() + " " + line : line;
      out.println(json ? "{\"index\":" + entry.index() + ",\"request\":\"" + line + "\"}" : plain);
    }
  }
}
