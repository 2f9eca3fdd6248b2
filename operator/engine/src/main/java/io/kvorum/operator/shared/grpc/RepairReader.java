package io.kvorum.operator.shared.grpc;

import io.kvorum.operator.shared.store.RepairReport;
import io.kvorum.operator.shared.store.RepairReport.Damage;
import io.kvorum.operator.shared.store.RepairReport.Repair;
import io.kvorum.protocol.v1.Repairs;
import java.time.Instant;
import java.util.List;

/** Extracts a member's repairs from its Describe response. */
final class RepairReader {
  private RepairReader() {}

  static RepairReport of(Repairs repairs) {
    List<Damage> unrepaired =
        repairs.getUnrepairedList().stream()
            .map(one -> new Damage(one.getFile(), one.getWaitingReason()))
            .toList();
    return new RepairReport(
        unrepaired.stream()
            .filter(Damage::isWaiting)
            .findFirst()
            .or(() -> unrepaired.stream().findFirst()),
        repairs.getFinishedList().stream()
            .map(one ->
                new Repair(
                    Instant.ofEpochMilli(one.getRepairedMillis()), one.getFile(), one.getHow()))
            .toList(),
        repairs.getIncidentMillisCount());
  }
}
