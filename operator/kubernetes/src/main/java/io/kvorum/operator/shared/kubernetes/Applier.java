package io.kvorum.operator.shared.kubernetes;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.fabric8.kubernetes.api.model.GenericKubernetesResource;
import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.ObjectMeta;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.fabric8.kubernetes.client.utils.Serialization;
import io.kvorum.operator.shared.objects.Digest;
import io.kvorum.operator.shared.objects.Names;
import io.kvorum.operator.shared.objects.SpecMetadata;
import io.kvorum.operator.shared.runtime.RefusedException;
import io.kvorum.operator.shared.status.EventReason;
import io.kvorum.operator.shared.status.Refusal;
import java.net.HttpURLConnection;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * Server-side apply of what is wanted, to objects that are not there or are ours. Something that was applied is applied again when what is wanted has changed.
 * Otherwise it is read when an informer has another version, or without an informer once a minute, and applied again only if somebody has changed or deleted it. One instance for each
 * cluster; not safe for several threads.
 */
public final class Applier {
  private static final Duration REPAIR = Duration.ofMinutes(1);
  private static final int ATTEMPTS_MAX = 5;

  private final KubernetesClient client;
  private final RefusalTracker refusals;
  private final Clock clock;
  private final Function<HasMetadata, Optional<String>> versions;
  private final Consumer<String> recreated;
  private final Map<String, Applied> applied = new HashMap<>();
  private boolean unwatched;

  /**
   * @param text the hash of what was wanted
   * @param metadata of the object that it was applied to
   * @param content the hash of what the API server made of it
   * @param checked when the object last had that content
   */
  private record Applied(String text, Instant at, ObjectMeta metadata, String content, Instant checked, String version) {}

  public Applier(KubernetesClient client, RefusalTracker refusals, Clock clock) {
    this(client, refusals, clock, _ -> Optional.empty(), _ -> {});
  }

  /**
   * @param versions see {@link Caches#version}
   * @param recreated gets the kind and name of each object that was deleted and has been created again
   */
  public Applier(KubernetesClient client, RefusalTracker refusals, Clock clock, Function<HasMetadata, Optional<String>> versions, Consumer<String> recreated) {
    this.versions = versions;
    this.recreated = recreated;
    this.client = client;
    this.refusals = refusals;
    this.clock = clock;
  }

  /**
   * Writes it when need be.
   *
   * @throws RefusedException when the name is somebody else's or the API server does not take it; noted already
   */
  public void apply(HasMetadata wanted) {
    unwatched |= wanted instanceof GenericKubernetesResource;
    String text = hash(wanted);
    Applied before = applied.get(RefusalTracker.name(wanted));
    Instant now = clock.instant();
    if (before != null && before.text.equals(text)) {
      if (versions.apply(wanted).map(version -> version.equals(before.version)).orElse(now.isBefore(before.checked.plus(REPAIR)))) {
        return;
      }
      HasMetadata found = found(wanted);
      if (found != null && content(found).equals(before.content)) {
        applied.put(RefusalTracker.name(wanted), new Applied(text, before.at, before.metadata, before.content, now, found.getMetadata().getResourceVersion()));
        return;
      }
    }
    if (before != null) {
      // If this write fails, a revert must be written too: that clears the refusal, or undoes a write whose response was lost.
      applied.put(RefusalTracker.name(wanted), new Applied("", before.at, before.metadata, before.content, before.checked, before.version));
    }
    HasMetadata written = writeRetrying(wanted, Optional.ofNullable(before).map(Applied::metadata));
    ObjectMeta about = written.getMetadata().edit().withManagedFields().build();
    applied.put(RefusalTracker.name(wanted), new Applied(text, now, about, content(written), now, about.getResourceVersion()));
    if (before != null && !Objects.equals(before.metadata.getUid(), written.getMetadata().getUid())) {
      recreated.accept(RefusalTracker.name(wanted));
    }
  }

  /** Whether it has applied another project's kind, for which there is no informer. */
  public boolean hasUnwatched() {
    return unwatched;
  }

  /** The object without what Kubernetes changes by itself. */
  private String content(HasMetadata object) {
    ObjectNode content = client.getKubernetesSerialization().convertValue(object, ObjectNode.class);
    content.remove("status");
    content.withObjectProperty("metadata").remove(List.of("resourceVersion", "managedFields"));
    return hash(content);
  }

  private static String hash(Object value) {
    return Digest.sha256(Serialization.asJson(value));
  }

  /** As {@link #apply}, also when it was applied a moment ago: somebody may have deleted it since. */
  public void applyNow(HasMetadata wanted) {
    forget(wanted);
    apply(wanted);
  }

  /** A conflict means that the object has changed or gone since it was read. */
  private HasMetadata writeRetrying(HasMetadata wanted, Optional<ObjectMeta> known) {
    for (int attempt = 1; ; attempt++) {
      try {
        return write(wanted, known);
      } catch (KubernetesClientException e) {
        if (attempt == ATTEMPTS_MAX || e.getCode() != HttpURLConnection.HTTP_CONFLICT) {
          throw e;
        }
      }
    }
  }

  /** @param known metadata of the object, when it is known to be ours */
  private HasMetadata write(HasMetadata wanted, Optional<ObjectMeta> known) {
    HasMetadata found = found(wanted);
    if (found == null) {
      if (!served(wanted)) {
        String why = "this Kubernetes cluster has no kind " + wanted.getKind() + " of " + wanted.getApiVersion();
        throw refusals.note(new Refusal(RefusalTracker.name(wanted), true, EventReason.OBJECT_REFUSED, why));
      }
      // Not by force: should somebody make one of this name right now, it stays his.
      return refusals.writing(wanted, true, () -> client.resource(wanted).fieldManager(Names.FIELD_MANAGER).serverSideApply());
    }
    Optional<ObjectMeta> ours = known.filter(one -> Objects.equals(one.getUid(), found.getMetadata().getUid()));
    if (ours.isEmpty() && Ownership.of(found, wanted) != Ownership.Owner.OURS) {
      throw refusals.taken(wanted, found);
    }
    HasMetadata precise = Serialization.clone(wanted);
    precise.getMetadata().setUid(found.getMetadata().getUid());
    precise.getMetadata().setResourceVersion(found.getMetadata().getResourceVersion());
    precise.getMetadata().getOwnerReferences().removeIf(owner -> OrphanDeletion.mayHaveRemoved(client, owner, found));
    HasMetadata written = refusals.writing(wanted, false, () -> client.resource(precise).fieldManager(Names.FIELD_MANAGER).forceConflicts().serverSideApply());
    SpecMetadata.leftovers(ours.orElse(found.getMetadata()), wanted.getMetadata(), written.getMetadata()).ifPresent(patch -> new Writes(client, refusals).merge(written, patch));
    return written;
  }

  /**
   * Deletes what has this name if it is ours; true when there is nothing of ours any more.
   *
   * @throws RefusedException when the API server does not let it be deleted; noted already
   */
  public boolean remove(HasMetadata former) {
    forget(former);
    HasMetadata found = found(former);
    boolean ours = found != null && Ownership.of(found, former) == Ownership.Owner.OURS;
    return refusals.writing(former, false, () -> !ours || Writes.deleted(client, found));
  }

  /**
   * For an object that another program writes on our order.
   *
   * @throws RefusedException when its name is somebody else's; noted already
   */
  public void requireFree(HasMetadata wanted) {
    HasMetadata found = refusals.writing(wanted, false, () -> client.resource(wanted).get());
    if (found != null && Ownership.of(found, wanted) != Ownership.Owner.OURS) {
      throw refusals.taken(wanted, found);
    }
  }

  private HasMetadata found(HasMetadata object) {
    return served(object) ? refusals.asking(object, false, () -> client.resource(object).get()) : null;
  }

  /** Kinds of others may not be installed. */
  private boolean served(HasMetadata object) {
    return !(object instanceof GenericKubernetesResource) || client.supports(object.getApiVersion(), object.getKind());
  }

  /** Whether this very text was applied, and this long ago. */
  public boolean isOlder(HasMetadata wanted, Duration age) {
    Applied before = applied.get(RefusalTracker.name(wanted));
    return before != null && before.text.equals(hash(wanted)) && clock.instant().isAfter(before.at.plus(age));
  }

  /** It is gone, or belongs to somebody else now. */
  private void forget(HasMetadata object) {
    applied.remove(RefusalTracker.name(object));
  }
}
