package io.kvorum.mvcc.segment;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.mvcc.segment.MergePolicy.Group;
import io.kvorum.mvcc.segment.MergePolicy.Part;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class MergePolicyTest {
  private static final long MIB = 1 << 20;

  private static List<Part> parts(long... bytes) {
    List<Part> parts = new ArrayList<>();
    for (long size : bytes) {
      parts.add(part(size, 0));
    }
    return parts;
  }

  private static Part part(long bytes, long deadBytes) {
    return new Part(bytes, deadBytes, 1, 2);
  }

  private static BitSet chosen(int from, int to) {
    BitSet chosen = new BitSet();
    chosen.set(from, to);
    return chosen;
  }

  @Test
  void revisionsTooFarApartStayInFilesOfTheirOwn() {
    List<Part> parts = new ArrayList<>();
    for (int i = 0; i < 16; i++) {
      parts.add(new Part(1_000, 0, i < 8 ? 1 : 5_000_000_000L, i < 8 ? 9 : 5_000_000_009L));
    }
    assertThat(MergePolicy.merge(parts)).containsExactly(new Group(0, 8));
    parts.subList(1, 8).clear();
    assertThat(MergePolicy.merge(parts)).containsExactly(new Group(1, 9));
    parts.replaceAll(part -> new Part(part.bytes(), part.bytes(), part.firstMain(), part.lastMain()));
    assertThat(MergePolicy.reclaim(parts, chosen(0, parts.size()))).containsExactly(new Group(0, 1), new Group(1, 9));
  }

  @Test
  void nothingToDoIsNoGroup() {
    assertThat(MergePolicy.merge(List.of())).isEmpty();
    assertThat(MergePolicy.reclaim(parts(64 * MIB, MIB, 10), new BitSet())).isEmpty();
  }

  @Test
  void eightOfOneTierBecomeOne() {
    assertThat(MergePolicy.merge(parts(64 * MIB, 9, 9, 9, 9, 9, 9, 9))).isEmpty();
    assertThat(MergePolicy.merge(parts(64 * MIB, 9, 9, 9, 9, 9, 9, 9, 9))).containsExactly(new Group(1, 9));
  }

  @Test
  void aChosenSegmentTakesItsSmallNeighbourAlong() {
    List<Part> parts = List.of(part(64 * MIB, 10 * MIB), part(64 * MIB, 0), part(64 * MIB, 40 * MIB), part(MIB, 0));
    assertThat(MergePolicy.reclaim(parts, chosen(2, 3))).containsExactly(new Group(2, 4));
    BitSet both = chosen(2, 3);
    both.set(0);
    assertThat(MergePolicy.reclaim(parts, both)).containsExactly(new Group(0, 1), new Group(2, 4));
  }

  @Test
  void aMergeDoesNotExceedTheLargestFile() {
    List<Part> parts = new ArrayList<>();
    for (int i = 0; i < 40; i++) {
      parts.add(part(200 * MIB, 150 * MIB));
    }
    List<Group> groups = MergePolicy.reclaim(parts, chosen(0, 40));
    assertThat(groups).hasSize(8);
    for (Group group : groups) {
      assertThat((group.to() - group.from()) * 50 * MIB).isLessThanOrEqualTo(MergePolicy.MERGED_BYTES_MAX);
    }
  }

  @Test
  void largeSegmentsAreNotWrittenAgainWhileTheyAreFew() {
    assertThat(MergePolicy.merge(Collections.nCopies(MergePolicy.SEGMENTS_MAX, part(5 * MIB, 0)))).isEmpty();
    assertThat(MergePolicy.merge(Collections.nCopies(MergePolicy.SEGMENTS_MAX + 1, part(5 * MIB, 0)))).containsExactly(new Group(0, 8));
  }

  @Test
  void tooManySegmentsAreMergedOnlyUpToHalfOfABackupJobsScratchSpace() {
    assertThat(MergePolicy.merge(Collections.nCopies(600, part(100 * MIB, 0)))).containsExactly(new Group(0, 2));
    assertThat(MergePolicy.merge(Collections.nCopies(600, part(129 * MIB, 0)))).isEmpty();
  }

  /** Seals of all sizes, a merge after each: a bounded number of segments, and each byte is written less than twice. */
  @ParameterizedTest
  @ValueSource(longs = {1, 2, 3, 4, 5})
  void segmentsStayFewAndWritesStayBounded(long seed) {
    Random random = new Random(seed);
    List<Part> chain = new ArrayList<>();
    long appended = 0;
    long written = 0;
    int most = 0;
    while (appended < 40L << 30) {
      long bytes = random.nextInt(3) == 0 ? random.nextLong(64 * MIB) + 1 : random.nextInt(10) == 0 ? random.nextLong(4 * MIB) + 1 : 64 * MIB;
      chain.add(part(bytes, 0));
      appended += bytes;
      written += bytes;
      List<Group> groups = MergePolicy.merge(chain);
      for (Group group : groups) {
        List<Part> run = chain.subList(group.from(), group.to());
        long merged = run.stream().mapToLong(Part::bytes).sum();
        written += merged;
        run.clear();
        chain.add(group.from(), part(merged, 0));
      }
      most = Math.max(most, chain.size());
    }
    assertThat(most).isEqualTo(MergePolicy.SEGMENTS_MAX);
    assertThat((double) written / appended).as("write amplification").isLessThan(2);
  }
}
