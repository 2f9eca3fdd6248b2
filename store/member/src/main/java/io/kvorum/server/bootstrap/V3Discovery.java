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
 * Brings the members of a new cluster together through another one, by etcd's v3 discovery.
 *
 * <pre>
 * /_etcd/registry/TOKEN/_config/size   how many members the new cluster has; its user writes it
 * /_etcd/registry/TOKEN/members/ID     NAME=URL,... of a member that has come
 * </pre>
 *
 * <ol>
 *   <li>Without a size, or when as many members have come as it says, the start is refused.
 *   <li>The member writes its own key. One that is started again finds it there and goes on.
 *   <li>It waits until all have come, however long that takes. When more come than wanted, the
 *       first ones found the cluster.
 * </ol>
 *
 * <p>A registry that does not answer is asked again after 2 s, 4 s and so on up to 256 s.
 */
final class V3Discovery {
  private static final Log LOG = Log.of(V3Discovery.class);
  private static final String ROOT = "/_etcd/registry";
  private static final int DOUBLINGS_MAX = 8;

  /** As etcd; at the longest pause that is some 35,000 years. */
  private static final long FAILURES_MAX = 4_294_967_295L;

  private final DiscoveryStore registry;
  private final Pause pause;
  private final String sizeKey;
  private final String membersPrefix;
  private final String ownKey;
  private long failures;

  /** Waits. */
  @FunctionalInterface
  interface Pause {
    void seconds(long seconds) throws InterruptedException;
  }

  /**
   * @param token names the new cluster
   * @param member id of the member that starts
   */
  V3Discovery(DiscoveryStore registry, Pause pause, String token, long member) {
    this.registry = registry;
    this.pause = pause;
    String cluster = clean(ROOT + "/" + token);
    this.sizeKey = cluster + "/_config/size";
    this.membersPrefix = cluster + "/members";
    this.ownKey = membersPrefix + "/" + MemberIds.hex(member);
  }

  /** Without empty parts, {@code .} and {@code ..}, which a token may have for etcd. */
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
   * @param size of the new cluster
   * @param members those that have come, the first one first
   * @param revision of the registry
   */
  private record Found(int size, List<Entry> members, long revision) {}

  /**
   * Comes, and waits for the others.
   *
   * @param member {@code NAME=URL,...}
   * @return the same of all founders, comma-separated
   */
  String join(String member) throws BootstrapException, InterruptedException {
    look();
    register(member);
    Found found = look();
    while (found.members().size() < found.size()) {
      say("waiting for peers from discovery service", found);
      try {
        registry.awaitChange(membersPrefix, found.revision() + 1);
      } catch (IOException broken) {
        failed("waiting for peers", broken);
      }
      found = look();
    }
    say("found all needed peers from discovery service", found);
    return found.members().stream()
        .limit(found.size())
        .map(Entry::value)
        .collect(Collectors.joining(","));
  }

  private static void say(String event, Found found) {
    LOG.info(event, "clusterSize", found.size(), "found-peers", found.members().size());
  }

  private void register(String member) throws BootstrapException, InterruptedException {
    while (true) {
      try {
        registry.put(ownKey, member);
        failures = 0;
        LOG.info("register member itself successfully", "memberKey", ownKey, "memberInfo", member);
        return;
      } catch (IOException unanswered) {
        failed("register member itself", unanswered);
      }
    }
  }

  private Found look() throws BootstrapException, InterruptedException {
    while (true) {
      try {
        int size = size(registry.read(sizeKey));
        Listing listing = registry.list(membersPrefix);
        failures = 0;
        return checked(new Found(size, members(listing), listing.revision()));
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
      // Refused below.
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

  private Found checked(Found found) throws BootstrapException {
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

  /** With etcd's words inside. */
  static BootstrapException refusal(String etcds, String help) {
    return new BootstrapException(
        "failed to join discovery cluster (discovery: " + etcds + "); " + help);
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
