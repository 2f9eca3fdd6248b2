package io.kvorum.server.cli;

import io.grpc.StatusRuntimeException;
import io.kvorum.client.PageSize;
import io.kvorum.protocol.etcdserverpb.KVGrpc;
import io.kvorum.protocol.etcdserverpb.RangeRequest;
import io.kvorum.protocol.etcdserverpb.RangeResponse;
import io.kvorum.protocol.mvccpb.KeyValue;
import java.io.IOException;
import java.util.function.Function;

/** Reads a range in key order, one page at a time. With revision 0, each page is the newest. */
public final class KeyReader {
  /** Makes a call, with the retries of its command. */
  public interface Caller {
    RangeResponse call(Function<KVGrpc.KVBlockingStub, RangeResponse> call)
        throws IOException, InterruptedException;
  }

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
