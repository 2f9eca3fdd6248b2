package io.kvorum.server.auth;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.StreamObserver;
import io.kvorum.protocol.etcdserverpb.MaintenanceGrpc;
import io.kvorum.protocol.etcdserverpb.StatusRequest;
import io.kvorum.protocol.etcdserverpb.StatusResponse;
import io.kvorum.server.front.LocalPort;
import java.util.List;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/**
 * Tests in-process calls such as the gateway's, whose message is available as soon as the service
 * requests it.
 */
class DelayedCallTest {
  private static final long SECONDS = 20;

  private final LocalPort port = new LocalPort("delayed-call-test");
  private final ScheduledExecutorService timer =
      Executors.newSingleThreadScheduledExecutor(Thread.ofPlatform().daemon().factory());

  private MaintenanceGrpc.MaintenanceBlockingStub serve(ServerInterceptor delaying)
      throws Exception {
    MaintenanceGrpc.MaintenanceImplBase service =
        new MaintenanceGrpc.MaintenanceImplBase() {
          @Override
          public void status(StatusRequest request, StreamObserver<StatusResponse> observer) {
            observer.onNext(StatusResponse.newBuilder().setVersion("here").build());
            observer.onCompleted();
          }
        };
    port.start(List.of(service.bindService()), List.of(delaying), null);
    return MaintenanceGrpc.newBlockingStub(port.channel())
        .withDeadlineAfter(SECONDS, TimeUnit.SECONDS);
  }

  @AfterEach
  void stop() {
    port.close();
    timer.shutdownNow();
  }

  @Test
  void a_call_is_answered_when_its_token_has_become_known() throws Exception {
    AtomicInteger looks = new AtomicInteger();
    MaintenanceGrpc.MaintenanceBlockingStub client =
        serve(
            new ServerInterceptor() {
              @Override
              public <Q, R> ServerCall.Listener<Q> interceptCall(
                  ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
                DelayedCall<Q, R> delayed = new DelayedCall<>(call, headers, next);
                delayed.startWhen(
                    () -> looks.incrementAndGet() > 3, timer, TimeUnit.SECONDS.toMillis(SECONDS));
                return delayed;
              }
            });
    assertThat(client.status(StatusRequest.getDefaultInstance()).getVersion()).isEqualTo("here");
    assertThat(looks).hasValue(4);
  }

  @Test
  void a_call_that_waits_while_the_member_stops_hears_so() throws Exception {
    MaintenanceGrpc.MaintenanceBlockingStub client =
        serve(
            new ServerInterceptor() {
              @Override
              public <Q, R> ServerCall.Listener<Q> interceptCall(
                  ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
                timer.shutdownNow();
                DelayedCall<Q, R> delayed = new DelayedCall<>(call, headers, next);
                delayed.startWhen(() -> false, timer, TimeUnit.SECONDS.toMillis(SECONDS));
                return delayed;
              }
            });
    assertThatThrownBy(() -> client.status(StatusRequest.getDefaultInstance()))
        .isInstanceOf(StatusRuntimeException.class)
        .hasMessage("UNAVAILABLE: etcdserver: server stopped");
  }
}
