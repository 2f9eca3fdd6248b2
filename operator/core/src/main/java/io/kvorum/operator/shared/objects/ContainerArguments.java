package io.kvorum.operator.shared.objects;

import java.util.List;

/** Escapes the arguments and environment values of containers. */
public final class ContainerArguments {
  private ContainerArguments() {}

  /**
   * Escapes dollar signs. Kubernetes would otherwise expand {@code $(NAME)} to a variable, which
   * may hold a secret, and {@code $$} to one dollar sign.
   */
  public static String literal(String text) {
    return text.replace("$", "$$");
  }

  /** Escapes each text. */
  public static List<String> literal(List<String> texts) {
    return texts.stream().map(ContainerArguments::literal).toList();
  }
}
