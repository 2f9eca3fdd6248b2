package io.kvorum.spring;

import io.kvorum.client.FollowedInstances;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;
import org.springframework.boot.convert.DurationUnit;

/**
 * The properties under {@code kvorum.discovery}.
 *
 * @param keepExpired how long the instances of a service stay when most of their leases expire at
 *     once; zero for not at all
 */
@ConfigurationProperties("kvorum.discovery")
public record KvorumDiscoveryProperties(
    @DefaultValue("0s") @DurationUnit(ChronoUnit.SECONDS) Duration keepExpired) {
  /** Rejects a period that is negative or longer than 24 hours. */
  public KvorumDiscoveryProperties {
    FollowedInstances.checked(keepExpired);
  }
}
