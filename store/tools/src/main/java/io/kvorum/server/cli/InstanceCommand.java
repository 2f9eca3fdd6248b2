package io.kvorum.server.cli;

import com.google.protobuf.ByteString;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.kvorum.client.registration.BlockingCalls;
import io.kvorum.client.registration.InstanceAdmin;
import io.kvorum.client.registration.InstanceState;
import io.kvorum.server.quota.PrefixText;
import java.io.IOException;
import java.security.SecureRandom;
import java.time.Duration;
import picocli.CommandLine.Parameters;

/** The base class of the commands that change one instance, and then print it. */
abstract class InstanceCommand extends ServicesCommand {
  static final String RETENTION_HELP = "how long this outlives the instance (default: 24h)";

  @Parameters(index = "0", paramLabel = "SERVICE", description = "the name of the service")
  private String service;

  @Parameters(index = "1", paramLabel = "INSTANCE", description = "the name of the instance")
  private String instance;

  InstanceCommand(CommandContext shell) {
    super(shell);
  }

  abstract InstanceAdmin.Result change(InstanceAdmin admin, ByteString key);

  Duration retention() {
    return InstanceAdmin.RETENTION;
  }

  /** Returns what to append to the reason for a refusal. */
  String advice(InstanceAdmin.Refusal refusal) {
    return "";
  }

  @Override
  protected final int run(Printer printer) throws IOException, InterruptedException {
    if (service.isEmpty() || instance.isEmpty()) {
      throw new IllegalArgumentException("SERVICE and INSTANCE must not be empty");
    }
    ByteString key = prefix().concat(bytes(service)).concat(SLASH).concat(bytes(instance));
    InstanceAdmin.Result result;
    try (Session session = open()) {
      result =
          change(
              new InstanceAdmin(new SessionCalls(session), retention(), new SecureRandom()), key);
    }
    if (result.refusal().isPresent()) {
      InstanceAdmin.Refusal refusal = result.refusal().get();
      return fail(
          FAILED,
          PrefixText.of(key) + " was not changed, because " + refusal.text() + advice(refusal));
    }
    InstanceState state = result.state();
    InstanceRow row = InstanceRow.of(prefix(), state);
    if (printer.isJson()) {
      printer.line(row.json());
    } else {
      Table table = new Table(0, InstanceRow.HEADINGS);
      table.add(row.cells(printer));
      table.print(printer);
    }
    printer.flush();
    if (state.entry().isPresent()
        && !state.obeysOverrides()
        && (state.isDrainRequested() || state.weightOverride().isPresent())) {
      warn("the change lasts only until the instance's registrant writes the entry again");
    }
    return 0;
  }

  private record SessionCalls(Session session) implements BlockingCalls {
    @Override
    public <Q, A> A read(MethodDescriptor<Q, A> method, Q request) {
      return call(Session.Kind.LINEARIZABLE_READ, method, request);
    }

    @Override
    public <Q, A> A write(MethodDescriptor<Q, A> method, Q request) {
      return call(Session.Kind.WRITE, method, request);
    }

    private <Q, A> A call(Session.Kind kind, MethodDescriptor<Q, A> method, Q request) {
      try {
        return session.call(kind, method, request);
      } catch (IOException unreachable) {
        throw Status.UNAVAILABLE.withDescription(unreachable.getMessage()).asRuntimeException();
      } catch (InterruptedException interrupted) {
        Thread.currentThread().interrupt();
        throw Status.CANCELLED.withDescription("interrupted").asRuntimeException();
      }
    }
  }
}
