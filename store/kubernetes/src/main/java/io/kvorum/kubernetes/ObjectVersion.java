package io.kvorum.kubernetes;

import com.google.protobuf.ByteString;
import io.kvorum.protocol.mvccpb.KeyValue;
import java.util.List;
import java.util.Locale;
import java.util.Set;

/**
 * One version of a Kubernetes object, with what its key and its value say.
 *
 * @param registry the API server's prefix, with its last slash
 */
public record ObjectVersion(
    ByteString registry, ObjectName name, KeyValue pair, StoredObject object) {
  private static final String OWNERS = "metadata.ownerReferences";

  /** These are the only built-in groups that appear in keys. */
  private static final Set<String> BUILT_IN_GROUPS =
      Set.of("", "apiextensions.k8s.io", "apiregistration.k8s.io");

  public static ObjectVersion of(ByteString registry, KeyValue pair) {
    return new ObjectVersion(
        registry, ObjectName.of(registry, pair), pair, StoredObject.of(pair.getValue()));
  }

  ObjectVersion withValue(ByteString value) {
    return of(registry, pair.toBuilder().setValue(value).build());
  }

  ObjectVersion withOwnersOf(ObjectVersion other) {
    return withValue(object.withFieldOf(OWNERS, other.object));
  }

  ObjectVersion withoutOwners() {
    return withValue(object.without(OWNERS));
  }

  public ByteString key() {
    return pair.getKey();
  }

  /** Returns the key of another object of this API server. */
  ByteString key(String path) {
    return registry.concat(ByteString.copyFromUtf8(path));
  }

  String text(String path) {
    return object.text(path);
  }

  public boolean isCustom() {
    return !BUILT_IN_GROUPS.contains(name.group());
  }

  /** Whether this has a built-in type, which is given in the plural. */
  boolean is(String resource) {
    return !isCustom() && name.resource().equals(resource);
  }

  /** Returns the namespace that this object is in, or that it is. */
  public String namespace() {
    return is("namespaces") ? name.name() : name.namespace();
  }

  /** Tells this object from others of its name, as in " (UID u, created t)". */
  public String incarnation() {
    String text = " (UID " + object.uid() + ", created " + text("metadata.creationTimestamp") + ")";
    return object.isReadable() ? text.replaceAll("\\p{C}", "?") : "";
  }

  /** Says how a deletion that has begun can end, after which the object can come back. */
  String adviceToFinish() {
    String finalizers = String.join(", ", object.all("metadata.finalizers"));
    return "set any PVs that it holds to Retain, and repeat the undo once it is gone; it waits for "
        + (finalizers.isEmpty() ? "its content" : "the finalizers " + finalizers);
  }

  /** Whether undo can cancel the pending deletion of this object. */
  public boolean isStorage() {
    return is("persistentvolumes") || is("persistentvolumeclaims");
  }

  public boolean isContainer() {
    return is("namespaces") || is("customresourcedefinitions");
  }

  /** Returns the keys of the namespace and the CRD without which this object cannot exist. */
  List<ByteString> containers() {
    return new ObjectName(name.group(), name.resource(), name.namespace(), "")
        .requiredKeys(registry);
  }

  boolean isControlled() {
    return object.owners().stream().anyMatch(StoredObject.Owner::controller);
  }

  /** An encrypted object hides its UID, so its type and name must do. */
  boolean isOwner(StoredObject.Owner reference, ObjectVersion dependent) {
    if (object.isReadable()) {
      return object.uid().equals(reference.uid());
    }
    String kind = reference.kind().toLowerCase(Locale.ROOT);
    String namespace = name.namespace().isEmpty() ? "" : dependent.name.namespace();
    return new ObjectName("", kind, namespace, reference.name()).means(name);
  }

  /** A StatefulSet that scales down gives a PVC to its pod, so that it is collected with that. */
  boolean isScaledDownClaim() {
    return is("persistentvolumeclaims")
        && object.owners().stream()
            .anyMatch(it -> it.kind().equals("Pod") && name.name().endsWith("-" + it.name()));
  }

  /** Whether this has no use without a pod. */
  boolean belongsToPod() {
    return !isScaledDownClaim() && object.owners().stream().anyMatch(it -> it.kind().equals("Pod"));
  }

  /** Helm marks the record of a release before it deletes the objects of that release. */
  public boolean isHelmRelease() {
    return (is("secrets") || is("configmaps")) && name.name().startsWith("sh.helm.release.v1.");
  }

  /** An encrypted object hides whether its last update was an edit, or began its deletion. */
  public boolean mayBeMarked() {
    return !object.isReadable() && pair.getVersion() > 1;
  }

  /** Returns TYPE[.GROUP]/[NAMESPACE/]NAME, by which an undo selects this object. */
  public String typedName() {
    String type = name.resource() + (name.group().isEmpty() ? "" : "." + name.group());
    return type + "/" + (name.namespace().isEmpty() ? "" : name.namespace() + "/") + name.name();
  }

  /** Whether the deletion of this object had begun. */
  boolean isMarked() {
    return object.isDeleting()
        || (isHelmRelease() && text("metadata.labels.status").startsWith("uninstall"));
  }
}
