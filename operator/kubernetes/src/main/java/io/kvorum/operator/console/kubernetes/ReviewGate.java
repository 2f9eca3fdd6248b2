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
import io.kvorum.operator.api.Api;
import io.kvorum.operator.console.Caller;
import io.kvorum.operator.console.ConsoleException;
import io.kvorum.operator.console.Gate;
import io.kvorum.operator.console.Right;
import io.kvorum.operator.desired.ServerOptions;
import io.kvorum.operator.workload.Declaration.ClusterRef;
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
 * Asks the API server who a caller is (TokenReview) and what it may do (SubjectAccessReview). Its
 * answers count for ten seconds, so a right that is taken away is gone soon after. Any thread.
 */
public final class ReviewGate implements Gate {
  private static final Logger LOG = Logger.getLogger(ReviewGate.class.getName());
  private static final Duration KNOWN = Duration.ofSeconds(10);
  private static final int TOKENS = 1_000;
  private static final int ANSWERS = 20_000;
  private static final String EVERYWHERE = "";
  private static final String ANY = "";

  private final KubernetesClient client;

  /** By the hash of their token: the token itself is kept by nobody. */
  private final Cache<String, Optional<Caller>> callers =
      Caffeine.newBuilder().expireAfterWrite(KNOWN).maximumSize(TOKENS).build();

  private final Cache<Question, Boolean> answers =
      Caffeine.newBuilder().expireAfterWrite(KNOWN).maximumSize(ANSWERS).build();

  /** Something that somebody may do or not. */
  private record Question(Caller caller, String verb, Kind kind, String namespace, String name) {}

  /** Something that the API server has; the subresource is empty for the object itself. */
  private record Kind(String group, String resource, String subresource) {}

  private static final Kind CLUSTERS = new Kind(Api.GROUP, "kvorumclusters", "");
  private static final Kind KEYS = new Kind(Api.GROUP, "kvorumclusters", "keys");
  private static final Kind OPERATIONS = new Kind(Api.GROUP, "kvorumoperations", "");
  private static final Kind BACKUPS = new Kind(Api.GROUP, "kvorumbackups", "");
  private static final Kind SCHEDULES = new Kind(Api.GROUP, "kvorumbackupschedules", "");
  private static final Kind EVENTS = new Kind("", "events", "");

  /** Asks this API server. */
  public ReviewGate(KubernetesClient client) {
    this.client = client;
  }

  @Override
  public Optional<Caller> identify(String token) {
    return callers.get(ServerOptions.sha256(token), hash -> review(token));
  }

  private Optional<Caller> review(String token) {
    TokenReview asked = new TokenReviewBuilder().withNewSpec().withToken(token).endSpec().build();
    TokenReview answer = asked(() -> client.tokenReviews().create(asked));
    if (answer.getStatus() == null || !Boolean.TRUE.equals(answer.getStatus().getAuthenticated())) {
      return Optional.empty();
    }
    UserInfo user = answer.getStatus().getUser();
    return Optional.of(
        new Caller(
            user.getUsername(),
            Objects.requireNonNullElse(user.getUid(), ""),
            Objects.requireNonNullElse(user.getGroups(), List.of()),
            Objects.requireNonNullElse(user.getExtra(), Map.of())));
  }

  @Override
  public boolean may(Caller caller, Right right, ClusterRef cluster) {
    String namespace = cluster.namespace();
    return switch (right) {
      // Whoever may list them is given them whole by the API server, too.
      case SEE ->
          may(new Question(caller, "list", CLUSTERS, EVERYWHERE, ANY))
              || may(new Question(caller, "list", CLUSTERS, namespace, ANY))
              || may(new Question(caller, "get", CLUSTERS, namespace, cluster.name()));
      case EVENTS -> may(new Question(caller, "list", EVENTS, namespace, ANY));
      case BACKUPS -> may(new Question(caller, "list", BACKUPS, namespace, ANY));
      case SCHEDULES -> may(new Question(caller, "list", SCHEDULES, namespace, ANY));
      case KEYS -> may(new Question(caller, "get", KEYS, namespace, cluster.name()));
      case OPERATE -> may(new Question(caller, "create", OPERATIONS, namespace, ANY));
      case BACK_UP -> may(new Question(caller, "create", BACKUPS, namespace, ANY));
    };
  }

  private boolean may(Question question) {
    return answers.get(question, this::review);
  }

  private boolean review(Question question) {
    SubjectAccessReview asked =
        new SubjectAccessReviewBuilder()
            .withNewSpec()
            .withUser(question.caller().name())
            .withUid(question.caller().uid())
            .withGroups(question.caller().groups())
            .withExtra(question.caller().extra())
            .withNewResourceAttributes()
            .withVerb(question.verb())
            .withGroup(question.kind().group())
            .withResource(question.kind().resource())
            .withSubresource(question.kind().subresource())
            .withNamespace(question.namespace())
            .withName(question.name())
            .endResourceAttributes()
            .endSpec()
            .build();
    SubjectAccessReview answer =
        asked(() -> client.authorization().v1().subjectAccessReview().create(asked));
    return answer.getStatus() != null && Boolean.TRUE.equals(answer.getStatus().getAllowed());
  }

  private static <T> T asked(Supplier<T> call) {
    try {
      return call.get();
    } catch (KubernetesClientException e) {
      LOG.log(
          Level.WARNING,
          "the API server did not review a caller of the console: {0}",
          e.getMessage());
      throw new ConsoleException(
          HttpURLConnection.HTTP_UNAVAILABLE,
          "the API server did not tell the operator who you are and what you may; try again");
    }
  }
}
