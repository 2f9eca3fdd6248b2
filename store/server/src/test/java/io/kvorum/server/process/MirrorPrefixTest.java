package io.kvorum.server.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.server.runtime.LoneMember;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class MirrorPrefixTest {
  @Test
  void aMirrorDoesNotContinueFromThePositionOfAnotherPrefix(@TempDir Path temp) throws Exception {
    try (LoneMember from = new LoneMember(temp.resolve("from"), "--initial-cluster-token=from");
        LoneMember to = new LoneMember(temp.resolve("to"))) {
      run(from, "put", "a/1", "x").output();
      run(from, "put", "b/1", "y").output();
      mirror(from, to, "a/", "first").output();

      assertThat(mirror(from, to, "b/", "first").error(1)).contains("another --prefix");
      assertThat(mirror(from, to, "", "first").error(1)).contains("another --prefix");

      mirror(from, to, "a/", "first").output();
      mirror(from, to, "b/", "second").output();
      assertThat(run(to, "get", "b/1").output()).isEqualTo("b/1\ny\n");
    }
  }

  @Test
  void aMirrorFailsIfTheDestinationWasChanged(@TempDir Path temp) throws Exception {
    try (LoneMember from = new LoneMember(temp.resolve("from"), "--initial-cluster-token=from");
        LoneMember to = new LoneMember(temp.resolve("to"))) {
      run(from, "put", "a/1", "x").output();
      mirror(from, to, "a/", "position").output();
      for (String damage : new String[] {"del a/1", "put a/1 y", "put a/2 x"}) {
        run(to, damage.split(" ")).output();
        assertThat(mirror(from, to, "a/", "position").error(1)).contains("differs", "key a/");
        run(to, "undo", "a/", "--prefix", "--from-endpoints=" + from.url, "--apply").output();
        mirror(from, to, "a/", "position").output();
      }
    }
  }

  private static CommandRun mirror(LoneMember from, LoneMember to, String prefix, String key) {
    return run(
        from,
        "mirror",
        "--destination=" + to.url,
        "--until-caught-up",
        "--prefix=" + prefix,
        "--position-key=" + key);
  }

  private static CommandRun run(LoneMember member, String... arguments) {
    return CommandRun.of(Map.of("ETCDCTL_ENDPOINTS", member.url), arguments);
  }
}
