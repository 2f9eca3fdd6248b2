package startup

import (
	"encoding/base64"
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"
	"unicode/utf16"
)

// configURLs are the keys that keep a member on its own ports. CLIENT and PEER stand for its URLs.
const configURLs = "listen-client-urls: CLIENT\nadvertise-client-urls: CLIENT\nlisten-peer-urls: PEER\ninitial-advertise-peer-urls: PEER\n"

const configJSONURLs = `"listen-client-urls":"CLIENT","advertise-client-urls":"CLIENT","listen-peer-urls":"PEER","initial-advertise-peer-urls":"PEER"`

// A configForm is one way to write a member's options.
type configForm struct {
	name  string
	short bool
	// file is the content of member.yaml. If it is empty, the member gets its URLs as flags.
	file string
	// save changes the file as an editor or a program would.
	save func(string) string
	// shell starts the server, whose path is $0. The default names the file with --config-file.
	shell   string
	differs *difference
}

func (form configForm) input() input {
	// Both servers get the same ports, because their ids are derived from the peer URL.
	var client, peerURL string
	return input{name: form.name, short: form.short, differs: form.differs, try: func(tr *trial) string {
		if client == "" {
			client, peerURL = tr.url("http"), tr.url("http")
		}
		urls := strings.NewReplacer("CLIENT", client, "PEER", peerURL, "CPORT", client[len("http://"):], "PPORT", peerURL[len("http://"):])
		text, shell := urls.Replace(form.file), form.shell
		if form.save != nil {
			text = form.save(text)
		}
		tr.write("member.yaml", text)
		if shell == "" {
			shell = `exec "$0" --config-file member.yaml`
		}
		if form.file == "" {
			shell += " --listen-client-urls=CLIENT --advertise-client-urls=CLIENT --listen-peer-urls=PEER --initial-advertise-peer-urls=PEER"
		}
		cmd := exec.Command("bash", "-c", urls.Replace(shell), tr.program)
		cmd.Env = []string{"TZ=Asia/Tokyo", "LC_ALL=C.UTF-8"}
		member := tr.spawn(cmd)
		if member.outcome(client, nil) == refuses {
			return refuses
		}
		if form.differs != nil {
			return starts + " with " + configDirectories(tr)
		}
		return strings.NewReplacer(client, "CLIENT", peerURL, "PEER", "|", "/").Replace(configOfMember(tr, member, client))
	}}
}

// configOfMember describes a running member by its responses, its directories and the log line of its start.
func configOfMember(tr *trial, member *process, client string) string {
	var list struct {
		Header struct {
			ClusterID string `json:"cluster_id"`
		}
		Members []struct {
			ID, Name             string
			PeerURLs, ClientURLs []string
		}
	}
	var status struct{ DbSizeQuota string }
	configCall(tr, client+"/v3/cluster/member/list", &list)
	configCall(tr, client+"/v3/maintenance/status", &status)
	description := fmt.Sprintf("cluster %s, members %q, %s, quota %s", list.Header.ClusterID, list.Members, configDirectories(tr), status.DbSizeQuota)
	for line := range strings.Lines(member.output()) {
		var fields map[string]json.RawMessage
		if json.Unmarshal([]byte(line), &fields) == nil && string(fields["msg"]) == `"starting an etcd server"` {
			for _, key := range []string{"heartbeat-interval", "snapshot-count", "max-wals", "max-request-bytes", "max-learners",
				"initial-election-tick-advance", "auto-compaction-mode", "cors", "host-whitelist"} {
				description += fmt.Sprintf(", %s %s", key, fields[key])
			}
			return description
		}
	}
	tr.Fatalf("the log has no line about the start:\n%s", tail(member.output()))
	return ""
}

func configDirectories(tr *trial) string {
	entries, err := os.ReadDir(tr.dir)
	must(tr, err)
	var names []string
	for _, entry := range entries {
		if entry.IsDir() {
			names = append(names, entry.Name())
		}
	}
	return fmt.Sprintf("directories %q", names)
}

func configCall(tr *trial, url string, result any) {
	response, err := (&http.Client{Timeout: time.Minute}).Post(url, "application/json", strings.NewReader("{}"))
	must(tr, err)
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		tr.Fatalf("%s: %s", url, response.Status)
	}
	must(tr, json.NewDecoder(response.Body).Decode(result))
}

func configUTF16(bigEndian bool) func(string) string {
	return func(text string) string {
		var bytes []byte
		for _, unit := range utf16.Encode([]rune("\ufeff" + strings.ReplaceAll(text, "\n", "\r\n"))) {
			if bigEndian {
				unit = unit<<8 | unit>>8
			}
			bytes = append(bytes, byte(unit), byte(unit>>8))
		}
		return string(bytes)
	}
}

func configCompare(t *testing.T, forms []configForm) {
	var inputs []input
	for _, form := range forms {
		inputs = append(inputs, form.input())
	}
	compare(t, inputs)
}

func TestConfigValues(t *testing.T) {
	const textAsWritten = "A number or a boolean where the file needs text"
	configCompare(t, []configForm{
		{name: "dates and times as text", short: true, file: configURLs + "name: 12:30:45\ndata-dir: 2026-12-29\nwal-dir: 2026-12-29T10:00:00Z\ninitial-cluster-token: 2026-12-29\n"},
		{name: "text that looks like a number", file: configURLs + "name: 1:30.5\ndata-dir: 0x123456789abcdef012\nwal-dir: 2026-12-29 10:00:00\ninitial-cluster-token: 12e45678\n"},
		{name: "signs as text", file: configURLs + "name: a#b # comment\ndata-dir: =\nwal-dir: '{}'\ninitial-cluster-token: <<\n"},
		{name: "quoted words and numbers", file: configURLs + "name: 'no'\ndata-dir: \"010\"\nwal-dir: 'null'\ninitial-cluster-token: '~'\n"},
		{name: "octal, hex and binary numbers", file: configURLs + "name: m\nsnapshot-count: 0o17\nmax-wals: 010\nquota-backend-bytes: 0X1_0000_0000\nmax-learners: 0b11\nheartbeat-interval: 090\nmax-request-bytes: +2_000_000\n"},
		{name: "floats from Helm and Terraform", file: configURLs + "name: m\nquota-backend-bytes: 8.589934592e+09\nsnapshot-count: 1e4\nmax-request-bytes: 1.048576E7\nheartbeat-interval: 50.0\nmax-wals: 7.\nwatch-progress-notify-interval: 5e+09\ncorrupt-check-time: 3.6e+12\n"},
		{name: "a fraction for a whole number", file: configURLs + "name: m\nsnapshot-count: 0.5\n"},
		{name: "y, n, on and off", file: configURLs + "name: m\ninitial-election-tick-advance: n\nenable-grpc-gateway: Y\nstrict-reconfig-check: Off\npre-vote: ON\nforce-new-cluster: No\n"},
		{name: "null values", file: configURLs + "name: m\ndata-dir: ~\nwal-dir: null\ninitial-cluster:\ninitial-cluster-token: NULL\nsnapshot-count: Null\nlog-outputs:\nclient-transport-security:\nsocket-options: ~\npeer-transport-security: {}\ndiscovery-config: {}\n"},
		{name: "empty values", file: configURLs + "name: m\ndata-dir: ''\ninitial-cluster-token: \"\"\ninitial-cluster-state: ''\ncors: ''\nlisten-metrics-urls: ''\nlog-outputs: []\ncipher-suites: []\n"},
		{name: "zeros for defaults", file: configURLs + "name: m\nself-signed-cert-validity: 0\nquota-backend-bytes: 0\nauth-token-ttl: 0\nmax-concurrent-streams: 0\nwatch-progress-notify-interval: 0\nwarning-unary-request-duration: 0\nauth-token: simple,ttl=5m\n"},
		{name: "block scalars", file: "name: |\n  m\ndata-dir: |+\n  d\n\ninitial-cluster-token: >\n  a\n  b\nlisten-client-urls: |\n  CLIENT\nadvertise-client-urls: >\n  CLIENT,\n  http://z.invalid:1\nlisten-peer-urls: >-\n  PEER\ninitial-advertise-peer-urls:\n  PEER\n"},
		{name: "commas and spaces from loops", file: configURLs + "name: m\ninitial-cluster: ',m= PEER ,,'\ncors: 'http://b.invalid:1, http://a.invalid:1'\nhost-whitelist: 127.0.0.1, b\nfeature-gates: 'InitialCorruptCheck = true, CompactHashCheck=true,'\n"},
		{name: "schemes in capitals", file: "name: m\nlisten-client-urls: HTTP://CPORT\nadvertise-client-urls: Http://CPORT\nlisten-peer-urls: PEER\ninitial-advertise-peer-urls: HTTP://PPORT\ninitial-cluster: m=PEER\n"},
		{name: "tags", file: "--- !!map\n" + configURLs + "name: !!python/unicode 'm'\ndata-dir: !unsafe d\nwal-dir: !!str 010\ninitial-cluster-token: !!binary " + base64.StdEncoding.EncodeToString([]byte("token")) + "\nsnapshot-count: !!int '77'\nmax-wals: !!float 3\nother: !vault |\n  x\nlog-outputs: !!python/tuple [stderr]\n"},
		{name: "escapes", file: configURLs + "name: \"\\x6d\\u00e9\\U0001F600\"\ndata-dir: \"it's\\\\'\"\nwal-dir: 'a''b\\'\ninitial-cluster-token: \"a\\tb\\\t\\_\\\n  c\"\n"},
		{name: "an escaped apostrophe", file: configURLs + "name: m\ndata-dir: \"it\\'s\"\n",
			differs: &difference{result: refuses, documented: "Forms that YAML 1.2 lacks", cause: "unknown escape character"}},
		{name: "unquoted numbers and booleans as text", file: configURLs + "name: no\ndata-dir: 010\nwal-dir: 1.10\nauto-compaction-retention: 1\n",
			differs: &difference{result: `starts with directories ["010" "1.10"]`, documented: textAsWritten}},
		{name: "quoted numbers, durations with units and lists of URLs", file: "name: m\nlisten-client-urls: [CLIENT]\nadvertise-client-urls:\n- CLIENT\nlisten-peer-urls: PEER\ninitial-advertise-peer-urls: PEER\nsnapshot-count: '77'\npre-vote: \"true\"\ncorrupt-check-time: 1h\nlog-outputs: stderr\npeer-transport-security:\n",
			differs: &difference{result: `starts with directories ["m.etcd"]`, documented: "Quoted numbers and booleans"}},
	})
}

func TestConfigStructure(t *testing.T) {
	const plain = configURLs + "name: mé\n# a comment\ninitial-cluster-token: t\nlog-outputs:\n  - stderr\n"
	const refusedDiscovery = "`discovery` or `discovery-proxy` in the file"
	configCompare(t, []configForm{
		{name: "anchors and merge keys", file: "x-a: &a {name: first, snapshot-count: 1000, max-wals: 2}\nx-b: &b {name: second, data-dir: merged, max-wals: 3, max-learners: 2}\ndata-dir: before\n<<: [*a, *b]\nsnapshot-count: 3000\n" +
			"listen-client-urls: &c CLIENT\nadvertise-client-urls: *c\nlisten-peer-urls: &p PEER\ninitial-advertise-peer-urls: *p\nclient-transport-security: &tls {auto-tls: false}\npeer-transport-security: {<<: *tls}\n"},
		{name: "repeated keys and other letter case", file: configURLs + "name: a\nname: b\nNAME: c\nData-Dir: d\nDATA-DIR: e\nsnapshot-count: 5000\nsnapshot-count:\nMax-Wals: 2\nmax-wals: ~\n\"Initial-Cluster-Token\" : t\n? max-learners\n: 3\n"},
		{name: "unknown keys", file: configURLs + "name: m\nsnapshot_count: 5\n1: 2\nyes: no\nmore: {a: [1, {b: 2026-13-45}], c: !!set {x}}\nclient-transport-security: {ca: x}\n"},
		{name: "old and new names together", file: configURLs + "name: m\nexperimental-initial-corrupt-check: true\nfeature-gates: InitialCorruptCheck=true\nexperimental-watch-progress-notify-interval: 5000000000\nwatch-progress-notify-interval: 5000000000\n"},
		{name: "several documents", file: "%YAML 1.1\n---\n" + plain + "---\nname: second\n...\n---\n[broken\n"},
		{name: "a separator at the end", file: "# Source: chart\n---\n" + plain + "\n---\n"},
		{name: "an end marker and text after it", file: plain + "...\nname: second\n"},
		{name: "indented as a whole", file: plain, save: func(text string) string { return "    " + strings.ReplaceAll(text, "\n", "\n    ") }},
		{name: "UTF-8 with a BOM and CRLF", file: plain, save: func(text string) string { return "\ufeff" + strings.ReplaceAll(text, "\n", "\r\n") }},
		{name: "UTF-16 from PowerShell", file: plain, save: configUTF16(false)},
		{name: "UTF-16 big-endian", file: plain, save: configUTF16(true)},
		{name: "CR alone", file: plain, save: func(text string) string { return strings.ReplaceAll(text, "\n", "\r") }},
		{name: "emoji in a long comment", file: "#" + strings.Repeat("\U0001F600", 600) + "x" + strings.Repeat("\U0001F600", 600) + "\n" + plain},
		{name: "tabs between tokens", short: true, file: configURLs + "name\t:\t'm'\t# comment\ndata-dir:\t\ta\tb\t\n\"wal-dir\":\t\"c\td\"\t\nlog-outputs:\t[\tstderr\t]\t\ninitial-cluster-token: |\t\n  key:\tvalue\n  \tnext\n"},
		{name: "a tab before the second line of a value", file: plain + "host-whitelist: 127.0.0.1,\n  \tb\n",
			differs: &difference{result: refuses, documented: "A tab before a further line", cause: "tab character"}},
		{name: "tabs as indentation", file: plain + "client-transport-security:\n\tauto-tls: false\n"},
		{name: "a missing space after a colon", file: plain + "data-dir:d\nwal-dir: w\n"},
		{name: "an unexpanded placeholder", file: configURLs + "name: {{ name }}\n"},
		{name: "compact JSON", file: `{` + configJSONURLs + `,"name":"m\u00e9\u003c","data-dir":null,"quota-backend-bytes":8589934592,"log-outputs":["stderr"],"pre-vote":true}`},
		{name: "JSON indented with tabs", file: "{\n\t" + strings.ReplaceAll(configJSONURLs, ",", ",\n\t") + ",\n\t\"name\":\t\"m\",\n\t\"log-outputs\": [\n\t\t\"stderr\",\n\t],\n\t\"peer-transport-security\": {\n\t\t\"auto-tls\": false\n\t}\n}\n"},
		{name: "JSON with escaped slashes and a surrogate pair", file: `{` + configJSONURLs + `,"name":"\ud83d\ude00","data-dir":"d"}`, save: func(text string) string { return strings.ReplaceAll(text, "/", `\/`) },
			differs: &difference{result: `starts with directories ["d"]`, documented: "surrogate pairs"}},
		{name: "from a pipe", short: true, file: plain, shell: `exec "$0" --config-file <(cat member.yaml)`},
		{name: "from standard input", file: plain, shell: `exec "$0" --config-file /dev/stdin < <(cat member.yaml)`},
		{name: "through a symlink and a variable", file: plain, shell: `ln -s member.yaml link; ETCD_CONFIG_FILE=link ETCD_NAME=variable exec "$0" --name flag --data-dir flag`},
		{name: "a flag's name that etcd does not read from the file", file: plain + "client-transport-security:\n  data-dir: misplaced\n",
			differs: &difference{result: `starts with directories ["misplaced"]`, documented: "A key that etcd ignores", cause: "takes effect, but etcd ignores it"}},
		{name: "v2 discovery", file: plain + "discovery: http://127.0.0.1:1/token\n",
			differs: &difference{result: refuses, documented: refusedDiscovery, cause: "v2 discovery"}},
	})
}

// These files have the keys and the style that the named programs and their guides use.
func TestLongConfigOfInstallers(t *testing.T) {
	configCompare(t, []configForm{
		{name: "etcd's sample", file: configURLs + "name: 'm'\ndata-dir:\nwal-dir:\ncors:\ndiscovery:\ndiscovery-proxy:\ndiscovery-fallback: 'proxy'\ninitial-cluster:\nproxy: 'off'\nproxy-read-timeout: 0\nenable-pprof: true\nmax-snapshots: 5\n" +
			"peer-transport-security:\n  cert-file:\n  allowed-cn:\n  auto-tls: false\nauto-compaction-retention: \"1\"\ntls-max-version: 'TLS1.3'\ncipher-suites: [\n  TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256,\n  TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384\n]\n"},
		{name: "k3s and RKE2", file: configURLs + "client-transport-security:\n  cert-file: \"\"\n  client-cert-auth: false\ndata-dir: db\nelection-timeout: 5000\nexperimental-initial-corrupt-check: true\nexperimental-watch-progress-notify-interval: 5000000000\n" +
			"heartbeat-interval: 500\ninitial-cluster: node-1a2b3c4d=PEER\ninitial-cluster-state: new\nlog-outputs:\n- stderr\nlogger: zap\nname: node-1a2b3c4d\nsnapshot-count: 10000\nsocket-options:\n  reuse-address: true\n  reuse-port: true\n"},
		{name: "Patroni guides", file: configURLs + "name: 'pg1'\ninitial-cluster-token: PostgreSQL_HA_Cluster_1\ninitial-cluster-state: new\ninitial-cluster: >-\n  pg1=PEER\ndata-dir: pg\nenable-v2: true\nauto-compaction-mode: revision\nauto-compaction-retention: '1000'\n"},
		{name: "Ansible's to_nice_yaml", file: configURLs + "cipher-suites: &id001 []\nlog-outputs: *id001\nclient-transport-security: &id002\n    auto-tls: False\npeer-transport-security: *id002\ninitial-cluster-token: 'a long token that the\n    emitter folds'\nname: m\n"},
		{name: "Terraform's yamlencode", file: strings.NewReplacer("listen", `"listen`, "\nadv", "\n\"adv", "initial", `"initial`, ": ", `": "`, "CLIENT", `CLIENT"`, "PEER", `PEER"`).Replace(configURLs) + "\"name\": \"m\"\n\"log-outputs\":\n- \"stderr\"\n\"quota-backend-bytes\": 8589934592\n\"wal-dir\": null\n"},
		{name: "variables of Kubespray and Bitnami", shell: `ETCD_NAME=etcd1 ETCD_DATA_DIR=d ETCD_PROXY=off ETCD_METRICS=basic ETCD_ENABLE_V2=False ETCD_AUTO_COMPACTION_RETENTION=8 ETCD_INITIAL_ELECTION_TICK_ADVANCE=False ETCD_ON_K8S=no ETCD_WAL_DIR= ` +
			`ETCD_EXPERIMENTAL_INITIAL_CORRUPT_CHECK=True ETCD_FEATURE_GATES=InitialCorruptCheck=true ETCD_QUOTA_BACKEND_BYTES=0x10000000 ETCD_INITIAL_CLUSTER_TOKEN='"quoted"' exec "$0"`},
		{name: "flags of Talos, repeated and with one dash", shell: `exec "$0" -name=a -name b --auto-tls=false --peer-auto-tls=F --snapshot-count 1_000 --max-wals=010 --initial-cluster-token= --config=member.yaml -v --initial-cluster=b=PEER,`},
		{name: "a fraction in a flag", shell: `exec "$0" --name m --snapshot-count=0.5`},
		{name: "a repeated flag for feature gates", shell: `exec "$0" --name m --feature-gates=LeaseCheckpoint=true --feature-gates=LeaseCheckpointPersist=true`},
	})
}
