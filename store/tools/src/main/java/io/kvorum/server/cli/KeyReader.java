package io.kvorum.server.cli;

import com.google.protobuf.ByteString;
import io.grpc.StatusRuntimeException;
import io.kvorum.client.PageSize;
import io.kvorum.protocol.etcdserverpb.KVGrpc;
import io.kvorum.protocol.etcdserverpb.RangeRequest;
import io.kvorum.protocol.etcdserverpb.RangeResponse;
import io.kvorum.protocol.mvccpb.KeyValue;
import java.io.IOException;
import java.util.List;
import java.util.function.Function;
import java.util.function.Predicate;

/** Reads a range in key order, one page at a time. With revision 0, each page is the newest. */
public final class KeyReader {
  /** Makes a call, with the retries of its command. */
  public interface Caller {
    RangeResponse call(Function<KVGrpc.KVBlockingStub, RangeResponse> call)
        throws IOException, InterruptedException;
  }

  private static final int SAMPLE_KEYS = 64;

  private final PageSize size = PageSize.growingTo(10_000);
  private final RangeRequest.Builder request = RangeRequest.newBuilder();
  private final Caller caller;
  private RangeResponse page = RangeResponse.newBuilder().setMore(true).build();
  private int index;

  public KeyReader(Caller caller, KeyRange range, long revision) {
    this.caller = caller;
    request.setKey(range.key()).setRangeEnd(range.end()).setRevision(revision);
  }

  /** Returns null after the last key. */
  public KeyValue next() throws IOException, InterruptedException {
    if (index == page.getKvsCount() && page.getMore()) {
      if (index > 0) {
        request.setKey(KeyRange.after(page.getKvs(index - 1).getKey()));
      }
      page = caller.call(kv -> page(kv, request, size));
      index = 0;
    }
    return index < page.getKvsCount() ? page.getKvs(index++) : null;
  }

  /**
   * Whether a range has objects of an API server, judging by its first keys in the usual places.
   */
  public static boolean findsObjects(Caller caller, KeyRange range, Predicate<KeyValue> isObject)
      throws IOException, InterruptedException {
    for (String root : List.of("/", "/registry/")) {
      ByteString prefix = ByteString.copyFromUtf8(root);
      ByteString first = range.key().startsWith(prefix) ? range.key() : prefix;
      KeyReader keys = new KeyReader(caller, new KeyRange(first, range.end()), 0);
      KeyValue pair;
      for (int i = 0;
          i < SAMPLE_KEYS && range.contains(first) && (pair = keys.next()) != null;
          i++) {
        if (pair.getKey().startsWith(prefix) && isObject.test(pair)) {
          return true;
        }
      }
    }
    return false;
  }

  public long left() {
    return page.getCount() - index;
  }

  static RangeResponse page(KVGrpc.KVBlockingStub kv, RangeRequest.Builder range, PageSize size) {
    try {
      range.setLimit(size.keys());
      RangeResponse page = kv.withMaxInboundMessageSize(size.bytesMax()).range(range.build());
      size.received(page);
      return page;
    } catch (StatusRuntimeException failed) {
      if (size.shrink(failed.getStatus())) {
        return page(kv, range, size);
      }
      throw failed;
    }
  }
}
