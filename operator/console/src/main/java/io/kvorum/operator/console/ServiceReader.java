package io.kvorum.operator.console;

import com.google.protobuf.ByteString;
import io.kvorum.client.ServiceEntry;
import io.kvorum.protocol.etcdserverpb.RangeResponse;
import io.kvorum.protocol.mvccpb.KeyValue;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Reads the registrations of service instances, which are keys named PREFIX/SERVICE/INSTANCE. */
final class ServiceReader {
  private static final int PAGE = 500;

  /** A page of instances, in the order of their keys. */
  record Instances(boolean more, List<Instance> items) {}

  /** The address is null if the value is not a registration, so that clients ignore the key. */
  record Instance(
      Responses.Bytes key,
      String service,
      String name,
      String address,
      Map<String, String> metadata,
      String lease) {}

  private ServiceReader() {}

  static Instances page(StoreSession store, ByteString prefix, ByteString after) {
    RangeResponse found =
        new KeyReader(store)
            .range(KeyReader.pageRequest(prefix, after, PAGE), StoreSession.RESPONSE_BYTES);
    return new Instances(
        found.getMore(), found.getKvsList().stream().map(pair -> instance(prefix, pair)).toList());
  }

  private static Instance instance(ByteString prefix, KeyValue pair) {
    String path = pair.getKey().substring(prefix.size()).toStringUtf8();
    int slash = path.lastIndexOf('/');
    // A Secret's metadata can repeat its data in an annotation.
    Optional<ServiceEntry> entry =
        KubernetesValues.isSecret(pair)
            ? Optional.empty()
            : ServiceEntry.parse(pair.getValue().toStringUtf8());
    return new Instance(
        KeyValues.bytes(pair.getKey()),
        path.substring(0, Math.max(0, slash)),
        path.substring(slash + 1),
        entry.map(ServiceEntry::address).orElse(null),
        entry.isPresent() ? entry.get().metadata() : Map.of(),
        KeyValues.lease(pair));
  }
}
