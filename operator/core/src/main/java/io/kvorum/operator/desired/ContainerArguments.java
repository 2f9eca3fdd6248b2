package io.kvorum.operator.desired;

import java.util.List;

/** Arguments and variables of containers. */
public final class ContainerArguments {
  private ContainerArguments() {}

  /**
   * As the process gets it: Kubernetes replaces {@code $(NAME)} by the variable of that name, which
   * may hold a secret, and {@code $$} by a dollar.
   */
  public static String literal(String text) {
    return text.replace("$", "$$");
  }

  /** All of them so. */
  static List<String> literal(List<String> texts) {
    return texts.stream().map(ContainerArguments::literal).toList();
  }
}
