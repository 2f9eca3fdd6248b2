package io.kvorum.client.registration;

import io.grpc.MethodDescriptor;

/** Makes blocking calls to a cluster with the caller's credentials, timeouts and errors. */
public interface BlockingCalls {
  /** Sends a request that is safe to repeat. */
  <Q, A> A read(MethodDescriptor<Q, A> method, Q request);

  /** Sends a request that may have been applied if it fails. */
  <Q, A> A write(MethodDescriptor<Q, A> method, Q request);
}
