package io.kvorum.server.mirror;

import com.google.protobuf.ByteString;
import io.kvorum.client.ConnectionFlag;
import io.kvorum.client.ConnectionSettings;
import io.kvorum.server.cli.ConnectionOptions;
import io.kvorum.server.cli.KeyRange;
import io.kvorum.server.cli.OutputOptions;
import io.kvorum.server.config.ArgumentBytes;
import io.kvorum.server.standby.DivergedException;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/**
 * {@code kvorum mirror}: follows one cluster into another until it is ended; begun again it goes on
 * where it was.
 */
@Command(
    name = "mirror",
    footer =
        "%nUnless flags contradict them, ETCDCTL_ENDPOINTS and the other variables describe the"
            + " source. They never apply to the destination.",
    description =
        "Copies a running etcd or Kvorum cluster into another one and keeps the copy up to date. It"
            + " can resume after an import or an earlier run. It fails instead of skipping a"
            + " change, or overwriting another client's write.")
public final class MirrorCommand implements Callable<Integer> {
  private CommandSpec spec;
  private ConnectionOptions source;
  private ConnectionOptions destination;

  @Option(
      names = "--exact",
      description =
          "also copy revisions, versions, users and compactions, so that clients can resume their"
              + " watches; the destination must be the source at an earlier revision")
  private boolean exact;

  @Option(
      names = "--prefix",
      paramLabel = "PREFIX",
      defaultValue = "",
      description = "mirror only keys with this prefix (default: all)")
  private String prefix;

  @Option(
      names = "--from-revision",
      paramLabel = "REVISION",
      defaultValue = "0",
      description = "revision of the source's snapshot from which the destination was imported")
  private long fromRevision;

  @Option(
      names = "--until-caught-up",
      description =
          "exit once the destination has everything that the source had when the mirror started")
  private boolean untilCaughtUp;

  @Option(
      names = "--position-key",
      paramLabel = "KEY",
      defaultValue = "kvorum.io/mirror",
      description =
          "key in the destination that stores the progress of the mirror (default:"
              + " ${DEFAULT-VALUE}); delete it after the migration")
  private String positionKey;

  @Option(
      names = "--drop-v2-keys",
      description = "continue although the source has keys of etcd's v2 API, which are not copied")
  private boolean dropV2Keys;

  @Mixin private OutputOptions output;

  private final PrintStream out;
  private final PrintStream err;
  private final Map<String, String> environment;

  /** Creates the command with variables that may describe the source. */
  public MirrorCommand(PrintStream out, PrintStream err, Map<String, String> environment) {
    this.out = out;
    this.err = err;
    this.environment = environment;
  }

  @Spec
  void addConnectionFlags(CommandSpec command) {
    spec = command;
    source = options(command, "--source");
    destination = options(command, "--destination");
  }

  private static ConnectionOptions options(CommandSpec command, String side) {
    return new ConnectionOptions(command, flag -> new String[] {option(side, flag)}, Map.of());
  }

  private static String option(String side, ConnectionFlag flag) {
    return flag == ConnectionFlag.ENDPOINTS ? side : side + flag.option().substring(1);
  }

  @Override
  public Integer call() throws IOException, InterruptedException {
    MirrorSide from = side("--source", source, environment);
    MirrorSide to = side("--destination", destination, Map.of());
    if (exact) {
      return exact(from, to);
    }
    try (Remote reading = new Remote("source", from.cluster(), from.limits(), err);
        Remote writing = new Remote("destination", to.cluster(), to.limits(), err)) {
      Mirror mirror =
          new Mirror(
              reading,
              writing,
              KeyRange.prefix(prefix),
              ByteString.copyFrom(ArgumentBytes.of(positionKey)),
              untilCaughtUp,
              err,
              System::nanoTime);
      long reached = mirror.run(fromRevision, dropV2Keys);
      String text = "the destination has all changes up to revision " + reached + " of the source";
      out.println(output.either(text, Map.of("revision", reached)));
      return 0;
    } catch (GapException gap) {
      err.println("mirror: " + gap.getMessage());
      return 1;
    }
  }

  private int exact(MirrorSide from, MirrorSide to) throws IOException, InterruptedException {
    if (!prefix.isEmpty() || fromRevision != 0) {
      err.println(
          "mirror: --exact copies all keys and continues at the destination's revision, so it takes"
              + " neither --prefix nor --from-revision");
      return 2;
    }
    try {
      long reached =
          new ExactMirror(
                  from, to, untilCaughtUp, Path.of(System.getProperty("java.io.tmpdir")), err)
              .run(dropV2Keys);
      String text = "the destination is equal to the source at revision " + reached;
      out.println(output.either(text, Map.of("revision", reached)));
      return 0;
    } catch (DivergedException diverged) {
      err.println(
          "mirror: "
              + diverged.getMessage()
              + "; save what other clients have written to the destination, restore the destination"
              + " from a snapshot of the source, and start the mirror again");
      return 1;
    }
  }

  private MirrorSide side(String flag, ConnectionOptions options, Map<String, String> variables)
      throws IOException {
    ConnectionSettings settings =
        options
            .given()
            .withVariablesOfSameCluster(
                variables, each -> option(flag, each), note -> err.println("mirror: " + note));
    if (!settings.namesCluster()) {
      throw new ParameterException(
          spec.commandLine(), "Missing required option: '" + flag + "=URL'");
    }
    // A prompt would not say which cluster gets the password.
    if (settings.lacksPassword()) {
      throw new IOException(flag + "-user needs a password: give " + flag + "-password-file");
    }
    try {
      return new MirrorSide(options.clusterToCopy(settings), settings.limits());
    } catch (IllegalArgumentException invalid) {
      throw new IOException("in the " + flag + " flags: " + invalid.getMessage(), invalid);
    }
  }
}
