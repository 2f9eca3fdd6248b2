package io.kvorum.server.migrate;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.InvalidProtocolBufferException;
import io.kvorum.bbolt.BoltReader;
import io.kvorum.bbolt.Meta;
import io.kvorum.files.CheckedFiles;
import io.kvorum.protocol.etcdserverpb.AlarmMember;
import io.kvorum.protocol.internal.MachineState;
import io.kvorum.protocol.internal.StoredMember;
import io.kvorum.raft.Membership;
import io.kvorum.raft.MembershipChange;
import io.kvorum.server.base.FeatureLevel;
import io.kvorum.server.cluster.MemberIds;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * What ties etcd's database to its cluster, checked against the WAL. An import ignores all of it.
 *
 * @param database the file that holds the member's data
 * @param meta the database's meta page when it was read
 * @param index the last entry that the database contains
 * @param term the term of that entry
 * @param version the storage version
 * @param cluster the ids, members and alarms as of that entry
 */
public record EtcdMemberState(
    Path database, Meta meta, long index, long term, String version, MachineState cluster) {
  /** etcd 3.5 introduced the term, and 3.6 the storage version. */
  private static final String UNVERSIONED = "3.5.0";

  /**
   * Reads the database that etcd would use at its next start.
   *
   * @param snap the directory {@code member/snap}
   * @throws RefusedFileException if the version is unknown, or the database does not match the WAL
   */
  public static EtcdMemberState read(Path snap, EtcdWal wal) throws IOException {
    Path database = snap.resolve("db");
    // etcd records a snapshot from the leader before it moves that snapshot's database into place.
    Path received = snap.resolve("%016x.snap.db".formatted(wal.snapshot().index()));
    if (CheckedFiles.exists(received) && appliedIndex(database) < wal.snapshot().index()) {
      database = received;
    }
    try (SnapshotFile file = SnapshotFile.open(database)) {
      String version = EtcdState.read(BoltReader.open(file)).storageVersion();
      BoltReader reader = BoltReader.open(file);
      SortedMap<byte[], byte[]> meta = EtcdState.rows(reader, EtcdBuckets.META);
      long index = number(meta, EtcdBuckets.CONSISTENT_INDEX);
      long term = number(meta, EtcdBuckets.TERM);
      requireKnownVersion(version, index, term, wal);
      requireInWal(database, index, term, wal);
      MachineState cluster = cluster(reader, wal, index, version.isEmpty());
      return new EtcdMemberState(
          database, reader.meta(), index, term, version.isEmpty() ? UNVERSIONED : version, cluster);
    }
  }

  /** The size of the database without the unused end of the file. */
  public long databaseBytes() {
    return meta.pages() * meta.pageSize();
  }

  /** etcd opens its database before it locks the WAL, so one that was started may have written. */
  public void requireUnchanged() throws IOException {
    try (SnapshotFile file = SnapshotFile.open(database)) {
      if (!BoltReader.open(file).meta().equals(meta)) {
        throw new RefusedFileException(
            database + " was written to during the conversion; make sure that etcd stays stopped");
      }
    }
  }

  private static long appliedIndex(Path database) throws IOException {
    try (SnapshotFile file = SnapshotFile.open(database)) {
      return number(
          EtcdState.rows(BoltReader.open(file), EtcdBuckets.META), EtcdBuckets.CONSISTENT_INDEX);
    }
  }

  private static long number(SortedMap<byte[], byte[]> rows, byte[] key) {
    byte[] value = rows.get(key);
    return value == null || value.length != Long.BYTES ? 0 : ByteBuffer.wrap(value).getLong();
  }

  /** Takes the storage version, which etcd 3.5 leaves empty, and the last applied entry. */
  public static void requireKnownVersion(String version, long index, long term, EtcdWal wal)
      throws RefusedFileException {
    if (!version.isEmpty() && !version.matches("3\\.[67]\\.\\d+")) {
      throw new RefusedFileException("its storage version " + version + " is unknown");
    }
    if (index > 0 && (term == 0 || wal.snapshot().membership().isEmpty())) {
      throw new RefusedFileException(
          "it was written by etcd 3.4 or older, and only 3.5 to 3.7 can be converted; save a"
              + " snapshot and run kvorum import");
    }
  }

  private static void requireInWal(Path database, long index, long term, EtcdWal wal)
      throws RefusedFileException {
    if (index == 0 && wal.snapshot().index() == 0) {
      throw new RefusedFileException(
          "this member has not stored any entry of its cluster yet; run etcd until the member is"
              + " healthy, or replace the member");
    }
    if (index < wal.snapshot().index() || index > wal.lastIndex() || wal.term(index) != term) {
      throw new RefusedFileException(
          ("the WAL or the database is damaged: %s ends at entry %d of term %d, which is not among"
                  + " the WAL's entries %d to %d")
              .formatted(database, index, term, wal.snapshot().index(), wal.lastIndex()));
    }
  }

  /**
   * The cluster version is left empty, because members at different entries must agree on it, and
   * the first leader sets it. There are no founders, because etcd's log begins without members.
   */
  private static MachineState cluster(BoltReader reader, EtcdWal wal, long index, boolean repair)
      throws IOException {
    SortedMap<Long, StoredMember> members = new TreeMap<>(Long::compareUnsigned);
    SortedSet<Long> removed = new TreeSet<>(Long::compareUnsigned);
    List<AlarmMember> alarms = new ArrayList<>();
    try {
      for (byte[] json : EtcdState.rows(reader, EtcdBuckets.MEMBERS).values()) {
        StoredMember member = EtcdMemberJson.parse(new String(json, UTF_8)).member();
        members.put(member.getId(), member);
      }
      for (byte[] id : EtcdState.rows(reader, EtcdBuckets.MEMBERS_REMOVED).keySet()) {
        removed.add(Long.parseUnsignedLong(new String(id, UTF_8), 16));
      }
      for (byte[] alarm : EtcdState.rows(reader, EtcdBuckets.ALARM).keySet()) {
        alarms.add(AlarmMember.parseFrom(alarm));
      }
    } catch (InvalidProtocolBufferException | NumberFormatException malformed) {
      throw new RefusedFileException("an alarm or the id of a removed member is damaged");
    }
    SortedSet<Long> accepted = new TreeSet<>(removed);
    accepted.addAll(members.keySet());
    List<StoredMember> agreed = agreed(members, membership(wal, index, accepted), repair);
    if (agreed.stream().noneMatch(member -> member.getId() == wal.memberId())) {
      throw new RefusedFileException(
          "member "
              + MemberIds.hex(wal.memberId())
              + " was removed from its cluster, or has not finished joining it; replace the"
              + " member");
    }
    return MachineState.newBuilder()
        .setClusterId(wal.clusterId())
        .setFeatureLevel(FeatureLevel.FIRST)
        .addAllMembers(agreed)
        .addAllRemovedMembers(removed)
        .addAllAlarms(alarms)
        .build();
  }

  /**
   * The membership by which etcd's Raft counted votes at an index. The log also has the changes
   * that etcd refused, and a refused addition is one whose id the database has never stored.
   */
  private static Membership membership(EtcdWal wal, long index, SortedSet<Long> accepted)
      throws IOException {
    Membership membership = wal.snapshot().membership().orElseThrow();
    for (long next = wal.snapshot().index() + 1; next <= index; next++) {
      EtcdWal.Entry entry = wal.entry(next);
      if (entry.confChange()) {
        MembershipChange change = EtcdEntryTranslator.membershipChange(entry, 0);
        membership = accepted.contains(change.memberId()) ? membership.with(change) : membership;
      }
    }
    return membership;
  }

  /**
   * etcd 3.5 does not read the members from its database, and some of its releases leave a removed
   * member there, or fail to store a promotion. For that version the WAL decides.
   */
  private static List<StoredMember> agreed(
      SortedMap<Long, StoredMember> stored, Membership raft, boolean repair)
      throws RefusedFileException {
    List<StoredMember> members =
        stored.values().stream()
            .filter(member -> raft.contains(member.getId()))
            .map(member -> member.toBuilder().setIsLearner(raft.isLearner(member.getId())).build())
            .toList();
    boolean complete = members.size() == raft.voters().size() + raft.learners().size();
    if (!complete || (!repair && !members.equals(List.copyOf(stored.values())))) {
      throw new RefusedFileException(
          ("the database lists the members %s, but the WAL has the voters %s and the learners %s;"
                  + " save a snapshot and run kvorum import")
              .formatted(hex(stored.keySet()), hex(raft.voters()), hex(raft.learners())));
    }
    return members;
  }

  private static List<String> hex(Collection<Long> ids) {
    return ids.stream().map(MemberIds::hex).toList();
  }
}
