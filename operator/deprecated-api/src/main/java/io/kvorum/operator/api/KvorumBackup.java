package io.kvorum.operator.api;

import io.fabric8.kubernetes.api.model.Namespaced;
import io.fabric8.kubernetes.client.CustomResource;
import io.fabric8.kubernetes.model.annotation.Categories;
import io.fabric8.kubernetes.model.annotation.Group;
import io.fabric8.kubernetes.model.annotation.Plural;
import io.fabric8.kubernetes.model.annotation.ShortNames;
import io.fabric8.kubernetes.model.annotation.Version;

/** One run of a backup and what came of it. It outlives the cluster that it was taken of. */
@Group(Api.GROUP)
@Version(Api.VERSION)
@Plural("kvorumbackups")
@ShortNames("kvb")
@Categories("kvorum")
public final class KvorumBackup extends CustomResource<KvorumBackupSpec, KvorumBackupStatus> implements Namespaced {

  /** The status, the empty one when nobody has looked at it yet. */
  public KvorumBackupStatus known() {
    return getStatus() == null ? KvorumBackupStatus.EMPTY : getStatus();
  }
}
