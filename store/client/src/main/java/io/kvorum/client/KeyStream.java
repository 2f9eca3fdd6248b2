package io.kvorum.client;

import io.kvorum.protocol.mvccpb.KeyValue;
import java.io.IOException;

/** The pairs of a range, from a cluster or a file. */
public interface KeyStream {
  /** Returns the next pair in key order, or null after the last. */
  KeyValue next() throws IOException, InterruptedException;
}
