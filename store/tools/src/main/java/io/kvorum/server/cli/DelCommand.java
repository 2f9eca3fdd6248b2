package io.kvorum.server.cli;

import com.google.protobuf.ByteString;
import io.grpc.StatusRuntimeException;
import io.kvorum.client.Calls;
import io.kvorum.kubernetes.StoredObject;
import io.kvorum.protocol.etcdserverpb.DeleteRangeRequest;
import io.kvorum.protocol.etcdserverpb.DeleteRangeResponse;
import io.kvorum.protocol.etcdserverpb.KVGrpc;
import io.kvorum.protocol.etcdserverpb.RangeRequest;
import io.kvorum.protocol.etcdserverpb.TxnRequest;
import io.kvorum.protocol.mvccpb.KeyValue;
import java.io.IOException;
import java.time.Duration;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code kvorum del}. */
@Command(
    name = "del",
    description = "Deletes a key or a range of keys, and prints how many it deleted.")
public final class DelCommand extends ClientCommand {
  private static final Duration TIME_TO_CANCEL = Duration.ofSeconds(2);
  private static final Duration TIME_TO_REPORT = Duration.ofSeconds(10);

  /** JSON needs several copies of each value in base64. */
  private static final int HEAP_BYTES_PER_PRINTED_BYTE = 10;

  @Parameters(index = "0", paramLabel = "KEY", description = "the key, or the first of the range")
  private String key;

  @Parameters(
      index = "1",
      arity = "0..1",
      paramLabel = "RANGE_END",
      description = "the first key after the range")
  private String end;

  @Option(names = "--prefix", description = "delete all keys that begin with KEY")
  private boolean prefix;

  @Option(names = "--from-key", description = "delete KEY and all keys after it")
  private boolean fromKey;

  @Option(names = "--range", description = "delete up to RANGE_END, or all keys, without a warning")
  private boolean confirmedRange;

  @Option(names = "--prev-kv", description = "print the deleted keys and values")
  private boolean previous;

  @Option(names = "--dry-run", description = "print the same result, but delete nothing")
  private boolean dryRun;

  @Option(names = "--atomic", description = "use one revision, even for objects of Kubernetes")
  private boolean atomic;

  public DelCommand(CommandContext shell) {
    super(shell);
  }

  @Override
  protected int run(Printer printer) throws IOException, InterruptedException {
    KeyRange range = KeyRange.of(key, end, prefix, fromKey);
    if ((end != null || (key.isEmpty() && (prefix || fromKey))) && !confirmedRange && !dryRun) {
      // "del a b" looks as if it deleted two keys. etcdctl also waits.
      String which =
          end == null ? "of the cluster" : "from \"%s\" up to \"%s\"".formatted(key, end);
      warn(
          "deleting ALL keys %s in %d seconds; press Ctrl-C to cancel, or"
                  .formatted(which, TIME_TO_CANCEL.toSeconds())
              + " give --range to skip this delay");
      Thread.sleep(TIME_TO_CANCEL);
    }
    try (Session session = open()) {
      boolean singly = !atomic && !range.end().isEmpty() && hasObjects(session, range);
      if (singly) {
        warn("Kubernetes needs a revision for each key, so this is not atomic; see --atomic");
      }
      if (singly && !dryRun) {
        try (var exit = new DelayedExit(TIME_TO_REPORT)) {
          deleteEach(session, range, printer, exit);
        }
      } else {
        print(dryRun ? preview(session, range) : delete(session, range), printer);
      }
    }
    return 0;
  }

  private void print(DeleteRangeResponse response, Printer printer) throws IOException {
    if (printer.isJson()) {
      printer.line(Printer.json(response));
    } else {
      printer.line(response.getDeleted());
      for (KeyValue pair : response.getPrevKvsList()) {
        printer.bytes(dryRun ? printer.harmless(pair.getKey()) : pair.getKey());
        printer.bytes(dryRun ? printer.harmless(pair.getValue()) : pair.getValue());
      }
    }
    printer.flush();
  }

  private static boolean hasObjects(Session session, KeyRange range)
      throws IOException, InterruptedException {
    try {
      return KeyReader.findsObjects(session::range, range, StoredObject::isUnderItsOwnKey);
    } catch (StatusRuntimeException failed) {
      // A user may have the permission to write without that to read.
      if (Calls.isRefusal(failed.getStatus())) {
        return false;
      }
      throw failed;
    }
  }

  private DeleteRangeResponse delete(Session session, KeyRange range)
      throws IOException, InterruptedException {
    var request = DeleteRangeRequest.newBuilder().setKey(range.key()).setRangeEnd(range.end());
    request.setPrevKv(previous);
    return session.call(Session.Kind.WRITE, KVGrpc.getDeleteRangeMethod(), request.build());
  }

  /** It skips newer keys, so that it ends although controllers create more. */
  private void deleteEach(Session session, KeyRange range, Printer printer, DelayedExit exit)
      throws IOException, InterruptedException {
    requirePermission(session, range);
    var total = DeleteRangeResponse.newBuilder().setHeader(session.header(range));
    long began = total.getHeader().getRevision();
    KeyReader keys = session.keys(range, 0);
    long room = Runtime.getRuntime().maxMemory() / HEAP_BYTES_PER_PRINTED_BYTE;
    try {
      for (KeyValue pair; (pair = keys.next()) != null; ) {
        if (exit.isSignalled()) {
          throw new IOException("a signal has interrupted the command");
        }
        if (pair.getCreateRevision() <= began) {
          if (previous && (room -= pair.getSerializedSize()) < 0 && total.getDeleted() > 0) {
            throw new IOException("this command's heap cannot hold more values for --prev-kv");
          }
          var one = delete(session, new KeyRange(pair.getKey(), ByteString.EMPTY));
          total.setHeader(one.getHeader()).addAllPrevKvs(one.getPrevKvsList());
          total.setDeleted(total.getDeleted() + one.getDeleted());
        }
      }
    } catch (IOException | StatusRuntimeException failed) {
      warn("the command has stopped after " + total.getDeleted() + " keys; repeat it for the rest");
      throw failed;
    } finally {
      print(total.build(), printer);
    }
  }

  private static void requirePermission(Session session, KeyRange range)
      throws IOException, InterruptedException {
    // Without a comparison, the second branch never runs, but the server checks its permission.
    var check = TxnRequest.newBuilder();
    var delete = check.addFailureBuilder().getRequestDeleteRangeBuilder();
    delete.setKey(range.key()).setRangeEnd(range.end());
    session.call(Session.Kind.LINEARIZABLE_READ, KVGrpc.getTxnMethod(), check.build());
  }

  private DeleteRangeResponse preview(Session session, KeyRange range)
      throws IOException, InterruptedException {
    var keys = RangeRequest.newBuilder().setKey(range.key()).setRangeEnd(range.end());
    var request = keys.setCountOnly(!previous).build();
    var found = session.call(Session.Kind.LINEARIZABLE_READ, KVGrpc.getRangeMethod(), request);
    warn("this is a dry run, so nothing was deleted");
    try {
      requirePermission(session, range);
    } catch (StatusRuntimeException failed) {
      if (!Calls.isRefusal(failed.getStatus())) {
        throw failed;
      }
      warn("you may read these keys, but deleting them needs the permission to write them");
    }
    var response = DeleteRangeResponse.newBuilder().setHeader(found.getHeader());
    return response.setDeleted(found.getCount()).addAllPrevKvs(found.getKvsList()).build();
  }
}
