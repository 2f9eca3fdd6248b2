package io.kvorum.server.runtime;

import io.grpc.ManagedChannel;
import io.kvorum.client.Address;
import io.kvorum.client.LimitedInput;
import io.kvorum.client.TextFile;
import io.kvorum.client.Tls;
import io.kvorum.files.CheckedFiles;
import io.kvorum.server.base.FileTrees;
import io.kvorum.server.config.ConfigParser;
import io.kvorum.server.config.FlagTable;
import io.kvorum.server.config.Parsed;
import io.kvorum.server.config.ServerConfig;
import io.kvorum.server.runtime.directory.StartException;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * A throwaway cluster of two members inside this process, for the warm-up. The members listen on
 * Unix sockets in a directory that only this user can enter. They use self-signed certificates
 * wherever the real member uses TLS.
 */
final class ScratchCluster implements AutoCloseable {
  private static final Tls ANY_SERVER = new Tls(Optional.empty(), Optional.empty(), true);
  private static final String SOCKETS_PREFIX = "kvorum-warm-up";

  /** A file in the data directory that holds the path of the socket directory. */
  private static final String SOCKETS_PATH_FILE = "sockets";

  private final Path data;
  private final Path sockets;
  private final boolean clientTls;
  private final boolean peerTls;
  private final List<Server> members = new ArrayList<>();

  /**
   * Creates the directories but starts no member. The caller must call {@link #delete} afterwards.
   */
  ScratchCluster(ServerConfig real, Path data) throws IOException {
    this.data = data;
    this.clientTls = real.listen().clientUrls().stream().anyMatch(ServerTls::isHttps);
    this.peerTls = real.listen().peerUrls().stream().anyMatch(ServerTls::isHttps);
    // The sockets are not in the data directory, because a socket's path is limited to 107 bytes.
    this.sockets = Files.createTempDirectory(SOCKETS_PREFIX).toAbsolutePath();
    try {
      Files.writeString(
          Files.createDirectories(data).resolve(SOCKETS_PATH_FILE), sockets.toString());
    } catch (IOException e) {
      Files.delete(sockets);
      throw e;
    }
  }

  /** Deletes the data of a scratch cluster, and its sockets if its process was killed. */
  static void delete(Path data) throws IOException {
    Path pathFile = data.resolve(SOCKETS_PATH_FILE);
    if (CheckedFiles.isRegularFile(pathFile)) {
      String path =
          new String(
              LimitedInput.read(pathFile, LimitedInput.TEXT_BYTES_MAX), StandardCharsets.UTF_8);
      // A crash may have truncated the path, which would then name another directory.
      if (path.matches("/[^\\x00]*" + SOCKETS_PREFIX + "[0-9]+")
          && CheckedFiles.isDirectory(Path.of(path), LinkOption.NOFOLLOW_LINKS)) {
        FileTrees.delete(Path.of(path));
      }
    }
    FileTrees.delete(data);
  }

  /** Starts member 0 or 1; the caller closes the connection to it. */
  ManagedChannel start(int member) throws IOException, StartException {
    String client = url(clientTls, "client" + member);
    List<String> flags =
        List.of(
            "--name=m" + member,
            "--data-dir=" + data.resolve("m" + member),
            "--listen-client-urls=" + client,
            "--advertise-client-urls=" + client,
            "--listen-peer-urls=" + peerUrl(member),
            "--initial-advertise-peer-urls=" + peerUrl(member),
            "--initial-cluster=m0=" + peerUrl(0) + ",m1=" + peerUrl(1),
            "--auto-tls=" + clientTls,
            "--peer-auto-tls=" + peerTls,
            "--max-wals=1");
    Parsed parsed = new ConfigParser(FlagTable.create(), TextFile::read).parse(flags, Map.of());
    if (!(parsed instanceof Parsed.Serve serve)) {
      throw new IOException("no socket can be in " + sockets + "; set java.io.tmpdir to another");
    }
    members.add(Server.start(serve.config()));
    return Address.parse(client, false).connect(ANY_SERVER).directExecutor().build();
  }

  private String peerUrl(int member) {
    return url(peerTls, "peer" + member);
  }

  private String url(boolean tls, String name) {
    return (tls ? "unixs://" : "unix://") + sockets.resolve(name);
  }

  @Override
  public void close() throws IOException {
    members.forEach(Server::close);
    FileTrees.delete(sockets);
  }
}
