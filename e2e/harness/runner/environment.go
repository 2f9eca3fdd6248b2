package main

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
)

// jvmOptions says what the JVMs of a step's servers get besides the caller's KVORUM_JVM_OPTIONS.
type jvmOptions struct {
	// quick turns the C2 compiler off in the short run. These servers live for seconds, and C2 would take half of the CPU.
	quick bool
	// record lists their reflective accesses. The step fails if the metadata of the native executable lacks one.
	record bool
}

// An environment has the variables that the commands of the plan use.
type environment struct {
	settings
	common []string
}

// newEnvironment prepares the directory of the logs. A program of the caller's gets the two names that the distribution has.
func newEnvironment(s settings, root string) (environment, error) {
	jvm := filepath.Join(root, "store/server/target/kvorum")
	bin := filepath.Join(jvm, "bin")
	common := os.Environ()
	if s.program != "" {
		bin = filepath.Join(s.logs, "bin")
		kvorum := filepath.Join(bin, "kvorum")
		if err := errors.Join(os.RemoveAll(bin), os.Mkdir(bin, 0o755), os.Symlink(s.program, kvorum), os.Symlink(s.program, filepath.Join(bin, "etcd"))); err != nil {
			return environment{}, err
		}
		common = append(common, "KVORUM_STORE="+kvorum)
	}
	// The newest Kubernetes takes twenty minutes to compile, so the short run takes packaged programs if it can get them.
	if os.Getenv("K8S_BIN") == "" && !s.long && shellSucceeds("command -v micromamba") {
		common = append(common, "K8S_BIN="+filepath.Join(root, "e2e/kubernetes/k8s/bin/packaged"), "K8S_PACKAGED=1")
	}
	long := ""
	if s.long {
		long = "1"
	}
	return environment{settings: s, common: append(common,
		"SERVER="+filepath.Join(bin, "kvorum"),
		"JVM_BUILD="+jvm,
		"PEERS_BIN="+cmp.Or(os.Getenv("PEERS_BIN"), filepath.Join(root, "e2e/harness/peers/bin")),
		"SEED="+fmt.Sprint(s.seed),
		"LONG="+long,
		"TEST_LOG="+s.testLog,
	)}, nil
}

// prepare gives an attempt an empty directory WORK beside its log, and returns its step with the JVM options and its variables.
func (e environment) prepare(s step, work string) (step, []string, error) {
	options := os.Getenv("KVORUM_JVM_OPTIONS")
	if s.jvm.quick && !e.long {
		options += " -XX:TieredStopAtLevel=1"
	}
	if s.jvm.record && e.program == "" {
		s.run = `KVORUM_JVM_OPTIONS+=" $(../store/native/metadata option "$WORK/accesses")"` + "\n" + s.run + "\n" + `../store/native/metadata check "$WORK/accesses"`
	}
	env := append(e.common[:len(e.common):len(e.common)], "WORK="+work, "KVORUM_JVM_OPTIONS="+options)
	return s, env, errors.Join(os.RemoveAll(work), os.Mkdir(work, 0o755))
}
