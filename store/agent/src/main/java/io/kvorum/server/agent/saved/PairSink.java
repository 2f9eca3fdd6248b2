package io.kvorum.server.agent.saved;

import com.google.protobuf.ByteString;
import java.io.IOException;

/** Receives key-value pairs. An empty value deletes the key. */
public interface PairSink {
  void accept(ByteString key, ByteString value) throws IOException;
}
