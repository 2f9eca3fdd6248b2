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
import java.util.Map;

/** What a user may do, how it authenticates, and when its credentials are rotated. */
@JsonInclude(JsonInclude.Include.NON_EMPTY)
@ValidationRule(
    value =
        "self.clusterRef == oldSelf.clusterRef && has(self.clusterNamespace) == "
            + "has(oldSelf.clusterNamespace) && (!has(self.clusterNamespace) || "
            + "self.clusterNamespace == oldSelf.clusterNamespace)",
    message = "a user cannot move to another cluster; create another KvorumUser")
@ValidationRule(
    value =
        "self.authentication == oldSelf.authentication && has(self.username) == "
            + "has(oldSelf.username) && (!has(self.username) || self.username == "
            + "oldSelf.username) && has(self.secretName) == has(oldSelf.secretName) && "
            + "(!has(self.secretName) || self.secretName == oldSelf.secretName)",
    message =
        "authentication, username and secretName cannot be changed; create another KvorumUser")
@ValidationRule(
    value = "!has(self.username) || self.username != 'root'",
    message = "root cannot be a KvorumUser; choose another username")
@ValidationRule(
    value = "!has(self.username) || self.authentication == 'Password'",
    message = "username requires authentication Password, because a certificate has its own name")
@ValidationRule(
    value = "!has(self.username) || !has(self.rotation) || !has(self.rotation.schedule)",
    message =
        "a fixed username has one password, so a scheduled rotation would lock clients out; remove"
            + " username or rotation.schedule")
@ValidationRule(
    value = "self.permissions.all(a, self.permissions.exists_one(b, b.prefix == a.prefix))",
    message = "each prefix may be listed only once")
@ValidationRule(value = PrefixQuota.DISTINCT, message = "each prefix may have only one quota")
@ValidationRule(
    value =
        "!has(self.quotas) || self.quotas.all(q, self.permissions.exists(p, p.access != 'Read' &&"
            + " q.prefix.startsWith(p.prefix)))",
    message = "a quota must be within a prefix that the user may write")
@JsonIgnoreProperties(ignoreUnknown = true)
public record KvorumUserSpec(
    @JsonPropertyDescription("Name of the KvorumCluster. It cannot be changed.")
        @Required
        @Size(min = 1, max = 40)
        @Pattern(KvorumUserSpec.DNS_NAME)
        String clusterRef,
    @JsonPropertyDescription(
            "Namespace of the cluster, if it differs from that of this resource. The cluster must"
                + " list this resource's namespace and prefixes in spec.injection.namespaces. It"
                + " cannot be changed.")
        @Size(min = 1, max = 63)
        @Pattern("^[a-z0-9]([-a-z0-9]*[a-z0-9])?$")
        String clusterNamespace,
    @JsonPropertyDescription("The keys that the user may read or write.")
        @Required
        @Size(min = 1, max = 64)
        List<PrefixPermission> permissions,
    @JsonPropertyDescription(
            "Limits on the keys below prefixes that the user may write. A quota counts the keys of"
                + " all clients, and never replaces a quota that something else has set.")
        @Size(max = 16)
        List<PrefixQuota> quotas,
    @JsonPropertyDescription(
            "Password, or Certificate for mTLS. Certificate requires a cluster whose tls.client has"
                + " mode Managed and clientAuth Required. It cannot be changed.")
        @Default("Password")
        Authentication authentication,
    @JsonPropertyDescription(
            "A fixed username, for applications that cannot read it from the Secret. A rotation"
                + " then invalidates the old password immediately. It cannot be changed. Default:"
                + " each rotation creates a new username, and the old one keeps working for the"
                + " grace period.")
        @Size(min = 1, max = 64)
        @Pattern("^[A-Za-z0-9][-A-Za-z0-9_.@]*$")
        String username,
    @JsonPropertyDescription(
            "Name of the Secret that the operator creates. It cannot be changed. Default:"
                + " kvorum-user-NAME.")
        @Size(min = 1, max = Api.NAME)
        @Pattern(KvorumUserSpec.DNS_NAME)
        String secretName,
    @JsonPropertyDescription("Labels, annotations and additional keys of the Secret.")
        SecretTemplate secretTemplate,
    @JsonPropertyDescription(
            "When the credentials are rotated, and how long the old ones keep working.")
        Rotation rotation) {
  static final String DNS_NAME =
      "^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$";

  public KvorumUserSpec {
    clusterNamespace = Api.orEmpty(clusterNamespace);
    permissions = permissions == null ? List.of() : List.copyOf(permissions);
    quotas = quotas == null ? List.of() : List.copyOf(quotas);
    authentication = authentication == null ? Authentication.PASSWORD : authentication;
    username = Api.orEmpty(username);
    secretName = Api.orEmpty(secretName);
    secretTemplate = secretTemplate == null ? new SecretTemplate(null, null, null) : secretTemplate;
    rotation = rotation == null ? new Rotation(null, null, null) : rotation;
  }

  /** Access to all keys that begin with a prefix. */
  @JsonIgnoreProperties(ignoreUnknown = true)
  public record PrefixPermission(
      @JsonPropertyDescription(
              "The key prefix, for example shop/web/. The empty string matches all keys.")
          @Required
          @Size(max = 256)
          @Pattern(Api.LINE)
          String prefix,
      @JsonPropertyDescription("Read (which includes watches), Write or ReadWrite.") @Required
          Access access) {}

  /** What the user may do with keys. */
  public enum Access {
    @JsonProperty("Read")
    READ,
    @JsonProperty("Write")
    WRITE,
    @JsonProperty("ReadWrite")
    READ_WRITE
  }

  /** How the user proves who it is. */
  public enum Authentication {
    @JsonProperty("Password")
    PASSWORD,
    @JsonProperty("Certificate")
    CERTIFICATE
  }

  /** What the Secret gets besides the credentials. */
  @JsonInclude(JsonInclude.Include.NON_EMPTY)
  @JsonIgnoreProperties(ignoreUnknown = true)
  public record SecretTemplate(
      @JsonPropertyDescription("Labels of the Secret.") @Size(max = 32) Map<String, String> labels,
      @JsonPropertyDescription("Annotations of the Secret.") @Size(max = 32)
          Map<String, String> annotations,
      @JsonPropertyDescription(
              "Additional keys, each a copy of one of the Secret's own keys, for charts that expect"
                  + " a certain name. For example, {etcd-password: password}.")
          @Size(max = 16)
          Map<String, String> extraKeys) {
    public SecretTemplate {
      labels = labels == null ? Map.of() : Map.copyOf(labels);
      annotations = annotations == null ? Map.of() : Map.copyOf(annotations);
      extraKeys = extraKeys == null ? Map.of() : Map.copyOf(extraKeys);
    }
  }

  /** When credentials are replaced. */
  @JsonInclude(JsonInclude.Include.NON_EMPTY)
  @JsonIgnoreProperties(ignoreUnknown = true)
  public record Rotation(
      @JsonPropertyDescription(
              "A cron expression with five fields, for example 0 3 1 * * for once a month. Default:"
                  + " credentials are rotated only when the annotation kvorum.io/rotate changes.")
          @Size(min = 1, max = 128)
          String schedule,
      @JsonPropertyDescription("Time zone of the schedule, for example Europe/Berlin.")
          @Default("UTC")
          @Size(max = 64)
          String timeZone,
      @JsonPropertyDescription(
              "How long the old credentials keep working after a rotation. They work longer while"
                  + " a running container has them in environment variables or a subPath mount.")
          @Default("24h")
          @Size(max = 32)
          @Pattern(Api.DURATION)
          String gracePeriod) {
    public Rotation {
      schedule = Api.orEmpty(schedule);
      timeZone = timeZone == null || timeZone.isEmpty() ? "UTC" : timeZone;
      gracePeriod = gracePeriod == null ? "24h" : gracePeriod;
    }
  }
}
