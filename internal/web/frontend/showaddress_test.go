package frontend

import (
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
)

// An event that has got a second date has the same name as its show. The poster has that address.
func TestTheAddressOfAShowOutlivesItsFirstDate(t *testing.T) {
	date := func(name string, days int) eventspec.Spec {
		spec := hallSpec(name)
		spec.Details.Show = "opera"
		spec.Details.Starts = eventspec.LocalTime{UnixMs: time.Now().AddDate(0, 0, days).UnixMilli()}
		return spec
	}
	g := newTestCluster(t, date("opera", 1))
	g.load(date("opera-again", 10))
	f := g.serve()
	b := newBrowser(t)
	b.get(f, "/e/opera").want(200)
	g.clock.advance(72 * time.Hour)
	g.cluster.SetWall(g.clock.now()) // the shard says when a date is over
	g.cluster.Advance(time.Second)
	until(t, "the address leads on", func() bool { return b.get(f, "/e/opera").header.Get("Location") == "/e/opera-again" })
	b.get(f, "/e/opera?date=this").want(200)
}
