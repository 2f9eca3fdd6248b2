package io.kvorum.operator.plugin;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.databind.node.TextNode;
import io.kvorum.operator.cluster.member.MemberPod;
import io.kvorum.operator.shared.keys.ClusterKeys;
import java.util.Comparator;
import java.util.Locale;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;

/**
 * Takes credentials out of the objects and logs of a support bundle.
 *
 * <p>Where users can write anything, every value is removed: environment variables, HTTP headers,
 * annotations of other tools, and commands of other people's containers. All other text is searched
 * for the usual forms of credentials. Not thread-safe.
 */
final class Redactor {
  static final String REDACTED = "REDACTED";

  /** Our containers, whose arguments the operator or the chart wrote. */
  static final Set<String> OWN_CONTAINERS =
      Set.of(MemberPod.CONTAINER, MemberPod.RESTORE_CONTAINER, "operator");

  /** The end of the name of an option or variable that holds a credential. */
  private static final String SENSITIVE =
      "(?:password|passwd|passphrase|secret|token|credentials?|authorization"
          + "|(?:api|access|account|private|secret|encryption)[-_.]?key(?:[-_.]?id)?)";

  private static final Pattern SENSITIVE_NAME = Pattern.compile("(?i)" + SENSITIVE + "$");
  private static final Pattern SENSITIVE_FLAG =
      Pattern.compile("(?i)-[-\\w.]*" + SENSITIVE + "|--user");
  private static final Pattern ASSIGNMENT =
      Pattern.compile(
          "(?i)("
              + SENSITIVE
              + "\\\\?[\"']?(?:=|:[ \\t]*)|--[-\\w.]{0,64}"
              + SENSITIVE
              + "[ \\t]+|--user[="
              + " ][^\\s:]{1,256}:)(?:\\\\\"[^\"]*+\"|\"(?:[^\"\\\\]|\\\\.)*+\"|'[^']*+'|(?:bearer"
              + " |basic )?[^\\s\"']++)");

  /** Passwords in URLs often have an unescaped slash. An image digest after "@" is not a host. */
  private static final Pattern URL_USER =
      Pattern.compile("(://)(?:[^\\s/\":]{0,256}:[^\\s\",]{1,1024}|[^\\s/\"]{1,1024})@(?!sha256:)");

  private static final Pattern URL_QUERY =
      Pattern.compile("(://[^\\s?\"']{1,2048}+\\?)[^\\s\"'\\\\]++");
  private static final Pattern BEARER = Pattern.compile("(?i)(bearer )[-\\w.~+/=]{8,}");
  private static final Pattern PRIVATE_KEY =
      Pattern.compile("(?s)-----BEGIN [A-Z ]*PRIVATE KEY-----.*?(?:-----END [A-Z ]*-----|\\z)");
  private static final Pattern KNOWN_ANNOTATION =
      Pattern.compile("(?:[-a-z0-9.]+\\.)?(?:kvorum\\.io|kubernetes\\.io|k8s\\.io)/.*");
  private static final int LITERAL_CHARS_MIN = 6;
  private static final int LITERALS_MAX = 256;

  /** Values of variables with sensitive names, longest first. A log may repeat them. */
  private final Set<String> literals =
      new TreeSet<>(
          Comparator.comparingInt(String::length)
              .reversed()
              .thenComparing(Comparator.naturalOrder()));

  /** Notes the credentials in an object's variables, so that {@link #text} removes them too. */
  void learn(JsonNode node) {
    String value = node.path("value").asText();
    if (value.length() >= LITERAL_CHARS_MIN
        && literals.size() < LITERALS_MAX
        && SENSITIVE_NAME.matcher(node.path("name").asText()).find()) {
      literals.add(value);
    }
    node.forEach(this::learn);
  }

  /** A copy of an object without credentials. */
  JsonNode object(JsonNode object) {
    return copy("", object, true);
  }

  /** The text without credentials. */
  String text(String text) {
    String clean = PRIVATE_KEY.matcher(text).replaceAll(REDACTED);
    for (String literal : literals) {
      clean = clean.replace(literal, REDACTED);
    }
    for (Pattern pattern : new Pattern[] {URL_QUERY, ASSIGNMENT, BEARER}) {
      clean = pattern.matcher(clean).replaceAll("$1" + REDACTED);
    }
    return URL_USER.matcher(clean).replaceAll("$1" + REDACTED + "@");
  }

  /**
   * Copies a value without its credentials.
   *
   * @param field the name of the field that holds the value or its list
   * @param own false within a container that is not Kvorum's
   */
  private JsonNode copy(String field, JsonNode node, boolean own) {
    if (node instanceof ObjectNode object) {
      return copyObject(field, object, own);
    }
    if (node instanceof ArrayNode array) {
      ArrayNode copy = array.arrayNode();
      boolean afterFlag = false;
      for (JsonNode item : array) {
        copy.add(afterFlag ? TextNode.valueOf(REDACTED) : copy(field, item, own));
        afterFlag = SENSITIVE_FLAG.matcher(item.asText()).matches();
      }
      return copy;
    }
    if (!node.isTextual()) {
      return node;
    }
    boolean foreignCommand = !own && (field.equals("args") || field.equals("command"));
    // The status has the name of root's Secret in rootSecret.
    boolean sensitive = SENSITIVE_NAME.matcher(field).find() && !field.equals("rootSecret");
    return TextNode.valueOf(foreignCommand || sensitive ? REDACTED : text(node.asText()));
  }

  private ObjectNode copyObject(String field, ObjectNode object, boolean own) {
    String kind = field.toLowerCase(Locale.ROOT);
    boolean ours =
        kind.endsWith("containers") ? OWN_CONTAINERS.contains(object.path("name").asText()) : own;
    ObjectNode copy = object.objectNode();
    object
        .properties()
        .forEach(property -> {
          String name = property.getKey();
          boolean freeText =
              (kind.endsWith("annotations") && !isKnownAnnotation(name))
                  || ((kind.endsWith("env") || kind.equals("httpheaders")) && name.equals("value"));
          if (freeText) {
            copy.put(name, REDACTED);
          } else if (!name.equals("managedFields")) {
            copy.set(name, copy(name, property.getValue(), ours));
          }
        });
    return copy;
  }

  private static boolean isKnownAnnotation(String name) {
    return KNOWN_ANNOTATION.matcher(name).matches()
        && !name.contains("last-applied")
        && !name.equals(ClusterKeys.SERVED_REVISION.name())
        && !name.endsWith("change-cause");
  }
}
