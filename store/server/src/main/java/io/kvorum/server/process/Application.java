package io.kvorum.server.process;

import io.kvorum.server.config.CurrentConfig;
import io.quarkus.runtime.QuarkusApplication;
import jakarta.inject.Inject;
import java.util.List;
import java.util.Optional;

/** What the container runs once the command line is known to be good. */
public final class Application implements QuarkusApplication {
  private final ServerProcess process;

  @Inject
  public Application(ServerProcess process) {
    this.process = process;
  }

  @Override
  public int run(String... args) throws Exception {
    Optional<CurrentConfig> config = ConfigSource.open(List.of(args));
    return config.isPresent() ? process.run(config.get()) : 1;
  }
}
