package io.kvorum.server.process;

import io.kvorum.server.config.Spelling;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;

/** Lists the commands for the help, and suggests a command for an unknown word. */
final class CommandList {
  private static final int TYPOS_MAX = 2;

  /** etcdctl's commands that Kvorum leaves to etcdctl. */
  private static final Set<String> OF_ETCDCTL =
      Set.of(
          "alarm",
          "auth",
          "check",
          "compact",
          "compaction",
          "defrag",
          "downgrade",
          "elect",
          "endpoint",
          "lease",
          "lock",
          "member",
          "move-leader",
          "role",
          "snapshot",
          "txn",
          "user");

  private static final Map<String, String> SYNONYMS =
      Map.ofEntries(
          Map.entry("set", "put"),
          Map.entry("delete", "del"),
          Map.entry("rm", "del"),
          Map.entry("ls", "get"),
          Map.entry("list", "get"),
          Map.entry("health", "status"),
          Map.entry("start", "up"),
          Map.entry("make-mirror", "mirror"));

  record Entry(String name, String summary) {}

  private record Group(String title, List<Entry> entries) {}

  private static final List<Group> GROUPS =
      List.of(
          new Group(
              "Get started",
              List.of(
                  new Entry("up", "Run a cluster on this machine"),
                  new Entry("console", "Serve the web console for a running cluster"))),
          new Group(
              "Use a cluster",
              List.of(
                  new Entry("put", "Write a key"),
                  new Entry("get", "Read a key or a range of keys"),
                  new Entry("del", "Delete a key or a range of keys"),
                  new Entry("undo", "Put a key or a prefix back as it was"),
                  new Entry("watch", "Print changes as they happen"),
                  new Entry("history", "List the past changes of a key or a prefix, with times"),
                  new Entry("deleted", "List deleted Kubernetes objects, with their undo"),
                  new Entry("status", "Show the members' roles, sizes and alarms"),
                  new Entry("disarm", "Disarm an alarm"),
                  new Entry("usage", "Show which prefixes fill the store"),
                  new Entry("quota", "List the quotas by prefix; also: quota set, quota delete"),
                  new Entry("top", "Show which clients load the cluster"),
                  new Entry("services", "List services; also: services drain, restore, weight"),
                  new Entry("reload", "Make members read their configuration file again"),
                  new Entry("agent", "Run a sidecar proxy for an application"))),
          new Group(
              "Back up and migrate",
              List.of(
                  new Entry("backup", "Take a backup; also: backup run, list, prune, delete"),
                  new Entry("verify", "Check that a backup can be restored"),
                  new Entry("restore", "Create a data directory from a backup or a point in time"),
                  new Entry("rehearse", "Check a migration while etcd still serves"),
                  new Entry("import", "Create a data directory from an etcd snapshot"),
                  new Entry("export", "Write an etcd snapshot of a stopped member"),
                  new Entry("standby", "Show a standby's state and lag; also: standby follow"),
                  new Entry("promote", "Make a standby accept writes"),
                  new Entry("mirror", "Copy a running cluster into another and follow it"))),
          new Group(
              "Other",
              List.of(
                  new Entry("inspect", "Print the state of a stopped member"),
                  new Entry("dump-log", "Print the Raft log of a stopped member"),
                  new Entry("completion", "Print the completion script for bash or zsh"),
                  new Entry("version", "Print the version"),
                  new Entry("help", "Print this help, or a command's"))));

  /** The help of a command shows the first line that begins with its name. */
  private static final String EXAMPLES =
      """
      put app/colour blue
      get app/ --prefix
      del app/ --prefix --dry-run
      undo app/ --prefix --time 20m
      watch app/ --prefix
      history app/ --prefix --since 2h
      deleted --since 2h
      status --cluster
      disarm NOSPACE
      usage app/ --depth 2
      quota list
      quota set app/ --max-keys 10000
      quota delete app/
      top --watch
      services list web
      services drain web web-1 --reason maintenance
      services restore web web-1
      services weight web web-1 5
      reload --cluster
      agent --endpoints m1:2379,m2:2379,m3:2379
      backup --endpoints m1:2379 --destination /backups
      backup run --endpoints m1:2379 --destination /backups --keep-last 7
      backup list --destination /backups
      backup prune --destination /backups --keep-last 7 --dry-run
      backup delete --destination /backups --id before-upgrade
      verify --destination /backups --latest
      restore --destination /backups --time 20m --data-dir m1.data
      rehearse --endpoints 127.0.0.1:2379
      import snapshot.db --data-dir m1.data
      export m1.data snapshot.db
      standby --endpoints standby:2379
      promote --endpoints standby:2379
      mirror --source old:2379 --destination new:2379 --until-caught-up
      inspect m1.data
      dump-log m1.data --index
      """;

  private CommandList() {}

  static String example(String command) {
    return EXAMPLES.lines().filter(line -> line.startsWith(command)).findFirst().orElse(command);
  }

  static List<Entry> all() {
    return GROUPS.stream().flatMap(group -> group.entries().stream()).toList();
  }

  static String help(String program) {
    StringBuilder text = new StringBuilder();
    text.append("Kvorum is a replicated key-value store with etcd's v3 API.\n\nUsage:\n");
    text.append("  %s COMMAND [ARGUMENT...]\n".formatted(program));
    text.append("  %s [FLAG...]              Run a member, with etcd's flags\n".formatted(program));
    text.append("\nExample:\n  %s %s\n".formatted(program, example("put")));
    for (Group group : GROUPS) {
      text.append('\n').append(group.title()).append(":\n");
      for (Entry entry : group.entries()) {
        text.append("  %-12s%s\n".formatted(entry.name(), entry.summary()));
      }
    }
    text.append("\nRun \"%s COMMAND --help\" for a command's flags.".formatted(program));
    text.append(" \"%s --help | less\" adds those of a member.".formatted(program));
    return text.append("\nUse etcdctl for leases, users and membership.\n").toString();
  }

  /** Returns the message for a word that is not a command. */
  static String unknown(String program, String word) {
    String refusal = program + ": \"" + word + "\" is not a command; ";
    if (OF_ETCDCTL.contains(word)) {
      return refusal + "use \"etcdctl " + word + "\", which works with Kvorum";
    }
    String typed = word.toLowerCase(Locale.ROOT);
    String meant =
        SYNONYMS.containsKey(typed)
            ? SYNONYMS.get(typed)
            : all().stream()
                .map(Entry::name)
                .filter(name -> isNear(typed, name))
                .min(Comparator.comparingInt(name -> Spelling.distance(typed, name)))
                .orElse(null);
    return refusal
        + (meant == null
            ? "see " + program + " --help"
            : "did you mean \"" + program + " " + meant + "\"?");
  }

  private static boolean isNear(String typed, String name) {
    return (typed.length() > TYPOS_MAX && name.startsWith(typed))
        || Spelling.distance(typed, name) <= Math.min(TYPOS_MAX, name.length() / 2);
  }
}
