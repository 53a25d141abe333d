//go:build e2e

package main

import (
	"bytes"
	"compress/gzip"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"io/fs"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/cmd/internal/servedir"
	"github.com/holdfast-db/holdfast/internal/testkit/tarball"
)

// This file freezes the site of a release: it runs the release's own program, stops it in several ways, and keeps the
// files. frozenbusiness_test.go and frozenclub_test.go fill the site, and frozenrecord_test.go records what it answers.

var (
	freezeRelease = flag.String("freeze-release", "", "the version whose site TestFreezeSite writes, such as v0.2.0")
	freezeBinary  = flag.String("freeze-binary", "", "the absolute path of that release's program")
)

// siteWriter drives the site of the release that is being frozen.
type siteWriter struct {
	siteClient
	dir     string
	process *served
	owner   *surfer // signed in as the owner of all organizations, who can read the test inbox
	facts   siteFacts
	links   []string          // of orders and transferred tickets, without the site's address
	readers []string          // the Authorization headers of the staff's API keys, also revoked ones
	keys    map[string]string // those of the owners, by organization

	refundLinks []string // of the orders whose refunds are under way
	customers   []string // the Authorization headers of sessions in My tickets
}

func TestFreezeSite(t *testing.T) {
	if *freezeRelease == "" || *freezeBinary == "" {
		t.Skip("needs -freeze-release and -freeze-binary: see docs/internals/compatibility.md")
	}
	release := filepath.Join(releasesDir, *freezeRelease)
	if err := os.Mkdir(release, 0o755); err != nil {
		t.Fatalf("the site of a release is written once, and never again: %v", err)
	}
	t.Cleanup(func() {
		if t.Failed() {
			must(t, os.RemoveAll(release))
		}
	})
	w := &siteWriter{siteClient: siteClient{t: t}, dir: t.TempDir(), owner: newSurfer(t), keys: map[string]string{}}
	writeFile(t, w.dir, servedir.Settings, "payment_methods: [card, ideal]\n")

	// The first half of the business goes into the snapshots of the folder and of the backup.
	w.start("--listen", freeAddresses(t, 1)[0], "--backup-to", "none")
	w.foundOrganizations()
	business := w.doFirstHalf()
	w.process.stop()
	w.takeSnapshots()

	// The second half and the unfinished work are only in their logs.
	w.start()
	await(t, "a backup", patience, func() bool {
		out, _ := w.try("backup", "list", filepath.Join(w.dir, servedir.Backups))
		return strings.Contains(out, "hf-")
	})
	w.doSecondHalf(business)
	w.leaveWorkUnfinished()
	time.Sleep(5 * time.Second) // the backup copies the log every two seconds
	w.process.kill()
	w.pack(filepath.Join(release, killedFile))
	must(t, tarball.Pack(filepath.Join(w.dir, servedir.Backups), filepath.Join(release, backupFile)))

	// The folder of the clean stop has the unfinished work in its snapshots. The provider is down, so the work stays.
	w.takeSnapshots()
	provider := httptest.NewServer(http.HandlerFunc(func(out http.ResponseWriter, _ *http.Request) {
		out.WriteHeader(http.StatusServiceUnavailable)
	}))
	defer provider.Close()
	admin := freeAddresses(t, 1)[0]
	w.start("--backup-to", "none", "--listen-admin", admin, "--sandbox", provider.URL,
		"--payments-key-file", filepath.Join(w.dir, servedir.SandboxKey),
		"--payments-webhook-file", filepath.Join(w.dir, servedir.SandboxWebhook),
		"--publishable-key", strings.TrimSpace(readFile(t, filepath.Join(w.dir, servedir.SandboxPublishable))))
	w.recordUnfinished()
	mustContain(t, metricsOf(t, w.dir, admin), `holdfast_shard_offloaded_events{shard="1"} 3`)
	w.process.stop()
	w.pack(filepath.Join(release, dataFile))

	// Scans change the site, and so do reads that are logged: they reload offloaded events. So the copies are made first.
	w.start()
	w.recordSettled()
	w.recordClub()
	w.recordScans()
	w.process.stop()
	w.writeFacts(filepath.Join(release, siteFactsFile))
	writeChecksums(t, release)
}

func (w *siteWriter) start(flags ...string) {
	arguments := append([]string{"serve", "--data-dir", w.dir, "--drand-relays", ""}, flags...)
	w.process = watchServe(w.t, exec.Command(*freezeBinary, arguments...))
	w.url = w.process.shop
}

// try runs a command of the release's program, and returns its output. The error has its messages.
func (w *siteWriter) try(arguments ...string) (string, error) {
	var messages bytes.Buffer
	command := exec.CommandContext(w.t.Context(), *freezeBinary, arguments...)
	command.Stderr = &messages
	out, err := command.Output()
	if err != nil {
		return string(out), fmt.Errorf("%q: %w\n%s%s", arguments, err, out, &messages)
	}
	return string(out), nil
}

// run runs a command on the site. The line is split at spaces, and the further arguments are not.
func (w *siteWriter) run(line string, more ...string) string {
	w.t.Helper()
	out, err := w.try(append(append(strings.Fields(line), more...), "--data-dir", w.dir, "--timeout", "1m")...)
	must(w.t, err)
	return strings.TrimSpace(out)
}

// takeSnapshots runs the stopped site's node alone, until each shard has a new snapshot. A site of this size would take
// none by itself.
func (w *siteWriter) takeSnapshots() {
	state, err := servedir.Dir(w.dir).State()
	must(w.t, err)
	data := filepath.Join(w.dir, servedir.Node)
	began := time.Now()
	node := exec.CommandContext(w.t.Context(), *freezeBinary, "node", "run", "--data-dir", data, "--name", state.Name,
		"--listen-raft", state.RaftAddress, "--listen-client", state.ClientAddress, "--snapshot-entries", "2",
		"--identity", filepath.Join(w.dir, "identity", "member"))
	node.Stderr = w.t.Output()
	must(w.t, node.Start())
	shards, err := filepath.Glob(filepath.Join(data, "shard-*"))
	must(w.t, err)
	await(w.t, "the node answers", patience, func() bool {
		_, err := w.try("event", "show", "tour-kiel", "--data-dir", w.dir)
		return err == nil
	})
	for _, shard := range shards {
		await(w.t, "a snapshot in "+shard, patience, func() bool {
			info, err := os.Stat(filepath.Join(shard, "snapshots"))
			return err == nil && info.ModTime().After(began)
		})
	}
	time.Sleep(3 * time.Second) // for the snapshot that follows one from the middle of the replay
	must(w.t, node.Process.Signal(os.Interrupt))
	must(w.t, node.Wait())
}

// pack keeps the stopped site's folder, apart from what each start makes again.
func (w *siteWriter) pack(to string) {
	state, err := servedir.Dir(w.dir).State()
	must(w.t, err)
	state.Flags = nil // paths of this machine
	must(w.t, servedir.Dir(w.dir).Save(state))
	if err := os.Remove(filepath.Join(w.dir, servedir.Node, "ballast")); !errors.Is(err, fs.ErrNotExist) {
		must(w.t, err)
	}
	must(w.t, tarball.Pack(w.dir, to))
}

func (w *siteWriter) writeFacts(to string) {
	var packed bytes.Buffer
	packer := gzip.NewWriter(&packed)
	encoder := json.NewEncoder(packer)
	encoder.SetIndent("", " ")
	must(w.t, encoder.Encode(w.facts))
	must(w.t, packer.Close())
	must(w.t, os.WriteFile(to, packed.Bytes(), 0o644))
}

// writeChecksums lists the files of a folder as sha256sum does, for TestFrozenFilesAreUnchanged.
func writeChecksums(t *testing.T, folder string) {
	files, err := os.ReadDir(folder)
	must(t, err)
	var list bytes.Buffer
	for _, file := range files {
		content := readFile(t, filepath.Join(folder, file.Name()))
		fmt.Fprintf(&list, "%x  %s\n", sha256.Sum256([]byte(content)), file.Name())
	}
	must(t, os.WriteFile(filepath.Join(folder, "SHA256SUMS"), list.Bytes(), 0o644))
}
