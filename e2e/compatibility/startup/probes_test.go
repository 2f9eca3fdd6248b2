package startup

import (
	"crypto/tls"
	"strings"
)

const probeHost = "Host: localhost\r\n"

// httpGet is a GET request of HTTP/1.1 with further header lines.
func httpGet(target string, headers ...string) string {
	return "GET " + target + " HTTP/1.1\r\n" + probeHost + strings.Join(append(headers, ""), "\r\n") + "\r\n"
}

var (
	answered  = &difference{result: `HTTP/1.1 200 text/plain {"health":"true","reason":""}, stays open`, documented: "A probe that breaks HTTP's rules"}
	plainText = &difference{result: "HTTP/1.1 200 text/plain all metrics with etcd_server_has_leader 1, stays open", documented: "prefers gzip or protobuf"}
)

// stateProbes ask for the member's state in each way that the manuals of etcd and Kubernetes show.
func stateProbes() []probe {
	var probes []probe
	for _, target := range []string{"/health", "/health?serializable=true", "/health?serializable=false", "/health?exclude=NOSPACE",
		"/health?exclude=NOSPACE&serializable=true", "/livez", "/livez?verbose", "/livez/serializable_read", "/readyz", "/readyz?verbose=false",
		"/readyz?exclude=linearizable_read&exclude=non_learner", "/readyz/data_corruption", "/readyz/non_learner", "/metrics", "/version"} {
		probes = append(probes, probe{name: "GET " + target, send: httpGet(target)})
	}
	return probes
}

// wireProbes are requests as load balancers, monitoring agents and shell scripts write them.
func wireProbes() []probe {
	return []probe{
		{name: "HAProxy's default", send: "OPTIONS / HTTP/1.0\r\n\r\n"},
		{name: "HAProxy's httpchk", send: "GET /health HTTP/1.0\r\n\r\n"},
		{name: "HAProxy with a length", send: "GET /health HTTP/1.0\r\ncontent-length: 0\r\n\r\n"},
		{name: "HAProxy with only a path", send: "OPTIONS /health HTTP/1.0\r\n\r\n"},
		{name: "OPTIONS for the server", send: "OPTIONS * HTTP/1.1\r\n" + probeHost + "\r\n"},
		{name: "keepalived", send: "GET /health HTTP/1.0\r\nUser-Agent: KeepAliveClient\r\nHost: 127.0.0.1:2379\r\n\r\n"},
		{name: "HTTP 1.0 with keep-alive", send: "GET /health HTTP/1.0\r\nConnection: Keep-Alive\r\n\r\n"},
		{name: "metrics with HTTP 1.0", send: "GET /metrics HTTP/1.0\r\n\r\n"},
		{name: "kubelet", send: httpGet("/readyz", "User-Agent: kube-probe/1.36", "Accept: */*", "Connection: close")},
		{name: "AWS ELB", send: httpGet("/health", "Connection: close", "User-Agent: ELB-HealthChecker/2.0", "Accept-Encoding: gzip, compressed")},
		{name: "F5 with an empty host", send: "GET /health HTTP/1.1\r\nHost: \r\nConnection: Close\r\n\r\n"},
		{name: "Nagios", send: "GET /health HTTP/1.1\r\nUser-Agent: check_http/v2.4\r\nConnection: close\r\n" + probeHost + "Accept: */*\r\n\r\n"},
		{name: "Java's upgrade to h2c", send: httpGet("/health", "Connection: Upgrade, HTTP2-Settings", "Upgrade: h2c", "HTTP2-Settings: AAEAAEAA", "Content-Length: 0")},
		{name: "an upgrade to WebSocket", send: httpGet("/health", "Connection: Upgrade", "Upgrade: websocket")},
		{name: "a browser", send: httpGet("/health", "Accept: text/html", "Origin: https://status.example", "Cookie: a=b; c=d")},
		{name: "basic authentication", send: httpGet("/health", "Authorization: Basic dXNlcjp3cm9uZw==")},
		{name: "wget's spider", send: "HEAD /health HTTP/1.1\r\n" + probeHost + "\r\n"},
		{name: "HEAD of livez", send: "HEAD /livez HTTP/1.1\r\n" + probeHost + "\r\n"},
		{name: "HEAD of metrics", send: "HEAD /metrics HTTP/1.1\r\n" + probeHost + "\r\n"},
		{name: "HEAD of version", send: "HEAD /version HTTP/1.1\r\n" + probeHost + "\r\n"},
		{name: "POST to health", send: "POST /health HTTP/1.1\r\n" + probeHost + "Content-Length: 2\r\n\r\n{}"},
		{name: "POST to metrics", send: "POST /metrics HTTP/1.1\r\n" + probeHost + "\r\n"},
		{name: "OPTIONS of metrics", send: "OPTIONS /metrics HTTP/1.1\r\n" + probeHost + "\r\n"},

		{name: "line feeds", send: "GET /health HTTP/1.1\nHost: localhost\n\n"},
		{name: "line feeds with HTTP 1.0", send: "GET /health HTTP/1.0\n\n"},
		{name: "mixed line ends", send: "GET /health HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\n"},
		{name: "echo's extra line feed", send: "GET /health HTTP/1.0\r\n\r\n\n"},
		{name: "netcat that closes its side", send: "GET /version HTTP/1.0\r\n\r\n", halfClose: true},
		{name: "netcat for metrics", send: httpGet("/metrics"), halfClose: true},
		{name: "one byte at a time", send: httpGet("/health"), bytewise: true},
		{name: "a header without a space", send: "GET /health HTTP/1.1\r\nHost:localhost\r\n\r\n"},
		{name: "a header with trailing spaces", send: "GET /health HTTP/1.1\r\nhost: localhost  \r\nconnection: close \r\n\r\n"},
		{name: "a folded header", send: httpGet("/health", "User-Agent: a", "\tb")},
		{name: "an accent in a header", send: httpGet("/health", "User-Agent: Überwachung")},
		{name: "an underscore in the host", send: "GET /health HTTP/1.1\r\nHost: etcd_1.:2379\r\n\r\n"},
		{name: "a repeated length", send: httpGet("/health", "Content-Length: 0", "Content-Length: 0")},
		{name: "GET with a body", send: httpGet("/health", "Content-Length: 2") + "{}"},
		{name: "GET with a chunked body", send: httpGet("/health", "Transfer-Encoding: chunked") + "2\r\n{}\r\n0\r\n\r\n"},
		{name: "an expectation without a body", send: httpGet("/health", "Expect: 100-continue")},

		{name: "an absolute URL", send: httpGet("http://localhost:2379/health")},
		{name: "an absolute URL with a query", send: httpGet("HTTPS://localhost/readyz?verbose")},
		{name: "an absolute URL without a path", send: httpGet("http://localhost")},
		{name: "an absolute URL with another host", send: httpGet("http://other.example/health")},
		{name: "a percent sign in the query", send: httpGet("/health?at=100%&x=%zz")},
		{name: "a bad parameter beside a good one", send: httpGet("/readyz?at=%&verbose")},
		{name: "a semicolon in the query", send: httpGet("/readyz?a=b;verbose")},
		{name: "an unexpanded variable in the query", send: httpGet("/health?t=${NOW}|x")},
		{name: "an empty query", send: httpGet("/health?")},
		{name: "an escaped letter", send: httpGet("/%68ealth")},
		{name: "a bad escape in the path", send: httpGet("/health%")},
		{name: "a trailing slash", send: httpGet("/health/")},
		{name: "two slashes", send: httpGet("//health?serializable=true")},
		{name: "capitals in the path", send: httpGet("/Health")},
		{name: "the root", send: httpGet("/")},
		{name: "healthz", send: httpGet("/healthz")},
		{name: "the v2 statistics", send: httpGet("/v2/stats/self")},
		{name: "an unknown check", send: httpGet("/readyz/ping")},
		{name: "an unknown exclusion", send: httpGet("/readyz?exclude=ping")},

		{name: "Prometheus 2", differs: plainText, send: httpGet("/metrics", "Accept: application/openmetrics-text;version=1.0.0,text/plain;version=0.0.4;q=0.5,*/*;q=0.1", "Accept-Encoding: gzip")},
		{name: "Prometheus 3", differs: plainText, send: httpGet("/metrics", "Accept: application/openmetrics-text;version=1.0.0;escaping=allow-utf-8;q=0.5,"+
			"text/plain;version=1.0.0;escaping=allow-utf-8;q=0.3,text/plain;version=0.0.4;q=0.2,*/*;q=0.1", "Accept-Encoding: gzip")},
		{name: "metrics in protobuf", differs: plainText, send: httpGet("/metrics", "Accept: application/vnd.google.protobuf;proto=io.prometheus.client.MetricFamily;encoding=delimited;q=0.7,text/plain;q=0.3")},
		{name: "metrics without gzip", send: httpGet("/metrics", "Accept-Encoding: gzip;q=0, identity")},
		{name: "metrics as JSON", send: httpGet("/metrics?format=json", "Accept: application/json")},
		{name: "one metric by name", send: httpGet("/metrics?name[]=etcd_server_has_leader")},

		{name: "a method in lower case", send: "get /health HTTP/1.1\r\n" + probeHost + "\r\n"},
	}
}

// malformedProbes break HTTP's rules.
func malformedProbes() []probe {
	return []probe{
		{name: "no host in HTTP 1.1", differs: answered, send: "GET /health HTTP/1.1\r\n\r\n"},
		{name: "two spaces in the request line", differs: answered, send: "GET  /health HTTP/1.1\r\n" + probeHost + "\r\n"},
		{name: "an empty line first", differs: answered, send: "\r\n" + httpGet("/health")},
		{name: "no version", send: "GET /health\r\n\r\n"},
		{name: "a space before a colon", send: httpGet("/health", "Accept : */*")},
		{name: "the PROXY protocol", send: "PROXY TCP4 127.0.0.1 127.0.0.1 1 2\r\n" + httpGet("/health")},
	}
}

// smugglingProbes must be refused, because a proxy may see another end of the request in them.
func smugglingProbes() []probe {
	const post = "POST /v3/kv/range HTTP/1.1\r\n" + probeHost
	return []probe{
		{name: "a chunk with a bare line feed", send: post + "Transfer-Encoding: chunked\r\n\r\ne\n{\"key\":\"YQ==\"}\r\n0\r\n\r\n"},
		{name: "two different lengths", send: post + "Content-Length: 14\r\nContent-Length: 0\r\n\r\n{\"key\":\"YQ==\"}"},
	}
}

// tlsProbes differ in their handshakes.
func tlsProbes() []probe {
	with := func(name string, change func(*tls.Config)) probe {
		return probe{name: name, send: httpGet("/health"), handshake: change}
	}
	// Go sends no SNI for an IP address, and none with a trailing dot.
	sni := func(name string) probe { return with("the SNI "+name, func(c *tls.Config) { c.ServerName = name }) }
	alpn := func(names ...string) probe {
		return with("ALPN "+strings.Join(names, " "), func(c *tls.Config) { c.NextProtos = names })
	}
	return []probe{
		sni("localhost"), sni("project_etcd_1"), sni("etcd.example:2379"), sni("*.etcd.example"), sni("-"),
		alpn("http/1.1"), alpn("http/1.0", "http/1.1"),
		{name: "ALPN http/1.0", differs: answered, send: httpGet("/health"), handshake: alpn("http/1.0").handshake},
		with("TLS 1.2", func(c *tls.Config) { c.MaxVersion = tls.VersionTLS12 }),
		with("TLS 1.1", func(c *tls.Config) { c.MinVersion, c.MaxVersion = tls.VersionTLS10, tls.VersionTLS11 }),
		with("TLS 1.2 with CBC", func(c *tls.Config) {
			c.MaxVersion, c.CipherSuites = tls.VersionTLS12, []uint16{tls.TLS_ECDHE_ECDSA_WITH_AES_128_CBC_SHA}
		}),
		{name: "plain HTTP", send: httpGet("/health"), plain: true},
	}
}
