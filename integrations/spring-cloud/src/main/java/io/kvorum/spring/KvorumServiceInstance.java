package io.kvorum.spring;

import java.net.URI;
import java.util.Map;
import java.util.Optional;
import org.springframework.cloud.client.serviceregistry.Registration;

/**
 * An entry in Kvorum as a Spring Cloud service instance.
 *
 * @param service the name of the service
 * @param entry the entry; the metadata {@code secure=true} means that the instance serves TLS
 */
public record KvorumServiceInstance(String service, io.kvorum.discovery.ServiceInstance entry)
    implements Registration {
  static final String SECURE = "secure";

  @Override
  public String getInstanceId() {
    return entry.name();
  }

  @Override
  public String getServiceId() {
    return service;
  }

  @Override
  public String getHost() {
    return entry.host();
  }

  @Override
  public int getPort() {
    return entry.port();
  }

  @Override
  public boolean isSecure() {
    return Boolean.parseBoolean(entry.metadata().get(SECURE));
  }

  @Override
  public String getScheme() {
    return isSecure() ? "https" : "http";
  }

  @Override
  public URI getUri() {
    return URI.create(getScheme() + "://" + entry.address());
  }

  /** Returns the URI of a named port, or nothing if the instance has no port of this name. */
  public Optional<URI> getUri(String portName) {
    return entry.address(portName).map(address -> URI.create(getScheme() + "://" + address));
  }

  /** Returns the named ports, which are also in the metadata as {@code port.NAME}. */
  public Map<String, Integer> getPorts() {
    return entry.ports();
  }

  @Override
  public Map<String, String> getMetadata() {
    return entry.metadata();
  }
}
