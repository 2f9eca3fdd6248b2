package io.kvorum.server.cli;

import com.google.gson.JsonArray;
import io.grpc.StatusRuntimeException;
import io.kvorum.client.Address;
import io.kvorum.protocol.etcdserverpb.ClusterGrpc;
import io.kvorum.protocol.etcdserverpb.MaintenanceGrpc;
import io.kvorum.protocol.etcdserverpb.Member;
import io.kvorum.protocol.etcdserverpb.MemberListRequest;
import io.kvorum.protocol.etcdserverpb.StatusRequest;
import io.kvorum.protocol.etcdserverpb.StatusResponse;
import io.kvorum.protocol.v1.AdminGrpc;
import io.kvorum.protocol.v1.DescribeRequest;
import io.kvorum.protocol.v1.Diagnosis;
import io.kvorum.protocol.v1.LoadGrpc;
import io.kvorum.protocol.v1.Repairs;
import io.kvorum.protocol.v1.TopRequest;
import io.kvorum.server.migrate.Progress;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.UnaryOperator;
import picocli.CommandLine.Command;

/** {@code kvorum status}. It also works with etcd, which reports no repairs and no diagnosis. */
@Command(
    name = "status",
    description = {
      "Shows the role, revision and size of the member at each endpoint, and the damaged files that"
          + " it has repaired in the last 7 days. If the cluster is slow, it names the cause.",
      "The exit code is 1 if one does not respond, has no leader, reports an alarm or cannot finish"
          + " a repair, or if the endpoints disagree about the cluster, its history, its members or"
          + " its leader."
    })
public final class StatusCommand extends EachMemberCommand {
  private static final List<String> HEADINGS =
      List.of("ENDPOINT", "NAME", "ID", "ROLE", "TERM", "REVISION", "DB SIZE", "IN USE", "QUOTA");

  public StatusCommand(CommandContext shell) {
    super(shell);
  }

  @Override
  protected int run(Printer printer) throws IOException, InterruptedException {
    try (Session session = open()) {
      Replies<StatusResponse> replies =
          askAll(session, MaintenanceGrpc.getStatusMethod(), StatusRequest.getDefaultInstance());
      List<Repairs> repairs = new ArrayList<>();
      for (Reply<StatusResponse> reply : replies.list()) {
        repairs.add(repairs(session, reply.endpoint()));
      }
      Diagnosis diagnosis = diagnosis(session, replies.list());
      if (printer.isJson()) {
        printer.line(json(replies, repairs, diagnosis));
      } else if (!replies.list().isEmpty()) {
        printTable(printer, replies.list(), members(session, replies.list()));
        printRepairs(printer, replies.list(), repairs);
      }
      printer.flush();
      if (!printer.isJson()) {
        diagnosis
            .getCausesList()
            .forEach(c -> warn("slow: " + c.getFinding() + " " + c.getAdvice()));
      }
      List<String> disagreements = disagreements(session, replies.list());
      Set<String> problems = problems(session, replies.list(), disagreements.isEmpty());
      problems.addAll(disagreements);
      problems.forEach(this::warn);
      return replies.complete() && problems.isEmpty() ? 0 : FAILED;
    }
  }

  private static Repairs repairs(Session session, Address endpoint) throws InterruptedException {
    try {
      return session
          .call(
              List.of(endpoint),
              Session.Kind.LOCAL_READ,
              AdminGrpc.getDescribeMethod(),
              DescribeRequest.getDefaultInstance())
          .getRepairs();
    } catch (IOException | StatusRuntimeException refused) {
      // etcd lacks this call, and Kvorum serves it only to root.
      return Repairs.getDefaultInstance();
    }
  }

  /** Any member covers the whole cluster. */
  private static Diagnosis diagnosis(Session session, List<Reply<StatusResponse>> replies)
      throws InterruptedException {
    TopRequest request = TopRequest.newBuilder().setDiagnose(true).build();
    for (Reply<StatusResponse> reply : replies) {
      try {
        List<Address> one = List.of(reply.endpoint());
        return session
            .call(one, Session.Kind.LOCAL_READ, LoadGrpc.getTopMethod(), request)
            .getDiagnosis();
      } catch (IOException | StatusRuntimeException refused) {
        // etcd lacks this call, and the status is useful without it.
      }
    }
    return Diagnosis.getDefaultInstance();
  }

  private static JsonArray json(
      Replies<StatusResponse> replies, List<Repairs> repairs, Diagnosis diagnosis) {
    JsonArray json = replies.json("Status");
    for (int i = 0; i < repairs.size(); i++) {
      if (!repairs.get(i).equals(Repairs.getDefaultInstance())) {
        json.get(i).getAsJsonObject().add("Repairs", Printer.json(repairs.get(i)));
      }
      if (diagnosis.getCausesCount() > 0) {
        json.get(i).getAsJsonObject().add("Diagnosis", Printer.json(diagnosis));
      }
    }
    return json;
  }

  private static void printRepairs(
      Printer printer, List<Reply<StatusResponse>> replies, List<Repairs> repairs)
      throws IOException {
    for (int i = 0; i < repairs.size(); i++) {
      for (String line : RepairLines.of(repairs.get(i))) {
        printer.line(replies.get(i).endpoint().text() + ": " + line);
      }
    }
  }

  private List<Member> members(Session session, List<Reply<StatusResponse>> replies)
      throws InterruptedException {
    List<Address> responding = replies.stream().map(Reply::endpoint).toList();
    try {
      return session
          .call(
              responding,
              Session.Kind.LOCAL_READ,
              ClusterGrpc.getMemberListMethod(),
              MemberListRequest.getDefaultInstance())
          .getMembersList();
    } catch (IOException | StatusRuntimeException refused) {
      // A learner does not list members. The table is useful without their names.
      return List.of();
    }
  }

  private static void printTable(
      Printer printer, List<Reply<StatusResponse>> replies, List<Member> members)
      throws IOException {
    Table table = new Table(0, HEADINGS);
    replies.forEach(reply -> table.add(row(reply, members)));
    table.print(printer);
  }

  private static List<String> row(Reply<StatusResponse> reply, List<Member> members) {
    StatusResponse status = reply.response();
    long id = status.getHeader().getMemberId();
    return List.of(
        reply.endpoint().text(),
        members.stream().filter(m -> m.getID() == id).map(Member::getName).findAny().orElse("-"),
        Long.toHexString(id),
        status.getIsLearner() ? "learner" : status.getLeader() == id ? "leader" : "follower",
        Long.toUnsignedString(status.getRaftTerm()),
        Long.toString(status.getHeader().getRevision()),
        Progress.size((double) status.getDbSize()),
        Progress.size((double) status.getDbSizeInUse()),
        status.getDbSizeQuota() > 0 ? Progress.size((double) status.getDbSizeQuota()) : "-");
  }

  private static List<String> disagreements(Session session, List<Reply<StatusResponse>> replies)
      throws InterruptedException {
    if (replies.stream().map(r -> r.response().getHeader().getClusterId()).distinct().count() > 1) {
      return List.of("the endpoints belong to different clusters");
    }
    List<Address> endpoints = replies.stream().map(Reply::endpoint).toList();
    return endpoints.size() < 2
        ? List.of()
        : EndpointAgreement.problems(() -> EndpointAgreement.ask(session, endpoints));
  }

  private Set<String> problems(
      Session session, List<Reply<StatusResponse>> replies, boolean oneCluster) {
    Set<String> problems = new LinkedHashSet<>();
    for (Reply<StatusResponse> reply : replies) {
      for (String error : reply.response().getErrorsList()) {
        var target = session.pin(reply.response().getHeader());
        UnaryOperator<String> disarm =
            alarm ->
                oneCluster ? ", then run:\n  " + commands().bound("disarm " + alarm, target) : "";
        if (error.contains("NOSPACE")) {
          problems.add(
              "writes are refused because of a NOSPACE alarm: free space or raise the quota"
                  + disarm.apply("NOSPACE"));
        } else if (error.contains("CORRUPT")) {
          problems.add(
              "a member's data is corrupt; etcdctl alarm list names it. Replace that member"
                  + disarm.apply("CORRUPT"));
        } else {
          problems.add(reply.endpoint() + ": " + error);
        }
      }
    }
    return problems;
  }
}
