package io.kvorum.server.front;

import io.grpc.MethodDescriptor.PrototypeMarshaller;
import java.io.IOException;
import java.util.Optional;

/** A marshaller that can tell from a request's encoding that the service will refuse it. */
public interface AbridgingMarshaller<T> extends PrototypeMarshaller<T> {
  /** Returns a small request that gets the same refusal, or nothing if it must be parsed whole. */
  Optional<T> abridge(byte[] encoded) throws IOException;
}
