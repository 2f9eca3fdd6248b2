package io.kvorum.operator.console;

import io.grpc.StatusRuntimeException;
import io.kvorum.client.WatchEnd;
import io.kvorum.operator.api.KvorumCluster;
import io.kvorum.operator.store.GrpcKeys.Following;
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
final class Streams {
  private static final Duration LOOK = Duration.ofSeconds(1);

  /** Looks without a change after which a sign of life is sent. */
  private static final int QUIET = 5;

  private Streams() {}

  /**
   * Sends a text whenever it is another one.
   *
   * @param text throws when the caller may see it no more
   */
  static void changes(EventStream out, String event, Supplier<String> text)
      throws InterruptedException {
    String sent = "";
    int quiet = 0;
    while (out.open()) {
      String now = text.get();
      if (!now.equals(sent)) {
        out.send(event, now);
        sent = now;
        quiet = 0;
      } else if (++quiet == QUIET) {
        out.comment();
        quiet = 0;
      }
      Thread.sleep(LOOK);
    }
  }

  /**
   * Sends the changes of keys.
   *
   * @param wanted which ones, and from where on
   * @param allowed throws when the caller may see them no more
   */
  static void keys(
      EventStream out,
      KeyReader keys,
      KvorumCluster cluster,
      WatchCreateRequest wanted,
      Runnable allowed) {
    String name = Estate.ref(cluster).toString();
    try (Following watch = keys.follow(cluster, wanted)) {
      while (out.open()) {
        allowed.run();
        Optional<WatchResponse> next = watch.next(LOOK.multipliedBy(QUIET));
        if (next.isEmpty()) {
          keys.using(cluster);
          out.comment();
          continue;
        }
        if (next.get().getCanceled()) {
          throw KeyReader.refusal(name, WatchEnd.of(next.get()));
        }
        for (Event event : next.get().getEventsList()) {
          out.send("change", Json.text(Contents.change(event)));
        }
      }
    } catch (StatusRuntimeException e) {
      throw KeyReader.refusal(name, e.getStatus());
    }
  }
}
