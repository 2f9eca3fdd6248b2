package io.kvorum.operator.users.kubernetes;

import io.fabric8.kubernetes.api.model.Secret;
import io.kvorum.operator.crd.KvorumUser;
import java.util.List;

/** What the informers have seen of KvorumUsers, possibly a moment ago. */
public interface UserCaches {
  /** The KvorumUsers of all clusters. */
  List<KvorumUser> users();

  /** The Secrets of KvorumUsers in a namespace. */
  List<Secret> userSecrets(String namespace);
}
