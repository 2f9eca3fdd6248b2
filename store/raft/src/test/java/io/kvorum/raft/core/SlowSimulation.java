package io.kvorum.raft.core;

import io.kvorum.raft.Entry;
import io.kvorum.raft.Membership;
import io.kvorum.raft.Message;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeSet;
import java.util.function.BooleanSupplier;

/**
 * One seeded run on slow disks or narrow links that never heal. The cluster must start, replicate,
 * transfer its leadership, survive silent drops and fail over, each within a limit. The {@link
 * Checker} checks safety meanwhile. Time is virtual, in milliseconds.
 */
final class SlowSimulation {
  private static final int TICK = 100;
  private static final int ELECTION = 10 * TICK;
  private static final int LATENCY = 15;
  private static final int ENTRY_BYTES = 1_000;
  private static final int BURST = 4;

  enum Environment {
    EQUALLY_SLOW_DISKS,
    UNEQUAL_DISKS,
    NARROW_LINKS
  }

  /** What a run has met. */
  enum Case {
    SYNC_OUTLASTS_ELECTION_TIMEOUT,
    ALL_WALS_STALLED,
    HEARTBEAT_OVERTAKES_APPEND,
    APPEND_DROPPED,
    RESPONSE_DROPPED,
    SILENT_FAILOVER,
    CONNECTION_CLOSED
  }

  private record Event(long at, long order, Runnable action) {}

  private record Link(long from, long to) {}

  private static final class Disk {
    int syncMillis;
    long busySince;
    long slowUntil;
  }

  final Set<Case> cases = EnumSet.noneOf(Case.class);
  private final Environment environment;
  private final SplittableRandom random;
  private final List<SimMember> everyMember = new ArrayList<>();
  private final Checker checker = new Checker(everyMember);
  private final PriorityQueue<Event> queue =
      new PriorityQueue<>(Comparator.comparingLong(Event::at).thenComparingLong(Event::order));
  private final List<SimMember> members = new ArrayList<>();
  private final Map<Long, Disk> disks = new HashMap<>();
  private final Map<Link, Long> bulkBusyUntil = new HashMap<>();
  private final int entryMillis;
  private final int slowestSync;
  private Set<Link> dropping = Set.of();
  private long now;
  private long order;
  private long entriesSent;

  SlowSimulation(long seed, Environment environment) {
    this(seed, environment, Rules.RAFT);
  }

  SlowSimulation(long seed, Environment environment, Rules rules) {
    this.environment = environment;
    random = new SplittableRandom(seed);
    boolean narrow = environment == Environment.NARROW_LINKS;
    entryMillis = narrow ? random.nextInt(ELECTION, 4 * ELECTION) : 0;
    slowestSync = narrow ? 10 : random.nextInt(ELECTION, 7 * ELECTION);
    var voters = new TreeSet<Long>();
    for (long id = random.nextBoolean() ? 3 : 5; id > 0; id--) {
      voters.add(id);
    }
    var membership = new Membership(voters, new TreeSet<>());
    for (long id : voters) {
      var config =
          new RaftConfig(id, 10, 1, ENTRY_BYTES, 16 * ENTRY_BYTES, 512, 1 << 20, 1 << 20, 0);
      var member = new SimMember(config, membership, random::nextInt, rules, this::send, checker);
      var disk = new Disk();
      disk.syncMillis =
          environment == Environment.UNEQUAL_DISKS ? slowestSync >> random.nextInt(5) : slowestSync;
      disks.put(id, disk);
      members.add(member);
      everyMember.add(member);
      after(random.nextInt(TICK), () -> tick(member));
    }
  }

  void run() {
    awaitLeader("the first election");
    if (environment != Environment.UNEQUAL_DISKS) {
      long term = leader().core.status().term();
      replicate();
      dropSilently();
      Checker.require(leader().core.status().term() == term, "progress: a needless election");
      transfer();
    }
    failOver();
    propose();
    awaitApplied("writes after the failover");
  }

  /** The leader probes one follower, and must still send each entry only once to each. */
  private void replicate() {
    SimMember leader = leader();
    // A response that is still on its way would end the probing.
    long quiet = now + TICK;
    await("idle links", ELECTION, () -> now > quiet);
    leader.core.reportUnreachable(follower().id);
    propose();
    read(leader);
    read(follower());
    awaitApplied("replication");
    Checker.require(
        entriesSent == BURST * (members.size() - 1L),
        "progress: " + BURST + " entries were sent " + entriesSent + " times");
  }

  private void read(SimMember member) {
    long before = member.readsAnswered;
    member.ask(order);
    settle(member);
    await("a read round", 4 * LATENCY, () -> member.readsAnswered > before);
  }

  /** One direction of a link loses everything for a while, and nobody is told. */
  private void dropSilently() {
    long leader = leader().id;
    long follower = follower().id;
    dropping =
        Set.of(random.nextBoolean() ? new Link(leader, follower) : new Link(follower, leader));
    if (random.nextBoolean()) {
      leader().core.reportUnreachable(follower);
    }
    propose();
    long last = leader().core.status().lastIndex();
    await("a commit beside a dead link", writeLimit(), () -> checker.maxCommitted() >= last);
    dropping = Set.of();
    awaitApplied("recovery from a silent drop");
  }

  private void transfer() {
    SimMember target = follower();
    if (environment == Environment.EQUALLY_SLOW_DISKS) {
      propose();
    }
    leader().core.transferLeadership(target.id);
    await("the transfer", 3L * slowestSync + ELECTION, () -> target.core.status().isLeader());
    awaitLeader("the first commit after the transfer");
  }

  private void failOver() {
    SimMember leader = leader();
    if (random.nextBoolean()) {
      propose();
    }
    leader.crash(-1);
    members.remove(leader);
    boolean silent = random.nextBoolean();
    cases.add(silent ? Case.SILENT_FAILOVER : Case.CONNECTION_CLOSED);
    if (!silent) {
      after(2 * LATENCY, () -> members.forEach(member -> member.core.leaderLost(leader.id)));
    }
    awaitLeader("the failover");
  }

  /** The limit allows for a few split votes. */
  private void awaitLeader(String what) {
    await(what, 4L * (slowestSync + 2 * ELECTION) + writeLimit(), this::allApplied);
  }

  private void awaitApplied(String what) {
    await(what, writeLimit(), this::allApplied);
  }

  /** A slow leader may hand over meanwhile, which takes two more syncs. */
  private long writeLimit() {
    return 4L * slowestSync + (BURST + 1L) * entryMillis + ELECTION;
  }

  private boolean allApplied() {
    SimMember leader = leader();
    return leader != null
        && leader.core.status().transferee() == 0
        && members.stream().allMatch(m -> m.applied == leader.core.status().lastIndex())
        && leader.core.status().followers().entrySet().stream()
            .allMatch(p -> member(p.getKey()) == null || p.getValue().match() == leader.applied);
  }

  private void await(String what, long limit, BooleanSupplier done) {
    long deadline = now + limit;
    while (!done.getAsBoolean()) {
      Event event = queue.remove();
      now = event.at;
      if (now > deadline) {
        var states = members.stream().map(member -> member.core.status()).toList();
        throw new Checker.Violation("progress: " + what + " took over " + limit + " ms: " + states);
      }
      event.action.run();
    }
  }

  private void propose() {
    SimMember leader = leader();
    for (int i = 0; i < BURST; i++) {
      byte[] request = new byte[ENTRY_BYTES];
      random.nextBytes(request);
      Checker.require(leader.core.propose(List.of(request), 0), "progress: a refused proposal");
      settle(leader);
    }
  }

  private SimMember member(long id) {
    return members.stream().filter(member -> member.id == id).findAny().orElse(null);
  }

  private SimMember leader() {
    return members.stream().filter(m -> m.core.status().isLeader()).findAny().orElse(null);
  }

  private SimMember follower() {
    var followers = members.stream().filter(m -> !m.core.status().isLeader()).toList();
    return followers.get(random.nextInt(followers.size()));
  }

  private void after(long delay, Runnable action) {
    queue.add(new Event(now + delay, order++, action));
  }

  private void tick(SimMember member) {
    if (!member.isUp()) {
      return;
    }
    after(TICK, () -> tick(member));
    member.core.health(health(member));
    if (members.stream().allMatch(m -> m.core.parts.health == Health.WAL_STALLED)) {
      cases.add(Case.ALL_WALS_STALLED);
    }
    member.core.tick();
    settle(member);
  }

  /** Follows the rules of the driver's stall detector. */
  private Health health(SimMember member) {
    Disk disk = disks.get(member.id);
    long busy = member.syncScheduled ? now - disk.busySince : 0;
    if (busy >= ELECTION / 2) {
      disk.slowUntil = now + 10 * ELECTION;
    }
    if (busy >= 2 * ELECTION && member.core.status().leader() == 0) {
      cases.add(Case.SYNC_OUTLASTS_ELECTION_TIMEOUT);
    }
    if (busy >= ELECTION) {
      return Health.WAL_STALLED;
    }
    return now < disk.slowUntil ? Health.SLOW : Health.GOOD;
  }

  private void settle(SimMember member) {
    do {
      member.pump();
      checker.observes(member);
    } while (member.apply(Integer.MAX_VALUE) || (onlyMovesCommit(member) && member.sync()));
    if (!member.writes.isEmpty() && !member.syncScheduled) {
      Disk disk = disks.get(member.id);
      disk.busySince = now;
      member.syncScheduled = true;
      var batch = List.copyOf(member.writes);
      after(disk.syncMillis - random.nextInt(disk.syncMillis / 10), () -> synced(member, batch));
    }
  }

  /** Whether the oldest write needs no sync. */
  private static boolean onlyMovesCommit(SimMember member) {
    TestMember.Write write = member.writes.peek();
    return write != null
        && write.append().isEmpty()
        && write.hardState().term() == member.hardState.term()
        && write.hardState().vote() == member.hardState.vote();
  }

  private void synced(SimMember member, List<TestMember.Write> batch) {
    if (member.isUp()) {
      member.syncScheduled = false;
      batch.stream().filter(write -> !write.isEmpty()).forEach(_ -> member.sync());
      settle(member);
    }
  }

  /** Each link has two ordered lanes, and only entries take time to transmit. */
  private void send(Message message) {
    checker.sends(message);
    var link = new Link(message.from(), message.to());
    long entries = message.entries().stream().map(Entry::data).filter(d -> d.length > 0).count();
    entriesSent += entries;
    if (dropping.contains(link)) {
      if (entries > 0 || message.type() == Message.Type.APPEND_RESPONSE) {
        cases.add(entries > 0 ? Case.APPEND_DROPPED : Case.RESPONSE_DROPPED);
      }
      return;
    }
    long backlog = Math.max(0, bulkBusyUntil.getOrDefault(link, 0L) - now);
    long wait = 0;
    if (message.type() == Message.Type.APPEND || message.type() == Message.Type.TIMEOUT_NOW) {
      wait = backlog + entries * entryMillis;
      bulkBusyUntil.put(link, now + wait);
    } else if (message.type() == Message.Type.HEARTBEAT && backlog > 2 * ELECTION) {
      cases.add(Case.HEARTBEAT_OVERTAKES_APPEND);
    }
    after(wait + LATENCY, () -> deliver(message));
  }

  private void deliver(Message message) {
    SimMember to = member(message.to());
    if (to != null) {
      to.core.step(message);
      settle(to);
    }
  }
}
