package io.kvorum.server.process;

import static io.kvorum.server.process.InputSweep.MEMBER;
import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** Gives an endless file to each flag and variable that names a file to read. */
@Tag("integration")
@EnabledOnOs(OS.LINUX)
class FileLimitsTest {
  private static final String ENDLESS = "/dev/zero";

  @Test
  void anEndlessFileIsRefusedWithItsNameAndTheLimit(@TempDir Path folder) throws Exception {
    Map<String, String> outputs = InputSweep.outputs(FileLimitsTest.class, folder);
    outputs.keySet().removeAll(List.of("start", "end"));
    assertThat(outputs).containsKeys("member --config-file", "get --password-file", "agent --key");
    List<String> silent = new ArrayList<>();
    outputs.forEach((title, output) -> {
      if (output.lines().noneMatch(line -> line.contains(ENDLESS) && line.contains("limit of "))) {
        silent.add(title + ": " + output.replaceAll("\\\\n\\\\tat [^\\\\]*", ""));
      }
    });
    assertThat(silent).isEmpty();
  }

  /** Runs the cases in the child JVM. */
  public static void main(String[] arguments) throws Exception {
    try (InputSweep sweep = new InputSweep(Path.of(arguments[0]))) {
      Map<String, List<String>> flags = InputSweep.flags();
      for (String command : List.of(MEMBER, "get", "agent", "mirror", "verify", "import")) {
        for (String flag : flags.get(command)) {
          // Discovery, a standby and a mirror's source connect later, with the same code.
          if (flag.matches(
              "--(?!result|position|discovery|standby|source-[ck]).*(-file|cert|key)|--(cert|key)")) {
            sweep.run(flag, command, flag, List.of(flag, ENDLESS), Map.of());
          }
        }
      }
      sweep.run(
          "--auth-token",
          MEMBER,
          "--auth-token",
          List.of("--auth-token=jwt,sign-method=RS256,priv-key=" + ENDLESS),
          Map.of());
      sweep.run(
          RootPasswordFile.VARIABLE,
          MEMBER,
          "",
          List.of(),
          Map.of(RootPasswordFile.VARIABLE, ENDLESS));
      for (String cloud : List.of("AWS_WEB_IDENTITY_TOKEN_FILE", "AZURE_FEDERATED_TOKEN_FILE")) {
        Map<String, String> variables =
            new HashMap<>(
                cloud.startsWith("AWS")
                    ? Map.of("AWS_ROLE_ARN", "arn", "AWS_ENDPOINT_URL_STS", sweep.storage)
                    : Map.of(
                        "AZURE_STORAGE_ACCOUNT",
                        "account",
                        "AZURE_CLIENT_ID",
                        "c",
                        "AZURE_TENANT_ID",
                        "t",
                        "AZURE_AUTHORITY_HOST",
                        sweep.storage));
        variables.put(cloud, ENDLESS);
        sweep.run(cloud, "verify", "", List.of(), variables);
      }
    }
    System.exit(0);
  }
}
