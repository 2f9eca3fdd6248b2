package io.kvorum.server.tracing;

import static com.google.common.base.Preconditions.checkArgument;

import com.google.common.base.Splitter;
import com.google.common.collect.Comparators;
import io.kvorum.client.Address;
import io.kvorum.client.Tls;
import io.kvorum.server.config.TracingSettings;
import io.kvorum.server.logging.Log;
import io.kvorum.server.tls.ClientTlsFiles;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Comparator;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * How to reach the collector, from the flags and the {@code OTEL_EXPORTER_OTLP_} variables.
 *
 * @param timeout of one batch, with its retries
 */
record CollectorSettings(
    Endpoint endpoint, Tls tls, Map<String, String> headers, boolean gzip, Duration timeout) {
  private static final Log LOG = Log.of(CollectorSettings.class);
  private static final Duration TIMEOUT = Duration.ofSeconds(30);
  private static final String GRPC = "grpc";
  private static final String HTTP = "http/protobuf";
  private static final String HTTP_PORT = ":4318";
  private static final Pattern URL = Pattern.compile("(?<origin>https?://[^/]+)(?<path>.*)");

  /** Both transports can send such a header, and neither sets it itself. */
  private static final Pattern HEADER_NAME =
      Pattern.compile(
          "(?i)(?!(connection|content-.*|expect|grpc-.*|host|te|transfer-encoding|upgrade|.*-bin)$)"
              + "[a-z0-9_.-]+");

  /**
   * Where the collector listens.
   *
   * @param httpUrl empty for gRPC
   */
  record Endpoint(Address address, Optional<URI> httpUrl) {
    String protocol() {
      return httpUrl.isPresent() ? HTTP : GRPC;
    }
  }

  /**
   * Combines flags and variables.
   *
   * @throws IllegalArgumentException if the flag's address or the client certificate is unusable
   */
  static CollectorSettings of(TracingSettings flags, OtelVariables variables) {
    boolean explicit = flags.explicit().contains(TracingSettings.Field.ADDRESS);
    Optional<String> protocol = variables.oneOf(variables.exporter("PROTOCOL"), GRPC, HTTP);
    String name = variables.exporter("ENDPOINT");
    if (variables.text(name).isEmpty()) {
      boolean http = !explicit && protocol.equals(Optional.of(HTTP));
      return at(
          http ? endpoint("http://localhost" + HTTP_PORT, true, protocol, false) : ofFlag(flags),
          variables);
    }
    boolean secure = !variables.isTrue(variables.exporter("INSECURE"));
    Optional<Endpoint> ofVariable =
        variables.parse(
            name,
            "a URL without credentials, such as https://HOST:PORT",
            text -> endpoint(text, !name.contains("_TRACES_"), protocol, secure));
    if (ofVariable.isPresent() && !explicit) {
      return at(ofVariable.get(), variables);
    }
    Endpoint ofFlag = ofFlag(flags);
    if (ofVariable.isPresent() && isSame(ofVariable.get().address(), ofFlag.address())) {
      return at(ofFlag, variables);
    }
    // One collector must not receive the credentials of another, or be verified with its CA.
    LOG.warn(
        "tracing ignores the OTEL_EXPORTER_OTLP_ variables, because their endpoint differs from"
            + " --distributed-tracing-address; to use them, set a valid endpoint and omit the"
            + " flag");
    return at(ofFlag, new OtelVariables(Map.of()));
  }

  private static Endpoint ofFlag(TracingSettings flags) {
    return new Endpoint(address(flags.address(), false), Optional.empty());
  }

  private static boolean isSame(Address one, Address other) {
    return one.secure() == other.secure() && one.authority().equalsIgnoreCase(other.authority());
  }

  private static Address address(String text, boolean secureByDefault) {
    return Address.parse(text.replaceFirst("^dns:///", ""), secureByDefault);
  }

  private static Endpoint endpoint(
      String text, boolean isBase, Optional<String> protocol, boolean secureByDefault) {
    Matcher url = URL.matcher(text);
    if (!url.matches()) {
      checkArgument(protocol.orElse(GRPC).equals(GRPC));
      return new Endpoint(address(text, secureByDefault), Optional.empty());
    }
    Address address = Address.parse(url.group("origin"), false, false);
    // The default protocol differs among SDKs, so a platform may omit either of the two.
    boolean likeHttp = address.authority().endsWith(HTTP_PORT) || url.group("path").length() > 1;
    if (protocol.orElse(likeHttp ? HTTP : GRPC).equals(GRPC)) {
      return new Endpoint(address, Optional.empty());
    }
    URI target = URI.create(isBase ? text.replaceFirst("/?(?=[?#]|$)", "/v1/traces") : text);
    checkArgument(target.getHost() != null);
    return new Endpoint(address, Optional.of(target));
  }

  private static CollectorSettings at(Endpoint endpoint, OtelVariables variables) {
    Optional<Map<String, String>> headers =
        variables.parse(
            variables.exporter("HEADERS"),
            "NAME=VALUE,... in percent-encoded ASCII, without headers that gRPC or HTTP reserves",
            CollectorSettings::parseHeaders);
    Optional<String> compression =
        variables.oneOf(variables.exporter("COMPRESSION"), "gzip", "none");
    Duration batchTimeout = variables.timeout("OTEL_BSP_EXPORT_TIMEOUT").orElse(TIMEOUT);
    Duration timeout = variables.timeout(variables.exporter("TIMEOUT")).orElse(batchTimeout);
    return new CollectorSettings(
        endpoint,
        endpoint.address().secure() ? tlsFiles(variables) : Tls.DEFAULT,
        headers.orElse(Map.of()),
        compression.equals(Optional.of("gzip")),
        Comparators.min(timeout, batchTimeout));
  }

  private static Map<String, String> parseHeaders(String text) {
    Map<String, String> headers = OtelVariables.pairs(text);
    headers.forEach((name, value) ->
        checkArgument(HEADER_NAME.matcher(name).matches() && value.matches("[ -~]*")));
    return headers;
  }

  private static Tls tlsFiles(OtelVariables variables) {
    Path certificate = fileOrNull(variables, "CLIENT_CERTIFICATE");
    Path key = fileOrNull(variables, "CLIENT_KEY");
    checkArgument(
        (certificate == null) == (key == null),
        "set both OTEL_EXPORTER_OTLP_CLIENT_CERTIFICATE and OTEL_EXPORTER_OTLP_CLIENT_KEY");
    return ClientTlsFiles.of(fileOrNull(variables, "CERTIFICATE"), certificate, key, false);
  }

  private static Path fileOrNull(OtelVariables variables, String option) {
    return variables.text(variables.exporter(option)).map(Path::of).orElse(null);
  }

  /** Removes each word of the header values, because a collector may quote a token in an error. */
  String redact(String message) {
    String words =
        headers.values().stream()
            .flatMap(Splitter.on(' ').omitEmptyStrings()::splitToStream)
            .sorted(Comparator.comparingInt(String::length).reversed())
            .map(Pattern::quote)
            .collect(Collectors.joining("|"));
    return words.isEmpty() ? message : message.replaceAll(words, "***");
  }

  /** Omits the headers, and the path and query of a URL, which may contain credentials. */
  @Override
  public String toString() {
    return endpoint.address().toString();
  }
}
