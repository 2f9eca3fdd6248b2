package io.kvorum.server.front;

import com.google.protobuf.Message;
import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import io.kvorum.client.EtcdError;
import io.kvorum.server.base.MemoryErrors;
import io.kvorum.server.front.RequestReading.Encoded;
import io.kvorum.server.front.RequestReading.Refused;
import io.kvorum.server.share.Resource;
import java.io.IOException;
import java.util.Optional;

/**
 * Parses each request if the {@link InboundBudget} has room for its parsed form. The request holds
 * that room until its call ends or the next request arrives. This must be a port's outermost
 * interceptor, so that the others see parsed requests.
 */
final class RequestAdmission implements ServerInterceptor {
  /** A shorter request cannot have enough objects to count. */
  private static final int MEASURED_BYTES_MIN = 128;

  @Override
  public <Q, A> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
    return new Admitting<>(
        next.startCall(call, headers), call.getAttributes().get(InboundBudget.CONNECTION));
  }

  private static final class Admitting<Q> extends SimpleForwardingServerCallListener<Q> {
    /** Null on a port without a budget. */
    private final InboundBudget budget;

    private long heldBytes;

    Admitting(ServerCall.Listener<Q> next, InboundBudget budget) {
      super(next);
      this.budget = budget;
    }

    /** {@link RequestReading} has made each request an {@code Object}. */
    @Override
    @SuppressWarnings("unchecked")
    public void onMessage(Q message) {
      release();
      super.onMessage(message instanceof Encoded encoded ? (Q) admit(encoded) : message);
    }

    /** Returns the parsed request, or a {@link Refused}. */
    private Object admit(Encoded request) {
      Message type = (Message) request.marshaller().getMessagePrototype();
      byte[] bytes = request.bytes();
      try {
        if (request.marshaller() instanceof AbridgingMarshaller<?> marshaller) {
          Optional<?> abridged = marshaller.abridge(bytes);
          if (abridged.isPresent()) {
            return abridged.get();
          }
        }
        if (bytes.length >= MEASURED_BYTES_MIN) {
          Status status =
              reserve(request, RequestParser.heapBytes(bytes, type.getDescriptorForType()));
          if (!status.isOk()) {
            return new Refused(status);
          }
        }
        return RequestParser.parse(bytes, type.getParserForType());
      } catch (RequestParser.TooDeepException nested) {
        // Only transactions can be nested, and this is what etcd says about such a depth.
        return new Refused(EtcdError.TOO_MANY_TXN_OPERATIONS.status());
      } catch (IOException malformed) {
        return Refused.unreadable(malformed.getMessage());
      }
    }

    private Status reserve(Encoded request, long heapBytes) {
      // The budget has counted the length on the wire, which says nothing of a compressed request.
      int length = request.bytes().length;
      long countedBytes = request.compressed() || length <= InboundBudget.SMALL_BYTES ? 0 : length;
      long moreBytes = length - countedBytes + heapBytes / Resource.REQUEST_MEMORY.heapBytes();
      if (budget == null || moreBytes <= InboundBudget.SMALL_BYTES) {
        return Status.OK;
      }
      long limitBytes = budget.parsedBytesMax();
      if (heapBytes > limitBytes) {
        return MemoryErrors.tooManyOperations(heapBytes, limitBytes);
      }
      if (!budget.takeMore(countedBytes, moreBytes)) {
        return budget.refusal();
      }
      heldBytes = moreBytes;
      return Status.OK;
    }

    private void release() {
      if (heldBytes > 0) {
        budget.release(heldBytes);
        heldBytes = 0;
      }
    }

    @Override
    public void onCancel() {
      release();
      super.onCancel();
    }

    @Override
    public void onComplete() {
      release();
      super.onComplete();
    }
  }
}
