package main

import (
	"fmt"
	"os/exec"
	"slices"
	"strings"
)

// A requirement is something that a step needs of the machine.
type requirement struct {
	what string
	// probe is a shell command that succeeds when the requirement is met.
	probe string
	// packages are the Debian packages that provide it, if any do.
	packages []string
}

func program(name string, packages ...string) requirement {
	return requirement{what: "the program " + name, probe: "command -v " + name, packages: packages}
}

var (
	root       = requirement{what: "root, with network and mount namespaces", probe: `[ "$(id -u)" = 0 ] && unshare --net --mount true`}
	loopDevice = requirement{what: "loop devices", probe: "[ -w /dev/loop-control ]"}
	history    = requirement{what: "a clone with its whole git history", probe: "git cat-file -e " + lastRelease}
	venv       = requirement{what: "Python 3 with venv", probe: "python3 -c 'import ensurepip'", packages: []string{"python3-venv"}}
	browser    = requirement{what: "Chromium", packages: []string{"chromium"},
		probe: `[ -n "${CHROMIUM:-}" ] || command -v chromium || command -v chromium-browser || command -v google-chrome`}
	jdk17 = requirement{what: "a JDK 17", packages: []string{"openjdk-17-jdk-headless"},
		probe: `[ -x "${JAVA17_HOME:-}/bin/javac" ] || ls /usr/lib/jvm/*17*/bin/javac`}
	graalvm = requirement{what: "GraalVM or Mandrel in GRAALVM_HOME", probe: `[ -x "${GRAALVM_HOME:-}/bin/native-image" ]`}
	// Without micromamba the container runtime is compiled, and runc needs this library.
	seccomp = requirement{what: "the headers of libseccomp", probe: "pkg-config --exists libseccomp", packages: []string{"libseccomp-dev", "pkg-config"}}

	debianKeys    = requirement{what: "Debian's archive keys", probe: "[ -e /usr/share/keyrings/debian-archive-keyring.gpg ]", packages: []string{"debian-archive-keyring"}}
	dockerPlugins = requirement{what: "Docker's plugins compose and buildx, or micromamba", probe: "command -v micromamba || { docker compose version && docker buildx version; }"}

	busybox     = program("busybox", "busybox-static")
	containerd  = program("containerd", "containerd", "runc", "containernetworking-plugins")
	curl        = program("curl", "curl")
	debootstrap = program("debootstrap", "debootstrap")
	dockerd     = program("dockerd", "docker.io")
	gcc         = program("gcc", "gcc", "libc6-dev")
	haproxy     = program("haproxy", "haproxy")
	ip          = program("ip", "iproute2")
	jq          = program("jq", "jq")
	mkfs        = program("mkfs.ext4", "e2fsprogs")
	musl        = program("musl-gcc", "musl-tools")
	mvn         = program("mvn", "maven")
	nft         = program("nft", "nftables")
	nginx       = program("nginx", "nginx-light")
	npm         = program("npm", "nodejs", "npm")
	openssl     = program("openssl", "openssl")
	podman      = program("podman", "podman", "containernetworking-plugins")
	prometheus  = program("prometheus", "prometheus")
	python      = program("python3", "python3")
	shellcheck  = program("shellcheck", "shellcheck")
	skopeo      = program("skopeo", "skopeo")
	systemd     = program("systemd-analyze", "systemd", "init-system-helpers", "adduser")
	slirp       = program("slirp4netns", "slirp4netns")
)

// A lack is a requirement that the machine does not meet, with the suites that it stops.
type lack struct {
	requirement
	suites []string
}

func (l lack) String() string {
	remedy := "Provide it"
	if len(l.packages) > 0 {
		remedy = "Install it (on Debian: apt-get install " + strings.Join(l.packages, " ") + ")"
	}
	return fmt.Sprintf("%s cannot run without %s. %s, or exclude them with --skip %s",
		strings.Join(l.suites, ", "), l.what, remedy, strings.Join(l.suites, ","))
}

// lacks probes each requirement of the selection once.
func (s selection) lacks(succeeds func(probe string) bool) []lack {
	var found []lack
	met := map[string]bool{}
	for _, st := range s.steps {
		for _, r := range st.requires {
			if _, probed := met[r.what]; !probed {
				if met[r.what] = succeeds(r.probe); !met[r.what] {
					found = append(found, lack{requirement: r})
				}
			}
			if i := slices.IndexFunc(found, func(l lack) bool { return l.what == r.what }); i >= 0 {
				found[i].suites = slices.Compact(slices.Sorted(slices.Values(append(found[i].suites, s.suitesOf[st.name]...))))
			}
		}
	}
	return found
}

func shellSucceeds(command string) bool { return exec.Command("bash", "-c", command).Run() == nil }
