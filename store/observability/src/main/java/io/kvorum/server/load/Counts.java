package io.kvorum.server.load;

import io.kvorum.protocol.internal.LoadCounts;

/** The mutable counts of one row. Not thread-safe. */
final class Counts {
  /** What else happened to a request, as bits. */
  static final int FAILED = 1;

  static final int QUEUED = 2;
  static final int REFUSED = 4;

  /** For a request whose latency says nothing, such as the wait for a lock. */
  static final long UNTIMED = -1;

  private final int[] latencies = new int[LatencyBuckets.COUNT];
  private long requests;
  private long errors;
  private long queued;
  private long refused;
  private long receivedBytes;
  private long sentBytes;
  private long latencyNanos;

  void add(int newRequests, long received, long sent, long nanos, int outcome) {
    requests += newRequests;
    receivedBytes += received;
    sentBytes += sent;
    if (nanos != UNTIMED) {
      latencyNanos += nanos;
      latencies[LatencyBuckets.of(nanos)]++;
    }
    if (outcome != 0) {
      errors += (outcome & FAILED) == 0 ? 0 : 1;
      queued += (outcome & QUEUED) == 0 ? 0 : 1;
      refused += (outcome & REFUSED) == 0 ? 0 : 1;
    }
  }

  void add(Counts more) {
    requests += more.requests;
    errors += more.errors;
    queued += more.queued;
    refused += more.refused;
    receivedBytes += more.receivedBytes;
    sentBytes += more.sentBytes;
    latencyNanos += more.latencyNanos;
    for (int i = 0; i < latencies.length; i++) {
      latencies[i] += more.latencies[i];
    }
  }

  /** Decides which rows a full table keeps: a request, a KiB and a millisecond count alike. */
  long weight() {
    return requests + ((receivedBytes + sentBytes) >> 10) + latencyNanos / 1_000_000;
  }

  LoadCounts toProto(RowKey key) {
    LoadCounts.Builder row =
        LoadCounts.newBuilder()
            .setClient(key.client().toProto())
            .setMethod(key.method())
            .setPrefix(key.prefix())
            .setOther(key.other())
            .setRequests(requests)
            .setErrors(errors)
            .setQueued(queued)
            .setRefused(refused)
            .setReceivedBytes(receivedBytes)
            .setSentBytes(sentBytes)
            .setLatencyNanos(latencyNanos);
    for (int count : latencies) {
      row.addLatencies(count);
    }
    return row.build();
  }
}
