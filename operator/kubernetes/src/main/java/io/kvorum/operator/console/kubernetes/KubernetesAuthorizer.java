package io.kvorum.operator.console.kubernetes;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import io.fabric8.kubernetes.api.model.authentication.TokenReview;
import io.fabric8.kubernetes.api.model.authentication.TokenReviewBuilder;
import io.fabric8.kubernetes.api.model.authentication.UserInfo;
import io.fabric8.kubernetes.api.model.authorization.v1.SubjectAccessReview;
import io.fabric8.kubernetes.api.model.authorization.v1.SubjectAccessReviewBuilder;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.kvorum.operator.console.Authorizer;
import io.kvorum.operator.console.Caller;
import io.kvorum.operator.console.ConsoleException;
import io.kvorum.operator.console.ConsolePermission;
import io.kvorum.operator.crd.Api;
import io.kvorum.operator.shared.objects.ClusterRef;
import io.kvorum.operator.shared.objects.Digest;
import java.net.HttpURLConnection;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.logging.Level;
import java.util.logging.Logger;

/**
 * Authenticates callers with TokenReviews and authorizes them with SubjectAccessReviews. Results
 * are cached for ten seconds, which bounds how long a revoked permission lasts. Thread-safe.
 */
public final class KubernetesAuthorizer implements Authorizer {
  private static final Logger LOG = Logger.getLogger(KubernetesAuthorizer.class.getName());
  private static final Duration CACHE_TTL = Duration.ofSeconds(10);
  private static final int TOKENS_MAX = 1_000;
  private static final int DECISIONS_MAX = 20_000;
  private static final String ALL_NAMESPACES = "";
  private static final String ANY = "";

  private final KubernetesClient client;

  /** The key is the token's hash, so that tokens are not kept in memory. */
  private final Cache<String, Optional<Caller>> callers =
      Caffeine.newBuilder().expireAfterWrite(CACHE_TTL).maximumSize(TOKENS_MAX).build();

  private final Cache<AccessQuery, Boolean> decisions =
      Caffeine.newBuilder().expireAfterWrite(CACHE_TTL).maximumSize(DECISIONS_MAX).build();

  /** The attributes of one SubjectAccessReview. */
  private record AccessQuery(
      Caller caller, String verb, Resource kind, String namespace, String name) {}

  /** An API resource. The subresource is empty for the object itself. */
  private record Resource(String group, String resource, String subresource) {}

  private static final Resource CLUSTERS = new Resource(Api.GROUP, "kvorumclusters", "");
  private static final Resource KEYS = new Resource(Api.GROUP, "kvorumclusters", "keys");
  private static final Resource LOGIN = new Resource(Api.GROUP, "kvorumclusters", "login");
  private static final Resource ALARMS = new Resource(Api.GROUP, "kvorumclusters", "alarms");
  private static final Resource OPERATIONS = new Resource(Api.GROUP, "kvorumoperations", "");
  private static final Resource BACKUPS = new Resource(Api.GROUP, "kvorumbackups", "");
  private static final Resource SCHEDULES = new Resource(Api.GROUP, "kvorumbackupschedules", "");
  private static final Resource EVENTS = new Resource("", "events", "");

  public KubernetesAuthorizer(KubernetesClient client) {
    this.client = client;
  }

  @Override
  public Optional<Caller> authenticate(String token) {
    return callers.get(Digest.sha256(token), hash -> review(token));
  }

  private Optional<Caller> review(String token) {
    TokenReview request = new TokenReviewBuilder().withNewSpec().withToken(token).endSpec().build();
    TokenReview response = send(() -> client.tokenReviews().create(request));
    if (response.getStatus() == null
        || !Boolean.TRUE.equals(response.getStatus().getAuthenticated())) {
      return Optional.empty();
    }
    UserInfo user = response.getStatus().getUser();
    return Optional.of(
        new Caller(
            user.getUsername(),
            Objects.requireNonNullElse(user.getUid(), ""),
            Objects.requireNonNullElse(user.getGroups(), List.of()),
            Objects.requireNonNullElse(user.getExtra(), Map.of())));
  }

  @Override
  public boolean may(Caller caller, ConsolePermission permission, ClusterRef cluster) {
    String namespace = cluster.namespace();
    return switch (permission) {
      // The verb list also returns whole objects, so it implies viewing.
      case VIEW ->
          may(new AccessQuery(caller, "list", CLUSTERS, ALL_NAMESPACES, ANY))
              || may(new AccessQuery(caller, "list", CLUSTERS, namespace, ANY))
              || may(new AccessQuery(caller, "get", CLUSTERS, namespace, cluster.name()));
      case EVENTS -> may(new AccessQuery(caller, "list", EVENTS, namespace, ANY));
      case BACKUPS -> may(new AccessQuery(caller, "list", BACKUPS, namespace, ANY));
      case SCHEDULES -> may(new AccessQuery(caller, "list", SCHEDULES, namespace, ANY));
      case KEYS -> may(new AccessQuery(caller, "get", KEYS, namespace, cluster.name()));
      case LOG_IN -> may(new AccessQuery(caller, "create", LOGIN, namespace, cluster.name()));
      case EDIT -> may(new AccessQuery(caller, "update", KEYS, namespace, cluster.name()));
      case DISARM -> may(new AccessQuery(caller, "delete", ALARMS, namespace, cluster.name()));
      case OPERATE -> may(new AccessQuery(caller, "create", OPERATIONS, namespace, ANY));
      case BACK_UP -> may(new AccessQuery(caller, "create", BACKUPS, namespace, ANY));
    };
  }

  private boolean may(AccessQuery query) {
    return decisions.get(query, this::review);
  }

  private boolean review(AccessQuery query) {
    SubjectAccessReview request =
        new SubjectAccessReviewBuilder()
            .withNewSpec()
            .withUser(query.caller().name())
            .withUid(query.caller().uid())
            .withGroups(query.caller().groups())
            .withExtra(query.caller().extra())
            .withNewResourceAttributes()
            .withVerb(query.verb())
            .withGroup(query.kind().group())
            .withResource(query.kind().resource())
            .withSubresource(query.kind().subresource())
            .withNamespace(query.namespace())
            .withName(query.name())
            .endResourceAttributes()
            .endSpec()
            .build();
    SubjectAccessReview response =
        send(() -> client.authorization().v1().subjectAccessReview().create(request));
    return response.getStatus() != null && Boolean.TRUE.equals(response.getStatus().getAllowed());
  }

  private static <T> T send(Supplier<T> call) {
    try {
      return call.get();
    } catch (KubernetesClientException e) {
      LOG.log(
          Level.WARNING,
          "the API server did not review a caller of the console: {0}",
          e.getMessage());
      throw new ConsoleException(
          HttpURLConnection.HTTP_UNAVAILABLE,
          "the operator could not check your token and permissions with the API server; try again");
    }
  }
}
