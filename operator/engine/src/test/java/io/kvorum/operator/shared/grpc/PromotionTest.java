package io.kvorum.operator.shared.grpc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import io.grpc.Grpc;
import io.grpc.InsecureServerCredentials;
import io.grpc.Server;
import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import io.kvorum.operator.shared.grpc.StoreAdmin.Endpoint;
import io.kvorum.operator.shared.grpc.StoreAdmin.StoreException;
import io.kvorum.operator.shared.grpc.StoreAdmin.StoreException.Reason;
import io.kvorum.protocol.etcdserverpb.ClusterGrpc;
import io.kvorum.protocol.etcdserverpb.MemberPromoteRequest;
import io.kvorum.protocol.etcdserverpb.MemberPromoteResponse;
import java.time.Clock;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests how a member's responses to a promotion are interpreted. */
class PromotionTest {
  private volatile Status refusal;
  private Server server;
  private GrpcStoreAdmin admin;
  private List<Endpoint> members;

  @BeforeEach
  void start() throws Exception {
    server =
        Grpc.newServerBuilderForPort(0, InsecureServerCredentials.create())
            .addService(
                new ClusterGrpc.ClusterImplBase() {
                  @Override
                  public void memberPromote(
                      MemberPromoteRequest request, StreamObserver<MemberPromoteResponse> answer) {
                    answer.onError(refusal.asRuntimeException());
                  }
                })
            .build()
            .start();
    admin = new GrpcStoreAdmin(() -> StoreAccess.PLAIN, Clock.systemUTC());
    members = List.of(new Endpoint("m0", "http://127.0.0.1:" + server.getPort()));
  }

  @AfterEach
  void stop() {
    admin.close();
    server.shutdownNow();
  }

  private Reason promote() {
    return catchThrowableOfType(StoreException.class, () -> admin.promote(members, 1)).reason();
  }

  @Test
  void a_learner_that_is_behind_is_asked_again_later() {
    refusal =
        Status.FAILED_PRECONDITION.withDescription(
            "etcdserver: can only promote a learner member which is in sync with leader");
    assertThat(promote()).isEqualTo(Reason.NOT_READY);
    refusal =
        Status.UNKNOWN.withDescription(
            "etcdserver: re-configuration failed due to not enough started members");
    assertThat(promote()).isEqualTo(Reason.NOT_READY);
  }

  @Test
  void a_voter_is_promoted_already() {
    refusal =
        Status.FAILED_PRECONDITION.withDescription("etcdserver: can only promote a learner member");
    assertThatCode(() -> admin.promote(members, 1)).doesNotThrowAnyException();
  }
}
