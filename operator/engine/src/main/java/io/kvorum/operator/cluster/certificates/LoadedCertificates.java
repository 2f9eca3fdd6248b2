package io.kvorum.operator.cluster.certificates;

import io.kvorum.operator.shared.certificates.Bundle;
import io.kvorum.operator.shared.objects.Names.Plane;
import io.kvorum.operator.shared.store.StoreState;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The certificates that the members have loaded on one plane. A member without a pod is left out,
 * because it starts with the current files.
 *
 * @param silent the members that have a pod and did not respond
 */
record LoadedCertificates(Plane plane, List<StoreState.MemberAnswer> answers, List<String> silent) {
  static LoadedCertificates of(
      Plane plane, List<String> running, List<StoreState.MemberAnswer> answers) {
    return new LoadedCertificates(
        plane,
        answers,
        running.stream()
            .filter(member -> answers.stream().noneMatch(answer -> answer.member().equals(member)))
            .toList());
  }

  /** Returns a member that is not known to meet the condition. */
  Optional<String> firstWithout(Predicate<StoreState.MemberAnswer> condition) {
    return Stream.concat(
            silent.stream(),
            answers.stream().filter(condition.negate()).map(StoreState.MemberAnswer::member))
        .findFirst();
  }

  /** A member loads the client CAs only if it demands client certificates. */
  boolean verifies(StoreState.MemberAnswer answer) {
    return plane == Plane.PEER || !cas(answer).isEmpty();
  }

  boolean anyMayVerify() {
    return firstWithout(member -> !verifies(member)).isPresent();
  }

  boolean trusts(StoreState.MemberAnswer answer, Bundle cas) {
    return !verifies(answer) || cas(answer).containsAll(cas.fingerprints());
  }

  boolean trustsOnly(StoreState.MemberAnswer answer, Bundle cas) {
    return cas.fingerprints().containsAll(cas(answer));
  }

  boolean presents(StoreState.MemberAnswer answer, String certificate) {
    return fingerprints(answer, plane.name()).equals(Bundle.parse(certificate).fingerprints());
  }

  private Set<String> cas(StoreState.MemberAnswer answer) {
    return fingerprints(answer, plane.name() + "_CA");
  }

  private static Set<String> fingerprints(StoreState.MemberAnswer answer, String role) {
    return answer.certificateFingerprints().stream()
        .filter(one -> one.startsWith(role + ":"))
        .map(one -> one.substring(role.length() + 1))
        .collect(Collectors.toSet());
  }
}
