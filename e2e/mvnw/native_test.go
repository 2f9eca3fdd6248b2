package mvnw

import (
	"bytes"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

func TestGraalVMIsTheLastJDKThatIsTried(t *testing.T) {
	m := newMachine(t)
	script, err := os.ReadFile(m.project + "/mvnw")
	must(t, err)
	// The script searches the system's directories, so the copy asks for a version that no machine has.
	m.write(m.project+"/mvnw", strings.Replace(string(script), "MIN_JDK=25", "MIN_JDK=999", 1))
	m.write(m.bin+"/mvn", fakeMaven("3.9.1"))
	graalVM, plain := m.home+"/.jdks/graalvm", m.home+"/.jdks/temurin"
	m.write(graalVM+"/bin/javac", "#!/bin/sh\necho javac 999\n")
	m.write(graalVM+"/bin/native-image", "")
	m.set("GRAALVM_HOME=" + graalVM + "/")
	m.check(true, []string{"-Pnative"}, "jdk "+graalVM)
	m.write(plain+"/bin/javac", "#!/bin/sh\necho javac 999\n")
	m.check(true, []string{"-Pnative"}, "jdk "+plain+"\n")
}

func TestKvorumUsesTheJVMBuildWhenTheNativeExecutableCannotRun(t *testing.T) {
	const fallback = "kvorum: using the JVM build, because the native executable cannot run here: "
	for _, c := range []struct{ name, system, native, out, err string }{
		{"it runs", "Linux", "#!/bin/sh\necho native \"$@\"\n", "native get a\n", ""},
		{"a CPU feature is missing", "Linux", "#!/bin/sh\nprintf '\\nno AVX2\\nmore\\n' >&2\nexit 1\n", "jvm get a\n", fallback + "no AVX2\n"},
		{"it fails silently", "Linux", "#!/bin/sh\nexit 3\n", "jvm get a\n", fallback + "it exited with status 3\n"},
		{"another system", "Darwin", "\x7fELF\x00\x00", "jvm get a\n", fallback + "it was built for Linux, and this is Darwin\n"},
	} {
		t.Run(c.name, func(t *testing.T) {
			root := t.TempDir()
			script, err := os.ReadFile("../../kvorum")
			must(t, err)
			for _, file := range [][2]string{
				{"kvorum", string(script)},
				{"bin/uname", "#!/bin/sh\necho " + c.system + "\n"},
				{"operator/target/kvorum-operator/bin/kvorum-console", ""},
				{"store/server/target/kvorum/bin/kvorum", "#!/bin/sh\necho jvm \"$@\"\n"},
				{"store/server/target/kvorum-native/bin/kvorum", c.native},
			} {
				must(t, writeScript(filepath.Join(root, file[0]), file[1]))
			}
			var stdout, stderr bytes.Buffer
			cmd := exec.Command(root+"/kvorum", "get", "a")
			cmd.Env, cmd.Stdout, cmd.Stderr = []string{"PATH=" + root + "/bin:" + os.Getenv("PATH")}, &stdout, &stderr
			if err := cmd.Run(); err != nil || stdout.String() != c.out || stderr.String() != c.err {
				t.Errorf("it ended with %v, printed %q and reported %q", err, &stdout, &stderr)
			}
		})
	}
}
