package io.kvorum.server.offline;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.raft.Membership;
import io.kvorum.raft.MembershipChange;
import io.kvorum.raft.MembershipChange.Kind;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Random;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * A model of Raft as in the paper, with one membership change at a time that takes effect when it
 * is applied. A step is one exchange between two members, and any step may be interrupted.
 */
final class RaftModel {
  private static final int MEMBERS_MAX = 6;
  private static final int UNKNOWN = -1;

  /** An entry; the change is null for a request. */
  record Item(long term, MembershipChange change) {}

  private static final class Member {
    final long id;
    final List<Item> log;
    final Map<Long, Integer> matches = new HashMap<>();
    long term;
    long vote;
    int commit;
    int noted;
    boolean leads;
    int inherited;

    Member(long id, List<Item> log) {
      this.id = id;
      this.log = new ArrayList<>(log);
    }

    long lastTerm() {
      return log.isEmpty() ? 0 : log.getLast().term;
    }

    long termAt(int index) {
      return index == 0 ? 0 : log.get(index - 1).term;
    }

    void see(long newer) {
      if (newer > term) {
        term = newer;
        vote = 0;
        leads = false;
      }
    }

    void append(Item item) {
      log.add(item);
      concludeCommit();
    }

    /** A leader accepts a membership change only after the previous one is committed. */
    private void concludeCommit() {
      boolean later = false;
      for (int at = log.size(); at > commit; at--) {
        if (log.get(at - 1).change != null) {
          commit = later ? at : commit;
          later = true;
        }
      }
    }

    void restart() {
      leads = false;
      commit = noted;
      concludeCommit();
    }
  }

  private final Random random;
  private final Membership founders;
  private final NavigableMap<Long, Member> members = new TreeMap<>();
  private final List<Item> acknowledged = new ArrayList<>();
  private List<Item> promised = List.of();

  RaftModel(Random random) {
    this.random = random;
    TreeSet<Long> voters = new TreeSet<>();
    int count = 1 + random.nextInt(5);
    for (long id = 1; id <= count; id++) {
      voters.add(id);
    }
    founders = new Membership(voters, new TreeSet<>());
    voters.forEach(id -> members.put(id, new Member(id, List.of())));
  }

  /** Copies the members as they would restart, to explore another future. */
  RaftModel(RaftModel other, Random random) {
    this.random = random;
    this.founders = other.founders;
    for (Member old : other.members.values()) {
      Member again = new Member(old.id, old.log);
      again.term = old.term;
      again.vote = old.vote;
      again.noted = old.noted;
      again.restart();
      members.put(old.id, again);
    }
    acknowledged.addAll(other.acknowledged);
  }

  /** Requires every future leader to have these entries. */
  void promise(List<Item> entries) {
    promised = entries;
  }

  /** Returns the prefix of the log that is at most as long as the other list. */
  static List<Item> beginning(List<Item> log, List<Item> other) {
    return log.subList(0, Math.min(log.size(), other.size()));
  }

  /** Returns all entries that may have been acknowledged to a client. */
  List<Item> acknowledged() {
    return acknowledged;
  }

  List<Long> ids() {
    return List.copyOf(members.keySet());
  }

  List<Item> log(long id) {
    return members.get(id).log;
  }

  private Membership membership(Member member, int index) {
    Membership now = founders;
    for (Item item : member.log.subList(0, index)) {
      now = item.change == null ? now : now.with(item.change);
    }
    return now;
  }

  private Member any() {
    List<Member> all = List.copyOf(members.values());
    return all.get(random.nextInt(all.size()));
  }

  void step() {
    Member member = any();
    switch (random.nextInt(12)) {
      case 0 -> campaign(member);
      case 1, 2 -> propose(member, new Item(member.term, null));
      case 3 -> change(member);
      case 4 -> member.noted = member.noted + random.nextInt(member.commit - member.noted + 1);
      case 5 -> restart(member);
      case 6 -> commit(member);
      default -> {
        replicate(member, any());
        commit(member);
      }
    }
  }

  private void restart(Member member) {
    if (random.nextInt(3) == 0) {
      member.restart();
    }
  }

  private void campaign(Member member) {
    Membership membership = membership(member, member.commit);
    if (member.leads || !membership.isVoter(member.id)) {
      return;
    }
    member.see(member.term + 1);
    member.vote = member.id;
    int votes = 1;
    for (long id : membership.voters()) {
      if (id != member.id && random.nextInt(4) > 0 && grants(members.get(id), member)) {
        votes++;
      }
    }
    if (votes >= membership.quorum()) {
      assertThat(beginning(member.log, promised))
          .as("a leader has all that was promised")
          .isEqualTo(promised);
      member.leads = true;
      member.matches.clear();
      member.inherited = member.log.size();
      member.append(new Item(member.term, null));
    }
  }

  private static boolean grants(Member voter, Member candidate) {
    voter.see(candidate.term);
    boolean behind =
        candidate.lastTerm() < voter.lastTerm()
            || candidate.lastTerm() == voter.lastTerm() && candidate.log.size() < voter.log.size();
    if (voter.term > candidate.term || behind || voter.vote != 0 && voter.vote != candidate.id) {
      return false;
    }
    voter.vote = candidate.id;
    return true;
  }

  private static void propose(Member leader, Item item) {
    if (leader.leads) {
      leader.append(item);
    }
  }

  private void change(Member leader) {
    boolean settled = leader.commit > leader.inherited;
    for (Item item : leader.log.subList(leader.commit, leader.log.size())) {
      settled &= item.change == null;
    }
    long id = 1L + random.nextInt(MEMBERS_MAX);
    Membership now = membership(leader, leader.commit);
    boolean lastVoter = now.isVoter(id) && now.voters().size() == 1;
    if (!leader.leads || !settled || id == leader.id || lastVoter) {
      return;
    }
    Kind added = random.nextBoolean() ? Kind.ADD_VOTER : Kind.ADD_LEARNER;
    Kind kind = now.isVoter(id) ? Kind.REMOVE : now.isLearner(id) ? Kind.PROMOTE : added;
    if (!now.contains(id) && members.containsKey(id)) {
      // A removed member never rejoins.
      return;
    }
    members.computeIfAbsent(id, fresh -> new Member(fresh, List.of()));
    leader.append(new Item(leader.term, new MembershipChange(kind, id, new byte[0])));
  }

  private void replicate(Member leader, Member follower) {
    boolean follows = membership(leader, leader.commit).contains(follower.id);
    if (!leader.leads || leader == follower || !follows) {
      return;
    }
    follower.see(leader.term);
    if (follower.term > leader.term) {
      leader.see(follower.term);
      return;
    }
    int at = Math.min(leader.log.size(), follower.log.size());
    while (leader.termAt(at) != follower.termAt(at)) {
      at--;
    }
    int end = at + random.nextInt(leader.log.size() - at + 1);
    for (Item item : leader.log.subList(at, end)) {
      if (follower.log.size() > at) {
        follower.log.subList(at, follower.log.size()).clear();
      }
      follower.append(item);
      at++;
    }
    follower.commit = Math.max(follower.commit, Math.min(leader.commit, end));
    if (random.nextInt(4) > 0) {
      leader.matches.merge(follower.id, end, Math::max);
    }
  }

  private void commit(Member leader) {
    if (!leader.leads) {
      return;
    }
    Membership membership = membership(leader, leader.commit);
    for (int at = leader.log.size(); at > leader.commit && leader.termAt(at) == leader.term; at--) {
      int index = at;
      long holders =
          membership.voters().stream()
              .filter(id -> id == leader.id || leader.matches.getOrDefault(id, UNKNOWN) >= index)
              .count();
      if (holders >= membership.quorum()) {
        leader.commit = index;
        List<Item> told = leader.log.subList(0, index);
        assertThat(beginning(told, acknowledged))
            .as("the model keeps its word")
            .isEqualTo(acknowledged);
        acknowledged.addAll(told.subList(acknowledged.size(), told.size()));
        return;
      }
    }
  }

  /**
   * Prints each member's term, recorded commit index and log, with terms and membership changes.
   */
  @Override
  public String toString() {
    StringBuilder out = new StringBuilder("founders " + founders.voters());
    for (Member member : members.values()) {
      out.append("\n").append(member.id).append(": term ").append(member.term);
      out.append(", noted ").append(member.noted).append(", log");
      for (Item item : member.log) {
        out.append(' ').append(item.term);
        if (item.change != null) {
          out.append('(').append(item.change.kind()).append(item.change.memberId()).append(')');
        }
      }
    }
    return out.toString();
  }

  /**
   * Returns the summary of a member's data directory, with the log truncated somewhere before its
   * recorded commit index. The checkpoint is never after the last membership change, because the
   * voters that committed that change must be derivable from it.
   */
  LogSummary summary(long id) {
    Member member = members.get(id);
    int change = member.noted;
    while (change > 0 && member.log.get(change - 1).change == null) {
      change--;
    }
    int checkpoint = random.nextInt(change > 0 ? change : member.noted + 1);
    int base = random.nextInt(checkpoint + 1);
    NavigableMap<Long, Long> terms = new TreeMap<>();
    terms.put((long) base, member.termAt(base));
    NavigableMap<Long, Membership> memberships = new TreeMap<>();
    memberships.put((long) checkpoint, membership(member, checkpoint));
    for (int at = base + 1; at <= member.log.size(); at++) {
      if (member.termAt(at) != member.termAt(at - 1)) {
        terms.put((long) at, member.termAt(at));
      }
      if (at > checkpoint && member.log.get(at - 1).change != null) {
        memberships.put((long) at, membership(member, at));
      }
    }
    return new LogSummary(id, member.term, member.noted, terms, member.log.size(), memberships);
  }
}
