package io.kvorum.operator.cluster.certificates;

import io.fabric8.kubernetes.api.model.OwnerReference;
import io.kvorum.client.x509.CertificateChains;
import io.kvorum.client.x509.CertificateChains.Purpose;
import io.kvorum.client.x509.SubjectNames;
import io.kvorum.operator.crd.KvorumCluster;
import io.kvorum.operator.crd.KvorumMember;
import io.kvorum.operator.crd.TlsSpec;
import io.kvorum.operator.shared.certificates.Bundle;
import io.kvorum.operator.shared.certificates.Leaf;
import io.kvorum.operator.shared.objects.Defaults;
import io.kvorum.operator.shared.objects.Names;
import io.kvorum.operator.shared.objects.Names.Plane;
import io.kvorum.operator.shared.objects.Secrets;
import io.kvorum.operator.shared.runtime.Owners;
import java.security.cert.CertificateException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * A member on one plane, or the operator with its Jobs.
 *
 * @param member empty for the operator
 * @param secret the Secret that the holder mounts, which only the operator writes
 * @param leaf the names that are requested for it
 * @param hosts the names that its certificate must cover
 * @param purposes the extended key usages that its certificate must allow
 */
record CertificateHolder(
    String member,
    String secret,
    Map<String, String> labels,
    OwnerReference owner,
    Leaf leaf,
    List<String> hosts,
    List<Purpose> purposes) {
  /** Returns the members, and on the client plane also the operator. */
  static List<CertificateHolder> all(
      KvorumCluster cluster,
      List<KvorumMember> members,
      Plane plane,
      List<String> extraNames,
      Defaults defaults) {
    String name = cluster.getMetadata().getName();
    String namespace = cluster.getMetadata().getNamespace();
    List<CertificateHolder> holders = new ArrayList<>();
    for (KvorumMember object : members) {
      String member = object.getSpec().memberName();
      holders.add(
          new CertificateHolder(
              member,
              Names.certificate(member, plane),
              Names.labels(name, member),
              Owners.controlledBy(object),
              Secrets.leafOf(cluster, member, plane, defaults).with(extraNames),
              namespace == null ? List.of() : List.of(Names.host(member, name, namespace)),
              plane == Plane.PEER
                  ? List.of(Purpose.SERVER, Purpose.CLIENT)
                  : List.of(Purpose.SERVER)));
    }
    if (plane == Plane.CLIENT) {
      boolean required =
          cluster.getSpec().tls().client().clientAuth() == TlsSpec.ClientAuth.REQUIRED;
      holders.add(
          new CertificateHolder(
              "",
              Names.operatorCertificate(name),
              Names.labels(name),
              Owners.controlledBy(cluster),
              Secrets.operatorLeaf(),
              List.of(),
              List.of(required ? Purpose.CLIENT : Purpose.SERVER)));
    }
    return holders;
  }

  boolean isMember() {
    return !member.isEmpty();
  }

  /** Returns why somebody who trusts these CAs would reject the holder with this certificate. */
  Optional<String> rejection(String certificate, Bundle cas, Instant now) {
    return purposes.stream()
        .flatMap(purpose -> rejection(certificate, cas, purpose, now).stream())
        .findFirst()
        .or(() ->
            hosts.stream()
                .filter(host -> !covers(certificate, host))
                .findFirst()
                .map(host -> "its SANs do not cover " + host));
  }

  static Optional<String> rejection(String certificate, Bundle cas, Purpose purpose, Instant now) {
    Bundle chain = Bundle.parse(certificate);
    if (chain.isEmpty() || cas.isEmpty()) {
      return Optional.of(
          (chain.isEmpty() ? Secrets.CERTIFICATE : Secrets.AUTHORITY)
              + " has no certificate in PEM format");
    }
    try {
      CertificateChains.verify(chain.certificates(), cas.certificates(), purpose, now);
      return Optional.empty();
    } catch (CertificateException e) {
      return Optional.of(e.getMessage());
    }
  }

  static boolean covers(String certificate, String host) {
    Bundle chain = Bundle.parse(certificate);
    return !chain.isEmpty() && SubjectNames.of(chain.certificates().getFirst()).matches(host);
  }
}
