package io.kvorum.server.front;

import io.grpc.KnownLength;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.MethodDescriptor.Marshaller;
import io.grpc.MethodDescriptor.PrototypeMarshaller;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerServiceDefinition;
import io.grpc.ServiceDescriptor;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.kvorum.server.metrics.CallMeter.UnreadableRequest;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.List;

/**
 * Reads requests as etcd does: bytes that are no message end the call with Internal and say why, where grpc-java would say that an application failed;
 * and one that is too large is refused in the words of grpc-go. Where no {@link GrpcRequestLimits} does so at its length, more is read than is
 * taken for those words: what is larger still gets grpc-java's. {@link RequestAdmission} parses what is read.
 */
final class RequestReading {
  private static final String UNREADABLE = "grpc: error unmarshalling request: ";

  private static final int READ_TIMES_MORE = 4;
  private static final int READ_BYTES_LEAST = 16 << 20;

  /** gRPC's health and reflection need no login, and keep a request while its stream waits, outside every budget. Their requests hold only names. */
  private static final int STANDARD_SERVICE_BYTES_MAX = 2 << 10;

  private RequestReading() {}

  /** Stands for a request that is not handed on. */
  record Refused(Status status) {
    static Refused unreadable(String why) {
      return new Refused(Status.INTERNAL.withDescription(UNREADABLE + why).withCause(new UnreadableRequest()));
    }
  }

  /** A request that is not parsed yet. If it came compressed, these are the bytes after decompression. */
  record Encoded(PrototypeMarshaller<?> marshaller, byte[] bytes, boolean compressed) {}

  /** Largest message that the transport is to read, when so much is taken. */
  static int mostRead(int maxMessageBytes) {
    return (int) Math.min(Integer.MAX_VALUE, Math.max(READ_BYTES_LEAST, (long) READ_TIMES_MORE * maxMessageBytes));
  }

  static ServerServiceDefinition of(ServerServiceDefinition service, int maxMessageBytes, RejectionMarkers refusals) {
    String name = service.getServiceDescriptor().getName();
    int bytesMax = name.startsWith("grpc.") ? Math.min(maxMessageBytes, STANDARD_SERVICE_BYTES_MAX) : maxMessageBytes;
    List<ServerMethodDefinition<?, ?>> methods = new ArrayList<>();
    ServiceDescriptor.Builder descriptor = ServiceDescriptor.newBuilder(name);
    for (ServerMethodDefinition<?, ?> method : service.getMethods()) {
      methods.add(of(method, bytesMax, refusals));
      descriptor.addMethod(methods.getLast().getMethodDescriptor());
      // Reflection needs the service's schema. A service that is bound by hand has it only in its methods.
      descriptor.setSchemaDescriptor(method.getMethodDescriptor().getSchemaDescriptor());
    }
    ServerServiceDefinition.Builder reading = ServerServiceDefinition.builder(descriptor.build());
    methods.forEach(reading::addMethod);
    return reading.build();
  }

  private static <Q, A> ServerMethodDefinition<Object, A> of(ServerMethodDefinition<Q, A> method, int maxMessageBytes, RejectionMarkers refusals) {
    MethodDescriptor<Q, A> descriptor = method.getMethodDescriptor();
    Marshaller<Object> lenient = new Lenient(descriptor.getRequestMarshaller(), maxMessageBytes, refusals);
    ServerCallHandler<Q, A> next = method.getServerCallHandler();
    return ServerMethodDefinition.create(descriptor.toBuilder(lenient, descriptor.getResponseMarshaller()).build(), (call, headers) -> start(call, headers, next));
  }

  /** The call of objects is the call of requests: what comes is checked before it is handed on. */
  @SuppressWarnings("unchecked")
  private static <Q, A> ServerCall.Listener<Object> start(ServerCall<Object, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
    ServerCall.Listener<Q> listener = next.startCall((ServerCall<Q, A>) (ServerCall<?, A>) call, headers);
    return new Guard<>(call, listener);
  }

  private record Lenient(Marshaller<?> inner, int maxMessageBytes, RejectionMarkers refusals) implements Marshaller<Object> {
    @Override
    public InputStream stream(Object request) {
      throw new UnsupportedOperationException("requests are only read");
    }

    @Override
    public Object parse(InputStream stream) {
      try {
        int size = stream instanceof KnownLength ? stream.available() : 0;
        if (size > maxMessageBytes) {
          return new Refused(RejectionMarkers.tooLarge(size, maxMessageBytes));
        }
        if (size != RejectionMarkers.MESSAGE_BYTES && !(inner instanceof PrototypeMarshaller)) {
          return inner.parse(stream);
        }
        byte[] bytes = new byte[size];
        stream.readNBytes(bytes, 0, size);
        Status refusal = size == RejectionMarkers.MESSAGE_BYTES ? refusals.read(bytes) : null;
        if (refusal != null) {
          return new Refused(refusal);
        }
        if (!(inner instanceof PrototypeMarshaller<?> prototype)) {
          return inner.parse(new ByteArrayInputStream(bytes));
        }
        if (stream instanceof KnownLength) {
          return new Encoded(prototype, bytes, false);
        }
        // Of what comes compressed, the size is only known now.
        bytes = stream.readNBytes(maxMessageBytes);
        return stream.read() < 0 ? new Encoded(prototype, bytes, true) : tooLargeInside();
      } catch (StatusRuntimeException broken) {
        if (broken.getStatus().getCode() == Status.Code.RESOURCE_EXHAUSTED) {
          return tooLargeInside();
        }
        Throwable cause = broken.getCause();
        return Refused.unreadable(cause == null ? broken.getStatus().getDescription() : cause.getMessage());
      } catch (IOException broken) {
        return Refused.unreadable(broken.getMessage());
      }
    }

    private Refused tooLargeInside() {
      return new Refused(Status.RESOURCE_EXHAUSTED.withDescription("grpc: received message after decompression larger than max " + maxMessageBytes).withCause(new UnreadableRequest()));
    }
  }

  private static final class Guard<Q> extends ServerCall.Listener<Object> {
    private final ServerCall<Object, ?> call;
    private final ServerCall.Listener<Q> inner;
    private boolean ended;

    Guard(ServerCall<Object, ?> call, ServerCall.Listener<Q> inner) {
      this.call = call;
      this.inner = inner;
    }

    @Override
    @SuppressWarnings("unchecked")
    public void onMessage(Object message) {
      if (ended) {
        return;
      }
      if (message instanceof Refused refused) {
        ended = true;
        call.close(refused.status(), new Metadata());
        inner.onCancel();
      } else {
        inner.onMessage((Q) message);
      }
    }

    @Override
    public void onHalfClose() {
      if (!ended) {
        inner.onHalfClose();
      }
    }

    @Override
    public void onCancel() {
      if (!ended) {
        inner.onCancel();
      }
    }

    @Override
    public void onComplete() {
      if (!ended) {
        inner.onComplete();
      }
    }

    @Override
    public void onReady() {
      if (!ended) {
        inner.onReady();
      }
    }
  }
}
