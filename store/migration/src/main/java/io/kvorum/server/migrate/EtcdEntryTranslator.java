package io.kvorum.server.migrate;

import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.UnknownFieldSet;
import io.kvorum.protocol.etcdserverpb.RequestOp;
import io.kvorum.protocol.etcdserverpb.TxnRequest;
import io.kvorum.protocol.internal.Attributes;
import io.kvorum.protocol.internal.ClusterMemberAttrSetRequest;
import io.kvorum.protocol.internal.LogRequest;
import io.kvorum.protocol.internal.MemberContext;
import io.kvorum.protocol.internal.StoredMember;
import io.kvorum.raft.Entry;
import io.kvorum.raft.EntryType;
import io.kvorum.raft.MembershipChange;
import io.kvorum.server.apply.AuthRules;
import io.kvorum.server.apply.LeaseState;
import io.kvorum.server.apply.LogRequests;
import io.kvorum.server.apply.RequestKind;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Turns an entry of etcd's log into an entry with the same index, term and effect. An entry that
 * changes nothing that is kept becomes empty, like the first entry of a leader.
 *
 * <p>All members must translate an entry alike. The result may depend on the users and leases just
 * before the entry, because members that have the same entry also have the same earlier entries.
 */
final class EtcdEntryTranslator {
  private static final int REQUEST_ID = 1;
  private static final int V2_REQUEST = 2;
  private static final int HEADER = 100;

  /** A range, a login, the cluster version, a downgrade, and a test of downgrades. */
  private static final Set<Integer> WITHOUT_EFFECT = Set.of(3, 1012, 1300, 1302, 9900);

  /** Kvorum's own fields of {@link LogRequest} begin here. */
  private static final int FIRST_OWN_FIELD = 2000;

  private static final Pattern V2_ATTRIBUTES =
      Pattern.compile("/0/members/([0-9a-f]{1,16})/attributes");

  /**
   * The flags that etcd consults when it applies an entry. Kvorum puts them into the entry.
   *
   * @param strictTransactions whether all releases of this version of etcd check permissions in
   *     transactions as Kvorum does
   */
  record Rules(int maxLearners, long minLeaseTtlSeconds, boolean strictTransactions) {}

  private final Rules rules;
  private final AuthRules auth;
  private final LeaseState leases;

  /** The caller applies each translated entry to these users and leases before the next one. */
  EtcdEntryTranslator(Rules rules, AuthRules auth, LeaseState leases) {
    this.rules = rules;
    this.auth = auth;
    this.leases = leases;
  }

  Entry translate(EtcdWal.Entry entry) throws IOException {
    if (entry.confChange()) {
      byte[] change = membershipChange(entry, rules.maxLearners()).encode();
      return new Entry(entry.term(), entry.index(), EntryType.MEMBERSHIP, 0, change);
    }
    try {
      byte[] data = request(entry).map(LogRequest::toByteArray).orElse(new byte[0]);
      return new Entry(entry.term(), entry.index(), EntryType.NORMAL, 0, data);
    } catch (InvalidProtocolBufferException malformed) {
      throw refused(entry, "cannot be decoded");
    }
  }

  static MembershipChange membershipChange(EtcdWal.Entry entry, int maxLearners)
      throws IOException {
    ProtoFields change = ProtoFields.parse(entry.data());
    long id = change.number(3);
    String text = change.bytes(4).toStringUtf8();
    EtcdMemberJson json = EtcdMemberJson.parse(text.isEmpty() ? "{}" : text);
    MembershipChange.Kind kind =
        switch (Math.clamp(change.number(2), -1, Integer.MAX_VALUE)) {
          case 0 ->
              json.promotion() ? MembershipChange.Kind.PROMOTE : MembershipChange.Kind.ADD_VOTER;
          case 1 -> MembershipChange.Kind.REMOVE;
          case 2 -> MembershipChange.Kind.UPDATE;
          case 3 -> MembershipChange.Kind.ADD_LEARNER;
          default -> throw refused(entry, "is an unknown change of the membership");
        };
    MemberContext context =
        MemberContext.newBuilder()
            .setId(id)
            .setName(json.member().getName())
            .addAllPeerUrls(json.member().getPeerUrlsList())
            .setIsLearner(kind == MembershipChange.Kind.ADD_LEARNER)
            .setMaxLearners(maxLearners)
            .build();
    return new MembershipChange(kind, id, context.toByteArray());
  }

  private Optional<LogRequest> request(EtcdWal.Entry entry) throws IOException {
    ProtoFields fields = ProtoFields.parse(entry.data());
    if (fields.has(V2_REQUEST)) {
      return v2Request(fields);
    }
    List<Integer> kinds =
        fields.present().stream().filter(field -> field != REQUEST_ID && field != HEADER).toList();
    if (WITHOUT_EFFECT.containsAll(kinds)) {
      return Optional.empty();
    }
    LogRequest parsed = LogRequests.parse(entry.data().toByteArray());
    int kind = kinds.getFirst();
    if (kinds.size() > 1 || kind >= FIRST_OWN_FIELD || parsed.getUnknownFields().hasField(kind)) {
      throw refused(entry, "is a request of an unknown version of etcd, with the fields " + kinds);
    }
    LogRequest.Builder request =
        parsed.toBuilder().setUnknownFields(UnknownFieldSet.getDefaultInstance());
    // No call waits for this entry, and etcd's id must not be mistaken for that of one.
    request.setHeader(parsed.getHeader().toBuilder().clearId().setOwn(skipsPermissions(parsed)));
    if (parsed.hasLeaseGrant()) {
      long ttl = Math.max(parsed.getLeaseGrant().getTTL(), rules.minLeaseTtlSeconds());
      request.setLeaseGrant(parsed.getLeaseGrant().toBuilder().setTTL(ttl));
    }
    requireCertainEffect(entry, parsed);
    return Optional.of(request.build());
  }

  /** etcd 3.5 announces a member through the v2 API. Nothing else of the v2 store is kept. */
  private static Optional<LogRequest> v2Request(ProtoFields request) throws RefusedFileException {
    Matcher path = V2_ATTRIBUTES.matcher(request.bytes(3).toStringUtf8());
    if (!path.matches()) {
      return Optional.empty();
    }
    StoredMember member = EtcdMemberJson.parse(request.bytes(4).toStringUtf8()).member();
    var announcement =
        ClusterMemberAttrSetRequest.newBuilder()
            .setMemberId(Long.parseUnsignedLong(path.group(1), 16))
            .setMemberAttributes(
                Attributes.newBuilder()
                    .setName(member.getName())
                    .addAllClientUrls(member.getClientUrlsList()));
    return Optional.of(LogRequest.newBuilder().setClusterMemberAttrSet(announcement).build());
  }

  /**
   * etcd checks some requests before it proposes them, and not again. It also lets anybody revoke a
   * lease without keys, and the root role any lease, however old the credentials are.
   */
  private boolean skipsPermissions(LogRequest request) {
    if (request.hasLeaseRevoke()) {
      // Only the root role may compact.
      boolean root = auth.refusal(RequestKind.COMPACTION, request, leases) == null;
      return root || leases.keysOf(request.getLeaseRevoke().getID()).isEmpty();
    }
    return request.hasCompaction() || request.hasLeaseGrant() || request.hasAlarm();
  }

  private void requireCertainEffect(EtcdWal.Entry entry, LogRequest request)
      throws RefusedFileException {
    boolean plainPassword =
        !request.getAuthUserAdd().getPassword().isEmpty()
            || !request.getAuthUserChangePassword().getPassword().isEmpty();
    boolean hashed =
        !request.getAuthUserAdd().getHashedPassword().isEmpty()
            || !request.getAuthUserChangePassword().getHashedPassword().isEmpty();
    if (plainPassword && !hashed && !request.getAuthUserAdd().getOptions().getNoPassword()) {
      throw undecided(entry, "sets a password in the format of etcd 3.4");
    }
    if (request.hasTxn() && !rules.strictTransactions() && !isPermitted(request)) {
      TxnRequest txn = request.getTxn();
      TxnRequest.Builder checked =
          TxnRequest.newBuilder()
              .addAllCompare(txn.getCompareList())
              .addAllSuccess(checkedByEarlyReleases(txn.getSuccessList()))
              .addAllFailure(checkedByEarlyReleases(txn.getFailureList()));
      if (isPermitted(request.toBuilder().setTxn(checked).build())) {
        throw undecided(entry, "is a transaction that only some patch releases of etcd permit");
      }
    }
  }

  private boolean isPermitted(LogRequest txn) {
    return auth.refusal(RequestKind.TXN, txn, leases) == null;
  }

  /** Early releases of 3.5 and 3.6 ignore nested transactions, and a put's lease and old value. */
  private static List<RequestOp> checkedByEarlyReleases(List<RequestOp> operations) {
    return operations.stream()
        .filter(operation -> !operation.hasRequestTxn())
        .map(operation ->
            operation.hasRequestPut()
                ? RequestOp.newBuilder()
                    .setRequestPut(operation.getRequestPut().toBuilder().clearLease().clearPrevKv())
                    .build()
                : operation)
        .toList();
  }

  private static RefusedFileException undecided(EtcdWal.Entry entry, String what) {
    return refused(
        entry,
        what
            + ", so etcd must apply it; start etcd again, stop the clients, and then stop etcd with"
            + " SIGTERM");
  }

  private static RefusedFileException refused(EtcdWal.Entry entry, String what) {
    return new RefusedFileException("entry " + entry.index() + " of the WAL " + what);
  }
}
