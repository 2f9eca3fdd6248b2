package io.kvorum.raft.core;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.fail;

import io.kvorum.raft.Membership;
import java.io.IOException;
import java.net.URISyntaxException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.function.LongFunction;
import org.junit.jupiter.api.Test;

/** Wrong rules, each of which the simulator or a script must notice: a check that never fails proves nothing. */
class PlantedBugTest {
  private static final long EVENTS_PER_SEED = 20_000;

  /** Votes for logs that are behind. */
  private static final Rules VOTES_FOR_STALE_LOGS =
      new Rules() {
        @Override
        boolean grantsVote(long vote, long leader, long candidate, boolean upToDate) {
          return super.grantsVote(vote, leader, candidate, true);
        }
      };

  private static final Rules VOTES_TWICE =
      new Rules() {
        @Override
        boolean grantsVote(long vote, long leader, long candidate, boolean upToDate) {
          return upToDate;
        }
      };

  private static final Rules ACKNOWLEDGES_BEFORE_SYNC =
      new Rules() {
        @Override
        boolean promisesWaitForDisk() {
          return false;
        }
      };

  private static final Rules READS_WITHOUT_QUORUM =
      new Rules() {
        @Override
        boolean readsAskQuorum() {
          return false;
        }
      };

  private static final Rules TRUSTS_ANY_READ_REQUEST =
      new Rules() {
        @Override
        boolean areQuorum(Membership membership, long leader, long follower) {
          return true;
        }
      };

  private static final Rules CHANGES_WITHOUT_OWN_TERM =
      new Rules() {
        @Override
        boolean changesWaitForOwnTerm() {
          return false;
        }
      };

  private static final Rules COMMITS_OLD_TERMS =
      new Rules() {
        @Override
        boolean countsOwnTermOnly() {
          return false;
        }
      };

  @Test
  void aVoteForALogThatIsBehindIsCaught() {
    assertThat(violation(VOTES_FOR_STALE_LOGS, 50)).contains("leader completeness");
  }

  @Test
  void twoVotesInOneTermAreCaught() {
    assertThat(violation(VOTES_TWICE, 100)).contains("election safety");
  }

  @Test
  void anAcknowledgementBeforeTheSyncIsCaught() {
    assertThat(violation(ACKNOWLEDGES_BEFORE_SYNC, 50)).containsAnyOf("leader completeness", "state machine safety", "beyond the last index");
  }

  @Test
  void aReadWithoutAskingAQuorumIsCaught() {
    assertThat(violation(READS_WITHOUT_QUORUM, 200)).contains("linearizable read");
  }

  @Test
  void aReadRequestThatIsTakenForAQuorumGivesAStaleRead() throws IOException, URISyntaxException {
    for (String scenario : List.of("read-forwarded-of-five.txt", "read-forwarded-by-learner.txt")) {
      assertThat(new Script(TRUSTS_ANY_READ_REQUEST).run(lines(scenario))).as(scenario).anyMatch(line -> line.endsWith("read 7 at index 1"));
      assertThat(new Script(Rules.RAFT).run(lines(scenario))).as(scenario).noneMatch(line -> line.contains("read 7 at"));
    }
  }

  @Test
  void aChangeWithoutACommitInTheTermIsCaught() {
    assertThat(violation(CHANGES_WITHOUT_OWN_TERM, 50)).contains("entered the log before");
  }

  @Test
  void aChangeWithoutACommitInTheTermSplitsTheCluster() throws IOException, URISyntaxException {
    assertThat(diverges("two-changes-at-once.txt", CHANGES_WITHOUT_OWN_TERM)).isTrue();
    assertThat(diverges("two-changes-at-once.txt", Rules.RAFT)).isFalse();
  }

  @Test
  void committingAnOldTermByCountingLosesAnEntry() throws IOException, URISyntaxException {
    assertThat(diverges("figure-8.txt", COMMITS_OLD_TERMS)).isTrue();
    assertThat(diverges("figure-8.txt", Rules.RAFT)).isFalse();
  }

  @Test
  void aRepairWithAnEntryOfAnotherTermIsCaught() {
    Rules trustsTheIndex =
        new Rules() {
          @Override
          boolean isSameEntry(long term, long otherTerm) {
            return true;
          }
        };
    assertThat(violation(trustsTheIndex, 200, true)).containsAnyOf("state machine safety", "log matching");
  }

  @Test
  void aRepairThatDropsAcknowledgedEntriesIsCaught() {
    Rules dropsLaterEntries =
        new Rules() {
          @Override
          boolean repairKeepsLaterEntries() {
            return false;
          }
        };
    assertThat(violation(dropsLaterEntries, 200, true)).containsAnyOf("leader completeness", "no longer has it");
  }

  @Test
  void aVoteThatForgetsTheLostEndOfTheLogIsCaught() {
    assertThat(violation(CountedRules.without(Rule.CONDITIONAL_VOTE), 200, true)).startsWith("votes:");
  }

  @Test
  void aRepairThatNeverFinishesIsCaught() {
    Rules findsNoCopy =
        new Rules() {
          @Override
          boolean isSameEntry(long term, long otherTerm) {
            return false;
          }
        };
    assertThat(violation(findsNoCopy, 200, true)).contains("liveness");
  }

  @Test
  void anAcknowledgementOfEntriesThatWereNotComparedIsCaught() {
    Rules claimsItsCommitIndex =
        new Rules() {
          @Override
          boolean comparesAcknowledgements() {
            return false;
          }
        };
    assertThat(violationAfterRollback(claimsItsCommitIndex)).contains("acknowledgement:");
  }

  @Test
  void aVoteForACandidateThatLacksACommittedEntryIsCaught() {
    assertThat(violationAfterRollback(CountedRules.without(Rule.VOTE_COMPARES_COMMITS))).contains("votes:");
  }

  private static String violationAfterRollback(Rules rules) {
    return violation(SimulatorTest.ROLLBACK_SEEDS_MIN, seed -> new Simulation(seed, SimulatorTest.EVENTS_PER_ROLLBACK, rules).withRollback().withoutChecksAtStart());
  }

  private static String violation(Rules rules, int seeds) {
    return violation(rules, seeds, false);
  }

  /** What the simulator reports within so many seeds. */
  private static String violation(Rules rules, int seeds, boolean damages) {
    return violation(seeds, seed -> new Simulation(seed, EVENTS_PER_SEED, rules, damages));
  }

  private static String violation(int seeds, LongFunction<Simulation> simulations) {
    for (long seed = 1; seed <= seeds; seed++) {
      try {
        simulations.apply(seed).run();
      } catch (Checker.Violation | IllegalStateException e) {
        return e.getMessage();
      }
    }
    return fail("nothing noticed in " + seeds + " seeds");
  }

  private static boolean diverges(String scenario, Rules rules) throws IOException, URISyntaxException {
    Script script = new Script(rules);
    script.run(lines(scenario));
    return script.diverged();
  }

  private static List<String> lines(String scenario) throws IOException, URISyntaxException {
    return Files.readAllLines(Path.of(PlantedBugTest.class.getResource("scripts/" + scenario).toURI()));
  }
}
