package io.kvorum.discovery;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.server.base.Await;
import java.time.Duration;
import java.util.List;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;

/** The contract for {@link LeasedPut}, and what only the library has. */
class LibraryRegistrationIT extends RegistrationContract {
  private static final Duration LONG = Duration.ofMinutes(1);

  @Override
  Subject start(List<String> endpoints, String name, int ttlSeconds) {
    ServiceInstance instance = new ServiceInstance(key, ADDRESS, METADATA);
    return new Library(() ->
        LeasedPut.register(instance, Duration.ofSeconds(ttlSeconds), options(endpoints, name)));
  }

  /**
   * Follows the readiness as the Spring integration does, with one registration for each period.
   */
  private static final class Library implements Subject {
    private final Supplier<LeasedPut> register;
    private LeasedPut put;

    Library(Supplier<LeasedPut> register) {
      this.register = register;
      this.put = register.get();
    }

    @Override
    public void setReady(boolean ready) {
      put.close();
      if (ready) {
        put = register.get();
      }
    }

    @Override
    public void leave(boolean reachable) {
      put.close();
    }

    @Override
    public boolean held() {
      return put.held();
    }

    @Override
    public boolean drained() {
      return put.drained();
    }

    @Override
    public boolean reports(String text) {
      return put.trouble().orElse("").contains(text);
    }

    @Override
    public void close() {
      put.close();
    }
  }

  @Test
  void anApplicationDrainsAndRestoresItselfAndChangesItsEntryMeanwhile() throws Exception {
    permitAsInjected();
    StoreOptions options = options(List.of(proxy.url()), service);
    try (LeasedPut put =
        LeasedPut.register(new ServiceInstance(key, ADDRESS, METADATA), LONG, options)) {
      put.await(LONG);
      put.drain("deploying");
      assertThat(List.of(put.drained(), put.held())).containsExactly(true, false);
      String moved = new ServiceInstance(key, "127.0.0.1:9090", METADATA).toJson();
      put.set(moved);
      put.await(LONG);
      assertThat(pair(key)).isEmpty();
      assertThat(put.trouble()).isEmpty();
      put.restore();
      assertThat(List.of(put.drained(), put.held())).containsExactly(false, true);
      assertThat(value()).isEqualTo(moved);
    }
  }

  @Test
  void aKeyThatIsNoInstanceIsRepairedButCannotBeDrained() throws Exception {
    permitAsInjected();
    StoreOptions options = options(List.of(proxy.url()), service);
    try (LeasedPut put = LeasedPut.start(key, "mine", LONG, options)) {
      put.await(LONG);
      try (LeasedPut other = LeasedPut.start(key, "theirs", LONG, options)) {
        other.await(LONG);
        Await.until("the loss is reported", () -> !put.held() && put.trouble().isPresent());
      }
      put.await(LONG);
      assertThat(value()).isEqualTo("mine");
      assertThat(put.trouble()).isEmpty();
      assertThatThrownBy(() -> put.drain(""))
          .hasMessage(key + " is not the entry of a service instance");
    }
  }
}
