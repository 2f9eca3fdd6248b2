package io.kvorum.server.config;

import io.kvorum.client.Redaction;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.snakeyaml.engine.v2.api.LoadSettings;
import org.snakeyaml.engine.v2.composer.Composer;
import org.snakeyaml.engine.v2.events.CollectionEndEvent;
import org.snakeyaml.engine.v2.events.CollectionStartEvent;
import org.snakeyaml.engine.v2.events.Event;
import org.snakeyaml.engine.v2.events.NodeEvent;
import org.snakeyaml.engine.v2.exceptions.MarkedYamlEngineException;
import org.snakeyaml.engine.v2.exceptions.YamlEngineException;
import org.snakeyaml.engine.v2.nodes.Node;
import org.snakeyaml.engine.v2.nodes.Tag;
import org.snakeyaml.engine.v2.parser.Parser;
import org.snakeyaml.engine.v2.parser.ParserImpl;
import org.snakeyaml.engine.v2.resolver.ScalarResolver;
import org.snakeyaml.engine.v2.scanner.StreamReader;
import org.snakeyaml.engine.v2.schema.FailsafeSchema;

/**
 * The first document of a YAML file, which is the only one that etcd reads. Its scalars are kept as
 * text, because their meaning depends on the option, and on etcd's version of YAML.
 *
 * @param root empty if the document has no content
 * @param hasMore whether the file has content after this document
 */
record YamlDocument(Optional<Node> root, boolean hasMore) {
  /** The limit on keys and values, of which each takes a hundred times the space of its text. */
  static final int VALUES_MAX = 20_000;

  /** The tag of a scalar that has neither quotes nor a tag of its own. */
  static final Tag PLAIN = new Tag("!plain");

  private static final int DEPTH_MAX = 50;

  /** These end a line in etcd's YAML 1.1, but not in YAML 1.2, so they would change values. */
  private static final Pattern FORMER_LINE_BREAK = Pattern.compile("[\\x{85}\\x{2028}\\x{2029}]");

  /**
   * Parses the text of a file.
   *
   * @throws YamlEngineException if the first document is malformed or too large
   */
  static YamlDocument parse(String file, String text) {
    Matcher lineBreak = FORMER_LINE_BREAK.matcher(text);
    if (lineBreak.find()) {
      throw new YamlEngineException(
          "line %d: found the unusual line break U+%04X; replace it with a plain one"
              .formatted(
                  text.substring(0, lineBreak.end()).lines().count(),
                  text.codePointAt(lineBreak.start())));
    }
    // No object is constructed from a tag, and no alias is expanded here.
    LoadSettings settings =
        LoadSettings.builder()
            .setSchema(new Untyped())
            .setAllowNonScalarKeys(true)
            .setMaxAliasesForCollections(VALUES_MAX)
            .build();
    Parser events = new ParserImpl(settings, new StreamReader(settings, text));
    Composer documents = new Composer(settings, new Limited(file, events));
    Optional<Node> root = next(documents);
    try {
      boolean hasMore = false;
      while (!hasMore && documents.hasNext()) {
        hasMore = next(documents).isPresent();
      }
      return new YamlDocument(root, hasMore);
    } catch (YamlEngineException unread) {
      return new YamlDocument(root, true);
    }
  }

  private static Optional<Node> next(Composer documents) {
    return documents.hasNext()
        ? Optional.of(documents.next()).filter(node -> !YamlScalar.isNull(node))
        : Optional.empty();
  }

  /** Describes an error in this text in etcd's form: the line, and what is wrong there. */
  static String reason(YamlEngineException broken, String text) {
    if (!(broken instanceof MarkedYamlEngineException marked)
        || marked.getProblemMark().isEmpty()) {
      return Redaction.yamlProblem(broken.getMessage().lines().findFirst().orElse(""));
    }
    int line = marked.getProblemMark().get().getLine();
    String content = text.lines().skip(line).findFirst().orElse("");
    // Only JSON may be indented with tabs.
    String problem =
        content.matches(" *\t.*") && !text.stripLeading().startsWith("{")
            ? "found a tab character that violates indentation"
            : Redaction.yamlProblem(marked.getProblem());
    return "line " + (line + 1) + ": " + problem;
  }

  private static final class Untyped extends FailsafeSchema {
    @Override
    public ScalarResolver getScalarResolver() {
      return (_, isPlain) -> isPlain ? PLAIN : Tag.STR;
    }
  }

  /** The library limits neither the number of values nor the depth of its recursion. */
  private static final class Limited implements Parser {
    private final String file;
    private final Parser parser;
    private int values;
    private int depth;

    Limited(String file, Parser parser) {
      this.file = file;
      this.parser = parser;
    }

    @Override
    public boolean checkEvent(Event.ID choice) {
      return parser.checkEvent(choice);
    }

    @Override
    public Event peekEvent() {
      return parser.peekEvent();
    }

    @Override
    public boolean hasNext() {
      return parser.hasNext();
    }

    @Override
    public Event next() {
      Event event = parser.next();
      if (event instanceof NodeEvent && ++values > VALUES_MAX) {
        throw new YamlEngineException(
            file + " has more than the limit of " + VALUES_MAX + " keys and values");
      }
      if (event instanceof CollectionStartEvent && ++depth > DEPTH_MAX) {
        throw new YamlEngineException(file + " is nested more than " + DEPTH_MAX + " levels deep");
      }
      if (event instanceof CollectionEndEvent) {
        depth--;
      }
      return event;
    }
  }
}
