package io.kvorum.operator.console;

import io.grpc.StatusRuntimeException;
import io.kvorum.client.BlockingWatch;
import io.kvorum.client.WatchEnd;
import io.kvorum.protocol.etcdserverpb.WatchCreateRequest;
import io.kvorum.protocol.etcdserverpb.WatchResponse;
import io.kvorum.protocol.mvccpb.Event;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * The loops that feed event streams. Each stream runs on its own thread and reads shared caches.
 */
final class LiveUpdates {
  private static final Duration POLL_INTERVAL = Duration.ofSeconds(1);

  /** A heartbeat is sent after this many polls without a change. */
  private static final int POLLS_PER_HEARTBEAT = 5;

  private LiveUpdates() {}

  /**
   * Polls the text and sends it whenever it changes.
   *
   * @param text throws if the caller has lost access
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
   * Forwards the events of a watch.
   *
   * @param request selects the keys and the start revision
   * @param allowed throws if the caller has lost access
   */
  static void keys(
      EventStream out, StoreSession store, WatchCreateRequest request, Runnable allowed) {
    try (BlockingWatch watch = store.follow(request)) {
      while (out.open()) {
        allowed.run();
        Optional<WatchResponse> next = watch.next(POLL_INTERVAL.multipliedBy(POLLS_PER_HEARTBEAT));
        if (next.isEmpty()) {
          store.keepAlive();
          out.comment();
          continue;
        }
        if (next.get().getCanceled()) {
          throw store.refusal(WatchEnd.of(next.get()));
        }
        for (Event event : next.get().getEventsList()) {
          out.send("change", Json.text(KeyValues.change(event)));
        }
      }
    } catch (StatusRuntimeException e) {
      throw store.refusal(e.getStatus());
    }
  }
}
