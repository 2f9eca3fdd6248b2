package io.kvorum.server.agent.dns;

import java.util.List;

/** The registered services, as this agent knows them. All names are in lower case. Thread-safe. */
public interface ServiceTable {
  /** Returns false before the services are loaded, and while the agent may not read them. */
  boolean isKnown();

  /**
   * Returns the instances of a service, or none if there is no such service. Their order is
   * arbitrary, but a change of one instance does not move the others.
   */
  List<ServiceInstance> instances(String service);

  /** Returns whether the name of a service ends with a dot and this suffix. */
  boolean hasServicesBelow(String suffix);

  /** Returns the revision of the last change, which is the zone's serial number. */
  long serial();
}
