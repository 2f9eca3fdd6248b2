package example;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.grpc.ManagedChannel;
import io.kvorum.client.Address;
import io.kvorum.client.Tls;
import io.kvorum.junit.KvorumExtension;
import io.kvorum.junit.KvorumMember;
import io.kvorum.protocol.etcdserverpb.KVGrpc;
import io.kvorum.protocol.etcdserverpb.PutRequest;
import io.kvorum.protocol.etcdserverpb.RangeRequest;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.extension.ExtensionContext;

/** Tests the JUnit extension beyond its example. run.py copies this file into that project. */
class ExtensionTest {
  private static final ByteString KEY = ByteString.copyFromUtf8("key");

  @AfterAll
  static void noMemberIsLeft() {
    assertEquals(0, ProcessHandle.current().children().count());
  }

  @Test
  @ExtendWith(KvorumExtension.class)
  void aKilledMemberRestartsWithItsData(KvorumMember member) throws Exception {
    ManagedChannel channel = Address.parse(member.endpoint(), false).connect(Tls.DEFAULT).build();
    try {
      var kv = KVGrpc.newBlockingStub(channel).withWaitForReady();
      kv.put(PutRequest.newBuilder().setKey(KEY).build());
      long before = ProcessHandle.current().children().findFirst().orElseThrow().pid();
      member.kill();
      member.start();
      assertNotEquals(before, ProcessHandle.current().children().findFirst().orElseThrow().pid());
      RangeRequest range = RangeRequest.newBuilder().setKey(KEY).build();
      assertEquals(1, kv.withDeadlineAfter(150, TimeUnit.SECONDS).range(range).getCount());
      // toString loads the descriptors, which need more of the protobuf runtime than a call does.
      assertEquals("key: \"key\"\n", range.toString());
      member.stop();
      assertFalse(ProcessHandle.current().children().findAny().isPresent());
    } finally {
      channel.shutdownNow();
    }
  }

  @Test
  void aMissingExecutableNamesTheSetting() {
    String message = failureOf(new KvorumExtension(), "no-such-kvorum");
    assertTrue(message.contains("kvorum.executable"), message);
  }

  @Test
  void aMemberThatExitsShowsItsLog() {
    String executable = System.getenv("KVORUM_EXECUTABLE");
    String message = failureOf(KvorumExtension.withFlags("--no-such-flag"), executable);
    assertTrue(message.contains("exited") && message.contains("no-such-flag"), message);
  }

  private static String failureOf(KvorumExtension extension, String executable) {
    Class<?>[] type = {ExtensionContext.class};
    Object context =
        Proxy.newProxyInstance(
            type[0].getClassLoader(), type, (self, method, arguments) -> Optional.of(executable));
    return assertThrows(IOException.class, () -> extension.beforeAll((ExtensionContext) context))
        .getMessage();
  }
}
