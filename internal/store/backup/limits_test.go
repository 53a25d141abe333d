package backup_test

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/client/admin"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/office/eventplan"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/store/backup"
	"github.com/holdfast-db/holdfast/internal/testkit/testcluster"
	"github.com/holdfast-db/holdfast/node"
)

// hookedLocation is a folder that calls before ahead of each operation. An error fails the operation.
type hookedLocation struct {
	backup.Location
	dir    string
	before func(operation, name string) error
}

func newHookedLocation(t *testing.T) *hookedLocation {
	dir := t.TempDir()
	folder, err := backup.Open(dir)
	must(t, err)
	return &hookedLocation{folder, dir, func(string, string) error { return nil }}
}

func (l *hookedLocation) Put(ctx context.Context, name string, content io.Reader) error {
	if err := l.before("put", name); err != nil {
		return err
	}
	return l.Location.Put(ctx, name, content)
}

func (l *hookedLocation) Get(ctx context.Context, name string, offset int64) (io.ReadCloser, error) {
	if err := l.before("get", name); err != nil {
		return nil, err
	}
	return l.Location.Get(ctx, name, offset)
}

func (l *hookedLocation) List(ctx context.Context, prefix string) ([]string, error) {
	if err := l.before("list", prefix); err != nil {
		return nil, err
	}
	return l.Location.List(ctx, prefix)
}

// inVirtualTime runs a test with one node that has two shards for events.
func inVirtualTime(t *testing.T, test func(*testing.T, *client.Client, *hookedLocation)) {
	testcluster.InBubble(t, func(t *testing.T) {
		l := testcluster.NewLauncher(testcluster.LauncherConfig{Members: 1, Node: node.Config{Shards: 2}})
		must(t, l.StartAll())
		defer l.StopAll()
		c, err := client.New(l.Endpoints(), client.WithDialOptions(l.DialOption("backup", time.Second)))
		must(t, err)
		defer c.Close()
		time.Sleep(3 * time.Second) // the elections
		_, err = eventplan.Put(t.Context(), c, hall)
		must(t, err)
		test(t, c, newHookedLocation(t))
	})
}

func TestCopiesDuringMigrationsAreLimited(t *testing.T) {
	inVirtualTime(t, func(t *testing.T, c *client.Client, to *hookedLocation) {
		shard := holdfast.ShardID(1)
		create := func(migrations int) error {
			firstFile := ""
			to.before = func(operation, name string) error {
				if operation != "put" {
					return nil
				}
				firstFile = cmp.Or(firstFile, name)
				if name != firstFile || migrations == 0 {
					return nil
				}
				migrations--
				shard = 3 - shard
				_, err := admin.Of(c).MigrateEvent(t.Context(), client.Named("hall"), shard)
				return err
			}
			_, err := backup.Create(t.Context(), c, to, backup.Options{Recipient: newKey(t).Recipient()})
			return err
		}
		must(t, create(backup.CopyTriesMax-1))
		if err := create(backup.CopyTriesMax); !errors.Is(err, holdfast.Unavailable) {
			t.Errorf("with a migration during each copy: %v, want %v", err, holdfast.Unavailable)
		}
		if n := len(list(t, to).Backups); n != 1 {
			t.Errorf("%d backups, want only the first", n)
		}
	})
}

func TestTriesOfADownloadAreLimited(t *testing.T) {
	inVirtualTime(t, func(t *testing.T, c *client.Client, to *hookedLocation) {
		key := newKey(t)
		m, err := backup.Create(t.Context(), c, to, backup.Options{Recipient: key.Recipient()})
		must(t, err)
		verify := func(failures int) error {
			to.before = func(operation, name string) error {
				if operation != "get" || strings.HasSuffix(name, ".json") || failures == 0 {
					return nil
				}
				failures--
				return errors.New("the store is down")
			}
			_, err := backup.Verify(t.Context(), to, m, key)
			return err
		}
		must(t, verify(backup.DownloadTriesMax-1))
		if err := verify(backup.DownloadTriesMax); !errors.Is(err, holdfast.Unavailable) {
			t.Errorf("after each try has failed: %v, want %v", err, holdfast.Unavailable)
		}
	})
}

func TestManifestIsLimited(t *testing.T) {
	inVirtualTime(t, func(t *testing.T, c *client.Client, to *hookedLocation) {
		m, err := backup.Create(t.Context(), c, to, backup.Options{Recipient: newKey(t).Recipient()})
		must(t, err)
		text, err := json.Marshal(m)
		must(t, err)
		for excess := range 2 {
			padded := strings.Repeat(" ", backup.ManifestBytesMax+excess-len(text)) + string(text)
			must(t, to.Put(t.Context(), backup.ManifestPath(m.Name), strings.NewReader(padded)))
			got, err := backup.List(t.Context(), to)
			must(t, err)
			if len(got.Backups) != 1-excess || len(got.Unreadable) != excess {
				t.Errorf("%d bytes too many: %d backups; unreadable: %v", excess, len(got.Backups), got.Unreadable)
			}
		}
	})
}

func TestPauseAfterFailedBackupsIsLimited(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var pauses []float64
		last := time.Now()
		to := newHookedLocation(t)
		to.before = func(string, string) error {
			pauses = append(pauses, time.Since(last).Seconds())
			last = time.Now()
			return errors.New("the store is down")
		}
		ctx, cancel := context.WithTimeout(t.Context(), 4*time.Minute)
		defer cancel()
		backup.Run(ctx, backup.Config{Location: to, Options: backup.Options{Recipient: newKey(t).Recipient()}})
		if want := []float64{0, 1, 2, 4, 8, 16, 32, 60, 60}; !slices.Equal(pauses, want) {
			t.Errorf("pauses of %v seconds, want %v", pauses, want)
		}
	})
}

func TestLogBeyondTheLimitOfAFileIsCopiedAtOnce(t *testing.T) {
	inVirtualTime(t, func(t *testing.T, c *client.Client, to *hookedLocation) {
		const copyEvery = 20 * time.Second
		const entryBytes = holdfast.PersonBytesMax
		const entries = backup.CopyBytesMax/entryBytes + 2
		options := backup.Options{Recipient: newKey(t).Recipient()}
		ctx, cancel := context.WithCancel(t.Context())
		var running sync.WaitGroup
		defer running.Wait()
		defer cancel()
		running.Go(func() {
			backup.Run(ctx, backup.Config{Client: c, Location: to, Options: options, CopyEvery: copyEvery})
		})
		time.Sleep(time.Second)
		for range entries { // a refused command is in the log too
			put := &command.PutPerson{Hold: holdfast.HoldID{1}, Ciphertext: make([]byte, entryBytes)}
			if err := conn.Of(c).Send(ctx, client.Named("hall"), put); !errors.Is(err, holdfast.HoldUnknown) {
				t.Fatalf("got %v, want %v", err, holdfast.HoldUnknown)
			}
		}
		time.Sleep(copyEvery)
		files, err := filepath.Glob(filepath.Join(to.dir, "*", "*", "log", "*"))
		must(t, err)
		var sizes []int64
		for _, file := range files {
			info, err := os.Stat(file)
			must(t, err)
			if info.Size() > entryBytes {
				sizes = append(sizes, info.Size())
			}
		}
		if len(sizes) != 2 || sizes[0] < backup.CopyBytesMax || sizes[0]+sizes[1] < entries*entryBytes {
			t.Errorf("files of %v bytes, want a full one and one with the rest of %d", sizes, entries*entryBytes)
		}
	})
}
