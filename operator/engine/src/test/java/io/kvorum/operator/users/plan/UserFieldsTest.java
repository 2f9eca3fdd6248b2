package io.kvorum.operator.users.plan;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.fabric8.kubernetes.api.model.Secret;
import io.kvorum.operator.crd.KvorumUserSpec;
import io.kvorum.operator.fields.FieldChange;
import io.kvorum.operator.fields.FieldChanges;
import io.kvorum.operator.model.Specs;
import io.kvorum.operator.shared.store.Permission;
import io.kvorum.operator.users.identity.UserId;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Edits every field of a KvorumUser whose application keeps writing with its first password. */
class UserFieldsTest {
  private static final int WRITES_MAX = 6;

  static List<FieldChange> changes() throws IOException {
    return FieldChanges.accepted("KvorumUser");
  }

  @ParameterizedTest
  @MethodSource("changes")
  void theApplicationCanWriteAfterEachStepOfTheChangeAndOfItsRevert(FieldChange change)
      throws Exception {
    for (int writes = 0; writes <= WRITES_MAX; writes++) {
      UserWorld world = new UserWorld();
      edit(world, change.before());
      world.settle();
      Credentials.Login login = world.login();
      world.secret.orElseThrow().getMetadata().getLabels().put("other", "stays");

      edit(world, change.after());
      world.pass(writes);
      assertCanWrite(world, login);
      for (JsonNode spec : List.of(change.before(), change.after())) {
        edit(world, spec);
        for (int step = 0; step < WRITES_MAX; step++) {
          world.pass(1);
          assertCanWrite(world, login);
        }
        world.settle();
        assertCanWrite(world, login);
        assertSecretFollowsSpec(world);
      }
    }
  }

  private static void edit(UserWorld world, JsonNode spec) {
    world.now = world.now.plusSeconds(60);
    world.user.setSpec(Specs.of(spec, KvorumUserSpec.class));
    world.user.getMetadata().setGeneration(world.user.getMetadata().getGeneration() + 1);
  }

  private static void assertCanWrite(UserWorld world, Credentials.Login login) {
    assertThat(world.works(login)).isTrue();
    assertThat(world.store.roles.get(UserId.of(world.user).account(login.username()).role()))
        .anyMatch(permission ->
            permission.access() != Permission.Access.READ
                && "web/a/key".startsWith(permission.key().toStringUtf8()));
  }

  private static void assertSecretFollowsSpec(UserWorld world) {
    var template = world.user.getSpec().secretTemplate();
    Secret secret = world.secret.orElseThrow();
    assertThat(secret.getMetadata().getLabels()).containsEntry("other", "stays");
    assertThat(secret.getMetadata().getLabels().get("a")).isEqualTo(template.labels().get("a"));
    assertThat(secret.getMetadata().getAnnotations().get("a"))
        .isEqualTo(template.annotations().get("a"));
    assertThat(secret.getData().containsKey("a")).isEqualTo(template.extraKeys().containsKey("a"));
  }
}
