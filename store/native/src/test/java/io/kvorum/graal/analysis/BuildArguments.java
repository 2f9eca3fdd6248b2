package io.kvorum.graal.analysis;

import static java.util.stream.Collectors.joining;

import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.jar.Attributes;
import java.util.jar.JarEntry;
import java.util.jar.JarFile;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Translates the arguments of the command native-image, which is not published as an artifact, into
 * those of the builder that it starts. They come from Quarkus and from each jar. An unknown
 * argument is an error, because the analysis would otherwise examine another program than the
 * build.
 */
final class BuildArguments {
  private static final String CONFIGURATION = "META-INF/native-image/";

  /** The builder's name for each option whose value needs no translation. */
  private static final Map<String, String> OPTIONS =
      Map.of(
          "--add-exports", "AddExports",
          "--add-opens", "AddOpens",
          "--enable-monitoring", "EnableMonitoringFeatures",
          "--enable-native-access", "EnableNativeAccess",
          "--enable-url-protocols", "EnableURLProtocols",
          "--features", "Features",
          "--link-at-build-time", "LinkAtBuildTime",
          "-march", "MicroArchitecture");

  /** The builder's option for each metadata file. */
  private static final Map<String, String> METADATA =
      Map.of(
          "jni-config.json", "JNIConfigurationResources",
          "predefined-classes-config.json", "PredefinedClassesConfigurationResources",
          "proxy-config.json", "DynamicProxyConfigurationResources",
          "reachability-metadata.json", "ReachabilityMetadataResources",
          "reflect-config.json", "ReflectionConfigurationResources",
          "resource-config.json", "ResourceConfigurationResources",
          "serialization-config.json", "SerializationConfigurationResources",
          "serialization-deny-config.json", "SerializationDenyConfigurationResources");

  private record Exclusion(Pattern jar, Pattern file) {
    boolean matches(Path path, String entry) {
      return jar.matcher(path.toString()).find() && file.matcher("/" + entry).find();
    }
  }

  private final Path sources;
  private final List<String> jvm = new ArrayList<>();
  private final List<String> builder = new ArrayList<>();
  private final List<Exclusion> exclusions = new ArrayList<>();

  /** Reads Quarkus' directory native-sources. */
  BuildArguments(Path sources) throws IOException, AnalysisException {
    this.sources = sources;
    Path file = sources.resolve("native-image.args");
    translate(Files.readString(file), "argfile:" + file.getFileName());
  }

  List<String> jvm() {
    return List.copyOf(jvm);
  }

  List<String> builder() {
    return List.copyOf(builder);
  }

  private void translate(String text, String origin) throws IOException, AnalysisException {
    for (Iterator<String> words = words(text).iterator(); words.hasNext(); ) {
      String word = words.next();
      if (word.equals("-jar")) {
        addProgram(sources.resolve(words.next()));
      } else if (word.equals("-o")) {
        builder.add("-H:Name@" + origin + "=" + words.next());
      } else if (word.equals("--exclude-config")) {
        exclusions.add(new Exclusion(Pattern.compile(words.next()), Pattern.compile(words.next())));
      } else if (word.startsWith("-J") || word.startsWith("-D")) {
        jvm.add(word.replaceFirst("^-J", ""));
      } else if (word.startsWith("-R:")) {
        builder.add(word);
      } else {
        // The origin appears in error messages, and limits --link-at-build-time to its own jar.
        String[] option = builderOption(word, origin).split("=", 2);
        builder.add("-H:" + option[0] + "@" + origin + (option.length == 2 ? "=" + option[1] : ""));
      }
    }
  }

  private static String builderOption(String word, String origin) throws AnalysisException {
    String[] parts = word.split("=", 2);
    String value = parts.length == 2 ? parts[1] : "";
    return switch (parts[0]) {
      case "--initialize-at-build-time" -> initialization(value, "build_time");
      case "--initialize-at-run-time" -> initialization(value, "run_time");
      case "--no-fallback" -> "FallbackThreshold=0";
      case String name when OPTIONS.containsKey(name) -> OPTIONS.get(name) + "=" + value;
      case String name when name.startsWith("-H:") -> word.substring(3);
      case String name when name.startsWith("-O") -> "Optimize=" + word.substring(2);
      default -> throw unknown("argument " + word, origin);
    };
  }

  private static String initialization(String names, String time) {
    return Stream.of(names.split(","))
        .map(name -> name + ":" + time)
        .collect(joining(",", "ClassInitialization=", ""));
  }

  private void addProgram(Path runner) throws IOException, AnalysisException {
    List<Path> classPath = new ArrayList<>(List.of(runner));
    try (JarFile jar = new JarFile(runner.toFile())) {
      Attributes manifest = jar.getManifest().getMainAttributes();
      builder.add("-H:Class=" + manifest.getValue("Main-Class"));
      for (String library : words(manifest, "Class-Path")) {
        classPath.add(runner.resolveSibling(URI.create(library).getPath()));
      }
      for (String access : List.of("Exports", "Opens")) {
        for (String name : words(manifest, "Add-" + access)) {
          builder.add("-H:Add" + access + "=" + name + "=ALL-UNNAMED");
        }
      }
    }
    for (Path path : classPath) {
      addConfiguration(path);
    }
    builder.add("-imagecp");
    builder.add(classPath.stream().map(Path::toString).collect(joining(":")));
  }

  private void addConfiguration(Path path) throws IOException, AnalysisException {
    try (JarFile jar = new JarFile(path.toFile())) {
      for (JarEntry entry : jar.stream().toList()) {
        String name = entry.getName();
        if (!name.startsWith(CONFIGURATION)
            || exclusions.stream().anyMatch(exclusion -> exclusion.matches(path, name))) {
          continue;
        }
        String directory = name.substring(0, name.lastIndexOf('/'));
        String file = name.substring(directory.length() + 1);
        if (METADATA.containsKey(file)) {
          builder.add("-H:" + METADATA.get(file) + "=" + name);
        } else if (file.equals("native-image.properties")) {
          Properties properties = new Properties();
          properties.load(jar.getInputStream(entry));
          // The builder ends an origin at either of these characters.
          String uri = path.toUri().toString().replace("=", "%3D").replace("@", "%40");
          addProperties(properties, directory, "jar:" + uri + "!/" + name);
        }
      }
    }
  }

  private void addProperties(Properties properties, String directory, String origin)
      throws IOException, AnalysisException {
    for (String key : properties.stringPropertyNames()) {
      String value = properties.getProperty(key).replace("${.}", directory);
      switch (key) {
        case "Args" -> translate(value, origin);
        case "JavaArgs" -> jvm.addAll(words(value));
        default -> throw unknown("property " + key, origin);
      }
    }
  }

  private static AnalysisException unknown(String what, String origin) {
    return new AnalysisException(
        "The %s in %s is unknown. If native-image accepts it, add it to BuildArguments."
            .formatted(what, origin));
  }

  private static List<String> words(Attributes manifest, String name) {
    return words((String) manifest.getOrDefault(new Attributes.Name(name), ""));
  }

  private static List<String> words(String text) {
    return text.isBlank() ? List.of() : List.of(text.strip().split("\\s+"));
  }
}
