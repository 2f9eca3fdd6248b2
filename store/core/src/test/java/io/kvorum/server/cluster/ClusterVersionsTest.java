package io.kvorum.server.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.protocol.internal.DowngradeInfoSetRequest;
import java.util.List;
import java.util.Set;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/**
 * The cases of etcd's version monitor. Members report their version through their feature level.
 */
class ClusterVersionsTest {
  private static final int UNKNOWN = 0;
  private static final int OLD = 2;
  private static final int NEW = 3;

  /** Returns the decision of the first member, which runs this release. */
  private static String next(String version, DowngradeInfoSetRequest downgrade, int... others) {
    TreeMap<Long, Member> members = new TreeMap<>();
    members.put(1L, new Member(1, "self", List.of(), List.of(), false, UNKNOWN));
    for (int i = 0; i < others.length; i++) {
      long id = 2L + i;
      members.put(id, new Member(id, "other", List.of(), List.of(), i > 1, others[i]));
    }
    ClusterView view = new ClusterView(7, members, Set.of(), version, 2, downgrade, List.of());
    MinorVersion next = new ClusterVersions(1, new MinorVersion(3, 7)).next(view);
    return next == null ? null : next.full();
  }

  private static String next(String version, int... others) {
    return next(version, DowngradeInfoSetRequest.getDefaultInstance(), others);
  }

  private static DowngradeInfoSetRequest downgrade(String target) {
    return DowngradeInfoSetRequest.newBuilder().setEnabled(true).setVer(target).build();
  }

  @Test
  void aNewClusterHasTheVersionOfItsOldestMember() {
    assertThat(next("")).isEqualTo("3.7.0");
    assertThat(next("", NEW, NEW)).isEqualTo("3.7.0");
    assertThat(next("", NEW, OLD)).isEqualTo("3.6.0");
    assertThat(next("", NEW, UNKNOWN)).isEqualTo("3.6.0");
  }

  @Test
  void itRisesWhenAllMembersHaveRisen() {
    assertThat(next("3.6.0", OLD, OLD)).isNull();
    assertThat(next("3.6.0", NEW, OLD)).isNull();
    assertThat(next("3.6.0", NEW, UNKNOWN)).isNull();
    assertThat(next("3.6.0", NEW, NEW, OLD)).as("learners count").isNull();
    assertThat(next("3.6.0", NEW, NEW)).isEqualTo("3.7.0");
    assertThat(next("3.7.0", NEW, NEW)).isNull();
    assertThat(next("3.6.0", NEW, 9)).as("software to come").isEqualTo("3.7.0");
  }

  @Test
  void itFallsOnRequestAlone() {
    assertThat(next("3.7.0", NEW, OLD)).isNull();
    assertThat(next("3.7.0", downgrade("3.6.0"), NEW, NEW)).isEqualTo("3.6.0");
    assertThat(next("3.6.0", downgrade("3.6.0"), NEW, NEW)).as("it waits").isNull();
    assertThat(next("3.7.0", downgrade("3.6.0"), NEW, OLD)).as("as etcd").isNull();
    assertThat(next("3.7.0", downgrade("3.5.0"), NEW, NEW)).isNull();
    assertThat(next("3.6.0", downgrade("3.5.0"), NEW, OLD)).as("nothing older exists").isNull();
    assertThat(next("3.7.0", downgrade("3.6.0"), NEW, UNKNOWN)).isNull();
  }

  @Test
  void readsVersionsStrictly() {
    assertThat(MinorVersion.parse("3.7.4")).isEqualTo(new MinorVersion(3, 7));
    assertThat(MinorVersion.parse("3.7")).hasToString("3.7");
    for (String wrong : List.of("", "3", "3.07", "v3.7", "3.7.0.1", "3.7.x", "99999999999.1")) {
      assertThat(MinorVersion.parse(wrong)).as(wrong).isNull();
    }
  }
}
