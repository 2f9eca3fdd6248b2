package io.kvorum.operator.console;

import io.grpc.StatusRuntimeException;
import io.kvorum.client.WatchEnd;
import io.kvorum.operator.api.KvorumCluster;
import io.kvorum.operator.store.GrpcKeys.KeyWatch;
import io.kvorum.protocol.etcdserverpb.WatchCreateRequest;
import io.kvorum.protocol.etcdserverpb.WatchResponse;
import io.kvorum.protocol.mvccpb.Event;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * What pages are told as it happens. Each stream has a thread of its own; they share what they look
 * at.
 */
final class LiveUpdates {
  private static final Duration POLL_INTERVAL = Duration.ofSeconds(1);

  /** Looks without a change after which a sign of life is sent. */
  private static final int POLLS_PER_HEARTBEAT = 5;

  private LiveUpdates() {}

  /**
   * Sends a text whenever it is another one.
   *
   * @param text throws when the caller may see it no more
   */
  static void changes(EventStream out, String event, Supplier<String> text)
      throws InterruptedException {
    String sent = "";
    int unchangedPolls = 0;
    while (out.open()) {
      String now = text.get();
      if (!now.equals(sent)) {
        out.send(event, now);
        sent = now;
        unchangedPolls = 0;
      } else if (++unchangedPolls == POLLS_PER_HEARTBEAT) {
        out.comment();
        unchangedPolls = 0;
      }
      Thread.sleep(POLL_INTERVAL);
    }
  }

  /**
   * Sends the changes of keys.
   *
   * @param request which ones, and from where on
   * @param allowed throws when the caller may see them no more
   */
  static void keys(
      EventStream out,
      KeyReader keys,
      KvorumCluster cluster,
      WatchCreateRequest request,
      Runnable allowed) {
    String name = ClusterSource.ref(cluster).toString();
    try (KeyWatch watch = keys.follow(cluster, request)) {
      while (out.open()) {
        allowed.run();
        Optional<WatchResponse> next = watch.next(POLL_INTERVAL.multipliedBy(POLLS_PER_HEARTBEAT));
        if (next.isEmpty()) {
          keys.keepAlive(cluster);
          out.comment();
          continue;
        }
        if (next.get().getCanceled()) {
          throw KeyReader.refusal(name, WatchEnd.of(next.get()));
        }
        for (Event event : next.get().getEventsList()) {
          out.send("change", Json.text(KeyValues.change(event)));
        }
      }
    } catch (StatusRuntimeException e) {
      throw KeyReader.refusal(name, e.getStatus());
    }
  }
}
