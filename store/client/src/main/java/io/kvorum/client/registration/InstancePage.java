package io.kvorum.client.registration;

import com.google.protobuf.ByteString;
import io.kvorum.protocol.etcdserverpb.RangeResponse;
import io.kvorum.protocol.mvccpb.KeyValue;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The instances in one page of keys. An instance has up to three keys, and is never split between
 * two pages.
 *
 * @param last the key after which the next page begins; empty on the last page
 */
public record InstancePage(List<InstanceState> instances, Optional<ByteString> last) {
  /** Groups the keys of a response, which must be sorted by key and have a limit above three. */
  public static InstancePage of(RangeResponse response) {
    List<KeyValue> pairs = response.getKvsList();
    if (response.getMore()) {
      InstanceKeys incomplete = InstanceKeys.containing(pairs.get(pairs.size() - 1).getKey());
      while (pairs.size() > 1
          && InstanceKeys.containing(pairs.get(pairs.size() - 1).getKey()).equals(incomplete)) {
        pairs = pairs.subList(0, pairs.size() - 1);
      }
    }
    Map<InstanceKeys, List<KeyValue>> grouped = new LinkedHashMap<>();
    for (KeyValue pair : pairs) {
      grouped
          .computeIfAbsent(InstanceKeys.containing(pair.getKey()), keys -> new ArrayList<>())
          .add(pair);
    }
    List<InstanceState> instances = new ArrayList<>();
    grouped.forEach((keys, own) ->
        instances.add(new InstanceState(keys, response.getHeader().getRevision(), own)));
    return new InstancePage(
        List.copyOf(instances),
        response.getMore() ? Optional.of(pairs.get(pairs.size() - 1).getKey()) : Optional.empty());
  }
}
