package io.kvorum.server.agent.dns;

import io.kvorum.server.metrics.LabelledCounter;
import io.kvorum.server.metrics.MetricSource;
import io.kvorum.server.metrics.MetricsText;
import java.util.Locale;
import java.util.concurrent.atomic.LongAdder;

/** Counts DNS queries. Thread-safe. */
final class DnsMeter implements MetricSource {
  /** Why a forwarded query got no response. */
  enum ForwardFailure {
    NO_RESPONSE(
        "no upstream resolver responded; check that they are reachable, and that they do not"
            + " forward to this agent"),
    LOOP("an upstream resolver seems to forward queries back to this agent"),
    OVERLOAD("too many queries are waiting for the upstream resolvers");

    private final String explanation;

    ForwardFailure(String explanation) {
      this.explanation = explanation;
    }

    String explanation() {
      return explanation;
    }
  }

  private final LabelledCounter types = new LabelledCounter();
  private final LabelledCounter codes = new LabelledCounter();
  private final LabelledCounter forwardFailures = new LabelledCounter();
  private final LongAdder forwarded = new LongAdder();
  private final LongAdder truncated = new LongAdder();
  private final LongAdder malformed = new LongAdder();
  private final LongAdder connections = new LongAdder();
  private final LongAdder refusedConnections = new LongAdder();

  /** Counts a response. The type is 0 if the query had no question. */
  void answered(int type, int code, boolean wasTruncated) {
    types.increment(type(type));
    codes.increment(code(code));
    if (wasTruncated) {
      truncated.increment();
    }
  }

  void malformed() {
    malformed.increment();
  }

  void forwarded() {
    forwarded.increment();
  }

  void forwardFailed(ForwardFailure reason) {
    forwardFailures.increment(reason.name().toLowerCase(Locale.ROOT));
  }

  /** Counts a TCP connection that was accepted, or refused because there are too many. */
  void connected(boolean accepted) {
    (accepted ? connections : refusedConnections).increment();
  }

  private static String type(int type) {
    return switch (type) {
      case Resource.A -> "A";
      case Resource.AAAA -> "AAAA";
      case Resource.SRV -> "SRV";
      case Resource.CNAME -> "CNAME";
      case Resource.SOA -> "SOA";
      case Resource.NS -> "NS";
      case Resource.ANY -> "ANY";
      default -> "other";
    };
  }

  private static String code(int code) {
    return switch (code) {
      case Answer.NO_ERROR -> "NOERROR";
      case Answer.FORMAT_ERROR -> "FORMERR";
      case Answer.SERVER_FAILURE -> "SERVFAIL";
      case Answer.NAME_ERROR -> "NXDOMAIN";
      case Answer.NOT_IMPLEMENTED -> "NOTIMP";
      case Answer.REFUSED -> "REFUSED";
      case Answer.BAD_VERSION -> "BADVERS";
      default -> "other";
    };
  }

  @Override
  public void collect(MetricsText out) {
    types.forEach((type, count) ->
        out.counter(
            "kvorum_agent_dns_queries_total",
            "DNS queries by record type.",
            MetricsText.labels("type", type),
            count));
    codes.forEach((code, count) ->
        out.counter(
            "kvorum_agent_dns_responses_total",
            "DNS responses by response code.",
            MetricsText.labels("rcode", code),
            count));
    forwardFailures.forEach((reason, count) ->
        out.counter(
            "kvorum_agent_dns_forward_failures_total",
            "Forwarded DNS queries that got no response, by reason.",
            MetricsText.labels("reason", reason),
            count));
    out.counter(
            "kvorum_agent_dns_forwarded_total",
            "DNS queries for the upstream resolvers.",
            forwarded.sum())
        .counter(
            "kvorum_agent_dns_truncated_total",
            "DNS responses that were truncated because they were too long.",
            truncated.sum())
        .counter(
            "kvorum_agent_dns_malformed_total",
            "DNS messages that could not be parsed.",
            malformed.sum())
        .counter(
            "kvorum_agent_dns_connections_total",
            "TCP connections accepted for DNS.",
            connections.sum())
        .counter(
            "kvorum_agent_dns_connections_refused_total",
            "TCP connections for DNS refused because too many were open.",
            refusedConnections.sum());
  }
}
