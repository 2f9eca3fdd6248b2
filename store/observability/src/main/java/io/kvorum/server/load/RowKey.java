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

  RowKey withoutPrefix() {
    return new RowKey(client, method, ByteString.EMPTY, true);
  }

  RowKey withoutClient() {
    return new RowKey(Client.NOBODY, method, ByteString.EMPTY, true);
  }
}
