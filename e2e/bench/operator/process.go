//go:build linux

package operator

import (
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"time"

	"kvorum.io/e2e/bench/measure"
)

// jvmOptions are those of the image, in a container with the chart's memory limit.
const jvmOptions = "-XX:MaxRAM=512m -XX:MaxRAMPercentage=55 -XX:NewRatio=6 -XX:NewSize=32m -XX:TieredStopAtLevel=1 -XX:ReservedCodeCacheSize=240m -XX:+UseCompactObjectHeaders -XX:TrimNativeHeapInterval=5000 -XX:+ExitOnOutOfMemoryError"

type process struct {
	name, log string
	*os.Process
	ended chan struct{}
}

// start runs a program until the end of the benchmark.
func start(s *measure.Session, name string, variables []string, command ...string) *process {
	output := measure.Must(os.Create(filepath.Join(s.Work, name+".log")))
	defer output.Close()
	cmd := exec.Command(command[0], command[1:]...)
	cmd.Env, cmd.Stdout, cmd.Stderr = append(os.Environ(), variables...), output, output
	cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	measure.Check(cmd.Start())
	p := &process{name, output.Name(), cmd.Process, make(chan struct{})}
	go func() { _ = cmd.Wait(); close(p.ended) }()
	s.Defer(func() { _ = p.Kill(); <-p.ended })
	return p
}

func (r *run) startOperator(program, options string) {
	var hosts strings.Builder
	for i := range 3 * r.clusters {
		fmt.Fprintf(&hosts, "%s demo-%d.demo-peer.%s.svc\n", r.api.host, i%3, namespace(i/3))
	}
	name := fmt.Sprint("operator-", time.Now().Unix())
	r.operator = start(r.Session, name, []string{
		"KUBECONFIG=" + kubeconfig(r.Session, "operator", r.proxy.url, r.api.operatorToken),
		"KVORUM_JVM_OPTIONS=" + jvmOptions + " " + options + " -Djdk.net.hosts.file=" + writeFile(r.Session, "hosts", hosts.String()) + " " + os.Getenv("KVORUM_JVM_OPTIONS"),
		"POD_NAME=" + name, "POD_NAMESPACE=kvorum-system", "KVORUM_REPAIR_AGENTS=true", "KVORUM_DNS_NAMESERVERS=10.96.0.10",
		"KVORUM_WEBHOOK_SERVICE=kvorum-operator", fmt.Sprint("KVORUM_WEBHOOK_PORT=", r.api.webhookPort),
		"QUARKUS_HTTP_HOST=" + r.api.host, fmt.Sprint("QUARKUS_HTTP_PORT=", r.api.healthPort),
	}, program)
	client := http.Client{Timeout: 5 * time.Second}
	r.await("the operator is ready", func() bool {
		response, err := client.Get(fmt.Sprintf("http://%s:%d/q/health/ready", r.api.host, r.api.healthPort))
		return err == nil && response.Body.Close() == nil && response.StatusCode == http.StatusOK
	})
}

func (p *process) stop() {
	measure.Check(p.Signal(syscall.SIGTERM))
	select {
	case <-p.ended:
	case <-time.After(30 * time.Second):
		measure.Check(fmt.Errorf("%s has not exited within a pod's grace period", p.name))
	}
}

func (p *process) lastOutput() []byte {
	output, _ := os.ReadFile(p.log)
	return output[max(0, len(output)-2000):]
}

func (p *process) read(file string) string {
	return string(measure.Must(os.ReadFile(fmt.Sprintf("/proc/%d/%s", p.Pid, file))))
}

// peakMiB includes the pages of files, which a container could give back.
func (p *process) peakMiB() float64 { return measure.NumberAfter(p.read("status"), "VmHWM:") / 1024 }

func (p *process) cpuSeconds() float64 { return secondsIn(p.read("stat")) }

func (p *process) compilerSeconds() (sum float64) {
	for _, thread := range measure.Must(filepath.Glob(fmt.Sprintf("/proc/%d/task/*/stat", p.Pid))) {
		if stat, _ := os.ReadFile(thread); strings.Contains(string(stat), " CompilerThre") {
			sum += secondsIn(string(stat))
		}
	}
	return sum
}

func secondsIn(stat string) float64 {
	fields := strings.Fields(stat[strings.LastIndex(stat, ")"):])
	return float64(measure.Must(strconv.Atoi(fields[12]))+measure.Must(strconv.Atoi(fields[13]))) / 100
}

func (p *process) liveHeapMiB() float64 {
	java := measure.Must(os.Readlink(fmt.Sprintf("/proc/%d/exe", p.Pid)))
	histogram := measure.Must(exec.Command(filepath.Join(filepath.Dir(java), "jcmd"), strconv.Itoa(p.Pid), "GC.class_histogram").Output())
	fields := strings.Fields(string(histogram))
	return measure.Must(strconv.ParseFloat(fields[len(fields)-1], 64)) / (1 << 20)
}
