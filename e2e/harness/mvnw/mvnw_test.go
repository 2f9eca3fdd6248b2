package mvnw

import (
	"encoding/base64"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
)

func TestMavenIsDownloadedOnceWithOnlyAJDK(t *testing.T) {
	m, r := newMachine(t), serve(t, nil)
	m.set("JAVA_HOME=" + realJDK)
	m.settings(mirrors(mirror("company", "*", r.URL+"/")))
	m.check(true, []string{"test", "-Dname=two words", "*"}, "downloading "+r.URL+archivePath, "Apache Maven 3.10.99", "[test][-Dname=two words][*]")
	m.runsPinnedMaven("--offline")
	if n := r.requests.Load(); n != 1 {
		t.Errorf("there were %d requests", n)
	}
}

func TestConcurrentRunsShareOneInstallation(t *testing.T) {
	var arrived atomic.Int32
	both := make(chan struct{})
	m, r := newMachine(t), serve(t, func(_ http.ResponseWriter, request *http.Request) bool {
		if arrived.Add(1) == 2 {
			close(both)
		}
		select {
		case <-both:
		case <-request.Context().Done():
		}
		return true
	})
	m.set("MVNW_REPOURL=" + r.URL)
	var runs sync.WaitGroup
	for range 2 {
		runs.Go(func() { m.check(true, nil, "Apache Maven 3.10.99") })
	}
	runs.Wait()
	m.cacheHolds(1)
}

func TestAWrongChecksumInstallsNothing(t *testing.T) {
	m := newMachine(t)
	m.pin([]byte("another archive"))
	m.set("MVNW_REPOURL=" + serve(t, nil).URL)
	m.failsWith("SHA-512", "is pinned")
}

func TestAnArchiveCannotWriteOutsideItsDirectory(t *testing.T) {
	m, escaping := newMachine(t), zipOf("../outside", "")
	m.pin(escaping)
	m.write(m.home+"/repository"+archivePath, string(escaping))
	m.set("MVNW_REPOURL=file://" + m.home + "/repository")
	m.failsWith("points outside")
}

func TestTheMirrorIsChosenAsMavenDoes(t *testing.T) {
	right, wrong := serve(t, nil).URL, serve(t, nil).URL+"/wrong"
	for name, settings := range map[string]string{
		"an exact name beats a pattern": mirrors(mirror("a", "*", wrong), mirror("b", "central", right)),
		"exclusions and other names":    mirrors(mirror("a", "*,!central", wrong), mirror("b", "other,external:http:*", wrong), mirror("c", "other, external:*", right), mirror("d", "*", wrong)),
		"a profile replaces Central": `<profiles><profile><id>p</id><repositories><repository><id>central</id><url>` + right +
			`</url></repository></repositories></profile></profiles><activeProfiles><activeProfile>p</activeProfile></activeProfiles>` + mirrors(mirror("a", "external:*", wrong)),
	} {
		t.Run(name, func(t *testing.T) {
			m := newMachine(t)
			m.settings(settings)
			m.runsPinnedMaven()
		})
	}
}

func TestAnotherSettingsFile(t *testing.T) {
	r := serve(t, nil)
	for _, args := range [][]string{{"-s", "other.xml"}, {"-sother.xml"}, {"--settings=../other.xml", "-f", "pom.xml"}} {
		m := newMachine(t)
		m.settings(mirrors(mirror("a", "*", r.URL+"/wrong")))
		m.write(m.project+"/other.xml", "<settings>"+mirrors(mirror("b", "*", r.URL))+"</settings>")
		m.runsPinnedMaven(args...)
	}
}

func TestAMirrorWithAPassword(t *testing.T) {
	r := serve(t, requirePassword)
	company := mirrors(mirror("company", "*", r.URL))
	header := base64.StdEncoding.EncodeToString([]byte("builder:" + password))
	for name, prepare := range map[string]func(*machine){
		"from the environment": func(m *machine) {
			m.settings(company + login("company", "${env.SECRET}"))
			m.set("SECRET=" + password)
		},
		// Maven 3.8.7 encrypted these with --encrypt-master-password and --encrypt-password.
		"encrypted": func(m *machine) {
			m.settings(company + login("company", "{xZyxEpIU0V0HqxSySuC9WoXp1v//2X/kO5KQzJC7FDw=}"))
			m.write(m.home+"/.m2/settings-security.xml", "<settingsSecurity><master>{mZ5nLCmbCOgHxPDu72Kq8aMA6tZa7HP8uvXPwBj0dM0=}</master></settingsSecurity>")
		},
		"as a header": func(m *machine) {
			m.settings(company + "<servers><server><id>company</id><configuration><httpHeaders><property><name>Authorization</name><value>Basic " +
				header + "</value></property></httpHeaders></configuration></server></servers>")
		},
		"in MVNW_PASSWORD": func(m *machine) {
			m.settings(mirrors(mirror("company", "*", r.URL+"/wrong")))
			m.set("MVNW_REPOURL="+r.URL, "MVNW_USERNAME=builder", "MVNW_PASSWORD="+password)
		},
		"in the URL": func(m *machine) {
			m.set("MVNW_REPOURL=" + strings.Replace(r.URL, "//", "//builder:"+password+"@", 1))
		},
	} {
		t.Run(name, func(t *testing.T) {
			m := newMachine(t)
			prepare(m)
			m.runsPinnedMaven()
		})
	}
}

func TestErrorsDoNotShowThePassword(t *testing.T) {
	m, r := newMachine(t), serve(t, requirePassword)
	company := mirrors(mirror("company", "*", r.URL))
	m.settings(company + login("company", password+"-outdated"))
	m.failsWith("HTTP status 401", "the id 'company'")
	m.settings(company + login("company", "a&"+password))
	m.failsWith("settings.xml is not well-formed XML in line 1")
	m.settings("")
	m.set("MVNW_REPOURL=" + strings.Replace(r.URL, "//", "//builder:"+password+" @", 1))
	m.failsWith("not a valid")
}

func TestARedirectDoesNotCarryThePassword(t *testing.T) {
	storage := serve(t, func(_ http.ResponseWriter, request *http.Request) bool {
		if request.Header.Get("Authorization") != "" {
			t.Error("the other server got the credentials")
		}
		return true
	})
	m, r := newMachine(t), serve(t, func(w http.ResponseWriter, request *http.Request) bool {
		if requirePassword(w, request) {
			http.Redirect(w, request, storage.URL+archivePath, http.StatusFound)
		}
		return false
	})
	m.settings(mirrors(mirror("company", "*", r.URL)) + login("company", password))
	m.runsPinnedMaven()
}

func TestHTTPSThroughAProxyWithAPassword(t *testing.T) {
	secure := httptest.NewTLSServer(serve(t, nil).Config.Handler)
	defer secure.Close()
	var tunnels atomic.Int32
	proxy := serve(t, func(w http.ResponseWriter, request *http.Request) bool {
		if request.Header.Get("Proxy-Authorization") != "Basic "+base64.StdEncoding.EncodeToString([]byte("builder:"+password)) {
			w.Header().Set("Proxy-Authenticate", `Basic realm="proxy"`)
			w.WriteHeader(http.StatusProxyAuthRequired)
			return false
		}
		tunnels.Add(1)
		tunnel(t, w, secure.Listener.Addr().String())
		return false
	})
	trustStore, certificate := filepath.Join(t.TempDir(), "trust.p12"), filepath.Join(t.TempDir(), "certificate.der")
	must(t, os.WriteFile(certificate, secure.Certificate().Raw, 0o644))
	must(t, exec.Command(realJDK+"/bin/keytool", "-importcert", "-noprompt", "-file", certificate, "-keystore", trustStore, "-storepass", "trusted").Run())
	// The second run bypasses the proxy, so the count stays at one.
	for _, nonProxyHosts := range []string{"*.example", "localhost|127.*"} {
		m := newMachine(t)
		m.set(fmt.Sprintf("MAVEN_OPTS=-Duser.home=%s -Djavax.net.ssl.trustStore=%s -Djavax.net.ssl.trustStorePassword=trusted", m.home, trustStore))
		m.settings(mirrors(mirror("company", "*", secure.URL)) + fmt.Sprintf(`<proxies><proxy><host>127.0.0.1</host><port>%d</port>
			<username>builder</username><password>%s</password><nonProxyHosts>%s</nonProxyHosts></proxy></proxies>`,
			proxy.Listener.Addr().(*net.TCPAddr).Port, password, nonProxyHosts))
		m.runsPinnedMaven()
		if n := tunnels.Load(); n != 1 {
			t.Errorf("the proxy has opened %d tunnels after the run with nonProxyHosts %s", n, nonProxyHosts)
		}
	}
}

// tunnel answers a CONNECT request.
func tunnel(t *testing.T, w http.ResponseWriter, address string) {
	server, err := net.Dial("tcp", address)
	if err != nil {
		t.Error(err)
		return
	}
	defer server.Close()
	client, _, err := http.NewResponseController(w).Hijack()
	if err != nil {
		t.Error(err)
		return
	}
	defer client.Close()
	fmt.Fprint(client, "HTTP/1.1 200 OK\r\n\r\n")
	go io.Copy(client, server)
	_, _ = io.Copy(server, client)
}

func TestASilentMirrorTimesOut(t *testing.T) {
	m, r := newMachine(t), serve(t, func(_ http.ResponseWriter, request *http.Request) bool {
		<-request.Context().Done()
		return false
	})
	m.set("MVNW_REPOURL="+r.URL, "MVNW_TIMEOUT=1")
	m.failsWith("did not finish in 1 s")
}

func TestOfflineDownloadsNothing(t *testing.T) {
	m, r := newMachine(t), serve(t, nil)
	m.set("MVNW_REPOURL=" + r.URL)
	m.check(false, []string{"-o", "test"}, "Maven is offline")
	m.check(false, []string{"--offline"}, "Maven is offline")
	m.settings("<offline>true</offline>")
	m.failsWith("Maven is offline")
	if n := r.requests.Load(); n != 0 {
		t.Errorf("there were %d requests", n)
	}
}

func TestAnInstalledMavenIsUsedUnlessItIsTooOld(t *testing.T) {
	m := newMachine(t)
	m.set("MVNW_REPOURL=" + serve(t, nil).URL)
	for _, version := range []string{"3.10.0", "3.11.1", "4.0.0-rc-4"} {
		m.write(m.bin+"/mvn", fakeMaven(version))
		m.check(true, nil, "Apache Maven "+version)
	}
	m.cacheHolds(0)
	for _, version := range []string{"3.9.16", "3.8.7", "2.2.1"} {
		m.write(m.bin+"/mvn", fakeMaven(version))
		m.check(true, nil, "Maven "+version+" is older than 3.10", "Apache Maven 3.10.99")
	}
	m.write(m.home+"/maven/bin/mvn", fakeMaven("3.10.1"))
	m.set("MAVEN_HOME=" + m.home + "/maven")
	m.check(true, nil, "Apache Maven 3.10.1")
}

func TestTheDirectoryChangesUnlessAPOMIsNamed(t *testing.T) {
	m := newMachine(t)
	m.write(m.bin+"/mvn", fakeMaven("3.10.0"))
	for _, args := range []string{"-f a/pom.xml", "-fa/pom.xml", "-f=a/pom.xml", "-q --file a", "--file=a/pom.xml test", "-file a"} {
		m.check(true, strings.Fields(args), "in "+m.at+".")
	}
	for _, args := range []string{"", "-fae test", "-ff", "-fn", "--fail-at-end", "-fail-fast", "-Dx=-f"} {
		m.check(true, strings.Fields(args), "in "+m.project+".")
	}
}

func TestWithoutAJDKItSaysHowToInstallOne(t *testing.T) {
	m := newMachine(t)
	script, err := os.ReadFile(m.project + "/mvnw")
	must(t, err)
	// The script searches the system's directories, so the copy asks for a version that no machine has.
	m.write(m.project+"/mvnw", strings.Replace(string(script), "MIN_JDK=25", "MIN_JDK=999", 1))
	m.failsWith("no JDK >= 999", "Debian", "Ubuntu", "apt install openjdk-999-jdk", "Fedora", "dnf install java-999-openjdk-devel", "macOS", "brew install --cask temurin@999")
}
