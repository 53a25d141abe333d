package node_test

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"io/fs"
	"log/slog"
	"maps"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/store/archive"
	"github.com/holdfast-db/holdfast/internal/store/disk"
	"github.com/holdfast-db/holdfast/internal/store/personkeys"
	"github.com/holdfast-db/holdfast/internal/store/storage"
	"github.com/holdfast-db/holdfast/internal/testkit/crashfs"
	"github.com/holdfast-db/holdfast/internal/testkit/soak"
)

// The tests in this file simulate power failures while a node writes to disk. A random seed decides whether unsynced
// data survives fully, partly or not at all (durability_linux_amd64_test.go always drops it). The tests also kill the
// process without cutting the power, so that the next process finds files that are visible but not yet durable.

// For a long run, use: go test ./node -run PowerCut -power-cuts 1000 -timeout 1h
var (
	powerCuts  = flag.Int("power-cuts", soak.Pick(6, 100), "number of power failures under a node's stores")
	powerFirst = flag.Uint64("power-seed", soak.Seed()+1,
		"seed for the moments of the power failures and for the data that survives")
)

const (
	// powerRole is the environment variable that tells a child process what to do. With "serve", it runs the simulated
	// file system. Any other value is a folder in which it opens a node's stores and writes to them.
	powerRole      = "HOLDFAST_TEST_POWER"
	powerSeed      = "HOLDFAST_TEST_POWER_SEED"
	powerConfirmed = "HOLDFAST_TEST_POWER_TOLD"
)

func TestPowerCuts(t *testing.T) {
	switch role := os.Getenv(powerRole); role {
	case "":
	case "serve":
		must(t, crashfs.Serve(os.Stdin, os.Stdout))
		os.Exit(0)
	default:
		workUnderPowerCuts(t, role)
	}
	if err := underPowerCuts(t, "", *powerCuts, *powerFirst); err != nil {
		t.Error(err)
	}
}

// This checks the power-cut test itself: if the file system ignores the syncs of one kind of file, the test must find a
// lost write.
func TestPowerCutsDetectMissingSync(t *testing.T) {
	if testing.Short() {
		t.Skip("it starts many processes")
	}
	for _, c := range []struct{ name, forget string }{
		{"log and votes", `\.db$`},
		{"segments of the log", `\.wal$`},
		{"snapshots", `\.snap`},
		{"archive", `\.seg$`},
		{"identity", `node\.json`},
		{"keyring", `persons/keys`},
		{"who was forgotten", `persons/forgotten`},
		{"names", `/$`},
	} {
		t.Run(c.name, func(t *testing.T) {
			if c.name != "archive" {
				soak.Only(t)
			}
			// The disk ignores some syncs. Allow up to 100 power cuts to reveal that; one is usually enough.
			err := underPowerCuts(t, c.forget, 100, 2)
			if err == nil {
				t.Error("the fault was not noticed in a hundred power failures")
			}
			t.Log(err)
		})
	}
}

// A node can be started again after a power failure at any moment of its first start.
func TestFirstStartSurvivesPowerCut(t *testing.T) {
	if testing.Short() {
		t.Skip("it starts many processes")
	}
	d := powerDisk(t, "")
	// Cut the power at the nth disk operation. Unless the -power-cuts flag is high, skip some values of n.
	every := max(1, 24/(*powerCuts))
	for nth := 1; nth <= 60; nth += every {
		r := rand.New(rand.NewPCG(*powerFirst, uint64(nth)))
		told := confirmedWrites{}
		id := ""
		dir := filepath.Join(d.Path(), fmt.Sprint("node", nth))
		_, err := workUntil(t, d, dir, nth, r, told, &id, true)
		if err == nil {
			err = findLostWrite(t, dir, told, &id)
		}
		if err == nil {
			_, err = workUntil(t, d, dir, 100, r, told, &id, false)
		}
		if err != nil || id == "" {
			t.Errorf("cut at change %d: it is %q now: %v", nth, id, err)
		}
	}
}

// A killed process leaves files that are visible but not durable. The next process must sync them before it relies on
// them: for example, a log that continues after a snapshot is useless if that snapshot is lost.
func TestDataFoundAtStartIsDurable(t *testing.T) {
	model := filepath.Join(t.TempDir(), "node")
	d := powerDisk(t, "")
	p, err := openPowerStores(model)
	must(t, err)
	told := confirmedWrites{}
	id := p.storage.Identity().ID
	ack := func(kind string, n uint64, err error) {
		must(t, err)
		told[kind] = n
	}
	r := rand.New(rand.NewPCG(3, 9))
	for range 40 {
		p.doSomething(t, r, told, ack)
	}
	must(t, p.close())
	for seed := range uint64(10) {
		dir := filepath.Join(d.Path(), fmt.Sprint("node", seed))
		must(t, copyUnsynced(dir, model))
		p, err := openPowerStores(dir)
		must(t, err)
		now := maps.Clone(told)
		// In half of the runs, write one more archive record before the power cut.
		if seed%2 == 0 {
			last := p.one.Archive.Last() + 1
			must(t, p.one.Archive.Append(last, 1, entry(last, 1).Data))
			must(t, p.one.Archive.Sync())
			now["archive"] = last
		}
		must(t, d.Freeze())
		_, err = d.Cut(seed)
		must(t, errors.Join(err, d.Resume()))
		_ = p.close() // may fail, because the power cut invalidated the open files
		if err := findLostWrite(t, dir, now, &id); err != nil {
			t.Errorf("seed %d: %v", seed, err)
		}
	}
}

// copyUnsynced copies a node's folder but leaves most of it unsynced, as a killed process would. It syncs only the
// files that a node would already have synced, such as finished snapshots and archive segments.
func copyUnsynced(to, from string) error {
	return filepath.WalkDir(from, func(path string, e fs.DirEntry, err error) error {
		name := ""
		rel := err
		if name, rel = filepath.Rel(from, path); err != nil || rel != nil {
			return errors.Join(err, rel)
		}
		if e.IsDir() {
			return os.Mkdir(filepath.Join(to, name), 0o700)
		}
		data, err := os.ReadFile(path)
		if err != nil {
			return err
		}
		f, err := os.Create(filepath.Join(to, name))
		if err != nil {
			return err
		}
		_, err = f.Write(data)
		segments, _ := filepath.Glob(filepath.Join(filepath.Dir(path), "*.seg"))
		inWriting := len(segments) > 0 && path == segments[len(segments)-1]
		ext := filepath.Ext(name)
		if err == nil &&
			(ext == ".snap" || ext == ".base" || ext == ".json" || ext == ".seg" && !inWriting) {
			err = f.Sync()
		}
		return errors.Join(err, f.Close())
	})
}

// powerDisk returns a file system whose power can be cut, or skips the test.
func powerDisk(t *testing.T, loseSyncs string) *crashfs.Disk {
	t.Helper()
	d, err := crashfs.Start(crashfs.Config{
		Dir:       t.TempDir(),
		Command:   []string{os.Args[0], "-test.run=^TestPowerCuts$"},
		Env:       []string{powerRole + "=serve"},
		LoseSyncs: loseSyncs,
	})
	if errors.Is(err, crashfs.ErrUnsupported) {
		t.Skipf("skipped: %v", err)
	}
	must(t, err)
	t.Cleanup(func() { must(t, d.Close()) })
	return d
}

// confirmedWrites maps each kind of write to the last value that the process reported as stored.
type confirmedWrites map[string]uint64

func (p confirmedWrites) String() (text string) {
	for kind, n := range p {
		text += fmt.Sprintf("%s %d ", kind, n)
	}
	return text
}

// underPowerCuts runs a process that performs every kind of disk operation that a node does. At random points, it kills
// the process or cuts the power. It returns an error for the first confirmed write that was lost.
func underPowerCuts(t *testing.T, loseSyncs string, cuts int, seed uint64) error {
	t.Helper()
	d := powerDisk(t, loseSyncs)
	r := rand.New(rand.NewPCG(seed, 7))
	var counts crashfs.Counts
	told := confirmedWrites{}
	id := ""
	kills := 0
	dir := ""
	for i := range cuts {
		if i%12 == 0 { // use a fresh disk, so that power failures also hit the initial setup
			told = confirmedWrites{}
			id = ""
			dir = filepath.Join(d.Path(), fmt.Sprint("node", i))
		}
		for range r.IntN(3) {
			kills++
			if _, err := workUntil(t, d, dir, 1+r.IntN(1+r.IntN(300)), r, told, &id, false); err != nil {
				return fmt.Errorf("cut %d, before it: %w", i+1, err)
			}
		}
		var err error
		counts, err = workUntil(t, d, dir, 1+r.IntN(1+r.IntN(300)), r, told, &id, true)
		if err == nil {
			err = findLostWrite(t, dir, told, &id)
		}
		if err != nil {
			return fmt.Errorf("cut %d: %w", i+1, err)
		}
	}
	t.Logf("%d cuts, %d kills besides: %+v; %v", cuts, kills, counts, told)
	return nil
}

// workUntil starts a worker process and kills it at its nth disk operation. If cut is true, it also cuts the power.
func workUntil(
	t *testing.T, d *crashfs.Disk, dir string, nth int, r *rand.Rand, told confirmedWrites, id *string, cut bool,
) (counts crashfs.Counts, err error) {
	t.Helper()
	frozen := make(chan error, 1)
	go func() { frozen <- d.FreezeAt(nth, 15*time.Second) }()
	cmd := exec.Command(os.Args[0], "-test.run=^TestPowerCuts$")
	cmd.Env = append(os.Environ(), powerRole+"="+dir, fmt.Sprintf("%s=%d", powerSeed, r.Uint64()),
		powerConfirmed+"="+told.String())
	out, w, err := os.Pipe()
	must(t, err)
	cmd.Stdout = w
	cmd.Stderr = w
	must(t, errors.Join(cmd.Start(), w.Close()))
	var fault error
	heard := make(chan struct{})
	go func() {
		defer close(heard)
		fault = readConfirmations(out, told, id)
	}()
	must(t, <-frozen)
	must(t, cmd.Process.Kill())
	if cut {
		counts, err = d.Cut(r.Uint64())
		must(t, err)
	} else {
		must(t, d.FailOperations())
	}
	<-heard
	_ = cmd.Wait() // an error is expected, because the process was killed
	must(t, errors.Join(d.Resume(), out.Close()))
	return counts, fault
}

// readConfirmations parses the worker process's output until it ends, and records the node id and each confirmed write.
func readConfirmations(out io.Reader, told confirmedWrites, id *string) (fault error) {
	for lines := bufio.NewScanner(out); lines.Scan(); {
		var kind, name string
		var n uint64
		switch {
		case strings.HasPrefix(lines.Text(), "id "):
			fmt.Sscanf(lines.Text(), "id %s", &name)
			if *id != "" && *id != name {
				fault = errors.Join(fault, fmt.Errorf("it was %s, and says that it is %s", *id, name))
			}
			*id = name
		case strings.HasPrefix(lines.Text(), "ack "):
			fmt.Sscanf(lines.Text(), "ack %s %d", &kind, &n)
			told[kind] = n
		default:
			fault = errors.Join(fault, errors.New(lines.Text()))
		}
	}
	return fault
}

// powerStores holds every store that a node keeps on disk, for the power-cut tests.
type powerStores struct {
	storage *storage.Store
	one     *storage.Shard
	persons *personkeys.Store
	running sync.WaitGroup // the goroutine of the key store
	cancel  context.CancelFunc
}

// powerLogStore is the storage engine for the Raft log. About one worker process in three uses disk.Bolt instead, so
// that power failures also interrupt conversions between the two engines.
var powerLogStore = disk.WAL

func openPowerStores(dir string) (p *powerStores, err error) {
	disk, err := disk.OpenFolderWith(dir, powerLogStore)
	if err != nil {
		return nil, err
	}
	p = &powerStores{}
	p.storage, err = storage.Open(
		storage.Config{Disk: disk, Name: "n1", Shards: 1, HeadroomBytes: 1 << 16, Log: slog.New(slog.DiscardHandler),
			Archive: archive.Limits{SegmentBytes: 2000, TotalBytes: 40_000}, Fatal: func(error) {}},
	)
	if err != nil {
		return nil, errors.Join(err, disk.Close())
	}
	if p.one, err = p.storage.OpenShard(1); err == nil {
		p.persons, err = personkeys.Open(
			personkeys.Config{Disk: disk, FailStop: p.storage.FailStop(), IsDiskLow: p.storage.DiskLow,
				Log: slog.New(slog.DiscardHandler)},
		)
		if err == nil {
			var ctx context.Context
			ctx, p.cancel = context.WithCancel(context.Background())
			p.running.Go(func() { p.persons.Run(ctx) })
			return p, nil
		}
		err = errors.Join(err, p.one.Close())
	}
	return nil, errors.Join(err, p.storage.Close())
}

func (p *powerStores) close() error {
	p.cancel()
	p.running.Wait()
	return errors.Join(p.persons.Close(), p.one.Close(), p.storage.Close())
}

// reached returns the highest index covered by either the log or a snapshot, and the index of the newest snapshot.
func (p *powerStores) reached() (last, snapshot uint64, err error) {
	list, err := p.one.Snapshots.List()
	if err != nil {
		return 0, 0, err
	}
	if len(list) > 0 {
		snapshot = list[0].Index
	}
	last, err = p.one.Log.LastIndex()
	return max(last, snapshot), snapshot, err
}

// workUnderPowerCuts is the body of the worker process. It opens the existing data in dir, writes more, and prints a
// confirmation after each durable write.
func workUnderPowerCuts(t *testing.T, dir string) {
	var seed uint64
	fmt.Sscan(os.Getenv(powerSeed), &seed)
	if seed%3 == 0 {
		powerLogStore = disk.Bolt
	}
	r := rand.New(rand.NewPCG(seed, 8))
	told := confirmedWrites{}
	for fields := strings.Fields(os.Getenv(powerConfirmed)); len(fields) > 0; fields = fields[2:] {
		var n uint64
		fmt.Sscan(fields[1], &n)
		told[fields[0]] = n
	}
	p, err := openPowerStores(dir)
	must(t, err)
	fmt.Println("id", p.storage.Identity().ID)
	ack := func(kind string, n uint64, err error) {
		must(t, err)
		told[kind] = n
		fmt.Println("ack", kind, n)
	}
	for {
		p.doSomething(t, r, told, ack)
	}
}

// doSomething performs one random write of the kind that a node makes, and reports it to ack.
func (p *powerStores) doSomething(t *testing.T, r *rand.Rand, told confirmedWrites, ack func(string, uint64, error)) {
	switch r.IntN(9) {
	case 0, 1, 2:
		last, _, err := p.reached()
		must(t, err)
		next := last + 1 + r.Uint64N(6)
		ack("log", next, p.one.Log.StoreLogs(entries(last+1, next)))
	case 3:
		term, err := p.one.Stable.GetUint64([]byte("CurrentTerm"))
		if !storage.IsNotFound(err) {
			must(t, err)
		}
		ack("term", term+1, p.one.Stable.SetUint64([]byte("CurrentTerm"), term+1))
		must(t, p.one.Stable.SetUint64([]byte("LastVoteTerm"), term+1))
		ack("vote", term+1, p.one.Stable.Set([]byte("LastVoteCand"), fmt.Append(nil, "peer", term+1)))
	case 4, 5:
		last := p.one.Archive.Last()
		for range 1 + r.IntN(40) {
			last++
			must(t, p.one.Archive.Append(last, 1, entry(last, 1).Data))
		}
		ack("archive", last, p.one.Archive.Sync())
		if p.one.Archive.NeedsCheckpoint() {
			must(t, p.one.Archive.WriteCheckpoint(last, bytes.NewBufferString("base")))
		}
	case 6:
		powerSnapshot(t, p, r, ack)
	case 7:
		n := told["cluster"] + 1
		ack("cluster", n,
			p.storage.UpdateIdentity(func(id *storage.Identity) { id.Cluster = fmt.Sprintf("hf-%09d", n) }))
	default:
		var keys []holdfast.PersonKey
		first := told["key"] + 1
		for range 1 + r.IntN(20) {
			keys = append(keys, personKey(int(first)+len(keys)))
		}
		ack("key", first+uint64(len(keys))-1, p.persons.Merge(context.Background(), keys, nil))
		gone := told["forgotten"] + 1
		if r.IntN(2) == 0 {
			ack("forgotten", gone,
				p.persons.Merge(context.Background(), nil, []holdfast.HoldID{personKey(int(gone)).Hold}))
		}
	}
}

// powerSnapshot randomly simulates one of two cases: the node takes its own snapshot and truncates its log, or it
// receives a snapshot from the leader that is ahead of its log.
func powerSnapshot(t *testing.T, p *powerStores, r *rand.Rand, ack func(string, uint64, error)) {
	at, _, err := p.reached()
	must(t, err)
	given := r.IntN(2) == 0
	if given || at == 0 {
		at += 1 + r.Uint64N(20)
	}
	sink, err := p.one.Snapshots.Create(1, at, 1, raft.Configuration{}, 1, nil)
	must(t, err)
	_, err = sink.Write(powerState(at))
	must(t, err)
	ack("snapshot", at, sink.Close())
	first, err := p.one.Log.FirstIndex()
	must(t, err)
	last, err := p.one.Log.LastIndex()
	must(t, err)
	if first > 0 && first <= last {
		must(t, p.one.Log.DeleteRange(first, min(last, at)))
	}
}

// powerState returns the bytes that the test writes as the snapshot for a given log index.
func powerState(at uint64) []byte {
	return bytes.Repeat(fmt.Append(nil, "state at ", at, "\n"), 1+int(at)%3000)
}

// findLostWrite opens the folder after a power failure as a node would, and returns an error if a confirmed write is
// missing.
func findLostWrite(t *testing.T, dir string, told confirmedWrites, id *string) error {
	t.Helper()
	if *id == "" {
		return nil // the process died before it confirmed any write, so nothing can be lost
	}
	if _, err := os.Stat(dir); err != nil {
		return fmt.Errorf("%s is gone: %w", *id, err)
	}
	p, err := openPowerStores(dir)
	if err != nil {
		return err
	}
	err = errors.Join(p.check(told, *id), p.checkPersons(dir, told), checkPowerArchive(dir, told["archive"]))
	return errors.Join(err, p.close())
}

func (p *powerStores) check(told confirmedWrites, id string) error {
	got := p.storage.Identity()
	if got.ID != id {
		return fmt.Errorf("it was %s, and is %s", id, got.ID)
	}
	if want := fmt.Sprintf("hf-%09d", told["cluster"]); told["cluster"] > 0 && got.Cluster < want {
		return fmt.Errorf("node.json: the cluster is %q, and %q was confirmed", got.Cluster, want)
	}
	last, snapshot, err := p.reached()
	switch {
	case err != nil:
		return err
	case snapshot < told["snapshot"]:
		return fmt.Errorf("the newest snapshot is %d, and %d was confirmed", snapshot, told["snapshot"])
	case last < told["log"]:
		return fmt.Errorf("store of shard 1: the log ends at %d, and %d was confirmed", last, told["log"])
	}
	var e raft.Log
	for i := snapshot + 1; i <= last; i++ {
		if err := p.one.Log.GetLog(i, &e); err != nil {
			return fmt.Errorf("store of shard 1: entry %d, after the snapshot of %d: %w", i, snapshot, err)
		}
	}
	if err := p.checkSnapshots(); err != nil {
		return err
	}
	term, err := p.one.Stable.GetUint64([]byte("CurrentTerm"))
	if err != nil && !storage.IsNotFound(err) || term < told["term"] {
		return fmt.Errorf("store of shard 1: the term is %d, and %d was confirmed: %w", term, told["term"], err)
	}
	term, err = p.one.Stable.GetUint64([]byte("LastVoteTerm"))
	if told["vote"] == 0 && storage.IsNotFound(err) {
		return nil
	}
	candidate, also := p.one.Stable.Get([]byte("LastVoteCand"))
	if err := errors.Join(err, also); err != nil || term < told["vote"] ||
		string(candidate) != fmt.Sprint("peer", term) {
		return fmt.Errorf("store of shard 1: the vote is for %s in term %d, and %d was confirmed: %w",
			candidate, term, told["vote"], err)
	}
	return nil
}

func (p *powerStores) checkSnapshots() error {
	list, err := p.one.Snapshots.List()
	for _, meta := range list {
		_, body, opened := p.one.Snapshots.Open(meta.ID)
		if opened != nil {
			return fmt.Errorf("snapshot: %w", opened)
		}
		state, read := io.ReadAll(body)
		err = errors.Join(err, read, body.Close())
		if !bytes.HasPrefix(state, powerState(meta.Index)) {
			return fmt.Errorf("the snapshot of %d is not what was written", meta.Index)
		}
	}
	return err
}

// checkPowerArchive reads the whole archive, and checks that it has no gaps except where old segments were deleted.
func checkPowerArchive(dir string, confirmed uint64) error {
	first := uint64(0)
	last := uint64(0)
	gaps, err := archive.Read(filepath.Join(dir, "shard-1", "archive"), 0, func(e archive.Record) error {
		if first == 0 {
			first = e.Index
		}
		if want := entry(e.Index, 1).Data; last != 0 && e.Index != last+1 || !bytes.Equal(e.Entry, want) {
			return fmt.Errorf("archive: entry %d after %d is not what was archived", e.Index, last)
		}
		last = e.Index
		return nil
	})
	for _, gap := range gaps {
		if gap.From+1 != first {
			err = errors.Join(err, fmt.Errorf("archive: there is nothing between %d and %d", gap.After, gap.From))
		}
	}
	if confirmed == 0 && errors.Is(err, holdfast.NotFound) {
		return nil
	}
	if err == nil && last < confirmed {
		return fmt.Errorf("archive: it ends at %d, and %d was confirmed", last, confirmed)
	}
	return err
}

// checkPersons checks that every confirmed personal data key is still stored, and that no file contains an erased key.
func (p *powerStores) checkPersons(dir string, told confirmedWrites) error {
	all := ""
	paths, err := filepath.Glob(filepath.Join(dir, "persons", "keys-*"))
	if err != nil {
		return err
	}
	for _, path := range paths {
		data, err := os.ReadFile(path)
		if err != nil {
			return err
		}
		all += string(data)
	}
	for n := uint64(1); n <= told["key"]; n++ {
		k := personKey(int(n))
		_, err := p.persons.Get(k.Hold, k.Salt)
		erased := errors.Is(err, holdfast.ErrErased)
		switch there := strings.Contains(all, string(k.Wrapped[:])); {
		case n <= told["forgotten"] && (there || !erased):
			return fmt.Errorf("erased key %d is still in a file: %t", n, there)
		case n > told["forgotten"] && !there && !erased:
			return fmt.Errorf("key %d is lost, and %d was confirmed", n, told["key"])
		}
	}
	return nil
}
