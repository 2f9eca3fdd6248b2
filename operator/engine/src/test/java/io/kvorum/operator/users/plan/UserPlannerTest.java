package io.kvorum.operator.users.plan;

import static io.kvorum.operator.users.plan.UserWorld.READ_WRITE;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.fabric8.kubernetes.api.model.Secret;
import io.fabric8.kubernetes.api.model.SecretBuilder;
import io.kvorum.operator.crd.Api;
import io.kvorum.operator.shared.grpc.StoreAdmin.StoreException;
import io.kvorum.operator.shared.store.AuthChange;
import io.kvorum.operator.shared.store.Permission;
import io.kvorum.operator.shared.store.Permission.Access;
import io.kvorum.operator.users.identity.UserId;
import io.kvorum.operator.users.plan.Credentials.Login;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class UserPlannerTest {
  private static final String MTLS =
      "auth: {enabled: true}, tls: {client: {mode: Managed, clientAuth: Required}}";
  private static final String SHOP_MAY_USE =
      "auth: {enabled: true}, injection: {namespaces: [{name: shop, prefixes: [%s]}]}";

  private final UserWorld world = new UserWorld();

  private Login provisioned() throws StoreException {
    world.settle();
    assertThat(world.reason("Ready")).isEqualTo("Provisioned");
    assertThat(world.works(world.login())).isTrue();
    return world.login();
  }

  private Login rotated() throws StoreException {
    world.requestRotation();
    return provisioned();
  }

  private void after(Duration time) throws StoreException {
    world.now = world.now.plus(time);
    world.settle();
  }

  private List<AuthChange> onDeletion(Optional<Secret> left) throws StoreException {
    return DeletedUsers.plan(UserId.of(world.user), left.stream().toList(), world.facts());
  }

  @Test
  void aNewUserGetsItsPermissionsAndASecretToConnectWith() throws StoreException {
    world.edit("permissions: [{prefix: web/, access: Write}, {prefix: '', access: Read}]");
    Login login = provisioned();

    ByteString zero = ByteString.copyFrom(new byte[1]);
    assertThat(world.store.roles.get("kvorumuser::web:" + login.username()))
        .containsExactlyInAnyOrder(
            Permission.prefix("web/", Access.WRITE), new Permission(zero, zero, Access.READ));
    assertThat(login.username()).matches("web-[0-9a-f]{12}");
    assertThat(world.secret.orElseThrow().getData())
        .containsOnlyKeys("endpoints", "host", "port", "ca.crt", "username", "password");
    assertThat(world.value("endpoints")).isEqualTo("https://kv-client.db.svc:2379");
    assertThat(world.value("host") + ":" + world.value("port")).isEqualTo("kv-client.db.svc:2379");
    assertThat(world.events).containsExactly("CredentialsIssued");
  }

  @Test
  void noSecretIsWrittenBeforeItsCredentialsCanWork() throws StoreException {
    world.store.reachable = false;
    world.settle();

    assertThat(world.secret).isEmpty();
    assertThat(world.reason("Ready")).isEqualTo("ClusterUnavailable");
  }

  @Test
  void theOldCredentialsWorkForTheGracePeriodWithTheCurrentPermissions() throws StoreException {
    Login old = provisioned();
    Login next = rotated();
    world.edit("permissions: [{prefix: other/, access: Read}]");
    after(Duration.ofHours(24).minusSeconds(1));

    assertThat(next).isNotEqualTo(old);
    assertThat(world.works(old)).isTrue();
    assertThat(world.store.roles.values())
        .hasSize(2)
        .containsOnly(Set.of(Permission.prefix("other/", Access.READ)));
    assertThat(world.reason("Rotated")).isEqualTo("GracePeriod");

    after(Duration.ofSeconds(1));
    assertThat(world.store.users).containsOnlyKeys(next.username());
    assertThat(world.store.roles).hasSize(1);
    assertThat(world.reason("Rotated")).isEqualTo("Complete");
    assertThat(world.events)
        .containsExactly("CredentialsIssued", "CredentialsRotated", "CredentialsRetired");
  }

  @Test
  void aContainerThatCannotSeeTheNewSecretKeepsOnlyItsOwnCredentialsValid() throws StoreException {
    Login first = provisioned();
    world.consumers.add(new SecretConsumer("web-0", world.now, world.now.plusSeconds(5)));
    after(Duration.ofHours(1));
    Login second = rotated();
    after(Duration.ofHours(1));
    Login third = rotated();
    world.consumers.add(new SecretConsumer("web-1", world.now, world.now.plusSeconds(1)));
    after(Duration.ofDays(30));

    assertThat(world.store.users).containsOnlyKeys(first.username(), third.username());
    assertThat(world.works(second)).isFalse();
    assertThat(world.user.known().condition("Rotated").orElseThrow().message())
        .endsWith("restart them: web-0");
    assertThat(world.events).containsOnlyOnce("RotationBlocked");

    world.consumers.removeFirst();
    world.settle();
    assertThat(world.store.users).containsOnlyKeys(third.username());
  }

  @Test
  void aScheduleRotatesOnceHoweverManyMomentsWereMissed() throws StoreException {
    world.edit(READ_WRITE + "\nrotation: {schedule: '0 3 * * *', timeZone: Europe/Berlin}");
    Login first = provisioned();
    assertThat(world.user.known().nextRotationTime()).isEqualTo("2026-03-02T02:00:00Z");
    after(Duration.ofHours(14).minusSeconds(1));
    assertThat(world.login()).isEqualTo(first);

    after(Duration.ofDays(10));
    assertThat(world.user.known().previousUsernames()).containsExactly(first.username());
  }

  @Test
  void aWrongScheduleIsReportedAndTheCredentialsWork() throws StoreException {
    world.edit(READ_WRITE + "\nrotation: {schedule: monthly}");
    provisioned();

    assertThat(world.reason("Rotated")).isEqualTo("InvalidSchedule");
  }

  @Test
  void aRotationWaitsInsteadOfCuttingAGracePeriodShort() throws StoreException {
    Login first = provisioned();
    for (int i = 0; i <= Rotation.KEPT_MAX; i++) {
      rotated();
    }

    assertThat(world.works(first)).isTrue();
    assertThat(world.store.users).hasSize(Rotation.KEPT_MAX + 1);
    assertThat(world.reason("Rotated")).isEqualTo("RotationPending");
    Login waiting = world.login();
    after(Duration.ofDays(1));
    assertThat(world.user.known().previousUsernames()).containsExactly(waiting.username());
  }

  @Test
  void deletingTheSecretRevokesAllCredentialsAtOnce() throws StoreException {
    provisioned();
    Login old = rotated();
    world.secret = Optional.empty();

    Login next = provisioned();
    assertThat(world.store.users)
        .containsOnlyKeys(next.username())
        .doesNotContainKey(old.username());
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "username: apisix", "authentication: Certificate"})
  void noFieldOfADeletedSecretLogsIn(String kind) throws StoreException {
    world.cluster(MTLS);
    world.edit(READ_WRITE + "\n" + kind);
    Login previous = provisioned();
    String previousCertificate = world.value("tls.crt");
    Login current = rotated();
    String certificate = world.value("tls.crt");

    world.secret = Optional.empty();
    provisioned();

    assertThat(List.of(previous, current)).noneMatch(world::works);
    assertThat(List.of(previousCertificate, certificate))
        .map(text -> text.substring(0, text.indexOf(" by ")))
        .noneMatch(world.store.users::containsKey);
  }

  @Test
  void aFixedUsernameGetsANewPasswordInPlace() throws StoreException {
    world.edit(READ_WRITE + "\nusername: apisix");
    Login old = provisioned();

    assertThat(rotated().username()).isEqualTo("apisix");
    assertThat(world.works(old)).isFalse();
  }

  @Test
  void aCertificateNamesTheUserAndFollowsTheCa() throws StoreException {
    world.edit(READ_WRITE + "\nauthentication: Certificate");
    world.settle();
    assertThat(world.reason("Ready")).isEqualTo("CertificateUnavailable");
    assertThat(world.secret).isEmpty();

    world.cluster(MTLS);
    Login login = provisioned();
    world.trusted = "second CA";
    world.store.reachable = false;
    world.settle();
    assertThat(world.secret.orElseThrow().getData()).doesNotContainKey("password");
    assertThat(world.value("ca.crt")).isEqualTo("second CA");
    assertThat(world.value("tls.crt")).isEqualTo(login.username() + " by second CA");
  }

  @Test
  void theCertificateBesideAPasswordIsNoUsers() throws StoreException {
    world.cluster(MTLS);
    world.edit(READ_WRITE + "\nusername: web");
    provisioned();

    assertThat(world.value("tls.crt")).isEqualTo("kvorumuser:web by first CA");
  }

  @Test
  void aSecretKeepsItsCaWhileTheClusterHasNone() throws StoreException {
    provisioned();
    world.trusted = "";
    world.settle();

    assertThat(world.value("ca.crt")).isEqualTo("first CA");
  }

  @Test
  void driftIsRepairedAndCalledThat() throws StoreException {
    world.edit(READ_WRITE + "\nusername: web");
    Login login = provisioned();
    world.store.users.get("web").add("root");
    world.store.passwords.put("web", "by hand");
    assertThat(world.plan().repairs()).isTrue();
    assertThat(provisioned()).isEqualTo(login);

    world.store.removeRole(List.of(), "kvorumuser::web:web");
    assertThat(provisioned()).as("the password shows whose the user is").isEqualTo(login);

    world.edit("permissions: [{prefix: a, access: Read}]\nusername: web");
    assertThat(world.plan().repairs()).as("an edit is no drift").isFalse();
  }

  @Test
  void aUserMadeByHandIsLeftAlone() throws StoreException {
    world.store.addUser(List.of(), "legacy", "by hand");
    world.edit(READ_WRITE + "\nusername: legacy");
    world.settle();

    assertThat(world.reason("Ready")).isEqualTo("UsernameTaken");
    assertThat(world.events).containsExactly("UserNotReady");
    assertThat(world.store.passwords).containsEntry("legacy", "by hand");
    assertThat(world.store.roles).isEmpty();
    assertThat(world.secret).isEmpty();
    assertThat(onDeletion(Optional.empty())).isEmpty();
  }

  @Test
  void aUserOfAnotherKvorumUserIsLeftAlone() throws StoreException {
    world.store.addRole(List.of(), "kvorumuser::other:shared");
    world.edit(READ_WRITE + "\nusername: shared");
    world.settle();

    assertThat(world.reason("Ready")).isEqualTo("UsernameTaken");
    assertThat(world.store.users).isEmpty();
  }

  @Test
  void namesThatSomebodyWritesIntoTheSecretAreNotTakenOver() throws StoreException {
    for (String name : List.of("root", "admin", "web-000000000000")) {
      world.store.addUser(List.of(), name, "theirs");
      provisioned();
      world.editSecret(UserSecret.PREVIOUS, world.now + " " + name + " bWluZQ==\n");
      provisioned();
      world.editSecret("username", name);

      assertThat(provisioned().username()).isNotEqualTo(name);
      assertThat(world.store.passwords).containsEntry(name, "theirs");
      assertThat(world.store.users.get(name)).isEmpty();
    }
  }

  @Test
  void aForeignSecretAndTheSecretOfRootAreLeftAlone() throws StoreException {
    Secret foreign =
        new SecretBuilder().withNewMetadata().withName("kvorum-user-web").endMetadata().build();
    world.secret = Optional.of(foreign);
    world.settle();
    assertThat(world.reason("Ready")).isEqualTo("SecretTaken");
    assertThat(world.secret).containsSame(foreign);

    world.secret = Optional.empty();
    world.create("db", READ_WRITE + "\nsecretName: kv-root");
    world.settle();
    assertThat(world.reason("Ready")).isEqualTo("SecretTaken");
    assertThat(world.secret).isEmpty();
    assertThat(world.store.users).isEmpty();
  }

  @Test
  void anObjectThatIsCreatedAgainDoesNotInheritTheDeletedOnesCredentials() throws StoreException {
    provisioned();
    world.create("db", READ_WRITE);
    world.settle();

    assertThat(world.reason("Ready")).isEqualTo("WaitingForSecret");
    assertThat(world.store.users).isEmpty();
  }

  @Test
  void aRestoredObjectWaitsForItsSecretAndThenHasItsCredentials() throws StoreException {
    Login old = provisioned();
    Login current = rotated();
    Optional<Secret> saved = world.restoredSecret();
    world.secret = Optional.empty();
    world.restoreObject();
    after(UserPlanner.RESTORE_WAIT.minusSeconds(1));
    assertThat(world.reason("Ready")).isEqualTo("WaitingForSecret");
    assertThat(world.works(current)).isTrue();

    world.secret = saved;
    assertThat(provisioned()).as("the request is not answered twice").isEqualTo(current);
    assertThat(world.works(old)).isTrue();
    assertThat(UserSecret.controller(world.secret.orElseThrow()).orElseThrow().getUid())
        .isEqualTo(world.user.getMetadata().getUid());
  }

  @Test
  void aRestoredObjectWhoseSecretNeverComesGetsNewCredentials() throws StoreException {
    Login old = provisioned();
    world.secret = Optional.empty();
    world.restoreObject();
    after(UserPlanner.RESTORE_WAIT);

    assertThat(provisioned()).isNotEqualTo(old);
  }

  @Test
  void onlyASecretWithoutAnOwnerKeepsTheUserOfAMissingObject() throws StoreException {
    provisioned();

    assertThat(DeletedUsers.owners(world.facts().store().orElseThrow()))
        .containsExactly(new UserId("", "web"));
    assertThat(onDeletion(world.restoredSecret())).isEmpty();
    assertThat(onDeletion(world.secret)).hasSize(2);
    assertThat(onDeletion(Optional.empty()))
        .hasExactlyElementsOfTypes(AuthChange.RemoveUser.class, AuthChange.RemoveRole.class);
  }

  @Test
  void anotherNamespaceHasAccessOnlyWhileTheClusterListsIt() throws StoreException {
    world.create("shop", READ_WRITE);
    world.settle();
    assertThat(world.reason("Ready")).isEqualTo("ClusterNotFound");

    world.cluster(SHOP_MAY_USE.formatted("web"));
    Login login = provisioned();
    assertThat(world.store.roles).containsOnlyKeys("kvorumuser:shop:web:" + login.username());

    world.cluster(SHOP_MAY_USE.formatted("other/"));
    assertThat(onDeletion(world.restoredSecret())).as("a kept Secret does not help").hasSize(2);
    world.settle();
    assertThat(world.reason("Ready")).isEqualTo("PrefixNotAllowed");
    assertThat(world.store.users).isEmpty();

    world.cluster(SHOP_MAY_USE.formatted("web/"));
    assertThat(provisioned()).isEqualTo(login);
  }

  @Test
  void theTemplateIsFollowedAndLabelsOfOthersStay() throws StoreException {
    world.edit(
        READ_WRITE
            + "\nsecretTemplate: {labels: {a: b}, annotations: {c: d}, extraKeys: {pw: password}}");
    assertThat(provisioned().password()).isEqualTo(world.value("pw"));
    assertThat(world.secret.orElseThrow().getMetadata().getLabels()).containsEntry("a", "b");
    assertThat(world.secret.orElseThrow().getMetadata().getAnnotations()).containsEntry("c", "d");
    world.secret.orElseThrow().getMetadata().getLabels().put("theirs", "1");

    world.edit(
        READ_WRITE
            + "\nsecretTemplate: {labels: {kvorum.io/cluster: kv}, extraKeys: {password: host}}");
    world.settle();
    Secret secret = world.secret.orElseThrow();
    assertThat(world.reason("Ready")).isEqualTo("InvalidSecretTemplate");
    assertThat(world.works(world.login())).isTrue();
    assertThat(secret.getMetadata().getLabels())
        .containsKey("theirs")
        .doesNotContainKeys("a", "kvorum.io/cluster");
    assertThat(secret.getMetadata().getAnnotations()).doesNotContainKey("c");
    assertThat(secret.getData()).doesNotContainKey("pw");
  }

  @Test
  void aUserCanBePreparedBeforeAuthenticationIsEnabled() throws StoreException {
    world.store.enabled = false;
    world.settle();
    assertThat(world.reason("Ready")).isEqualTo("AuthDisabled");
    Login login = world.login();

    world.store.enabled = true;
    assertThat(provisioned()).isEqualTo(login);
  }

  @Test
  void theManualExplainsEveryReason() throws Exception {
    assertThat(Files.readString(Path.of("../../docs/operator/users.md")))
        .contains(
            Arrays.stream(UserStatus.Reason.values())
                .map(reason -> "`" + Api.word(reason) + "`")
                .toList());
  }
}
