package io.kvorum.server.backup.repository.cloud;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.net.ProxySelector;
import java.net.URI;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import javax.net.ssl.KeyManager;
import javax.net.ssl.TrustManager;
import software.amazon.awssdk.awscore.retry.AwsRetryStrategy;
import software.amazon.awssdk.core.checksums.RequestChecksumCalculation;
import software.amazon.awssdk.core.checksums.ResponseChecksumValidation;
import software.amazon.awssdk.http.SdkHttpClient;
import software.amazon.awssdk.http.SystemPropertyTlsKeyManagersProvider;
import software.amazon.awssdk.http.apache5.Apache5HttpClient;
import software.amazon.awssdk.http.apache5.ProxyConfiguration;
import software.amazon.awssdk.profiles.ProfileFile;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.retries.StandardRetryStrategy;
import software.amazon.awssdk.retries.api.BackoffStrategy;
import software.amazon.awssdk.services.s3.LegacyMd5Plugin;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.S3ClientBuilder;
import software.amazon.awssdk.services.s3.S3Configuration;

/**
 * Clients of S3-compatible storage. Checksums of S3's own kind and chunked signatures are left out, because not every server takes them; each body carries its MD5 instead, which all check.
 */
final class S3Clients {
  static final int ATTEMPTS_MAX = 6;
  private static final Duration READ_TIMEOUT = Duration.ofSeconds(60);


  /** For one attempt: a part of 8 MiB at 35 KiB a second. A connection that takes no more bytes is noticed by this alone. */
  private static final Duration ATTEMPT_TIMEOUT = Duration.ofMinutes(4);

  /** For a call with its repetitions. */
  static final Duration CALL_TIMEOUT = Duration.ofMinutes(10);

  static final Duration BACKOFF_MIN = Duration.ofMillis(200);
  private static final Duration BACKOFF_MAX = Duration.ofSeconds(10);
  private static final URI GCS = URI.create("https://storage.googleapis.com");

  private S3Clients() {}

  /**
   * @param gcs Google's interface, unless the options name an endpoint
   * @param backoff before the first repetition at most; doubles with each
   */
  static S3Client create(S3Options options, boolean gcs, Duration backoff) throws IOException {
    return create(options, gcs, backoff, ATTEMPT_TIMEOUT, CALL_TIMEOUT);
  }

  /**
   * @param attempt longest time of an attempt
   * @param call longest time of a call with its repetitions
   */
  static S3Client create(S3Options options, boolean gcs, Duration backoff, Duration attempt, Duration call) throws IOException {
    String region = region(options, gcs);
    StandardRetryStrategy retries =
        AwsRetryStrategy.standardRetryStrategy().toBuilder()
            .maxAttempts(ATTEMPTS_MAX)
            .backoffStrategy(BackoffStrategy.exponentialDelay(backoff, BACKOFF_MAX))
            .throttlingBackoffStrategy(BackoffStrategy.exponentialDelay(backoff, BACKOFF_MAX))
            .circuitBreakerEnabled(false)
            .build();
    S3ClientBuilder builder =
        S3Client.builder()
            .httpClient(http(StorageTrust.forStorage(options), new Proxies(options.environment())))
            .credentialsProvider(S3Credentials.of(options, gcs))
            .region(Region.of(region))
            .forcePathStyle(options.pathStyle() || gcs || options.endpoint().filter(S3Endpoint::isRejectedByJava).isPresent())
            .requestChecksumCalculation(RequestChecksumCalculation.WHEN_REQUIRED)
            .responseChecksumValidation(ResponseChecksumValidation.WHEN_REQUIRED)
            .serviceConfiguration(S3Configuration.builder().chunkedEncodingEnabled(false).expectContinueEnabled(false).build())
            .overrideConfiguration(
                configuration ->
                    configuration.retryStrategy(retries).apiCallAttemptTimeout(attempt).apiCallTimeout(call).defaultProfileFile(noProfiles()).defaultProfileName("default")
                        .addExecutionInterceptor(new S3GoogleGenerations())
                        // Responses pass the interceptors in reverse order.
                        .addExecutionInterceptor(new S3ResponseLimit()))
            // Without it, the SDK gives a lock extension only a CRC32, which MinIO before 2025 refuses.
            .addPlugin(LegacyMd5Plugin.create());
    options.encryption().map(S3EncryptionHeaders::new)
        .ifPresent(headers -> builder.overrideConfiguration(builder.overrideConfiguration().toBuilder().addExecutionInterceptor(headers).build()));
    options.endpoint().or(() -> gcs ? Optional.of(GCS) : Optional.empty()).ifPresent(endpoint -> S3Endpoint.override(builder, endpoint));
    return builder.build();
  }

  /** Returns the keys that javax.net.ssl.keyStore names, or null. The JDK has no public method for that. */
  static KeyManager[] systemKeyManagers() {
    return SystemPropertyTlsKeyManagersProvider.create().keyManagers();
  }

  /** Returns an HTTP client that trusts the given CAs. Without proxy variables, it follows the JVM's properties. */
  static SdkHttpClient http(TrustManager[] trust, Proxies proxies) {
    ProxyConfiguration none =
        ProxyConfiguration.builder()
            .useSystemPropertyValues(false)
            .useEnvironmentVariableValues(false)
            .build();
    return Apache5HttpClient.builder()
        .connectionTimeout(StorageHttp.CONNECT_TIMEOUT)
        .socketTimeout(READ_TIMEOUT)
        .tlsSocketStrategy(StorageHttp.tls(trust))
        .proxyConfiguration(none)
        .httpRoutePlanner(StorageHttp.routes(proxies.isEmpty() ? ProxySelector.getDefault() : proxies, proxies))
        .build();
  }

  /** Nobody's ~/.aws/config decides where backups go. */
  static ProfileFile noProfiles() {
    return ProfileFile.builder().content(new ByteArrayInputStream(new byte[0])).type(ProfileFile.Type.CONFIGURATION).build();
  }

  private static String region(S3Options options, boolean gcs) {
    Map<String, String> environment = options.environment();
    return options
        .region()
        .or(() -> gcs ? Optional.of("auto") : Optional.empty())
        .or(() -> Stream.of("AWS_REGION", "AWS_DEFAULT_REGION").map(environment::get).filter(value -> value != null && !value.isEmpty()).findFirst())
        .orElse("us-east-1");
  }
}
