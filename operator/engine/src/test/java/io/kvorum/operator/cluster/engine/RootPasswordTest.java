package io.kvorum.operator.cluster.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.client.utils.Serialization;
import io.kvorum.operator.cluster.observe.Observation;
import io.kvorum.operator.crd.KvorumCluster;
import io.kvorum.operator.shared.grpc.StoreAdmin;
import io.kvorum.operator.shared.grpc.StoreAdmin.Endpoint;
import io.kvorum.operator.shared.grpc.StoreAdmin.StoreException;
import io.kvorum.operator.shared.grpc.StoreAdmin.StoreException.Reason;
import io.kvorum.operator.shared.status.PlannedEvent;
import io.kvorum.operator.shared.status.Refusal;
import io.kvorum.operator.shared.store.StoreState;
import io.kvorum.operator.shared.store.StoreState.MemberAnswer;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

class RootPasswordTest {
  private final List<String> done = new ArrayList<>();
  private Optional<String> unproven = Optional.of("new");
  private Optional<Reason> failure = Optional.empty();

  /** Fakes a cluster with one reachable member. Any unexpected call fails the test. */
  private final InvocationHandler world =
      (proxy, method, arguments) ->
          switch (method.getName()) {
            case "endpoints" -> List.of(new Endpoint("c-0", "https://c-0:2379"));
            case "unprovenRootPassword" -> unproven;
            case "rootPassword" -> "new";
            case "setRootPassword" -> {
              done.add("set " + arguments[1]);
              if (failure.isPresent()) {
                throw new StoreException(failure.get(), "no");
              }
              yield true;
            }
            case "rootPasswordTaken" -> note("taken " + arguments[0]);
            case "publish" -> note(((PlannedEvent) arguments[0]).reason().text());
            case "refused" -> note(((Refusal) arguments[0]).text());
            default -> throw new AssertionError(method.toString());
          };

  private final RootPassword password =
      new RootPassword(proxy(ClusterRuntime.class), proxy(StoreAdmin.class));

  private Object note(String what) {
    done.add(what);
    return null;
  }

  private List<String> follow(Optional<Boolean> enforced, String remembered) {
    KvorumCluster cluster =
        Serialization.unmarshal(
            "apiVersion: kvorum.io/v1alpha1\n"
                + "kind: KvorumCluster\n"
                + "metadata: {name: c}\n"
                + "spec: {version: 0.8.0, storage: {size: 1Gi}, auth: {enabled: true}}\n"
                + "status: {memory: {rootSecret: '"
                + remembered
                + "'}}\n",
            KvorumCluster.class);
    // The auth status is known only if a member has responded.
    MemberAnswer answer =
        new MemberAnswer(
            "c-0",
            Instant.EPOCH,
            1,
            1,
            1,
            1,
            1,
            1,
            1,
            1,
            1,
            1,
            false,
            true,
            "0.8.0",
            "3.6.0",
            "",
            Set.of(),
            List.of());
    StoreState store =
        new StoreState(
            enforced.isPresent() ? List.of(answer) : List.of(),
            Optional.empty(),
            List.of(),
            enforced);
    Observation seen =
        new Observation(
            Instant.EPOCH,
            cluster,
            List.of(),
            List.of(),
            List.of(),
            List.of(),
            List.of(),
            List.of(),
            null,
            store,
            null);
    password.follow(seen);
    return done;
  }

  @SuppressWarnings("unchecked")
  private <T> T proxy(Class<T> kind) {
    return (T) Proxy.newProxyInstance(kind.getClassLoader(), new Class<?>[] {kind}, world);
  }

  @Test
  void aChangedSecretReachesTheStore() {
    assertThat(follow(Optional.of(true), "c-root"))
        .containsExactly("set new", "RootPasswordSet", "taken new");
  }

  @Test
  void whereNobodyAnswersTheSecretsPasswordIsTriedAlsoIfTheStoreHadIt() {
    unproven = Optional.empty();
    assertThat(follow(Optional.empty(), "c-root")).startsWith("set new");
  }

  @Test
  void beforeAuthenticationIsSwitchedOnThereIsNoRoot() {
    assertThat(follow(Optional.of(false), "")).isEmpty();
    assertThat(follow(Optional.empty(), "")).isEmpty();
  }

  @Test
  void whoIsLockedOutIsToldTheWayIn() {
    failure = Optional.of(Reason.REFUSED);
    unproven = Optional.empty();
    assertThat(follow(Optional.empty(), "c-root").getLast())
        .startsWith("Secret c-root: ")
        .contains("clientAuth to Required");

    failure = Optional.empty();
    assertThat(follow(Optional.of(true), "c-root"))
        .as("once its certificate lets it in")
        .endsWith("set new", "RootPasswordSet", "taken new");
  }

  @Test
  void aStoreThatDoesNotAnswerSaysNothingAboutThePassword() {
    failure = Optional.of(Reason.UNAVAILABLE);
    assertThat(follow(Optional.empty(), "c-root")).containsExactly("set new");
  }
}
