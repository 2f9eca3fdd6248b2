package io.kvorum.server.offline;

import io.kvorum.protocol.internal.MachineState;
import io.kvorum.server.apply.RevisionSkip;
import picocli.CommandLine.Option;

/** The flags that decide at which revision a restored or imported cluster continues. */
final class RevisionOptions {
  /** A larger bump could exceed the integers that JSON's numbers can hold. */
  private static final long BUMP_MAX = 1_000_000_000_000_000L;

  @Option(
      names = {"--bump-revision", "--revision-bump"},
      paramLabel = "N",
      defaultValue = "" + RevisionSkip.MARGIN,
      description =
          "0 keeps the revisions, which is safe only if the old cluster wrote nothing later."
              + " Otherwise the first start skips to a revision that it takes from the clock, or"
              + " by N if the clock is behind (default: ${DEFAULT-VALUE})")
  private long bump;

  @Option(
      names = "--mark-compacted",
      arity = "0..1",
      fallbackValue = "true",
      description =
          "compact the history, so that watchers of the old cluster notice the change (default:"
              + " true, except for an import that keeps the revisions)")
  private Boolean markCompacted;

  /**
   * Returns the part of the new cluster's state that tells its first start what to do.
   *
   * @param compactsWithoutBump the default for a cluster that keeps its revisions
   */
  MachineState due(boolean compactsWithoutBump) {
    if (bump < 0 || bump > BUMP_MAX) {
      throw new IllegalArgumentException("--bump-revision must be between 0 and " + BUMP_MAX);
    }
    boolean compacts = markCompacted != null ? markCompacted : bump > 0 || compactsWithoutBump;
    return MachineState.newBuilder().setDueBump(bump).setDueCompaction(compacts).build();
  }

  /** Says what the first start does to the revisions. */
  static String describe(MachineState due) {
    return due.getDueBump() > 0
        ? "its first start skips the revisions that the old cluster may have used"
        : "it keeps these revisions";
  }
}
