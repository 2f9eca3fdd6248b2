package io.kvorum.server.load;

import com.google.protobuf.UnsafeByteOperations;
import io.kvorum.protocol.v1.LoadClient;
import io.kvorum.server.share.Client;
import io.kvorum.server.watch.WatchClient;
import java.util.Arrays;

/**
 * Counts the events of one watch stream under the prefixes of its watchers. A stream has a watcher
 * only after its first request, so the watch thread finds the caller already known.
 */
final class MeteredWatch implements WatchClient {
  private final LoadInterceptor load;
  private final MeteredCall<?, ?> call;

  // Most streams have one watcher. Only the watch thread uses these two.
  private byte[] lastKey;
  private RowKey lastRow;

  MeteredWatch(LoadInterceptor load, MeteredCall<?, ?> call) {
    this.load = load;
    this.call = call;
  }

  @Override
  public Client identity() {
    return call.caller().client();
  }

  @Override
  public LoadClient describe() {
    return call.caller().toProto();
  }

  @Override
  public void sent(byte[] key, long bytes) {
    if (!Arrays.equals(key, lastKey)) {
      lastKey = key;
      lastRow =
          load.rows.of(identity(), call.method().name(), UnsafeByteOperations.unsafeWrap(key));
    }
    load.table.add(lastRow, 0, 0, bytes, Counts.UNTIMED, 0);
  }

  @Override
  public int sharePercent() {
    return load.admission.sharePercent(identity());
  }
}
