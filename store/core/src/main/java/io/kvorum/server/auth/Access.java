package io.kvorum.server.auth;

import com.google.protobuf.ByteString;
import io.grpc.Context;
import io.grpc.Status;
import io.kvorum.client.EtcdError;
import io.kvorum.mvcc.KeySpan;
import io.kvorum.protocol.authpb.User;
import io.kvorum.protocol.etcdserverpb.PutRequest;
import io.kvorum.protocol.etcdserverpb.RequestOp;
import io.kvorum.protocol.etcdserverpb.TxnRequest;
import io.kvorum.protocol.etcdserverpb.WatchCreateRequest;
import io.kvorum.server.apply.LeaseKeys;
import java.security.SecureRandom;
import java.util.List;

/**
 * Whether the caller of the current call may have what is answered from this member's own state. What goes through the log is decided where it is applied, by
 * {@link AuthState}. Each check answers null, or the refusal; while auth is off every one answers null. Any thread.
 */
public final class Access {
  static final Context.Key<Credentials> CREDENTIALS = Context.key("credentials");

  private static final ByteString ZERO = ByteString.copyFrom(new byte[1]);
  private static final long DEFAULT_TTL_SECONDS = 300;

  private final AuthState state;
  private final Tokens tokens;

  public Access(AuthState state, Tokens tokens) {
    this.state = state;
    this.tokens = tokens;
  }

  /** What a call brought along; each may be null. */
  record Credentials(String token, String commonName) {}

  /** The common name that the current call is made under, null when a token or nothing counts instead. */
  public static String commonName() {
    Credentials credentials = CREDENTIALS.get();
    return credentials == null ? null : credentials.commonName;
  }

  /** With simple tokens of its own. */
  public static Access of(AuthState state) {
    return new Access(state, new SimpleTokens(System::nanoTime, DEFAULT_TTL_SECONDS, new SecureRandom(), 0));
  }

  /** Whether permissions are asked for at all. */
  public boolean enabled() {
    return state.view().enabled();
  }

  Tokens tokens() {
    return tokens;
  }

  /** Who makes the current call; to be asked in the call's context, and on a stream again for each message. */
  public Caller caller() {
    return enabled() ? caller(CREDENTIALS.get()) : Caller.NOBODY;
  }

  /** @param credentials null if the call brought none */
  Caller caller(Credentials credentials) {
    AuthView view = state.view();
    if (!view.enabled() || credentials == null) {
      return Caller.NOBODY;
    }
    if (credentials.token != null) {
      return tokens.resolve(credentials.token, view.revision());
    }
    return credentials.commonName == null ? Caller.NOBODY : Caller.of(credentials.commonName, view.revision());
  }

  /** Who makes the current call, for later checks of its stream. Take it before the check that admits the request, so that no change between the two is missed. */
  public Principal principal() {
    AuthView view = state.view();
    String certified = commonName();
    if (certified != null) {
      return new Principal(state::view, certified, ByteString.EMPTY);
    }
    String name = view.enabled() ? caller().name() : "";
    User user = view.findUser(name);
    return new Principal(state::view, name, user == null ? ByteString.EMPTY : user.getPassword());
  }

  /** The user of a token; empty when the token is null or not valid. */
  public String userOf(String token) {
    return token == null ? "" : tokens.resolve(token, state.view().revision()).name();
  }

  /** Whether a token that is not valid here may be of a login that this member has yet to apply. */
  public boolean mayBecomeValid(String token) {
    return tokens.knownFrom(token) > 0;
  }

  private KeyAccess keys(Caller caller) {
    return new KeyAccess(state.view(), caller);
  }

  /** READ on a range; take the view of the store before. */
  public EtcdError read(Caller caller, ByteString key, ByteString rangeEnd) {
    return keys(caller).read(key, rangeEnd);
  }

  /** The keys that the caller may read, sorted and disjoint; none if it is no user. Take the view of the store before. */
  public List<KeySpan> readable(Caller caller) {
    AuthView view = state.view();
    if (view.user(caller) != null) {
      return List.of();
    }
    return view.admin(caller) == null ? List.of(KeySpan.ALL) : view.permissions(caller.name()).read().spans();
  }

  /** READ on every one of these keys; with none of them, being a user. */
  public EtcdError readAll(Caller caller, List<byte[]> keys) {
    return keys(caller).readAll(keys);
  }

  /** READ on every key of a lease; if it has none, being a user. */
  public EtcdError readLease(Caller caller, long lease, LeaseKeys keys) {
    return keys(caller).readLease(lease, keys);
  }

  /** WRITE on every key of a lease; if it has none, being a user. */
  public EtcdError writeLease(Caller caller, long lease, LeaseKeys keys) {
    return keys(caller).writeLease(lease, keys);
  }

  /** A transaction that only reads; take the view of the store before. */
  public EtcdError readTxn(Caller caller, TxnRequest txn) {
    EtcdError refusal = caller.refusal();
    return refusal != null ? refusal : keys(caller).txn(txn, LeaseKeys.NONE);
  }

  /** Whether the current caller has WRITE on the key of a put. Apply decides it once more. */
  public boolean mayWrite(PutRequest put) {
    return !enabled() || readTxn(caller(), TxnRequest.newBuilder().addSuccess(RequestOp.newBuilder().setRequestPut(put)).build()) == null;
  }

  /** Whether the caller is a user. */
  public EtcdError user(Caller caller) {
    return state.view().user(caller);
  }

  /** Whether the caller has the root role. */
  public EtcdError admin(Caller caller) {
    return state.view().admin(caller);
  }

  /** For the watch service: READ on what is to be watched. */
  public Status watch(WatchCreateRequest request) {
    ByteString key = request.getKey().isEmpty() ? ZERO : request.getKey();
    EtcdError refusal = read(caller(), key, request.getRangeEnd());
    return refusal == null ? Status.OK : refusal.status();
  }
}
