package io.kvorum.server.config;

import java.util.List;

/**
 * What a configuration that was read anew changes in a running member.
 *
 * @param config what counts from now on: the new values of options that can change while serving, the former ones of all others
 * @param changed options that have another value in it
 * @param waiting options whose new value needs a restart
 */
public record Reload(ServerConfig config, List<Options.Change> changed, List<Options.Change> waiting) {
  /**
   * @param running what counts now
   * @param fresh what a start would take now
   * @throws IllegalArgumentException when the new values do not go with those that stay
   */
  public static Reload of(ServerConfig running, ServerConfig fresh) {
    FlagTable table = FlagTable.create();
    List<Options.Change> all = running.options().changesTo(fresh.options());
    List<Options.Change> changed = all.stream().filter(change -> table.get(change.name()).isReloadable()).toList();
    List<Options.Change> waiting = all.stream().filter(change -> !changed.contains(change)).toList();
    if (waiting.isEmpty()) {
      return new Reload(fresh, changed, waiting);
    }
    try {
      ServerConfig next = ConfigParser.config(table, running.options().with(changed));
      // The options lack the allowed common names of clients, which a restart after a repair needs.
      return new Reload(
          new ServerConfig(
              next.name(), next.dataDir(), next.walDir(), next.listen(), next.cluster(), next.limits(), next.grpc(), next.http(), running.security(),
              next.maintenance(), next.auth(), next.featureGates(), next.log(), next.audit(), next.tracing(), next.options()),
          changed, waiting);
    } catch (ConfigException e) {
      throw new IllegalArgumentException(e.notice().keysAndValues().getLast().toString(), e);
    }
  }
}
