package io.kvorum.operator.runtime.local;

import io.kvorum.operator.crd.KvorumClusterStatus;
import io.kvorum.operator.shared.grpc.StoreAdmin.Endpoint;
import io.kvorum.operator.shared.status.TextTable;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Collectors;

/** What {@code kvorum up} shows of its members. */
final class MemberTable {
  private MemberTable() {}

  /** One row a member: name, id, role, version, endpoint. */
  static String render(KvorumClusterStatus status, List<Endpoint> endpoints) {
    Map<String, String> urls = endpoints.stream().collect(Collectors.toMap(Endpoint::member, Endpoint::clientUrl));
    List<List<String>> rows = new ArrayList<>();
    rows.add(List.of("NAME", "ID", "ROLE", "VERSION", "ENDPOINT"));
    for (KvorumClusterStatus.Member member : status.members()) {
      rows.add(
          List.of(
              member.name(), text(member.memberID()), member.role() == null ? "" : member.role().name().toLowerCase(Locale.ROOT),
              text(member.version()), urls.getOrDefault(member.name(), "")));
    }
    return "\n" + TextTable.render(rows) + "\n";
  }

  private static String text(String value) {
    return value == null ? "" : value;
  }

  /** @param program how the user has called kvorum */
  static String firstSteps(String program, List<Endpoint> endpoints, EtcdctlAccess access) {
    return """
        Try it in another terminal:

          export ETCDCTL_ENDPOINTS=%1$s
        %4$s  %2$s put hello world%3$s
          %2$s get hello%3$s
          %2$s watch hello%3$s

        etcdctl and any other etcd client work with these endpoints too.
        Ctrl-C stops all members; their data stays.

        """
        .formatted(
            String.join(",", endpoints.stream().map(Endpoint::clientUrl).toList()), EtcdctlAccess.quoted(Path.of(program)), access.flags(),
            access.login().isEmpty() ? "" : "  " + access.login() + "\n");
  }
}
