package io.kvorum.operator.console;

import com.google.protobuf.ByteString;
import io.kvorum.protocol.v1.KeyUsage;
import io.kvorum.protocol.v1.QuotaListRequest;
import io.kvorum.protocol.v1.QuotaStatus;
import io.kvorum.protocol.v1.QuotasGrpc;
import io.kvorum.protocol.v1.UsageGrpc;
import io.kvorum.protocol.v1.UsageNode;
import io.kvorum.protocol.v1.UsageRequest;
import io.kvorum.protocol.v1.UsageResponse;
import java.util.List;

/** Reads the key tree with its sizes, one level at a time, and the quotas by prefix. */
final class UsageReader {
  /** The most children that a member lists for one prefix. */
  static final int CHILDREN_MAX = 1_000;

  /** One level of the tree. If it is restricted, it covers only what the store user may read. */
  record Level(
      String revision,
      boolean restricted,
      Size size,
      List<Node> children,
      long omittedChildren,
      Size omitted) {}

  /** A prefix or a single key. */
  record Node(Responses.Bytes name, boolean key, Size size) {}

  record Size(long keys, long liveBytes, long historyBytes) {}

  record Quotas(List<Quota> items) {}

  /** A limit of 0 means that there is none. */
  record Quota(Responses.Bytes prefix, long maxBytes, long maxKeys, Size size) {}

  private UsageReader() {}

  static Level level(StoreSession store, ByteString prefix, String order, int limit) {
    UsageRequest.Order sorted =
        switch (order) {
          case "", "bytes" -> UsageRequest.Order.BYTES;
          case "keys" -> UsageRequest.Order.KEYS;
          case "name" -> UsageRequest.Order.NAME;
          default -> throw ConsoleException.badRequest("\"order\" must be bytes, keys or name");
        };
    UsageResponse response =
        store.read(
            UsageGrpc.getTreeMethod(),
            UsageRequest.newBuilder().setPrefix(prefix).setOrder(sorted).setLimit(limit).build());
    UsageNode root = response.getRoot();
    return new Level(
        Long.toString(response.getHeader().getRevision()),
        response.getRestricted(),
        size(root.getUsage()),
        root.getChildrenList().stream().map(UsageReader::node).toList(),
        root.getOmittedChildren(),
        size(root.getOmitted()));
  }

  static Quotas quotas(StoreSession store) {
    QuotaListRequest request = QuotaListRequest.newBuilder().setSerializable(true).build();
    return new Quotas(
        store.read(QuotasGrpc.getListMethod(), request).getQuotasList().stream()
            .map(UsageReader::quota)
            .toList());
  }

  private static Node node(UsageNode node) {
    return new Node(KeyValues.bytes(node.getName()), node.getIsKey(), size(node.getUsage()));
  }

  private static Quota quota(QuotaStatus status) {
    return new Quota(
        KeyValues.bytes(status.getQuota().getPrefix()),
        status.getQuota().getMaxBytes(),
        status.getQuota().getMaxKeys(),
        size(status.getUsage()));
  }

  private static Size size(KeyUsage usage) {
    return new Size(usage.getKeys(), usage.getLiveBytes(), usage.getHistoryBytes());
  }
}
