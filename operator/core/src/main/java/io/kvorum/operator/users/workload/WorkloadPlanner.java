package io.kvorum.operator.users.workload;

import io.kvorum.operator.shared.store.Account;
import io.kvorum.operator.shared.store.AuthChange;
import io.kvorum.operator.shared.store.Permission;
import io.kvorum.operator.shared.store.Users;
import io.kvorum.operator.users.identity.Declaration;
import io.kvorum.operator.users.identity.Verdict;
import io.kvorum.operator.users.identity.Workload;
import io.kvorum.operator.users.workload.WorkloadObservation.Owner;
import io.kvorum.operator.users.workload.WorkloadObservation.PodSeen;
import io.kvorum.operator.users.workload.WorkloadObservation.SecretSeen;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Decides what the workloads of a cluster get.
 *
 * <ol>
 *   <li>A pod counts from when it is made until it is gone or its containers have ended for good. One whose declaration is refused counts for nothing.
 *   <li>As long as a workload has such pods, its user may do what any of them declares: old and new ones of a rollout both work, and afterwards it is narrowed.
 *   <li>Without pods, the templates of its owner count: a Deployment of no replicas keeps its user. With no owner that is labelled and allowed, user, role and Secret go.
 *   <li>The Secret is written before the user is made, so that a password is never lost; the user goes before the Secret, so that an interrupted revocation is found
 *       again by the user's name, or by the Secret's labels.
 *   <li>A Secret that has just been restored keeps itself and its user while the rest of its namespace arrives.
 *   <li>Only a pod can claim the Secret of another cluster. The runtime refuses that while pods of that cluster use it.
 * </ol>
 */
public final class WorkloadPlanner {
  /** Most actions of one pass. */
  public static final int ACTIONS_MAX = 256;

  private static final Comparator<Workload> ORDER = Comparator.comparing(Workload::namespace).thenComparing(Workload::scopedName);

  /** What a workload should have: its permissions, or nothing, or what it has until more is known. */
  private sealed interface Wanted {
    record Permissions(Set<Permission> all) implements Wanted {}

    record Nothing() implements Wanted {}

    record Unknown() implements Wanted {}
  }

  /** Workloads that have something and no pod that would keep it: whether they keep it depends on their owners. */
  public Set<Workload> undecided(WorkloadObservation seen) {
    Set<Workload> found = new LinkedHashSet<>(having(seen));
    found.removeAll(granted(seen).keySet());
    return found;
  }

  public WorkloadPlan plan(WorkloadObservation seen) {
    Map<Workload, Set<Permission>> granted = granted(seen);
    List<WorkloadAction> actions = new ArrayList<>();
    List<String> problems = new ArrayList<>();
    TreeMap<Workload, Wanted> wanted = new TreeMap<>(ORDER);
    granted.forEach((workload, all) -> wanted.put(workload, new Wanted.Permissions(all)));
    having(seen).forEach(workload -> wanted.computeIfAbsent(workload, one -> ownersWish(one, seen)));
    wanted.forEach(
        (workload, wish) -> {
          switch (wish) {
            case Wanted.Permissions(Set<Permission> all) -> serve(workload, all, granted.containsKey(workload), seen, actions, problems);
            case Wanted.Nothing() -> {
              if (!awaited(workload, seen)) {
                revoke(workload, seen, actions);
              }
            }
            case Wanted.Unknown() -> problems.add(workload + ": its owner could not be looked up");
          }
        });
    List<WorkloadPlan.Refusal> refusals = refusals(seen);
    refusals.stream().filter(refusal -> concerns(refusal.pod(), seen)).map(refusal -> refusal.pod().workload() + ": " + refusal.why()).distinct().sorted().forEach(problems::add);
    boolean more = actions.size() > ACTIONS_MAX;
    return new WorkloadPlan(
        actions.subList(0, Math.min(ACTIONS_MAX, actions.size())), more, refusals, problems.subList(0, Math.min(WorkloadPlan.PROBLEMS_MAX, problems.size())));
  }

  /** Says for what the pods of each workload wait if the plan is not carried out. */
  public List<String> waiting(WorkloadObservation seen) {
    List<String> found = new ArrayList<>();
    granted(seen).forEach((workload, wanted) -> {
      if (!Optional.ofNullable(seen.secrets().get(workload)).flatMap(SecretSeen::cluster).equals(Optional.of(seen.cluster()))) {
        found.add(workload + " waits for its Secret");
      } else if (seen.wantsUsers() && seen.users().map(users -> lacksAccess(workload, wanted, users)).orElse(true)) {
        found.add(workload + " waits for its user or permissions");
      }
    });
    return found.stream().distinct().sorted().toList();
  }

  private static boolean lacksAccess(Workload workload, Set<Permission> wanted, Users users) {
    return workload.account().converge(wanted, Account.Login.CHECKED_PASSWORD, users).stream()
        .anyMatch(change -> change instanceof AuthChange.Grant || change instanceof AuthChange.GiveRole);
  }

  private static Stream<PodSeen> asking(WorkloadObservation seen) {
    return seen.pods().stream().filter(pod -> !pod.ended() && pod.declaration().cluster().equals(seen.cluster()));
  }

  /** By workload what its pods may do together. */
  private static Map<Workload, Set<Permission>> granted(WorkloadObservation seen) {
    Map<Workload, List<Set<Permission>>> each = new TreeMap<>(ORDER);
    asking(seen)
        .forEach(
            pod -> {
              if (Verdict.of(pod.declaration(), seen.injection()) instanceof Verdict.Granted(Set<Permission> permissions)) {
                each.computeIfAbsent(pod.workload(), one -> new ArrayList<>()).add(permissions);
              }
            });
    return each.entrySet().stream().collect(Collectors.toMap(Map.Entry::getKey, entry -> Verdict.union(entry.getValue().stream())));
  }

  private static List<WorkloadPlan.Refusal> refusals(WorkloadObservation seen) {
    List<WorkloadPlan.Refusal> found = new ArrayList<>();
    asking(seen)
        .forEach(
            pod -> {
              if (Verdict.of(pod.declaration(), seen.injection()) instanceof Verdict.Refused(String why)) {
                found.add(new WorkloadPlan.Refusal(pod, why));
              }
            });
    return found;
  }

  /** What a namespace asks for that the cluster does not admit is told there, and not to whoever looks after the cluster. */
  private static boolean concerns(PodSeen pod, WorkloadObservation seen) {
    String namespace = pod.workload().namespace();
    return namespace.equals(seen.cluster().namespace()) || seen.injection().admits(seen.cluster().namespace(), namespace);
  }

  /** Workloads of watched namespaces that have a user, a role or a Secret of this cluster. */
  private static Set<Workload> having(WorkloadObservation seen) {
    Set<Workload> found = new HashSet<>();
    seen.users()
        .ifPresent(
            users ->
                Stream.concat(users.users().keySet().stream(), users.roles().keySet().stream())
                    .forEach(name -> Workload.ofUser(name).filter(one -> watches(seen, one)).ifPresent(found::add)));
    seen.secrets().forEach((workload, secret) -> {
      if (secret.cluster().equals(Optional.of(seen.cluster()))) {
        found.add(workload);
      }
    });
    return found;
  }

  /** The Secret has just been restored, and neither pods nor an owner have followed yet. */
  private static boolean awaited(Workload workload, WorkloadObservation seen) {
    SecretSeen secret = seen.secrets().get(workload);
    return secret != null
        && secret.restored()
        && seen.injection().admits(seen.cluster().namespace(), workload.namespace())
        && seen.owners().get(workload).declarations().isEmpty()
        && seen.pods().stream().noneMatch(pod -> pod.workload().equals(workload));
  }

  private static boolean watches(WorkloadObservation seen, Workload workload) {
    return seen.watched().isEmpty() || seen.watched().contains(workload.namespace());
  }

  private static Wanted ownersWish(Workload workload, WorkloadObservation seen) {
    Owner owner = seen.owners().getOrDefault(workload, new Owner(false, List.of()));
    if (!owner.known()) {
      return new Wanted.Unknown();
    }
    List<Set<Permission>> each = new ArrayList<>();
    for (Declaration declaration : owner.declarations()) {
      if (declaration.cluster().equals(seen.cluster()) && Verdict.of(declaration, seen.injection()) instanceof Verdict.Granted(Set<Permission> permissions)) {
        each.add(permissions);
      }
    }
    return each.isEmpty() ? new Wanted.Nothing() : new Wanted.Permissions(Verdict.union(each.stream()));
  }

  private static void serve(
      Workload workload, Set<Permission> wanted, boolean pods, WorkloadObservation seen, List<WorkloadAction> actions, List<String> problems) {
    Optional<SecretSeen> secret = Optional.ofNullable(seen.secrets().get(workload));
    if (secret.isPresent() && secret.get().cluster().isEmpty()) {
      problems.add(workload + ": the Secret " + workload.secret() + " exists already and was not created by the operator");
      return;
    }
    boolean ours = secret.isPresent() && secret.get().cluster().get().equals(seen.cluster());
    if (!ours && !pods) {
      // Its next pod makes a new one; what is left of the user has a password that nobody knows.
      revoke(workload, seen, actions);
      return;
    }
    if (!ours || !secret.get().current() || seen.wantsUsers() && !secret.get().credentials()) {
      actions.add(new WorkloadAction.WriteSecret(workload, seen.wantsUsers()));
    }
    if (seen.wantsUsers()) {
      seen.users().ifPresent(users -> user(workload, wanted, users, seen, actions));
    }
  }

  private static void user(Workload workload, Set<Permission> wanted, Users users, WorkloadObservation seen, List<WorkloadAction> actions) {
    Account.Login login = seen.proven().contains(workload.user()) ? Account.Login.CHECKED_PASSWORD : Account.Login.UNCHECKED_PASSWORD;
    workload.account().converge(wanted, login, users).forEach(change -> actions.add(new WorkloadAction.InStore(workload, change)));
  }

  private static void revoke(Workload workload, WorkloadObservation seen, List<WorkloadAction> actions) {
    if (seen.users().isEmpty()) {
      // The Secret names what is left to be revoked.
      return;
    }
    workload.account().remove(seen.users().get()).forEach(change -> actions.add(new WorkloadAction.InStore(workload, change)));
    SecretSeen secret = seen.secrets().get(workload);
    if (secret != null && secret.cluster().equals(Optional.of(seen.cluster()))) {
      actions.add(new WorkloadAction.DeleteSecret(workload));
    }
  }
}
