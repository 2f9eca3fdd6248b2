package io.kvorum.operator.console;

import com.google.protobuf.ByteString;
import io.grpc.StatusRuntimeException;
import io.kvorum.client.Calls;
import io.kvorum.client.KeyStream;
import io.kvorum.client.PageSize;
import io.kvorum.protocol.etcdserverpb.KVGrpc;
import io.kvorum.protocol.etcdserverpb.RangeRequest;
import io.kvorum.protocol.etcdserverpb.RangeResponse;
import io.kvorum.protocol.etcdserverpb.WatchCreateRequest;
import io.kvorum.protocol.mvccpb.KeyValue;
import java.io.IOException;
import java.net.HttpURLConnection;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Optional;

/** Reads one key or one page of keys for a caller who is already authorized. */
final class KeyReader {
  /** The maximum number of keys on a page. */
  static final int PAGE = 1_000;

  /** A page that is larger than this is read again without values. */
  private static final int PAGE_BYTES = 2 << 20;

  private final StoreSession store;
  private final boolean leaderless;

  KeyReader(StoreSession store) {
    this.store = store;
    this.leaderless = store.leaderless();
  }

  /**
   * Returns the request for a page of keys in ascending order.
   *
   * @param prefix empty for all keys
   * @param after the last key of the previous page, or empty for the first page
   */
  static RangeRequest.Builder pageRequest(ByteString prefix, ByteString after, int limit) {
    if (!after.isEmpty() && !after.startsWith(prefix)) {
      throw ConsoleException.badRequest("\"after\" must begin with \"prefix\"");
    }
    ByteString from =
        !after.isEmpty() ? after.concat(KeyValues.ALL) : prefix.isEmpty() ? KeyValues.ALL : prefix;
    return RangeRequest.newBuilder()
        .setKey(from)
        .setRangeEnd(KeyValues.prefixEnd(prefix))
        .setLimit(limit);
  }

  /** Returns the keys that {@link #pageRequest} selects, without their values. */
  Responses.Keys page(ByteString prefix, ByteString after, int limit) {
    RangeRequest.Builder page = pageRequest(prefix, after, limit);
    RangeResponse found;
    try {
      found = range(page, PAGE_BYTES);
    } catch (StatusRuntimeException e) {
      if (!Calls.isTooLarge(e.getStatus())) {
        throw e;
      }
      found = range(page.setKeysOnly(true), StoreSession.RESPONSE_BYTES);
    }
    List<Responses.Key> items =
        found.getKvsList().stream().map(pair -> KeyValues.key(pair, !page.getKeysOnly())).toList();
    return new Responses.Keys(
        Long.toString(found.getHeader().getRevision()), found.getMore(), leaderless, items);
  }

  /**
   * Returns a key with its value.
   *
   * @param revision 0 for the latest
   */
  KeyValue pair(ByteString key, long revision) {
    return first(at(key, revision))
        .orElseThrow(() ->
            new ConsoleException(
                HttpURLConnection.HTTP_NOT_FOUND,
                "the key does not exist" + (revision == 0 ? "" : " at revision " + revision)));
  }

  /** Reads all pairs below a prefix at a revision, and fails after a time of System.nanoTime. */
  KeyStream all(ByteString prefix, long revision, long deadline) {
    PageSize size = PageSize.growingTo(PAGE);
    var next = pageRequest(prefix, ByteString.EMPTY, 1).setRevision(revision);
    Deque<KeyValue> page = new ArrayDeque<>();
    return () -> {
      while (page.isEmpty() && !next.getKey().isEmpty()) {
        if (System.nanoTime() - deadline > 0) {
          throw new IOException("reading the keys takes too long for the console; run kvorum undo");
        }
        try {
          RangeResponse found = range(next.setLimit(size.keys()), StoreSession.RESPONSE_BYTES);
          size.received(found);
          page.addAll(found.getKvsList());
          next.setKey(
              found.getMore() ? page.getLast().getKey().concat(KeyValues.ALL) : ByteString.EMPTY);
        } catch (StatusRuntimeException e) {
          if (!size.shrink(e.getStatus())) {
            throw e;
          }
        }
      }
      return page.poll();
    };
  }

  /** Returns the puts and deletions of a key. */
  Responses.History history(ByteString key, int limit) {
    return KeyHistory.of(
        new KeyHistory.Reads() {
          @Override
          public RangeResponse at(long revision) {
            return KeyReader.this.at(key, revision);
          }

          @Override
          public KeyDeletions deletions(long until) {
            return search(WatchCreateRequest.newBuilder().setKey(key), until);
          }
        },
        limit);
  }

  /** Returns the most recent deletions below a prefix, newest first. */
  Responses.History deleted(ByteString prefix) {
    RangeRequest.Builder keys = pageRequest(prefix, ByteString.EMPTY, 1).setKeysOnly(true);
    long until = range(keys, StoreSession.RESPONSE_BYTES).getHeader().getRevision();
    var all = WatchCreateRequest.newBuilder().setKey(keys.getKey()).setRangeEnd(keys.getRangeEnd());
    KeyDeletions deletions = search(all, until);
    var items = deletions.found().reversed().stream().map(KeyValues::delete).toList();
    return new Responses.History(items, deletions.more(), deletions.compacted());
  }

  private KeyDeletions search(WatchCreateRequest.Builder keys, long until) {
    keys.setFragment(true).addFilters(WatchCreateRequest.FilterType.NOPUT);
    return KeyDeletions.read(
        from -> store.follow(keys.setStartRevision(from).build()), until, System::nanoTime);
  }

  static Optional<KeyValue> first(RangeResponse found) {
    return found.getKvsList().stream().findFirst();
  }

  private RangeResponse at(ByteString key, long revision) {
    return range(
        RangeRequest.newBuilder().setKey(key).setRevision(revision), StoreSession.RESPONSE_BYTES);
  }

  /** Without a leader, a member's own data is the best that can be read. */
  RangeResponse range(RangeRequest.Builder request, int bytesMax) {
    return store.read(
        KVGrpc.getRangeMethod(), request.setSerializable(leaderless).build(), bytesMax);
  }
}
