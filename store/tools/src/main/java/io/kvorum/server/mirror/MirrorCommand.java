package io.kvorum.server.mirror;

import com.google.protobuf.ByteString;
import io.kvorum.client.Cluster;
import io.kvorum.client.Credentials;
import io.kvorum.server.base.TextFile;
import io.kvorum.server.config.ArgumentBytes;
import io.kvorum.server.standby.DivergedException;
import io.kvorum.server.tls.ClientTlsFiles;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.ArgGroup;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code kvorum mirror}: follows one cluster into another until it is ended; begun again it goes on where it was. */
@Command(
    name = "mirror",
    sortOptions = false,
    description = "Copies a running etcd or Kvorum cluster into another one and keeps the copy up to date. It can resume after an import or an earlier run. It fails instead of skipping a change.")
public final class MirrorCommand implements Callable<Integer> {
  @ArgGroup(exclusive = false, multiplicity = "1")
  private Source source;

  @ArgGroup(exclusive = false, multiplicity = "1")
  private Target destination;

  @Option(names = "--exact", description = "also copy revisions, versions, users and compactions, so that clients can resume their watches; the destination must be the source at an earlier revision")
  private boolean exact;

  @Option(names = "--prefix", paramLabel = "PREFIX", defaultValue = "", description = "mirror only keys with this prefix (default: all)")
  private String prefix;

  @Option(names = "--from-revision", paramLabel = "REVISION", defaultValue = "0", description = "revision of the source's snapshot from which the destination was imported")
  private long fromRevision;

  @Option(names = "--until-caught-up", description = "exit once the destination has everything that the source had when the mirror started")
  private boolean untilCaughtUp;

  @Option(
      names = "--position-key", paramLabel = "KEY", defaultValue = "kvorum.io/mirror",
      description = "key in the destination that stores the progress of the mirror (default: ${DEFAULT-VALUE}); delete it after the migration")
  private String positionKey;

  @Option(names = {"-h", "--help"}, usageHelp = true, description = "print this help")
  private boolean help;

  private final PrintStream out;
  private final PrintStream err;

  private static final class Source {
    @Option(names = "--source", paramLabel = "URL", required = true, split = ",", description = "endpoints of the source: HOST:PORT,... or https://HOST:PORT,...")
    private List<String> endpoints;

    @Option(names = "--source-cacert", paramLabel = "FILE", description = "CA bundle that verifies this cluster's certificates")
    private Path caCertificate;

    @Option(names = "--source-cert", paramLabel = "FILE", description = "client certificate for mTLS")
    private Path certificate;

    @Option(names = "--source-key", paramLabel = "FILE", description = "private key of the client certificate")
    private Path key;

    @Option(names = "--source-user", paramLabel = "NAME", description = "user with the root role, or with permission to read the mirrored keys")
    private String user;

    @Option(names = "--source-password-file", paramLabel = "FILE", description = "file with the user's password")
    private Path passwordFile;
  }

  private static final class Target {
    @Option(names = "--destination", paramLabel = "URL", required = true, split = ",", description = "endpoints of the destination")
    private List<String> endpoints;

    @Option(names = "--destination-cacert", paramLabel = "FILE", description = "CA bundle that verifies this cluster's certificates")
    private Path caCertificate;

    @Option(names = "--destination-cert", paramLabel = "FILE", description = "client certificate for mTLS")
    private Path certificate;

    @Option(names = "--destination-key", paramLabel = "FILE", description = "private key of the client certificate")
    private Path key;

    @Option(names = "--destination-user", paramLabel = "NAME", description = "user with permission to write the mirrored keys and the position key")
    private String user;

    @Option(names = "--destination-password-file", paramLabel = "FILE", description = "file with the user's password")
    private Path passwordFile;
  }

  /**
   * @param out the result
   * @param err progress
   */
  public MirrorCommand(PrintStream out, PrintStream err) {
    this.out = out;
    this.err = err;
  }

  @Override
  public Integer call() throws IOException, InterruptedException {
    Cluster from = cluster(source.endpoints, source.caCertificate, source.certificate, source.key, source.user, source.passwordFile);
    Cluster to = cluster(destination.endpoints, destination.caCertificate, destination.certificate, destination.key, destination.user, destination.passwordFile);
    if (exact) {
      return exact(from, to);
    }
    err.println(
        "mirror: warning: the destination's revisions will differ from the source's, so a client that switches must list its keys again; a resumed watch would"
            + " silently miss events. To keep the revisions, use --exact or a standby (--standby-of).");
    try (Remote reading = new Remote("source", from, err);
        Remote writing = new Remote("destination", to, err)) {
      Mirror mirror = new Mirror(reading, writing, Span.prefix(prefix), ByteString.copyFrom(ArgumentBytes.of(positionKey)), untilCaughtUp, err, System::nanoTime);
      long reached = mirror.run(fromRevision);
      out.println("the destination has all changes up to revision " + reached + " of the source");
      return 0;
    } catch (GapException gap) {
      err.println("mirror: " + gap.getMessage());
      return 1;
    }
  }

  private int exact(Cluster from, Cluster to) throws IOException, InterruptedException {
    if (!prefix.isEmpty() || fromRevision != 0) {
      err.println("mirror: --exact copies all keys and continues at the destination's revision, so it takes neither --prefix nor --from-revision");
      return 2;
    }
    try {
      long reached = new ExactMirror(from, to, untilCaughtUp, Path.of(System.getProperty("java.io.tmpdir")), err).run();
      out.println("the destination is equal to the source at revision " + reached);
      return 0;
    } catch (DivergedException diverged) {
      err.println("mirror: " + diverged.getMessage() + "; restore the destination from a snapshot of the source, and start the mirror again");
      return 1;
    }
  }

  private static Cluster cluster(List<String> endpoints, Path caCertificate, Path certificate, Path key, String user, Path passwordFile) throws IOException {
    if ((certificate == null) != (key == null) || (user == null) != (passwordFile == null)) {
      throw new IOException("a certificate must be given with its key, and a user with a password file");
    }
    Credentials credentials = new Credentials.Nobody();
    if (user != null) {
      String first = TextFile.password(passwordFile);
      // A regular file is read for each login, so that it can follow a changed password. A pipe can be read only once.
      credentials = new Credentials.User(user, () -> Files.isRegularFile(passwordFile) ? TextFile.password(passwordFile) : first);
    }
    try {
      return Cluster.of(endpoints, ClientTlsFiles.of(caCertificate, certificate, key, false), credentials);
    } catch (IllegalArgumentException none) {
      throw new IOException(none.getMessage(), none);
    }
  }
}
