package io.kvorum.operator.cluster.plan;

import io.kvorum.operator.shared.status.Text;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/** Members whose data is still unknown. No time limit turns that into a verdict. */
public record PendingInspections(Situation situation, List<MemberView> members) {
  private static final int PROBLEMS_BYTES = 600;

  /** The members take turns, so that one volume that cannot be mounted holds up no other. */
  public Action next() {
    // Reconciles come at regular intervals, so the time itself could always select the same member.
    long mixed = (situation.at().toEpochMilli() * 0x9E3779B97F4A7C15L) >>> 32;
    return new Action.InspectData(members.get((int) (mixed % members.size())).name());
  }

  public boolean hasProblem() {
    return members.stream().anyMatch(member -> problems().containsKey(member.name()));
  }

  /** Names the members, and why their inspections cannot run. */
  public String describe() {
    return "not inspected yet: "
        + members.stream()
            .map(MemberView::name)
            .map(name ->
                problems().containsKey(name)
                    ? name
                        + " ("
                        + Text.bytes(problems().get(name), PROBLEMS_BYTES / members.size())
                        + ")"
                    : name)
            .collect(Collectors.joining(", "));
  }

  private Map<String, String> problems() {
    return situation.observation().work().inspectionProblems();
  }
}
