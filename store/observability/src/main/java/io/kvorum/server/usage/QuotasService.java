package io.kvorum.server.usage;

import io.grpc.Context;
import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import io.kvorum.client.EtcdError;
import io.kvorum.mvcc.KeySpan;
import io.kvorum.mvcc.ReadView;
import io.kvorum.mvcc.StoreClosedException;
import io.kvorum.protocol.internal.LogRequest;
import io.kvorum.protocol.internal.QuotaChange;
import io.kvorum.protocol.v1.Quota;
import io.kvorum.protocol.v1.QuotaDeleteRequest;
import io.kvorum.protocol.v1.QuotaDeleteResponse;
import io.kvorum.protocol.v1.QuotaListRequest;
import io.kvorum.protocol.v1.QuotaListResponse;
import io.kvorum.protocol.v1.QuotaSetRequest;
import io.kvorum.protocol.v1.QuotaSetResponse;
import io.kvorum.protocol.v1.QuotasGrpc;
import io.kvorum.server.apply.Quotas;
import io.kvorum.server.auth.Access;
import io.kvorum.server.auth.Caller;
import io.kvorum.server.base.Completion;
import io.kvorum.server.base.FeatureLevel;
import io.kvorum.server.cluster.ClusterView;
import io.kvorum.server.kernel.Kernel;
import io.kvorum.server.quota.Sizes;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Consumer;
import java.util.function.Supplier;

/** {@code kvorum.v1.Quotas}. */
public final class QuotasService extends QuotasGrpc.QuotasImplBase {
  private static final int PREFIX_BYTES_MAX = 1_024;
  private static final int OWNER_BYTES_MAX = 512;

  private final Kernel kernel;
  private final Access access;
  private final Quotas quotas;
  private final Supplier<ClusterView> cluster;
  private final Executor readers;

  /**
   * Creates the service.
   *
   * @param kernel its proposals carry the caller
   * @param readers takes work off the raft thread and the event loops
   */
  public QuotasService(
      Kernel kernel,
      Access access,
      Quotas quotas,
      Supplier<ClusterView> cluster,
      Executor readers) {
    this.kernel = kernel;
    this.access = access;
    this.quotas = quotas;
    this.cluster = cluster;
    this.readers = readers;
  }

  @Override
  public void set(QuotaSetRequest request, StreamObserver<QuotaSetResponse> observer) {
    Optional<String> mistake = mistake(request.getQuota());
    if (mistake.isPresent()) {
      observer.onError(Status.INVALID_ARGUMENT.withDescription(mistake.get()).asRuntimeException());
      return;
    }
    // Fields of a newer client must not take effect when the cluster is upgraded.
    Quota quota =
        Quota.newBuilder()
            .setPrefix(request.getQuota().getPrefix())
            .setMaxBytes(request.getQuota().getMaxBytes())
            .setMaxKeys(request.getQuota().getMaxKeys())
            .setOwner(request.getQuota().getOwner())
            .build();
    whenCurrent(observer, () -> set(quota, observer));
  }

  private void set(Quota quota, StreamObserver<QuotaSetResponse> observer) {
    if (!cluster.get().supports(FeatureLevel.STANDBY_AND_QUOTAS)) {
      observer.onError(
          Status.UNIMPLEMENTED
              .withDescription(
                  "quotas need feature level "
                      + FeatureLevel.STANDBY_AND_QUOTAS
                      + ", which not every member has announced; start or upgrade all members")
              .asRuntimeException());
      return;
    }
    propose(
        QuotaChange.newBuilder().setSet(quota),
        observer,
        applied ->
            respond(
                observer,
                applied.toBuilder()
                    .setHeader(kernel.header(applied.getHeader().getRevision()))
                    .build()));
  }

  private static Optional<String> mistake(Quota quota) {
    if (quota.getMaxBytes() < 0 || quota.getMaxKeys() < 0) {
      return Optional.of("the limits of a quota must not be negative");
    }
    if (quota.getMaxBytes() == 0 && quota.getMaxKeys() == 0) {
      return Optional.of("a quota needs a limit on bytes or on keys");
    }
    if (quota.getPrefix().size() > PREFIX_BYTES_MAX) {
      return Optional.of("the prefix of a quota may have at most " + PREFIX_BYTES_MAX + " bytes");
    }
    if (quota.getOwnerBytes().size() > OWNER_BYTES_MAX) {
      return Optional.of("the owner of a quota may have at most " + OWNER_BYTES_MAX + " bytes");
    }
    return Optional.empty();
  }

  @Override
  public void delete(QuotaDeleteRequest request, StreamObserver<QuotaDeleteResponse> observer) {
    whenCurrent(
        observer,
        () -> {
          if (!quotas.table().has(request.getPrefix())) {
            // A log entry would raise the feature level of a cluster that has never had a quota.
            respond(observer, QuotaDeleteResponse.newBuilder().setHeader(kernel.header()).build());
            return;
          }
          propose(
              QuotaChange.newBuilder().setDelete(request.getPrefix()),
              observer,
              applied ->
                  respond(
                      observer,
                      applied.toBuilder()
                          .setHeader(kernel.header(applied.getHeader().getRevision()))
                          .build()));
        });
  }

  @Override
  public void list(QuotaListRequest request, StreamObserver<QuotaListResponse> observer) {
    Caller caller = access.caller();
    if (request.getSerializable()) {
      handOver(observer, () -> list(caller, observer));
    } else {
      whenCurrent(observer, () -> list(caller, observer));
    }
  }

  private void list(Caller caller, StreamObserver<QuotaListResponse> observer) {
    QuotaListResponse.Builder response = QuotaListResponse.newBuilder();
    try (ReadView view = kernel.store().view()) {
      List<KeySpan> readable = access.readable(caller);
      for (Quota quota : quotas.table().all()) {
        KeySpan prefix = KeySpan.ofPrefix(quota.getPrefix().toByteArray());
        if (prefix.clip(readable).stream().anyMatch(part -> part.covers(prefix))) {
          response
              .addQuotasBuilder()
              .setQuota(quota)
              .setUsage(Sizes.below(view.sizes(), quota.getPrefix()));
        }
      }
      response.setHeader(kernel.header(view.revision()));
    }
    EtcdError refusal = access.user(caller);
    if (refusal == null) {
      respond(observer, response.build());
    } else {
      observer.onError(refusal.exception());
    }
  }

  /** Runs a step in the call's context, once this member has applied all acknowledged entries. */
  private void whenCurrent(StreamObserver<?> observer, Runnable step) {
    Runnable inContext = Context.current().wrap(step);
    kernel.reads().await(completion(observer, current -> handOver(observer, inContext)));
  }

  private void handOver(StreamObserver<?> observer, Runnable step) {
    try {
      readers.execute(() -> {
        try {
          step.run();
        } catch (StoreClosedException stopping) {
          observer.onError(EtcdError.SERVER_STOPPED.exception());
        }
      });
    } catch (RejectedExecutionException full) {
      observer.onError(EtcdError.TOO_MANY_REQUESTS.exception());
    }
  }

  private <T> void propose(
      QuotaChange.Builder change, StreamObserver<T> observer, Consumer<T> applied) {
    kernel
        .proposals()
        .propose(LogRequest.newBuilder().setQuotaChange(change), completion(observer, applied));
  }

  private static <T> Completion<T> completion(StreamObserver<?> observer, Consumer<T> next) {
    return Completion.of(next, observer::onError);
  }

  private static <T> void respond(StreamObserver<T> observer, T response) {
    observer.onNext(response);
    observer.onCompleted();
  }
}
