package mvnw

import (
	"bytes"
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"
)

const (
	storeSource    = "store/core/src/main/A.java"
	operatorSource = "operator/local/src/main/B.java"
)

// fakeBuild stands for mvnw. Like Maven, it keeps a module's output if there is any, and so overlooks changes unless that is deleted.
// It waits while the file "hold" exists, and fails if the source is "broken". Its programs print their name, the source and their arguments.
const fakeBuild = `#!/bin/sh
cd "$(dirname "$0")"
echo "$*" >>builds
echo "[INFO] much noise"
[ -d store/core/target/launcher ] || { mkdir -p store/core/target/launcher; cp ` + storeSource + ` store/core/target/launcher/A; }
echo $$ >started
while [ -e hold ]; do sleep 0.02; done
compiled=$(cat store/core/target/launcher/A)
if [ "$compiled" = broken ]; then
	printf '%s\n' '[ERROR] A.java:[1,1] cannot find symbol' '[ERROR] -> [Help 1]' '[ERROR] advice on Maven'
	exit 1
fi
program() {
	mkdir -p "${1%/*}"
	printf '#!/bin/sh\necho %s %s "$@"\nwhile [ -e "${SERVE:-}" ]; do sleep 0.02; done\n' "${1##*/}" "$compiled" >"$1"
	chmod +x "$1"
}
for argument; do
	case $argument in
	-Dkvorum.dist=*) program "${argument#*=}/bin/kvorum" ;;
	-Dkvorum.operator.dist=*) program "${argument#*=}/bin/kvorum-up" ;;
	esac
done
`

// tree is a source tree without Git, with the real launcher and a script in place of mvnw.
type tree struct {
	t    *testing.T
	root string
	env  []string
}

func newTree(t *testing.T) *tree {
	tree := &tree{t: t, root: t.TempDir() + "/the project"}
	tree.env = []string{"PATH=" + tree.root + "/bin:" + os.Getenv("PATH")}
	for _, name := range []string{"kvorum", "dev", ".mvn/sources", ".mvn/launcher-build.sh"} {
		script, err := os.ReadFile("../../../" + name)
		must(t, err)
		tree.write(name, string(script))
	}
	for _, name := range []string{"pom.xml", "crds/a.yaml", "store/core/pom.xml", "store/core/src/build/G.java", storeSource,
		"operator/pom.xml", "operator/src/main/M.java", "operator/local/pom.xml", operatorSource} {
		tree.write(name, "one")
	}
	tree.write("mvnw", fakeBuild)
	return tree
}

func (tree *tree) path(name string) string { return filepath.Join(tree.root, name) }

func (tree *tree) write(name, content string) { must(tree.t, writeScript(tree.path(name), content)) }

func (tree *tree) read(name string) string {
	content, _ := os.ReadFile(tree.path(name))
	return string(content)
}

func (tree *tree) remove(name string) { must(tree.t, os.Remove(tree.path(name))) }

// packaged lays a distribution out and records its sources, as the POMs do.
func (tree *tree) packaged(distribution, scope, program, content string) {
	tree.write(distribution+"/bin/"+program, content)
	tree.write(distribution+".sources", "")
	_, _, err := tree.run(".mvn/sources", "record", scope, tree.path(distribution+".sources"))
	must(tree.t, err)
}

// start runs a command in a process group of its own, with its output in the files NAME.out and NAME.err.
func (tree *tree) start(name string, command ...string) *exec.Cmd {
	ctx, cancel := context.WithTimeout(context.Background(), limit)
	cmd := exec.CommandContext(ctx, command[0], command[1:]...)
	cmd.Dir, cmd.Env, cmd.SysProcAttr = tree.root, tree.env, &syscall.SysProcAttr{Setpgid: true}
	stdout, err := os.Create(tree.path(name + ".out"))
	must(tree.t, err)
	defer stdout.Close()
	stderr, err := os.Create(tree.path(name + ".err"))
	must(tree.t, err)
	defer stderr.Close()
	cmd.Stdout, cmd.Stderr = stdout, stderr
	must(tree.t, cmd.Start())
	tree.t.Cleanup(func() {
		_ = syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL)
		cancel()
	})
	return cmd
}

func (tree *tree) run(command ...string) (stdout, stderr string, err error) {
	err = tree.start("run", command...).Wait()
	return tree.read("run.out"), tree.read("run.err"), err
}

func (tree *tree) builds() int { return strings.Count(tree.read("builds"), "\n") }

// expect requires that a command succeeds with this output after this many builds. It returns what the command reported.
func (tree *tree) expect(output string, builds int, command ...string) string {
	tree.t.Helper()
	before := tree.builds()
	stdout, stderr, err := tree.run(command...)
	if err != nil || stdout != output || tree.builds()-before != builds {
		tree.t.Fatalf("%v ended with %v after %d builds, printed %q and reported %q", command, err, tree.builds()-before, stdout, stderr)
	}
	return stderr
}

func (tree *tree) await(name, text string) {
	tree.t.Helper()
	for deadline := time.Now().Add(limit); !strings.Contains(tree.read(name), text); time.Sleep(10 * time.Millisecond) {
		if time.Now().After(deadline) {
			tree.t.Fatalf("%s lacks %q: %q", name, text, tree.read(name))
		}
	}
}

// startHeldBuild starts ./kvorum up, whose build does not end until the file "hold" is removed.
func (tree *tree) startHeldBuild() *exec.Cmd {
	tree.write("hold", "")
	tree.write("started", "")
	first := tree.start("first", "./kvorum", "up")
	tree.await("started", "\n")
	return first
}

func requireText(t *testing.T, text, part string) {
	t.Helper()
	if !strings.Contains(text, part) {
		t.Errorf("%q lacks %q", text, part)
	}
}

func TestTheFirstCommandBuildsQuietlyAndTheSecondSaysNothing(t *testing.T) {
	tree := newTree(t)
	if said := tree.expect("kvorum-up one x\n", 1, "./kvorum", "up", "x"); strings.Count(said, "\n") != 2 {
		t.Errorf("it reported %q", said)
	}
	requireText(t, tree.read("target/launcher/build.log"), "much noise")
	tree.write(storeSource, "one")
	tree.write("store/core/src/main/.A.java.swp", "an editor's file")
	tree.write("store/core/src/test/ATest.java", "a test")
	if said := tree.expect("kvorum one put\n", 0, "./kvorum", "put"); said != "" {
		t.Errorf("it reported %q", said)
	}
	tree.expect("kvorum one put\n", 1, "env", "KVORUM_REBUILD=1", "./kvorum", "put")
}

func TestTheLauncherWorksThroughALinkAndWithCDPATH(t *testing.T) {
	tree := newTree(t)
	link := filepath.Join(t.TempDir(), "kvorum")
	must(t, os.Symlink(tree.path("kvorum"), link))
	tree.expect("kvorum one put\n", 1, link, "put")
	must(t, os.Symlink(".", tree.path("clone")))
	tree.expect("kvorum one put\n", 0, "env", "CDPATH=.", "clone/kvorum", "put")
}

func TestEveryChangeOfTheSourcesIsBuilt(t *testing.T) {
	tree := newTree(t)
	tree.expect("kvorum-up one\n", 1, "./kvorum", "up")
	tree.write(storeSource, "two")
	must(t, os.Chtimes(tree.path(storeSource), time.Unix(1, 0), time.Unix(1, 0)))
	tree.expect("kvorum two put\n", 1, "./kvorum", "put")
	tree.remove(operatorSource)
	tree.expect("kvorum two put\n", 0, "./kvorum", "put")
	tree.expect("kvorum-up two\n", 1, "./kvorum", "up")
	tree.write("crds/b.yaml", "new")
	tree.expect("kvorum-up two\n", 1, "./kvorum", "up")
	tree.write(storeSource, "three")
	tree.expect("kvorum three --data-dir=d\n", 1, "./dev", "debug", "--data-dir=d")
}

func TestAFailedBuildPrintsItsCauseAndRunsNothing(t *testing.T) {
	tree := newTree(t)
	tree.expect("kvorum one\n", 1, "./kvorum")
	tree.write(storeSource, "broken")
	for range 2 {
		stdout, stderr, err := tree.run("./kvorum")
		if err == nil || stdout != "" || strings.Contains(stderr, "noise") || strings.Contains(stderr, "advice") {
			t.Errorf("it ended with %v, printed %q and reported %q", err, stdout, stderr)
		}
		requireText(t, stderr, "cannot find symbol\nkvorum: the build failed")
	}
	tree.write(storeSource, "one")
	tree.write(operatorSource, "two")
	tree.expect("kvorum-up one\n", 1, "./kvorum", "up")

	tree.write("pom.xml", "two")
	tree.write("mvnw", "#!/bin/sh\necho 'mvnw: no JDK' >&2\nexit 1\n")
	_, stderr, _ := tree.run("./kvorum")
	requireText(t, stderr, "mvnw: no JDK")
}

func TestASecondCommandWaitsForTheBuildOfTheFirst(t *testing.T) {
	for _, locker := range []string{"flock", "perl"} {
		t.Run(locker, func(t *testing.T) {
			tree := newTree(t)
			must(t, os.Mkdir(tree.path("bin"), 0o755))
			for _, name := range strings.Fields(locker + " dirname cat find cksum sort uniq cut sed grep tee date mkdir rm mv cp chmod sleep tr awk") {
				program, err := exec.LookPath(name)
				must(t, err)
				must(t, os.Symlink(program, tree.path("bin/"+name)))
			}
			tree.env = []string{"PATH=" + tree.path("bin")}
			first := tree.startHeldBuild()
			second := tree.start("second", "./kvorum", "put")
			tree.await("second.err", "waiting for the build")
			tree.remove("hold")
			must(t, first.Wait())
			must(t, second.Wait())
			if output := tree.read("first.out") + tree.read("second.out"); output != "kvorum-up one\nkvorum one put\n" || tree.builds() != 1 {
				t.Errorf("they printed %q after %d builds", output, tree.builds())
			}
		})
	}
}

func TestAnInterruptedBuildEndsAndIsRepeatedInFull(t *testing.T) {
	for name, interrupt := range map[string]func(pid int) error{
		"Ctrl-C":  func(pid int) error { return syscall.Kill(-pid, syscall.SIGINT) },
		"kill":    func(pid int) error { return syscall.Kill(pid, syscall.SIGTERM) },
		"kill -9": func(pid int) error { return syscall.Kill(-pid, syscall.SIGKILL) },
	} {
		t.Run(name, func(t *testing.T) {
			tree := newTree(t)
			tree.expect("kvorum one\n", 1, "./kvorum")
			tree.write(operatorSource, "two")
			first := tree.startHeldBuild()
			must(t, interrupt(first.Process.Pid))
			if err := first.Wait(); err == nil || tree.read("first.out") != "" {
				t.Errorf("it ended with %v and printed %q", err, tree.read("first.out"))
			}
			if _, err := os.Stat("/proc/" + strings.TrimSpace(tree.read("started"))); err == nil && name != "kill -9" {
				t.Error("Maven still runs")
			}
			tree.write("store/core/target/launcher/A", "half written")
			tree.remove("hold")
			tree.expect("kvorum-up one\n", 1, "./kvorum", "up")
		})
	}
}

func TestAnEditDuringTheBuildIsReportedAndBuiltNextTime(t *testing.T) {
	tree := newTree(t)
	first := tree.startHeldBuild()
	tree.write(storeSource, "two")
	tree.remove("hold")
	must(t, first.Wait())
	requireText(t, tree.read("first.err"), "the sources changed during the build")
	tree.expect("kvorum two\n", 1, "./kvorum")
}

func TestARunningClusterKeepsItsBuildUntilItEnds(t *testing.T) {
	tree := newTree(t)
	tree.write("serve", "")
	cluster := tree.start("cluster", "env", "SERVE=serve", "./kvorum", "up")
	tree.await("cluster.out", "kvorum-up one")
	old := "target/launcher/" + strings.TrimSpace(tree.read("target/launcher/current")) + "/store/bin/kvorum"
	tree.write(storeSource, "two")
	requireText(t, tree.expect("kvorum two\n", 1, "./kvorum"), "processes of an older build are still running")
	tree.expect("kvorum one\n", 0, old)

	tree.remove("serve")
	must(t, cluster.Wait())
	tree.write(storeSource, "three")
	tree.expect("kvorum three\n", 1, "./kvorum")
	if builds, _ := filepath.Glob(tree.path("target/launcher/build-*")); len(builds) != 1 {
		t.Errorf("it kept %v", builds)
	}
}

func TestMavensOwnBuildIsUsedOnlyWhileItHasThePresentSources(t *testing.T) {
	tree := newTree(t)
	tree.packaged("store/server/target/kvorum", "store", "kvorum", "#!/bin/sh\necho packaged store\n")
	tree.packaged("operator/target/kvorum-operator", "all", "kvorum-up", "#!/bin/sh\necho packaged up\n")
	tree.expect("packaged up\n", 0, "./kvorum", "up")
	tree.expect("packaged store\n", 0, "./kvorum", "put")
	tree.write(storeSource, "two")
	tree.expect("kvorum-up two\n", 1, "./kvorum", "up")
	tree.expect("kvorum two put\n", 0, "./kvorum", "put")
}

func TestMavenRecordsNoSourcesThatChangedWhileItRan(t *testing.T) {
	tree := newTree(t)
	tree.write("record", "")
	began := time.Now().Add(-time.Minute)
	must(t, os.Chtimes(tree.path("record"), began, began))
	tree.expect("", 0, ".mvn/sources", "record", "store", tree.path("record"))
	if content, err := os.ReadFile(tree.path("record")); err == nil {
		t.Errorf("it recorded %q", bytes.TrimSpace(content))
	}
}

func TestMavenStartsAgainFromTheSourcesAfterAChangeThatItWouldOverlook(t *testing.T) {
	const classes, resource = "store/core/target/classes/A", "store/core/src/main/resource"
	tree := newTree(t)
	classesSurvive := func(change func()) bool {
		tree.write(classes, "compiled")
		tree.expect("", 0, ".mvn/sources", "prepare", "all")
		change()
		tree.expect("", 0, ".mvn/sources", "prepare", "all")
		return tree.read(classes) != ""
	}
	writeAt := func(content string, offset time.Duration) func() {
		return func() {
			tree.write(storeSource, content)
			must(t, os.Chtimes(tree.path(storeSource), time.Time{}, time.Now().Add(offset)))
		}
	}
	tree.write(resource, "one")
	if !classesSurvive(writeAt("edited", time.Minute)) {
		t.Error("an ordinary edit has deleted the classes")
	}
	if classesSurvive(writeAt("restored", -time.Hour)) {
		t.Error("the classes have survived a file with an old time")
	}
	if classesSurvive(func() { tree.remove(resource) }) {
		t.Error("the classes have survived a deleted resource")
	}
}

func TestDevTestBuildsAnOutdatedStoreFirst(t *testing.T) {
	tree := newTree(t)
	tree.write("bin/git", "#!/bin/sh\necho operator/local/src/test/java/UpIT.java\n")
	tree.packaged("store/server/target/kvorum", "store", "kvorum", "")
	tree.expect("[INFO] much noise\n", 1, "./dev", "test", "UpIT")
	tree.write(storeSource, "two")
	tree.expect("[INFO] much noise\n[INFO] much noise\n", 2, "./dev", "test", "UpIT")
}
