package io.kvorum.server.agent;

import com.google.protobuf.ByteString;
import java.util.List;

/**
 * What is copied.
 *
 * @param prefixes at least one; the empty one is all keys
 * @param staleReads answer from the copy while cut off
 * @param maxBytes of the copy, history included
 * @param historyRevisions that stay readable
 */
record MirrorSettings(List<ByteString> prefixes, boolean staleReads, long maxBytes, long historyRevisions) {}
