package io.kvorum.junit;

import java.util.List;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.ParameterContext;
import org.junit.jupiter.api.extension.ParameterResolver;

/**
 * Starts a real, empty Kvorum member for JUnit tests, and removes it and its data afterwards.
 *
 * <p>In a static field, or with {@code @ExtendWith} on the class, all tests of the class share one
 * member. In an instance field, or with {@code @ExtendWith} on a method, each test gets its own.
 * Test and lifecycle methods can declare a parameter of the type {@link KvorumMember}.
 *
 * <p>The executable is the JUnit configuration parameter or system property {@code
 * kvorum.executable}, else the environment variable {@code KVORUM_EXECUTABLE}, else {@code kvorum}
 * on the {@code PATH}.
 */
public final class KvorumExtension
    implements BeforeAllCallback,
        BeforeEachCallback,
        AfterEachCallback,
        AfterAllCallback,
        ParameterResolver {
  private final List<String> flags;
  private KvorumMember member;

  /** The ID of the class or test that started the member. Nested classes and tests share it. */
  private String owner;

  /** Creates an extension whose member has the default flags. */
  public KvorumExtension() {
    this(List.of());
  }

  private KvorumExtension(List<String> flags) {
    this.flags = flags;
  }

  /** Creates an extension whose member has more flags, such as {@code --max-txn-ops=512}. */
  public static KvorumExtension withFlags(String... flags) {
    return new KvorumExtension(List.of(flags));
  }

  /**
   * Returns the member.
   *
   * @throws IllegalStateException if JUnit has not started this extension
   */
  public synchronized KvorumMember member() {
    if (member == null) {
      throw new IllegalStateException(
          "the Kvorum member is not running: annotate the field with @RegisterExtension, and use"
              + " it in a test or lifecycle method");
    }
    return member;
  }

  /** Returns the client URL of the member, {@code http://127.0.0.1:PORT}. */
  public String endpoint() {
    return member().endpoint();
  }

  @Override
  public void beforeAll(ExtensionContext context) throws Exception {
    startFor(context);
  }

  @Override
  public void beforeEach(ExtensionContext context) throws Exception {
    startFor(context);
  }

  @Override
  public void afterEach(ExtensionContext context) throws Exception {
    removeFor(context);
  }

  @Override
  public void afterAll(ExtensionContext context) throws Exception {
    removeFor(context);
  }

  @Override
  public boolean supportsParameter(ParameterContext parameter, ExtensionContext context) {
    return parameter.getParameter().getType() == KvorumMember.class;
  }

  @Override
  public KvorumMember resolveParameter(ParameterContext parameter, ExtensionContext context) {
    return member();
  }

  private synchronized void startFor(ExtensionContext context) throws Exception {
    if (member == null) {
      String executable =
          context
              .getConfigurationParameter("kvorum.executable")
              .orElse(System.getenv().getOrDefault("KVORUM_EXECUTABLE", "kvorum"));
      member = KvorumMember.launch(executable, flags);
      owner = context.getUniqueId();
    }
  }

  private synchronized void removeFor(ExtensionContext context) throws Exception {
    if (member != null && owner.equals(context.getUniqueId())) {
      KvorumMember finished = member;
      member = null;
      finished.remove();
    }
  }
}
