package backup_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/client/admin"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/store/backup"
	"github.com/holdfast-db/holdfast/node"
)

// damagedLocation corrupts every file that it stores. It imitates an S3 server that does not understand signed upload
// chunks, and therefore stores the signatures as part of the file.
type damagedLocation struct{ backup.Location }

func (d damagedLocation) Put(ctx context.Context, name string, content io.Reader) error {
	return d.Location.Put(ctx, name, io.MultiReader(strings.NewReader("10;chunk-signature"), content))
}

func TestDamagedUploadIsNoBackup(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	s := start(t, nodeConfig(t, filepath.Join(dir, "node")))
	defer s.stop()
	to, err := backup.Open(filepath.Join(dir, "backups"))
	must(t, err)
	if _, err := backup.Create(t.Context(), s.Client, damagedLocation{to},
		backup.Options{Recipient: newKey(t).Recipient()}); err == nil ||
		!strings.Contains(err.Error(), "its content is different") {
		t.Errorf("a damaged upload: %v, want an error with %q", err, "its content is different")
	}
	if all := list(t, to).Backups; len(all) > 0 {
		t.Errorf("%v", all)
	}
}

func TestBackupOfAnotherFormatIsRefused(t *testing.T) {
	from, err := backup.Open(t.TempDir())
	must(t, err)
	must(t, from.Put(t.Context(), "backups/old/manifest.json", strings.NewReader(`{"format": 1, "name": "old"}`)))
	_, err = list(t, from).Find("old", time.Time{})
	const want = "backups/old/manifest.json has format 1, but this build reads only format"
	if !errors.Is(err, holdfast.Invalid) || !strings.Contains(err.Error(), want) {
		t.Errorf("got %v, want %q", err, want)
	}
}

// syncArchives downloads the shard's archive from every node, which makes each of them write it to disk.
func (s server) syncArchives(t testing.TB, shard holdfast.ShardID) {
	at, err := admin.Of(s.Client).HashState(t.Context(), shard)
	routes, routesErr := admin.Of(s.Client).Routes(t.Context())
	for _, m := range routes.GetMembers() {
		err = errors.Join(err,
			admin.Of(s.Client).BackupShard(t.Context(), m.GetClientAddress(), shard, 0, at.Index, io.Discard))
	}
	must(t, errors.Join(err, routesErr))
}

// A node whose archive is damaged is skipped and reported. If all are damaged, there is no backup.
func TestDamagedArchiveIsNotBackedUp(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	key := newKey(t)
	s := startThree(t, dir)
	s.openSeatingPlan(t, 1)
	s.sell(t, 1, 3)
	s.syncArchives(t, 1)
	flip := func(members ...string) { // a second call repairs the damage
		for _, member := range members {
			file, err := os.OpenFile(filepath.Join(dir, member, "shard-1", "archive", "00000000000000000000.seg"),
				os.O_RDWR, 0)
			b := []byte{0}
			_, readErr := file.ReadAt(b, 100)
			_, writeErr := file.WriteAt([]byte{^b[0]}, 100)
			must(t, errors.Join(err, readErr, writeErr, file.Close()))
		}
	}
	var skipped []string
	create := func(location string) (backup.Location, backup.Manifest, error) {
		to, err := backup.Open(filepath.Join(dir, location))
		must(t, err)
		m, err := backup.Create(t.Context(), s.Client, to, backup.Options{Recipient: key.Recipient(),
			OnMemberSkipped: func(member string, err error) {
				if strings.Contains(err.Error(), "the file is damaged") {
					skipped = append(skipped, member)
				}
			}})
		return to, m, err
	}

	flip("n1", "n2", "n3")
	to, _, err := create("none")
	if all := list(t, to).Backups; err == nil || len(all) > 0 || len(skipped) != 3 {
		t.Fatalf("without a good node: %v; backups %v; skipped %v; want an error, len(all) = 0, len(skipped) = 3",
			err, all, skipped)
	}

	// Repair one node's archive; the next backup must succeed by copying it. The test does not check which damaged
	// nodes are tried first, because a new leader may change that order.
	good := skipped[1]
	flip(good)
	skipped = nil
	to, m, err := create("one")
	if err == nil {
		err = restore(t, to, m, backup.RestoreOptions{Key: key}, nodeConfig(t, filepath.Join(dir, "restored")))
	}
	if err != nil || slices.Contains(skipped, good) {
		t.Errorf("with the good node %s: %v; skipped %v", good, err, skipped)
	}
}

// A damaged manifest is reported. It does not keep other backups from being made or restored, and its files stay.
func TestDamagedManifestHarmsNoOtherBackup(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	key := newKey(t)
	s := start(t, nodeConfig(t, filepath.Join(dir, "node")))
	defer s.stop()
	to, err := backup.Open(filepath.Join(dir, "backups"))
	must(t, err)
	old := []string{
		"backups/20200101T000000Z/manifest.json",
		"backups/20200101T000000Z/shard-0.age",
		"cold/20190101T000000Z/shared.age", // stored by an earlier backup, which is deleted
		"cold/20200101T000000Z/own.age",
	}
	for _, name := range old {
		must(t, to.Put(t.Context(), name, strings.NewReader("")))
	}
	var warning error
	m, err := backup.Create(t.Context(), s.Client, to,
		backup.Options{Recipient: key.Recipient(), KeepCount: 1, OnUnreadable: func(err error) { warning = err }})
	must(t, err)
	if warning == nil || !strings.Contains(warning.Error(), old[0]+" is damaged") {
		t.Errorf("warning: %v", warning)
	}
	if found, err := list(t, to).Find("", time.Time{}); err != nil || found.Name != m.Name {
		t.Errorf("the latest backup: %s, %v, want %q", found.Name, err, m.Name)
	}
	left, err := to.List(t.Context(), "")
	must(t, err)
	for _, name := range old {
		if !slices.Contains(left, name) {
			t.Errorf("%s is deleted, although the damaged backup may need it", name)
		}
	}
}

// Some tools create an empty object for each folder.
func TestFolderObjectsAreNotListed(t *testing.T) {
	objects := []string{"tickets/", "tickets/backups/", "tickets/backups/a/", "tickets/backups/a/file"}
	requests := 0
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		fmt.Fprint(w, "<ListBucketResult>")
		defer fmt.Fprint(w, "</ListBucketResult>")
		requests++
		for _, key := range objects {
			switch rest, ok := strings.CutPrefix(key, r.FormValue("prefix")); {
			case !ok || requests > 20:
			case !strings.Contains(rest, "/"):
				fmt.Fprintf(w, "<Contents><Key>%s</Key></Contents>", key)
			case strings.Index(rest, "/") == len(rest)-1:
				fmt.Fprintf(w, "<CommonPrefixes><Prefix>%s</Prefix></CommonPrefixes>", key)
			}
		}
	}))
	defer server.Close()
	from, err := backup.Open(
		"s3://bucket/tickets?insecure=true&region=here&endpoint=" + server.Listener.Addr().String())
	must(t, err)
	for _, prefix := range []string{"", "backups/"} {
		names, err := from.List(t.Context(), prefix)
		if !slices.Equal(names, []string{"backups/a/file"}) ||
			requests > 5 {
			t.Errorf("%q: %q after %d requests, %v; want names = %q, requests <= 5",
				prefix, names, requests, err, []string{"backups/a/file"})
		}
	}
}

// A restore that is refused leaves the folder as it was. One that succeeds needs neither the node's address nor its
// certificate.
func TestRestoreChecksItsInputFirst(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	key := newKey(t)
	s := start(t, nodeConfig(t, filepath.Join(dir, "node")))
	to, err := backup.Open(filepath.Join(dir, "backups"))
	must(t, err)
	m, err := backup.Create(t.Context(), s.Client, to, backup.Options{Recipient: key.Recipient()})
	must(t, err)
	s.stop()
	if _, err := list(t, to).Find(m.Name, m.Time.Add(time.Hour)); !errors.Is(err, holdfast.Invalid) {
		t.Errorf("a moment after the backup: %v, want %v", err, holdfast.Invalid)
	}
	cfg := node.Config{Name: "n1", Dir: filepath.Join(dir, "node"), RaftAddress: "192.0.2.1:7300"}
	if err := restore(t, to, m, backup.RestoreOptions{Key: key}, cfg); !errors.Is(err, holdfast.Invalid) {
		t.Errorf("into a node's folder: %v, want %v", err, holdfast.Invalid)
	}
	_, err = os.Stat(filepath.Join(cfg.Dir, "node.json"))
	must(t, err)
	cfg.Dir = filepath.Join(dir, "new")
	if err := restore(t, to, m, backup.RestoreOptions{Key: newKey(t)}, cfg); !errors.Is(err, holdfast.Invalid) {
		t.Errorf("with the wrong key: %v, want %v", err, holdfast.Invalid)
	}
	lastYear := backup.RestoreOptions{Key: key, At: m.Time.AddDate(-1, 0, 0)}
	if err := restore(t, to, m, lastYear, cfg); !errors.Is(err, holdfast.NotFound) {
		t.Fatalf("to a moment before the cluster began: %v, want %v", err, holdfast.NotFound)
	}
	must(t, restore(t, to, m, backup.RestoreOptions{Key: key}, cfg))
}
