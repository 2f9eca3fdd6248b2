package io.kvorum.server.bootstrap;

import io.kvorum.server.bootstrap.DiscoveryStore.Entry;
import io.kvorum.server.bootstrap.DiscoveryStore.Listing;
import io.kvorum.server.cluster.BootstrapException;
import io.kvorum.server.cluster.MemberIds;
import io.kvorum.server.logging.Log;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.Deque;
import java.util.List;
import java.util.stream.Collectors;

/**
 * Implements etcd's v3 discovery, in which the members of a new cluster register in another
 * cluster.
 *
 * <p>The user writes the number of members to {@code /_etcd/registry/TOKEN/_config/size}. Each
 * member writes {@code NAME=URL,...} to {@code /_etcd/registry/TOKEN/members/ID}.
 *
 * <ol>
 *   <li>The start fails if the size is missing, or if that many other members have already
 *       registered.
 *   <li>The member writes its own key. After a restart it finds that key and continues.
 *   <li>It waits, without a timeout, until all members have registered. If too many register, the
 *       first ones form the cluster.
 * </ol>
 *
 * <p>A failed request is retried after 2 s, 4 s and so on, up to 256 s.
 */
final class V3Discovery {
  private static final Log LOG = Log.of(V3Discovery.class);
  private static final String ROOT = "/_etcd/registry";
  private static final int DOUBLINGS_MAX = 8;

  /** The same limit as in etcd. At the longest backoff it amounts to about 35,000 years. */
  private static final long FAILURES_MAX = 4_294_967_295L;

  private final DiscoveryStore store;
  private final Pause pause;
  private final String sizeKey;
  private final String membersPrefix;
  private final String ownKey;
  private long failures;

  /** Sleeps between retries. Tests replace it. */
  @FunctionalInterface
  interface Pause {
    void seconds(long seconds) throws InterruptedException;
  }

  /**
   * @param token the discovery token of the new cluster
   * @param member the id of this member
   */
  V3Discovery(DiscoveryStore store, Pause pause, String token, long member) {
    this.store = store;
    this.pause = pause;
    String cluster = clean(ROOT + "/" + token);
    this.sizeKey = cluster + "/_config/size";
    this.membersPrefix = cluster + "/members";
    this.ownKey = membersPrefix + "/" + MemberIds.hex(member);
  }

  /** Removes empty, {@code .} and {@code ..} segments, which etcd allows in a token. */
  private static String clean(String path) {
    Deque<String> parts = new ArrayDeque<>();
    for (String part : path.split("/")) {
      if (part.equals("..")) {
        parts.pollLast();
      } else if (!part.isEmpty() && !part.equals(".")) {
        parts.addLast(part);
      }
    }
    return parts.stream().map(part -> "/" + part).collect(Collectors.joining());
  }

  /**
   * @param size the size of the new cluster
   * @param members the registered members, in order of registration
   * @param revision the revision of the discovery cluster
   */
  private record Registrations(int size, List<Entry> members, long revision) {}

  /**
   * Registers this member and waits for the others.
   *
   * @param member this member as {@code NAME=URL,...}
   * @return all initial members in the same form, separated by commas
   */
  String join(String member) throws BootstrapException, InterruptedException {
    readRegistrations();
    register(member);
    Registrations found = readRegistrations();
    while (found.members().size() < found.size()) {
      logProgress("waiting for peers from discovery service", found);
      try {
        store.awaitChange(membersPrefix, found.revision() + 1);
      } catch (IOException broken) {
        failed("waiting for peers", broken);
      }
      found = readRegistrations();
    }
    logProgress("found all needed peers from discovery service", found);
    return found.members().stream()
        .limit(found.size())
        .map(Entry::value)
        .collect(Collectors.joining(","));
  }

  private static void logProgress(String event, Registrations found) {
    LOG.info(event, "clusterSize", found.size(), "found-peers", found.members().size());
  }

  private void register(String member) throws BootstrapException, InterruptedException {
    while (true) {
      try {
        store.put(ownKey, member);
        failures = 0;
        LOG.info("register member itself successfully", "memberKey", ownKey, "memberInfo", member);
        return;
      } catch (IOException unanswered) {
        failed("register member itself", unanswered);
      }
    }
  }

  private Registrations readRegistrations() throws BootstrapException, InterruptedException {
    while (true) {
      try {
        int size = size(store.read(sizeKey));
        Listing listing = store.list(membersPrefix);
        failures = 0;
        return checked(new Registrations(size, members(listing), listing.revision()));
      } catch (IOException unanswered) {
        failed("cluster status check", unanswered);
      }
    }
  }

  private int size(List<String> values) throws BootstrapException {
    if (values.isEmpty()) {
      throw refusal(
          "size key not found", "write the number of members of the new cluster to " + sizeKey);
    }
    try {
      int size = Integer.parseInt(values.getFirst());
      if (size > 0) {
        return size;
      }
    } catch (NumberFormatException noNumber) {
      // The error is reported below.
    }
    throw refusal(
        "size key is bad", sizeKey + " must hold the number of members of the new cluster");
  }

  private static List<Entry> members(Listing listing) {
    return listing.entries().stream()
        .filter(entry -> entry.value().indexOf('=') >= 0)
        .map(entry -> new Entry(entry.key().strip(), entry.value().strip(), entry.created()))
        .sorted(Comparator.comparingLong(Entry::created))
        .toList();
  }

  private Registrations checked(Registrations found) throws BootstrapException {
    List<String> first = found.members().stream().limit(found.size()).map(Entry::key).toList();
    if (first.size() == found.size() && !first.contains(ownKey)) {
      throw refusal(
          "cluster is full",
          "each new cluster needs a token of its own; this one has been used by "
              + first.size()
              + " other members");
    }
    return found;
  }

  /** Returns an error that contains etcd's text, followed by advice. */
  static BootstrapException refusal(String etcdText, String help) {
    return new BootstrapException(
        "failed to join discovery cluster (discovery: " + etcdText + "); " + help);
  }

  private void failed(String step, IOException reason)
      throws BootstrapException, InterruptedException {
    if (failures == FAILURES_MAX) {
      throw refusal("too many retries", String.valueOf(reason.getMessage()));
    }
    failures++;
    long seconds = 1L << Math.min(failures, DOUBLINGS_MAX);
    LOG.warn(
        "retry connecting to discovery service",
        "reason",
        step,
        "backoff",
        seconds + "s",
        "error",
        String.valueOf(reason.getMessage()));
    pause.seconds(seconds);
  }
}
