package io.kvorum.server.cli;

import io.kvorum.protocol.etcdserverpb.AlarmRequest;
import io.kvorum.protocol.etcdserverpb.MaintenanceGrpc;
import java.io.IOException;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** {@code kvorum disarm}. Unlike etcdctl's command, it can refuse another cluster. */
@Command(description = "Disarms one type of alarm, and prints for how many members it was raised.")
public final class DisarmCommand extends ClientCommand {
  @Parameters(arity = "0..1", paramLabel = "ALARM", description = "NOSPACE (default) or CORRUPT")
  private String type = "NOSPACE";

  public DisarmCommand(CommandContext shell) {
    super(shell);
  }

  @Override
  protected int run(Printer printer) throws IOException, InterruptedException {
    if (!type.matches("NOSPACE|CORRUPT")) {
      throw new IllegalArgumentException("ALARM must be NOSPACE or CORRUPT");
    }
    var method = MaintenanceGrpc.getAlarmMethod();
    var request = AlarmRequest.newBuilder();
    int cleared = 0;
    try (Session session = open()) {
      var raised = session.call(Session.Kind.LINEARIZABLE_READ, method, request.build());
      request.setAction(AlarmRequest.AlarmAction.DEACTIVATE);
      for (var alarm : raised.getAlarmsList()) {
        if (alarm.getAlarm().name().equals(type)) {
          request.setAlarm(alarm.getAlarm()).setMemberID(alarm.getMemberID());
          cleared += session.call(Session.Kind.WRITE, method, request.build()).getAlarmsCount();
        }
      }
    }
    printer.line(cleared);
    printer.flush();
    return 0;
  }
}
