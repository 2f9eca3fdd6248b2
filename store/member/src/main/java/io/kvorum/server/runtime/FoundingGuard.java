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
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Keeps a member that has never had a leader from creating a cluster without all its founders. A
 * majority cannot tell a new cluster from lost volumes, because the member that knows may be down.
 *
 * <ol>
 *   <li>A founder shows that its log is empty by asking for a vote, or by granting one to this
 *       member.
 *   <li>Until all have shown that, this member counts no vote for itself. It waits without a limit,
 *       as any member without a quorum does.
 *   <li>A leader's message ends the wait, because the cluster exists then.
 * </ol>
 */
final class FoundingGuard implements MessageGuard {
  private static final Log LOG = Log.of(FoundingGuard.class);
  private static final String WAITING =
      "creating no cluster until all members have shown that they have no data; start them. To go"
          + " on without a member that you know has none, restart all others with"
          + " --initial-cluster-wait-for-all=false";

  /** An ordinary start needs a few messages too. The warning is repeated less and less often. */
  private static final int MESSAGES_BEFORE_WARNING = 8;

  private final MessageGuard first;
  private final Map<Long, String> awaited = new ConcurrentHashMap<>();
  private final AtomicInteger received = new AtomicInteger();

  /** Batches that {@code first} refuses do not count. */
  FoundingGuard(MessageGuard first, Genesis genesis) {
    this.first = first;
    genesis.founders().forEach(founder -> awaited.put(founder.id(), founder.name()));
    awaited.remove(genesis.memberId());
    if (!awaited.isEmpty()) {
      LOG.info(WAITING, "waiting-for", awaitedNames());
    }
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
    boolean grants = false;
    for (RaftMessage message : messages) {
      if (is(message, Type.APPEND, Type.HEARTBEAT)) {
        awaited.clear();
      } else if (is(message, Type.PRE_VOTE, Type.VOTE) && message.getIndex() == 0) {
        awaited.remove(from);
      } else if (is(message, Type.PRE_VOTE_RESPONSE, Type.VOTE_RESPONSE) && !message.getReject()) {
        awaited.remove(from);
        grants = true;
      }
    }
    int count = messages.isEmpty() ? 0 : received.incrementAndGet();
    if (!awaited.isEmpty() && count >= MESSAGES_BEFORE_WARNING && Integer.bitCount(count) == 1) {
      LOG.warn(WAITING, "waiting-for", awaitedNames());
    }
    return awaited.isEmpty() || !grants;
  }

  @SuppressWarnings("EnumOrdinal") // The peer protocol encodes a type as its ordinal.
  private static boolean is(RaftMessage message, Type one, Type other) {
    return message.getType() == one.ordinal() || message.getType() == other.ordinal();
  }

  private List<String> awaitedNames() {
    return awaited.values().stream().sorted().toList();
  }
}
