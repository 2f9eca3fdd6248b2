package io.kvorum.server.agent;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ClientStreamTracer;
import io.grpc.ForwardingClientCall.SimpleForwardingClientCall;
import io.grpc.ForwardingClientCallListener.SimpleForwardingClientCallListener;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.kvorum.server.front.OutboundBudget;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Bounds the bytes of all responses that are arriving from the cluster at one time. gRPC buffers
 * each until it is complete, so many that fit alone could exhaust the agent's direct memory.
 *
 * <p>Above the bound, all large responses but the one that has got furthest are cancelled. It would
 * not help to cancel only one: interleaved responses share their read buffers, which stay allocated
 * as long as one of them is incomplete.
 */
final class UpstreamBudget implements ClientInterceptor {
  private static final String REFUSAL =
      "kvorum: too many large responses are arriving at the agent for its memory; try again, but"
          + " note that a write may have been applied";

  private final long totalBytes;

  /** The calls whose arriving response is large, and its bytes so far. Guarded by this. */
  private final Map<InboundResponse, Long> large = new HashMap<>();

  private long largeBytes;

  /**
   * Creates a budget.
   *
   * @param totalBytes the limit for concurrent responses; a single response may be larger
   */
  UpstreamBudget(long totalBytes) {
    this.totalBytes = totalBytes;
  }

  @Override
  public <Q, R> ClientCall<Q, R> interceptCall(
      MethodDescriptor<Q, R> method, CallOptions options, Channel next) {
    InboundResponse inbound = new InboundResponse();
    ClientCall<Q, R> call = next.newCall(method, options.withStreamTracerFactory(inbound));
    inbound.call = call;
    // Clients resume a stream after Unavailable, and give up after ResourceExhausted.
    Status refusal =
        method.getType() == MethodDescriptor.MethodType.UNARY
            ? Status.RESOURCE_EXHAUSTED
            : Status.UNAVAILABLE;
    return new SimpleForwardingClientCall<>(call) {
      @Override
      public void start(Listener<R> listener, Metadata headers) {
        super.start(
            new SimpleForwardingClientCallListener<>(listener) {
              @Override
              public void onMessage(R message) {
                inbound.release();
                super.onMessage(message);
              }

              @Override
              public void onClose(Status status, Metadata trailers) {
                inbound.release();
                boolean refused = inbound.refused && status.getCode() == Status.Code.CANCELLED;
                super.onClose(refused ? refusal.withDescription(REFUSAL) : status, trailers);
              }
            },
            headers);
      }
    };
  }

  /** Notes the bytes of a large response, and returns the calls that have to be cancelled. */
  private synchronized List<InboundResponse> recordGrowth(InboundResponse inbound, long bytes) {
    if (inbound.refused) {
      return List.of();
    }
    Long before = large.put(inbound, bytes);
    largeBytes += bytes - (before == null ? 0 : before);
    if (largeBytes <= totalBytes || large.size() == 1) {
      return List.of();
    }
    InboundResponse furthest =
        Collections.max(large.entrySet(), Map.Entry.comparingByValue()).getKey();
    List<InboundResponse> others =
        large.keySet().stream().filter(other -> other != furthest).toList();
    for (InboundResponse other : others) {
      other.refused = true;
      forget(other);
    }
    return others;
  }

  private synchronized void forget(InboundResponse inbound) {
    Long bytes = large.remove(inbound);
    largeBytes -= bytes == null ? 0 : bytes;
  }

  /** The bytes of the response that is arriving for one call. */
  private final class InboundResponse extends ClientStreamTracer.Factory {
    private final AtomicLong bytes = new AtomicLong();
    private volatile ClientCall<?, ?> call;
    private volatile boolean refused;

    @Override
    public ClientStreamTracer newClientStreamTracer(
        ClientStreamTracer.StreamInfo info, Metadata headers) {
      return new ClientStreamTracer() {
        @Override
        public void inboundWireSize(long more) {
          arrived(more);
        }

        @Override
        public void streamClosed(Status status) {
          release();
        }
      };
    }

    private void arrived(long more) {
      long own = bytes.addAndGet(more);
      if (own > OutboundBudget.SMALL_BYTES) {
        recordGrowth(this, own).forEach(other -> other.call.cancel(REFUSAL, null));
      }
    }

    void release() {
      if (bytes.getAndSet(0) > OutboundBudget.SMALL_BYTES) {
        forget(this);
      }
    }
  }
}
