package io.kvorum.server.agent.upstream;

import io.grpc.Channel;
import io.kvorum.client.Address;
import io.kvorum.client.Calls;
import io.kvorum.protocol.etcdserverpb.ClusterGrpc;
import io.kvorum.protocol.etcdserverpb.MemberListRequest;
import io.kvorum.protocol.etcdserverpb.MemberListResponse;
import io.kvorum.server.duty.Duties;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.function.BiFunction;
import java.util.stream.Stream;

/** Learns the voters' client URLs from the member list. */
record EndpointSync(
    UpstreamSettings settings,
    Channel cluster,
    Members members,
    BiFunction<Address, Long, Member> factory) {
  private static final int LEARNED_MAX = 16;
  private static final long RETRY_MILLIS = 5_000;

  void start(Duties duties) {
    long retryMillis = Math.min(settings.syncInterval().toMillis(), RETRY_MILLIS);
    duties.repeat("endpoint-sync", Thread::startVirtualThread, 0, retryMillis, this::sync);
  }

  private long sync() throws ExecutionException, InterruptedException {
    MemberListRequest request = MemberListRequest.newBuilder().setLinearizable(true).build();
    long timeout = settings.loginTimeout().toNanos();
    learn(Calls.unary(cluster, ClusterGrpc.getMemberListMethod(), request, timeout).get());
    return settings.syncInterval().toMillis();
  }

  private void learn(MemberListResponse list) {
    long id = list.getHeader().getClusterId();
    boolean secure = settings.members().stream().anyMatch(Address::secure);
    List<String> given = settings.members().stream().map(Address::authority).toList();
    List<Address> learned =
        list.getMembersList().stream()
            .filter(member -> id != 0 && !member.getIsLearner())
            .flatMap(member -> member.getClientURLsList().stream().flatMap(EndpointSync::parse))
            .filter(it -> it.secure() == secure && !given.contains(it.authority()))
            .distinct()
            .limit(LEARNED_MAX)
            .toList();
    members.learn(learned, id, address -> factory.apply(address, id));
  }

  private static Stream<Address> parse(String url) {
    try {
      return Stream.of(Address.parse(url, false)).filter(address -> !address.isSocket());
    } catch (IllegalArgumentException unusable) {
      return Stream.empty();
    }
  }
}
