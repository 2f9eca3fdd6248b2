package io.kvorum.server.audit;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Status;
import io.kvorum.client.EtcdError;
import io.kvorum.server.base.MemoryErrors;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class MethodKindTest {
  private static final Pattern DECLARATION =
      Pattern.compile("(?m)^\\s*(package|service|rpc)\\s+([\\w.]+)");

  private static List<String> declaredMethods() throws IOException {
    List<String> methods = new ArrayList<>();
    try (Stream<Path> files = Files.walk(Path.of("../protocol/src/main/proto"))) {
      for (Path file : files.filter(path -> path.toString().endsWith(".proto")).toList()) {
        String protoPackage = "";
        String service = "";
        for (Matcher found = DECLARATION.matcher(Files.readString(file)); found.find(); ) {
          switch (found.group(1)) {
            case "package" -> protoPackage = found.group(2);
            case "service" -> service = found.group(2);
            default -> methods.add(protoPackage + "." + service + "/" + found.group(2));
          }
        }
      }
    }
    return methods;
  }

  @Test
  void everyMethodForClientsIsClassified() throws IOException {
    List<String> methods = declaredMethods();
    assertThat(methods).contains("etcdserverpb.KV/Put", "kvorum.v1.Standby/Promote");
    assertThat(methods)
        .filteredOn(method -> !method.contains("internal.Peer") && MethodKind.of(method).isEmpty())
        .as("add these to MethodKind, and what they change to RequestDetails")
        .isEmpty();
  }

  @Test
  void anErrorIsARefusalOnlyIfTheRequestCannotHaveTakenEffect() {
    assertThat(
            Stream.of(
                EtcdError.TIMED_OUT.status(),
                EtcdError.SERVER_STOPPED.status(),
                EtcdError.DEADLINE_EXCEEDED.status(),
                Status.UNKNOWN.withDescription(EtcdError.TIMED_OUT_LEADER_FAILURE.text()),
                Status.UNKNOWN.withDescription("context canceled"),
                Status.INTERNAL))
        .allMatch(status -> Outcome.of(status) == Outcome.UNKNOWN);
    assertThat(
            Stream.of(
                EtcdError.NO_LEADER.status(),
                EtcdError.TOO_MANY_REQUESTS.status(),
                Status.UNKNOWN.withDescription(EtcdError.PERMISSION_DENIED.text()),
                Status.UNKNOWN.withDescription("election: not leader"),
                MemoryErrors.tooLarge(1)))
        .allMatch(status -> Outcome.of(status) == Outcome.REFUSED);
    assertThat(Outcome.of(MemoryErrors.afterWrite(7))).isEqualTo(Outcome.OK);
  }
}
