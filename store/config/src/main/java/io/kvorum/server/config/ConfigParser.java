package io.kvorum.server.config;

import io.kvorum.client.Redaction;
import io.kvorum.server.config.Parsed.Notice;
import io.kvorum.server.logging.LogSettings;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * From a command line and an environment to a checked configuration, in etcd's order: flags, then the configuration file or else the environment, then the
 * checks. Pure but for reading the configuration file, which is a parameter, and for {@link FormerReading}.
 */
public final class ConfigParser {
  /** Reads a configuration file. */
  @FunctionalInterface
  public interface FileReader {
    String read(Path file) throws IOException;
  }

  private final FlagTable table;
  private final FileReader files;

  public ConfigParser(FlagTable table, FileReader files) {
    this.table = table;
    this.files = files;
  }

  /** Never throws on what a user wrote. */
  public Parsed parse(List<String> arguments, Map<String, String> variables) {
    return parse(arguments, variables, Optional.empty());
  }

  /** Parses for a member that would take the place of this etcd, if there is one. */
  public Parsed parse(List<String> arguments, Map<String, String> variables, Optional<ReplacedEtcd> replaced) {
    FlagValues values = new FlagValues(table);
    List<String> rest;
    try {
      rest = new FlagParser(table).parse(arguments, values);
    } catch (FlagParser.HelpException e) {
      return new Parsed.Print(0, Usage.flags(table), Usage.LINE);
    } catch (FlagParser.UsageException e) {
      return new Parsed.Print(2, "", e.getMessage() + "\n" + Usage.SHORT);
    }
    List<Notice> notices = new ArrayList<>();
    LogSettings log = LogSettings.DEFAULT;
    try {
      if (!rest.isEmpty()) {
        throw new ConfigException(GoSyntax.quote(Redaction.stray(rest.getFirst(), arguments)) + " is not a valid flag" + strayHint(arguments, rest));
      }
      if (values.bool("version")) {
        return new Parsed.Print(0, VersionText.text(), "");
      }
      Environment environment = new Environment(table, variables);
      String file = values.text("config-file").isEmpty() ? environment.get("ETCD_CONFIG_FILE") : values.text("config-file");
      if (file.isEmpty()) {
        values.legacy().refuseMissingFeatures();
        environment.apply(values, notices);
      } else {
        values.onCommandLine().stream().filter(name -> !name.equals("config-file")).forEach(name -> notices.add(IgnoredOptions.besideFile("--" + name, name, file)));
        environment.ignore(file, notices);
        values = fromFile(file, notices);
      }
      values.legacy().apply(table, values, notices);
      if (replaced.isPresent()) {
        replaced.get().apply(table, values, notices);
      }
      log = Checks.log(values);
      ServerConfig config = new Checks(table, values, notices).config(log);
      refuseMisspeltDataDir(values, config.dataDir());
      notices.add(Notice.info("Running: ", "args", Redaction.arguments(arguments)));
      return new Parsed.Serve(config, notices);
    } catch (ConfigException e) {
      return new Parsed.Refused(log, notices, e.notice());
    } catch (InvalidPathException e) {
      return new Parsed.Refused(log, notices, new ConfigException("invalid path " + GoSyntax.quote(e.getInput()) + ": " + e.getReason()).notice());
    }
  }

  /** A member that already has its data in the default directory goes on there. */
  private static void refuseMisspeltDataDir(FlagValues values, Path defaultDirectory) throws ConfigException {
    if (!values.misspeltDataDir().isEmpty() && !values.isGiven("data-dir") && Files.notExists(defaultDirectory.resolve("member"))) {
      throw new ConfigException(
          "%s is not a setting, so this member would start empty in the default directory %s. Write data-dir in a configuration file, at its top level, or ETCD_DATA_DIR as a variable"
              .formatted(values.misspeltDataDir(), GoSyntax.quote(defaultDirectory.toString())));
    }
  }

  /** Explains an argument that was meant as the value of the flag before it. */
  private String strayHint(List<String> arguments, List<String> rest) {
    int before = arguments.size() - rest.size() - 1;
    Flag flag = before < 0 || !arguments.get(before).startsWith("-") ? null : table.get(arguments.get(before).replaceFirst("^--?", ""));
    if (flag == null || !flag.mayBeBare()) {
      return "";
    }
    return flag.name().equals("config") ? " (did you mean --config-file?)" : " (write --" + flag.name() + "=VALUE, with an equals sign)";
  }

  /** The configuration that these options make, without the lines that a start would log. */
  static ServerConfig config(FlagTable table, Options options) throws ConfigException {
    FlagValues values = new FlagValues(table, true);
    options.given().forEach((name, value) -> values.set(table.get(name), value));
    return new Checks(table, values, new ArrayList<>()).config(Checks.log(values));
  }

  private FlagValues fromFile(String file, List<Notice> notices) throws ConfigException {
    FlagValues values = new FlagValues(table, true);
    try {
      String yaml = files.read(Path.of(file));
      new ConfigFile(table, values, notices).read(file, yaml);
      FormerReading.apply(yaml, table, values, notices);
    } catch (IOException e) {
      throw new ConfigException("open " + file + ": " + reason(e));
    }
    notices.add(
        Notice.info("loaded server configuration, other configuration command line flags and environment variables will be ignored if provided", "path", file));
    return values;
  }

  private static String reason(IOException e) {
    return switch (e) {
      case NoSuchFileException missing -> "no such file or directory";
      case AccessDeniedException denied -> "permission denied";
      case FileSystemException told when told.getReason() != null -> told.getReason();
      default -> String.valueOf(e.getMessage());
    };
  }
}
