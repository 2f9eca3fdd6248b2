package io.kvorum.server.process;

import io.kvorum.server.base.TextFile;
import io.kvorum.server.config.ConfigParser;
import io.kvorum.server.config.CurrentConfig;
import io.kvorum.server.config.FlagTable;
import io.kvorum.server.config.Parsed;
import java.io.IOException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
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
    ConfigParser.FileReader first = isPiped ? _ -> arguments.get(1) : TextFile::read;
    ConfigParser.FileReader again = isPiped ? ConfigSource::refuse : TextFile::read;
    return parse(first, flags) instanceof Parsed.Serve serve
        ? Optional.of(new CurrentConfig(serve.config(), () -> parse(again, flags)))
        : Optional.empty();
  }

  private static Parsed parse(ConfigParser.FileReader reader, List<String> flags) {
    return new ConfigParser(FlagTable.create(), reader).parse(flags, System.getenv());
  }

  private static String refuse(Path pipe) throws IOException {
    throw new FileSystemException(
        pipe.toString(), null, "a pipe cannot be read again; restart the member to change options");
  }
}
