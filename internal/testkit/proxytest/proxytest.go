// Package proxytest runs real proxies with the configurations in deploy/proxies. It changes only their addresses, paths
// and user. The programs must be on the PATH: see .ci/install.
package proxytest

import (
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/internal/process/loopback"
)

// Proxy is one proxy with TLS in front of two frontends.
type Proxy struct {
	URL string // the frontends' public URL
	// NoCache turns the cache of nginx off. Set it before Start.
	NoCache bool

	tb                   testing.TB
	dir                  string
	https, http, varnish string // addresses to listen on
}

// Certificate returns the certificate of every Proxy and its key, both in PEM. It is the one of net/http/httptest.
var Certificate = sync.OnceValues(func() (cert, key []byte) {
	server := httptest.NewTLSServer(nil)
	defer server.Close()
	der, err := x509.MarshalPKCS8PrivateKey(server.TLS.Certificates[0].PrivateKey)
	if err != nil {
		panic(err)
	}
	return pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw}),
		pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: der})
})

// Transport returns a new HTTP transport that trusts Certificate, and speaks HTTP/2 as browsers do.
func Transport() *http.Transport {
	cert, _ := Certificate()
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(cert)
	return &http.Transport{TLSClientConfig: &tls.Config{RootCAs: roots}, ForceAttemptHTTP2: true}
}

// New reserves the addresses of a proxy, so that frontends can be started with its URL.
func New(tb testing.TB) *Proxy {
	// The path of tb.TempDir has the test's name, which can have a #. In a proxy's configuration that begins a comment.
	dir, err := os.MkdirTemp("", "proxy")
	p := &Proxy{tb: tb, dir: dir}
	p.must(err)
	tb.Cleanup(func() { _ = os.RemoveAll(dir) })
	addresses, err := loopback.Reserve(3)
	p.must(err)
	p.https = addresses[0]
	p.http = addresses[1]
	p.varnish = addresses[2]
	p.URL = "https://" + p.https
	return p
}

// Start runs nginx, varnish, haproxy, caddy or traefik until the test ends. The frontends are given as host:port. Start
// returns when a frontend answers through the proxy.
func (p *Proxy) Start(name string, frontends [2]string) {
	p.tb.Helper()
	p.copyConfigurations(frontends)
	switch name {
	case "nginx":
		// This stands for the distribution's nginx.conf, which includes ours.
		text := "daemon off; user root; pid nginx.pid; worker_processes 2; events { worker_connections 8192; }\nhttp {\n"
		for _, kind := range []string{"client_body", "proxy", "fastcgi", "uwsgi", "scgi"} {
			text += fmt.Sprintf("%s_temp_path %[1]s;\n", kind)
		}
		p.write("main.conf", text+"include nginx.conf;\n}\n")
		p.run("nginx", "-p", p.dir, "-e", "stderr", "-c", "main.conf")
	case "varnish":
		p.run("varnishd", "-F", "-j", "none", "-n", p.dir+"/varnish", "-a", p.varnish, "-f", p.dir+"/varnish.vcl")
		p.run("haproxy", "-f", "varnish-haproxy.cfg")
	case "haproxy":
		p.run("haproxy", "-f", "haproxy.cfg")
	case "caddy":
		host, https, _ := net.SplitHostPort(p.https)
		_, http, _ := net.SplitHostPort(p.http)
		// HTTP/3 is off, because loopback.Reserve holds the UDP port.
		p.write("main", fmt.Sprintf("{\nadmin off\ndefault_bind %s\nhttp_port %s\nhttps_port %s\n"+
			"servers {\nprotocols h1 h2\n}\n}\nimport Caddyfile\n", host, http, https))
		p.run("caddy", "run", "--adapter", "caddyfile", "--config", "main")
	case "traefik":
		p.run("traefik", "--configFile", "traefik.yaml")
	default:
		p.tb.Fatalf("there is no configuration for %q", name)
	}
	client := http.Client{Transport: Transport(), Timeout: 5 * time.Second}
	defer client.CloseIdleConnections()
	for end := time.Now().Add(time.Minute); ; time.Sleep(50 * time.Millisecond) {
		answer, err := client.Get(p.URL + "/readyz")
		if err == nil {
			answer.Body.Close()
			if answer.StatusCode == http.StatusOK {
				return
			}
			err = fmt.Errorf("status %d", answer.StatusCode)
		}
		if time.Now().After(end) {
			p.tb.Fatalf("%s does not start: %v", name, err)
		}
	}
}

func (p *Proxy) copyConfigurations(frontends [2]string) {
	host, _, _ := net.SplitHostPort(p.https)
	local := strings.NewReplacer(
		"10.0.0.11:8080", frontends[0], "10.0.0.12:8080", frontends[1], "127.0.0.1:6081", p.varnish,
		"*:443", p.https, "0.0.0.0:443", p.https, "*:80", p.http, "0.0.0.0:80", p.http, "tickets.example.org", host,
		"/etc/holdfast/tls", p.dir, "/etc/traefik", p.dir, "/var/lib/nginx", p.dir, "user haproxy", "maxconn 500")
	shipped := "deploy/proxies"
	files, err := os.ReadDir(shipped)
	for up := 0; err != nil && up < 5; up++ { // a test runs in the folder of its package
		shipped = "../" + shipped
		files, err = os.ReadDir(shipped)
	}
	p.must(err)
	for _, file := range files {
		text, err := os.ReadFile(filepath.Join(shipped, file.Name()))
		p.must(err)
		if p.NoCache {
			text = bytes.ReplaceAll(text, []byte("proxy_cache holdfast;"), []byte("proxy_cache off;"))
		}
		p.write(file.Name(), local.Replace(string(text)))
	}
	cert, key := Certificate()
	p.write("site.crt", string(cert))
	p.write("site.key", string(key))
	p.write("site.pem", string(cert)+string(key))
}

func (p *Proxy) write(name, text string) {
	p.must(os.WriteFile(filepath.Join(p.dir, name), []byte(text), 0o600))
}

// run starts a program. Its output is shown if the test fails.
func (p *Proxy) run(program string, args ...string) {
	cmd := exec.Command(program, args...)
	output := &bytes.Buffer{}
	cmd.Dir = p.dir
	cmd.Stdout = output
	cmd.Stderr = output
	cmd.Env = append(os.Environ(), "XDG_DATA_HOME="+p.dir, "XDG_CONFIG_HOME="+p.dir)
	p.must(cmd.Start())
	p.tb.Cleanup(func() {
		_ = cmd.Process.Signal(syscall.SIGTERM)
		defer time.AfterFunc(20*time.Second, func() { _ = cmd.Process.Kill() }).Stop()
		err := cmd.Wait()
		if p.tb.Failed() {
			p.tb.Logf("%s ended with %v:\n%.4000s", program, err, output)
		}
	})
}

func (p *Proxy) must(err error) {
	p.tb.Helper()
	if err != nil {
		p.tb.Fatal(err)
	}
}
