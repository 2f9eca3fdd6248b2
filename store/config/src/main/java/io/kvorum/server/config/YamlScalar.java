package io.kvorum.server.config;

import java.math.BigDecimal;
import java.math.BigInteger;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import org.snakeyaml.engine.v2.nodes.Node;
import org.snakeyaml.engine.v2.nodes.ScalarNode;
import org.snakeyaml.engine.v2.nodes.Tag;

/** Reads a YAML scalar as text, a boolean or a whole number, by the rules of etcd's parser. */
final class YamlScalar {
  private static final Set<String> NULL = Set.of("", "~", "null", "Null", "NULL");
  private static final Pattern TRUE = Pattern.compile("[yY]|[yY]es|YES|[tT]rue|TRUE|[oO]n|ON");
  private static final Pattern FALSE = Pattern.compile("[nN]o?|NO|[fF]alse|FALSE|[oO]ff|OFF");
  private static final Pattern FLOAT =
      Pattern.compile("[-+]?(\\.[0-9]+|[0-9]+(\\.[0-9]*)?)([eE][-+]?[0-9]+)?");

  /** YAML 1.1 has numbers such as 5:00. etcd refuses them, but every release has accepted them. */
  private static final Pattern BASE_60 = Pattern.compile("[1-9][0-9]*(:[0-5]?[0-9])+");

  private static final int NUMBER_CHARS_MAX = 100;

  private YamlScalar() {}

  static boolean isNull(Node node) {
    return node instanceof ScalarNode scalar
        && (scalar.getTag().equals(Tag.NULL)
            || (scalar.getTag().equals(YamlDocument.PLAIN) && NULL.contains(scalar.getValue())));
  }

  /** Returns the text as it was written, even if it looks like a number or a date. */
  static String text(ScalarNode scalar) throws ConfigException {
    if (!scalar.getTag().equals(Tag.BINARY)) {
      return isNull(scalar) ? "" : scalar.getValue();
    }
    try {
      byte[] bytes = Base64.getDecoder().decode(scalar.getValue().replaceAll("\\s", ""));
      return new String(bytes, StandardCharsets.UTF_8);
    } catch (IllegalArgumentException malformed) {
      throw new ConfigException(
          "error converting YAML to JSON: yaml: !!binary value contains invalid base64 data");
    }
  }

  /** Returns "true" or "false" if the scalar is a boolean. */
  static Optional<String> bool(ScalarNode scalar) {
    if (!Set.of(YamlDocument.PLAIN, Tag.BOOL).contains(scalar.getTag())) {
      return Optional.empty();
    }
    if (TRUE.matcher(scalar.getValue()).matches()) {
      return Optional.of("true");
    }
    return FALSE.matcher(scalar.getValue()).matches() ? Optional.of("false") : Optional.empty();
  }

  /** Returns the decimal digits of a whole number, which may be written as 0x10 or as 1.5e+09. */
  static Optional<String> integer(ScalarNode scalar) {
    String digits = scalar.getValue().replace("_", "");
    if (!Set.of(YamlDocument.PLAIN, Tag.INT, Tag.FLOAT).contains(scalar.getTag())
        || digits.length() > NUMBER_CHARS_MAX) {
      return Optional.empty();
    }
    if (BASE_60.matcher(digits).matches()) {
      BigInteger sum = BigInteger.ZERO;
      for (String part : digits.split(":", -1)) {
        sum = sum.multiply(BigInteger.valueOf(60)).add(new BigInteger(part));
      }
      return Optional.of(sum.toString());
    }
    try {
      return Optional.of(GoSyntax.integer(digits).toString());
    } catch (IllegalArgumentException noInteger) {
      double number = FLOAT.matcher(digits).matches() ? Double.parseDouble(digits) : Double.NaN;
      return Double.isFinite(number) && number == Math.rint(number)
          ? Optional.of(BigDecimal.valueOf(number).toBigInteger().toString())
          : Optional.empty();
    }
  }
}
