package io.kvorum.operator.api;

import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import io.fabric8.generator.annotation.Default;
import io.fabric8.generator.annotation.Pattern;
import io.fabric8.generator.annotation.Required;
import io.fabric8.generator.annotation.Size;
import io.fabric8.generator.annotation.ValidationRule;
import java.util.List;

/** Encryption between members and towards clients. */
@JsonIgnoreProperties(ignoreUnknown = true)
@JsonInclude(JsonInclude.Include.NON_EMPTY)
@ValidationRule(value = "!has(self.peer) || !has(self.peer.extraNames)", message = "extraNames is for tls.client only")
public record TlsSpec(
    @JsonPropertyDescription("TLS between clients and members. It cannot be enabled or disabled after the cluster is created.")
        @Default("{\"mode\":\"Managed\"}") Plane client,
    @JsonPropertyDescription("TLS between members. It cannot be enabled or disabled after the cluster is created.")
        @Default("{\"mode\":\"Managed\"}") Plane peer) {
  public static final String DEFAULT = "{\"client\":{\"mode\":\"Managed\"},\"peer\":{\"mode\":\"Managed\"}}";

  /** Certificates from an authority of the operator's own on both planes, certificates of clients optional. */
  public static final TlsSpec DEFAULTS = new TlsSpec(null, null);

  public TlsSpec {
    client = client == null ? new Plane(null, null, null, null, null) : client;
    peer = peer == null ? new Plane(null, null, null, null, null) : peer;
  }

  /** One plane. */
  @JsonInclude(JsonInclude.Include.NON_EMPTY)
  @ValidationRule(value = "(self.mode == 'Secret') == has(self.secretRef)", message = "secretRef is required with mode Secret, and is not allowed with other modes")
  @ValidationRule(value = "(self.mode == 'CertManager') == has(self.issuerRef)", message = "issuerRef is required with mode CertManager, and is not allowed with other modes")
  @ValidationRule(
      value = "!has(self.extraNames) || self.mode in ['Managed', 'CertManager']", message = "extraNames requires mode Managed or CertManager")
  @JsonIgnoreProperties(ignoreUnknown = true)
  public record Plane(
      @JsonPropertyDescription(
          "Who issues the certificates: Managed (the operator, which also renews them), CertManager (a cert-manager issuer), Secret (you) or "
              + "Disabled (no encryption).")
          @Required @Default("Managed") Mode mode,
      @JsonPropertyDescription(
          "For mode Secret, the name of a Secret with ca.crt, tls.crt and tls.key for all members. The certificate's SANs must cover "
              + "*.CLUSTER-peer.NAMESPACE.svc and CLUSTER-client.NAMESPACE.svc.")
          @Size(max = 253) String secretRef,
      @JsonPropertyDescription("For mode CertManager, the issuer to use.")
          IssuerRef issuerRef,
      @JsonPropertyDescription(
          "Whether clients must present a certificate (mTLS). Required enforces one, and Optional and None do not. Members always present "
              + "certificates to each other.")
          @Default("Optional") ClientAuth clientAuth,
      @JsonPropertyDescription(
          "For tls.client, additional DNS names and IP addresses (SANs) for the members' certificates, for example [etcd.example.com, "
              + "203.0.113.7]. The addresses of the cluster's load balancers are added automatically. A change restarts no member.")
          @Size(max = 32) List<@Size(min = 1, max = 253) @Pattern(Plane.HOST) String> extraNames) {
    /** A DNS name, optionally with a leading wildcard label, an IPv4 address or an IPv6 address. */
    static final String HOST = "^((\\*\\.)?[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?(\\.[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?)*"
        + "|([0-9a-fA-F]{1,4}:){7}[0-9a-fA-F]{1,4}|([0-9a-fA-F]{1,4}(:[0-9a-fA-F]{1,4}){0,5})?::([0-9a-fA-F]{1,4}(:[0-9a-fA-F]{1,4}){0,5})?)$";

    public Plane {
      extraNames = extraNames == null ? List.of() : List.copyOf(extraNames);
      mode = mode == null ? Mode.MANAGED : mode;
      clientAuth = clientAuth == null ? ClientAuth.OPTIONAL : clientAuth;
    }

    /** This plane is encrypted. */
    public boolean on() {
      return mode != Mode.DISABLED;
    }
  }

  /** An issuer of cert-manager. */
  @JsonInclude(JsonInclude.Include.NON_EMPTY)
  @JsonIgnoreProperties(ignoreUnknown = true)
  public record IssuerRef(
      @JsonPropertyDescription("Name of the issuer.")
          @Required @Size(max = 253) String name,
      @JsonPropertyDescription("Issuer (in this namespace) or ClusterIssuer.")
          @Default("Issuer") @Size(max = 63) String kind,
      @JsonPropertyDescription("The API group of the issuer. Change it for an external issuer.")
          @Default("cert-manager.io") @Size(max = 253) String group) {
    public IssuerRef {
      kind = kind == null ? "Issuer" : kind;
      group = group == null ? "cert-manager.io" : group;
    }
  }

  /** Where certificates come from. */
  public enum Mode {
    @JsonProperty("Disabled")
    DISABLED,
    @JsonProperty("Managed")
    MANAGED,
    @JsonProperty("CertManager")
    CERT_MANAGER,
    @JsonProperty("Secret")
    SECRET
  }

  /** Whether clients show a certificate. */
  public enum ClientAuth {
    @JsonProperty("None")
    NONE,
    @JsonProperty("Optional")
    OPTIONAL,
    @JsonProperty("Required")
    REQUIRED
  }
}
