package io.kvorum.operator.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.api.model.coordination.v1.Lease;
import io.fabric8.kubernetes.api.model.coordination.v1.LeaseBuilder;
import java.time.Clock;
import java.time.Instant;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class LeaseMonitorTest {
  private final AtomicInteger ends = new AtomicInteger();
  private Instant now = Instant.parse("2026-01-01T00:00:00Z");
  private Lease lease;
  private boolean reachable = true;
  private int conflicts;

  private final Clock clock =
      new Clock() {
        @Override
        public ZoneId getZone() {
          return ZoneOffset.UTC;
        }

        @Override
        public Clock withZone(ZoneId zone) {
          return this;
        }

        @Override
        public Instant instant() {
          return now;
        }
      };

  private final LeaseMonitor monitor =
      new LeaseMonitor("a_1", clock, this::read, this::write, ends::incrementAndGet);

  private Lease read() {
    if (!reachable) {
      throw new IllegalStateException("no answer");
    }
    return lease;
  }

  private void write(Lease changed) {
    if (conflicts-- > 0) {
      throw new IllegalStateException("another version");
    }
    lease = changed;
  }

  private void renewed(String holder) {
    lease =
        new LeaseBuilder()
            .withNewSpec()
            .withHolderIdentity(holder)
            .withRenewTime(now.atZone(ZoneOffset.UTC))
            .endSpec()
            .build();
  }

  private void passes(int seconds) {
    now = now.plusSeconds(seconds);
    monitor.poll();
    monitor.check();
  }

  @Test
  void whoNeverLedNeitherActsNorEnds() {
    renewed("b_1");
    passes(60);
    monitor.lost();
    assertThat(monitor.holds()).isFalse();
    assertThat(ends).hasValue(0);
  }

  @Test
  void whoRenewsGoesOnAndWhoIsCutOffEndsBeforeTheLeaseDoes() {
    monitor.began();
    for (int i = 0; i < 10; i++) {
      renewed("a_1");
      passes(10);
      assertThat(monitor.holds()).isTrue();
    }
    reachable = false;
    passes(1);
    assertThat(monitor.holds()).as("11 s after the last renewal").isTrue();
    assertThat(ends).hasValue(0);
    passes(1);
    assertThat(monitor.holds()).isFalse();
    assertThat(ends).hasValue(1);
    assertThat(LeaseMonitor.SAFE_TO_ACT).isLessThan(LeaseMonitor.LEASE);
  }

  @Test
  void theSamePodAfterARestartIsAnotherHolder() {
    monitor.began();
    renewed("a_2");
    passes(1);
    assertThat(monitor.holds()).isFalse();
    assertThat(ends).hasValue(1);
  }

  @Test
  void whoGivesTheLeaseUpEndsUnlessItIsEndingAnyway() {
    monitor.began();
    monitor.closing();
    monitor.lost();
    assertThat(monitor.holds()).isFalse();
    assertThat(ends).hasValue(0);
  }

  @Test
  void whoHasEndedInOrderGivesTheLeaseBack() {
    monitor.began();
    renewed("a_1");
    monitor.closing();
    conflicts = 2;
    monitor.release();
    assertThat(lease.getSpec().getHolderIdentity()).isNull();
    assertThat(lease.getSpec().getRenewTime()).isNotNull();
    assertThat(monitor.holds()).isFalse();
    assertThat(ends).hasValue(0);
  }

  @Test
  void whatAnotherOneHoldsIsLeftAlone() {
    monitor.began();
    renewed("b_1");
    monitor.closing();
    monitor.release();
    assertThat(lease.getSpec().getHolderIdentity()).isEqualTo("b_1");
    reachable = false;
    monitor.release();
  }
}
