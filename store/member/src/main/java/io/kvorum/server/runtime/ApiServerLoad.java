package io.kvorum.server.runtime;

import com.google.protobuf.ByteString;
import io.grpc.Channel;
import io.grpc.ClientInterceptor;
import io.grpc.ClientInterceptors;
import io.grpc.Metadata;
import io.grpc.stub.MetadataUtils;
import io.grpc.stub.StreamObserver;
import io.kvorum.protocol.etcdserverpb.Compare;
import io.kvorum.protocol.etcdserverpb.DeleteRangeRequest;
import io.kvorum.protocol.etcdserverpb.KVGrpc;
import io.kvorum.protocol.etcdserverpb.LeaseGrantRequest;
import io.kvorum.protocol.etcdserverpb.LeaseGrpc;
import io.kvorum.protocol.etcdserverpb.PutRequest;
import io.kvorum.protocol.etcdserverpb.RangeRequest;
import io.kvorum.protocol.etcdserverpb.RangeResponse;
import io.kvorum.protocol.etcdserverpb.RequestOp;
import io.kvorum.protocol.etcdserverpb.TxnRequest;
import io.kvorum.protocol.etcdserverpb.WatchCreateRequest;
import io.kvorum.protocol.etcdserverpb.WatchGrpc;
import io.kvorum.protocol.etcdserverpb.WatchProgressRequest;
import io.kvorum.protocol.etcdserverpb.WatchRequest;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;

/** The requests of a kube-apiserver, as a part of {@link TrainingLoad}. Thread-safe. */
final class ApiServerLoad {
  private static final int RESOURCES = 7;
  private static final int VALUE_BYTES_MAX = 4_096;
  private static final int PAGE_KEYS = 20;
  private static final long TIMEOUT_SECONDS = 30;

  private final Channel channel;
  private final List<StreamObserver<WatchRequest>> watches = new ArrayList<>();

  ApiServerLoad(Channel member) {
    channel = ClientInterceptors.intercept(member, header("client-api-version", "3.6"));
  }

  /** Watches each resource until the current gRPC context is cancelled. */
  synchronized void watchAfter(long revision) {
    var stub = WatchGrpc.newStub(channel).withInterceptors(header("hasleader", "true"));
    for (int i = 0; i < RESOURCES; i++) {
      var create = WatchCreateRequest.newBuilder().setKey(key(i, "/")).setRangeEnd(key(i, "0"));
      create.setStartRevision(revision + 1).setPrevKv(true).setProgressNotify(true);
      watches.add(stub.watch(new TrainingLoad.Ignoring<>()));
      watches.getLast().onNext(WatchRequest.newBuilder().setCreateRequest(create).build());
    }
  }

  private static ClientInterceptor header(String name, String value) {
    Metadata headers = new Metadata();
    headers.put(Metadata.Key.of(name, Metadata.ASCII_STRING_MARSHALLER), value);
    return MetadataUtils.newAttachHeadersInterceptor(headers);
  }

  /** Creates, reads and updates an object. Some numbers add the API server's rarer requests. */
  void object(int number) {
    ThreadLocalRandom random = ThreadLocalRandom.current();
    ByteString key = key(number, "/default/object-" + Long.toHexString(random.nextLong()));
    byte[] value = new byte[random.nextInt(VALUE_BYTES_MAX)];
    random.nextBytes(value);
    var put = PutRequest.newBuilder().setKey(key).setValue(ByteString.copyFrom(value));
    if (number % 9 == 0) {
      var grant = LeaseGrantRequest.newBuilder().setTTL(TIMEOUT_SECONDS).build();
      var leases = LeaseGrpc.newBlockingStub(channel);
      put.setLease(
          leases.withDeadlineAfter(TIMEOUT_SECONDS, TimeUnit.SECONDS).leaseGrant(grant).getID());
    }
    var write = RequestOp.newBuilder().setRequestPut(put);
    long created = ifUnchanged(key, 0, write);
    kv().range(RangeRequest.newBuilder().setKey(key).setLimit(1).build());
    long updated = ifUnchanged(key, created, write);
    if (number % 4 == 0) {
      var delete = DeleteRangeRequest.newBuilder().setKey(key);
      // Half of the deletions conflict with the update.
      ifUnchanged(key, number % 8 == 0 ? created : updated, write.setRequestDeleteRange(delete));
    }
    if (number % 10 == 0) {
      list(number);
    }
  }

  private long ifUnchanged(ByteString key, long revision, RequestOp.Builder change) {
    var txn = TxnRequest.newBuilder().addSuccess(change);
    txn.addCompareBuilder()
        .setKey(key)
        .setTarget(Compare.CompareTarget.MOD)
        .setModRevision(revision);
    if (revision != 0) {
      txn.addFailureBuilder().getRequestRangeBuilder().setKey(key);
    }
    return kv().txn(txn.build()).getHeader().getRevision();
  }

  private void list(int number) {
    var range = RangeRequest.newBuilder().setKey(key(number, "/")).setRangeEnd(key(number, "0"));
    kv().range(range.clone().setCountOnly(true).build());
    kv().range(range.clone().setKeysOnly(true).build());
    RangeResponse page = kv().range(range.setLimit(PAGE_KEYS).build());
    if (page.getMore()) {
      range
          .setKey(page.getKvsList().getLast().getKey())
          .setRevision(page.getHeader().getRevision());
      kv().range(range.build());
    }
    var progress = WatchRequest.newBuilder().setProgressRequest(WatchProgressRequest.newBuilder());
    synchronized (this) {
      watches.forEach(watch -> watch.onNext(progress.build()));
    }
  }

  private KVGrpc.KVBlockingStub kv() {
    return KVGrpc.newBlockingStub(channel).withDeadlineAfter(TIMEOUT_SECONDS, TimeUnit.SECONDS);
  }

  private static ByteString key(int number, String suffix) {
    return ByteString.copyFromUtf8("/registry/resource" + number % RESOURCES + suffix);
  }
}
