package io.kvorum.operator.process;

import io.fabric8.kubernetes.api.model.Node;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.kvorum.operator.injection.dns.ClusterDns;
import io.kvorum.operator.injection.kubernetes.InjectionWatch;
import io.kvorum.operator.injection.kubernetes.KubernetesWebhook;
import io.kvorum.operator.injection.kubernetes.webhook.Admission;
import io.kvorum.operator.injection.kubernetes.webhook.DrainDeadlock;
import io.kvorum.operator.injection.kubernetes.webhook.RefusalEvents;
import io.kvorum.operator.injection.kubernetes.webhook.ServingKeeper;
import io.kvorum.operator.injection.kubernetes.webhook.WebhookServer;
import io.kvorum.operator.shared.certificates.Issuer;
import io.kvorum.operator.shared.certificates.Leaf;
import io.kvorum.operator.shared.kubernetes.EventPublisher;
import io.kvorum.operator.users.kubernetes.WorkloadCaches;
import io.vertx.core.Vertx;
import java.io.IOException;
import java.net.HttpURLConnection;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Clock;
import java.util.List;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.logging.Level;
import java.util.logging.Logger;

/** The webhook of one replica: every replica answers, the one that leads keeps the certificate. */
final class WebhookProcess implements AutoCloseable {
  private static final Logger LOG = Logger.getLogger(WebhookProcess.class.getName());
  private static final String COMMON_NAME = "kvorum-webhook";
  private static final Path RESOLV_CONF = Path.of("/etc/resolv.conf");

  /** How soon another replica's certificate is shown here, and how soon what went wrong is tried again. */
  private static final int PASS_SECONDS = 5;

  private static final int DRAIN_CHECK_SECONDS = 10;

  private final ScheduledExecutorService timer = Executors.newScheduledThreadPool(2, Thread.ofPlatform().daemon().name("webhook-timer").factory());
  private final WebhookServer server;
  private final ServingKeeper keeper;
  private final Runnable report;
  private final BooleanSupplier drainDeadlocked;
  private volatile boolean givesWay;
  private String told = "";

  WebhookProcess(Settings settings, KubernetesClient client, Vertx vertx, Clock clock, BooleanSupplier leads, WorkloadCaches workloads) {
    String namespace = settings.leaseNamespace();
    String service = settings.webhookService();
    KubernetesWebhook objects =
        new KubernetesWebhook(client, new KubernetesWebhook.Place(namespace, service + "-webhook", service + "-" + namespace), settings.namespaces(), clusterDns(settings));
    Leaf leaf = new Leaf(COMMON_NAME, names(service, namespace, settings.defaults().clusterDomain()), List.of());
    RefusalEvents refusals = new RefusalEvents();
    server = new WebhookServer(vertx, settings.webhookPort(), new Admission(objects, settings.defaults(), settings.failurePolicy(), refusals)::answer);
    keeper =
        new ServingKeeper(
            objects, new ServingKeeper.Place(namespace, service + "-webhook", leaf), new Issuer(new SecureRandom()), clock, leads, server::show);
    EventPublisher events = new EventPublisher(client, clock, settings.instance());
    InjectionWatch watch = new InjectionWatch(clock, objects, settings.defaults(), events::publishOnce);
    report = () -> {
      refusals.publish(objects, events::publishEachMessageOnce);
      watch.report(leads.getAsBoolean() ? workloads.agentPods() : List.of(), pod -> client.resource(pod).get());
    };
    DrainDeadlock deadlock = new DrainDeadlock(settings.instance(), node -> cordoned(client.nodes().withName(node).get()));
    drainDeadlocked = () -> deadlock.observe(replicas(client, namespace), clock.instant());
  }

  private static List<Pod> replicas(KubernetesClient client, String namespace) {
    return client.pods().inNamespace(namespace).withLabel("app.kubernetes.io/name", "kvorum-operator").list().getItems();
  }

  private static boolean cordoned(Node node) {
    return node != null && Boolean.TRUE.equals(node.getSpec().getUnschedulable());
  }

  private static ClusterDns clusterDns(Settings settings) {
    String resolvConf = "";
    try {
      resolvConf = Files.readString(RESOLV_CONF);
    } catch (IOException e) {
      LOG.log(Level.WARNING, "cannot read {0}, so kvorum.io/dns needs the chart value injection.dns.nameservers: {1}", new Object[] {RESOLV_CONF, e});
    }
    ClusterDns dns = settings.clusterDns(resolvConf);
    LOG.log(
        Level.INFO, "pods with kvorum.io/dns get the nameservers {0}, the cluster domain {1} and the further search domains {2}",
        new Object[] {dns.nameservers(), dns.domain(), dns.nodeSearches()});
    return dns;
  }

  private static List<String> names(String service, String namespace, String domain) {
    String full = service + "." + namespace;
    return List.of(service, full, full + ".svc", full + ".svc." + domain);
  }

  private void reportPods() {
    try {
      report.run();
    } catch (RuntimeException e) {
      LOG.log(Level.WARNING, "cannot report the pods that have no agent, trying again: {0}", e.getMessage());
    }
  }

  void start() {
    timer.scheduleWithFixedDelay(this::pass, 0, PASS_SECONDS, TimeUnit.SECONDS);
    var _ = timer.scheduleWithFixedDelay(this::reportPods, PASS_SECONDS, PASS_SECONDS, TimeUnit.SECONDS);
    var _ = timer.scheduleWithFixedDelay(this::checkDrain, DRAIN_CHECK_SECONDS, DRAIN_CHECK_SECONDS, TimeUnit.SECONDS);
  }

  private void checkDrain() {
    boolean deadlocked = false;
    try {
      deadlocked = drainDeadlocked.getAsBoolean();
    } catch (RuntimeException e) {
      LOG.log(Level.WARNING, "cannot check whether the PodDisruptionBudget of the operator blocks a drain: {0}", e.getMessage());
    }
    if (deadlocked && !givesWay) {
      LOG.warning(
          "this pod's node is cordoned and no node takes another replica, so the pod reports that it is not ready, which lets a drain evict it;"
              + " the webhook may be unavailable until you uncordon or add a node");
    }
    givesWay = deadlocked;
  }

  private void pass() {
    try {
      keeper.pass();
      told = "";
    } catch (RuntimeException e) { // whatever it is, the next pass may fare better
      boolean otherReplicaWasFirst = e instanceof KubernetesClientException refusal && refusal.getCode() == HttpURLConnection.HTTP_CONFLICT;
      if (!otherReplicaWasFirst && !told.equals(String.valueOf(e.getMessage()))) {
        LOG.log(Level.WARNING, "cannot renew or load the certificate of the webhook: {0}", e.getMessage());
        told = String.valueOf(e.getMessage());
      }
    }
  }

  boolean ready() {
    return server.listening() && !givesWay;
  }

  @Override
  public void close() {
    timer.shutdownNow();
    server.close();
  }

  /** Nothing of it is under way any more. */
  boolean idle() {
    try {
      return timer.awaitTermination(PASS_SECONDS, TimeUnit.SECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return false;
    }
  }
}
