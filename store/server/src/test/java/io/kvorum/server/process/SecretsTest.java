package io.kvorum.server.process;

import static io.kvorum.server.process.InputSweep.MEMBER;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Passes a marked secret through every flag, variable and file that takes one, and searches the
 * output for it. Flags are chosen by their names, so a new one is covered unless its name looks
 * like a secret and fits no rule, which fails the test.
 */
@Tag("integration")
class SecretsTest {
  private static final String MARK = "S3CRETq7";

  private static final Pattern SUSPECT =
      Pattern.compile(
          "(?i).*(pass|secret|token|key|user|header|credential|auth|proxy|url|endpoint).*");
  private static final Set<String> NO_SECRETS =
      Set.of(
          "--discovery-token",
          "--endpoints-auto-sync-interval",
          "--force-new-cluster-token",
          "--initial-cluster-token",
          "--max-keys",
          "--position-key",
          "--s3-sse-kms-key-id",
          "--standby-user",
          "--user-rate-limits",
          "AWS_CONTAINER_CREDENTIALS_FULL_URI",
          "AWS_CONTAINER_CREDENTIALS_RELATIVE_URI",
          "ETCDCTL_WATCH_KEY",
          "ETCD_WATCH_KEY",
          "GOOGLE_APPLICATION_CREDENTIALS",
          "KVORUM_PROGRESS_URL");

  /** Each of these gets every form. The other commands share their code, and get the first form. */
  private static final Set<String> ALL_FORMS = Set.of(MEMBER, "get", "agent", "verify");

  private enum Kind {
    VALUE(".*(password|jwt-token|_TOKEN|_KEY|_KEY_ID)"),
    USER("--(?!standby).*user"),
    HEADER(".*(-header|_HEADERS)"),
    FILE(".*(-key|(password|key|token|credentials)-file|_FILE|--auth-token)"),
    URL(
        "(?i).*(urls|-url|endpoints?|_sts|_host|[_-]proxy|tracing-address)|--(source|destination|readiness|startup|initial-cluster|discovery|standby-of|cors)");

    private final String names;

    Kind(String names) {
      this.names = names;
    }

    static Stream<Kind> of(String name) {
      return NO_SECRETS.contains(name)
          ? Stream.empty()
          : name.endsWith("CLIENT_KEY")
              ? Stream.of(FILE)
              : Stream.of(values()).filter(kind -> name.matches(kind.names)).limit(1);
    }
  }

  /** The variables that belong to no flag, with the others that make a command use them. */
  private static Map<String, Map<String, String>> variables(String server) {
    Map<String, String> azure =
        Map.of(
            "AZURE_STORAGE_ACCOUNT",
            "account",
            "AZURE_CLIENT_ID",
            "c",
            "AZURE_TENANT_ID",
            "t",
            "AZURE_AUTHORITY_HOST",
            server,
            "AZURE_FEDERATED_TOKEN_FILE",
            "cert");
    Map<String, String> role =
        Map.of(
            "AWS_ROLE_ARN",
            "arn",
            "AWS_ENDPOINT_URL_STS",
            server,
            "AWS_WEB_IDENTITY_TOKEN_FILE",
            "cert");
    Map<String, String> container = Map.of("AWS_CONTAINER_CREDENTIALS_FULL_URI", server);
    Map<String, String> tracing =
        Map.of(
            "ETCD_ENABLE_DISTRIBUTED_TRACING",
            "true",
            "OTEL_EXPORTER_OTLP_ENDPOINT",
            server.replace("http:", "https:"),
            "OTEL_EXPORTER_OTLP_CLIENT_CERTIFICATE",
            "cert",
            "OTEL_EXPORTER_OTLP_CLIENT_KEY",
            "key");
    Map<String, Map<String, String>> all = new HashMap<>();
    Stream.of(
            "AWS_ACCESS_KEY_ID",
            "AWS_SECRET_ACCESS_KEY",
            "AWS_SESSION_TOKEN",
            "HTTP_PROXY",
            "KVORUM_AUTH_ROOT_PASSWORD_FILE",
            "ETCD_ROOT_PASSWORD")
        .forEach(name -> all.put(name, Map.of()));
    Stream.of(
            "AZURE_STORAGE_KEY",
            "AZURE_STORAGE_SAS_TOKEN",
            "AZURE_FEDERATED_TOKEN_FILE",
            "AZURE_AUTHORITY_HOST")
        .forEach(name -> all.put(name, azure));
    Stream.of("AWS_WEB_IDENTITY_TOKEN_FILE", "AWS_ENDPOINT_URL_STS")
        .forEach(name -> all.put(name, role));
    Stream.of("AWS_CONTAINER_AUTHORIZATION_TOKEN", "AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE")
        .forEach(name -> all.put(name, container));
    Stream.of("HEADERS", "ENDPOINT", "CLIENT_KEY")
        .forEach(name -> all.put("OTEL_EXPORTER_OTLP_" + name, tracing));
    return all;
  }

  @Test
  void noCommandPrintsOrLogsASecret(@TempDir Path folder) throws Exception {
    List<String> names = new ArrayList<>(variablesInSources());
    names.removeAll(variables("").keySet());
    InputSweep.flags()
        .values()
        .forEach(flags ->
            flags.stream().filter(flag -> Kind.of(flag).findAny().isEmpty()).forEach(names::add));
    assertThat(
            names.stream()
                .filter(SUSPECT.asMatchPredicate())
                .filter(name -> !NO_SECRETS.contains(name)))
        .as(
            "flags and variables that may take a secret; add them to Kind, variables() or"
                + " NO_SECRETS")
        .isEmpty();

    Map<String, String> outputs = InputSweep.outputs(SecretsTest.class, folder);
    // gRPC logs a header as a list of bytes.
    String bytes = Arrays.toString(MARK.getBytes(UTF_8)).replaceAll("[\\[\\]]", "");
    List<String> leaks = new ArrayList<>();
    outputs.forEach((title, output) ->
        output
            .lines()
            .filter(line ->
                line.toUpperCase(Locale.ROOT).contains(MARK.toUpperCase(Locale.ROOT))
                    || line.contains(bytes))
            .findFirst()
            .ifPresent(line ->
                leaks.add(title + ": " + line.substring(0, Math.min(400, line.length())) + "\n")));
    assertThat(leaks).isEmpty();
    // The secrets reach the places that use them.
    assertThat(outputs.get("get --password 0")).contains("authentication failed");
    assertThat(outputs.get("verify AWS_SESSION_TOKEN 0")).contains("403");
    assertThat(outputs.get("verify AZURE_STORAGE_SAS_TOKEN 0")).contains("403");
    assertThat(outputs.get("member --discovery-password 0")).contains("Running: ");
    assertThat(outputs.get("member --key-file 1")).contains("private key");
  }

  private static List<String> variablesInSources() throws Exception {
    Pattern variable =
        Pattern.compile("\"((?:AWS|AZURE|GOOGLE|KVORUM|OTEL|ETCD|ETCDCTL)_[A-Z_]*[A-Z])\"");
    List<String> found = new ArrayList<>();
    try (Stream<Path> modules = Files.list(Path.of(".."))) {
      for (Path sources :
          modules.map(module -> module.resolve("src/main/java")).filter(Files::exists).toList()) {
        try (Stream<Path> files = Files.walk(sources)) {
          for (Path file : files.filter(Files::isRegularFile).toList()) {
            variable
                .matcher(Files.readString(file))
                .results()
                .forEach(match -> found.add(match.group(1)));
          }
        }
      }
    }
    assertThat(found).contains("AWS_SESSION_TOKEN");
    return found;
  }

  /** Runs the cases in the child JVM. */
  public static void main(String[] arguments) throws Exception {
    try (InputSweep sweep = new InputSweep(Path.of(arguments[0]))) {
      Set<String> seen = new HashSet<>();
      for (Map.Entry<String, List<String>> command : InputSweep.flags().entrySet()) {
        for (String flag : command.getValue()) {
          for (Kind kind : Kind.of(flag).toList()) {
            passFlag(
                sweep,
                command.getKey(),
                flag,
                kind,
                seen.add(flag) || ALL_FORMS.contains(command.getKey()));
          }
        }
      }
      for (Map.Entry<String, Map<String, String>> variable : variables(sweep.storage).entrySet()) {
        String name = variable.getKey();
        List<String> forms = forms(sweep, name, Kind.of(name).findAny().orElse(Kind.VALUE));
        for (int i = 0; i < forms.size(); i++) {
          Map<String, String> environment = new HashMap<>(variable.getValue());
          environment.put(name, forms.get(i));
          sweep.run(
              name + " " + i,
              name.matches("(KVORUM|ETCD|OTEL).*") ? MEMBER : "verify",
              "",
              List.of(),
              environment);
        }
      }
      passConfigurationFiles(sweep);
    }
    System.exit(0);
  }

  private static void passFlag(
      InputSweep sweep, String command, String flag, Kind kind, boolean allForms) throws Exception {
    List<String> forms = forms(sweep, flag, kind);
    String value = forms.getFirst();
    for (int i = 0; i < (allForms ? forms.size() : 1); i++) {
      sweep.run(
          flag + " " + i,
          command,
          flag,
          i % 2 == 0 ? List.of(flag, forms.get(i)) : List.of(flag + "=" + forms.get(i)),
          Map.of());
    }
    if (!allForms || kind == Kind.FILE) {
      return;
    }
    String misspelt = "--x" + flag.substring(2, flag.length() - 1);
    List<List<String>> mistakes =
        new ArrayList<>(
            List.of(
                List.of(misspelt, value),
                List.of(misspelt + "=" + value),
                List.of(flag + " " + value),
                List.of("-" + flag + "=" + value)));
    if (kind != Kind.URL) {
      mistakes.addAll(
          List.of(
              List.of(flag + "=a", MARK, MARK, MARK),
              List.of("--dial-timeout", flag + "=" + value)));
    }
    for (int i = 0; i < mistakes.size(); i++) {
      sweep.run(flag + " mistake " + i, command, flag, mistakes.get(i), Map.of());
    }
    String prefix =
        Map.of(MEMBER, "ETCD", "agent", "KVORUM_AGENT").getOrDefault(command, "ETCDCTL");
    String variable = prefix + flag.substring(1).replace('-', '_').toUpperCase(Locale.ROOT);
    if (!flag.matches("--(source|destination|azure).*")) {
      for (int i = 0; i < 2; i++) {
        sweep.run(variable + " " + i, command, flag, List.of(), Map.of(variable, forms.get(i)));
      }
    }
  }

  private static List<String> forms(InputSweep sweep, String name, Kind kind) throws Exception {
    String broken = MARK + "\n" + MARK;
    List<String> values = List.of(MARK, broken, MARK + ", %\u00e4@/" + MARK);
    return switch (kind) {
      case VALUE -> values;
      case USER -> values.stream().map(value -> "root:" + value).toList();
      case HEADER -> List.of("a: " + MARK, "a=" + broken, "a=" + MARK, MARK + " " + MARK);
      case URL -> {
        String address = sweep.storage.substring("http://".length());
        String scheme = name.equals("--initial-cluster") ? "default=http://" : "http://";
        yield Stream.concat(
                values.stream().map(value -> scheme + "root:" + value + "@" + address),
                Stream.of("root:" + MARK + "@" + address, "s3://id:" + broken + "@bucket"))
            .toList();
      }
      case FILE -> {
        List<String> files = new ArrayList<>();
        for (String content :
            List.of(
                broken,
                "-----BEGIN PRIVATE KEY-----\n" + broken + "\n-----END PRIVATE KEY-----\n",
                "[default]\naws_access_key_id=a\naws_secret_access_key="
                    + MARK
                    + "\naws_session_token="
                    + MARK
                    + "\n "
                    + MARK
                    + "\n"
                    + MARK
                    + "/+=\n")) {
          files.add(
              (name.equals("--auth-token") ? "jwt,sign-method=RS256,priv-key=" : "")
                  + sweep.file(content));
        }
        yield files;
      }
    };
  }

  private static void passConfigurationFiles(InputSweep sweep) throws Exception {
    List<String> values =
        List.of(
            "@",
            "*@",
            "!@",
            "!@!a b",
            "!!int @",
            "!!float @",
            "!!timestamp @",
            "!!binary @%",
            "&@ [",
            "\"@",
            "\"\\u@\"",
            "\"\\x@\"",
            "@: @",
            "@\n        @: b",
            "[@, {@: a}]",
            "|@",
            "%@",
            "'@'@");
    List<String> files = new ArrayList<>();
    for (String value : values) {
      files.add("discovery-password: " + value + "\n");
      files.add("discovery-config:\n  client:\n    auth:\n      token: " + value + "\n");
    }
    files.addAll(
        List.of(
            "discovery-password:@",
            "{discovery-password:@}",
            "discovery-pasword: @",
            "discovery-password @: a"));
    for (int i = 0; i < files.size(); i++) {
      sweep.run(
          "configuration " + i,
          MEMBER,
          "",
          List.of("--config-file", sweep.file(files.get(i).replace("@", MARK))),
          Map.of());
    }
  }
}
