package io.kvorum.operator.backups.kubernetes;

import io.fabric8.kubernetes.api.model.batch.v1.Job;
import io.kvorum.operator.crd.KvorumBackup;
import io.kvorum.operator.crd.KvorumBackupSchedule;
import io.kvorum.operator.crd.KvorumCluster;
import java.util.List;
import java.util.Optional;

/** What informers have seen of backups, possibly a moment ago; statuses are written against the version that was read, and runs have names that only one can have. */
public interface BackupCaches {
  List<KvorumBackup> backups(String namespace);

  List<KvorumBackupSchedule> schedules(String namespace);

  /** Returns the cluster if a cache has it. Only the API server can tell that there is none. */
  default Optional<KvorumCluster> cluster(String namespace, String name) {
    return Optional.empty();
  }

  /** Jobs of this backup. */
  List<Job> jobs(KvorumBackup backup);
}
