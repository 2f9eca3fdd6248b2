package io.kvorum.server.cli;

import com.google.protobuf.ByteString;
import io.kvorum.protocol.etcdserverpb.KVGrpc;
import io.kvorum.protocol.etcdserverpb.PutRequest;
import io.kvorum.protocol.etcdserverpb.PutResponse;
import io.kvorum.server.config.ArgumentBytes;
import java.io.IOException;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code kvorum put}. */
@Command(
    name = "put",
    description = "Writes a key. Put -- before a key or value that begins with a dash.")
public final class PutCommand extends ClientCommand {
  /** Far above any --max-request-bytes that works, and low enough for the heap. */
  private static final int VALUE_BYTES_MAX = 256 << 20;

  @Parameters(index = "0", paramLabel = "KEY", description = "the key")
  private String key;

  @Parameters(
      index = "1",
      arity = "0..1",
      paramLabel = "VALUE",
      description = "the value (default: all of standard input)")
  private String value;

  @Option(names = "--lease", paramLabel = "ID", description = "lease to attach, in hexadecimal")
  private String lease = "0";

  @Option(names = "--prev-kv", description = "print the previous key and value")
  private boolean previous;

  @Option(names = "--ignore-value", description = "keep the current value")
  private boolean ignoreValue;

  @Option(names = "--ignore-lease", description = "keep the current lease")
  private boolean ignoreLease;

  public PutCommand(CommandContext shell) {
    super(shell);
  }

  @Override
  protected int run(Printer printer) throws IOException, InterruptedException {
    PutRequest request =
        PutRequest.newBuilder()
            .setKey(ByteString.copyFrom(ArgumentBytes.of(key)))
            .setLease(leaseId())
            .setValue(value())
            .setPrevKv(previous)
            .setIgnoreValue(ignoreValue)
            .setIgnoreLease(ignoreLease)
            .build();
    try (Session session = open()) {
      PutResponse response = session.call(Session.Kind.WRITE, KVGrpc.getPutMethod(), request);
      if (printer.isJson()) {
        printer.line(Printer.json(response));
      } else {
        printer.line("OK");
        if (response.hasPrevKv()) {
          printer.pair(response.getPrevKv());
        }
      }
    }
    printer.flush();
    return 0;
  }

  private long leaseId() {
    try {
      return Long.parseLong(lease, 16);
    } catch (NumberFormatException malformed) {
      throw new IllegalArgumentException(
          "--lease must be a hexadecimal lease id, not " + lease, malformed);
    }
  }

  private ByteString value() throws IOException {
    if (ignoreValue) {
      if (value != null) {
        throw new IllegalArgumentException("--ignore-value cannot be combined with a value");
      }
      return ByteString.EMPTY;
    }
    if (value != null) {
      return ByteString.copyFrom(ArgumentBytes.of(value));
    }
    byte[] input = shell.in().readNBytes(VALUE_BYTES_MAX + 1);
    if (input.length == 0) {
      throw new IllegalArgumentException(
          "no value: give it as an argument or on standard input; '' is the empty value");
    }
    if (input.length > VALUE_BYTES_MAX) {
      throw new IllegalArgumentException("the value on standard input is larger than 256 MiB");
    }
    return ByteString.copyFrom(input);
  }
}
