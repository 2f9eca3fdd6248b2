package mvnw

import (
	"os"
	"strings"
	"testing"
)

func TestGraalVMIsTheLastJDKThatIsTried(t *testing.T) {
	m := newMachine(t)
	script, err := os.ReadFile(m.project + "/mvnw")
	must(t, err)
	// The script searches the system's directories, so the copy asks for a version that no machine has.
	m.write(m.project+"/mvnw", strings.Replace(string(script), "MIN_JDK=25", "MIN_JDK=999", 1))
	m.write(m.bin+"/mvn", fakeMaven("3.10.1"))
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
			tree := newTree(t)
			tree.write("bin/uname", "#!/bin/sh\necho "+c.system+"\n")
			tree.packaged("store/server/target/kvorum", "store", "kvorum", "#!/bin/sh\necho jvm \"$@\"\n")
			tree.packaged("store/server/target/kvorum-native", "store", "kvorum", c.native)
			if stdout, stderr, err := tree.run("./kvorum", "get", "a"); err != nil || stdout != c.out || stderr != c.err {
				t.Errorf("it ended with %v, printed %q and reported %q", err, stdout, stderr)
			}
		})
	}
}

func TestDockerAndMavenUseTheSameNativeBuilder(t *testing.T) {
	sources := tree{t: t, root: "../../.."}
	_, builder, _ := strings.Cut(sources.read("Dockerfile"), "ARG NATIVE_BUILD_IMAGE=")
	builder, _, _ = strings.Cut(builder, "\n")
	requireText(t, sources.read("store/native/src/main/resources/application.properties"), "builder-image="+builder+"\n")
}

func TestAnOutdatedNativeExecutableIsNotRun(t *testing.T) {
	tree := newTree(t)
	tree.packaged("store/server/target/kvorum-native", "store", "kvorum", "#!/bin/sh\necho native\n")
	tree.write(operatorSource, "an edit of the operator")
	tree.expect("native\n", 0, "./kvorum", "get")
	tree.write(storeSource, "two")
	requireText(t, tree.expect("kvorum two get\n", 1, "./kvorum", "get"), "the native executable was built from other sources")
}
