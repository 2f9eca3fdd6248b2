package io.kvorum.server.usage;

import io.grpc.Context;
import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import io.kvorum.client.EtcdError;
import io.kvorum.mvcc.KeySizes;
import io.kvorum.mvcc.KeySpan;
import io.kvorum.mvcc.ReadView;
import io.kvorum.mvcc.StoreClosedException;
import io.kvorum.protocol.v1.UsageGrpc;
import io.kvorum.protocol.v1.UsageRequest;
import io.kvorum.protocol.v1.UsageResponse;
import io.kvorum.server.auth.Access;
import io.kvorum.server.auth.Caller;
import io.kvorum.server.kernel.Kernel;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;

/** {@code kvorum.v1.Usage}. It reads a published key index, so it never holds up a write. */
public final class UsageService extends UsageGrpc.UsageImplBase {
  private final Kernel kernel;
  private final Access access;
  private final Executor walker;

  /**
   * Creates the service.
   *
   * @param walker walks the index; it must have a bounded queue, and serve no other requests
   */
  public UsageService(Kernel kernel, Access access, Executor walker) {
    this.kernel = kernel;
    this.access = access;
    this.walker = walker;
  }

  @Override
  public void tree(UsageRequest request, StreamObserver<UsageResponse> observer) {
    Caller caller = access.caller();
    Context call = Context.current();
    try {
      UsageQuery query = UsageQuery.of(request);
      walker.execute(() -> {
        if (call.isCancelled()) {
          observer.onError(EtcdError.REQUEST_CANCELLED.exception());
        } else {
          respond(query, caller, observer);
        }
      });
    } catch (IllegalArgumentException invalid) {
      observer.onError(
          Status.INVALID_ARGUMENT.withDescription(invalid.getMessage()).asRuntimeException());
    } catch (RejectedExecutionException full) {
      observer.onError(
          Status.RESOURCE_EXHAUSTED
              .withDescription("too many usage requests are waiting on this member; try again")
              .asRuntimeException());
    }
  }

  private void respond(UsageQuery query, Caller caller, StreamObserver<UsageResponse> observer) {
    KeySizes sizes;
    long revision;
    try (ReadView view = kernel.store().view()) {
      sizes = view.sizes();
      revision = view.revision();
    } catch (StoreClosedException stopping) {
      observer.onError(EtcdError.SERVER_STOPPED.exception());
      return;
    }
    // Permissions come after the view, so that no key is shown that was written after a revocation.
    List<KeySpan> readable = access.readable(caller);
    EtcdError refusal = access.user(caller);
    if (refusal != null) {
      observer.onError(refusal.exception());
      return;
    }
    observer.onNext(
        UsageTree.of(sizes, readable, query).setHeader(kernel.header(revision)).build());
    observer.onCompleted();
  }
}
