package io.kvorum.server.runtime;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("integration")
class SimultaneousForceTest {
  @TempDir Path temp;
  private final Map<String, String> peers =
      Map.of("a", LoneMember.freeUrl(), "b", LoneMember.freeUrl());
  private final List<Server> running = new CopyOnWriteArrayList<>();

  private Server start(String name, String... flags) throws Exception {
    String cluster = "a=" + peers.get("a") + ",b=" + peers.get("b");
    Server server =
        Server.start(
            MemberFlags.config(
                name, temp.resolve(name), LoneMember.freeUrl(), peers.get(name), cluster, flags));
    running.add(server);
    return server;
  }

  private Server force(String name) throws Exception {
    return start(name, "--force-new-cluster", "--force-new-cluster-token=word");
  }

  @BeforeEach
  void formAClusterAndStopIt() throws Exception {
    CompletableFuture.allOf(start("a").serving(), start("b").serving()).get();
    stop();
  }

  @AfterEach
  void stop() {
    running.forEach(Server::close);
    running.clear();
  }

  @Test
  void atMostOneOfTwoSimultaneousStartsFoundsACluster() throws Exception {
    try (var threads = Executors.newFixedThreadPool(2)) {
      List<Future<Server>> starts = threads.invokeAll(List.of(() -> force("a"), () -> force("b")));
      assertThat(starts)
          .filteredOn(start -> start.state() == Future.State.FAILED)
          .isNotEmpty()
          .allSatisfy(start ->
              assertThat(start.exceptionNow())
                  .hasMessageContaining("would found a second cluster"));
    }
  }

  @Test
  void theLaterOfTwoStartsIsRefusedAndCanBeRepeatedAlone() throws Exception {
    force("a").serving().get();
    assertThatThrownBy(() -> force("b")).hasMessageContaining("would found a second cluster");
    stop();
    force("b").serving().get();
  }
}
