package io.kvorum.spring;

import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.springframework.cloud.client.discovery.event.HeartbeatEvent;
import org.springframework.context.ApplicationEventPublisher;
import org.springframework.scheduling.concurrent.CustomizableThreadFactory;

/**
 * Publishes the {@link HeartbeatEvent} on which Spring Cloud Gateway refreshes its routes.
 * Listeners may block, so they run on a separate thread, and at most one more event waits.
 */
final class HeartbeatPublisher implements AutoCloseable {
  private final ApplicationEventPublisher events;
  private final AtomicLong changes = new AtomicLong();
  private final ThreadPoolExecutor executor;

  HeartbeatPublisher(ApplicationEventPublisher events) {
    this.events = events;
    CustomizableThreadFactory threads = new CustomizableThreadFactory("kvorum-heartbeat-");
    threads.setDaemon(true);
    executor =
        new ThreadPoolExecutor(
            0,
            1,
            1,
            TimeUnit.MINUTES,
            new ArrayBlockingQueue<>(1),
            threads,
            new ThreadPoolExecutor.DiscardPolicy());
  }

  void publish() {
    executor.execute(
        () -> events.publishEvent(new HeartbeatEvent(this, changes.incrementAndGet())));
  }

  @Override
  public void close() {
    executor.shutdownNow();
  }
}
