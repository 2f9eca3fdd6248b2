package io.kvorum.server.tls;

import io.grpc.ManagedChannelBuilder;
import io.grpc.netty.GrpcSslContexts;
import io.grpc.netty.NettySslContextChannelCredentials;
import io.kvorum.client.Address;
import io.kvorum.client.Tls;
import io.kvorum.client.x509.HostNames;
import io.kvorum.client.x509.LenientTls;
import io.netty.handler.ssl.DelegatingSslContext;
import io.netty.handler.ssl.SslContextBuilder;
import java.io.IOException;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLParameters;

/**
 * Channels that send every host name as SNI, by which a proxy may choose its backend. The JDK
 * leaves out names without a dot or with an underscore. The client library cannot add them, because
 * it does not depend on a transport.
 */
public final class ClientChannels {
  private ClientChannels() {}

  /** As {@link Address#connect(Tls)}. */
  public static ManagedChannelBuilder<?> builder(Address address, Tls tls) throws IOException {
    if (address.secure()) {
      LenientTls.install();
    }
    if (!address.secure() || address.isSocket()) {
      return address.connect(tls);
    }
    SslContextBuilder context = GrpcSslContexts.forClient().trustManager(tls.trustManager());
    tls.keyManager().ifPresent(context::keyManager);
    return address.connect(
        NettySslContextChannelCredentials.create(
            new DelegatingSslContext(context.build()) {
              @Override
              protected void initEngine(SSLEngine engine) {
                withServerName(engine);
              }
            }));
  }

  static SSLEngine withServerName(SSLEngine engine) {
    String host = HostNames.withoutPort(engine.getPeerHost());
    // Without a port, this may be the file name of a Unix socket, which older members reject as
    // SNI.
    if (engine.getPeerPort() > 0 || !host.equals(engine.getPeerHost())) {
      SSLParameters parameters = engine.getSSLParameters();
      HostNames.indicate(parameters, host);
      engine.setSSLParameters(parameters);
    }
    return engine;
  }
}
