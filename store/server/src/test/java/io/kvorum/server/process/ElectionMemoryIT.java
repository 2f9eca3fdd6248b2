package io.kvorum.server.process;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.util.JsonFormat;
import io.grpc.StatusRuntimeException;
import io.kvorum.protocol.etcdserverpb.LeaseGrantRequest;
import io.kvorum.protocol.etcdserverpb.LeaseGrpc;
import io.kvorum.protocol.etcdserverpb.LeaseRevokeRequest;
import io.kvorum.protocol.etcdserverpb.PutRequest;
import io.kvorum.protocol.v3electionpb.CampaignRequest;
import io.kvorum.protocol.v3electionpb.ElectionGrpc;
import io.kvorum.protocol.v3electionpb.LeaderKey;
import io.kvorum.protocol.v3electionpb.LeaderRequest;
import io.kvorum.protocol.v3electionpb.LeaderResponse;
import io.kvorum.protocol.v3electionpb.ProclaimRequest;
import io.kvorum.protocol.v3lockpb.LockGrpc;
import io.kvorum.protocol.v3lockpb.LockRequest;
import io.kvorum.protocol.v3lockpb.LockResponse;
import io.kvorum.server.base.Await;
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.Future;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** More calls wait on a leader with a large value than the heap has room for copies of it. */
class ElectionMemoryIT {
  private static final int CALLS = 150;
  private static final ByteString NAME = ByteString.copyFromUtf8("election");
  private static final ByteString VALUE = ByteString.copyFrom(new byte[1_000_000]);
  private static final LeaderRequest OBSERVE = LeaderRequest.newBuilder().setName(NAME).build();

  @TempDir Path temp;
  private SmallHeapMember member;
  private LeaderKey leader;

  @BeforeEach
  void elect() throws Exception {
    member = new SmallHeapMember(temp, SmallHeapMember.SMALLEST_DOCUMENTED_HEAP);
    var campaign = CampaignRequest.newBuilder().setName(NAME).setLease(lease()).setValue(VALUE);
    leader = election().campaign(campaign.build()).getLeader();
  }

  @AfterEach
  void stop() throws Exception {
    member.close();
  }

  @Test
  void observersKeepNoValueAndAProclamationReachesOrEndsEach() throws Exception {
    List<Iterator<LeaderResponse>> observers = new ArrayList<>();
    for (int i = 0; i < CALLS; i++) {
      observers.add(election().observe(OBSERVE));
      assertThat(observers.getLast().next().getKv().getValue().size()).isEqualTo(VALUE.size());
    }

    proclaim();

    int reached = 0;
    for (Iterator<LeaderResponse> observer : observers) {
      try {
        assertThat(observer.next().getKv().getVersion()).isEqualTo(2);
        reached++;
      } catch (StatusRuntimeException refused) {
        assertThat(refused).hasMessageContaining("too many requests");
      }
    }
    assertThat(reached).isPositive();
    member.assertUnharmed();
  }

  @Test
  void soDoObserversOfTheGateway() throws Exception {
    URI uri =
        URI.create("http://127.0.0.1:" + member.processes.clientPort(0) + "/v3/election/observe");
    var body = HttpRequest.BodyPublishers.ofString(JsonFormat.printer().print(OBSERVE));
    HttpClient http = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
    try {
      List<BufferedReader> observers = new ArrayList<>();
      for (int i = 0; i < CALLS; i++) {
        var request = HttpRequest.newBuilder(uri).POST(body).build();
        var lines = http.send(request, HttpResponse.BodyHandlers.ofInputStream()).body();
        observers.add(new BufferedReader(new InputStreamReader(lines, StandardCharsets.UTF_8)));
        assertThat(observers.getLast().readLine().length()).isGreaterThan(VALUE.size());
      }

      proclaim();

      int reached = 0;
      for (BufferedReader observer : observers) {
        String line = observer.readLine();
        if (line.length() > VALUE.size()) {
          reached++;
        } else {
          assertThat(line).contains("too many requests");
        }
      }
      assertThat(reached).isPositive();
      member.assertUnharmed();
    } finally {
      http.shutdownNow();
    }
  }

  @Test
  void waitersWhoseKeyExistsKeepNoValue() throws Exception {
    long lease = lease();
    ByteString key = NAME.concat(ByteString.copyFromUtf8("/" + Long.toHexString(lease)));
    member.kv().put(PutRequest.newBuilder().setKey(key).setValue(VALUE).setLease(lease).build());
    var request = LockRequest.newBuilder().setName(NAME).setLease(lease).build();
    List<Future<LockResponse>> waiters = new ArrayList<>();
    for (int i = 0; i < CALLS; i++) {
      long applied = member.processes.status(0).getRaftAppliedIndex();
      waiters.add(LockGrpc.newFutureStub(member.channel()).lock(request));
      Await.until(
          "the call is in the line",
          () -> member.processes.status(0).getRaftAppliedIndex() > applied);
    }

    LeaseGrpc.newBlockingStub(member.channel())
        .leaseRevoke(LeaseRevokeRequest.newBuilder().setID(leader.getLease()).build());

    for (Future<LockResponse> waiter : waiters) {
      assertThat(waiter.get(60, SECONDS).getKey()).isEqualTo(key);
    }
    member.assertUnharmed();
  }

  private void proclaim() {
    election().proclaim(ProclaimRequest.newBuilder().setLeader(leader).setValue(VALUE).build());
  }

  private long lease() {
    return LeaseGrpc.newBlockingStub(member.channel())
        .leaseGrant(LeaseGrantRequest.newBuilder().setTTL(600).build())
        .getID();
  }

  private ElectionGrpc.ElectionBlockingStub election() {
    return ElectionGrpc.newBlockingStub(member.channel()).withDeadlineAfter(120, SECONDS);
  }
}
