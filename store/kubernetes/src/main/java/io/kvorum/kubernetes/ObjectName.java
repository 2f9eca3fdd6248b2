package io.kvorum.kubernetes;

import com.google.protobuf.ByteString;
import io.kvorum.client.KeyStream;
import io.kvorum.protocol.mvccpb.KeyValue;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The name of a Kubernetes object. The API server's keys have no group for most built-in types, so
 * it is empty for them, as the namespace is for an object without one.
 */
public record ObjectName(String group, String resource, String namespace, String name) {
  private static final String CRDS = "customresourcedefinitions";
  private static final String CRD_GROUP = "apiextensions.k8s.io";
  private static final String BUILT_IN_GROUP = "[^.]*|.*\\.k8s\\.io";
  private static final String OFTEN_DELETED =
      "pods|replicasets|controllerrevisions|endpointslices|events|jobs|leases";

  private static final Pattern KEY =
      Pattern.compile("(?:([^/.]*\\.[^/]*)/|services/)?+([^/]+)/(?:([^/]+)/)?([^/]+)");
  private static final Pattern TYPED = Pattern.compile("([^/.]+)\\.?([^/]*)/(?:([^/]+)/)?([^/]+)");
  private static final Map<String, String> DIRECTORIES =
      Map.of(
          "specs",
          "services",
          "minions",
          "nodes",
          "ingress",
          "ingresses",
          "controllers",
          "replicationcontrollers");

  /** The short names that kubectl has for the common types. */
  private static final String SHORT_NAMES =
      "cj=cronjob cm=configmap crd=customresourcedefinition crds=customresourcedefinition"
          + " deploy=deployment ds=daemonset hpa=horizontalpodautoscaler ing=ingress"
          + " netpol=networkpolicy ns=namespace pdb=poddisruptionbudget pv=persistentvolume"
          + " pvc=persistentvolumeclaim sa=serviceaccount sc=storageclass sts=statefulset"
          + " svc=service";

  /** Reads a key below the API server's prefix. A key of another form gets no resource. */
  public static ObjectName of(ByteString registry, KeyValue pair) {
    Matcher key = KEY.matcher(pair.getKey().substring(registry.size()).toStringUtf8());
    if (!key.matches()) {
      return new ObjectName("", "", "", "");
    }
    String group = Objects.toString(key.group(1), "");
    String type = key.group(2);
    type = group.isEmpty() ? DIRECTORIES.getOrDefault(type, type) : type;
    return new ObjectName(group, type, Objects.toString(key.group(3), ""), key.group(4));
  }

  /** Reads TYPE[.GROUP]/[NAMESPACE/]NAME. */
  public static ObjectName parse(String text) {
    Matcher typed = TYPED.matcher(text);
    if (!typed.matches()) {
      throw new IllegalArgumentException(
          "with --kubernetes, give namespace/NAME, crd/NAME, TYPE/NAME or TYPE/NAMESPACE/NAME");
    }
    String type = typed.group(1).toLowerCase(Locale.ROOT);
    Matcher full = Pattern.compile("\\b" + Pattern.quote(type) + "=(\\w+)").matcher(SHORT_NAMES);
    type = full.find() && typed.group(2).matches(BUILT_IN_GROUP) ? full.group(1) : type;
    return new ObjectName(
        typed.group(2), type, Objects.toString(typed.group(3), ""), typed.group(4));
  }

  /** Returns the prefix of the keys of all CRDs. */
  public static ByteString definitions(ByteString registry) {
    return new ObjectName(CRD_GROUP, CRDS, "", "").containerKey(registry);
  }

  /** Returns this typed name with the full type, if it has the short name of one of these CRDs. */
  public ObjectName expand(KeyStream definitions) throws IOException, InterruptedException {
    List<ObjectName> found = new ArrayList<>();
    for (KeyValue pair; (pair = definitions.next()) != null; ) {
      StoredObject crd = StoredObject.of(pair.getValue());
      String own = crd.text("spec.group");
      if (crd.all("spec.names.shortNames").contains(resource)
          && (group.isEmpty() || group.equals(own))) {
        found.add(new ObjectName(own, crd.text("spec.names.plural"), namespace, name));
      }
    }
    if (found.size() > 1) {
      throw new IllegalArgumentException("several CRDs have that short name; give TYPE.GROUP");
    }
    return found.isEmpty() ? this : found.get(0);
  }

  /** Whether this typed name, whose type may be singular and lack a group, means a stored one. */
  public boolean means(ObjectName stored) {
    return name.equals(stored.name)
        && namespace.equals(stored.namespace)
        && (resource.equals(stored.resource) || stored.singulars().anyMatch(resource::equals))
        && (group.isEmpty()
            || group.equals(stored.group)
            || (stored.group.isEmpty() && group.matches(BUILT_IN_GROUP)));
  }

  /** Whether this typed name means or contains a stored one, of a type that is rarely deleted. */
  public boolean covers(ObjectName stored) {
    return means(stored)
        || (!stored.is(OFTEN_DELETED) && stored.containers().stream().anyMatch(this::means));
  }

  /** Returns what the kind may be, in lower case. */
  private Stream<String> singulars() {
    String stem = resource.replaceFirst("s$", "");
    return Stream.of(stem, stem.replaceFirst("e$", ""), stem.replaceFirst("ie$", "y"));
  }

  /** Whether this has one of the built-in resources in a list such as "pods|events". */
  boolean is(String resources) {
    return group.isEmpty() && List.of(resources.split("\\|")).contains(resource);
  }

  /** Returns the namespace and the CRD without which this object cannot exist. */
  List<ObjectName> containers() {
    boolean builtIn = group.isEmpty() || group.matches("api(extensions|registration)\\.k8s\\.io");
    return Stream.of(
            new ObjectName("", "namespaces", "", namespace),
            new ObjectName(CRD_GROUP, CRDS, "", builtIn ? "" : resource + "." + group))
        .filter(container -> !container.name.isEmpty())
        .toList();
  }

  /** A new namespace gets a default ServiceAccount at once, which would lack the pull secrets. */
  private boolean precedesNamespace() {
    return is("serviceaccounts") && name.equals("default");
  }

  /** Returns the keys that must exist when this object is created. */
  public List<ByteString> requiredKeys(ByteString registry) {
    return precedesNamespace()
        ? List.of()
        : containers().stream().map(it -> it.containerKey(registry)).toList();
  }

  private ByteString containerKey(ByteString registry) {
    String path = (group.isEmpty() ? "" : group + "/") + resource + "/" + name;
    return registry.concat(ByteString.copyFromUtf8(path));
  }
}
