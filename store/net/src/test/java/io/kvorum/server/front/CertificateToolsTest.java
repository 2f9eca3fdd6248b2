package io.kvorum.server.front;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.ManagedChannel;
import io.grpc.netty.NettyChannelBuilder;
import io.kvorum.protocol.etcdserverpb.KVGrpc;
import io.kvorum.protocol.etcdserverpb.RangeRequest;
import io.kvorum.server.tls.Authority;
import io.kvorum.server.tls.IncomingTls;
import io.kvorum.server.tls.OutgoingTls;
import io.kvorum.server.tls.TestCertificate;
import io.kvorum.server.tls.TestCertificate.Recipe;
import io.kvorum.server.tls.TlsFiles;
import io.kvorum.server.tls.TlsSettings;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.bouncycastle.asn1.x509.KeyUsage;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Checks that both ports accept the certificates that common tools create for etcd, from clients
 * and from members. The tools differ in keys, usages, names and chains.
 */
class CertificateToolsTest {
  private static final int SIGN = KeyUsage.digitalSignature;
  private static final int SIGN_AND_ENCIPHER = KeyUsage.digitalSignature | KeyUsage.keyEncipherment;

  @TempDir Path temp;

  /** The tools whose output is imitated. */
  enum Tool {
    /**
     * {@code openssl req -x509}, then {@code openssl x509 -req -extfile} with the extensions that
     * most guides use. The client certificate has no extensions.
     */
    OPENSSL {
      @Override
      void write(Path to) {
        TestCertificate root =
            new Recipe("O=example,CN=ca").keys("RSA", 2048).authority(-1).usage(0).selfSigned();
        int usage = KeyUsage.nonRepudiation | KeyUsage.keyEncipherment | KeyUsage.dataEncipherment;
        files(
            to,
            root,
            new Recipe("O=example,CN=member")
                .keys("RSA", 2048)
                .noAuthority()
                .usage(usage)
                .purposes(TestCertificate.BOTH)
                .names("localhost", "127.0.0.1")
                .by(root),
            new Recipe("CN=client").keys("RSA", 2048).by(root));
      }
    },
    /**
     * The profiles from etcd's documentation: signing, key encipherment, server auth, client auth.
     */
    CFSSL {
      @Override
      void write(Path to) {
        TestCertificate root = new Recipe("C=US,O=example,OU=ca,CN=ca").authority(-1).selfSigned();
        files(
            to,
            root,
            new Recipe("O=etcd,CN=member")
                .noAuthority()
                .usage(SIGN_AND_ENCIPHER)
                .purposes(TestCertificate.BOTH)
                .names("localhost", "127.0.0.1")
                .by(root),
            new Recipe("O=etcd,CN=client")
                .noAuthority()
                .usage(SIGN_AND_ENCIPHER)
                .purposes(TestCertificate.CLIENT)
                .by(root));
      }
    },
    /**
     * {@code etcd/ca}, {@code etcd/peer} and {@code apiserver-etcd-client}. The CA has a name of
     * its own.
     */
    KUBEADM {
      @Override
      void write(Path to) {
        TestCertificate root =
            new Recipe("CN=etcd-ca")
                .keys("RSA", 2048)
                .authority(-1)
                .usage(SIGN_AND_ENCIPHER | KeyUsage.keyCertSign)
                .names("etcd-ca")
                .selfSigned();
        files(
            to,
            root,
            new Recipe("CN=node1")
                .keys("RSA", 2048)
                .noAuthority()
                .usage(SIGN_AND_ENCIPHER)
                .purposes(TestCertificate.BOTH)
                .names("node1", "localhost", "127.0.0.1", "::1")
                .by(root),
            new Recipe("CN=kube-apiserver-etcd-client")
                .keys("RSA", 2048)
                .noAuthority()
                .usage(SIGN_AND_ENCIPHER)
                .purposes(TestCertificate.CLIENT)
                .by(root));
      }
    },
    /**
     * A Certificate without usages or a common name. It has no extended key usages, and its SANs
     * are critical because the subject is empty.
     */
    CERT_MANAGER {
      @Override
      void write(Path to) {
        TestCertificate root =
            new Recipe("CN=ca")
                .keys("RSA", 2048)
                .authority(-1)
                .usage(SIGN_AND_ENCIPHER | KeyUsage.keyCertSign)
                .selfSigned();
        files(
            to,
            root,
            new Recipe("")
                .keys("RSA", 2048)
                .noAuthority()
                .usage(SIGN_AND_ENCIPHER)
                .names("localhost", "127.0.0.1")
                .by(root),
            new Recipe("CN=client")
                .keys("RSA", 2048)
                .noAuthority()
                .usage(SIGN_AND_ENCIPHER)
                .names("client")
                .by(root));
      }
    },
    /**
     * An intermediate CA signs and is included in the certificate file. Only the root is trusted.
     */
    STEP {
      @Override
      void write(Path to) {
        TestCertificate root = new Recipe("O=example,CN=example Root CA").authority(1).selfSigned();
        TestCertificate between =
            new Recipe("O=example,CN=example Intermediate CA").authority(0).by(root);
        files(
            to,
            root,
            new Recipe("CN=member")
                .usage(SIGN)
                .purposes(TestCertificate.BOTH)
                .names("localhost", "127.0.0.1")
                .by(between),
            new Recipe("CN=client")
                .usage(SIGN)
                .purposes(TestCertificate.BOTH)
                .names("client")
                .by(between),
            between);
      }
    };

    abstract void write(Path to);

    private static void files(
        Path to,
        TestCertificate root,
        TestCertificate member,
        TestCertificate client,
        TestCertificate... chain) {
      Authority.write(to.resolve("ca"), Authority.pem(root.certificate()));
      member.write(to.resolve("cert"), to.resolve("key"), chain);
      client.write(to.resolve("client-cert"), to.resolve("client-key"), chain);
    }
  }

  private TlsSettings settings(boolean peers) {
    return new TlsSettings(
        temp.resolve("cert").toString(),
        temp.resolve("key").toString(),
        peers ? "" : temp.resolve("client-cert").toString(),
        peers ? "" : temp.resolve("client-key").toString(),
        temp.resolve("ca").toString(),
        "",
        true,
        List.of(),
        List.of(),
        !peers,
        false,
        1,
        List.of(),
        "TLS1.2",
        "");
  }

  @ParameterizedTest
  @EnumSource
  void both_ports_take_the_certificates_of(Tool tool) throws Exception {
    tool.write(temp);
    for (IncomingTls.Side side : IncomingTls.Side.values()) {
      TlsSettings settings = settings(side == IncomingTls.Side.PEER);
      assertThat(call(side, settings)).as(side.name()).isEqualTo(1);
    }
  }

  private static long call(IncomingTls.Side side, TlsSettings settings) throws Exception {
    var service = new OneKey();
    try (EventLoops loops = EventLoops.single("tools");
        GrpcPort port =
            GrpcPort.open(
                new InetSocketAddress(InetAddress.getByName("127.0.0.1"), 0),
                loops,
                List.of(service.bindService()),
                List.of(),
                null,
                PortTls.only(new IncomingTls(side, settings, TlsFiles.open(settings))),
                new GrpcPort.Bounds(1_000, 1_000, 10, 5_000, false, 0, 0, false))) {
      ManagedChannel channel =
          NettyChannelBuilder.forAddress("127.0.0.1", port.address().getPort())
              .sslContext(new OutgoingTls(settings, TlsFiles.open(settings)).prepared())
              .build();
      try {
        return KVGrpc.newBlockingStub(channel)
            .withDeadlineAfter(20, TimeUnit.SECONDS)
            .range(RangeRequest.getDefaultInstance())
            .getCount();
      } finally {
        channel.shutdownNow().awaitTermination(5, TimeUnit.SECONDS);
      }
    }
  }
}
