package io.kvorum.server.backup.repository.cloud;

import io.kvorum.client.x509.HostNames;
import java.net.URI;
import software.amazon.awssdk.core.client.builder.SdkClientBuilder;
import software.amazon.awssdk.core.interceptor.Context;
import software.amazon.awssdk.core.interceptor.ExecutionAttributes;
import software.amazon.awssdk.core.interceptor.ExecutionInterceptor;
import software.amazon.awssdk.http.SdkHttpRequest;

/**
 * Lets the AWS SDK use an endpoint whose host name {@link URI} rejects. The SDK gets a placeholder,
 * which is replaced in each request before that is signed. The SDK then does not add the bucket to
 * the host name, so the client must use path-style requests.
 */
record S3Endpoint(String host) implements ExecutionInterceptor {
  private static final String PLACEHOLDER = "endpoint.invalid";

  /** Call it after the builder has got its override configuration, which this extends. */
  static void override(SdkClientBuilder<?, ?> builder, URI endpoint) {
    if (!isRejectedByJava(endpoint)) {
      builder.endpointOverride(endpoint);
      return;
    }
    String host = HostNames.withoutPort(endpoint.getAuthority());
    builder.endpointOverride(
        URI.create(endpoint.toString().replace("//" + host, "//" + PLACEHOLDER)));
    builder.overrideConfiguration(
        builder.overrideConfiguration().toBuilder()
            .addExecutionInterceptor(new S3Endpoint(host))
            .build());
  }

  static boolean isRejectedByJava(URI endpoint) {
    return endpoint.getAuthority() != null
        && HostNames.isRejectedByJava(HostNames.withoutPort(endpoint.getAuthority()));
  }

  @Override
  public SdkHttpRequest modifyHttpRequest(
      Context.ModifyHttpRequest context, ExecutionAttributes attributes) {
    SdkHttpRequest request = context.httpRequest();
    return request.toBuilder().host(request.host().replace(PLACEHOLDER, host)).build();
  }
}
