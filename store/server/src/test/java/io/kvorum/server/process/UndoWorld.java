package io.kvorum.server.process;

import static com.google.protobuf.ByteString.copyFromUtf8;

import io.grpc.Server;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.StreamObserver;
import io.grpc.util.MutableHandlerRegistry;
import io.kvorum.protocol.etcdserverpb.CompactionRequest;
import io.kvorum.protocol.etcdserverpb.DeleteRangeRequest;
import io.kvorum.protocol.etcdserverpb.DeleteRangeResponse;
import io.kvorum.protocol.etcdserverpb.KVGrpc;
import io.kvorum.protocol.etcdserverpb.PutRequest;
import io.kvorum.protocol.etcdserverpb.RangeRequest;
import io.kvorum.protocol.etcdserverpb.RangeResponse;
import io.kvorum.protocol.etcdserverpb.TxnRequest;
import io.kvorum.protocol.etcdserverpb.TxnResponse;
import io.kvorum.protocol.etcdserverpb.WatchGrpc;
import io.kvorum.protocol.etcdserverpb.WatchRequest;
import io.kvorum.protocol.etcdserverpb.WatchResponse;
import io.kvorum.protocol.mvccpb.KeyValue;
import io.kvorum.server.cli.KeyRange;
import io.kvorum.server.runtime.LoneMember;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Function;

/** A member behind a proxy, in which a test can intervene in each transaction of a command. */
final class UndoWorld implements AutoCloseable {
  final LoneMember member;
  final KVGrpc.KVBlockingStub kv;
  final Map<String, String> environment = new HashMap<>();
  volatile Function<TxnRequest, TxnResponse> onTxn;
  final MutableHandlerRegistry moreServices = new MutableHandlerRegistry();

  /** No controller acts here, so there is nothing to watch for. */
  String kubernetesFlags = " --watch=1ms";

  private final Server proxy;
  private final Path scratch;

  UndoWorld(Path directory, String... flags) throws Exception {
    member = new LoneMember(directory, flags);
    scratch = directory.getParent();
    kv = KVGrpc.newBlockingStub(member.channel);
    onTxn = kv::txn;
    var keys =
        new KVGrpc.KVImplBase() {
          @Override
          public void range(RangeRequest request, StreamObserver<RangeResponse> out) {
            KVGrpc.newStub(member.channel).range(request, out);
          }

          @Override
          public void deleteRange(
              DeleteRangeRequest request, StreamObserver<DeleteRangeResponse> out) {
            if (request.getKey().toStringUtf8().endsWith("/failing")) {
              out.onError(Status.ABORTED.asRuntimeException());
            } else {
              KVGrpc.newStub(member.channel).deleteRange(request, out);
            }
          }

          @Override
          public void txn(TxnRequest request, StreamObserver<TxnResponse> out) {
            try {
              out.onNext(onTxn.apply(request));
              out.onCompleted();
            } catch (StatusRuntimeException failed) {
              out.onError(failed);
            }
          }
        };
    var watches =
        new WatchGrpc.WatchImplBase() {
          @Override
          public StreamObserver<WatchRequest> watch(StreamObserver<WatchResponse> out) {
            return WatchGrpc.newStub(member.channel).watch(out);
          }
        };
    proxy =
        NettyServerBuilder.forAddress(new InetSocketAddress("127.0.0.1", 0))
            .addService(keys)
            .addService(watches)
            .fallbackHandlerRegistry(moreServices)
            .build()
            .start();
    environment.put("ETCDCTL_ENDPOINTS", member.url);
  }

  void intervene(Function<TxnRequest, TxnResponse> handler) {
    onTxn = handler;
    environment.put("ETCDCTL_ENDPOINTS", "127.0.0.1:" + proxy.getPort());
  }

  void interveneOnce(Function<TxnRequest, TxnResponse> handler) {
    intervene(txn -> {
      onTxn = kv::txn;
      return handler.apply(txn);
    });
  }

  CommandRun run(String words) {
    words += words.contains("--kubernetes") && !words.contains("--watch") ? kubernetesFlags : "";
    // An interrupted run keeps its plan, which must not outlive the test.
    boolean saves = words.contains("--max-txn-ops") && !words.contains("--scratch");
    return CommandRun.of(environment, (words + (saves ? " --scratch=" + scratch : "")).split(" "));
  }

  /** Runs the last command in an output. */
  CommandRun runPrinted(String output) {
    return run(
        output
            .lines()
            .filter(line -> line.startsWith("  kvorum "))
            .toList()
            .getLast()
            .replace("  kvorum ", ""));
  }

  /** Returns the printed commands that choose a version of an object, the earlier one first. */
  static List<String> choices(String output) {
    return output
        .lines()
        .filter(line -> line.startsWith("  kvorum ") && !line.contains("--apply"))
        .toList();
  }

  long put(String key, String value) {
    return put(key, value, 0);
  }

  long put(String key, String value, long lease) {
    var put = PutRequest.newBuilder().setKey(copyFromUtf8(key)).setValue(copyFromUtf8(value));
    return kv.put(put.setLease(lease).build()).getHeader().getRevision();
  }

  DeleteRangeResponse delete(String prefix) {
    KeyRange range = KeyRange.prefix(prefix);
    return kv.deleteRange(
        DeleteRangeRequest.newBuilder().setKey(range.key()).setRangeEnd(range.end()).build());
  }

  void compact() {
    put("~", "");
    kv.compact(CompactionRequest.newBuilder().setRevision(put("~", "")).build());
  }

  List<KeyValue> pairs(String prefix, long revision) {
    KeyRange range = KeyRange.prefix(prefix);
    var request = RangeRequest.newBuilder().setKey(range.key()).setRangeEnd(range.end());
    return kv.range(request.setRevision(revision).build()).getKvsList();
  }

  Map<String, String> values(String prefix, long revision) {
    Map<String, String> values = new TreeMap<>();
    for (KeyValue pair : pairs(prefix, revision)) {
      String lease = pair.getLease() == 0 ? "" : "@" + pair.getLease();
      values.put(pair.getKey().toStringUtf8(), pair.getValue().toStringUtf8() + lease);
    }
    return values;
  }

  @Override
  public void close() throws Exception {
    proxy.shutdownNow();
    member.close();
  }
}
