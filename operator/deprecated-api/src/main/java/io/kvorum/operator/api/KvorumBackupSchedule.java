package io.kvorum.operator.api;

import io.fabric8.kubernetes.api.model.Namespaced;
import io.fabric8.kubernetes.client.CustomResource;
import io.fabric8.kubernetes.model.annotation.Categories;
import io.fabric8.kubernetes.model.annotation.Group;
import io.fabric8.kubernetes.model.annotation.Plural;
import io.fabric8.kubernetes.model.annotation.ShortNames;
import io.fabric8.kubernetes.model.annotation.Version;

/** When backups of a cluster are taken, how long they are kept and how often they are proven. */
@Group(Api.GROUP)
@Version(Api.VERSION)
@Plural("kvorumbackupschedules")
@ShortNames("kvbs")
@Categories("kvorum")
public final class KvorumBackupSchedule extends CustomResource<KvorumBackupScheduleSpec, KvorumBackupScheduleStatus> implements Namespaced {

  /** The status, the empty one when nobody has looked at it yet. */
  public KvorumBackupScheduleStatus known() {
    return getStatus() == null ? KvorumBackupScheduleStatus.EMPTY : getStatus();
  }
}
