package io.kvorum.server.apply;

import io.kvorum.protocol.etcdserverpb.AlarmMember;
import io.kvorum.protocol.etcdserverpb.AlarmRequest;
import io.kvorum.protocol.etcdserverpb.AlarmType;
import io.kvorum.protocol.internal.MachineState;
import io.kvorum.server.metrics.MetricSource;
import io.kvorum.server.metrics.MetricsText;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * The replicated alarms. Changed by apply alone; {@link #active} may be asked by any thread.
 *
 * <p>Alarms are kept and listed by type, then by member id, so that every member lists and stores them alike.
 */
public final class Alarms implements MachinePart, MetricSource {
  // Only the Raft thread uses the sorted collections. Other threads read their immutable copies.
  private final TreeMap<Id, AlarmMember> byId = new TreeMap<>();
  private volatile List<AlarmMember> active = List.of();
  private final TreeSet<Long> reserveOnly = new TreeSet<>();
  private volatile List<Long> reserveAlarms = List.of();

  /** The members whose NOSPACE alarm only the disk reserve has caused, so that it may be cleared without a person; an immutable snapshot. */
  public List<Long> reserveAlarms() {
    return reserveAlarms;
  }

  /** Every raised alarm, by type and member id; an immutable snapshot. */
  public List<AlarmMember> active() {
    return active;
  }

  @Override
  public void collect(MetricsText out) {
    for (AlarmMember alarm : active) {
      out.gauge(
          "etcd_debugging_server_alarms",
          "Alarms for every member in cluster. 1 for 'server_id' label with current ID. 2 for 'alarm_type' label with type of this alarm",
          MetricsText.labels("alarm_type", alarm.getAlarm().name(), "server_id", Long.toHexString(alarm.getMemberID())), 1);
    }
  }

  /** Whether any member has raised an alarm of this type. */
  public boolean isActive(AlarmType type) {
    List<AlarmMember> now = active;
    for (int i = 0; i < now.size(); i++) {
      if (now.get(i).getAlarmValue() == type.getNumber()) {
        return true;
      }
    }
    return false;
  }

  /** Whether one member has raised an alarm of this type. */
  public boolean isActive(AlarmType type, long memberId) {
    for (AlarmMember alarm : active) {
      if (alarm.getAlarmValue() == type.getNumber() && alarm.getMemberID() == memberId) {
        return true;
      }
    }
    return false;
  }

  /**
   * Applies one alarm request.
   *
   * @param diskReserve whether only the disk reserve has caused an activation
   * @return what the request read or affected: all alarms of the asked type (NONE: all) for GET, the one alarm or nothing otherwise
   */
  List<AlarmMember> apply(AlarmRequest request, boolean diskReserve) {
    return switch (request.getAction()) {
      case GET -> list(request.getAlarmValue());
      case ACTIVATE -> activate(request, diskReserve);
      case DEACTIVATE -> deactivate(request);
      case UNRECOGNIZED -> List.of();
    };
  }

  private List<AlarmMember> list(int type) {
    if (type == AlarmType.NONE_VALUE) {
      return active;
    }
    return active.stream().filter(alarm -> alarm.getAlarmValue() == type).toList();
  }

  private List<AlarmMember> activate(AlarmRequest request, boolean diskReserve) {
    if (request.getAlarmValue() == AlarmType.NONE_VALUE) {
      return List.of();
    }
    AlarmMember alarm = AlarmMember.newBuilder().setMemberID(request.getMemberID()).setAlarmValue(request.getAlarmValue()).build();
    boolean isNew = byId.putIfAbsent(Id.of(alarm), alarm) == null;
    if (alarm.getAlarm() == AlarmType.NOSPACE && !diskReserve) {
      reserveOnly.remove(alarm.getMemberID());
    } else if (alarm.getAlarm() == AlarmType.NOSPACE && isNew) {
      reserveOnly.add(alarm.getMemberID());
    }
    publish();
    return List.of(alarm);
  }

  private List<AlarmMember> deactivate(AlarmRequest request) {
    AlarmMember removed = byId.remove(new Id(request.getAlarmValue(), request.getMemberID()));
    if (removed == null) {
      return List.of();
    }
    publish();
    return List.of(removed);
  }

  private void publish() {
    reserveOnly.removeIf(member -> !byId.containsKey(new Id(AlarmType.NOSPACE_VALUE, member)));
    active = List.copyOf(byId.values());
    reserveAlarms = List.copyOf(reserveOnly);
  }

  @Override
  public void save(MachineState.Builder checkpoint) {
    checkpoint.addAllAlarms(new ArrayList<>(byId.values())).addAllReserveAlarms(reserveOnly);
  }

  @Override
  public void restore(MachineState checkpoint) {
    byId.clear();
    reserveOnly.clear();
    reserveOnly.addAll(checkpoint.getReserveAlarmsList());
    for (AlarmMember alarm : checkpoint.getAlarmsList()) {
      byId.put(Id.of(alarm), alarm);
    }
    publish();
  }

  private record Id(int type, long memberId) implements Comparable<Id> {
    static Id of(AlarmMember alarm) {
      return new Id(alarm.getAlarmValue(), alarm.getMemberID());
    }

    @Override
    public int compareTo(Id other) {
      int byType = Integer.compare(type, other.type);
      return byType != 0 ? byType : Long.compareUnsigned(memberId, other.memberId);
    }
  }
}
