package io.kvorum.server.propose;

import static io.kvorum.server.apply.Requests.delete;
import static io.kvorum.server.apply.Requests.log;
import static io.kvorum.server.apply.Requests.put;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.protocol.etcdserverpb.AuthRoleAddRequest;
import io.kvorum.protocol.etcdserverpb.AuthRoleGrantPermissionRequest;
import io.kvorum.protocol.etcdserverpb.AuthUserAddRequest;
import io.kvorum.protocol.etcdserverpb.AuthUserChangePasswordRequest;
import io.kvorum.protocol.etcdserverpb.AuthUserGrantRoleRequest;
import io.kvorum.protocol.etcdserverpb.LeaseGrantRequest;
import io.kvorum.protocol.etcdserverpb.LeaseRevokeRequest;
import io.kvorum.protocol.internal.LogRequest;
import io.kvorum.server.apply.DirectLog.Answer;
import io.kvorum.server.apply.Requests;
import io.kvorum.server.base.Completion;
import io.kvorum.server.base.MemoryShares;
import io.kvorum.server.kernel.ForwardingProposals;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the memory quota of a member with a heap of 256 MiB. */
class HeapQuotaTest {
  private static final int MIB = 1 << 20;
  private static final long LIMIT = 128 * MIB;

  private long usedBytes;
  private final HeapQuota quota =
      new HeapQuota(
          new Unanswered(), () -> usedBytes, new MemoryShares(256 * MIB).dataBytes(), () -> 0);

  private static final class Unanswered extends ForwardingProposals {
    Unanswered() {
      super(null);
    }

    @Override
    public <T> void propose(LogRequest.Builder request, Completion<T> completion) {}
  }

  private boolean admits(LogRequest.Builder request) {
    Answer<Object> answer = new Answer<>();
    quota.propose(request, answer);
    if (!answer.isPending()) {
      assertThat(answer.error()).startsWith("kvorum: memory quota exceeded");
    }
    return answer.isPending();
  }

  private static LogRequest.Builder request() {
    return LogRequest.newBuilder();
  }

  private static List<LogRequest.Builder> setUp(String name) {
    return List.of(
        request().setAuthUserAdd(AuthUserAddRequest.newBuilder().setName(name)),
        request().setAuthRoleAdd(AuthRoleAddRequest.newBuilder().setName(name)),
        request()
            .setAuthUserGrantRole(
                AuthUserGrantRoleRequest.newBuilder().setUser(name).setRole(name)));
  }

  @ParameterizedTest
  @ValueSource(ints = {-1, 0, 1})
  void dataGrowsOnlyWhileItTakesLessThanHalfOfTheHeap(int more) {
    usedBytes = LIMIT + more;
    List<LogRequest.Builder> growing =
        List.of(
            log(put("a", "1")),
            request().setLeaseGrant(LeaseGrantRequest.newBuilder().setTTL(60)),
            request()
                .setAuthRoleGrantPermission(AuthRoleGrantPermissionRequest.getDefaultInstance()));
    List<LogRequest.Builder> others =
        List.of(
            log(delete("a")),
            Requests.compaction(2),
            request().setLeaseRevoke(LeaseRevokeRequest.newBuilder().setID(1)),
            request()
                .setAuthUserChangePassword(
                    AuthUserChangePasswordRequest.newBuilder().setHashedPassword("h".repeat(80))));

    assertThat(growing).allMatch(request -> admits(request) == (more < 0));
    assertThat(setUp("shop")).allMatch(request -> admits(request) == (more < 0));
    assertThat(others).allMatch(this::admits);
    assertThat(setUp("root")).allMatch(this::admits);
  }

  @ParameterizedTest
  @ValueSource(ints = {-1, 0, 1})
  void aKeyAboveTwoMebibytesNeeds32TimesItsSize(int more) {
    usedBytes = LIMIT - 1;
    assertThat(admits(log(put("k".repeat(2 * MIB + more), "")))).isEqualTo(more <= 0);

    usedBytes = LIMIT - 32 * 3 * MIB + more;
    assertThat(admits(log(put("k".repeat(3 * MIB), "")))).isEqualTo(more < 0);
  }
}
