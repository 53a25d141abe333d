package node_test

import (
	"errors"
	"flag"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-db/holdfast/fsm"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/cluster/upgrade"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/store/archive"
	"github.com/holdfast-db/holdfast/internal/store/disk"
	"github.com/holdfast-db/holdfast/internal/testkit/tarball"
	"github.com/holdfast-db/holdfast/node"
)

var freezeRelease = flag.String("freeze-release", "",
	"keep the data folder of this build as that of a version, such as v0.2.0: see docs/internals/compatibility.md")

// storedFolder returns the path of the test fixture for a release. A fixture is a .tar.gz file with the data
// folder of a single-node cluster after a small sale. That of v0.1.0 is named after its cluster version.
func storedFolder(release string) string {
	return filepath.Join("testdata", "member-"+release+".tar.gz")
}

// TestStoredMemberStarts starts this build on the data folder of each release: identity, votes, log, snapshots, archives
// and the keys of personal data. This happens when a cluster is upgraded during a sale. The test also starts on a folder
// that it has just written.
func TestStoredMemberStarts(t *testing.T) {
	files, _ := filepath.Glob(filepath.Join("testdata", "member-v*.tar.gz"))
	own := filepath.Join(t.TempDir(), "own.tar.gz")
	if *freezeRelease != "" {
		own = storedFolder(*freezeRelease)
		if _, err := os.Stat(own); err == nil {
			t.Fatalf("%s exists, and the folder of a release never changes", own)
		}
	}
	synctest.Test(t, func(t *testing.T) { writeMember(t, own) })
	for _, file := range append(files, own) {
		t.Run(filepath.Base(file), func(t *testing.T) { startStoredMember(t, file) })
	}
}

// The builds before the first release wrote no format into the data folder.
func TestFolderOfAnotherFormatIsRefused(t *testing.T) {
	dir := t.TempDir()
	identity := `{"id": "n1-0a0b0c0d", "cluster": "hf-0102030405060708", "shards": 1, "version": 3}`
	must(t, os.WriteFile(filepath.Join(dir, "node.json"), []byte(identity), 0o600))
	n, err := node.New(node.Config{Name: "n1", Dir: dir, RaftAddress: "127.0.0.1:7000", HeadroomBytes: 1 << 20})
	must(t, err)
	if err := n.Open(t.Context()); err == nil || !strings.Contains(err.Error(), "has format 0") {
		t.Errorf("opening the folder: %v, want an error with %q", err, "has format 0")
	}
}

func startStoredMember(t *testing.T, file string) {
	dir := t.TempDir()
	must(t, tarball.Unpack(file, dir))
	verifyArchives(t, dir)
	synctest.Test(t, func(t *testing.T) {
		time.Sleep(24 * time.Hour)
		c := newNodes(t, 1, node.Config{HeadroomBytes: 1 << 20})
		// Command ids are derived from c.random. Start high, so that new ids differ from those in the fixture.
		c.random = 1 << 32
		c.openFolder(dir)
		defer c.closeAll()
		c.awaitReady()
		checkStoredSale(t, c.Nodes[0])
		checkStoredKeys(t, c.Nodes[0])
		c.expect(holdfast.SeatSold, 1, c.hold(1, 1, 9, 2))
		must(t, c.Nodes[0].FinalizeUpgrade())
		must(t, c.Nodes[0].AwaitConversion(t.Context()))
		if version, err := node.FolderVersion(dir); err != nil || version != upgrade.Latest {
			t.Errorf("the folder has cluster version %d, want %d: %v", version, upgrade.Latest, err)
		}
		c.expect(holdfast.OK, 1, c.hold(1, 1, 9, 6))
		c.checkReplicas(1)
	})
	verifyArchives(t, dir) // the archives now hold entries from both the earlier build and this one
}

// openFolder starts the first node with its data in dir, instead of on a simulated disk.
func (c *cluster) openFolder(dir string) {
	c.t.Helper()
	folder, err := disk.OpenFolder(dir)
	must(c.t, err)
	cfg := c.NodeConfig(0)
	cfg.Disk = folder
	c.openWith(0, cfg)
}

// storedOrders are the orders in the fixture: the first is in the snapshot, the second in the log after it.
var storedOrders = []holdfast.Order{
	{
		Event:    holdfast.EventRef{Name: "stored", ID: 1},
		Buyer:    holdfast.BuyerID{1},
		Seats:    []holdfast.SeatIndex{0, 1},
		SaleKind: holdfast.SoldByPayment,
		Payment:  "pi_stored",
	},
	{
		Event:    holdfast.EventRef{Name: "stored", ID: 1},
		Buyer:    holdfast.BuyerID{2},
		Seats:    []holdfast.SeatIndex{2},
		SaleKind: holdfast.SoldByInvoice,
		Payment:  "invoice 7",
	},
}

func checkStoredSale(t *testing.T, n *node.Node) {
	t.Helper()
	view, _, err := n.StateView(t.Context(), 1, false)
	must(t, err)
	defer view.Release()
	var orders []holdfast.Order
	for o := range view.Orders(1) {
		orders = append(orders, holdfast.Order{
			Event:    o.Event,
			Buyer:    o.Buyer,
			Seats:    o.Seats,
			SaleKind: o.SaleKind,
			Payment:  o.Payment,
		})
	}
	if !reflect.DeepEqual(orders, storedOrders) {
		t.Errorf("the orders are %+v, want %+v", orders, storedOrders)
	}
	_, err = n.Read(t.Context(), 1, false, func(m *fsm.Machine) {
		event, _ := m.Event(1)
		held := event.Total.Held
		sold := event.Total.Sold
		if event.Spec.Name != "stored" || held != 3 || sold != 3 {
			t.Errorf("the event is %+v; got held = %v, sold = %v; want event.Spec.Name = %q, held = 3, sold = 3",
				event, held, sold, "stored")
		}
	})
	must(t, err)
}

func checkStoredKeys(t *testing.T, n *node.Node) {
	t.Helper()
	if k, err := n.PersonKeys().Get(personKey(1).Hold, personKey(1).Salt); err != nil || k != personKey(1) {
		t.Errorf("a key of personal data is %v, %v, want %v", k, err, personKey(1))
	}
	if _, err := n.PersonKeys().Get(personKey(2).Hold, personKey(2).Salt); !errors.Is(err, holdfast.ErrErased) {
		t.Errorf("the key of erased personal data: %v, want %v", err, holdfast.ErrErased)
	}
}

func verifyArchives(t *testing.T, dir string) {
	t.Helper()
	found, err := archive.Find(dir)
	must(t, err)
	if len(found) != 2 {
		t.Fatalf("the archives are %v, want the directory's and the shard's", found)
	}
	for _, path := range found {
		r, err := archive.Verify(path, nil)
		must(t, err)
		if r.Entries == 0 || r.Checkpoints == 0 || len(r.Gaps) != 0 || r.TornTail != 0 {
			t.Errorf("%s: %+v; want r.Entries != 0, r.Checkpoints != 0, len(r.Gaps) = 0, r.TornTail = 0",
				filepath.Base(filepath.Dir(path)), r)
		}
	}
}

// writeMember runs a small sale on a one-node cluster, and saves the node's data folder as test data for later builds.
func writeMember(t *testing.T, file string) {
	dir := t.TempDir()
	// A tiny ArchiveBytes makes the archive write checkpoints (copies of the whole state) even in this small sale.
	c := newNodes(t, 1, node.Config{HeadroomBytes: 1 << 20, ArchiveBytes: 400})
	c.openFolder(dir)
	c.awaitReady()
	event, shard := c.event("stored", 100, eventspec.HoldRules{ManyOpenHolds: true})
	ok := func(cmd command.Command) { c.expect(holdfast.OK, shard, cmd) }
	header := func() command.Header { return c.header(shard, event) }
	paid := c.hold(shard, event, 1, 0, 1)
	invoiced := c.hold(shard, event, 2, 2)
	price := holdfast.Money{AmountMinor: 10000, Currency: "eur"}
	ok(paid)
	id := holdfast.HoldID(paid.ID)
	ok(&command.BeginPayment{Header: header(), Buyer: paid.Buyer, Hold: id, Attempt: 1, Amount: price})
	ok(&command.Sell{
		Header:   header(),
		Hold:     id,
		SaleKind: holdfast.SoldByPayment,
		Attempt:  1,
		Amount:   price,
		Payment:  "pi_stored",
	})
	for _, s := range []holdfast.ShardID{holdfast.Directory, shard} {
		must(t, c.Nodes[0].TakeSnapshot(s))
	}
	ok(invoiced)
	ok(&command.Sell{Header: header(), Hold: holdfast.HoldID(invoiced.ID), SaleKind: holdfast.SoldByInvoice,
		Amount: holdfast.Money{AmountMinor: 5000, Currency: "eur"}, Payment: "invoice 7"})
	ok(c.hold(shard, event, 3, 3, 4, 5))
	for i := range 3 {
		must(t, c.Nodes[0].PersonKeys().Put(t.Context(), personKey(i)))
	}
	must(t, c.Nodes[0].PersonKeys().Erase(t.Context(), []holdfast.HoldID{personKey(2).Hold}))
	c.closeAll()
	pack(t, dir, file)
}

// pack writes the data folder dir to a .tar.gz file. It first deletes two files that hold no data: the lock, and the
// ballast, which only reserves disk space.
func pack(t *testing.T, dir, to string) {
	t.Helper()
	for _, name := range []string{"lock", "ballast"} {
		must(t, os.RemoveAll(filepath.Join(dir, name)))
	}
	must(t, tarball.Pack(dir, to))
}
