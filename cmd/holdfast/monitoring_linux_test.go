//go:build e2e

package main

import (
	"archive/zip"
	"encoding/hex"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"net/http/httptest"
	"os/exec"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"

	collector "go.opentelemetry.io/proto/otlp/collector/trace/v1"
	otlp "go.opentelemetry.io/proto/otlp/trace/v1"
	"golang.org/x/sys/unix"
	"google.golang.org/protobuf/proto"
)

// spanCollector is a fake OpenTelemetry collector that receives spans over HTTP.
type spanCollector struct {
	mu    sync.Mutex
	raw   []byte
	spans map[string]*otlp.Span
}

func (c *spanCollector) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	var export collector.ExportTraceServiceRequest
	body, err := io.ReadAll(r.Body)
	if err != nil || r.URL.Path != "/v1/traces" || proto.Unmarshal(body, &export) != nil {
		w.WriteHeader(http.StatusBadRequest)
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.raw = append(c.raw, body...)
	for _, resource := range export.ResourceSpans {
		for _, span := range resource.ScopeSpans[0].Spans {
			c.spans[string(span.SpanId)] = span
		}
	}
}

// paths returns one line per span, with its trace id and the chain of span names from the root down to it.
func (c *spanCollector) paths() (lines string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, span := range c.spans {
		path := "\n"
		for s := span; s != nil; s = c.spans[string(s.ParentSpanId)] {
			path = " > " + s.Name + path
		}
		lines += hex.EncodeToString(span.TraceId) + path
	}
	return lines
}

const browserTrace = "4bf92f3577b34da6a3ce929d0e0e4736"

type tracedBrowser struct{}

func (tracedBrowser) RoundTrip(r *http.Request) (*http.Response, error) {
	r.Header.Set("Traceparent", "00-"+browserTrace+"-00f067aa0ba902b7-01")
	return http.DefaultTransport.RoundTrip(r)
}

func TestMonitoredSale(t *testing.T) {
	s := newLiveFolder(t)
	spans := &spanCollector{spans: map[string]*otlp.Span{}}
	server := httptest.NewServer(spans)
	defer server.Close()
	flags := "--log-level debug --otlp-endpoint " + server.URL
	s.env = append(s.env, "OTEL_BSP_SCHEDULE_DELAY=200")
	s.open(s.self, flags, flags+" --trace-ratio 0")
	stop := s.startBuyers(time.Minute)
	s.awaitPurchases(5)
	must(t, s.buy(t.Context(), "direct", 0, &http.Client{Transport: tracedBrowser{}}))
	s.await("cluster top shows commands", func() bool {
		out := s.do("cluster top --count 1")
		t.Log("\n" + out)
		return regexp.MustCompile(`\n1 +n\d +[1-9]`).MatchString(out)
	})
	must(t, stop())
	for _, path := range []string{`POST /api/v1/events/{event}/holds > client hold > leader commit > replicate`,
		`.*/checkout > holdfast.v1.\S+ > holdfast.v1`} {
		s.await("a trace has "+path, func() bool {
			return regexp.MustCompile(browserTrace + " > " + path).MatchString(spans.paths())
		})
	}
	if paths := spans.paths(); strings.Count(paths, browserTrace) != strings.Count(paths, "\n") {
		t.Errorf("other requests were traced:\n%s", paths)
	}

	line := fmt.Sprintf("debug bundle --cpu-seconds 1 --frontends %s,%s ",
		s.frontends[0].AdminAddress, s.frontends[1].AdminAddress)
	if out := s.do(line + "all.zip"); out != "saved 29 files\n" {
		t.Errorf("got %v, want %q", out, "saved 29 files\n")
	}
	s.do("ca issue monitor prometheus")
	if out := s.do(line + "monitor.zip --identity ca/monitor-prometheus"); !strings.HasPrefix(out, "saved 6 files") {
		t.Errorf("a monitor may read more than the metrics of the two frontends: %s, want it to begin with %q",
			out, "saved 6 files")
	}
	bundle, err := zip.OpenReader(s.dir + "/all.zip")
	must(t, err)
	defer bundle.Close()
	server.Close()
	all := spans.raw
	for _, f := range bundle.File {
		text, err := fs.ReadFile(bundle, f.Name)
		must(t, err)
		all = append(all, text...)
	}
	for _, want := range []string{`holdfast_shard_commands_total{kind="hold",outcome="ok",shard="1"} [1-9]`,
		`holdfast_frontend_hold_seconds_count [1-9]`,
		`holdfast_payment_worker_effects_total`, `shard=1 index=\d+ event=evt_\d kind=hold outcome=ok hold=\w+`,
		`goroutine profile`} {
		if !regexp.MustCompile(want).Match(all) {
			t.Errorf("the bundle lacks %s", want)
		}
	}
	// Look for leaks: the test buyer's name, a private key, or the digits that all test secrets contain. Finding
	// "[redacted]" also fails the test, because it means that a secret was written to a log and only masked later.
	if found := regexp.MustCompile(`(?i).{0,80}(quillfeather|00112233445566778899|PRIVATE KEY|\[redacted\])`).
		Find(all); found != nil {
		t.Errorf("traces or bundle contain %q", found)
	}
}

func TestTooManyOpenFilesIsNoDiskFault(t *testing.T) {
	s := newLiveFolder(t)
	free := freeAddresses(t, 2)
	s.env = append(s.env, "HOLDFAST_ENDPOINTS="+free[1])
	line := fmt.Sprintf(
		"node run --name n1 --data-dir n1 --listen-raft %s --listen-client %s --bootstrap-expect 1 --snapshot-entries 10",
		free[0],
		free[1],
	)
	limited := exec.Command("sh", "-c", `ulimit -n 100; exec "$0" `+line, s.self)
	limited.Dir = s.dir
	if out, _ := limited.CombinedOutput(); limited.ProcessState.ExitCode() != exitUsage ||
		!strings.Contains(string(out), "open files, but the limit is") {
		t.Errorf("with 100 files: %s", out)
	}

	p := s.start("n1", s.self, strings.Fields(line)...)
	// "cluster verify" makes the node write log entries for a while, and then create a snapshot file. By then, the next
	// line has lowered the node's limit on open files, so creating the file fails.
	s.do("cluster verify")
	must(t, unix.Prlimit(p.PID(), unix.RLIMIT_NOFILE, &unix.Rlimit{Cur: 3, Max: 3}, nil))
	s.await("the node names the cause",
		func() bool { return strings.Contains(readFile(t, s.dir+"/n1.log"), "raise the limit of open files") })
	err := p.Wait()
	if err == nil || regexp.MustCompile(`\bdisk\b|damaged`).MatchString(readFile(t, s.dir+"/n1.log")) {
		t.Errorf("the node blames its disk, or ends without an error: %v", err)
	}
	must(t, p.Start())
	s.do("cluster verify")
}
