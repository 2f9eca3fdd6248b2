package io.kvorum.operator.shared.grpc;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Context;
import io.grpc.Server;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.StreamObserver;
import io.kvorum.client.EtcdError;
import io.kvorum.operator.shared.grpc.StoreAdmin.Endpoint;
import io.kvorum.operator.shared.store.HashComparison.Verdict;
import io.kvorum.protocol.etcdserverpb.HashKVRequest;
import io.kvorum.protocol.etcdserverpb.HashKVResponse;
import io.kvorum.protocol.etcdserverpb.MaintenanceGrpc;
import io.kvorum.protocol.etcdserverpb.StatusRequest;
import io.kvorum.protocol.etcdserverpb.StatusResponse;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Clock;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.logging.Logger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Compares simulated members of 20 GB at revision 100. */
class DataComparisonsTest {
  private static final long REVISION = 100;

  @FunctionalInterface
  private interface Hashes {
    HashKVResponse at(long revision) throws InterruptedException;
  }

  private final List<Server> servers = new ArrayList<>();
  private final List<String> warnings = new CopyOnWriteArrayList<>();
  private final Logger log = Logger.getLogger(DataComparisons.class.getName());

  @AutoClose
  private final GrpcStoreAdmin admin =
      new GrpcStoreAdmin(
          () -> new StoreAccess(Optional.empty(), Optional.empty()), Clock.systemUTC());

  @BeforeEach
  void captureLog() {
    log.setFilter(record -> !warnings.add(record.getLevel() + " " + record.getMessage()));
  }

  @AfterEach
  void stop() {
    log.setFilter(null);
    servers.forEach(Server::shutdownNow);
  }

  private static HashKVResponse hash(long compactRevision, int hash) {
    return HashKVResponse.newBuilder().setCompactRevision(compactRevision).setHash(hash).build();
  }

  private Endpoint member(Hashes hashes) throws IOException {
    MaintenanceGrpc.MaintenanceImplBase service =
        new MaintenanceGrpc.MaintenanceImplBase() {
          @Override
          public void status(StatusRequest request, StreamObserver<StatusResponse> out) {
            out.onNext(StatusResponse.newBuilder().setDbSize(20_000_000_000L).build());
            out.onCompleted();
          }

          @Override
          public void hashKV(HashKVRequest request, StreamObserver<HashKVResponse> out) {
            try {
              out.onNext(hashes.at(request.getRevision()));
              out.onCompleted();
            } catch (StatusRuntimeException | InterruptedException refused) {
              out.onError(refused);
            }
          }
        };
    Server server =
        NettyServerBuilder.forAddress(new InetSocketAddress("127.0.0.1", 0))
            .addService(service)
            .build()
            .start();
    servers.add(server);
    return new Endpoint("m" + servers.size(), "http://127.0.0.1:" + server.getPort());
  }

  private Verdict compare(Hashes... members) throws IOException {
    List<Endpoint> endpoints = new ArrayList<>();
    for (Hashes hashes : members) {
      endpoints.add(member(hashes));
    }
    try (DataComparisons comparisons = new DataComparisons(admin, Clock.systemUTC())) {
      comparisons.begin(endpoints, REVISION);
      long deadline = System.nanoTime() + TimeUnit.MINUTES.toNanos(1);
      while (comparisons.last().isEmpty() && System.nanoTime() - deadline < 0) {
        LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(5));
      }
      return comparisons.last().orElseThrow().verdict(members.length);
    }
  }

  /** A hash takes so long that a compaction arrives before it ends. */
  @Test
  void allMembersBeginBeforeTheFirstOneEnds() throws IOException {
    CountDownLatch begun = new CountDownLatch(3);
    Hashes slow =
        _ -> {
          begun.countDown();
          if (!begun.await(10, TimeUnit.SECONDS)) {
            throw EtcdError.COMPACTED.exception();
          }
          return hash(50, 1);
        };
    assertThat(compare(slow, slow, slow)).isEqualTo(new Verdict.Same());
    assertThat(warnings).isEmpty();
  }

  @Test
  void aLargeDatabaseGetsTheTimeThatItNeeds() throws IOException {
    Hashes halfAnHour =
        _ -> {
          if (Context.current().getDeadline().timeRemaining(TimeUnit.MINUTES) < 30) {
            throw Status.DEADLINE_EXCEEDED.asRuntimeException();
          }
          return hash(50, 1);
        };
    assertThat(compare(halfAnHour, halfAnHour)).isEqualTo(new Verdict.Same());
  }

  @Test
  void aCompactionBetweenTwoMembersIsComparedByItsOwnHashes() throws IOException {
    Hashes early = revision -> revision == 90 ? hash(50, 3) : hash(50, 1);
    Hashes late = revision -> revision == 90 ? hash(50, 3) : hash(90, 2);
    Hashes earlyAndWrong = revision -> revision == 90 ? hash(50, 4) : hash(50, 5);
    assertThat(compare(early, late)).isEqualTo(new Verdict.Same());
    assertThat(compare(late, late, earlyAndWrong))
        .isEqualTo(new Verdict.Different("m5 differs from m3, m4 at revision 90"));
  }

  @Test
  void aMemberThatHasCompactedTheRevisionIsComparedAtAnEarlierCompaction() throws IOException {
    Hashes early = revision -> revision == 50 ? hash(10, 3) : hash(50, 1);
    Hashes late =
        revision -> {
          if (revision == 50) {
            return hash(10, 3);
          }
          throw EtcdError.COMPACTED.exception();
        };
    assertThat(compare(early, late)).isEqualTo(new Verdict.Same());
  }

  @Test
  void anUndecidedComparisonIsLoggedWithTheReasonOfEachMember() throws IOException {
    Hashes busy =
        _ -> {
          throw EtcdError.TOO_MANY_REQUESTS.exception();
        };
    assertThat(compare(_ -> hash(50, 1), _ -> hash(50, 1), busy))
        .isEqualTo(new Verdict.Undecided());
    assertThat(warnings)
        .singleElement()
        .asString()
        .contains("WARNING", "undecided", "m3", "too many requests");
  }
}
