package backup_test

import (
	"context"
	"errors"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast"
	"github.com/holdfast-db/holdfast/backup"
)

// damagedLocation corrupts every file that it stores. It imitates an S3 server that does not understand signed upload
// chunks, and therefore stores the signatures as part of the file.
type damagedLocation struct{ backup.Location }

func (d damagedLocation) Put(ctx context.Context, name string, content io.Reader) error {
	return d.Location.Put(ctx, name, io.MultiReader(strings.NewReader("10;chunk-signature"), content))
}

func TestDamagedUploadIsNoBackup(t *testing.T) {
	dir := t.TempDir()
	s := start(t, nodeConfig(t, filepath.Join(dir, "node")))
	defer s.stop()
	to, err := backup.Open(filepath.Join(dir, "backups"))
	if err != nil {
		t.Fatal(err)
	}
	if _, err := backup.Create(t.Context(), s.Client, damagedLocation{to}, backup.Options{Recipient: newKey(t).Recipient()}); err == nil || !strings.Contains(err.Error(), "its content is different") {
		t.Errorf("a damaged upload: %v", err)
	}
	if all, err := backup.List(t.Context(), to); err != nil || len(all) > 0 {
		t.Errorf("%v, %v", all, err)
	}
}

// syncArchives makes every member write its archive of the shard, by downloading it.
func (s server) syncArchives(t testing.TB, shard holdfast.ShardID) {
	at, err := s.HashState(t.Context(), shard)
	routes, routesErr := s.Routes(t.Context())
	for _, m := range routes.GetMembers() {
		err = errors.Join(err, s.BackupShard(t.Context(), m.GetClientAddress(), shard, 0, at.Index, io.Discard))
	}
	if err := errors.Join(err, routesErr); err != nil {
		t.Fatal(err)
	}
}

// A member whose archive is damaged is skipped and reported. If all are damaged, there is no backup.
func TestDamagedArchiveIsNotBackedUp(t *testing.T) {
	dir, key := t.TempDir(), newKey(t)
	s := startThree(t, dir)
	event, err := s.ApplyEvent(t.Context(), hall)
	if err == nil {
		err = s.OpenSale(t.Context(), event.EventRef)
	}
	if err != nil {
		t.Fatal(err)
	}
	s.sell(t, 1, 3)
	s.syncArchives(t, event.Shard)
	damage := func(member string) {
		path := filepath.Join(dir, member, "shard-1", "archive", "00000000000000000000.seg")
		file, err := os.OpenFile(path, os.O_WRONLY, 0)
		if err == nil {
			_, err = file.WriteAt([]byte("damaged"), 100)
		}
		if err := errors.Join(err, file.Close()); err != nil {
			t.Fatal(err)
		}
	}
	var skipped []string
	create := func(location string) (backup.Location, backup.Manifest, error) {
		to, err := backup.Open(filepath.Join(dir, location))
		if err != nil {
			t.Fatal(err)
		}
		m, err := backup.Create(t.Context(), s.Client, to, backup.Options{Recipient: key.Recipient(),
			Skipped: func(member string, err error) {
				if strings.Contains(err.Error(), "the file is damaged") {
					skipped = append(skipped, member)
				}
			}})
		return to, m, err
	}

	damage("n1")
	damage("n2")
	to, m, err := create("first")
	if err == nil {
		err = backup.Restore(t.Context(), to, m, time.Time{}, key, nil, nodeConfig(t, filepath.Join(dir, "restored")))
	}
	if err != nil || slices.Contains(skipped, "n3") {
		t.Fatalf("with one good member: %v; skipped %v", err, skipped)
	}

	damage("n3")
	skipped = nil
	to, _, err = create("second")
	if all, _ := backup.List(t.Context(), to); err == nil || len(all) > 0 || len(skipped) != 3 {
		t.Errorf("without a good member: %v; backups %v; skipped %v", err, all, skipped)
	}
}
