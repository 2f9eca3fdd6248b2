package io.kvorum.server.migrate;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.kvorum.raft.HardState;
import io.kvorum.raft.Membership;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * The Raft state that etcd's WAL adds up to: the ids, the hard state, the newest committed
 * snapshot, and the entries after that snapshot. Only the positions of those entries are kept in
 * memory, and etcd takes a snapshot every {@code --snapshot-count} entries.
 */
public final class EtcdWal {
  /**
   * One entry of etcd's log. Its data is a {@code ConfChange} or an {@code InternalRaftRequest}.
   */
  record Entry(long term, long index, boolean confChange, ByteString data) {}

  /** The position of a snapshot. etcd 3.4 did not record the membership. */
  record Snapshot(long index, long term, Optional<Membership> membership) {}

  private record Place(long term, EtcdWalFile file, long offset) {}

  private static final int CONF_CHANGE = 1;

  private final List<Place> places = new ArrayList<>();
  private final TreeMap<Long, Snapshot> uncommitted = new TreeMap<>();
  private long firstPlaced = 1;
  private ByteString metadata = ByteString.EMPTY;
  private long memberId;
  private long clusterId;
  private HardState state = HardState.EMPTY;
  private Snapshot snapshot = new Snapshot(0, 0, Optional.of(Membership.EMPTY));

  private EtcdWal() {}

  /**
   * Reads and verifies all files, which must stay open while the result is used.
   *
   * @throws RefusedFileException if a file is damaged or entries are missing
   */
  public static EtcdWal read(EtcdWalDirectory directory) throws IOException {
    EtcdWal wal = new EtcdWal();
    Optional<Integer> checksum = Optional.empty();
    for (EtcdWalFile file : directory.files()) {
      boolean last = file.equals(directory.files().getLast());
      checksum = Optional.of(file.scan(checksum, last, frame -> wal.accept(file, frame)));
    }
    wal.requireComplete(directory);
    return wal;
  }

  private void accept(EtcdWalFile file, EtcdWalFile.Frame frame) throws IOException {
    try {
      ProtoFields fields = ProtoFields.parse(frame.data());
      // The checksum does not cover the type, so each type checks that the data suits it.
      boolean valid =
          switch (Math.clamp(frame.type(), 0, Integer.MAX_VALUE)) {
            case EtcdWalFile.METADATA -> identify(frame.data(), fields);
            case EtcdWalFile.ENTRY -> place(fields, file, frame.offset());
            case EtcdWalFile.HARD_STATE -> advance(fields);
            case EtcdWalFile.SNAPSHOT -> note(fields);
            default -> false;
          };
      if (!valid || metadata.isEmpty()) {
        throw file.damaged(
            frame.offset(),
            "a record of type " + frame.type() + " is unknown or contradicts the earlier records");
      }
    } catch (InvalidProtocolBufferException | IllegalArgumentException malformed) {
      throw file.damaged(frame.offset(), "a record cannot be decoded");
    }
  }

  private boolean identify(ByteString data, ProtoFields fields) {
    if (metadata.isEmpty()) {
      metadata = data;
      memberId = fields.number(1);
      clusterId = fields.number(2);
    }
    return metadata.equals(data) && memberId != 0 && clusterId != 0;
  }

  /** An entry replaces the one with its index and all later ones. */
  private boolean place(ProtoFields fields, EtcdWalFile file, long offset)
      throws InvalidProtocolBufferException {
    if (fields.number(1) == CONF_CHANGE) {
      // Its readers rely on this check.
      ProtoFields.parse(fields.bytes(4));
    }
    long index = counter(fields, 3);
    if (index < firstPlaced || index > lastPlaced() + 1) {
      // Only a snapshot can fill this gap, which requireComplete checks.
      places.clear();
      firstPlaced = index;
    }
    dropFrom(index);
    places.add(new Place(counter(fields, 2), file, offset));
    return index > 0 && fields.number(2) > 0 && Long.compareUnsigned(fields.number(1), 1) <= 0;
  }

  private boolean advance(ProtoFields fields) {
    HardState before = state;
    state = new HardState(counter(fields, 1), fields.number(2), counter(fields, 3));
    adoptCommittedSnapshot();
    return state.term() >= before.term() && !fields.has(4);
  }

  /** A snapshot from the leader also discards the entries that conflict with it. */
  private boolean note(ProtoFields fields) throws InvalidProtocolBufferException {
    ProtoFields members = ProtoFields.parse(fields.bytes(3));
    Membership membership =
        new Membership(new TreeSet<>(members.numbers(1)), new TreeSet<>(members.numbers(2)));
    Snapshot noted =
        new Snapshot(
            counter(fields, 1),
            counter(fields, 2),
            Optional.of(membership).filter(known -> !known.voters().isEmpty()));
    if (noted.index() > snapshot.index()) {
      if (isPlaced(noted.index()) && placeOf(noted.index()).term() != noted.term()) {
        dropFrom(noted.index());
      }
      uncommitted.put(noted.index(), noted);
      adoptCommittedSnapshot();
    }
    return true;
  }

  /** Reads a term or an index, which must not overflow when it is incremented. */
  private static long counter(ProtoFields fields, int field) {
    long value = fields.number(field);
    if (value < 0 || value == Long.MAX_VALUE) {
      throw new IllegalArgumentException("a term or an index is out of range");
    }
    return value;
  }

  /** etcd records a snapshot before the hard state, and ignores it if it crashed between them. */
  private void adoptCommittedSnapshot() {
    var committed = uncommitted.headMap(state.commit(), true);
    if (committed.isEmpty()) {
      return;
    }
    snapshot = committed.lastEntry().getValue();
    committed.clear();
    if (snapshot.index() >= firstPlaced) {
      places.subList(0, (int) Math.min(places.size(), snapshot.index() + 1 - firstPlaced)).clear();
      firstPlaced = snapshot.index() + 1;
    }
  }

  private void dropFrom(long index) {
    places.subList((int) (index - firstPlaced), places.size()).clear();
  }

  private boolean isPlaced(long index) {
    return index >= firstPlaced && index <= lastPlaced();
  }

  private long lastPlaced() {
    return firstPlaced + places.size() - 1;
  }

  private Place placeOf(long index) {
    return places.get((int) (index - firstPlaced));
  }

  private void requireComplete(EtcdWalDirectory directory) throws RefusedFileException {
    String damaged = "the WAL in " + directory.path() + " is damaged: ";
    if (metadata.isEmpty()) {
      throw new RefusedFileException(damaged + "it does not name its member");
    }
    if (firstPlaced > snapshot.index() + 1) {
      throw new RefusedFileException(
          damaged
              + "entries "
              + (snapshot.index() + 1)
              + " to "
              + (firstPlaced - 1)
              + " are missing");
    }
    if (state.commit() > lastIndex()) {
      throw new RefusedFileException(
          damaged
              + "it ends at entry "
              + lastIndex()
              + ", but "
              + state.commit()
              + " is committed");
    }
  }

  public long memberId() {
    return memberId;
  }

  public long clusterId() {
    return clusterId;
  }

  /**
   * The newest hard state. etcd writes entries before the hard state of their term, so after a torn
   * write the term is that of the last entry, in which this member cannot have voted yet.
   */
  public HardState hardState() {
    long lastTerm = term(lastIndex());
    return lastTerm > state.term() ? new HardState(lastTerm, 0, state.commit()) : state;
  }

  /**
   * Whether {@code etcdutl snapshot restore} wrote this WAL and no leader has added to it. It ends
   * with a snapshot in term 1, and etcd's first leader has term 2.
   */
  public boolean isFreshlyRestored() {
    return snapshot.term() == 1 && lastIndex() == snapshot.index();
  }

  Snapshot snapshot() {
    return snapshot;
  }

  public long lastIndex() {
    return Math.max(snapshot.index(), lastPlaced());
  }

  /** Takes an index from that of the snapshot to {@link #lastIndex}. */
  long term(long index) {
    return index == snapshot.index() ? snapshot.term() : placeOf(index).term();
  }

  /** Takes an index above that of the snapshot, up to {@link #lastIndex}. */
  Entry entry(long index) throws IOException {
    Place place = placeOf(index);
    EtcdWalFile.Frame frame =
        place
            .file()
            .frameAt(place.offset())
            .orElseThrow(
                () -> place.file().damaged(place.offset(), "it changed while it was read"));
    ProtoFields fields = ProtoFields.parse(frame.data());
    return new Entry(place.term(), index, fields.number(1) == CONF_CHANGE, fields.bytes(4));
  }
}
