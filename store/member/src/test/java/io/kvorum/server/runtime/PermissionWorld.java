package io.kvorum.server.runtime;

import static com.google.protobuf.ByteString.copyFromUtf8;

import io.grpc.Channel;
import io.grpc.ClientInterceptor;
import io.grpc.Metadata;
import io.grpc.stub.MetadataUtils;
import io.grpc.stub.StreamObserver;
import io.kvorum.protocol.authpb.Permission;
import io.kvorum.protocol.etcdserverpb.AuthEnableRequest;
import io.kvorum.protocol.etcdserverpb.AuthGrpc;
import io.kvorum.protocol.etcdserverpb.AuthRoleAddRequest;
import io.kvorum.protocol.etcdserverpb.AuthRoleGrantPermissionRequest;
import io.kvorum.protocol.etcdserverpb.AuthUserAddRequest;
import io.kvorum.protocol.etcdserverpb.AuthUserGrantRoleRequest;
import io.kvorum.protocol.etcdserverpb.AuthenticateRequest;
import io.kvorum.protocol.etcdserverpb.KVGrpc;
import io.kvorum.protocol.etcdserverpb.LeaseGrantRequest;
import io.kvorum.protocol.etcdserverpb.LeaseGrpc;
import io.kvorum.protocol.etcdserverpb.PutRequest;
import io.kvorum.protocol.etcdserverpb.WatchCreateRequest;
import io.kvorum.protocol.etcdserverpb.WatchGrpc;
import io.kvorum.protocol.etcdserverpb.WatchRequest;
import io.kvorum.protocol.etcdserverpb.WatchResponse;
import io.kvorum.server.base.Observers;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;

/** The users, keys and leases that {@link PermissionTable} speaks of. */
public final class PermissionWorld {
  private static final Metadata.Key<String> TOKEN = Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER);
  private static final long SECONDS = 20;

  private final Channel channel;
  private final String secret;

  public PermissionWorld(Channel channel, String secret) {
    this.channel = channel;
    this.secret = secret;
  }

  public static ClientInterceptor token(String token) {
    Metadata headers = new Metadata();
    if (token != null) {
      headers.put(TOKEN, token);
    }
    return MetadataUtils.newAttachHeadersInterceptor(headers);
  }

  public static void put(Channel channel, String token, String key, String value) {
    KVGrpc.newBlockingStub(channel).withInterceptors(token(token)).put(PutRequest.newBuilder().setKey(copyFromUtf8(key)).setValue(copyFromUtf8(value)).build());
  }

  /** Makes it all and switches permissions on; the users' tokens. */
  public Map<String, String> build() {
    put(channel, null, "a", "0");
    put(channel, null, "secret-key", secret);
    lease(77, "z");
    lease(78, "b");
    AuthGrpc.AuthBlockingStub auth = AuthGrpc.newBlockingStub(channel);
    List<String> users = List.of("ended", "bare", "reader", "writer", "keeper", "root");
    users.forEach(user -> auth.userAdd(AuthUserAddRequest.newBuilder().setName(user).setPassword(user).build()));
    role(auth, "reader", Permission.Type.READ);
    role(auth, "writer", Permission.Type.WRITE);
    role(auth, "keeper", Permission.Type.READWRITE);
    auth.roleAdd(AuthRoleAddRequest.newBuilder().setName("root").build());
    auth.userGrantRole(AuthUserGrantRoleRequest.newBuilder().setUser("root").setRole("root").build());
    auth.authEnable(AuthEnableRequest.getDefaultInstance());
    Map<String, String> tokens = new HashMap<>();
    users.forEach(user -> tokens.put(user, auth.authenticate(AuthenticateRequest.newBuilder().setName(user).setPassword(user).build()).getToken()));
    return tokens;
  }

  private void lease(long id, String key) {
    LeaseGrpc.newBlockingStub(channel).leaseGrant(LeaseGrantRequest.newBuilder().setID(id).setTTL(1_000).build());
    KVGrpc.newBlockingStub(channel).put(PutRequest.newBuilder().setKey(copyFromUtf8(key)).setValue(copyFromUtf8("0")).setLease(id).build());
  }

  private static void role(AuthGrpc.AuthBlockingStub auth, String name, Permission.Type type) {
    auth.roleAdd(AuthRoleAddRequest.newBuilder().setName(name).build());
    Permission permission = Permission.newBuilder().setPermType(type).setKey(copyFromUtf8("a")).setRangeEnd(copyFromUtf8("c")).build();
    auth.roleGrantPermission(AuthRoleGrantPermissionRequest.newBuilder().setName(name).setPerm(permission).build());
    auth.userGrantRole(AuthUserGrantRoleRequest.newBuilder().setUser(name).setRole(name).build());
  }

  /** A watch stream of one user. */
  public static final class Stream implements AutoCloseable {
    private final BlockingQueue<WatchResponse> answers = new LinkedBlockingQueue<>();
    private final StreamObserver<WatchRequest> requests;

    public Stream(Channel channel, String token) {
      requests =
          WatchGrpc.newStub(channel)
              .withInterceptors(token(token))
              .watch(
                  Observers.of(
                      answers::add,
                      reason -> answers.add(WatchResponse.newBuilder().setCancelReason(reason.getMessage()).build()),
                      () -> answers.add(WatchResponse.newBuilder().setCancelReason("completed").build())));
    }

    public void watch(String key) {
      requests.onNext(WatchRequest.newBuilder().setCreateRequest(WatchCreateRequest.newBuilder().setKey(copyFromUtf8(key))).build());
    }

    public WatchResponse next() throws InterruptedException {
      WatchResponse answer = answers.poll(SECONDS, TimeUnit.SECONDS);
      if (answer == null) {
        throw new AssertionError("nothing came");
      }
      return answer;
    }

    @Override
    public void close() {
      requests.onCompleted();
    }
  }
}
