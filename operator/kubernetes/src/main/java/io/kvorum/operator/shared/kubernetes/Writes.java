package io.kvorum.operator.shared.kubernetes;

import io.fabric8.kubernetes.api.model.DeleteOptionsBuilder;
import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.PodBuilder;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.fabric8.kubernetes.client.dsl.base.PatchContext;
import io.fabric8.kubernetes.client.dsl.base.PatchType;
import io.fabric8.kubernetes.client.utils.Serialization;
import io.kvorum.operator.shared.runtime.RefusedException;
import java.net.HttpURLConnection;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;

/** Small writes that are done already when they are repeated. */
public final class Writes {
  private final KubernetesClient client;
  private final RefusalTracker refusals;

  /** The pause before a reconcile that has lost a race runs again. */
  public static final Duration AFTER_CONFLICT = Duration.ofMillis(500);

  public Writes(KubernetesClient client, RefusalTracker refusals) {
    this.client = client;
    this.refusals = refusals;
  }

  /**
   * Makes it; what exists under its name stays as it is.
   *
   * @throws RefusedException when that is not ours, or the API server does not take the object; noted already
   */
  public <T extends HasMetadata> void create(T object) {
    if (!made(object)) {
      HasMetadata found = client.resource(object).get();
      if (found != null && Ownership.of(found, object) != Ownership.Owner.OURS) {
        throw refusals.taken(object, found);
      }
    }
  }

  /** Makes it, unless there is one of that name, whoever made it. */
  public <T extends HasMetadata> void createOnce(T object) {
    made(object);
  }

  private <T extends HasMetadata> boolean made(T object) {
    try {
      refusals.writing(object, true, () -> client.resource(object).create());
      return true;
    } catch (KubernetesClientException e) {
      if (e.getCode() != HttpURLConnection.HTTP_CONFLICT) {
        throw e;
      }
      return false;
    }
  }

  /** Deletes the pod with this uid and no other of its name. */
  public void deletePod(String namespace, String name, String uid) {
    noting(new PodBuilder().withNewMetadata().withName(name).endMetadata().build(), () -> deleteByUid(namespace, name, uid));
  }

  private void deleteByUid(String namespace, String name, String uid) {
    try {
      client.raw(
          "/api/v1/namespaces/" + namespace + "/pods/" + name, "DELETE",
          new DeleteOptionsBuilder().withApiVersion("v1").withKind("DeleteOptions").withNewPreconditions().withUid(uid).endPreconditions().build());
    } catch (KubernetesClientException e) { // gone, or another one by now
      if (e.getCode() != HttpURLConnection.HTTP_NOT_FOUND && e.getCode() != HttpURLConnection.HTTP_CONFLICT) {
        throw e;
      }
    }
  }

  /** Whether writing this status would change the stored one. Records would differ too often: an empty text comes back from the API server as null. */
  public static boolean changes(Object status, Object stored) {
    return stored == null || !Serialization.asJson(status).equals(Serialization.asJson(stored));
  }

  /** Deletes this very object, in the version that was read. */
  public static void deleteThis(KubernetesClient client, HasMetadata object) {
    client.resource(object).lockResourceVersion(object.getMetadata().getResourceVersion()).delete();
  }

  /** As above; false when it has changed since, or is another one by now. */
  public static boolean deleted(KubernetesClient client, HasMetadata object) {
    try {
      deleteThis(client, object);
      return true;
    } catch (KubernetesClientException e) {
      if (e.getCode() != HttpURLConnection.HTTP_CONFLICT) {
        throw e;
      }
      return false;
    }
  }

  /** Merges fields into an object; one that is gone stays gone. */
  public void merge(HasMetadata object, Map<String, Object> fields) {
    noting(object, () -> patch(object, fields));
  }

  /** As {@link #merge}, but the items of a list are merged by their keys. That works only for built-in kinds. */
  public void mergeByKeys(HasMetadata object, Map<String, Object> fields) {
    noting(object, () -> patch(object, PatchType.STRATEGIC_MERGE, fields));
  }

  /** As {@link #merge}, for a caller that reports a refusal itself. */
  public void patch(HasMetadata object, Map<String, Object> fields) {
    patch(object, PatchType.JSON_MERGE, fields);
  }

  private void patch(HasMetadata object, PatchType type, Map<String, Object> fields) {
    try {
      client.resource(object).patch(PatchContext.of(type), Serialization.asJson(fields));
    } catch (KubernetesClientException e) {
      if (e.getCode() != HttpURLConnection.HTTP_NOT_FOUND) {
        throw e;
      }
    }
  }

  public void label(HasMetadata object, Map<String, String> labels) {
    mark(object, "labels", labels);
  }

  public void annotate(HasMetadata object, Map<String, String> annotations) {
    mark(object, "annotations", annotations);
  }

  /** Takes a label off. */
  public void unlabel(HasMetadata object, String label) {
    mark(object, "labels", Collections.singletonMap(label, null));
  }

  private void mark(HasMetadata object, String field, Map<String, String> marks) {
    merge(object, Map.of("metadata", Map.of(field, marks)));
  }

  /**
   * Changes or deletes an object.
   *
   * @throws RefusedException when the API server does not allow it; noted already
   */
  public void noting(HasMetadata object, Runnable write) {
    refusals.writing(
        object, false,
        () -> {
          write.run();
          return object;
        });
  }

  /** Takes a finalizer off. */
  public void release(HasMetadata object, String finalizer) {
    List<String> left = object.getMetadata().getFinalizers().stream().filter(one -> !one.equals(finalizer)).toList();
    merge(object, Map.of("metadata", Map.of("finalizers", left, "resourceVersion", object.getMetadata().getResourceVersion())));
  }

  /** A race that the next pass finds decided. */
  public static boolean lost(KubernetesClientException e) {
    return e.getCode() == HttpURLConnection.HTTP_CONFLICT || e.getCode() == HttpURLConnection.HTTP_NOT_FOUND;
  }
}
