import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.BufferedOutputStream;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.apache.commons.codec.digest.DigestUtils;
import org.apache.commons.compress.archivers.tar.TarArchiveEntry;
import org.apache.commons.compress.archivers.tar.TarArchiveOutputStream;
import org.apache.commons.compress.archivers.tar.TarFile;

/**
 * Checks Jib's OCI archives, and completes them so that every container runtime loads them.
 *
 * <p>The arguments are {@code OUT IN...}, and OUT may be one of the inputs. Several inputs are one
 * image for several architectures. release/oci.py names the images of a release in the same way.
 *
 * <ul>
 *   <li>containerd (kind, k3s) and Podman take the name from {@code io.containerd.image.name}. It
 *       must include the registry, because the kubelet looks for the full name.
 *   <li>Docker without containerd's image store reads only {@code manifest.json}. It keeps one
 *       architecture for each tag, so the tags of other architectures than amd64 get a suffix.
 * </ul>
 */
final class ImageArchive {
  private static final ObjectMapper JSON = new ObjectMapper();
  private static final String INDEX = "application/vnd.oci.image.index.v1+json";
  private static final String NAME = "org.opencontainers.image.ref.name";

  private interface Opener {
    InputStream open() throws IOException;
  }

  private record Content(long size, Opener opener) {}

  private record Image(String name, ObjectNode descriptor, JsonNode manifest, JsonNode config) {
    String architecture() {
      return config.required("architecture").asText();
    }

    List<String> layers() {
      return manifest.required("layers").valueStream().map(ImageArchive::blob).toList();
    }
  }

  private final Map<String, Content> files = new TreeMap<>();

  public static void main(String[] arguments) throws IOException {
    Path out = Path.of(arguments[0]);
    ImageArchive archive = new ImageArchive();
    List<Image> images = new ArrayList<>();
    for (String input : List.of(arguments).subList(1, arguments.length)) {
      Image image = archive.add(new TarFile(Path.of(input))); // It stays open until the exit.
      Optional<String> problem = archive.check(image);
      if (problem.isPresent()) {
        Files.delete(Path.of(input));
        System.out.printf(
            "The image %s for %s could not start, because %s%n",
            image.name(), image.architecture(), problem.get());
        System.exit(1);
      }
      images.add(image);
    }
    archive.addIndex(images);
    archive.addDockerManifest(images);
    archive.write(out);
  }

  private Image add(TarFile tar) throws IOException {
    for (TarArchiveEntry entry : tar.getEntries()) {
      files.put(entry.getName(), new Content(entry.getSize(), () -> tar.getInputStream(entry)));
    }
    ObjectNode descriptor = read("index.json").withObject("/manifests/0");
    String name = descriptor.remove("annotations").required(NAME).asText();
    JsonNode manifest = read(blob(descriptor));
    return new Image(name, descriptor, manifest, read(blob(manifest.required("config"))));
  }

  private Optional<String> check(Image image) throws IOException {
    String entrypoint = image.config().requiredAt("/config/Entrypoint/0").asText();
    LinkCheck check = new LinkCheck(image.architecture(), entrypoint);
    for (String layer : image.layers()) {
      check.addLayer(files.get(layer).opener().open());
    }
    return check.problem();
  }

  private void addIndex(List<Image> images) throws IOException {
    ObjectNode top = images.size() == 1 ? images.getFirst().descriptor() : addPlatforms(images);
    String name = images.getFirst().name();
    top.putObject("annotations").put("io.containerd.image.name", fullName(name)).put(NAME, name);
    put("index.json", index(List.of(top)));
  }

  /** Adds the index that a registry keeps under one tag, and returns its descriptor. */
  private ObjectNode addPlatforms(List<Image> images) throws IOException {
    for (Image image : images) {
      ObjectNode platform = image.descriptor().putObject("platform");
      platform.put("architecture", image.architecture()).put("os", "linux");
    }
    byte[] index = index(images.stream().map(Image::descriptor).toList());
    ObjectNode descriptor = JSON.createObjectNode().put("mediaType", INDEX);
    descriptor.put("digest", "sha256:" + DigestUtils.sha256Hex(index)).put("size", index.length);
    put(blob(descriptor), index);
    return descriptor;
  }

  private void addDockerManifest(List<Image> images) throws IOException {
    String name = images.getFirst().name();
    ArrayNode entries = JSON.createArrayNode();
    for (Image image : images) {
      boolean plain = images.size() == 1 || image.architecture().equals("amd64");
      ObjectNode entry = entries.addObject();
      entry.put("Config", blob(image.manifest().required("config")));
      entry.putArray("RepoTags").add(name + (plain ? "" : "-" + image.architecture()));
      image.layers().forEach(entry.putArray("Layers")::add);
    }
    put("manifest.json", JSON.writeValueAsBytes(entries));
  }

  private void write(Path out) throws IOException {
    Path partial = out.resolveSibling(out.getFileName() + ".partial");
    Files.createDirectories(partial.toAbsolutePath().getParent());
    try (var tar =
        new TarArchiveOutputStream(
            new BufferedOutputStream(Files.newOutputStream(partial), 1 << 16))) {
      for (var file : files.entrySet()) {
        TarArchiveEntry entry = new TarArchiveEntry(file.getKey());
        entry.setSize(file.getValue().size());
        entry.setModTime(0);
        tar.putArchiveEntry(entry);
        try (InputStream content = file.getValue().opener().open()) {
          content.transferTo(tar);
        }
        tar.closeArchiveEntry();
      }
    }
    Files.move(partial, out, StandardCopyOption.ATOMIC_MOVE);
  }

  /** Adds Docker Hub to a name without a registry, as the kubelet's runtime does. */
  private static String fullName(String name) {
    if (!name.contains("/")) {
      return "docker.io/library/" + name;
    }
    return name.matches("(localhost|[^/]*[.:][^/]*)/.*") ? name : "docker.io/" + name;
  }

  private static byte[] index(List<ObjectNode> descriptors) throws IOException {
    ObjectNode index = JSON.createObjectNode().put("schemaVersion", 2).put("mediaType", INDEX);
    index.putArray("manifests").addAll(descriptors);
    return JSON.writeValueAsBytes(index);
  }

  private static String blob(JsonNode descriptor) {
    return "blobs/" + descriptor.required("digest").asText().replace(':', '/');
  }

  private JsonNode read(String name) throws IOException {
    return JSON.readTree(files.get(name).opener().open());
  }

  private void put(String name, byte[] bytes) {
    files.put(name, new Content(bytes.length, () -> new ByteArrayInputStream(bytes)));
  }
}
