import java.io.IOException;
import java.io.InputStream;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.zip.GZIPInputStream;
import org.apache.commons.compress.archivers.tar.TarArchiveEntry;
import org.apache.commons.compress.archivers.tar.TarArchiveInputStream;

/**
 * Checks that an image has every library and symbol version that Kvorum's programs in it need. It
 * runs none of them, so it also works for an image of another architecture.
 */
final class LinkCheck {
  private static final Pattern OURS = Pattern.compile("/opt/(java|kvorum)/.*");
  private static final Pattern LIBRARY = Pattern.compile(".*\\.so(\\.[0-9]+)*");

  private final String architecture;
  private final String entrypoint;
  private final Map<String, Elf> files = new TreeMap<>();

  LinkCheck(String architecture, String entrypoint) {
    this.architecture = architecture;
    this.entrypoint = entrypoint;
  }

  /** Reads the next layer, starting with the base image's first one, and closes the stream. */
  void addLayer(InputStream compressed) throws IOException {
    try (var layer = new TarArchiveInputStream(new GZIPInputStream(compressed, 1 << 16))) {
      for (TarArchiveEntry entry; (entry = layer.getNextEntry()) != null; ) {
        String path = entry.getName().replaceFirst("^(\\./|/)?", "/");
        if (path.equals(entrypoint) || LIBRARY.matcher(path).matches()) {
          Elf.parse(layer.readAllBytes())
              .filter(elf -> elf.architecture().equals(architecture))
              .ifPresent(elf -> files.put(path, elf));
        }
      }
    }
  }

  /** Says why the image cannot start, and what to do. */
  Optional<String> problem() {
    if (!files.containsKey(entrypoint)) {
      return Optional.of(
          ("%s is not a Linux program for %s. Build the images on Linux for that architecture, or"
                  + " with Docker as docs/docker.md describes.")
              .formatted(entrypoint, architecture));
    }
    Set<String> missing = missing();
    if (missing.isEmpty()) {
      return Optional.empty();
    }
    String remedy =
        entrypoint.startsWith("/opt/java/")
            ? "Set JAVA_HOME to a JDK that runs on older systems, such as Temurin, or name the"
                + " image of this JDK's distribution, such as -Dkvorum.image.base=ubuntu:VERSION."
            : "Compile the executable on an older system, or name a base image that has them with"
                + " -Dkvorum.image.native.base=IMAGE.";
    return Optional.of(
        "its base image lacks libraries that %s needs: %s. %s"
            .formatted(entrypoint, String.join(", ", missing), remedy));
  }

  private Set<String> missing() {
    Map<String, Elf> libraries = new HashMap<>();
    files.forEach(
        (path, elf) ->
            libraries.put(elf.soname().orElse(path.substring(path.lastIndexOf('/') + 1)), elf));
    Set<String> missing = new TreeSet<>();
    for (var file : files.entrySet()) {
      if (!OURS.matcher(file.getKey()).matches()) {
        continue;
      }
      for (var need : file.getValue().needed().entrySet()) {
        Elf library = libraries.get(need.getKey());
        if (library == null) {
          missing.add(need.getKey());
        } else {
          need.getValue().stream()
              .filter(version -> !library.defined().contains(version))
              .forEach(version -> missing.add(need.getKey() + " with " + version));
        }
      }
    }
    return missing;
  }
}
