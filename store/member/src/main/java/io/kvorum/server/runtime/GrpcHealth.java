package io.kvorum.server.runtime;

import static io.grpc.protobuf.services.HealthStatusManager.SERVICE_NAME_ALL_SERVICES;

import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.ServerInterceptors;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import io.grpc.health.v1.HealthCheckResponse.ServingStatus;
import io.grpc.protobuf.services.HealthStatusManager;
import io.kvorum.server.maintenance.MaintenanceService.Defragmentation;

/**
 * gRPC's health service. As in etcd, it knows only the whole server, by the empty name. The server
 * is serving while its port is open, except during a defragmentation if a feature gate says so.
 */
final class GrpcHealth implements Defragmentation, ServerInterceptor {
  private final HealthStatusManager statuses = new HealthStatusManager();
  private final boolean stopsOnDefragmentation;
  private int defragmentations;

  /** Takes the value of the feature gate StopGRPCServiceOnDefrag. */
  GrpcHealth(boolean stopsOnDefragmentation) {
    this.stopsOnDefragmentation = stopsOnDefragmentation;
  }

  ServerServiceDefinition bindService() {
    return ServerInterceptors.intercept(statuses.getHealthService(), this);
  }

  @Override
  public synchronized void begun() {
    if (++defragmentations == 1 && stopsOnDefragmentation) {
      statuses.setStatus(SERVICE_NAME_ALL_SERVICES, ServingStatus.NOT_SERVING);
    }
  }

  @Override
  public synchronized void ended() {
    if (--defragmentations == 0) {
      statuses.setStatus(SERVICE_NAME_ALL_SERVICES, ServingStatus.SERVING);
    }
  }

  /** Gives the only error of the service etcd's text. */
  @Override
  public <Q, R> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
    return next.startCall(
        new SimpleForwardingServerCall<>(call) {
          @Override
          public void close(Status status, Metadata trailers) {
            boolean unknown = status.getCode() == Status.Code.NOT_FOUND;
            super.close(unknown ? status.withDescription("unknown service") : status, trailers);
          }
        },
        headers);
  }
}
