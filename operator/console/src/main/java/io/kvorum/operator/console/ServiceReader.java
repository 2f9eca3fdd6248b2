package io.kvorum.operator.console;

import com.google.protobuf.ByteString;
import io.grpc.StatusRuntimeException;
import io.kvorum.client.EntryLimits;
import io.kvorum.client.PageSize;
import io.kvorum.client.ServiceEntry;
import io.kvorum.client.registration.InstancePage;
import io.kvorum.client.registration.InstanceState;
import io.kvorum.kubernetes.StoredObject;
import io.kvorum.protocol.etcdserverpb.RangeResponse;
import io.kvorum.protocol.mvccpb.KeyValue;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;

/** Reads the registrations of service instances, which are keys named PREFIX/SERVICE/INSTANCE. */
final class ServiceReader {
  private static final int PAGE = 500;
  private static final int CURSOR_BYTES_MAX = EntryLimits.KEY_BYTES_MAX + 64;

  /**
   * A page of instances, in the order of their keys.
   *
   * @param last the key after which the next page begins, or null on the last page
   */
  record Instances(boolean more, List<Instance> items, Responses.Bytes last) {}

  /**
   * One instance.
   *
   * @param address null if the instance has no entry, or if its value is not a registration
   * @param status serving, drained, absent or invalid
   * @param drainReason null unless a drain is stored
   * @param weightOverride null unless the weight was changed
   * @param exceedsLimit null unless consumers skip the entry because of a limit
   */
  record Instance(
      Responses.Bytes key,
      String service,
      String name,
      String address,
      Map<String, String> metadata,
      String lease,
      String status,
      String drainReason,
      Integer weightOverride,
      boolean obeysOverrides,
      String exceedsLimit) {}

  private ServiceReader() {}

  static Instances page(StoreSession store, ByteString prefix, ByteString after) {
    InstancePage page = InstancePage.of(read(store, prefix, after));
    return new Instances(
        page.last().isPresent(),
        page.instances().stream().map(state -> instance(prefix, state)).toList(),
        page.last().map(ServiceReader::cursor).map(KeyValues::bytes).orElse(null));
  }

  private static RangeResponse read(StoreSession store, ByteString prefix, ByteString after) {
    PageSize size = PageSize.upTo(PAGE);
    while (true) {
      try {
        return new KeyReader(store)
            .range(KeyReader.pageRequest(prefix, after, size.keys()), size.bytesMax());
      } catch (StatusRuntimeException failure) {
        if (!size.shrink(failure.getStatus())) {
          throw failure;
        }
      }
    }
  }

  /** A huge key fits into no URL, so the next page begins after all keys that start like it. */
  private static ByteString cursor(ByteString last) {
    return last.size() <= CURSOR_BYTES_MAX
        ? last
        : KeyValues.prefixEnd(last.substring(0, CURSOR_BYTES_MAX));
  }

  private static Instance instance(ByteString prefix, InstanceState state) {
    ByteString key = state.shownKey();
    String path = key.substring(Math.min(prefix.size(), key.size())).toStringUtf8();
    int slash = path.lastIndexOf('/');
    Optional<KeyValue> pair = state.pair();
    // A Secret's metadata can repeat its data in an annotation.
    boolean secret = pair.filter(StoredObject::isSecret).isPresent();
    Optional<ServiceEntry> entry = state.entry().filter(valid -> !secret);
    return new Instance(
        KeyValues.bytes(key),
        path.substring(0, Math.max(0, slash)),
        path.substring(slash + 1),
        entry.map(ServiceEntry::address).orElse(null),
        entry.isPresent() ? entry.get().metadata() : Map.of(),
        pair.map(KeyValues::lease).orElse(null),
        (secret ? InstanceState.Status.INVALID : state.status()).name().toLowerCase(Locale.ROOT),
        state.isDrainRequested() ? state.drainReason() : null,
        state.weightOverride().isPresent() ? (Integer) state.weightOverride().getAsInt() : null,
        state.obeysOverrides(),
        state.violation().orElse(null));
  }
}
