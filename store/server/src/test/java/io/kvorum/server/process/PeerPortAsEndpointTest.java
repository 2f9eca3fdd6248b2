package io.kvorum.server.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.server.runtime.LoneMember;
import io.kvorum.server.runtime.MemberFlags;
import io.kvorum.server.runtime.Server;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class PeerPortAsEndpointTest {
  @Test
  void aClientOfThePeerPortIsToldToUseAClientUrl(@TempDir Path data) throws Exception {
    String peerUrl = LoneMember.freeUrl();
    var config = MemberFlags.config("m0", data, LoneMember.freeUrl(), peerUrl, "m0=" + peerUrl);
    try (Server _ = Server.start(config, Optional.empty())) {
      CommandRun get = CommandRun.of(Map.of("ETCDCTL_ENDPOINTS", peerUrl), "get", "a");

      assertThat(get.error(1)).contains("peer port; use a client URL");
    }
  }
}
