package io.kvorum.server.agent.dns;

import com.google.protobuf.ByteString;
import io.kvorum.client.InstanceBudget;
import io.kvorum.client.ServiceEntry;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.TreeMap;

/**
 * The services and instances of the entries under a prefix. Thread-safe.
 *
 * <p>Those who fill it keep within an {@link InstanceBudget} of {@link #budgetBytes}.
 */
final class ServiceMap implements ServiceTable {
  private static final int HEAP_SHARE = 4;
  private static final int INSTANCE_BYTES = 384;
  private static final int PORT_BYTES = 64;
  private static final int SUFFIX_BYTES = 96;

  private static final Comparator<Place> ORDER =
      Comparator.comparingLong(Place::rank).thenComparing(Place::key);

  private final String prefix;
  private final long salt;
  private final SharedTexts texts = new SharedTexts();
  private Map<String, Service> services = new HashMap<>();

  /** How many dotted service names have each suffix. */
  private Map<String, Integer> suffixes = new HashMap<>();

  private int instances;
  private long serial;
  private boolean known;

  /** An entry's position among the instances of its service. */
  private record Place(long rank, String key) {}

  private static final class Service {
    private final TreeMap<Place, ServiceInstance> instances = new TreeMap<>(ORDER);

    /** Made by the first query after a change, so that changes alone copy nothing. */
    private Optional<List<ServiceInstance>> listed = Optional.empty();
  }

  /**
   * Creates an empty map.
   *
   * @param prefix empty, or ending with a slash
   * @param salt decides the order of instances; each agent has its own, so that the truncated
   *     responses of all agents together spread the load
   */
  ServiceMap(String prefix, long salt) {
    this.prefix = prefix;
    this.salt = salt;
  }

  /** Returns the service of a key PREFIX SERVICE/INSTANCE, if DNS can serve its name. */
  private Optional<String> serviceOf(String key) {
    int slash = key.indexOf('/', prefix.length());
    if (!key.startsWith(prefix)
        || slash < 0
        || slash == key.length() - 1
        || key.indexOf('/', slash + 1) >= 0) {
      return Optional.empty();
    }
    return Optional.of(key.substring(prefix.length(), slash).toLowerCase(Locale.ROOT))
        .filter(ZoneNames::isServiceName);
  }

  /** A listing fills a second map while the first is served, so the heap must hold two. */
  static long budgetBytes() {
    return Runtime.getRuntime().maxMemory() / HEAP_SHARE;
  }

  /** Estimates the heap of an instance that shares no text with others. */
  static long heapBytes(String key, ServiceInstance instance) {
    long bytes =
        INSTANCE_BYTES
            + instance.host().length()
            + 2L * (key.length() + instance.zone().length() + instance.version().length());
    for (String port : instance.namedPorts().keySet()) {
      bytes += PORT_BYTES + 2L * port.length();
    }
    int end = key.lastIndexOf('/');
    for (int dot = key.indexOf('.'); dot >= 0 && dot < end; dot = key.indexOf('.', dot + 1)) {
      bytes += SUFFIX_BYTES + end - dot;
    }
    return bytes;
  }

  private Place placeOf(String key) {
    return new Place(new SplittableRandom(salt + key.hashCode()).nextLong(), key);
  }

  /** Returns the instance of an entry, or nothing if DNS cannot serve it. */
  Optional<ServiceInstance> parse(String key, ByteString value) {
    String name = key.substring(key.lastIndexOf('/') + 1);
    return serviceOf(key)
        .flatMap(service -> ServiceEntry.parse(value.toStringUtf8()))
        .flatMap(entry -> ServiceInstance.of(name, entry, texts));
  }

  /** Adds, replaces or deletes an entry, and returns whether DNS serves it. */
  boolean put(ByteString key, ByteString value) {
    String text = key.toStringUtf8();
    Optional<ServiceInstance> instance = parse(text, value);
    instance.ifPresentOrElse(found -> put(text, found), () -> delete(text));
    return instance.isPresent();
  }

  /** Adds or replaces a {@linkplain #parse parsed} instance. */
  synchronized void put(String key, ServiceInstance instance) {
    String name = serviceOf(key).orElseThrow();
    Place place = placeOf(key);
    Service service = services.get(name);
    if (service == null) {
      service = new Service();
      services.put(name, service);
      countSuffixes(name, 1);
    }
    if (service.instances.put(place, instance) == null) {
      instances++;
    }
    service.listed = Optional.empty();
  }

  synchronized void delete(String key) {
    Optional<String> name = serviceOf(key);
    Service service = name.map(services::get).orElse(null);
    if (service == null || service.instances.remove(placeOf(key)) == null) {
      return;
    }
    instances--;
    service.listed = Optional.empty();
    if (service.instances.isEmpty()) {
      services.remove(name.get());
      countSuffixes(name.get(), -1);
    }
  }

  private void countSuffixes(String service, int change) {
    for (int dot = service.indexOf('.'); dot >= 0; dot = service.indexOf('.', dot + 1)) {
      suffixes.merge(service.substring(dot + 1), change, (a, b) -> a + b == 0 ? null : a + b);
    }
  }

  /** Takes over the content of another map, which the caller must not use again. */
  synchronized void replace(ServiceMap other) {
    services = other.services;
    suffixes = other.suffixes;
    instances = other.instances;
  }

  /** Records that the content is complete as of this revision. */
  synchronized void reached(long revision) {
    serial = revision;
    known = true;
  }

  /** Drops the content, which must not be served any more. */
  synchronized void forget() {
    known = false;
    replace(new ServiceMap(prefix, salt));
  }

  @Override
  public synchronized boolean isKnown() {
    return known;
  }

  @Override
  public synchronized List<ServiceInstance> instances(String name) {
    Service service = services.get(name);
    if (service == null) {
      return List.of();
    }
    if (service.listed.isEmpty()) {
      // Permissions are case-sensitive, so another spelling may belong to another tenant.
      List<ServiceInstance> exact =
          service.instances.entrySet().stream()
              .filter(entry -> entry.getKey().key().startsWith(name, prefix.length()))
              .map(Map.Entry::getValue)
              .toList();
      service.listed =
          Optional.of(exact.isEmpty() ? List.copyOf(service.instances.values()) : exact);
    }
    return service.listed.get();
  }

  @Override
  public synchronized boolean hasServicesBelow(String suffix) {
    return suffixes.containsKey(suffix);
  }

  @Override
  public synchronized long serial() {
    return serial;
  }

  /** Returns all instances with their keys. */
  synchronized List<Map.Entry<String, ServiceInstance>> entries() {
    return services.values().stream()
        .flatMap(service -> service.instances.entrySet().stream())
        .map(entry -> Map.entry(entry.getKey().key(), entry.getValue()))
        .toList();
  }

  synchronized int services() {
    return services.size();
  }

  synchronized int size() {
    return instances;
  }
}
