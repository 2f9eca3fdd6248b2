package io.kvorum.server.load;

import com.google.protobuf.ByteString;
import io.kvorum.server.share.Client;

/**
 * What a row of load is about.
 *
 * @param other whether the row collects what did not fit into the table
 */
record RowKey(Client client, String method, ByteString prefix, boolean other) {
  RowKey(Client client, String method, ByteString prefix) {
    this(client, method, prefix, false);
  }

  /** Returns an equal key that does not keep a request's memory alive. */
  RowKey detached() {
    return new RowKey(client, method, ByteString.copyFrom(prefix.toByteArray()), other);
  }

  RowKey withoutPrefix() {
    return new RowKey(client, method, ByteString.EMPTY, true);
  }

  RowKey withoutClient() {
    return new RowKey(Client.NOBODY, method, ByteString.EMPTY, true);
  }
}
