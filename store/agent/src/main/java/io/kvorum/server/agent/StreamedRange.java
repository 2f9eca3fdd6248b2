package io.kvorum.server.agent;

import io.grpc.ClientCall;
import io.grpc.ServerCall;
import io.kvorum.protocol.etcdserverpb.RangeRequest;
import io.kvorum.server.agent.upstream.Seen;

/**
 * Forwards one KV.RangeStream call. The revision arrives with the last chunk, when it is too late
 * to retry at another member. The read is therefore always linearizable, so that clients never see
 * an older revision than before.
 */
final class StreamedRange extends ForwardedCall {
  private final Seen shown;

  StreamedRange(ServerCall<byte[], byte[]> down, ClientCall<byte[], byte[]> up, Seen shown) {
    super(down, up, shown);
    this.shown = shown;
  }

  @Override
  byte[] forUpstream(byte[] request) {
    return LinearizableReads.of(request, RangeRequest.getDescriptor()).orElse(request);
  }

  @Override
  void note(byte[] response) {
    shown.revision(Seen.revisionOf(response));
  }
}
