package backup_test

import (
	"context"
	"errors"
	"flag"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"filippo.io/age"
	"github.com/rclone/gofakes3"
	"github.com/rclone/gofakes3/s3mem"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/client/admin"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/office/eventplan"
	"github.com/holdfast-db/holdfast/internal/process/loopback"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/store/backup"
	"github.com/holdfast-db/holdfast/internal/store/person"
	"github.com/holdfast-db/holdfast/internal/testkit/testcluster"
	"github.com/holdfast-db/holdfast/node"
)

func TestMain(m *testing.M) {
	os.Setenv("AWS_ACCESS_KEY_ID", "test")
	os.Setenv("AWS_SECRET_ACCESS_KEY", "test")
	flag.Set("test.parallel", "8") // the tests mostly wait
	m.Run()
}

// server is a node and a client connected to it. Without Peers in its Config, the node is a one-node cluster.
type server struct {
	*client.Client
	node *node.Node
	stop func()
}

func nodeConfig(t testing.TB, dir string) node.Config {
	free, err := loopback.Reserve(1)
	must(t, err)
	return node.Config{Name: "n1", Dir: dir, RaftAddress: free[0]}
}

// start starts the node. On its first start, the node bootstraps a cluster.
func start(t testing.TB, cfg node.Config) server {
	cfg.BootstrapExpect = max(1, len(cfg.Peers))
	l := testcluster.NewLauncher(testcluster.LauncherConfig{Members: 1, Loopback: true})
	must(t, l.StartWith(0, cfg))
	c, err := client.New(l.Endpoints())
	must(t, err)
	return server{c, l.Nodes[0], func() {
		if err := errors.Join(c.Close(), l.StopAll()); err != nil {
			t.Error(err)
		}
	}}
}

// startThree starts a cluster of three nodes, n1 to n3, each with its own folder in dir. The nodes stop when the test
// ends.
func startThree(t testing.TB, dir string) (last server) {
	peers, err := loopback.Reserve(3)
	must(t, err)
	for i, name := range []string{"n1", "n2", "n3"} {
		last = start(t, node.Config{Name: name, Dir: filepath.Join(dir, name), RaftAddress: peers[i], Peers: peers})
		t.Cleanup(last.stop)
	}
	return last
}

var hall = eventspec.Spec{
	Name:     "hall",
	Title:    "Hall",
	Currency: "eur",
	Tiers:    []eventspec.Tier{{Name: "all", PriceMinor: 1000}},
	Sections: []eventspec.Section{
		{Name: "floor", Tier: eventspec.TierOf(0), Rows: []eventspec.Row{{Label: "A", First: 1, Seats: 20}}},
	},
}

// sell sells a seat by invoice, and stores an encryption key for the buyer's personal data.
func (s server) sell(t testing.TB, buyer byte, seat holdfast.SeatIndex) holdfast.HoldID {
	t.Helper()
	event := client.Named("hall")
	ctx := t.Context()
	hold, err := s.Hold(ctx, client.HoldRequest{
		Event:      event,
		Buyer:      holdfast.BuyerID{buyer},
		Selections: []client.Selection{client.SeatIndexes{seat}},
	})
	must(t, err)
	if _, err := s.Sell(ctx, client.SellRequest{
		Event:    event,
		Hold:     hold.ID,
		SaleKind: holdfast.SoldByInvoice,
		Amount:   hold.Amount,
		Payment:  "invoice " + string('a'+rune(buyer)),
	}); err != nil {
		t.Fatal(err)
	}
	must(t, person.StoreOf(s.Client).PutPersonKey(ctx, keyOf(hold.ID)))
	return hold.ID
}

func keyOf(hold holdfast.HoldID) holdfast.PersonKey {
	return holdfast.PersonKey{Event: 1, Hold: hold, Salt: [8]byte{1}, Wrapped: [64]byte{2, hold[15]}}
}

func (s server) sold(t testing.TB) (seats []holdfast.SeatIndex) {
	t.Helper()
	for order, err := range s.Orders(t.Context(), client.Named("hall")) {
		must(t, err)
		seats = append(seats, order.Seats...)
	}
	slices.Sort(seats)
	return seats
}

// storage is an in-memory S3 server. Tests set its broken field to inject faults into downloads and uploads.
type storage struct {
	http.Handler
	broken func(http.ResponseWriter, *http.Request) http.ResponseWriter
}

func (s *storage) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if s.broken != nil {
		w = s.broken(w, r)
	}
	s.Handler.ServeHTTP(w, r)
}

// newBucket starts an in-memory S3 server with one bucket. It returns the server and an s3:// address for backup.Open.
func newBucket(t testing.TB) (*storage, string) {
	backend := s3mem.New()
	must(t, backend.CreateBucket(t.Context(), "backups"))
	s := &storage{Handler: gofakes3.New(backend).Server()}
	listening := httptest.NewServer(s)
	t.Cleanup(listening.Close)
	return s, "s3://backups/tickets?insecure=true&region=us-east-1&endpoint=" + strings.TrimPrefix(listening.URL,
		"http://")
}

func newKey(t testing.TB) *age.X25519Identity {
	key, err := age.GenerateX25519Identity()
	must(t, err)
	return key
}

// The cluster loses all its data. It must be possible to restore it from a backup in S3, both to the backup's latest
// state and to an earlier point in time.
func TestClusterIsRestoredFromS3(t *testing.T) {
	t.Parallel()
	server, address := newBucket(t)
	to, err := backup.Open(address)
	must(t, err)
	dir := t.TempDir()
	key := newKey(t)
	personal := newKey(t)
	options := backup.Options{Recipient: key.Recipient(), PersonalRecipient: personal.Recipient()}
	s := start(t, nodeConfig(t, filepath.Join(dir, "old")))
	s.openSeatingPlan(t, 1)
	first, err := backup.Create(t.Context(), s.Client, to, options)
	must(t, err)
	kept := s.sell(t, 1, 3)
	time.Sleep(20 * time.Millisecond)
	between := time.Now()
	// A backup's name is its time in whole seconds, so the second backup must start more than a second after the first.
	time.Sleep(max(20*time.Millisecond, time.Until(first.Time.Add(1100*time.Millisecond))))
	erased := s.sell(t, 2, 7)
	m, err := backup.Create(t.Context(), s.Client, to, options)
	must(t, err)
	if _, err := person.StoreOf(s.Client).ErasePersons(t.Context(), []holdfast.HoldID{erased}); err != nil {
		t.Fatal(err)
	}
	// A later backup records the erasure, which holds for the earlier ones too.
	time.Sleep(time.Until(m.Time.Add(1100 * time.Millisecond)))
	s.sell(t, 3, 9)
	_, err = backup.Create(t.Context(), s.Client, to, options)
	must(t, err)
	s.stop()

	server.broken = breakDownloads()
	if reports, err := backup.Verify(t.Context(), to, m, key); err != nil || len(reports) != 2 || reports[1].Sold != 2 {
		t.Errorf("got %+v, %v; want len(reports) = 2, reports[1].Sold = 2", reports, err)
	}
	for at, want := range map[time.Time][]holdfast.SeatIndex{{}: {3, 7}, between: {3}} {
		cfg := nodeConfig(t, filepath.Join(dir, "new"+at.Format("150405")))
		if found, err := list(t, to).Find("", between); err != nil || found.Name != m.Name {
			t.Errorf("%s is in %s, want %q: %v", between, found.Name, m.Name, err)
		}
		must(t, restore(t, to, m, backup.RestoreOptions{At: at, Key: key, PersonalKey: personal}, cfg))
		checkRestored(t, start(t, cfg), want, kept, erased)
	}
}

// A restored cluster includes shards that were added at runtime. If the restore point is before they were added, they
// exist but are empty.
func TestAddedShardIsRestored(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	key := newKey(t)
	to, err := backup.Open(filepath.Join(dir, "backups"))
	must(t, err)
	s := start(t, nodeConfig(t, filepath.Join(dir, "old")))
	first := hall
	first.Name = "first"
	if _, err := eventplan.Put(t.Context(), s.Client, first); err != nil {
		t.Fatal(err)
	}
	time.Sleep(20 * time.Millisecond)
	before := time.Now()
	// A restore includes changes to the list of shards up to two seconds after the requested time. Wait longer than
	// that, so that a restore to the time `before` does not include the new shard.
	time.Sleep(2100 * time.Millisecond)
	if shard, err := admin.Of(s.Client).AddShard(t.Context()); err != nil || shard != 2 {
		t.Fatalf("shard %s, %v, want %v", shard, err, 2)
	}
	s.openSeatingPlan(t, 2)
	s.sell(t, 1, 3)
	m, err := backup.Create(t.Context(), s.Client, to, backup.Options{Recipient: key.Recipient()})
	must(t, err)
	s.stop()
	for _, at := range []time.Time{{}, before} {
		cfg := nodeConfig(t, filepath.Join(dir, "new"+at.Format("150405")))
		must(t, restore(t, to, m, backup.RestoreOptions{At: at, Key: key}, cfg))
		restored := start(t, cfg)
		if at.IsZero() {
			if got := restored.sold(t); !slices.Equal(got, []holdfast.SeatIndex{3}) {
				t.Errorf("sold: %v, want %+v", got, []holdfast.SeatIndex{3})
			}
		} else if shard, err := admin.Of(restored.Client).AddShard(t.Context()); err != nil || shard != 2 {
			t.Errorf("adding the shard again: %s, %v, want %v", shard, err, 2)
		} else {
			restored.openSeatingPlan(t, 2)
			restored.sell(t, 1, 3)
		}
		restored.stop()
	}
}

// An event was migrated to another shard before the backup. After a restore, it must be on the new shard and be migratable
// again. A restore to a time just before the migration must be refused, because the restored list of events would already
// name the new shard.
func TestMigratedEventIsRestored(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	key := newKey(t)
	ctx := t.Context()
	event := client.Named("hall")
	to, err := backup.Open(filepath.Join(dir, "backups"))
	must(t, err)
	s := start(t, nodeConfig(t, filepath.Join(dir, "old")))
	s.openSeatingPlan(t, 1)
	s.sell(t, 1, 3)
	_, err = admin.Of(s.Client).AddShard(ctx)
	must(t, err)
	must(t, conn.Of(s).Send(ctx, event, &command.SetSale{State: holdfast.SalePaused}))
	before := time.Now()
	time.Sleep(5 * time.Millisecond)
	_, err = admin.Of(s.Client).MigrateEvent(ctx, event, 2)
	must(t, err)
	quick := time.Since(before) < 2*time.Second
	must(t, conn.Of(s).Send(ctx, event, &command.SetSale{State: holdfast.SaleOpen}))
	s.sell(t, 2, 7)
	m, err := backup.Create(ctx, s.Client, to, backup.Options{Recipient: key.Recipient()})
	must(t, err)
	s.stop()
	_, err = backup.Verify(ctx, to, m, key)
	must(t, err)

	err = restore(t, to, m, backup.RestoreOptions{At: before, Key: key}, nodeConfig(t, filepath.Join(dir, "early")))
	if quick && !errors.Is(err, holdfast.Invalid) {
		t.Errorf("restore to the moment of the migration: %v", err)
	}
	cfg := nodeConfig(t, filepath.Join(dir, "new"))
	must(t, restore(t, to, m, backup.RestoreOptions{Key: key}, cfg))
	s = start(t, cfg)
	defer s.stop()
	payments, err := s.Payments(ctx, event)
	must(t, err)
	must(t, admin.Of(s.Client).SetRestoreEpoch(ctx, 2, payments.RestoreEpoch, true))
	must(t, conn.Of(s).Send(ctx, event, &command.SetSale{State: holdfast.SalePaused}))
	_, err = admin.Of(s.Client).AddShard(ctx)
	must(t, err)
	_, err = admin.Of(s.Client).MigrateEvent(ctx, event, 3)
	must(t, err)
	if got := s.sold(t); !slices.Equal(got, []holdfast.SeatIndex{3, 7}) {
		t.Errorf("sold: %v, want %+v", got, []holdfast.SeatIndex{3, 7})
	}
}

// openSeatingPlan creates the event and opens its sale. It checks that the event is on the given shard.
func (s server) openSeatingPlan(t testing.TB, shard holdfast.ShardID) {
	t.Helper()
	event, err := eventplan.Put(t.Context(), s.Client, hall)
	if err != nil || event.Shard != shard {
		t.Fatalf("on shard %s, want %v: %v", event.Shard, shard, err)
	}
	must(t, conn.Of(s).Send(t.Context(), event.EventRef, &command.SetSale{State: holdfast.SaleOpen}))
}

// checkRestored checks a restored cluster: the seats in `want` are sold, and sales are paused until payments are
// reconciled. The encryption key for personal data must exist for the hold `kept`, but not for `erased`.
func checkRestored(t *testing.T, s server, want []holdfast.SeatIndex, kept, erased holdfast.HoldID) {
	t.Helper()
	defer s.stop()
	if got := s.sold(t); !slices.Equal(got, want) {
		t.Errorf("sold: %v, want %v", got, want)
	}
	hold := client.HoldRequest{
		Event:      client.Named("hall"),
		Buyer:      holdfast.BuyerID{9},
		Selections: []client.Selection{client.SeatIndexes{9}},
	}
	if _, err := s.Hold(t.Context(), hold); !errors.Is(err, holdfast.EventPaused) {
		t.Errorf("before the payments are reconciled: %v, want %v", err, holdfast.EventPaused)
	}
	payments, err := s.Payments(t.Context(), client.Named("hall"))
	must(t, err)
	must(t, admin.Of(s.Client).SetRestoreEpoch(t.Context(), 1, payments.RestoreEpoch, true))
	s.sell(t, 9, 9) // seat 9 is free again, because it was sold after the last backup
	if got, err := person.StoreOf(s.Client).PersonKey(t.Context(), kept, [8]byte{1}); err != nil || got != keyOf(kept) {
		t.Errorf("the key to personal data: %v, %v, want %v", got, err, keyOf(kept))
	}
	if _, err := person.StoreOf(s.Client).PersonKey(t.Context(), erased, [8]byte{1}); !errors.Is(err, holdfast.ErrErased) {
		t.Errorf("the key that was erased after the backup: %v, want %v", err, holdfast.ErrErased)
	}
}

// breakDownloads returns a fault that cuts off each download of a shard's file after 300 bytes. Resumed downloads,
// which have a Range header, are not affected.
func breakDownloads() func(http.ResponseWriter, *http.Request) http.ResponseWriter {
	return func(w http.ResponseWriter, r *http.Request) http.ResponseWriter {
		if r.Method == http.MethodGet && strings.HasSuffix(r.URL.Path, ".age") &&
			strings.Contains(r.URL.Path, "shard") &&
			r.Header.Get("Range") == "" {
			return &cutWriter{ResponseWriter: w, left: 300}
		}
		return w
	}
}

type cutWriter struct {
	http.ResponseWriter
	left int
}

func (w *cutWriter) Write(b []byte) (int, error) {
	n, err := w.ResponseWriter.Write(b[:min(len(b), w.left)])
	w.left -= n
	if err == nil && w.left == 0 {
		w.ResponseWriter.(http.Flusher).Flush()
		panic(http.ErrAbortHandler)
	}
	return n, err
}

func TestOldBackupsAreDeleted(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	key := newKey(t)
	s := start(t, nodeConfig(t, filepath.Join(dir, "node")))
	defer s.stop()
	to, err := backup.Open(filepath.Join(dir, "backups"))
	must(t, err)
	// Plant an incomplete backup and an expired key file. Create must delete both.
	for _, left := range []string{"backups/20200101T000000Z/shard-0.age", "personal/20200101T000000Z.age"} {
		must(t, to.Put(t.Context(), left, strings.NewReader("x")))
	}
	partial := filepath.Join(dir, "backups", "backups", "20200101T000000Z", ".1.part")
	must(t,
		errors.Join(os.WriteFile(partial, nil, 0o600), os.Chtimes(partial, time.Time{}, time.Now().AddDate(0, 0, -2))))
	var deleted []string
	for range 3 {
		_, err := backup.Create(t.Context(), s.Client, to,
			backup.Options{Recipient: key.Recipient(), PersonalRecipient: key.Recipient(), KeepCount: 2,
				OnDelete: func(what string) { deleted = append(deleted, what) }})
		if err != nil {
			t.Fatal(err)
		}
		time.Sleep(1100 * time.Millisecond) // backups are named after the current second, and the names must differ
	}
	all := list(t, to).Backups
	if len(all) != 2 || !all[0].Time.Equal(all[1].Since) {
		t.Errorf("%+v", all)
	}
	if len(deleted) != 3 || !slices.Contains(deleted, "the incomplete backup 20200101T000000Z") {
		t.Errorf("named before their deletion: %q; want len(deleted) = 3, deleted to contain %q",
			deleted, "the incomplete backup 20200101T000000Z")
	}
	files, err := to.List(t.Context(), "")
	if err != nil || len(files) != 2*3+3 {
		t.Errorf("got %q, %v, want len(files) = %v", files, err, 2*3+3)
	}
	if _, err := os.Stat(filepath.Join(dir, "backups", "backups", "20200101T000000Z")); err == nil {
		t.Error("the folder of a deleted backup is left")
	}
}

func list(t testing.TB, from backup.Location) backup.Listing {
	t.Helper()
	all, err := backup.List(t.Context(), from)
	must(t, err)
	return all
}

func restore(t testing.TB, from backup.Location, m backup.Manifest, opts backup.RestoreOptions, cfg node.Config) error {
	_, err := backup.Restore(t.Context(), from, m, opts, cfg)
	return err
}

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// pausedLocation is a backup location that calls beforeManifest just before it stores a backup's manifest, which is the
// last file.
type pausedLocation struct {
	backup.Location
	beforeManifest func()
}

func (p pausedLocation) Put(ctx context.Context, name string, content io.Reader) error {
	if strings.HasSuffix(name, ".json") {
		p.beforeManifest()
	}
	return p.Location.Put(ctx, name, content)
}

func TestBackupKeepsTheFilesOfOneThatIsStillRunning(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	options := backup.Options{Recipient: newKey(t).Recipient()}
	s := start(t, nodeConfig(t, filepath.Join(dir, "node")))
	defer s.stop()
	to, err := backup.Open(filepath.Join(dir, "backups"))
	must(t, err)
	slow, err := backup.Create(t.Context(), s.Client, pausedLocation{to, func() {
		time.Sleep(1100 * time.Millisecond) // backups are named after the current second, and the names must differ
		_, err := backup.Create(t.Context(), s.Client, to, options)
		must(t, err)
	}}, options)
	must(t, err)
	if files, err := to.List(t.Context(), "backups/"+slow.Name); len(files) != len(slow.Files)+1 {
		t.Errorf("the slow backup has %q, %v; want %d shards and the manifest", files, err, len(slow.Files))
	}
}
