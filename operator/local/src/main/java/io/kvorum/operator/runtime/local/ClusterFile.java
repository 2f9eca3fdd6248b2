package io.kvorum.operator.runtime.local;

import io.fabric8.kubernetes.api.model.ObjectMetaBuilder;
import io.fabric8.kubernetes.client.utils.Serialization;
import io.kvorum.client.LimitedInput;
import io.kvorum.operator.crd.BootstrapSpec;
import io.kvorum.operator.crd.KvorumCluster;
import io.kvorum.operator.crd.KvorumClusterSpec;
import io.kvorum.operator.crd.StandbySpec;
import io.kvorum.operator.crd.TlsSpec;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.Reader;
import java.io.StringWriter;
import java.nio.charset.CharacterCodingException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import org.yaml.snakeyaml.reader.UnicodeReader;

/** Reads the wanted cluster from a file, and refuses what an API server would refuse and what this machine cannot do. */
final class ClusterFile {
  private static final Set<Integer> SIZES = Set.of(1, 3, 5, 7);
  private static final Set<TlsSpec.Mode> OWN = Set.of(TlsSpec.Mode.MANAGED, TlsSpec.Mode.DISABLED);
  private static final int MAX_NAME = 40;

  /** A DNS label of RFC 1035, which names of Services are. */
  private static final Pattern NAME = Pattern.compile("[a-z]([-a-z0-9]*[a-z0-9])?");

  private static final long MIN_VOLUME = 64L << 20;

  private ClusterFile() {}

  /** A file that cannot be followed; one line for the user. The cluster stays as it was. */
  static final class RefusedException extends Exception {
    private static final long serialVersionUID = 1L;

    RefusedException(String message) {
      super(message);
    }
  }

  /** A cluster of defaults for a laptop: plain text on loopback, nothing waits between two steps. */
  static KvorumCluster defaults(int members, String version) {
    return parse(
        """
        apiVersion: kvorum.io/v1alpha1
        kind: KvorumCluster
        metadata:
          name: kvorum
        spec:
          replicas: %d
          version: "%s"
          storage:
            size: 8Gi
          tls:
            client: {mode: Disabled}
            peer: {mode: Disabled}
          update:
            minReadySeconds: 0
        """
            .formatted(members, version));
  }

  private static KvorumCluster parse(String text) {
    return Serialization.unmarshal(text, KvorumCluster.class);
  }

  /**
   * Reads a file.
   *
   * @param before the specification that counts so far, null for a new cluster
   */
  static KvorumCluster read(Path file, KvorumClusterSpec before, Builds builds) throws IOException, RefusedException {
    return read(file, before, builds, false);
  }

  /** @param isNew whether the cluster is to begin, so that the file's name for it counts */
  static KvorumCluster read(Path file, KvorumClusterSpec before, Builds builds, boolean isNew) throws IOException, RefusedException {
    ClusterYaml yaml = ClusterYaml.parse(file.getFileName().toString(), text(file));
    KvorumCluster cluster = yaml.cluster();
    if (cluster.getMetadata() == null) {
      cluster.setMetadata(new ObjectMetaBuilder().build());
    }
    List<String> faults = new ArrayList<>(faults(cluster, before, builds));
    try {
      if (isNew) {
        checkName(cluster);
      }
    } catch (RefusedException badName) {
      faults.addFirst(badName.getMessage());
    }
    if (!faults.isEmpty()) {
      throw yaml.refuse(faults);
    }
    return cluster;
  }

  /**
   * Checks the name of a cluster that is to begin. One that is there keeps its own, whatever the file says.
   *
   * @throws RefusedException for a name that a cluster on Kubernetes cannot have
   */
  static void checkName(KvorumCluster cluster) throws RefusedException {
    String name = cluster.getMetadata().getName() == null ? "" : cluster.getMetadata().getName();
    if (name.length() > MAX_NAME || !NAME.matcher(name).matches()) {
      throw new RefusedException(
          "metadata.name must be 1 to " + MAX_NAME + " lowercase letters, digits and hyphens, start with a letter and end with a letter or digit, not \""
              + name.replaceAll("\\p{Cntrl}", "?") + "\"");
    }
  }

  private static List<String> faults(KvorumCluster cluster, KvorumClusterSpec before, Builds builds) {
    List<String> faults = new ArrayList<>();
    KvorumClusterSpec spec = cluster.getSpec();
    if (spec == null) {
      return List.of("spec is missing");
    }
    if (!SIZES.contains(spec.replicas())) {
      faults.add("spec.replicas must be 1, 3, 5 or 7");
    }
    if (spec.version() == null || spec.version().isEmpty()) {
      faults.add("spec.version is missing; available: " + String.join(", ", builds.launchers().keySet()));
    } else if (!builds.offers(spec.version())) {
      faults.add("spec.version " + spec.version() + " is not available; available: " + String.join(", ", builds.launchers().keySet()));
    }
    if (volumeBytes(spec) < MIN_VOLUME) {
      faults.add("spec.storage.size must be at least 64Mi, written like 512Mi or 8Gi");
    }
    if (!OWN.contains(spec.tls().client().mode()) || !OWN.contains(spec.tls().peer().mode())) {
      faults.add("kvorum up issues its own certificates; set spec.tls.client.mode and spec.tls.peer.mode to Managed or Disabled");
    }
    if (spec.wantsAuth() && !spec.tls().client().on()) {
      faults.add("spec.auth needs TLS for clients; set spec.tls.client.mode to Managed");
    }
    if (spec.auth() != null && spec.auth().rootCredentialsSecretRef() != null) {
      faults.add("spec.auth.rootCredentialsSecretRef works only on Kubernetes; here the password is in the file root-password of the data directory");
    }
    BootstrapSpec bootstrap = spec.bootstrap();
    boolean onlySnapshot = bootstrap != null && bootstrap.etcdSnapshot() != null && bootstrap.recovery() == null && bootstrap.volumeClaim().isEmpty() && !bootstrap.empty();
    if (onlySnapshot && !bootstrap.etcdSnapshot().location().startsWith(SnapshotImport.SCHEME + "/")) {
      faults.add("spec.bootstrap.etcdSnapshot.location must be file:///PATH with kvorum up");
    }
    if (spec.standby() != null && (spec.standby().endpoints().isEmpty() || !spec.standby().endpoints().stream().allMatch(url -> url.matches(StandbySpec.ENDPOINT)))) {
      faults.add("spec.standby.endpoints must list the source's client URLs, each as http://HOST:PORT or https://HOST:PORT");
    }
    if (spec.backup() != null || (bootstrap != null && !onlySnapshot) || spec.wantsFinalBackup()) {
      faults.add(
          "spec.backup, spec.bootstrap other than etcdSnapshot, and spec.deletion.finalBackup"
              + " work only on Kubernetes;"
              + " to take a backup here, run kvorum backup --endpoints=URL --destination=DIRECTORY");
    }
    if (before != null) {
      changes(spec, before, faults);
    }
    return faults;
  }

  /** Returns 0 if the size is missing or is not a quantity. */
  private static long volumeBytes(KvorumClusterSpec spec) {
    try {
      return spec.storage() == null || spec.storage().size() == null ? 0 : spec.storage().bytes();
    } catch (IllegalArgumentException | ArithmeticException malformed) {
      return 0;
    }
  }

  /** What of a new specification cannot follow the one that counts so far. */
  static List<String> changes(KvorumClusterSpec spec, KvorumClusterSpec before) {
    List<String> faults = new ArrayList<>();
    changes(spec, before, faults);
    return faults;
  }

  private static void changes(KvorumClusterSpec spec, KvorumClusterSpec before, List<String> faults) {
    if (spec.tls().client().on() != before.tls().client().on() || spec.tls().peer().on() != before.tls().peer().on()) {
      faults.add("spec.tls: with kvorum up, TLS cannot be enabled or disabled after the cluster is created");
    }
  }

  /** UTF-8 with a byte-order mark or without, or UTF-16 with one. */
  private static String text(Path file) throws IOException, RefusedException {
    try (Reader in = new UnicodeReader(new ByteArrayInputStream(LimitedInput.read(file, LimitedInput.TEXT_BYTES_MAX)))) {
      StringWriter text = new StringWriter();
      in.transferTo(text);
      return text.toString();
    } catch (LimitedInput.TooLargeException e) {
      throw new RefusedException(file.getFileName() + ": " + e.getReason());
    } catch (CharacterCodingException e) {
      throw new RefusedException(file.getFileName() + ": the file is not UTF-8 text; save it as UTF-8");
    }
  }
}
