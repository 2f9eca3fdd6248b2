package io.kvorum.server.backup.repository.cloud;

import io.kvorum.server.base.ReachableFirstResolver;
import java.io.IOException;
import software.amazon.awssdk.http.ExecutableHttpRequest;
import software.amazon.awssdk.http.HttpExecuteRequest;
import software.amazon.awssdk.http.HttpExecuteResponse;
import software.amazon.awssdk.http.SdkHttpClient;

/** Lets the AWS SDK's HTTP client reach any address of a name. */
record S3HttpClient(SdkHttpClient http, Proxies proxies) implements SdkHttpClient {
  @Override
  public ExecutableHttpRequest prepareRequest(HttpExecuteRequest request) {
    ExecutableHttpRequest prepared = http.prepareRequest(request);
    return new ExecutableHttpRequest() {
      @Override
      public HttpExecuteResponse call() throws IOException {
        return ReachableFirstResolver.forPort(
                () -> proxies.nextPort(request.httpRequest().getUri()))
            .call(prepared::call);
      }

      @Override
      public void abort() {
        prepared.abort();
      }
    };
  }

  @Override
  public void close() {
    http.close();
  }
}
