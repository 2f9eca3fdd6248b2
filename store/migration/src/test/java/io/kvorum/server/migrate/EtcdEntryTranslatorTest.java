package io.kvorum.server.migrate;

import static io.kvorum.server.migrate.EtcdWalWriter.message;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.kvorum.protocol.authpb.Permission;
import io.kvorum.protocol.authpb.Role;
import io.kvorum.protocol.authpb.User;
import io.kvorum.protocol.internal.LogRequest;
import io.kvorum.protocol.internal.MachineState;
import io.kvorum.protocol.internal.StoredAuth;
import io.kvorum.server.apply.RequestKind;
import io.kvorum.server.auth.AuthState;
import io.kvorum.server.lease.Lessor;
import java.io.IOException;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * The requests are encoded by etcd's field numbers. e2e/compatibility/mixed compares their effects
 * with etcd.
 */
final class EtcdEntryTranslatorTest {
  private static final ByteString APP = message(100, message(1, 4711, 2, "app", 3, 9));

  private final AuthState auth = new AuthState();
  private final Lessor leases = new Lessor(() -> 0);

  @BeforeEach
  void letAppWriteOneKey() {
    ByteString app = ByteString.copyFromUtf8("app");
    Permission write =
        Permission.newBuilder().setPermType(Permission.Type.WRITE).setKey(app).build();
    StoredAuth users =
        StoredAuth.newBuilder()
            .setEnabled(true)
            .setRevision(9)
            .addUsers(User.newBuilder().setName(app).addRoles("app"))
            .addRoles(Role.newBuilder().setName(app).addKeyPermission(write))
            .build();
    auth.restore(MachineState.newBuilder().setAuth(users.toByteString()).build());
  }

  private LogRequest translate(ByteString data, boolean strictTransactions) throws IOException {
    var rules = new EtcdEntryTranslator.Rules(1, 2, strictTransactions);
    var entry = new EtcdWal.Entry(3, 8, false, data);
    return LogRequest.parseFrom(
        new EtcdEntryTranslator(rules, auth, leases).translate(entry).data());
  }

  private LogRequest translate(ByteString data) throws IOException {
    return translate(data, false);
  }

  @Test
  void aPutKeepsItsUserAndLosesItsIds() throws IOException {
    ByteString put = message(4, message(1, "app"));
    assertThat(translate(message(1, 4711).concat(APP).concat(put)))
        .isEqualTo(LogRequest.parseFrom(message(100, message(2, "app", 3, 9)).concat(put)));
  }

  @Test
  void whatEtcdDoesNotCheckWhenItAppliesNeedsNoUser() throws IOException {
    assertThat(auth.refusal(RequestKind.COMPACTION, translate(message(7, message(1, 5))), leases))
        .isNull();
    assertThat(auth.refusal(RequestKind.LEASE_REVOKE, translate(message(9, message(1, 5))), leases))
        .isNull();
    assertThat(auth.refusal(RequestKind.ALARM, translate(message(10, message(1, 1))), leases))
        .isNull();
    LogRequest grant = translate(message(8, message(1, 1, 2, 5)));
    assertThat(auth.refusal(RequestKind.LEASE_GRANT, grant, leases)).isNull();
    assertThat(grant.getLeaseGrant().getTTL()).as("the minimum TTL").isEqualTo(2);
  }

  @Test
  void requestsWithoutAnEffectBecomeEmpty() throws IOException {
    for (int field : new int[] {3, 1012, 1300, 1302, 9900}) {
      assertThat(translate(APP.concat(message(field, message(1, "x")))).getSerializedSize())
          .isZero();
    }
    assertThat(translate(message(1, 5, 2, "PUT", 3, "/0/version", 4, "3.5.0")).getSerializedSize())
        .isZero();
  }

  @Test
  void etcd35AnnouncesAMemberThroughV2() throws IOException {
    String attributes = "{\"name\":\"m1\",\"clientURLs\":[\"http://a:1\"]}";
    assertThat(translate(message(1, 5, 2, "PUT", 3, "/0/members/ff/attributes", 4, attributes)))
        .isEqualTo(
            LogRequest.parseFrom(
                message(1301, message(1, 255, 2, message(1, "m1", 2, "http://a:1")))));
  }

  @Test
  void anUnknownRequestIsRefused() {
    for (int field : new int[] {12, 2001}) {
      assertThatThrownBy(() -> translate(APP.concat(message(field, ByteString.EMPTY))))
          .hasMessage(
              "entry 8 of the WAL is a request of an unknown version of etcd, with the fields ["
                  + field
                  + "]");
    }
  }

  @Test
  void aPasswordThatEtcdHashesWhenItAppliesIsRefused() {
    assertThatThrownBy(() -> translate(message(1100, message(1, "u", 2, "secret"))))
        .hasMessageContaining("format of etcd 3.4")
        .hasMessageNotContaining("secret");
  }

  @Test
  void aTransactionIsRefusedOnlyIfPatchReleasesDisagreeAboutIt() throws IOException {
    ByteString forbidden = message(2, message(2, message(1, "other")));
    ByteString nested = APP.concat(message(6, message(2, message(4, forbidden))));
    ByteString readsOldValue =
        APP.concat(message(6, message(2, message(2, message(1, "app", 4, 1)))));
    for (ByteString disputed : new ByteString[] {nested, readsOldValue}) {
      assertThatThrownBy(() -> translate(disputed))
          .hasMessageContaining("only some patch releases");
      assertThat(translate(disputed, true).hasTxn()).isTrue();
    }
    assertThat(auth.refusal(RequestKind.TXN, translate(APP.concat(message(6, forbidden))), leases))
        .isNotNull();
  }
}
