package io.kvorum.server.agent.copy;

import io.kvorum.mvcc.Change;
import io.kvorum.protocol.etcdserverpb.ResponseHeader;
import java.util.Comparator;
import java.util.List;

/**
 * All mirrored pairs as of one revision.
 *
 * @param header of the answer that fixed the revision
 * @param pairs by ascending mod_revision, then in key order
 */
record Base(ResponseHeader header, List<Change> pairs) {
  /** Returns the base of pairs in key order, whose list it sorts and keeps. */
  static Base of(ResponseHeader header, List<Change> pairs) {
    pairs.sort(Comparator.comparingLong(Change::main));
    long main = 0;
    int sub = 0;
    for (int i = 0; i < pairs.size(); i++) {
      Change pair = pairs.get(i);
      sub = pair.main() == main ? sub + 1 : 0;
      main = pair.main();
      pairs.set(i, Changes.at(pair, sub));
    }
    return new Base(header, pairs);
  }

  long revision() {
    return header.getRevision();
  }
}
