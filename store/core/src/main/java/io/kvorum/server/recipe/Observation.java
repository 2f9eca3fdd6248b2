package io.kvorum.server.recipe;

import com.google.protobuf.ByteString;
import io.kvorum.protocol.etcdserverpb.RangeResponse;
import io.kvorum.protocol.etcdserverpb.ResponseHeader;
import io.kvorum.protocol.etcdserverpb.WatchCreateRequest;
import io.kvorum.protocol.etcdserverpb.WatchResponse;
import io.kvorum.protocol.mvccpb.Event;
import io.kvorum.protocol.mvccpb.KeyValue;
import io.kvorum.protocol.v3electionpb.LeaderResponse;

/**
 * Tells who leads, each change of what the leader says, and each new leader, until the call ends.
 *
 * <p>Each observer reads its own copy of a value. So a method that waits for a change must not
 * refer to one, and a value counts against the heap until the client has taken it.
 */
final class Observation implements Runnable {
  private final LocalStore store;
  private final WaitingLine line;
  private final PacedStream<LeaderResponse> out;
  private final Programs programs;

  /** The leader's key as of a revision. It is empty if there is no leader. */
  private record Leader(ByteString key, long revision) {}

  Observation(
      LocalStore store, WaitingLine line, PacedStream<LeaderResponse> out, Programs programs) {
    this.store = store;
    this.line = line;
    this.out = out;
    this.programs = programs;
  }

  @Override
  public void run() {
    while (true) {
      Leader leader = sendOwner();
      if (leader.key().isEmpty()) {
        leader = sendFirstCandidate(leader);
      }
      if (!leader.key().isEmpty()) {
        follow(leader);
      }
    }
  }

  private Leader sendOwner() {
    RangeResponse oldest = line.owner();
    if (oldest.getKvsCount() == 0) {
      return new Leader(ByteString.EMPTY, oldest.getHeader().getRevision());
    }
    return programs.holding(oldest, () -> send(oldest.getHeader(), oldest.getKvs(0)));
  }

  /** Waits for a candidate. Returns {@code none} if a compaction has ended the watch first. */
  private Leader sendFirstCandidate(Leader none) {
    WatchCreateRequest request =
        WatchCreateRequest.newBuilder()
            .setKey(line.prefix())
            .setRangeEnd(line.end())
            .setStartRevision(none.revision())
            .addFilters(WatchCreateRequest.FilterType.NODELETE)
            .build();
    try (LocalStore.Watching watching = store.watch(request)) {
      for (var response = watching.next(); response != null; response = watching.next()) {
        if (response.getEventsCount() > 0) {
          KeyValue key = response.getEvents(0).getKv();
          var header = response.getHeader().toBuilder().setRevision(key.getModRevision()).build();
          return programs.holding(response, () -> send(header, key));
        }
      }
    }
    return none;
  }

  /** Sends the leader's values until its key is deleted. */
  private void follow(Leader leader) {
    WatchCreateRequest request =
        WatchCreateRequest.newBuilder()
            .setKey(leader.key())
            .setStartRevision(leader.revision() + 1)
            .build();
    try (LocalStore.Watching watching = store.watch(request)) {
      boolean leads = true;
      while (leads) {
        leads = sendNext(watching);
      }
    }
  }

  private boolean sendNext(LocalStore.Watching watching) {
    WatchResponse response = watching.next();
    return response != null && programs.holding(response, () -> sendUntilDeletion(response));
  }

  private boolean sendUntilDeletion(WatchResponse response) {
    for (Event event : response.getEventsList()) {
      if (event.getType() == Event.EventType.DELETE) {
        return false;
      }
      send(response.getHeader(), event.getKv());
    }
    return true;
  }

  private Leader send(ResponseHeader header, KeyValue key) {
    out.send(LeaderResponse.newBuilder().setHeader(header).setKv(key).build());
    // The key may share its array with the value.
    return new Leader(ByteString.copyFrom(key.getKey().asReadOnlyByteBuffer()), header.getRevision());
  }
}
