package io.kvorum.server.maintenance;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grpc.StatusRuntimeException;
import io.kvorum.client.EtcdError;
import io.kvorum.files.WriteGuard;
import io.kvorum.mvcc.MvccStore;
import io.kvorum.protocol.etcdserverpb.CompactionResponse;
import io.kvorum.protocol.etcdserverpb.ResponseHeader;
import io.kvorum.protocol.internal.LogRequest;
import io.kvorum.protocol.internal.MemberContext;
import io.kvorum.raft.Membership;
import io.kvorum.raft.MembershipChange;
import io.kvorum.raft.RaftStatus;
import io.kvorum.raft.Role;
import io.kvorum.server.base.Completion;
import io.kvorum.server.base.Limits;
import io.kvorum.server.kernel.Kernel;
import io.kvorum.server.kernel.Proposals;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class AutoCompactorTest {
  private static final long MINUTE = TimeUnit.MINUTES.toNanos(1);

  private final List<Long> compacted = new ArrayList<>();
  private long now = 17;
  private long revision = 1;
  private Role role = Role.LEADER;
  private EtcdError refusal;
  private long floor = -1;
  private long history = 5;
  private DutyProgress progress;
  @TempDir private Path directory;

  private final class Log implements Proposals {
    @Override
    public <T> void propose(LogRequest.Builder request, Completion<T> completion) {
      assertThat(role).as("a leader binds its compaction to its term").isEqualTo(Role.FOLLOWER);
      proposeAsLeader(1, request, completion);
    }

    @Override
    @SuppressWarnings("unchecked")
    public <T> void proposeAsLeader(long term, LogRequest.Builder request, Completion<T> completion) {
      assertThat(term).isEqualTo(1);
      compacted.add(request.getCompaction().getRevision());
      if (refusal == null || refusal == EtcdError.COMPACTED) {
        floor = compacted.getLast();
      }
      if (refusal == null) {
        completion.done((T) CompactionResponse.getDefaultInstance());
      } else {
        completion.failed(refusal.exception());
      }
    }

    @Override
    public void proposeMembership(MembershipChange.Kind kind, long member, MemberContext.Builder context, Completion<ResponseHeader> completion) {
      throw new AssertionError("no change of members was asked for");
    }
  }

  private Kernel kernel() {
    MvccStore store =
        (MvccStore) Proxy.newProxyInstance(getClass().getClassLoader(), new Class<?>[] {MvccStore.class}, (proxy, method, arguments) -> method.getName().equals("revision") ? revision : floor);
    return new Kernel(
            1, 2, store, () -> new RaftStatus(2, role, 1, 2, 1, 1, 1, Membership.EMPTY, 0, Map.of()), new Log(), completion -> {},
            new Limits(1 << 20, 128, 100, 1000, 0, 1000));
  }

  /** Starts as a new process does, whose monotonic clock has another origin. */
  private AutoCompactor start(long retentionMinutes) throws IOException {
    now = new Random(now).nextLong();
    progress = new DutyProgress(directory.resolve("duties"), WriteGuard.NONE);
    AutoCompactor compactor = new AutoCompactor(kernel(), retentionMinutes * MINUTE, () -> now, progress);
    compactor.run(history, false);
    return compactor;
  }

  /** Lets time pass, a revision each minute, and runs when due. */
  private void pass(AutoCompactor compactor, int minutes) throws IOException {
    long step = compactor.intervalMillis() / 60_000;
    for (long passed = step; passed <= minutes; passed += step) {
      now += step * MINUTE;
      revision += step;
      compactor.run(history, false);
    }
  }

  @Test
  void by_revisions_the_newest_are_kept_and_nothing_is_done_twice() {
    for (long current : new long[] {1, 100, 150, 150}) {
      revision = current;
      AutoCompactor.keepRevisions(kernel(), 100);
    }
    assertThat(compacted).containsExactly(50L);
  }

  @Test
  void by_time_the_first_comes_after_a_whole_period_and_to_what_was_current_then() throws IOException {
    AutoCompactor compactor = start(60);
    pass(compactor, 57);
    assertThat(compacted).isEmpty();
    pass(compactor, 3);
    assertThat(compacted).containsExactly(1L);
    pass(compactor, 60);
    assertThat(compacted).hasSize(2);
    assertThat(compacted.get(1) - compacted.get(0)).isBetween(48L, 60L);
  }

  @Test
  void a_failure_is_tried_again_and_already_compacted_is_no_failure() {
    revision = 30;
    refusal = EtcdError.TOO_MANY_REQUESTS;
    assertThatThrownBy(() -> AutoCompactor.keepRevisions(kernel(), 10)).isInstanceOf(StatusRuntimeException.class);
    refusal = EtcdError.COMPACTED;
    AutoCompactor.keepRevisions(kernel(), 10);
    AutoCompactor.keepRevisions(kernel(), 10);
    assertThat(compacted).containsExactly(20L, 20L);
  }

  @Test
  void a_new_leader_compacts_at_once_and_a_follower_only_if_the_leader_is_late() throws IOException {
    role = Role.FOLLOWER;
    AutoCompactor compactor = start(60);
    pass(compactor, 108);
    assertThat(compacted).isEmpty();
    role = Role.LEADER;
    pass(compactor, 3);
    assertThat(compacted).containsExactly(revision - 60);
    role = Role.FOLLOWER;
    pass(compactor, 57);
    assertThat(compacted).hasSize(2).endsWith(revision - 60);
  }

  @Test
  void the_history_stays_within_its_bounds_across_leader_changes_and_crashes() throws IOException {
    long seed = Long.getLong("kvorum.seed", 1);
    Random random = new Random(seed);
    for (long retention : new long[] {60, 600}) {
      history++;
      floor = -1;
      revision = 1;
      AutoCompactor compactor = start(retention);
      while (revision < retention + 300) {
        role = random.nextInt(3) == 0 ? Role.LEADER : Role.FOLLOWER;
        compactor = random.nextInt(5) == 0 ? start(retention) : compactor;
        pass(compactor, 3);
        assertThat(revision - floor).as("seed %d", seed).isBetween(Math.min(revision, retention), retention + 57);
      }
    }
  }

  @Test
  void samples_do_not_count_in_another_history_after_a_standby_or_from_a_damaged_file() throws IOException {
    pass(start(60), 57);
    history++;
    AutoCompactor compactor = start(60);
    pass(compactor, 57);
    compactor.run(history, true);
    pass(compactor, 57);
    byte[] bytes = Files.readAllBytes(directory.resolve("duties"));
    bytes[29] ^= 1;
    Files.write(directory.resolve("duties"), bytes);
    pass(start(60), 57);
    assertThat(compacted).isEmpty();
  }

  @Test
  void a_changed_retention_uses_the_earlier_samples() throws IOException {
    pass(start(600), 90);
    new AutoCompactor(kernel(), 60 * MINUTE, () -> now, progress).run(history, false);
    assertThat(compacted).containsExactly(revision - 60);
  }

  /** It does not run while the process is paused. */
  @Test
  void time_in_which_it_did_not_run_does_not_shorten_the_retention() throws IOException {
    AutoCompactor compactor = start(60);
    now += 600 * MINUTE;
    revision += 600;
    pass(compactor, 60);
    assertThat(compacted).containsExactly(1L);
  }
}
