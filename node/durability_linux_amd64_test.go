package node_test

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/hashicorp/raft"
	raftboltdb "github.com/hashicorp/raft-boltdb/v2"

	"github.com/holdfast-db/holdfast/internal/store/disk"
	"github.com/holdfast-db/holdfast/internal/store/storage"
)

// These tests check that every acknowledged write was synced. Killing a process cannot show that, because unsynced data
// survives in the kernel's page cache. So a node's storage runs in a child process, and a tracer
// (tracer_linux_amd64_test.go) records every fsync and fdatasync. After killing the process, the test builds a copy of
// its folder that has only the synced data: each file as of its last sync, and each folder's list of names as of its
// last sync. Every acknowledged write must be in that copy.
//
// To prove that a missing sync would be noticed, the test also runs with bbolt's NoSync, and with a tracer that ignores
// some syncs.

const (
	durableDir  = "HOLDFAST_TEST_DURABLE_DIR"
	durablePlan = "HOLDFAST_TEST_DURABLE_PLANT"
)

func TestAcknowledgedDataIsOnDisk(t *testing.T) {
	if dir := os.Getenv(durableDir); dir != "" {
		acknowledge(t, dir, os.Getenv(durablePlan))
		return
	}
	for _, c := range []struct {
		name     string
		plant    string
		overlook func(path string, isDir bool) bool // selects syncs that the tracer ignores
		lost     string                             // the data loss that the test must then report, if any
	}{
		{name: "as it is"},
		{name: "bbolt without syncs", plant: "nosync", lost: "store of shard 1"},
		{name: "log in bbolt", plant: "bolt"},
		{name: "segments not synced", overlook: func(path string, _ bool) bool { return strings.HasSuffix(path, ".wal") }, lost: "log"},
		{name: "log not synced", plant: "bolt", overlook: func(path string, _ bool) bool { return strings.HasSuffix(path, "raft.db") }, lost: "store of shard 1"},
		{name: "snapshots not synced", overlook: func(path string, _ bool) bool { return strings.Contains(path, ".snap") }, lost: "snapshot"},
		{name: "archive not synced", overlook: func(path string, _ bool) bool { return strings.HasSuffix(path, ".seg") }, lost: "archive"},
		{name: "identity not synced", overlook: func(path string, _ bool) bool { return strings.Contains(path, "node.json") }, lost: "node.json"},
		{name: "names not synced", overlook: func(_ string, isDir bool) bool { return isDir }, lost: "it is another node"},
	} {
		t.Run(c.name, func(t *testing.T) {
			for _, acks := range crashes(c.lost == "") {
				told, disk := killedAfter(t, acks, c.plant, c.overlook)
				err := checkAckedWrites(t, disk, told)
				switch {
				case c.lost == "" && err != nil:
					t.Errorf("after %d acknowledgements: %v", acks, err)
				case c.lost != "" && (err == nil || !strings.Contains(err.Error(), c.lost)):
					t.Errorf("after %d acknowledgements the missing sync was not noticed as %q: %v", acks, c.lost, err)
				}
			}
		})
	}
}

// crashes returns one number for each run of the test: how many writes the process acknowledges before it is killed.
func crashes(asItIs bool) []int {
	if asItIs {
		return []int{7, 60, 133}
	}
	return []int{60} // late enough for the process to have taken two snapshots
}

// acknowledge is the main function of the child process whose syncs are traced. It performs every kind of write that a
// node does, and prints each write once the storage has acknowledged it.
func acknowledge(t *testing.T, dir, fault string) {
	store := map[bool]disk.LogStore{true: disk.WAL, false: disk.Bolt}[fault == ""]
	disk, err := disk.OpenFolderWith(dir, store)
	must(t, err)
	if fault == "nosync" {
		disk = noSync{disk, dir}
	}
	s, err := storage.Open(storage.Config{
		Disk:          disk,
		Name:          "n1",
		Shards:        1,
		HeadroomBytes: 1 << 16,
		Log:           slog.New(slog.DiscardHandler),
	})
	must(t, err)
	fmt.Println("ack id", s.Identity().ID)
	one := openShard(t, s, 1)
	for i := uint64(1); ; i++ {
		must(t, one.Log.StoreLogs(entries(4*i-3, 4*i)))
		fmt.Println("ack log", 4*i)
		must(t, one.Stable.SetUint64([]byte("CurrentTerm"), i))
		fmt.Println("ack term", i)
		must(t, one.Stable.SetUint64([]byte("LastVoteTerm"), i))
		must(t, one.Stable.Set([]byte("LastVoteCand"), fmt.Append(nil, "peer", i)))
		fmt.Println("ack vote", i)
		fmt.Println("syncs", one.Syncs())
		must(t, one.Archive.Append(i, 1, entry(i, 1).Data))
		if i%8 != 0 {
			continue
		}
		must(t, one.Archive.Sync())
		fmt.Println("ack archive", i)
		sink, err := one.Snapshots.Create(1, i, 1, raft.Configuration{}, 1, nil)
		must(t, err)
		fmt.Fprint(sink, "state")
		must(t, sink.Close())
		fmt.Println("ack snapshot", i)
		must(t, s.UpdateIdentity(func(id *storage.Identity) { id.Cluster = fmt.Sprint("hf-", i) }))
		fmt.Println("ack cluster", fmt.Sprint("hf-", i))
	}
}

// noSync is a deliberately broken Disk that opens its Raft logs with bbolt's NoSync option.
type noSync struct {
	disk.Disk
	dir string
}

func (d noSync) Raft(name string, create bool) (disk.RaftStore, error) {
	// Create the store normally first, so that the file itself is durable. Then reopen it without syncs.
	s, err := d.Disk.Raft(name, create)
	if err != nil {
		return nil, err
	}
	if err := s.Close(); err != nil {
		return nil, err
	}
	db, err := raftboltdb.New(raftboltdb.Options{Path: filepath.Join(d.dir, name, "raft.db"), NoSync: true})
	return noSyncStore{db}, err
}

type noSyncStore struct{ *raftboltdb.BoltStore }

func (noSyncStore) SyncsPerChange() int { return 0 }

// ackedWrites maps each kind of write to the last one that the process acknowledged.
type ackedWrites map[string]string

// killedAfter runs a child process that writes to disk, and kills it after the given number of acknowledged writes. It
// returns the last acknowledged writes, and a folder with only the data that the process had synced.
func killedAfter(t *testing.T, acks int, plant string, overlook func(string, bool) bool) (ackedWrites, string) {
	t.Helper()
	dir := t.TempDir()
	cmd := exec.Command(os.Args[0], "-test.run=^TestAcknowledgedDataIsOnDisk$")
	cmd.Env = append(os.Environ(), durableDir+"="+filepath.Join(dir, "node"), durablePlan+"="+plant)
	out, w, err := os.Pipe()
	must(t, err)
	cmd.Stdout = w
	cmd.Stderr = os.Stderr

	var said ackedWrites
	var fault error
	tr := newTracer(filepath.Join(dir, "node"), overlook)
	var reading sync.WaitGroup
	reading.Go(func() { said, fault = listen(out, acks, tr) })
	err = tr.run(cmd, w)
	reading.Wait()
	if errors.Is(err, os.ErrPermission) {
		t.Skipf("skipped: this host does not allow to trace a child process: %v", err)
	}
	must(t, errors.Join(err, fault))
	after := filepath.Join(dir, "after")
	must(t, tr.restoreDir(tr.root, after))
	return said, after
}

// listen reads the child process's reports of acknowledged writes, and kills the process after the given number of
// them.
func listen(out io.Reader, acks int, tr *tracer) (said ackedWrites, fault error) {
	said = ackedWrites{}
	for lines := bufio.NewScanner(out); lines.Scan() && acks > 0; {
		var kind, value string
		switch {
		case strings.HasPrefix(lines.Text(), "syncs "):
			var counted int
			fmt.Sscan(lines.Text()[len("syncs "):], &counted)
			// The node must not report more syncs than the system-call tracer saw. The tracer may see additional syncs,
			// such as those made while the files were created.
			real := tr.synced("shard-1/raft.db") + tr.synced(
				"shard-1/votes.db") + tr.synced("shard-1/wal/00000000000000000001-0000000000000000.wal")
			if counted > real {
				fault = fmt.Errorf("%d syncs of the log are counted, the kernel has seen %d", counted, real)
			}
			continue
		case strings.HasPrefix(lines.Text(), "ack "):
			fmt.Sscan(lines.Text()[len("ack "):], &kind, &value)
			said[kind] = value
			acks--
		default:
			fault = errors.Join(fault, errors.New(lines.Text()))
		}
	}
	tr.kill()
	io.Copy(io.Discard, out)
	return said, fault
}

// checkAckedWrites opens the crashed folder as a node would, and returns an error if an acknowledged write is missing.
func checkAckedWrites(t *testing.T, dir string, said ackedWrites) error {
	disk, err := disk.OpenFolder(dir)
	must(t, err)
	s, err := storage.Open(storage.Config{
		Disk:          disk,
		Name:          "n1",
		Shards:        1,
		HeadroomBytes: 1 << 16,
		Log:           slog.New(slog.DiscardHandler),
		Fatal:         func(error) {},
	})
	if err != nil {
		return errors.Join(err, disk.Close())
	}
	defer func() { must(t, s.Close()) }()
	if s.Identity().ID != said["id"] {
		return fmt.Errorf("it is another node: %s, not %s", s.Identity().ID, said["id"])
	}
	if want := said["cluster"]; want != "" && s.Identity().Cluster < want && len(s.Identity().Cluster) <= len(want) {
		return fmt.Errorf("node.json: the cluster is %q, not %q", s.Identity().Cluster, want)
	}
	one, err := s.OpenShard(1)
	if err != nil {
		return err
	}
	defer func() { must(t, one.Close()) }()
	number := func(kind string) (n uint64) {
		fmt.Sscan(said[kind], &n)
		return n
	}
	last, err := one.Log.LastIndex()
	must(t, err)
	if last < number("log") {
		return fmt.Errorf("store of shard 1: the log ends at %d, and %d was acknowledged", last, number("log"))
	}
	var e raft.Log
	for i := uint64(1); i <= number("log"); i++ {
		must(t, one.Log.GetLog(i, &e))
	}
	term, err := one.Stable.GetUint64([]byte("CurrentTerm"))
	must(t, err)
	if term < number("term") {
		return fmt.Errorf("store of shard 1: the term is %d, and %d was acknowledged", term, number("term"))
	}
	term, err = one.Stable.GetUint64([]byte("LastVoteTerm"))
	must(t, err)
	candidate, err := one.Stable.Get([]byte("LastVoteCand"))
	must(t, err)
	if term < number("vote") || string(candidate) != fmt.Sprint("peer", term) {
		return fmt.Errorf("store of shard 1: the vote is for %s in term %d, and %d was acknowledged",
			candidate, term, number("vote"))
	}
	if one.Archive.Last() < number("archive") {
		return fmt.Errorf("archive: it ends at %d, and %d was acknowledged", one.Archive.Last(), number("archive"))
	}
	list, err := one.Snapshots.List()
	must(t, err)
	if number("snapshot") > 0 && (len(list) == 0 || list[0].Index < number("snapshot")) {
		return fmt.Errorf("snapshot %d was acknowledged and is not there", number("snapshot"))
	}
	for _, meta := range list {
		if _, body, err := one.Snapshots.Open(meta.ID); err != nil {
			return err
		} else {
			must(t, body.Close())
		}
	}
	return nil
}

// inode identifies a file independently of its name.
type inode struct{ dev, ino uint64 }

// image is what a file or folder contained when it was last synced to disk.
type image struct {
	data  []byte           // file content, without any trailing hole
	size  int64            // file size
	names map[string]inode // folder entries
}

// restoreDir copies a folder as a power failure would leave it, with only the data that was synced.
func (tr *tracer) restoreDir(from inode, to string) error {
	if err := os.Mkdir(to, 0o700); err != nil {
		return err
	}
	folder := tr.images[from]
	for _, name := range slices.Sorted(maps.Keys(folder.names)) {
		child := folder.names[name]
		path := filepath.Join(to, name)
		if tr.isDir[child] {
			if err := tr.restoreDir(child, path); err != nil {
				return err
			}
			continue
		}
		file := tr.images[child]
		if err := errors.Join(os.WriteFile(path, file.data, 0o600), os.Truncate(path, file.size)); err != nil {
			return err
		}
	}
	return nil
}
