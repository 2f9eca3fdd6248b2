package io.kvorum.server.runtime;

import io.kvorum.protocol.internal.RaftMessage;
import io.kvorum.protocol.internal.RaftMessages;
import io.kvorum.raft.Message.Type;
import io.kvorum.server.cluster.Genesis;
import io.kvorum.server.logging.Log;
import io.kvorum.server.peer.MessageGuard;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Implements {@code --initial-cluster-wait-for-all} for a member that has never had a leader. A
 * majority cannot tell a new cluster from lost volumes, because the member that knows may be down.
 *
 * <ol>
 *   <li>Each founder campaigns, and its requests for votes show whether its log is empty.
 *   <li>Until all have shown an empty log, this member neither votes for an empty log nor counts
 *       votes for its own. It waits without a limit, as any member without a quorum does.
 *   <li>A leader's message ends the wait, because the cluster exists then.
 * </ol>
 */
final class FoundingGuard implements MessageGuard {
  private static final Log LOG = Log.of(FoundingGuard.class);

  private final MessageGuard first;
  private final Map<Long, String> awaited = new ConcurrentHashMap<>();

  /** Batches that {@code first} refuses do not count. */
  FoundingGuard(MessageGuard first, Genesis genesis) {
    this.first = first;
    genesis.founders().forEach(founder -> awaited.put(founder.id(), founder.name()));
    awaited.remove(genesis.memberId());
    logAwaited();
  }

  @Override
  public void annotate(long to, RaftMessages.Builder batch) {
    first.annotate(to, batch);
  }

  @Override
  public boolean admits(long from, RaftMessages batch) {
    return first.admits(from, batch)
        && (awaited.isEmpty() || admitsWhileWaiting(from, batch.getMessagesList()));
  }

  private boolean admitsWhileWaiting(long from, List<RaftMessage> messages) {
    boolean electsEmptyLog = false;
    for (RaftMessage message : messages) {
      if (is(message, Type.APPEND, Type.HEARTBEAT)) {
        awaited.clear();
      } else if (is(message, Type.PRE_VOTE_RESPONSE, Type.VOTE_RESPONSE)) {
        electsEmptyLog = true;
      } else if (is(message, Type.PRE_VOTE, Type.VOTE) && message.getIndex() == 0) {
        electsEmptyLog = true;
        if (awaited.remove(from) != null) {
          logAwaited();
        }
      }
    }
    return awaited.isEmpty() || !electsEmptyLog;
  }

  @SuppressWarnings("EnumOrdinal") // The peer protocol encodes a type as its ordinal.
  private static boolean is(RaftMessage message, Type one, Type other) {
    return message.getType() == one.ordinal() || message.getType() == other.ordinal();
  }

  private void logAwaited() {
    if (!awaited.isEmpty()) {
      LOG.warn(
          "creating no cluster until all members have shown that they have no data; start them",
          "waiting-for",
          awaited.values().stream().sorted().toList());
    }
  }
}
