package mvnw

import (
	"crypto/sha256"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
)

const (
	jdkPath = "/jdk-999.0.1%2B2/OpenJDK999U-jdk_aarch64_linux_hotspot_999.0.1_2.tar.gz"
	// GitHub redirects to a signed URL, which a client must not encode in another way.
	signedPath = "/asset?sig=a%2Bb%2F%3D&rscd=attachment%3B+filename%3Da&disposition=attachment%3B%20filename"
	jdkCache   = "home/.cache/kvorum/"
	jdkName    = "temurin-999.0.1_2-aarch64"
	jdkAdvice  = "apt install openjdk-999-jdk"
	built      = "kvorum-up one\n"
)

// bareTree has the real launcher and mvnw on an arm64 machine without a suitable JDK, and a mirror of Temurin on loopback.
type bareTree struct {
	*tree
	mirror    *httptest.Server
	downloads atomic.Int32
	// While stall is set, a download stops halfway until resume is closed.
	stall  atomic.Bool
	resume chan struct{}
}

func newBareTree(t *testing.T, downloader string) *bareTree {
	b := &bareTree{tree: newTree(t), resume: make(chan struct{})}
	b.write("jdk/bin/javac", "#!/bin/sh\necho javac 999\n")
	b.write("jdk/bin/java", "#!/bin/sh\n")
	jdk, err := exec.Command("tar", "-C", b.root, "-cz", "jdk").Output()
	must(t, err)
	b.mirror = httptest.NewServer(b.serving(jdk))
	t.Cleanup(b.mirror.Close)

	script, err := os.ReadFile("../../../mvnw")
	must(t, err)
	// The script searches the system's directories, so the copy asks for a version that no machine has.
	b.write("mvnw", strings.Replace(string(script), "MIN_JDK=25", "MIN_JDK=999", 1))
	must(t, os.CopyFS(b.path(".mvn/wrapper"), os.DirFS("../../../.mvn/wrapper")))
	b.pin(jdk)
	b.write("build", fakeBuild)
	b.write("bin/mvn", "#!/bin/sh\n[ \"$2\" != --version ] || { echo Apache Maven 3.10.0; exit; }\n\"$JAVA_HOME/bin/javac\" && exec ./build \"$@\"\n")
	b.write("bin/uname", "#!/bin/sh\necho Linux aarch64\n")
	for _, name := range strings.Fields(downloader + " sh flock dirname cat find cksum sort uniq cut sed grep tee date mkdir rm mv cp chmod sleep tr awk" +
		" head tail getconf timeout sha256sum tar gzip sync") {
		program, err := exec.LookPath(name)
		must(t, err)
		must(t, os.Symlink(program, b.path("bin/"+filepath.Base(name))))
	}
	b.env = []string{"PATH=" + b.path("bin"), "HOME=" + b.path("home"), "KVORUM_JDK_MIRROR=" + b.mirror.URL + "/"}
	return b
}

func (b *bareTree) serving(jdk []byte) http.HandlerFunc {
	return func(w http.ResponseWriter, request *http.Request) {
		if strings.EqualFold(request.URL.RequestURI(), jdkPath) || request.URL.RequestURI() == strings.Replace(jdkPath, "%2B", "+", 1) {
			http.Redirect(w, request, signedPath, http.StatusFound)
			return
		}
		if request.URL.RequestURI() != signedPath {
			http.NotFound(w, request)
			return
		}
		b.downloads.Add(1)
		w.Header().Set("Content-Length", fmt.Sprint(len(jdk)))
		_, _ = w.Write(jdk[:len(jdk)/2])
		if b.stall.Load() {
			_ = http.NewResponseController(w).Flush()
			_ = os.WriteFile(b.path("transfer"), []byte("stalled"), 0o644)
			select {
			case <-b.resume:
			case <-request.Context().Done():
			}
		}
		_, _ = w.Write(jdk[len(jdk)/2:])
	}
}

func (b *bareTree) pin(jdk []byte) {
	b.write(".mvn/wrapper/jdk.properties", fmt.Sprintf("version=999.0.1\nbuild=2\nx64=0\naarch64=%x\n", sha256.Sum256(jdk)))
}

func (b *bareTree) startStalled(command ...string) *exec.Cmd {
	b.stall.Store(true)
	cmd := b.start("first", command...)
	b.await("transfer", "stalled")
	b.stall.Store(false)
	return cmd
}

// holds requires the number of downloads, and the directories of the cache.
func (b *bareTree) holds(downloads int32, directories string) {
	b.t.Helper()
	var found []string
	entries, _ := os.ReadDir(b.path(jdkCache))
	for _, entry := range entries {
		if entry.IsDir() {
			found = append(found, entry.Name())
		}
	}
	if n := b.downloads.Load(); n != downloads || strings.Join(found, " ") != directories {
		b.t.Errorf("after %d downloads, the cache has %v", n, found)
	}
}

func (b *bareTree) advises(reason string, command ...string) {
	b.t.Helper()
	_, stderr, err := b.run(command...)
	if err == nil || strings.Contains(stderr, password) {
		b.t.Errorf("%v ended with %v, and reported %q", command, err, stderr)
	}
	requireText(b.t, stderr, reason)
	requireText(b.t, stderr, jdkAdvice)
}

func withEachDownloader(t *testing.T, test func(*testing.T, *bareTree)) {
	for _, downloader := range []string{"curl", "wget", "/usr/lib/apt/apt-helper"} {
		t.Run(filepath.Base(downloader), func(t *testing.T) {
			if _, err := exec.LookPath(downloader); err != nil {
				t.Skip(err)
			}
			test(t, newBareTree(t, downloader))
		})
	}
}

func TestTheJDKIsDownloadedOnce(t *testing.T) {
	withEachDownloader(t, func(t *testing.T, b *bareTree) {
		requireText(t, b.expect(built, 1, "./kvorum", "up"), "downloading Temurin 999.0.1 from "+b.mirror.URL)
		b.env = append(b.env, "KVORUM_JDK_DOWNLOAD=false")
		requireText(t, b.expect("javac 999\n[INFO] much noise\n", 1, "./mvnw", "-o", "test"), b.path(jdkCache+jdkName))
		b.holds(1, jdkName)
	})
}

func TestTheJDKComesThroughAProxy(t *testing.T) {
	withEachDownloader(t, func(_ *testing.T, b *bareTree) {
		closed := httptest.NewServer(nil)
		closed.Close()
		b.env = append(b.env, "KVORUM_JDK_MIRROR="+closed.URL, "HTTP_PROXY="+b.mirror.URL, "NO_PROXY=127.0.0.1")
		b.advises("the download failed", "./kvorum", "up")
		b.env = append(b.env, "NO_PROXY=")
		b.expect(built, 1, "./kvorum", "up")
	})
}

func TestAFailedJDKDownloadInstallsNothing(t *testing.T) {
	withEachDownloader(t, func(_ *testing.T, b *bareTree) {
		b.pin([]byte("another archive"))
		b.advises("SHA-256", "./mvnw")
		b.env = append(b.env, "KVORUM_JDK_MIRROR="+strings.Replace(b.mirror.URL, "//", "//builder:"+password+"@", 1)+"/wrong")
		b.advises("404", "./mvnw")
		untrusted := httptest.NewTLSServer(b.mirror.Config.Handler)
		defer untrusted.Close()
		b.env = append(b.env, "KVORUM_JDK_MIRROR="+untrusted.URL)
		b.advises("certificate", "./mvnw")
		b.holds(1, "")
	})
}

func TestAFailedJDKDownloadNamesItsCause(t *testing.T) {
	b := newBareTree(t, "curl")
	// With this limit, each write to a file fails, as on a full disk.
	b.advises("has no space", "sh", "-c", `said=$(trap '' XFSZ; ulimit -f 0; ./mvnw 2>&1) || { echo "$said" >&2; exit 1; }`)
	b.env = append(b.env, "KVORUM_JDK_MIRROR="+b.mirror.URL+"/wrong")
	b.advises(b.mirror.URL+"/wrong"+jdkPath, "./mvnw")
	b.env = append(b.env, "MVNW_TIMEOUT=soon")
	b.advises("MVNW_TIMEOUT is not a number", "./mvnw")
}

func TestADamagedJDKIsNamedWithoutAnotherDownload(t *testing.T) {
	for _, lost := range []string{"java", "javac"} {
		b := newBareTree(t, "curl")
		b.expect(built, 1, "./kvorum", "up")
		b.remove(jdkCache + jdkName + "/bin/" + lost)
		b.advises(jdkName+" does not run. Delete that directory", "./mvnw")
		b.holds(1, jdkName)
	}
}

func TestAStalledJDKDownloadTimesOut(t *testing.T) {
	b := newBareTree(t, "curl")
	b.stall.Store(true)
	b.env = append(b.env, "MVNW_TIMEOUT=1")
	b.advises("did not finish in 1 s", "./mvnw")
}

func TestNoJDKIsDownloadedOfflineOrAfterAnOptOutOrForOtherSystems(t *testing.T) {
	b := newBareTree(t, "curl")
	b.advises("Maven is offline", "./mvnw", "-o", "test")
	b.env = append(b.env, "KVORUM_JDK_DOWNLOAD=false")
	b.advises("KVORUM_JDK_DOWNLOAD", "./kvorum", "up")
	b.env = append(b.env, "KVORUM_JDK_DOWNLOAD=")
	b.write("bin/uname", "#!/bin/sh\necho Darwin arm64\n")
	b.advises("only for Linux", "./mvnw")
	b.holds(0, "")
}

func TestAnInterruptedJDKDownloadIsRepeated(t *testing.T) {
	for name, interrupt := range map[string]func(pid int) error{
		"Ctrl-C":  func(pid int) error { return syscall.Kill(-pid, syscall.SIGINT) },
		"SIGTERM": func(pid int) error { return syscall.Kill(pid, syscall.SIGTERM) },
		"SIGKILL": func(pid int) error { return syscall.Kill(-pid, syscall.SIGKILL) },
	} {
		t.Run(name, func(t *testing.T) {
			withEachDownloader(t, func(t *testing.T, b *bareTree) {
				first := b.startStalled("./kvorum", "up")
				must(t, interrupt(first.Process.Pid))
				_ = first.Wait()
				b.expect(built, 1, "./kvorum", "up")
				b.holds(2, jdkName)
			})
		})
	}
}

func TestConcurrentCommandsShareOneJDKDownload(t *testing.T) {
	b := newBareTree(t, "curl")
	first, second := b.startStalled("./kvorum", "up"), b.start("second", "./mvnw", "test")
	b.await("second.err", "waiting for")
	close(b.resume)
	must(t, first.Wait())
	must(t, second.Wait())
	b.holds(1, jdkName)
}

func TestTheJDKComesBackAfterTheCacheWasDeleted(t *testing.T) {
	b := newBareTree(t, "curl")
	b.expect(built, 1, "./kvorum", "up")
	build := "target/launcher/" + strings.TrimSpace(b.read("target/launcher/current"))
	for _, record := range []string{"/store/lib/kvorum.jdk", "/operator/lib/kvorum-operator.jdk"} {
		b.write(build+record, b.path(jdkCache+jdkName))
	}
	b.expect(built, 0, "./kvorum", "up")
	b.remove(jdkCache + jdkName + "/bin/java")
	b.advises("Delete that directory", "./kvorum", "up")
	must(t, os.RemoveAll(b.path(jdkCache)))
	b.expect(built, 1, "./kvorum", "up")
	b.holds(2, jdkName)
}

func TestSourcesWithoutFileModesGetAJDKAndBuild(t *testing.T) {
	b := newBareTree(t, "curl")
	for _, name := range []string{"kvorum", "mvnw", "dev", ".mvn/sources", ".mvn/launcher-build.sh"} {
		must(t, os.Chmod(b.path(name), 0o644))
	}
	b.expect(built, 1, "sh", "kvorum", "up")
	b.expect("kvorum one get\n", 0, "./kvorum", "get")
}
