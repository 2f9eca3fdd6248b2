package io.kvorum.operator.cluster.guard;

import io.kvorum.operator.cluster.plan.Guard;
import io.kvorum.operator.cluster.plan.GuardId;
import io.kvorum.operator.cluster.plan.Situation;
import java.util.Optional;

/** G8: the target is not the source of a running backup. */
public final class NotBackupSource implements Guard {
  @Override
  public Optional<Blocked> check(Situation situation, Disruption disruption) {
    return disruption.target().filter(situation::backupSource).map(target -> new Blocked(GuardId.NO_BACKUP_RUNNING, target.name() + " is the source of a running backup"));
  }
}
