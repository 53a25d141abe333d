package serve

import (
	"bytes"
	"context"
	"fmt"
	"log/slog"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/cmd/internal/cli"
	"github.com/holdfast-db/holdfast/cmd/internal/console"
	"github.com/holdfast-db/holdfast/cmd/internal/servedir"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/office/eventplan"
	"github.com/holdfast-db/holdfast/internal/process/dependency"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/testkit/testcluster"
	"github.com/holdfast-db/holdfast/node"
)

func TestTheSizeOfTheSettingsIsLimited(t *testing.T) {
	load := func(size int) error {
		a := &app{App: &cli.App{Console: &console.Console{Format: console.FormatTable}}}
		cmd, _, err := spareRoot().Find([]string{"settings", "show"})
		must(t, err)
		dir := servedir.Dir(t.TempDir())
		must(t, os.WriteFile(dir.Path(servedir.Settings), bytes.Repeat([]byte("#"), size), 0o600))
		_, err = a.loadServer(cmd, []string{"--data-dir", string(dir)})
		return err
	}
	must(t, load(1<<20))
	if err := load(1<<20 + 1); !strings.Contains(fmt.Sprint(err), "at most 1048576") {
		t.Errorf("one byte more: %v, want an error that names the limit", err)
	}
}

// startNodes returns nodes that are ready. The clock of the first is ahead.
func startNodes(t *testing.T, count int, ahead time.Duration) (*testcluster.Launcher, *client.Client) {
	l := testcluster.NewLauncher(testcluster.LauncherConfig{
		Members:   count,
		DiskBytes: 64 << 30,
		Node:      node.Config{Shards: 1},
		Configure: func(i int, cfg *node.Config) {
			if i == 0 {
				cfg.Clock = wrongClock{node.SystemClock(), ahead}
			}
		},
	})
	must(t, l.StartAll())
	t.Cleanup(func() { must(t, l.StopAll()) })
	for began := time.Now(); !l.Ready(); time.Sleep(100 * time.Millisecond) {
		if time.Since(began) > time.Minute {
			t.Fatal("the nodes are not ready")
		}
	}
	c, err := client.New(l.Endpoints(), client.WithDialOptions(l.DialOption("client", time.Minute)))
	must(t, err)
	t.Cleanup(func() { c.Close() })
	return l, c
}

type wrongClock struct {
	node.Clock
	ahead time.Duration
}

func (c wrongClock) Now() time.Time { return c.Clock.Now().Add(c.ahead) }

func TestAClockIsReportedOnlyBeyondItsLimit(t *testing.T) {
	const margin = 10 * time.Millisecond
	for _, c := range []struct {
		nodes int
		ahead time.Duration
		want  string
	}{
		{3, nodeOffsetMax - margin, ""},
		{3, nodeOffsetMax + margin, "260ms ahead of"},
		{1, frontendOffsetMax - margin, ""}, // a single node is always right
		{1, frontendOffsetMax + margin, "1.01s behind"},
	} {
		testcluster.InBubble(t, func(t *testing.T) {
			l, cluster := startNodes(t, c.nodes, c.ahead)
			var logged strings.Builder
			log := slog.New(slog.NewTextHandler(&logged, nil))
			ctx, cancel := context.WithTimeout(t.Context(), 12*time.Second)
			defer cancel()
			stop := watchFrontendClock(ctx, cluster, dependency.NewMonitor(log))
			watchNodeClock(ctx, l.Nodes[0], log)
			stop()
			if got := logged.String(); !strings.Contains(got, c.want) || c.want == "" && got != "" {
				t.Errorf("one of %d nodes is %v ahead: the log has %q, want %q", c.nodes, c.ahead, got, c.want)
			}
		})
	}
}

func TestTheBusiestAndTheNewestEventsHaveMetrics(t *testing.T) {
	testcluster.InBubble(t, func(t *testing.T) {
		l, c := startNodes(t, 1, 0)
		var names []string
		for i := range eventsMax + 1 {
			names = append(names, fmt.Sprint("e", i))
			applied, err := eventplan.Put(t.Context(), c, eventspec.Spec{
				Name:     names[i],
				Currency: "eur",
				Tiers:    []eventspec.Tier{{Name: "all"}},
				Sections: []eventspec.Section{{Name: "Floor", Tier: eventspec.TierOf(0), Capacity: 1}},
			})
			must(t, err)
			must(t, conn.Of(c).Send(t.Context(), applied.EventRef, &command.SetSale{State: holdfast.SaleOpen}))
		}
		_, err := c.Hold(t.Context(), client.HoldRequest{Event: client.Named(names[0]), Buyer: holdfast.BuyerID{1},
			Selections: []client.Selection{client.General{Count: 1}}})
		must(t, err)
		var got []string
		out := scrape(make(chan prometheus.Metric, 100))
		for _, e := range out.addStateMachine("1", l.Nodes[0].Status().Shards[1], l.Nodes[0]) {
			got = append(got, e.Name)
		}
		slices.Reverse(names[1:])
		if want := names[:eventsMax]; !slices.Equal(got, want) {
			t.Errorf("got %v, want %v", got, want)
		}
	})
}
