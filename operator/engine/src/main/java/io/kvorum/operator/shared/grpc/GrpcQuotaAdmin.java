package io.kvorum.operator.shared.grpc;

import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.kvorum.operator.shared.grpc.StoreAdmin.Endpoint;
import io.kvorum.operator.shared.grpc.StoreAdmin.StoreException;
import io.kvorum.operator.shared.store.Quota;
import io.kvorum.operator.shared.store.QuotaChange;
import io.kvorum.operator.shared.store.QuotaState;
import io.kvorum.protocol.v1.QuotaDeleteRequest;
import io.kvorum.protocol.v1.QuotaListRequest;
import io.kvorum.protocol.v1.QuotaSetRequest;
import io.kvorum.protocol.v1.QuotaStatus;
import io.kvorum.protocol.v1.QuotasGrpc;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;

/** {@link QuotaAdmin} over kvorum.v1.Quotas. Thread-safe. */
final class GrpcQuotaAdmin implements QuotaAdmin {
  /** How long the next attempt waits after a failed change. */
  private static final Duration RETRY_AFTER = Duration.ofSeconds(10);

  private final GrpcStoreAdmin store;
  private final InstantSource clock;
  private volatile Failure failure = new Failure("", Instant.EPOCH);

  private record Failure(String message, Instant until) {}

  GrpcQuotaAdmin(GrpcStoreAdmin store, InstantSource clock) {
    this.store = store;
    this.clock = clock;
  }

  @Override
  public QuotaState quotas(List<Endpoint> through) {
    try {
      return GrpcStoreAdmin.read(through, this::list);
    } catch (StoreException unanswered) {
      return new QuotaState.Unknown();
    }
  }

  private QuotaState list(Endpoint member) {
    try {
      List<QuotaStatus> listed =
          store
              .call(
                  member,
                  QuotasGrpc::newBlockingStub,
                  stub -> stub.list(QuotaListRequest.getDefaultInstance()))
              .getQuotasList();
      Failure last = failure;
      // A manifest cannot name a binary prefix, so such a quota is none of the operator's.
      return new QuotaState.Listed(
          listed.stream()
              .map(QuotaStatus::getQuota)
              .filter(quota -> quota.getPrefix().isValidUtf8())
              .map(quota ->
                  new Quota(
                      quota.getPrefix().toStringUtf8(),
                      quota.getMaxBytes(),
                      quota.getMaxKeys(),
                      quota.getOwner()))
              .toList(),
          last.message(),
          !clock.instant().isBefore(last.until()));
    } catch (StatusRuntimeException e) {
      if (e.getStatus().getCode() == Status.Code.UNIMPLEMENTED) {
        return new QuotaState.Unsupported();
      }
      throw e;
    }
  }

  @Override
  public void changeQuotas(List<Endpoint> through, List<QuotaChange> changes)
      throws StoreException {
    Optional<StoreException> first = Optional.empty();
    for (QuotaChange change : changes) {
      try {
        store.write(
            through,
            member -> store.call(member, QuotasGrpc::newBlockingStub, stub -> send(stub, change)));
      } catch (StoreException e) {
        String message =
            "the quota of the prefix \""
                + change.prefix()
                + "\" was not changed: "
                + e.getMessage();
        first = first.or(() -> Optional.of(new StoreException(e.reason(), message)));
        if (e.reason() != StoreException.Reason.REFUSED) {
          break;
        }
      }
    }
    failure =
        first
            .map(e -> new Failure(e.getMessage(), clock.instant().plus(RETRY_AFTER)))
            .orElse(new Failure("", Instant.EPOCH));
    if (first.isPresent()) {
      throw first.get();
    }
  }

  private static Object send(QuotasGrpc.QuotasBlockingStub stub, QuotaChange change) {
    ByteString prefix = ByteString.copyFromUtf8(change.prefix());
    return switch (change) {
      case QuotaChange.Remove _ ->
          stub.delete(QuotaDeleteRequest.newBuilder().setPrefix(prefix).build());
      case QuotaChange.Put(Quota quota) -> {
        QuotaSetRequest.Builder request = QuotaSetRequest.newBuilder();
        request
            .getQuotaBuilder()
            .setPrefix(prefix)
            .setMaxBytes(quota.maxBytes())
            .setMaxKeys(quota.maxKeys())
            .setOwner(quota.owner());
        yield stub.set(request.build());
      }
    };
  }
}
