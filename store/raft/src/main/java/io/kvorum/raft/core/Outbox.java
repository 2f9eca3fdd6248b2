package io.kvorum.raft.core;

import io.kvorum.raft.Entry;
import io.kvorum.raft.Message;
import io.kvorum.raft.SnapshotMeta;
import java.util.ArrayList;
import java.util.List;

/**
 * Messages since the last Ready, in two heaps: those that depend on nothing that is not durable yet, and promises. Bounded by what one step
 * may answer: a message for each member and the window of each follower.
 */
final class Outbox {
  private final long self;
  private List<Message> now = List.of();
  private List<Message> promises = List.of();

  Outbox(long self) {
    this.self = self;
  }

  boolean isEmpty() {
    return now.isEmpty() && promises.isEmpty();
  }

  void send(Message message) {
    now = added(now, message);
  }

  void promise(Message message) {
    promises = added(promises, message);
  }

  void sendOrPromise(Message message, boolean waitsForDisk) {
    if (waitsForDisk) {
      promise(message);
    } else {
      send(message);
    }
  }

  List<Message> takeNow() {
    List<Message> taken = now;
    now = List.of();
    return taken;
  }

  List<Message> takePromises() {
    List<Message> taken = promises;
    promises = List.of();
    return taken;
  }

  /** Drops the oldest promises beyond {@code max}, as the network might. */
  void limitPromises(int max) {
    if (promises.size() > max) {
      promises.subList(0, promises.size() - max).clear();
    }
  }

  Message heartbeat(long to, long term, long commit, long commitTerm, long round) {
    return new Message(Message.Type.HEARTBEAT, self, to, term, commitTerm, 0, commit, false, 0, round, List.of(), null);
  }

  Message heartbeatResponse(long to, long term, long commit, long round, boolean slow) {
    return new Message(Message.Type.HEARTBEAT_RESPONSE, self, to, term, 0, 0, commit, slow, 0, round, List.of(), null);
  }

  Message transferRequest(long to, long transferee) {
    return new Message(Message.Type.TRANSFER_LEADER, self, to, 0, 0, 0, 0, false, 0, transferee, List.of(), null);
  }

  Message timeoutNow(long to, long term) {
    return new Message(Message.Type.TIMEOUT_NOW, self, to, term, 0, 0, 0, false, 0, 0, List.of(), null);
  }

  Message append(long to, long term, long previousIndex, long previousTerm, long commit, List<Entry> entries) {
    return new Message(Message.Type.APPEND, self, to, term, previousTerm, previousIndex, commit, false, 0, 0, entries, null);
  }

  Message matched(long to, long term, long index, long indexTerm, long commit) {
    return new Message(Message.Type.APPEND_RESPONSE, self, to, term, indexTerm, index, commit, false, 0, 0, List.of(), null);
  }

  Message rejected(long to, long term, long index, long hintIndex, long hintTerm, long commit) {
    return new Message(Message.Type.APPEND_RESPONSE, self, to, term, hintTerm, index, commit, true, hintIndex, 0, List.of(), null);
  }

  Message vote(Message.Type type, long to, long term, long lastIndex, long lastTerm, boolean transfer) {
    return new Message(type, self, to, term, lastTerm, lastIndex, 0, false, 0, transfer ? Message.CONTEXT_YES : 0, List.of(), null);
  }

  Message voteAnswer(Message.Type type, long to, long term, boolean granted, long commit, long commitTerm) {
    return new Message(type, self, to, term, commitTerm, 0, commit, !granted, 0, 0, List.of(), null);
  }

  Message snapshot(long to, long term, long commit, SnapshotMeta meta) {
    return new Message(Message.Type.SNAPSHOT, self, to, term, meta.term(), meta.index(), commit, false, 0, 0, List.of(), meta);
  }

  Message repairRequest(long to, long index, long term, boolean snapshot) {
    return new Message(Message.Type.REPAIR_REQUEST, self, to, 0, term, index, 0, false, 0, snapshot ? Message.CONTEXT_YES : 0, List.of(), null);
  }

  Message comparisonRequest(long to, long index, long term, long lastIndex) {
    return new Message(Message.Type.REPAIR_REQUEST, self, to, 0, term, index, 0, false, lastIndex, 0, List.of(), null);
  }

  Message repairResponse(long to, long index, long indexTerm, List<Entry> entries, long commit, long commitTerm, long snapshotIndex) {
    return new Message(Message.Type.REPAIR_RESPONSE, self, to, 0, commitTerm, index, commit, false, snapshotIndex, indexTerm, entries, null);
  }

  Message repairSnapshot(long to, SnapshotMeta meta) {
    return new Message(Message.Type.REPAIR_SNAPSHOT, self, to, 0, meta.term(), meta.index(), 0, false, 0, 0, List.of(), meta);
  }

  Message readRequest(long to, long term, long context) {
    return new Message(Message.Type.READ_INDEX, self, to, 0, term, 0, 0, false, 0, context, List.of(), null);
  }

  Message readAnswer(long to, long context, long index, long indexTerm) {
    return new Message(Message.Type.READ_INDEX_RESPONSE, self, to, 0, indexTerm, Math.max(index, 0), 0, index < 0, 0, context, List.of(), null);
  }

  Message proposal(long to, List<Entry> entries) {
    return new Message(Message.Type.PROPOSE, self, to, 0, 0, 0, 0, false, 0, 0, entries, null);
  }

  private static List<Message> added(List<Message> to, Message message) {
    List<Message> list = to.isEmpty() ? new ArrayList<>(4) : to;
    list.add(message);
    return list;
  }
}
