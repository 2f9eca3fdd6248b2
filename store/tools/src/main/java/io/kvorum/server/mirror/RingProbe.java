package io.kvorum.server.mirror;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import com.google.protobuf.ByteString;
import io.kvorum.client.BlockingWatch;
import io.kvorum.client.EtcdError;
import io.kvorum.protocol.etcdserverpb.DeleteRangeRequest;
import io.kvorum.protocol.etcdserverpb.PutRequest;
import io.kvorum.protocol.etcdserverpb.WatchCreateRequest;
import io.kvorum.protocol.etcdserverpb.WatchResponse;
import io.kvorum.protocol.mvccpb.Event;
import io.kvorum.server.cli.KeyRange;
import java.io.IOException;
import java.io.PrintStream;
import java.time.Duration;
import java.util.UUID;

/**
 * Finds a ring of mirrors. A mirror that begins to follow puts a probe into its destination, and
 * deletes it at once. Each running mirror passes on the probes of its source, so the mirror that
 * closes a ring gets its own back.
 *
 * <p>A probe has the ids of the mirrors that it has passed, a line break, and the first key of the
 * prefix that all of them copy.
 */
final class RingProbe implements AutoCloseable {
  static final ByteString KEY = ByteString.copyFromUtf8("kvorum.io/mirror-probe");
  private static final ByteString ALL_KEYS = KeyRange.prefix("").key();

  private final String id = UUID.randomUUID().toString();
  private final BlockingWatch watch;
  private final Remote destination;
  private final KeyRange span;
  private final PrintStream err;

  RingProbe(BlockingWatch watch, Remote destination, KeyRange span, PrintStream err) {
    this.err = err;
    this.watch = watch;
    this.destination = destination;
    this.span = span;
    watch.create(WatchCreateRequest.newBuilder().setKey(KEY).build());
  }

  /** Handles the next response of the watch, if one has arrived. */
  boolean hasReturned() throws IOException, InterruptedException {
    WatchResponse response = watch.next(Duration.ZERO).orElse(WatchResponse.getDefaultInstance());
    if (response.getCanceled()) {
      warn("the source's user cannot watch");
    } else if (response.getCreated()) {
      send("", span.key());
    }
    for (Event event : response.getEventsList()) {
      String[] probe = event.getKv().getValue().toString(ISO_8859_1).split("\n", 2);
      if (probe[0].contains(id)) {
        return true;
      } else if (probe.length == 2) {
        passOn(probe[0], ByteString.copyFrom(probe[1], ISO_8859_1));
      }
    }
    return false;
  }

  private void passOn(String ids, ByteString prefix) throws IOException, InterruptedException {
    if (prefix.equals(ALL_KEYS) || span.key().startsWith(prefix)) {
      send(ids, span.key());
    } else if (span.contains(prefix)) {
      send(ids, prefix);
    }
  }

  private void send(String ids, ByteString prefix) throws IOException, InterruptedException {
    ByteString probe = ByteString.copyFrom(ids + " " + id + "\n", ISO_8859_1).concat(prefix);
    try {
      destination.kv(kv -> kv.put(PutRequest.newBuilder().setKey(KEY).setValue(probe).build()));
      destination.kv(kv -> kv.deleteRange(DeleteRangeRequest.newBuilder().setKey(KEY).build()));
    } catch (Remote.RefusedException refused) {
      if (!refused.is(EtcdError.PERMISSION_DENIED)) {
        throw refused;
      }
      warn("the destination's user may not write");
    }
  }

  private void warn(String reason) {
    err.printf(
        "mirror: warning: it cannot notice a ring of mirrors, because %s the key %s%n",
        reason, KEY.toStringUtf8());
  }

  @Override
  public void close() {
    watch.close();
  }
}
