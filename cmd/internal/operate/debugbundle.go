package operate

import (
	"archive/zip"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"net"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/cmd/internal/clusterstatus"
	"github.com/holdfast-db/holdfast/rpc/identity"
)

// This file collects the status, metrics, logs and profiles of a cluster's processes in a zip file.

// bundleConfig says what to collect.
type bundleConfig struct {
	Client     *client.Client
	Identity   *identity.Identity // an operator's identity; nil means no TLS
	Endpoints  []string
	Frontends  []string // the frontends' monitoring addresses
	CPUSeconds int
}

// bundleReport describes the contents of a bundle of diagnostic files.
type bundleReport struct {
	Files   int      `json:"files"`
	Missing []string `json:"missing"` // what could not be collected, and why
}

func (r bundleReport) Table(w io.Writer) {
	fmt.Fprintf(w, "saved %d files\n", r.Files)
	for _, why := range r.Missing {
		fmt.Fprintln(w, "! missing:", why)
	}
}

const fileBytesMax = 32 << 20

// sensitive matches the text to redact: payment API keys, passwords in URLs, and email addresses. holdfast does not log
// these itself, but they can appear in error messages from other systems.
var sensitive = regexp.MustCompile(
	`\b(?:[sr]k_(?:live|test)|whsec|pi_\w+_secret)_\w+|[^\s/:"]+:[^\s/@"]+@|[\pL\d._%+-]+@[\pL\d.-]+\.\pL{2,}\b`)

// unsafeName matches characters that are not allowed in a folder name.
var unsafeName = regexp.MustCompile(`[^\w.-]`)

// writeBundle collects diagnostics from all processes and writes them to w as a zip file. Processes that do not respond are
// listed in bundleReport.Missing; writeBundle fails if none responds.
func writeBundle(ctx context.Context, w io.Writer, cfg bundleConfig) (r bundleReport, err error) {
	members := clusterstatus.Survey(ctx, cfg.Client, cfg.Endpoints)
	status := clusterstatus.New(members)
	targets := map[string]string{}
	for i, m := range members {
		name := "node-" + status.Nodes[i].Name
		address := m.Status.GetAdminAddress()
		if address != "" {
			targets[name] = address
		} else {
			r.Missing = append(r.Missing, name+": it does not answer, or has no --listen-admin")
		}
	}
	for _, address := range cfg.Frontends {
		targets["frontend-"+address] = address
	}
	files := cfg.fetchAll(ctx, targets, &r)
	if err := status.CheckReachable(); err != nil && len(files) == 0 {
		return r, err
	}
	slices.Sort(r.Missing)
	for name, v := range map[string]any{"status": status, "health": clusterstatus.NewHealth(status),
		"upgrade": clusterstatus.NewUpgrade(members), "missing": r.Missing} {
		if files[name+".json"], err = json.MarshalIndent(v, "", "  "); err != nil {
			return r, err
		}
	}
	out := zip.NewWriter(w)
	for _, name := range slices.Sorted(maps.Keys(files)) {
		// Redact secrets from everything but profiles, which contain only function names and counts.
		if !strings.HasSuffix(name, ".pprof") {
			files[name] = sensitive.ReplaceAll(files[name], []byte("[redacted]"))
		}
		file, err := out.CreateHeader(&zip.FileHeader{Name: name, Method: zip.Deflate, Modified: time.Now()})
		if err == nil {
			_, err = file.Write(files[name])
		}
		if err != nil {
			return r, err
		}
	}
	r.Files = len(files)
	return r, out.Close()
}

// fetchAll downloads the metrics, logs and profiles of all targets concurrently, so that they cover the same moment.
func (cfg bundleConfig) fetchAll(ctx context.Context, targets map[string]string, r *bundleReport) map[string][]byte {
	paths := map[string]string{"metrics.txt": "/metrics", "log.txt": "/debug/log", "heap.pprof": "/debug/pprof/heap",
		"goroutines.txt": "/debug/pprof/goroutine?debug=1"} // debug=1 omits function arguments, which may be sensitive
	if cfg.CPUSeconds > 0 {
		paths["cpu.pprof"] = fmt.Sprint("/debug/pprof/profile?seconds=", cfg.CPUSeconds)
	}
	transport := &http.Transport{ForceAttemptHTTP2: true}
	scheme := "http://"
	defer transport.CloseIdleConnections()
	if cfg.Identity != nil {
		scheme = "https://"
		transport.DialTLSContext = func(ctx context.Context, _, address string) (net.Conn, error) {
			return cfg.Identity.DialAdmin(ctx, address)
		}
	}
	ctx, cancel := context.WithTimeout(ctx, time.Duration(cfg.CPUSeconds+15)*time.Second)
	defer cancel()
	files := map[string][]byte{}
	var mu sync.Mutex
	var fetching sync.WaitGroup
	for process, address := range targets {
		for file, path := range paths {
			fetching.Go(func() {
				data, err := fetch(ctx, transport, scheme+address+path)
				mu.Lock()
				defer mu.Unlock()
				name := unsafeName.ReplaceAllString(process, "-") + "/" + file
				if err != nil {
					r.Missing = append(r.Missing, name+": "+err.Error())
				} else {
					files[name] = data
				}
			})
		}
	}
	fetching.Wait()
	return files
}

func fetch(ctx context.Context, transport http.RoundTripper, url string) ([]byte, error) {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
	if err != nil {
		return nil, err
	}
	res, err := transport.RoundTrip(req)
	if err != nil {
		return nil, err
	}
	defer res.Body.Close()
	if res.StatusCode != http.StatusOK {
		return nil, errors.New(res.Status)
	}
	return io.ReadAll(http.MaxBytesReader(nil, res.Body, fileBytesMax))
}
