package io.kvorum.server.cli;

import io.grpc.StatusRuntimeException;
import io.kvorum.client.Address;
import io.kvorum.client.Headers;
import io.kvorum.client.HistoryTracker;
import io.kvorum.protocol.etcdserverpb.ClusterGrpc;
import io.kvorum.protocol.etcdserverpb.MaintenanceGrpc;
import io.kvorum.protocol.etcdserverpb.Member;
import io.kvorum.protocol.etcdserverpb.MemberListRequest;
import io.kvorum.protocol.etcdserverpb.StatusRequest;
import io.kvorum.protocol.etcdserverpb.StatusResponse;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * Finds out whether endpoints with one cluster id are really one cluster.
 *
 * <p>The endpoints answer at different moments, so an election or a membership change can make them
 * differ briefly. Members are therefore listed with linearizable reads, and a disagreement counts
 * only if several rounds find exactly the same one.
 */
final class EndpointAgreement {
  private static final int ROUNDS = 3;

  /**
   * What an endpoint reports. The history, the leader and the members are empty if it cannot tell.
   */
  record View(String endpoint, String history, long term, String leader, String members) {}

  /** Asks all endpoints once. */
  interface Round {
    List<View> ask() throws InterruptedException;
  }

  private EndpointAgreement() {}

  /** Returns one sentence for each lasting disagreement. */
  static List<String> problems(Round round) throws InterruptedException {
    List<String> lasting = disagreements(round.ask());
    for (int done = 1; done < ROUNDS && !lasting.isEmpty(); done++) {
      lasting.retainAll(disagreements(round.ask()));
    }
    return lasting;
  }

  private static List<String> disagreements(List<View> views) {
    List<String> found = new ArrayList<>();
    compare("the history id", views, View::history).ifPresent(found::add);
    compare("the members", views, View::members).ifPresent(found::add);
    views.stream()
        .collect(Collectors.groupingBy(View::term))
        .forEach((term, inTerm) ->
            compare("the leader of term " + term, inTerm, View::leader).ifPresent(found::add));
    return found;
  }

  private static Optional<String> compare(
      String what, List<View> views, Function<View, String> field) {
    List<View> knowing = views.stream().filter(view -> !field.apply(view).isEmpty()).toList();
    if (knowing.stream().map(field).distinct().count() < 2) {
      return Optional.empty();
    }
    return Optional.of(
        "the endpoints disagree about "
            + what
            + ": "
            + knowing.stream()
                .map(view -> view.endpoint() + " has " + field.apply(view))
                .collect(Collectors.joining("; ")));
  }

  /** Asks the endpoints one after another, and leaves out what they do not answer. */
  static List<View> ask(Session session, List<Address> endpoints) throws InterruptedException {
    List<View> views = new ArrayList<>();
    for (Address endpoint : endpoints) {
      HistoryTracker history = new HistoryTracker();
      try {
        StatusResponse status =
            session.call(
                List.of(endpoint),
                Session.Kind.LOCAL_READ,
                MaintenanceGrpc.getStatusMethod(),
                StatusRequest.getDefaultInstance(),
                history::track);
        String leader = status.getLeader() == 0 ? "" : Long.toHexString(status.getLeader());
        views.add(
            new View(
                endpoint.text(),
                history.id(),
                status.getRaftTerm(),
                leader,
                members(session, endpoint, status)));
      } catch (IOException | StatusRuntimeException lost) {
        // It responded a moment ago, and silence contradicts nobody.
      }
    }
    return views;
  }

  private static String members(Session session, Address endpoint, StatusResponse status)
      throws InterruptedException {
    if (status.getLeader() == 0 || status.getIsLearner()) {
      return "";
    }
    try {
      List<Member> members =
          session
              .call(
                  List.of(endpoint),
                  Session.Kind.LINEARIZABLE_READ,
                  ClusterGrpc.getMemberListMethod(),
                  MemberListRequest.newBuilder().setLinearizable(true).build(),
                  Headers::withMemberUrls)
              .getMembersList();
      // A proxy lists itself instead of the members.
      if (members.stream()
          .noneMatch(member -> member.getID() == status.getHeader().getMemberId())) {
        return "";
      }
      // Client URLs tell the clones of a member apart, which share everything else.
      return members.stream()
          .map(member ->
              Long.toHexString(member.getID())
                  + " "
                  + member.getPeerURLsList()
                  + " "
                  + member.getClientURLsList())
          .sorted()
          .collect(Collectors.joining(", "));
    } catch (IOException | StatusRuntimeException refused) {
      return "";
    }
  }
}
