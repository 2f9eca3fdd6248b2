package io.kvorum.client;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ClientInterceptors;
import io.grpc.ForwardingClientCall.SimpleForwardingClientCall;
import io.grpc.ForwardingClientCallListener.SimpleForwardingClientCallListener;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;

/**
 * Notices when responses come from another history than before. It asks for the {@link HistoryId}
 * in each call, and reports a change before the first message of the new history is delivered.
 *
 * <p>etcd sends no id. Callers that see other evidence, such as a linearizable read below a known
 * revision, report it with {@link #changed}. Thread-safe.
 */
public final class HistoryTracker {
  private final List<Runnable> listeners = new CopyOnWriteArrayList<>();
  private volatile String id = "";
  private volatile boolean answered;
  private volatile long changes;

  /** Returns a channel whose responses are tracked. */
  public Channel track(Channel channel) {
    return ClientInterceptors.intercept(channel, new Interceptor());
  }

  /** Returns the id that a server sent last, or the empty string. */
  public String id() {
    return id;
  }

  /** Returns how often the history has changed. */
  public long changes() {
    return changes;
  }

  /** Adds a listener. It runs on the thread that noticed the change and must not block. */
  public void onChange(Runnable listener) {
    listeners.add(listener);
  }

  /** Reports a change that the id did not show. */
  public synchronized void changed() {
    changes++;
    listeners.forEach(Runnable::run);
  }

  /**
   * Continues the history of an earlier process, so that a response of another one is a change.
   *
   * @param earlier what {@link #id} returned in that process
   * @return false if a response has already come from another history
   */
  public synchronized boolean resume(String earlier) {
    if (id.isEmpty() && !answered) {
      id = earlier;
      answered = true;
    }
    return id.equals(earlier) || (earlier.isEmpty() && HistoryId.isLate(id));
  }

  private void received(String sent) {
    if (sent == null || sent.isEmpty()) {
      answered = true;
    } else if (!sent.equals(id)) {
      replace(sent);
    }
  }

  /** The id is stored last, so that other responses of the new history wait for the listeners. */
  private synchronized void replace(String sent) {
    boolean other = id.isEmpty() ? answered && !HistoryId.isLate(sent) : !sent.equals(id);
    if (other) {
      changed();
    }
    id = sent;
  }

  private final class Interceptor implements ClientInterceptor {
    @Override
    public <Q, R> ClientCall<Q, R> interceptCall(
        MethodDescriptor<Q, R> method, CallOptions options, Channel next) {
      return new SimpleForwardingClientCall<>(next.newCall(method, options)) {
        @Override
        public void start(Listener<R> responses, Metadata headers) {
          boolean callerAsks = headers.containsKey(HistoryId.HEADER);
          if (!callerAsks) {
            headers.put(HistoryId.HEADER, "true");
          }
          super.start(new ResponseListener<>(responses, callerAsks), headers);
        }
      };
    }
  }

  private final class ResponseListener<R> extends SimpleForwardingClientCallListener<R> {
    private final boolean callerAsks;

    ResponseListener(ClientCall.Listener<R> responses, boolean callerAsks) {
      super(responses);
      this.callerAsks = callerAsks;
    }

    @Override
    public void onHeaders(Metadata headers) {
      received(headers.get(HistoryId.HEADER));
      if (!callerAsks) {
        headers.discardAll(HistoryId.HEADER);
      }
      super.onHeaders(headers);
    }
  }
}
