package io.kvorum.server.config;

import io.kvorum.client.Redaction;
import java.util.Optional;
import org.yaml.snakeyaml.LoaderOptions;
import org.yaml.snakeyaml.composer.Composer;
import org.yaml.snakeyaml.error.MarkedYAMLException;
import org.yaml.snakeyaml.error.YAMLException;
import org.yaml.snakeyaml.events.Event;
import org.yaml.snakeyaml.events.NodeEvent;
import org.yaml.snakeyaml.nodes.Node;
import org.yaml.snakeyaml.nodes.NodeId;
import org.yaml.snakeyaml.nodes.Tag;
import org.yaml.snakeyaml.parser.Parser;
import org.yaml.snakeyaml.parser.ParserImpl;
import org.yaml.snakeyaml.reader.StreamReader;
import org.yaml.snakeyaml.resolver.Resolver;

/**
 * The first document of a YAML file, which is the only one that etcd reads. Its scalars are kept as
 * text, because their meaning depends on the option.
 *
 * @param root empty if the document has no content
 * @param hasMore whether the file has content after this document
 */
record YamlDocument(Optional<Node> root, boolean hasMore) {
  /** The limit on keys and values, of which each takes a hundred times the space of its text. */
  static final int VALUES_MAX = 20_000;

  /** The tag of a scalar that has neither quotes nor a tag of its own. */
  static final Tag PLAIN = new Tag("!plain");

  /**
   * Parses the text of a file.
   *
   * @throws YAMLException if the first document is malformed or too large
   */
  static YamlDocument parse(String file, String text) {
    LoaderOptions options = new LoaderOptions();
    // No object is constructed from a tag, and no alias is expanded here.
    options.setTagInspector(_ -> true);
    options.setMaxAliasesForCollections(VALUES_MAX);
    Parser events = new Counted(file, new ParserImpl(new StreamReader(text), options));
    Composer documents = new Composer(events, new Untyped(), options);
    Optional<Node> root = next(documents);
    try {
      boolean hasMore = false;
      while (!hasMore && documents.checkNode()) {
        hasMore = next(documents).isPresent();
      }
      return new YamlDocument(root, hasMore);
    } catch (YAMLException unread) {
      return new YamlDocument(root, true);
    }
  }

  private static Optional<Node> next(Composer documents) {
    return documents.checkNode()
        ? Optional.of(documents.getNode()).filter(node -> !YamlScalar.isNull(node))
        : Optional.empty();
  }

  /** Describes an error in etcd's form: the line, and what is wrong there. */
  static String reason(YAMLException broken) {
    if (!(broken instanceof MarkedYAMLException marked) || marked.getProblemMark() == null) {
      return Redaction.yamlProblem(broken.getMessage().lines().findFirst().orElse(""));
    }
    String problem =
        marked.getProblem().contains("\\t(TAB)")
            ? "found a tab character that violates indentation"
            : Redaction.yamlProblem(marked.getProblem());
    return "line " + (marked.getProblemMark().getLine() + 1) + ": " + problem;
  }

  private static final class Untyped extends Resolver {
    @Override
    public Tag resolve(NodeId kind, String value, boolean implicit) {
      return kind == NodeId.scalar && implicit ? PLAIN : super.resolve(kind, value, implicit);
    }
  }

  private static final class Counted implements Parser {
    private final String file;
    private final Parser parser;
    private int values;

    Counted(String file, Parser parser) {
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
    public Event getEvent() {
      Event event = parser.getEvent();
      if (event instanceof NodeEvent && ++values > VALUES_MAX) {
        throw new YAMLException(
            file + " has more than the limit of " + VALUES_MAX + " keys and values");
      }
      return event;
    }
  }
}
