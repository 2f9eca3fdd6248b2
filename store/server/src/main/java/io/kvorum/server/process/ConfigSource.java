package io.kvorum.server.process;

import io.kvorum.client.TextFile;
import io.kvorum.server.config.ConfigParser;
import io.kvorum.server.config.CurrentConfig;
import io.kvorum.server.config.FlagTable;
import io.kvorum.server.config.Options;
import io.kvorum.server.config.Parsed;
import java.io.IOException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Reads the configuration file for {@link Main}, and again for {@link Application} and for each
 * reload. A pipe can be read only once, so its text is passed on before the flags.
 */
final class ConfigSource implements ConfigParser.FileReader {
  /** No user can give this, because Main refuses an argument that is not a flag. */
  private static final String PIPED = "piped-configuration";

  private List<String> piped = List.of();

  @Override
  public String read(Path file) throws IOException {
    String text = TextFile.read(file);
    if (!Files.isRegularFile(file)) {
      piped = List.of(PIPED, text);
    }
    return text;
  }

  /** Returns the arguments for {@link #open}, once these flags have been parsed. */
  String[] arguments(List<String> flags) {
    return Stream.concat(piped.stream(), flags.stream()).toArray(String[]::new);
  }

  /** Returns nothing if the file has become invalid since it was first read. */
  static Optional<CurrentConfig> open(List<String> arguments) {
    boolean isPiped = !arguments.isEmpty() && arguments.getFirst().equals(PIPED);
    List<String> flags = arguments.subList(isPiped ? 2 : 0, arguments.size());
    Reloads reloads = new Reloads(flags);
    return (isPiped ? parse(_ -> arguments.get(1), flags) : reloads.get())
            instanceof Parsed.Serve serve
        ? Optional.of(
            new CurrentConfig(
                serve.config(), isPiped ? () -> parse(ConfigSource::refuse, flags) : reloads))
        : Optional.empty();
  }

  /** Parses the file at each call, and refuses one that looks half-written. */
  private static final class Reloads implements Supplier<Parsed> {
    private record Accepted(ConfigText text, Options options) {}

    private final List<String> flags;
    private Optional<ConfigText> read = Optional.empty();
    private Optional<Accepted> accepted = Optional.empty();

    Reloads(List<String> flags) {
      this.flags = flags;
    }

    @Override
    public synchronized Parsed get() {
      Parsed parsed = parse(this::read, flags);
      if (parsed instanceof Parsed.Serve serve && read.isPresent()) {
        Accepted next = new Accepted(read.get(), serve.config().options());
        Optional<String> evidence =
            accepted.flatMap(
                last -> next.text.whyIncomplete(last.text, last.options.changesTo(next.options)));
        if (evidence.isPresent()) {
          throw new IllegalArgumentException(
              "the configuration file "
                  + next.text.realPath()
                  + " looks half-written, because "
                  + evidence.get()
                  + "; reload when it is complete, or, if it is, add a last line with three dots"
                  + " (...)");
        }
        accepted = Optional.of(next);
      }
      return parsed;
    }

    private String read(Path file) throws IOException {
      // In this order, a replacement in between cannot make the earlier file look replaced.
      Path realPath = Files.isRegularFile(file) ? file.toRealPath() : file;
      read = Optional.of(new ConfigText(TextFile.read(file), realPath));
      return read.get().text();
    }
  }

  private static Parsed parse(ConfigParser.FileReader reader, List<String> flags) {
    return new ConfigParser(FlagTable.create(), reader).parse(flags, System.getenv());
  }

  private static String refuse(Path pipe) throws IOException {
    throw new FileSystemException(
        pipe.toString(), null, "a pipe cannot be read again; restart the member to change options");
  }
}
