package io.kvorum.operator.injection.kubernetes.webhook;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.StatusBuilder;
import io.fabric8.kubernetes.api.model.admission.v1.AdmissionResponse;
import io.fabric8.kubernetes.api.model.admission.v1.AdmissionResponseBuilder;
import io.fabric8.kubernetes.api.model.admission.v1.AdmissionReviewBuilder;
import io.fabric8.kubernetes.api.model.apps.DaemonSet;
import io.fabric8.kubernetes.api.model.apps.Deployment;
import io.fabric8.kubernetes.api.model.apps.StatefulSet;
import io.fabric8.kubernetes.api.model.batch.v1.CronJob;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.kvorum.operator.injection.pod.Injection;
import io.kvorum.operator.injection.pod.InjectionContext;
import io.kvorum.operator.injection.pod.Outcome;
import io.kvorum.operator.injection.pod.RunningPods;
import io.kvorum.operator.injection.pod.TemplateCheck;
import io.kvorum.operator.shared.objects.Defaults;
import io.kvorum.operator.shared.objects.KubernetesJson;
import io.kvorum.operator.shared.status.Text;
import io.kvorum.operator.users.identity.Declaration;
import io.kvorum.operator.users.identity.Workload;
import java.io.IOException;
import java.net.HttpURLConnection;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.logging.Level;
import java.util.logging.Logger;

/** Answers an AdmissionReview (admission.k8s.io/v1) about a pod, or about the pod template of a workload. */
public final class Admission {
  private static final Logger LOG = Logger.getLogger(Admission.class.getName());

  /** Kubernetes cuts warnings at 256 characters, and all of them together at 4096. */
  private static final int WARNING = 256;

  private static final int WARNINGS = 12;
  private static final String VERSION = "admission.k8s.io/v1";
  private static final Map<String, Class<? extends HasMetadata>> WORKLOADS =
      Map.of("Deployment", Deployment.class, "StatefulSet", StatefulSet.class, "DaemonSet", DaemonSet.class, "CronJob", CronJob.class);

  private final InjectionContext facts;
  private final Defaults defaults;
  private final FailurePolicy policy;
  private final RefusalEvents refusals;

  /** What happens to a pod that cannot get its agent. */
  public enum FailurePolicy {
    /** It is refused unless {@link RunningPods} lets it start without one. */
    IGNORE,
    /** It is refused. */
    FAIL
  }

  /** @param facts may fail */
  public Admission(InjectionContext facts, Defaults defaults, FailurePolicy policy, RefusalEvents refusals) {
    this.refusals = refusals;
    this.policy = policy;
    this.facts = facts;
    this.defaults = defaults;
  }

  /**
   * Answers one review.
   *
   * @throws IllegalArgumentException for what is no review of a pod or a workload
   */
  public byte[] answer(byte[] review) {
    ObjectMapper json = KubernetesJson.mapper();
    try {
      JsonNode request = json.readTree(review).path("request");
      String uid = request.path("uid").asText();
      if (uid.isEmpty() || !request.path("object").isObject()) {
        throw new IllegalArgumentException("the request is not an AdmissionReview of " + VERSION + " with a request");
      }
      Class<? extends HasMetadata> kind = WORKLOADS.get(request.at("/object/kind").asText());
      AdmissionResponse response = (kind == null ? ofPod(request, json) : ofWorkload(request, kind, json)).withUid(uid).build();
      if (!response.getAllowed() && !request.path("dryRun").asBoolean()) {
        noteRefusal(request, kind == null, response.getStatus().getMessage(), json);
      }
      return json.writeValueAsBytes(new AdmissionReviewBuilder().withApiVersion(VERSION).withKind("AdmissionReview").withResponse(response).build());
    } catch (IOException e) {
      throw new IllegalArgumentException("the request is not an AdmissionReview: " + e.getMessage(), e);
    }
  }

  private void noteRefusal(JsonNode request, boolean ofPod, String why, ObjectMapper json) throws JsonProcessingException {
    String namespace = request.path("namespace").asText();
    JsonNode object = request.get("object");
    JsonNode template = object.at(object.at("/spec/jobTemplate").isObject() ? "/spec/jobTemplate/spec/template" : "/spec/template");
    Pod pod = json.treeToValue(ofPod ? object : template, Pod.class);
    String workload = ofPod ? Workload.of(pod, namespace).name() : object.at("/metadata/name").asText();
    Declaration.of(pod.getMetadata(), namespace).ifPresent(asked -> refusals.add(asked, namespace + "/" + workload + " was refused, because " + why));
  }

  private Outcome decide(Pod pod, String namespace) {
    try {
      return Injection.decide(pod, namespace, facts, defaults);
    } catch (KubernetesClientException e) {
      LOG.log(Level.WARNING, "a pod in namespace {0} gets no agent, because its KvorumCluster could not be read: {1}", new Object[] {namespace, e.getMessage()});
      return new Outcome.Refused(List.of("its KvorumCluster could not be read"));
    }
  }

  private AdmissionResponseBuilder ofPod(JsonNode request, ObjectMapper json) throws JsonProcessingException {
    Pod pod = json.treeToValue(request.get("object"), Pod.class);
    if (pod.getMetadata() == null || pod.getSpec() == null) {
      throw new IllegalArgumentException("the AdmissionReview contains no Pod");
    }
    String namespace = request.path("namespace").asText();
    AdmissionResponseBuilder response = new AdmissionResponseBuilder().withAllowed(true);
    switch (decide(pod, namespace)) {
      case Outcome.Present() -> {
        // Nothing changes.
      }
      case Outcome.Patched(List<Outcome.Operation> patch, List<String> warnings) ->
          response.withPatchType("JSONPatch").withPatch(Base64.getEncoder().encodeToString(json.writeValueAsBytes(patch))).withWarnings(warnings(warnings));
      case Outcome.Refused(List<String> reasons) when policy == FailurePolicy.FAIL || !startsWithoutAgent(pod, namespace) ->
          refuse(response, "the pod cannot get its kvorum-agent: ", reasons);
      case Outcome.Refused(List<String> reasons) -> response.withWarnings(warnings(reasons.stream().map(reason -> "no kvorum-agent: " + reason).toList()));
    }
    return response;
  }

  private boolean startsWithoutAgent(Pod pod, String namespace) {
    try {
      return RunningPods.admitWithoutAgent(pod, namespace, facts);
    } catch (KubernetesClientException e) {
      LOG.log(Level.WARNING, "a pod in namespace {0} is refused, because it gets no agent and the pods that it may replace could not be read: {1}", new Object[] {namespace, e.getMessage()});
      return false;
    }
  }

  private AdmissionResponseBuilder ofWorkload(JsonNode request, Class<? extends HasMetadata> kind, ObjectMapper json) throws JsonProcessingException {
    HasMetadata workload = json.treeToValue(request.get("object"), kind);
    Optional<HasMetadata> stored = request.path("oldObject").isObject() ? Optional.of(json.treeToValue(request.get("oldObject"), kind)) : Optional.empty();
    AdmissionResponseBuilder response = new AdmissionResponseBuilder().withAllowed(true);
    try {
      TemplateCheck check = TemplateCheck.of(workload, stored, facts, defaults);
      return check.allowed()
          ? response.withWarnings(warnings(check.messages()))
          : refuse(response, "the change would stop working pods, and new pods can get no kvorum-agent until you correct this: ", check.messages());
    } catch (KubernetesClientException e) {
      LOG.log(Level.WARNING, "cannot check the pod template of a workload in namespace {0}: {1}", new Object[] {request.path("namespace").asText(), e.getMessage()});
      return response.withWarnings("cannot check whether new pods get their kvorum-agent; see the log of the operator");
    }
  }

  private static AdmissionResponseBuilder refuse(AdmissionResponseBuilder response, String what, List<String> reasons) {
    return response.withAllowed(false).withStatus(new StatusBuilder().withCode(HttpURLConnection.HTTP_FORBIDDEN).withMessage(what + String.join("; ", warnings(reasons))).build());
  }

  private static List<String> warnings(List<String> texts) {
    return texts.stream().limit(WARNINGS).map(text -> Text.bytes(Text.shown(text), WARNING)).toList();
  }
}
