package io.kvorum.server.tls;

import io.kvorum.client.x509.CertifiedKey;
import io.kvorum.files.BackgroundRefresh;
import io.kvorum.server.logging.Log;
import java.io.IOException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/**
 * The files of one side. Looked at before each handshake; when one has changed, all are taken anew, or, if they do not fit each other (a rotation half done),
 * those in use stay and the log says why, once for each state of the files.
 */
public final class TlsFiles {
  private static final Log LOG = Log.of(TlsFiles.class);
  private static final Duration TIMEOUT = Duration.ofMillis(500);

  private final TlsSettings settings;
  private final WatchedFile cert;
  private final WatchedFile key;
  private final WatchedFile clientCert;
  private final WatchedFile clientKey;
  private final WatchedFile authorities;
  private final WatchedFile revoked;
  private final List<WatchedFile> all = new ArrayList<>();
  private final BackgroundRefresh refresh = new BackgroundRefresh("tls-files", this::look, () -> 0, TIMEOUT, System::nanoTime);
  private volatile TlsMaterial current;
  private boolean pending;
  private String complaint = "";

  private TlsFiles(TlsSettings settings) {
    this.settings = settings;
    this.cert = watch(settings.certFile());
    this.key = watch(settings.keyFile());
    this.clientCert = watch(settings.clientCertFile());
    this.clientKey = watch(settings.clientKeyFile());
    this.authorities = watch(settings.trustedCaFile());
    this.revoked = watch(settings.crlFile());
  }

  /**
   * Reads them.
   *
   * @throws TlsException when one is missing or wrong
   */
  public static TlsFiles open(TlsSettings settings) throws TlsException {
    TlsFiles files = new TlsFiles(settings);
    for (WatchedFile file : files.all) {
      file.look();
    }
    files.current = files.read();
    return files;
  }

  /**
   * Reads all files as a start would, without taking them.
   *
   * @throws TlsException with the reason that would refuse a start, or if one is half-written
   */
  public synchronized void verify() throws TlsException {
    for (WatchedFile file : all) {
      pending |= file.look();
    }
    TlsMaterial material = open(settings).current;
    if (material.own() != null) {
      Contexts.server(settings, material, new SessionExpiry(), List.of(Contexts.HTTP2));
    }
    if (material.outgoing() != null || !material.authorities().isEmpty()) {
      Contexts.client(settings, material, new SessionExpiry());
    }
  }

  /** As {@link #look}, but reads every file, however unchanged it looks. */
  public synchronized TlsMaterial lookCloser() {
    all.forEach(WatchedFile::forget);
    return look();
  }

  private WatchedFile watch(String path) {
    if (path.isEmpty()) {
      return null;
    }
    WatchedFile file = new WatchedFile(path);
    all.add(file);
    return file;
  }

  /** As {@link #look}, for an event loop. While the volume hangs, the former files stay in force. */
  public TlsMaterial latest() {
    if (!all.isEmpty()) {
      refresh.request();
    }
    return current;
  }

  /** What the last look found. Each connection begins with one. */
  TlsMaterial current() {
    return current;
  }

  /** What counts now. Never fails: what cannot be read leaves the former in force. */
  public synchronized TlsMaterial look() {
    try {
      for (WatchedFile file : all) {
        pending |= file.look();
      }
      if (pending) {
        pending = false;
        current = read();
        complaint = "";
        X509Certificate leaf = current.certificate();
        LOG.info(
            "reloaded TLS files", "files", names(), "subject", leaf == null ? "" : leaf.getSubjectX500Principal().getName(),
            "not-after", leaf == null ? "" : Instant.ofEpochMilli(leaf.getNotAfter().getTime()).toString());
      }
    } catch (TlsException e) {
      if (!complaint.equals(e.getMessage())) {
        complaint = e.getMessage();
        LOG.warn("cannot reload TLS files; keeping the previous ones", "files", names(), "error", e.getMessage());
      }
    }
    return current;
  }

  private List<String> names() {
    return all.stream().map(WatchedFile::name).toList();
  }

  private TlsMaterial read() throws TlsException {
    try {
      CertifiedKey own = identity(cert, key);
      CertifiedKey outgoing = clientCert == null ? own : identity(clientCert, clientKey);
      List<X509Certificate> trusted = authorities == null ? List.of() : authorities.parse().certificates();
      return new TlsMaterial(own, outgoing, trusted, revoked == null ? Set.of() : revoked.parse().revokedSerials());
    } catch (IOException unusable) {
      throw new TlsException(unusable.getMessage(), unusable);
    }
  }

  private static CertifiedKey identity(WatchedFile cert, WatchedFile key) throws IOException {
    return cert == null || key == null ? null : CertifiedKey.read(cert.parse(), key.parse());
  }
}
