package io.kvorum.server.quota;

import com.google.protobuf.ByteString;
import io.kvorum.mvcc.KeySizes;
import io.kvorum.mvcc.KeySpan;
import io.kvorum.mvcc.RangeSize;
import io.kvorum.protocol.v1.KeyUsage;

/** Converts the store's sizes to those of the API. */
public final class Sizes {
  private Sizes() {}

  public static KeyUsage message(RangeSize size) {
    return KeyUsage.newBuilder()
        .setKeys(size.keys())
        .setLiveBytes(size.liveBytes())
        .setHistoryBytes(size.historyBytes())
        .build();
  }

  public static KeyUsage below(KeySizes sizes, ByteString prefix) {
    KeySpan span = KeySpan.ofPrefix(prefix.toByteArray());
    return message(sizes.of(span.from(), span.to()));
  }
}
