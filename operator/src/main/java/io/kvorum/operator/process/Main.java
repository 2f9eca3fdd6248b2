package io.kvorum.operator.process;

import io.kvorum.client.x509.LenientTls;
import io.kvorum.operator.shared.runtime.OperatorVersion;
import io.quarkus.runtime.Quarkus;
import io.quarkus.runtime.annotations.QuarkusMain;
import java.security.Security;
import java.util.List;

/** The operator on Kubernetes. */
@QuarkusMain
public final class Main {
  private static final String POSITIVE = "networkaddress.cache.ttl";
  private static final String NEGATIVE = "networkaddress.cache.negative.ttl";
  private static final String SECOND = "1";
  private static final String HELP =
      """
      Usage: kvorum-operator [check URL | --version | --help]

      Without arguments, it runs the operator against the API server of its pod or of KUBECONFIG.
      Its settings are environment variables, which the Helm chart sets.
      With check, it exits with 0 if the URL of an operator's health check responds with 200.
      """;

  private Main() {}

  /** {@code check URL} asks an operator whether it is well and ends; without arguments it is one. */
  public static void main(String... args) {
    if (args.length == 2 && args[0].equals("check")) {
      System.exit(Check.run(args[1], System.out) ? 0 : 1);
    }
    if (args.length == 1 && args[0].equals("--version")) {
      System.out.println("kvorum-operator " + OperatorVersion.read());
      System.exit(0);
    }
    if (args.length > 0 && List.of("--help", "-h", "help").contains(args[0])) {
      System.out.print(HELP);
      System.exit(0);
    }
    // A pod that was made anew has another address, and one that is being made has none yet: neither may be remembered for Java's half minute.
    Security.setProperty(POSITIVE, SECOND);
    Security.setProperty(NEGATIVE, SECOND);
    System.setProperty(POSITIVE, SECOND);
    LenientTls.install();
    Quarkus.run(args);
  }
}
