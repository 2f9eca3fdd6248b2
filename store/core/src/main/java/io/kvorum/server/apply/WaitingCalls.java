package io.kvorum.server.apply;

import io.grpc.Status;
import io.kvorum.client.EtcdError;
import io.kvorum.raft.RaftStatus;

/** The calls of this member that wait for the outcome of an entry. Apply asks it; the way into the log fills it. */
public interface WaitingCalls {
  /** Nobody waits: for replay and tests. */
  WaitingCalls NONE = requestId -> null;

  /** The call that waits for this request, or null: it came from another member, was given up, or is being replayed. */
  Waiting find(long requestId);

  /** Called on the raft thread or the peer port when role, term or leader of this member changed. */
  default void leadershipChanged(RaftStatus status) {}

  /** Called on the raft thread after a snapshot was installed. No call gets an outcome for the entries that it covers. */
  default void snapshotInstalled() {}

  /** One waiting call; only the first outcome counts. Implementations never throw. */
  interface Waiting {
    /**
     * @param answer the response message
     */
    void succeeded(Object answer);

    void refused(EtcdError reason);

    /** As {@link #refused}, for a reason that etcd has no error for. */
    void rejected(Status reason);

    /** The request was applied, but there is no response to it. */
    void responseDropped(Status reason);
  }
}
