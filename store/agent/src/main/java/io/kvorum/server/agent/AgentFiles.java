package io.kvorum.server.agent;

import com.google.protobuf.ByteString;
import io.kvorum.client.Address;
import io.kvorum.client.Credentials;
import io.kvorum.client.LimitedInput;
import io.kvorum.client.x509.PemFile;
import io.kvorum.server.agent.saved.SavedFile;
import io.kvorum.server.agent.saved.SavedState;
import io.kvorum.server.agent.upstream.UpstreamSettings;
import io.kvorum.server.base.Digests;
import io.kvorum.server.logging.Log;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The directory of the local copy, and the files from which the agent serves after a restart during
 * an outage.
 *
 * <p>A saved file belongs to the endpoints, the user and the prefixes that it was read with. A file
 * that this agent does not keep up to date is deleted, because it would miss a revoked permission.
 */
final class AgentFiles implements AutoCloseable {
  private static final String SAVED_DNS = "saved-dns";
  private static final String SAVED_COPY = "saved-copy";
  private static final Log LOG = Log.of(AgentFiles.class);

  private final CopyDirectory directory;
  private final AgentSettings settings;

  private AgentFiles(CopyDirectory directory, AgentSettings settings) {
    this.directory = directory;
    this.settings = settings;
  }

  /**
   * Opens the directory if the agent needs one.
   *
   * @throws IOException if the local copy needs it and it cannot be used
   */
  static Optional<AgentFiles> open(AgentSettings settings) throws IOException {
    if (settings.mirror() == null && !savesDns(settings)) {
      return Optional.empty();
    }
    try {
      AgentFiles files =
          new AgentFiles(CopyDirectory.open(settings.dataDirectory().orElse(null)), settings);
      if (!savesDns(settings)) {
        files.file(SAVED_DNS).delete();
      }
      if (!savesCopy(settings)) {
        files.file(SAVED_COPY).delete();
      }
      return Optional.of(files);
    } catch (IOException e) {
      if (settings.mirror() != null) {
        throw e;
      }
      LOG.warn(
          "cannot use --data-dir, so a restart during an outage would lose the DNS records",
          "reason",
          e.toString());
      return Optional.empty();
    }
  }

  private static boolean savesDns(AgentSettings settings) {
    return settings.dataDirectory().isPresent() && !settings.discovery().dns().listen().isEmpty();
  }

  private static boolean savesCopy(AgentSettings settings) {
    return settings.dataDirectory().isPresent()
        && settings.mirror() != null
        && settings.mirror().staleReads();
  }

  Path prepare() throws IOException {
    return directory.prepare();
  }

  private Path path() {
    return directory.path();
  }

  /** Returns the state of the DNS records, which the caller closes. */
  Optional<SavedState> savedDns() {
    ByteString prefix = ByteString.copyFromUtf8(settings.discovery().services().prefix());
    return savesDns(settings) ? Optional.of(state(SAVED_DNS, List.of(prefix))) : Optional.empty();
  }

  /** Returns the state of the local copy, which the caller closes. */
  Optional<SavedState> savedCopy() {
    return savesCopy(settings)
        ? Optional.of(state(SAVED_COPY, settings.mirror().prefixes()))
        : Optional.empty();
  }

  private SavedFile file(String name) {
    return new SavedFile(path().resolve(name));
  }

  private SavedState state(String name, List<ByteString> prefixes) {
    UpstreamSettings upstream = settings.upstream();
    String endpoints =
        upstream.members().stream()
            .map(Address::authority)
            .sorted()
            .distinct()
            .collect(Collectors.joining(","));
    Stream<ByteString> parts =
        Stream.concat(
            Stream.of(name, endpoints, user(upstream.credentials()), certificateSubject(upstream))
                .map(ByteString::copyFromUtf8),
            prefixes.stream().sorted(ByteString.unsignedLexicographicalComparator()).distinct());
    return new SavedState(file(name), digest(parts), System::nanoTime, InstantSource.system());
  }

  /** A password is left out: it can change, and its digest would help to guess it. */
  private static String user(Credentials credentials) {
    return switch (credentials) {
      case Credentials.User user -> "user " + user.name();
      case Credentials.Bearer bearer -> "token " + bearer.token();
      case Credentials.Nobody _ -> "";
    };
  }

  /** The cluster can take the user from the certificate, whose subject survives a renewal. */
  private static String certificateSubject(UpstreamSettings upstream) {
    String file = upstream.tls().certFile();
    if (file.isEmpty()) {
      return "";
    }
    try {
      byte[] content = LimitedInput.read(Path.of(file), LimitedInput.PEM_BYTES_MAX);
      return new PemFile(file, content)
          .certificates()
          .getFirst()
          .getSubjectX500Principal()
          .getName();
    } catch (IOException unreadable) {
      // Connecting reports the error, if the agent needs the certificate.
      return file;
    }
  }

  private static ByteString digest(Stream<ByteString> parts) {
    MessageDigest digest = Digests.sha256();
    parts.forEachOrdered(part -> {
      digest.update(ByteBuffer.allocate(Integer.BYTES).putInt(part.size()).array());
      digest.update(part.toByteArray());
    });
    return ByteString.copyFrom(digest.digest());
  }

  @Override
  public void close() {
    try {
      directory.close();
    } catch (IOException e) {
      LOG.warn(
          "cannot remove the directory of the local copy",
          "data-dir",
          path().toString(),
          "error",
          String.valueOf(e.getMessage()));
    }
  }
}
