// Package mvnw tests the script mvnw on a simulated machine that has only a JDK, with repositories on loopback and a script in place of Maven.
// It also tests when ./kvorum and ./dev build, and what they run.
//
//	go test ./harness/mvnw
package mvnw

import (
	"archive/zip"
	"bytes"
	"context"
	"crypto/sha512"
	"fmt"
	"log"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"
)

const (
	archivePath = "/org/apache/maven/apache-maven/3.10.99/apache-maven-3.10.99-bin.zip"
	password    = "s3cr3t"
	limit       = 3 * time.Minute
)

var (
	archive = zipOf("apache-maven-3.10.99/bin/mvn", fakeMaven("3.10.99"))
	realJDK string
	// quickJDK runs the downloader from classes that are compiled once, which saves two seconds of CPU per test.
	quickJDK string
)

// fakeMaven is a script that prints its version, its working directory, its JDK and its arguments.
func fakeMaven(version string) string {
	return "#!/bin/sh\necho 'Apache Maven " + version + "'\necho \"in $(pwd -P).\"\necho \"jdk $JAVA_HOME\"\nprintf '[%s]' \"$@\"\n"
}

func zipOf(name, content string) []byte {
	var buffer bytes.Buffer
	writer := zip.NewWriter(&buffer)
	file, err := writer.Create(name)
	if err == nil {
		_, err = file.Write([]byte(content))
	}
	if err != nil || writer.Close() != nil {
		log.Fatal("cannot write the archive: ", err)
	}
	return buffer.Bytes()
}

func TestMain(m *testing.M) {
	var err error
	if quickJDK, err = os.MkdirTemp("", "mvnw-"); err == nil {
		defer os.RemoveAll(quickJDK)
		err = prepareJDK()
	}
	if err != nil {
		log.Panic(err)
	}
	m.Run()
}

func writeScript(path, content string) error {
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		return err
	}
	return os.WriteFile(path, []byte(content), 0o755)
}

func prepareJDK() error {
	if err := writeScript(filepath.Join(quickJDK, "bin/mvn"), fakeMaven("3.10.0")); err != nil {
		return err
	}
	find := exec.Command("../../../mvnw")
	find.Env = append(os.Environ(), "MAVEN_HOME="+quickJDK)
	output, err := find.CombinedOutput()
	if err != nil {
		return fmt.Errorf("mvnw: %w: %s", err, output)
	}
	_, realJDK, _ = strings.Cut(string(output), "\njdk ")
	realJDK, _, _ = strings.Cut(realJDK, "\n")
	sources, _ := filepath.Glob("../../../.mvn/wrapper/*.java")
	options := []string{"-J-XX:TieredStopAtLevel=1", "-Xlint:all", "-Werror", "-d", quickJDK}
	if output, err := exec.Command(filepath.Join(realJDK, "bin/javac"), append(options, sources...)...).CombinedOutput(); err != nil {
		return fmt.Errorf("javac: %w: %s", err, output)
	}
	if err := writeScript(filepath.Join(quickJDK, "bin/javac"), "#!/bin/sh\necho javac 25\n"); err != nil {
		return err
	}
	return writeScript(filepath.Join(quickJDK, "bin/java"), fmt.Sprintf(`#!/bin/sh
for word; do
	shift
	case $word in *.java) set -- "$@" -cp '%s' InstallMaven ;; *) set -- "$@" "$word" ;; esac
done
exec '%s/bin/java' "$@"
`, quickJDK, realJDK))
}

// machine has a copy of the project's mvnw, an empty home directory, and a PATH without Maven, curl and unzip.
type machine struct {
	t                      *testing.T
	project, home, bin, at string
	env                    []string
}

func newMachine(t *testing.T) *machine {
	root, err := filepath.EvalSymlinks(t.TempDir())
	must(t, err)
	m := &machine{t: t, project: root + "/the project", home: root + "/home", bin: root + "/bin", at: root + "/the project/e2e"}
	for _, dir := range []string{m.at, m.home, m.bin} {
		must(t, os.MkdirAll(dir, 0o755))
	}
	for _, name := range []string{"dirname", "sed", "grep", "cat"} {
		program, err := exec.LookPath(name)
		must(t, err)
		must(t, os.Symlink(program, filepath.Join(m.bin, name)))
	}
	script, err := os.ReadFile("../../../mvnw")
	must(t, err)
	m.write(m.project+"/mvnw", string(script))
	must(t, os.CopyFS(m.project+"/.mvn/wrapper", os.DirFS("../../../.mvn/wrapper")))
	m.pin(archive)
	m.env = []string{"PATH=" + m.bin, "HOME=" + m.home, "JAVA_HOME=" + quickJDK, "KVORUM_JDK_DOWNLOAD=false", "MAVEN_OPTS=-Duser.home=" + m.home}
	return m
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func (m *machine) write(path, content string) { must(m.t, writeScript(path, content)) }

func (m *machine) pin(archive []byte) {
	m.write(m.project+"/.mvn/wrapper/maven.properties", fmt.Sprintf("version=3.10.99\nsha512=%x\n", sha512.Sum512(archive)))
}

func (m *machine) set(variables ...string) { m.env = append(m.env, variables...) }

func (m *machine) settings(content string) {
	m.write(m.home+"/.m2/settings.xml", `<settings xmlns="http://maven.apache.org/SETTINGS/1.2.0">`+content+"</settings>")
}

// check runs mvnw, and requires the given outcome, the given texts in its output, and no password there.
func (m *machine) check(succeeds bool, args []string, texts ...string) {
	m.t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), limit)
	defer cancel()
	cmd := exec.CommandContext(ctx, "../mvnw", args...)
	cmd.Dir, cmd.Env, cmd.WaitDelay = m.at, m.env, time.Minute
	output, err := cmd.CombinedOutput()
	if (err == nil) != succeeds || bytes.Contains(output, []byte(password)) || bytes.Contains(output, []byte("\tat ")) {
		m.t.Errorf("mvnw %v ended with %v:\n%s", args, err, output)
	}
	for _, text := range texts {
		if !bytes.Contains(output, []byte(text)) {
			m.t.Errorf("mvnw %v did not print %q:\n%s", args, text, output)
		}
	}
}

func (m *machine) runsPinnedMaven(args ...string) {
	m.t.Helper()
	m.check(true, args, "Apache Maven 3.10.99")
	m.cacheHolds(1)
}

func (m *machine) failsWith(texts ...string) {
	m.t.Helper()
	m.check(false, nil, texts...)
	m.cacheHolds(0)
}

func (m *machine) cacheHolds(count int) {
	m.t.Helper()
	if entries, _ := os.ReadDir(m.home + "/.m2/wrapper/kvorum"); len(entries) != count {
		m.t.Errorf("the cache should have %d entries, but has %v", count, entries)
	}
}

// repository serves the archive and counts the requests.
type repository struct {
	*httptest.Server
	requests atomic.Int32
}

// serve starts a repository. The guard, if any, may answer a request itself by returning false.
func serve(t *testing.T, guard func(http.ResponseWriter, *http.Request) bool) *repository {
	r := &repository{}
	r.Server = httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, request *http.Request) {
		r.requests.Add(1)
		switch {
		case guard != nil && !guard(w, request):
		case request.URL.Path == archivePath:
			_, _ = w.Write(archive)
		default:
			http.NotFound(w, request)
		}
	}))
	t.Cleanup(r.Close)
	return r
}

func requirePassword(w http.ResponseWriter, request *http.Request) bool {
	if user, given, _ := request.BasicAuth(); user == "builder" && given == password {
		return true
	}
	w.Header().Set("WWW-Authenticate", `Basic realm="repository"`)
	w.WriteHeader(http.StatusUnauthorized)
	return false
}

func mirror(id, of, url string) string {
	return fmt.Sprintf("<mirror><id>%s</id><mirrorOf>%s</mirrorOf><url>%s</url></mirror>", id, of, url)
}

func mirrors(list ...string) string { return "<mirrors>" + strings.Join(list, "") + "</mirrors>" }

func login(id, password string) string {
	return fmt.Sprintf("<servers><server><id>%s</id><username>builder</username><password>%s</password></server></servers>", id, password)
}
