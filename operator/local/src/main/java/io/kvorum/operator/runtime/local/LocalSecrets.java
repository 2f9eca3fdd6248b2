package io.kvorum.operator.runtime.local;

import io.fabric8.kubernetes.api.model.ConfigMap;
import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.Secret;
import io.fabric8.kubernetes.api.model.SecretBuilder;
import io.kvorum.files.CheckedFiles;
import io.kvorum.operator.cluster.certificates.SecretStore;
import io.kvorum.operator.cluster.member.StandbySource;
import io.kvorum.operator.crd.KvorumCluster;
import io.kvorum.operator.crd.KvorumClusterSpec;
import io.kvorum.operator.shared.objects.Names;
import io.kvorum.operator.shared.objects.Names.Plane;
import io.kvorum.operator.shared.objects.Secrets;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/**
 * Secrets in a folder that this user alone may read, and the certificate files that members and clients take from them: {@code MEMBER/client},
 * {@code MEMBER/peer} and {@code operator} with ca.crt, tls.crt and tls.key, and ca.crt for clients. Read once, written through. For one thread.
 */
final class LocalSecrets implements SecretStore {
  private static final String OWNER = "rwx------";
  private static final List<String> FILES = List.of(Secrets.AUTHORITY, Secrets.KEY, Secrets.CERTIFICATE);

  private final Path folder;
  private final ObjectFiles<Secret> files;
  private final Map<String, Secret> secrets = new TreeMap<>();

  LocalSecrets(Path folder) throws IOException {
    this.folder = folder;
    privately(folder);
    this.files = new ObjectFiles<>(privately(folder.resolve("secrets")), Secret.class);
    files.all().forEach(secret -> secrets.put(secret.getMetadata().getName(), secret));
  }

  private static Path privately(Path folder) throws IOException {
    if (!CheckedFiles.isDirectory(folder)) {
      Files.createDirectories(folder.getParent());
      Files.createDirectory(folder, PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString(OWNER)));
    }
    return folder;
  }

  @Override
  public Map<String, Secret> read(KvorumCluster cluster, Set<String> named) {
    Map<String, Secret> all = new TreeMap<>();
    try {
      for (StandbySource.SecretFile file : StandbySource.files(cluster.getSpec())) {
        if (CheckedFiles.isRegularFile(given(file))) {
          all.computeIfAbsent(file.secret(), name -> new SecretBuilder().withNewMetadata().withName(name).endMetadata().withData(new TreeMap<>()).build())
              .getData().put(file.key(), Base64.getEncoder().encodeToString(text(file).getBytes(StandardCharsets.UTF_8)));
        }
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    all.putAll(secrets);
    return all;
  }

  /** The user provides a Secret as a directory below secrets/ in the data directory, with one file for each key. */
  private Path given(StandbySource.SecretFile file) {
    return folder.resolveSibling("secrets").resolve(file.secret()).resolve(file.key());
  }

  /** Editors end a file with a line break, which is no part of a password. */
  private String text(StandbySource.SecretFile file) throws IOException {
    String text = StateFile.read(given(file));
    return file.key().equals(Secrets.PASSWORD) ? text.replaceFirst("\\r?\\n\\z", "") : text;
  }

  /** The files with which a member reaches the source of a standby; idempotent. */
  void unpackStandby(String member, KvorumClusterSpec spec) throws IOException {
    for (StandbySource.SecretFile file : StandbySource.files(spec)) {
      if (CheckedFiles.isRegularFile(given(file))) {
        replace(Files.createDirectories(folder.resolve(member).resolve(StandbySource.DIRECTORY)).resolve(file.key()), text(file));
      }
    }
  }

  @Override
  public void apply(HasMetadata wanted) {
    try {
      switch (wanted) {
        case Secret secret -> put(secret);
        case ConfigMap trust -> replace(folder.resolve(Secrets.AUTHORITY), trust.getData().get(Secrets.AUTHORITY));
        default -> throw new IllegalArgumentException("kvorum up cannot store an object of kind " + wanted.getKind());
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Override
  public String publishedCas(KvorumCluster cluster) {
    Path file = folder.resolve(Secrets.AUTHORITY);
    try {
      return CheckedFiles.exists(file) ? StateFile.read(file) : "";
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private void put(Secret secret) throws IOException {
    if (!secret.equals(secrets.get(secret.getMetadata().getName()))) {
      files.put(secret);
      secrets.put(secret.getMetadata().getName(), secret);
    }
  }

  /** The files of a member, as its secrets have them now; idempotent. */
  void unpack(String member) throws IOException {
    for (Plane plane : Plane.values()) {
      unpack(Names.certificate(member, plane), folder.resolve(member).resolve(plane.text()));
    }
  }

  /** The files of whoever calls members as root; idempotent. */
  void unpackOperator(String cluster) throws IOException {
    unpack(Names.operatorCertificate(cluster), folder.resolve("operator"));
  }

  private void unpack(String name, Path to) throws IOException {
    Secret secret = secrets.get(name);
    if (secret != null) {
      Files.createDirectories(to);
      for (String file : FILES) {
        replace(to.resolve(file), Secrets.value(secret, file));
      }
    }
  }

  private static void replace(Path file, String text) throws IOException {
    if (!CheckedFiles.exists(file) || !StateFile.read(file).equals(text)) {
      Processes.replace(file, text);
    }
  }

  /** Of a member that is gone. */
  void forget(String member) throws IOException {
    for (Plane plane : Plane.values()) {
      String name = Names.certificate(member, plane);
      files.delete(name);
      secrets.remove(name);
    }
    if (CheckedFiles.exists(folder.resolve(member))) {
      Claims.deleteAll(folder.resolve(member));
    }
  }
}
