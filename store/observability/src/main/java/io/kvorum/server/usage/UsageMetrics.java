package io.kvorum.server.usage;

import com.google.protobuf.ByteString;
import io.kvorum.mvcc.KeySizes;
import io.kvorum.mvcc.MvccStore;
import io.kvorum.mvcc.ReadView;
import io.kvorum.mvcc.StoreClosedException;
import io.kvorum.protocol.v1.KeyUsage;
import io.kvorum.protocol.v1.Quota;
import io.kvorum.server.apply.Quotas;
import io.kvorum.server.metrics.MetricSource;
import io.kvorum.server.metrics.MetricsText;
import io.kvorum.server.quota.PrefixText;
import io.kvorum.server.quota.Sizes;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Supplier;

/** The usage of the configured prefixes and of those with a quota. Clients control no label. */
public final class UsageMetrics implements MetricSource {
  private final MvccStore store;
  private final Quotas quotas;
  private final Supplier<List<String>> configured;

  public UsageMetrics(MvccStore store, Quotas quotas, Supplier<List<String>> configured) {
    this.store = store;
    this.quotas = quotas;
    this.configured = configured;
  }

  @Override
  public void collect(MetricsText out) {
    Set<ByteString> prefixes = new LinkedHashSet<>();
    configured.get().forEach(prefix -> prefixes.add(ByteString.copyFromUtf8(prefix)));
    for (Quota quota : quotas.table().all()) {
      prefixes.add(quota.getPrefix());
      collectLimits(out, quota);
    }
    if (store.isReplacingIndex()) {
      return;
    }
    KeySizes sizes;
    try (ReadView view = store.view()) {
      sizes = view.sizes();
    } catch (StoreClosedException stopping) {
      return;
    }
    for (ByteString prefix : prefixes) {
      KeyUsage usage = Sizes.below(sizes, prefix);
      String labels = labels(prefix);
      out.gauge("kvorum_prefix_keys", "Keys below the prefix.", labels, (double) usage.getKeys())
          .gauge(
              "kvorum_prefix_live_bytes",
              "Bytes of the current versions of the keys below the prefix.",
              labels,
              (double) usage.getLiveBytes())
          .gauge(
              "kvorum_prefix_history_bytes",
              "Bytes of the older versions and deletions below the prefix.",
              labels,
              (double) usage.getHistoryBytes());
    }
  }

  private void collectLimits(MetricsText out, Quota quota) {
    String labels = labels(quota.getPrefix());
    if (quota.getMaxBytes() > 0) {
      out.gauge(
          "kvorum_prefix_quota_bytes",
          "The limit on the live bytes below the prefix.",
          labels,
          (double) quota.getMaxBytes());
    }
    if (quota.getMaxKeys() > 0) {
      out.gauge(
          "kvorum_prefix_quota_keys",
          "The limit on the keys below the prefix.",
          labels,
          (double) quota.getMaxKeys());
    }
    out.counter(
        "kvorum_prefix_quota_rejections_total",
        "Writes of this member's clients that the quota of the prefix refused.",
        labels,
        (double) quotas.rejections(quota.getPrefix()));
  }

  private static String labels(ByteString prefix) {
    return MetricsText.labels("prefix", PrefixText.of(prefix));
  }
}
