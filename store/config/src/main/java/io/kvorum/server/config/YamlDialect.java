package io.kvorum.server.config;

import java.util.regex.Pattern;
import org.yaml.snakeyaml.DumperOptions.ScalarStyle;
import org.yaml.snakeyaml.LoaderOptions;
import org.yaml.snakeyaml.error.YAMLException;
import org.yaml.snakeyaml.reader.StreamReader;
import org.yaml.snakeyaml.scanner.Scanner;
import org.yaml.snakeyaml.scanner.ScannerImpl;
import org.yaml.snakeyaml.tokens.ScalarToken;
import org.yaml.snakeyaml.tokens.Token;

/**
 * Rewrites what SnakeYAML refuses, although YAML, JSON or etcd's parser allows it: tabs around keys
 * and values, and a backslash before a tab, a slash or a single quote. Line numbers and values stay
 * the same.
 *
 * <p>A copy of the text without those characters is scanned to find out where the values are.
 */
final class YamlDialect {
  private static final Pattern ESCAPE = Pattern.compile("\\\\(.)");
  private static final int TOKENS_MAX = 4 * YamlDocument.VALUES_MAX;

  private final int[] written;
  private final int[] scanned;
  private final StringBuilder result = new StringBuilder();
  private int position;
  private boolean inIndentation = true;

  private YamlDialect(String written, String scanned) {
    this.written = written.codePoints().toArray();
    this.scanned = scanned.codePoints().toArray();
  }

  static String normalize(String text) {
    String copy =
        ESCAPE
            .matcher(text)
            .replaceAll(e -> "'/\t".contains(e.group(1)) ? "x$1" : "$0")
            .replace('\t', ' ');
    return copy.equals(text) ? text : new YamlDialect(text, copy).rewrite(copy);
  }

  private String rewrite(String copy) {
    Scanner scanner = new ScannerImpl(new StreamReader(copy), new LoaderOptions());
    int flowDepth = 0;
    try {
      for (int count = 0; count < TOKENS_MAX && scanner.checkToken(); count++) {
        Token token = scanner.getToken();
        separation(token.getStartMark().getIndex(), flowDepth > 0);
        switch (token.getTokenId()) {
          case FlowMappingStart, FlowSequenceStart -> flowDepth++;
          case FlowMappingEnd, FlowSequenceEnd -> flowDepth--;
          case Scalar -> scalar((ScalarToken) token, flowDepth > 0);
          default -> {}
        }
      }
    } catch (YAMLException malformed) {
      // The parser reports the error, which must not be hidden by a tab before it.
      separation(written.length, flowDepth > 0);
    }
    return result.append(new String(written, position, written.length - position)).toString();
  }

  /** Copies the text between values. A tab that indents a block stays, because it is an error. */
  private void separation(int end, boolean inFlow) {
    while (position < end) {
      boolean indents = inIndentation && !inFlow && written[position] == '\t' && !isLineEmpty();
      append(written[position] == '\t' && !indents ? ' ' : written[position]);
    }
  }

  /** Whether the line has only spaces and a comment from here on. It looks 200 characters ahead. */
  private boolean isLineEmpty() {
    for (int i = position; i < Math.min(scanned.length, position + 200); i++) {
      if (scanned[i] != ' ') {
        return scanned[i] == '#' || scanned[i] == '\n' || scanned[i] == '\r';
      }
    }
    return true;
  }

  private void scalar(ScalarToken token, boolean inFlow) {
    ScalarStyle style = token.getStyle();
    boolean inHeader = style == ScalarStyle.LITERAL || style == ScalarStyle.FOLDED;
    while (position < token.getEndMark().getIndex()) {
      int c = written[position];
      inHeader &= c != '\n';
      if (c == '\t') {
        boolean continues =
            token.getPlain()
                && inIndentation
                && (inFlow || result.codePointBefore(result.length()) == ' ');
        append(inHeader || continues ? ' ' : c);
      } else if (c != scanned[position] && style == ScalarStyle.DOUBLE_QUOTED) {
        // This backslash escapes a tab, or a character that needs no escape.
        position++;
        if (written[position] == '\t') {
          result.append('\\');
          append('t');
        }
      } else {
        append(c);
      }
    }
  }

  private void append(int c) {
    result.appendCodePoint(c);
    inIndentation = c == '\n' || c == '\r' || (inIndentation && (c == ' ' || c == '\t'));
    position++;
  }
}
