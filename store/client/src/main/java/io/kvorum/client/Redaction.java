package io.kvorum.client;

import java.net.URI;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Removes secrets from what a user typed, before a message repeats it. The rules go by position and
 * never search for a secret's value, because a short password would also match ordinary words.
 */
public final class Redaction {
  /** What is shown in place of a secret. */
  public static final String MASK = "***";

  /** The refusal of a list of endpoints for which {@link #hasCredentials} is true. */
  public static final String NO_CREDENTIALS = "an endpoint must not contain a user or a password";

  private static final Pattern SECRET_NAME =
      Pattern.compile("(?i).*(password|jwt[-_]token|header|^-*token)");
  private static final Pattern AUTH_TOKEN_NAME = Pattern.compile("(?i).*auth[-_]token");
  private static final Pattern USER_NAME = Pattern.compile("(?i).*user");
  private static final Pattern FLAG_NAME =
      Pattern.compile("-*(?:[a-z0-9-]*?(?:password|token)(?!-)|[a-z0-9_-]*)");
  private static final Pattern USER_INFO =
      Pattern.compile("(?<=://)[^/@\\s\",]++@(?:[^/@\\s\",]*+@)*+");
  private static final Pattern MEMBER_NAME_OR_SOCKET =
      Pattern.compile("(?:^|,)(?:[^,=:]*=)?(?:\\s*unixs?:[^,]*)?");

  private Redaction() {}

  /** Masks the user, the password and the query of a URL, which may be malformed. */
  public static String url(String text) {
    return text.replaceFirst("(?s)^([A-Za-z0-9]+://)?.*@", "$1" + MASK + "@")
        .replaceFirst("(?s)\\?.+", "?" + MASK);
  }

  /**
   * Parses a URL that needs no user and no query. The errors of the JDK and of other libraries
   * would repeat a password or a token in those parts.
   *
   * @throws IllegalArgumentException if it has such a part, or is malformed
   */
  public static URI plainUri(String setting, String url) {
    if (url.contains("@") || url.contains("?")) {
      throw new IllegalArgumentException(setting + " must be a URL without a user or a query");
    }
    return URI.create(url);
  }

  /** Masks the users and passwords of the well-formed URLs in any text. */
  public static String urlsIn(String text) {
    return text.indexOf('@') < 0 ? text : USER_INFO.matcher(text).replaceAll(MASK + "@");
  }

  /**
   * Whether a comma-separated list of endpoints, or of NAME=URL, has a user or a password. Ask this
   * before splitting the list, because a password may contain a comma.
   */
  public static boolean hasCredentials(String endpoints) {
    return MEMBER_NAME_OR_SOCKET.matcher(endpoints).replaceAll("").contains("@");
  }

  /** Returns the value of a flag or a variable as it may be shown. */
  public static String value(String name, String value) {
    if (value.isEmpty()) {
      return value;
    }
    if (SECRET_NAME.matcher(name).matches()) {
      return MASK;
    }
    if (AUTH_TOKEN_NAME.matcher(name).matches() && !value.matches("simple|jwt")) {
      // Its name invites a token, and its options a shared secret in place of a file.
      return value.startsWith("jwt,") ? "jwt," + MASK : MASK;
    }
    if (USER_NAME.matcher(name).matches()) {
      return value.replaceFirst("(?s):.*", ":" + MASK);
    }
    return value.contains(":") && hasCredentials(value) ? url(value) : value;
  }

  /** Returns the name in a misspelt flag, without a value that is attached in any way. */
  public static String flagName(String argument) {
    Matcher name = FLAG_NAME.matcher(argument);
    return name.lookingAt() ? name.group() : "";
  }

  /** Returns a command line as it may be shown. */
  public static List<String> arguments(List<String> arguments) {
    List<String> shown = new ArrayList<>();
    String flag = "";
    for (String argument : arguments) {
      int equals = argument.indexOf('=');
      if (argument.startsWith("-") && equals > 0 && !SECRET_NAME.matcher(flag).matches()) {
        String name = argument.substring(0, equals);
        shown.add(name + "=" + value(name, argument.substring(equals + 1)));
      } else {
        shown.add(value(flag, argument));
      }
      flag = argument.startsWith("-") && equals < 0 ? argument : "";
    }
    return shown;
  }

  /**
   * Returns an argument that the command does not expect, as it may be shown. Beside a flag that
   * takes a secret, it is often a part of that secret.
   */
  public static String stray(String argument, List<String> arguments) {
    boolean besideSecret =
        arguments.stream()
            .filter(other -> other.startsWith("-"))
            .map(Redaction::flagName)
            .anyMatch(name ->
                SECRET_NAME.matcher(name).matches()
                    || AUTH_TOKEN_NAME.matcher(name).matches()
                    || USER_NAME.matcher(name).matches());
    return besideSecret ? MASK : value("", argument);
  }

  /**
   * Returns the message of a command line parser without secrets.
   *
   * @param message has each argument that it repeats in single quotes
   * @param unmatched the arguments that the parser could not place
   */
  public static String usageError(String message, List<String> arguments, List<String> unmatched) {
    if (!unmatched.isEmpty()) {
      String first = unmatched.get(0);
      if (first.startsWith("-")) {
        // What follows an unknown option may be its value.
        String name = flagName(first);
        boolean whole = first.equals(name) || first.startsWith(name + "=");
        return "Unknown option: '" + name + (whole ? "" : MASK) + "'";
      }
      return "Unmatched argument: '" + stray(first, arguments) + "'";
    }
    String shown = message;
    List<String> masked = arguments(arguments);
    for (int i = 0; i < arguments.size(); i++) {
      String given = arguments.get(i);
      if (!given.equals(masked.get(i))) {
        shown = shown.replace("'" + given + "'", "'" + masked.get(i) + "'");
        if (given.startsWith("-")) {
          shown =
              shown.replace("'" + afterEquals(given) + "'", "'" + afterEquals(masked.get(i)) + "'");
        }
      }
    }
    return shown;
  }

  private static String afterEquals(String argument) {
    return argument.substring(argument.indexOf('=') + 1);
  }

  /**
   * Returns a problem of the YAML parser without the alias, tag or time, which an unquoted secret
   * can look like.
   */
  public static String yamlProblem(String problem) {
    return problem.replaceFirst(
        "(?is)\\b(undefined alias|tag handle|tag|anchor|timestamp)\\b.+", "$1");
  }
}
