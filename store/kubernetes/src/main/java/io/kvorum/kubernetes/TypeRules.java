package io.kvorum.kubernetes;

import com.google.protobuf.ByteString;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.BiFunction;
import java.util.stream.Stream;

/** The table of what Kubernetes does when an object of each type appears. Pure. */
final class TypeRules {
  static final String PARAMETERS = "spec.paramRef.name";
  static final String RECLAIM_POLICY = "spec.persistentVolumeReclaimPolicy";

  /** These fields of a PV name its disk. */
  private static final String DISK =
      "csi.driver csi.volumeHandle nfs.server nfs.path rbd.pool rbd.image iscsi.iqn iscsi.lun"
          + " awsElasticBlockStore.volumeID gcePersistentDisk.pdName azureDisk.diskURI"
          + " cinder.volumeID vsphereVolume.volumePath fc.wwids";

  /** Without this, a disk has one name in these CSI drivers and in their in-tree predecessors. */
  private static final String MIGRATED_PREFIX =
      "^(ebs\\.csi\\.aws\\.com |pd\\.csi\\.storage\\.gke\\.io |aws://)(\\S*/)?";

  private static final String LOCAL_DISK = "local.path hostPath.path";
  private static final String NODE =
      " nodeAffinity.required.nodeSelectorTerms.matchExpressions.values";

  /** The order of restoring. Controllers act on each object at once. */
  enum Stage {
    /** It describes what runs now, and its controller makes it again. It is never restored. */
    REMADE,
    /** A new namespace gets a default ServiceAccount at once, which would lack the pull secrets. */
    DEFAULT_ACCOUNT,
    /** Namespaces and CRDs hold the other objects. */
    CONTAINER,
    /** A claim without its volume becomes Lost. */
    VOLUME,
    /** Controllers replace a missing claim with an empty one. */
    CLAIM,
    /** Pods read this when they start, or are admitted by it. */
    CONFIGURATION,
    /** A token without its ServiceAccount is deleted. Operators replace a missing password. */
    SECRET,
    /** Operators act on these, and some pods need them. */
    CUSTOM,
    /** Without them, a workload runs its newest template, or nothing if it is paused. */
    REVISION,
    WORKLOAD,
    /** Workloads adopt the pods that match their selectors. */
    POD,
    /** The API server depends on these to serve other requests. */
    API_EXTENSION
  }

  /**
   * What undo knows about one object.
   *
   * @param routine whether controllers create and delete it in the normal course of things
   * @param danger says why the object must not appear in a cluster
   */
  record Rule(
      Stage stage,
      boolean routine,
      BiFunction<ObjectVersion, PlannedCluster, Optional<String>> danger) {
    Rule(Stage stage, boolean routine) {
      this(stage, routine, (_, _) -> Optional.empty());
    }
  }

  private static final Rule REMADE = new Rule(Stage.REMADE, true);

  private TypeRules() {}

  static Rule of(ObjectVersion it) {
    if (isPassingHook(it) || (!it.isCustom() && it.pair().getLease() != 0)) {
      return REMADE;
    } else if (it.isCustom()) {
      return new Rule(Stage.CUSTOM, it.isControlled(), TypeRules::customResource);
    }
    String name = it.name().name();
    return switch (it.name().resource()) {
      // A restored attachment or allocation would take a disk, a device or an address from its
      // present user. The first three are keys of the API server itself.
      case "", "masterleases", "ranges", "events", "volumeattachments", "ipaddresses" -> REMADE;
      case "resourceslices", "csistoragecapacities" -> REMADE;
      case "resourceclaims" -> it.text("status.reservedFor.uid").isEmpty() ? plain(it) : REMADE;
      case "endpointslices" -> it.isControlled() ? REMADE : plain(it);
      // Other pods may have these addresses by now. The list is empty if the pods went first.
      case "endpoints" -> listsPods(it) || listsNothing(it) ? REMADE : plain(it);
      case "pods" -> it.isControlled() ? REMADE : new Rule(Stage.POD, false);
      case "namespaces", "customresourcedefinitions" -> new Rule(Stage.CONTAINER, false);
      case "persistentvolumes" -> new Rule(Stage.VOLUME, false, TypeRules::volume);
      case "persistentvolumeclaims" -> new Rule(Stage.CLAIM, false, TypeRules::claim);
      case "serviceaccounts" ->
          name.equals("default")
              ? new Rule(Stage.DEFAULT_ACCOUNT, it.pair().getVersion() == 1)
              : new Rule(Stage.CONFIGURATION, false);
      case "configmaps" ->
          name.equals("kube-root-ca.crt") ? REMADE : new Rule(Stage.CONFIGURATION, false);
      case "roles", "rolebindings", "clusterroles", "clusterrolebindings", "networkpolicies" ->
          new Rule(Stage.CONFIGURATION, false);
      case "limitranges", "resourcequotas", "runtimeclasses", "storageclasses" ->
          new Rule(Stage.CONFIGURATION, false);
      case "services", "priorityclasses" -> new Rule(Stage.CONFIGURATION, false, TypeRules::taken);
      case "nodes" -> new Rule(Stage.CONFIGURATION, wasGivenUp(it), TypeRules::taken);
      case "leases", "csinodes", "certificatesigningrequests" -> new Rule(Stage.WORKLOAD, true);
      case "secrets" -> new Rule(Stage.SECRET, false);
      case "replicasets", "controllerrevisions" -> new Rule(Stage.REVISION, it.isControlled());
      case "statefulsets" -> new Rule(Stage.WORKLOAD, false, TypeRules::statefulSet);
      case "jobs" -> new Rule(Stage.WORKLOAD, expires(it));
      case "mutatingwebhookconfigurations", "validatingwebhookconfigurations", "apiservices" ->
          // The API server keeps an APIService for each group of CRDs.
          it.is("apiservices") && it.object().isReadable() && backends(it).isEmpty()
              ? REMADE
              : new Rule(Stage.API_EXTENSION, false, TypeRules::extension);
      case "validatingadmissionpolicybindings", "mutatingadmissionpolicybindings" ->
          new Rule(Stage.API_EXTENSION, false, TypeRules::binding);
      default -> plain(it);
    };
  }

  private static Rule plain(ObjectVersion it) {
    return new Rule(Stage.WORKLOAD, it.isControlled());
  }

  /** Helm and Argo CD make these for one step, often with wide permissions, and remove them. */
  private static boolean isPassingHook(ObjectVersion it) {
    if (it.isStorage() || it.isContainer()) {
      // A hook that kubectl has applied stays, and these would take data with them.
      return false;
    }
    String annotations = "metadata.annotations.";
    return it.text(annotations + "helm.sh/hook").matches("( *(pre|post)-delete *,?)+")
        || it.text(annotations + "helm.sh/hook-delete-policy").contains("hook-succeeded")
        || it.text(annotations + "argocd.argoproj.io/hook-delete-policy").contains("HookSucceeded");
  }

  private static boolean listsPods(ObjectVersion endpoints) {
    return !endpoints.text("subsets.addresses.targetRef.kind").isEmpty()
        || !endpoints.text("subsets.notReadyAddresses.targetRef.kind").isEmpty();
  }

  /** Autoscalers and cloud controllers delete only nodes that have one of these taints. */
  private static boolean wasGivenUp(ObjectVersion node) {
    String taints = "ToBeDeleted.*|karpenter.*|node\\.kubernetes\\.io/(unreachable|not-ready)";
    return node.object().all("spec.taints.key").stream().anyMatch(key -> key.matches(taints));
  }

  private static boolean listsNothing(ObjectVersion endpoints) {
    return endpoints.object().isReadable()
        && endpoints.text("subsets.addresses.ip").isEmpty()
        && endpoints.text("subsets.notReadyAddresses.ip").isEmpty();
  }

  private static boolean expires(ObjectVersion job) {
    return job.isControlled() || !job.text("spec.ttlSecondsAfterFinished").isEmpty();
  }

  private static Optional<String> when(boolean dangerous, String reason) {
    return dangerous ? Optional.of(reason) : Optional.empty();
  }

  /** One object in a version that its CRD lacks fails every list of its type. */
  private static Optional<String> customResource(ObjectVersion it, PlannedCluster cluster) {
    ObjectVersion crd = cluster.get(it.containers().getLast()).orElseThrow();
    List<String> versions = crd.object().all("spec.versions.name");
    String version = it.object().apiVersion().replaceFirst(".*/", "");
    if (!version.isEmpty() && !versions.isEmpty() && !versions.contains(version)) {
      return Optional.of("it is stored as " + version + "; add that version to its CRD first");
    }
    return when(
        versions.size() > 1 && !cluster.hasServices(backends(crd)),
        "the Service of its CRD's conversion webhook is gone");
  }

  private static Optional<String> volume(ObjectVersion it, PlannedCluster cluster) {
    if (!it.object().isReadable()) {
      return Optional.of("it is encrypted, so its reclaim policy could erase its data");
    }
    // Several PVs may name one shared file system, as long as none of them erases it.
    boolean shared = isRetained(it) && it.text("spec.accessModes").endsWith("Many");
    return when(
            isReclaimed(it),
            "Kubernetes has reclaimed it; if its disk still exists, create a PV for that by hand")
        .or(() -> taken(it, cluster).filter(_ -> !shared));
  }

  static boolean isReclaimed(ObjectVersion volume) {
    return volume.is("persistentvolumes")
        && volume.text("status.phase").equals("Released")
        && !isRetained(volume);
  }

  static boolean isRetained(ObjectVersion volume) {
    return volume.text(RECLAIM_POLICY).equals("Retain");
  }

  /** Kubernetes may already be erasing a volume that has outlived its claim without Retain. */
  private static Optional<String> claim(ObjectVersion it, PlannedCluster cluster) {
    if (it.text("spec.volumeName").isEmpty()) {
      return Optional.empty();
    }
    Optional<ObjectVersion> volume = cluster.get(volumeKey(it));
    String holder = volume.map(found -> found.text("spec.claimRef.uid")).orElse("gone");
    if (holder.equals(it.object().uid())) {
      boolean kept = cluster.isPlanned(volumeKey(it)) || isRetained(volume.orElseThrow());
      return when(
          !kept, "Kubernetes is reclaiming its PV; set that to Retain at once if it has data");
    }
    return when(!holder.isEmpty(), "its volume is gone, is being deleted or has another claim");
  }

  static ByteString volumeKey(ObjectVersion claim) {
    return claim.key("persistentvolumes/" + claim.text("spec.volumeName"));
  }

  /** The controller creates an empty claim for each pod that it has had, if that is missing. */
  private static Optional<String> statefulSet(ObjectVersion it, PlannedCluster cluster) {
    int first = Integer.parseInt("0" + it.text("spec.ordinals.start"));
    int pods = Integer.parseInt("0" + it.text("status.replicas"));
    // The deletion of a namespace takes the pods first, so the status may count too few.
    int wanted = Math.max(pods, Integer.parseInt("0" + it.text("spec.replicas")));
    for (String template : it.object().all("spec.volumeClaimTemplates.metadata.name")) {
      for (int pod = first; pod < first + wanted; pod++) {
        String claim = template + "-" + it.name().name() + "-" + pod;
        String path = "persistentvolumeclaims/" + it.name().namespace() + "/" + claim;
        boolean had = pod < first + pods || cluster.knows(claim, it.key(path));
        if ((had && cluster.get(it.key(path)).isEmpty()) || cluster.unsafe.contains(it.key(path))) {
          return Optional.of("it would get an empty PVC " + claim + "; provide that PVC first");
        }
      }
    }
    return Optional.empty();
  }

  private static Optional<String> taken(ObjectVersion it, PlannedCluster cluster) {
    return exclusivesOf(it)
        .flatMap(what -> cluster.otherHolder(it, what).map(who -> what + ": " + who).stream())
        .findFirst();
  }

  /** Returns what only one object may have, in the words that refuse a second. */
  static Stream<String> exclusivesOf(ObjectVersion it) {
    return switch (it.isCustom() ? "" : it.name().resource()) {
      case "services" ->
          values(it, "clusterIPs ports.nodePort healthCheckNodePort")
              .filter(address -> address.matches("[0-9a-f.:]{2,}"))
              .map(address -> "another Service has its address or node port " + address);
      case "nodes" -> values(it, "podCIDRs").map(range -> "another Node has its range " + range);
      case "priorityclasses" ->
          Stream.of("another PriorityClass is the default")
              .filter(_ -> it.text("globalDefault").equals("true"));
      case "persistentvolumes" -> {
        boolean local = values(it, LOCAL_DISK).findAny().isPresent();
        String disk = String.join(" ", values(it, local ? LOCAL_DISK + NODE : DISK).toList());
        String name = disk.replaceFirst(MIGRATED_PREFIX, "").replaceAll("/+( |$)", "$1");
        yield Stream.of("another PV has its disk " + name).filter(_ -> !name.isEmpty());
      }
      default -> Stream.empty();
    };
  }

  private static Stream<String> values(ObjectVersion it, String fieldsOfSpec) {
    return Stream.of(fieldsOfSpec.split(" "))
        .flatMap(path -> it.object().all("spec." + path).stream());
  }

  private static Optional<String> extension(ObjectVersion it, PlannedCluster cluster) {
    if (!it.object().isReadable()) {
      return Optional.of("it is encrypted, and could stop other requests; apply it with kubectl");
    }
    return when(
        !cluster.hasServices(backends(it)), "its Service is gone, so it would stop other requests");
  }

  /** A binding without its parameters denies requests. A selector's matches are not searched. */
  private static Optional<String> binding(ObjectVersion it, PlannedCluster cluster) {
    String namespace = it.text("spec.paramRef.namespace");
    boolean found =
        cluster
            .named(it.text(PARAMETERS))
            .filter(other -> !other.name().resource().contains("admissionpolic"))
            .anyMatch(other -> namespace.isEmpty() || other.name().namespace().equals(namespace));
    boolean denies = it.text("spec.paramRef.parameterNotFoundAction").equals("Deny");
    return when(
        !it.object().isReadable() || (denies && !found),
        "its parameters were not found, so it could deny requests; check them, and use kubectl");
  }

  /** Returns the Services without which this object makes requests fail. */
  static List<ObjectName> backends(ObjectVersion it) {
    String path = "spec.conversion.webhook.clientConfig.service";
    if (it.is("apiservices")) {
      path = "spec.service";
    } else if (it.isContainer() && it.object().apiVersion().endsWith("/v1beta1")) {
      path = "spec.conversion.webhookClientConfig.service";
    } else if (it.object().all("webhooks.failurePolicy").contains("Fail")) {
      path = "webhooks.clientConfig.service";
    }
    List<String> namespaces = it.object().all(path + ".namespace");
    List<String> names = it.object().all(path + ".name");
    List<ObjectName> services = new ArrayList<>();
    for (int i = 0; i < Math.min(names.size(), namespaces.size()); i++) {
      services.add(new ObjectName("", "services", namespaces.get(i), names.get(i)));
    }
    return services;
  }
}
