package io.kvorum.operator.injection.pod;

import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.Quantity;
import io.fabric8.kubernetes.api.model.ResourceRequirements;
import io.fabric8.kubernetes.api.model.ResourceRequirementsBuilder;
import io.fabric8.kubernetes.client.utils.Serialization;
import io.kvorum.operator.shared.keys.InjectionKeys;
import io.kvorum.operator.shared.keys.Key;
import io.kvorum.operator.users.identity.Declaration;
import io.kvorum.operator.users.identity.Verdict;
import java.math.BigDecimal;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Reads what one pod asks for. */
public final class Wishes {
  /** The agent's port when none is asked for. */
  public static final int DEFAULT_PORT = 2379;

  private static final int MAX_PORT = 65_535;
  private static final int MAX_ENTRIES = 64;
  private static final Pattern PORT_NAME = Pattern.compile("[0-9]{1,5}|[a-z0-9]([-a-z0-9]{0,13}[a-z0-9])?");
  private static final Pattern METADATA_KEY = Pattern.compile("[A-Za-z0-9]([-A-Za-z0-9_.]{0,62})");
  private static final Pattern READINESS = Pattern.compile("none|(https?|h2c|tcp|grpcs?)://(?:127\\.0\\.0\\.1|localhost|\\[::1])?:([0-9]{1,5})(/[!-~]{0,1024})?");
  private static final Pattern BAD_ESCAPE = Pattern.compile("%(?![0-9A-Fa-f]{2})");
  private static final Pattern QUANTITY = Pattern.compile("[0-9]{1,15}(\\.[0-9]{1,9})?(m|[kMGTPE]|[KMGTPE]i)?");
  private static final List<String> RESOURCES = List.of("cpu", "memory", "ephemeral-storage");
  private static final Quantity DEFAULT_CPU = new Quantity("50m");
  private static final Quantity DEFAULT_MEMORY = new Quantity("192Mi");
  private static final Quantity DEFAULT_MEMORY_LIMIT = new Quantity("512Mi");
  private static final Quantity MIN_MEMORY_LIMIT = new Quantity("32Mi");
  private static final Quantity MAX_CPU_REQUEST = new Quantity("32");

  private final Map<String, String> annotations;
  private final List<String> problems = new ArrayList<>();

  private Wishes(Map<String, String> annotations) {
    this.annotations = annotations;
  }

  /**
   * What was read.
   *
   * @param wish whole even with problems: what could not be read has its default
   * @param problems what is wrong with the annotations, one text each
   */
  public record Reading(Wish wish, List<String> problems) {}

  /**
   * Reads a pod.
   *
   * @param namespace of the pod, which under admission may not carry it itself
   * @return empty for a pod that asks for nothing
   */
  public static Optional<Reading> read(Pod pod, String namespace) {
    return Declaration.of(pod.getMetadata(), namespace).map(declaration -> {
      Map<String, String> annotations = pod.getMetadata().getAnnotations();
      Wishes reader = new Wishes(annotations == null ? Map.of() : annotations);
      Wish wish = reader.wish(declaration);
      return new Reading(wish, List.copyOf(reader.problems));
    });
  }

  private Wish wish(Declaration declaration) {
    List<String> mirror = mirror(declaration);
    int port = number(InjectionKeys.AGENT_PORT).orElse(DEFAULT_PORT);
    boolean staleReads = value(InjectionKeys.STALE_READS).orElse(false);
    if (staleReads && mirror.isEmpty()) {
      problems.add(InjectionKeys.STALE_READS + " needs at least one mirrored prefix");
    }
    return new Wish(
        declaration, mirror, port, number(InjectionKeys.AGENT_METRICS_PORT), resources(), staleReads, dns(),
        value(InjectionKeys.CONTINUOUS_READINESS).orElse(false), registration(declaration));
  }

  private Wish.Dns dns() {
    Wish.Dns dns = new Wish.Dns(number(InjectionKeys.DNS_PORT), value(InjectionKeys.DNS).orElse(false), value(InjectionKeys.DNS_FALLBACK).orElse(false),
        value(InjectionKeys.DNS_KEEP_EXPIRED).orElse(Duration.ZERO));
    // An explicit "false" switches DNS off without making its options a mistake.
    if (dns.fallback() && !annotations.containsKey(InjectionKeys.DNS.name())) {
      problems.add(InjectionKeys.DNS_FALLBACK + " needs " + InjectionKeys.DNS);
    }
    if (dns.keepExpired().isPositive() && !annotations.containsKey(InjectionKeys.DNS.name()) && !annotations.containsKey(InjectionKeys.DNS_PORT.name())) {
      problems.add(InjectionKeys.DNS_KEEP_EXPIRED + " needs " + InjectionKeys.DNS + " or " + InjectionKeys.DNS_PORT);
    }
    return dns;
  }

  /** The agent would not start with a URL that it cannot parse, and neither would the application. */
  private String readiness() {
    String value = text(InjectionKeys.REGISTER_READINESS.name(), READINESS);
    Matcher url = READINESS.matcher(value);
    if (!url.matches() || url.group(1) == null) {
      return value;
    }
    int port = Integer.parseInt(url.group(2));
    String path = url.group(3) == null ? "/" : url.group(3);
    if (port < 1 || port > MAX_PORT || (url.group(1).equals("tcp") && !path.equals("/")) || (url.group(1).startsWith("grpc") && BAD_ESCAPE.matcher(path).find())) {
      problems.add(InjectionKeys.REGISTER_READINESS + " has an invalid value: \"" + value + "\"");
      return "";
    }
    return value;
  }

  private Optional<Wish.Registration> registration(Declaration declaration) {
    if (declaration.service().isEmpty()) {
      annotations.keySet().stream()
          .filter(name -> name.startsWith(InjectionKeys.REGISTER + "-"))
          .sorted()
          .forEach(name -> problems.add(name + " needs " + InjectionKeys.REGISTER));
      return Optional.empty();
    }
    return Optional.of(
        new Wish.Registration(
            text(InjectionKeys.REGISTER_PORT.name(), PORT_NAME), metadata(), readiness(), number(InjectionKeys.DRAIN_SECONDS)));
  }

  /** What its user can read: an agent whose copy is refused serves nothing of it. */
  private List<String> mirror(Declaration declaration) {
    String value = annotations.get(InjectionKeys.MIRROR.name());
    if (value == null) {
      return declaration.prefixes().stream().sorted().toList();
    }
    List<String> mirror = entries(InjectionKeys.MIRROR, value).stream().distinct().toList();
    for (String prefix : mirror) {
      boolean readable = prefix.startsWith(Verdict.SERVICES) || declaration.prefixes().stream().anyMatch(prefix::startsWith);
      if (!readable) {
        problems.add(InjectionKeys.MIRROR + ": \"" + prefix + "\" is not part of " + InjectionKeys.PREFIXES + " or " + Verdict.SERVICES);
      }
    }
    return mirror;
  }

  /** Empty when absent. */
  private String text(String name, Pattern form) {
    String value = annotations.getOrDefault(name, "").strip();
    if (!value.isEmpty() && !form.matcher(value).matches()) {
      problems.add(name + " has an invalid value: \"" + value + "\"");
      return "";
    }
    return value;
  }

  private <T> Optional<T> value(Key<T> key) {
    String text = annotations.get(key.name());
    Optional<T> value = Optional.ofNullable(text).flatMap(key::decode);
    if (text != null && value.isEmpty()) {
      problems.add(key + " must be " + key.codec().type() + ", not \"" + text + "\"");
    }
    return value;
  }

  private OptionalInt number(Key<Integer> key) {
    return value(key).stream().mapToInt(Integer::intValue).findFirst();
  }

  private Map<String, String> metadata() {
    Map<String, String> metadata = new LinkedHashMap<>();
    for (String part : entries(InjectionKeys.REGISTER_METADATA, annotations.getOrDefault(InjectionKeys.REGISTER_METADATA.name(), ""))) {
      int equals = part.indexOf('=');
      if (equals < 0 || !METADATA_KEY.matcher(part.substring(0, equals).strip()).matches()) {
        problems.add(InjectionKeys.REGISTER_METADATA + ": \"" + part + "\" is not KEY=VALUE");
      } else {
        metadata.put(part.substring(0, equals).strip(), part.substring(equals + 1).strip());
      }
    }
    return metadata;
  }

  /** Returns the stripped parts between commas and line breaks, without empty ones. */
  private List<String> entries(Key<List<String>> name, String value) {
    List<String> parts = name.decode(value).orElseThrow();
    if (parts.size() > MAX_ENTRIES) {
      problems.add(name + " has more than " + MAX_ENTRIES + " entries");
      return List.of();
    }
    return parts;
  }

  private ResourceRequirements resources() {
    String value = annotations.getOrDefault(InjectionKeys.AGENT_RESOURCES.name(), "").strip();
    try {
      if (value.startsWith("{")) {
        return checked(Serialization.unmarshal(value, ResourceRequirements.class));
      }
      Map<String, Quantity> requests = new LinkedHashMap<>(Map.of("cpu", DEFAULT_CPU, "memory", DEFAULT_MEMORY));
      Map<String, Quantity> limits = new LinkedHashMap<>(Map.of("memory", DEFAULT_MEMORY_LIMIT));
      for (String part : entries(InjectionKeys.AGENT_RESOURCES, value)) {
        String[] sides = List.of(part.split("=", 2)).stream().map(String::strip).toArray(String[]::new);
        if (sides.length != 2 || !requests.containsKey(sides[0])) {
          throw new IllegalArgumentException(part);
        }
        requests.put(sides[0], Quantity.parse(sides[1]));
        limits.computeIfPresent(sides[0], (resource, before) -> Quantity.parse(sides[1]));
      }
      return checked(new ResourceRequirementsBuilder().withRequests(requests).withLimits(limits).build());
    } catch (RuntimeException e) { // of several kinds, for what no parser can read
      problems.add(InjectionKeys.AGENT_RESOURCES + " must be cpu=QUANTITY,memory=QUANTITY or a ResourceRequirements in JSON, not \"" + value + "\"");
      return new ResourceRequirements();
    }
  }

  /** What the API server would refuse would keep the whole pod from being made: strange resources and amounts, requests above their limits. */
  private ResourceRequirements checked(ResourceRequirements wanted) {
    Map<String, Quantity> requests = wanted.getRequests() == null ? Map.of() : wanted.getRequests();
    Map<String, Quantity> limits = wanted.getLimits() == null ? Map.of() : wanted.getLimits();
    limits.forEach(Wishes::amount);
    for (Map.Entry<String, Quantity> request : requests.entrySet()) {
      BigDecimal amount = amount(request.getKey(), request.getValue());
      Quantity limit = limits.get(request.getKey());
      if (limit != null && amount.compareTo(limit.getNumericalAmount()) > 0) {
        throw new IllegalArgumentException("more than the limit");
      }
    }
    if (!wanted.getAdditionalProperties().isEmpty()) {
      throw new IllegalArgumentException("unknown fields");
    }
    // A forgotten unit would give the pod an agent that cannot start, or that fits on no node.
    if (limits.getOrDefault("memory", MIN_MEMORY_LIMIT).compareTo(MIN_MEMORY_LIMIT) < 0
        || requests.getOrDefault("cpu", DEFAULT_CPU).compareTo(MAX_CPU_REQUEST) > 0) {
      problems.add(InjectionKeys.AGENT_RESOURCES + " must allow at least " + MIN_MEMORY_LIMIT + " of memory and request at most " + MAX_CPU_REQUEST
          + " CPU cores; write the units, as in cpu=100m,memory=512Mi");
    }
    return new ResourceRequirementsBuilder().withRequests(requests).withLimits(limits).build();
  }

  private static BigDecimal amount(String resource, Quantity quantity) {
    // Before it is computed: an exponent could stand for more digits than there is memory.
    if (!RESOURCES.contains(resource) || !QUANTITY.matcher(quantity.toString()).matches()) {
      throw new IllegalArgumentException(resource);
    }
    return quantity.getNumericalAmount();
  }
}
