package io.kvorum.server.runtime.directory;

import io.kvorum.mvcc.RepairSupport;
import io.kvorum.mvcc.StoreCorruptException;
import io.kvorum.server.cluster.Members;
import io.kvorum.server.maintenance.RepairLog;
import io.kvorum.server.peer.RepairClient;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/** Connects the store's repairs to the other members and to the member's {@link RepairLog}. */
public final class StoreRepairs implements RepairSupport {
  private record Peers(RepairClient client, Members members) {}

  public final StoreIdentity identity;
  public final SetAsideTrimmer setAside;

  private final RepairLog log;
  private final CompletableFuture<StoreDamagedException> reopen = new CompletableFuture<>();
  private volatile Peers peers;
  private volatile boolean stopping;

  public StoreRepairs(RepairLog log, StoreIdentity identity, SetAsideTrimmer setAside) {
    this.identity = identity;
    this.setAside = setAside;
    this.log = log;
  }

  /** The members are part of the store's checkpoint, so they are known only once it is open. */
  public void connect(RepairClient client, Members members) {
    peers = new Peers(client, members);
  }

  /** Completes if the member has to start again. */
  public CompletableFuture<StoreDamagedException> reopenNeeded() {
    return reopen;
  }

  /** Ends all waiting for repairs, so that Raft's thread can stop. */
  public void stop() {
    stopping = true;
  }

  @Override
  public Fetched fetch(List<Wanted> records) {
    Peers known = peers;
    return known == null
        ? new Fetched(Map.of(), false, "this member is still starting")
        : known.client().records(known.members().view().members().values(), records);
  }

  @Override
  public void found(Part part, Path file, String what) {
    log.found(of(part), file.toString(), what);
  }

  @Override
  public void waiting(Part part, Path file, String reason) {
    log.waiting(of(part), file.toString(), reason);
  }

  @Override
  public void repaired(Part part, Path file, String how, long fetchedBytes) {
    log.repaired(of(part), file.toString(), how, fetchedBytes);
  }

  @Override
  public void reopen(StoreCorruptException damage, boolean replace) {
    reopen.complete(new StoreDamagedException(damage, replace));
  }

  @Override
  public void makeRoom(long bytes) {
    setAside.makeRoom(bytes);
  }

  @Override
  public boolean isStopping() {
    return stopping;
  }

  private static RepairLog.Part of(Part part) {
    return switch (part) {
      case SEGMENT -> RepairLog.Part.SEGMENT;
      case SIDE_FILE -> RepairLog.Part.SIDE_FILE;
      case MANIFEST -> RepairLog.Part.MANIFEST;
    };
  }
}
