package shop_test

import (
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/internal/testkit/webtest"
)

// An event that has got a second date has the same name as its show. The poster has that address.
func TestTheAddressOfAShowOutlivesItsFirstDate(t *testing.T) {
	date := func(name string, days int) eventspec.Spec {
		spec := webtest.VenueSpec(name)
		spec.Details.Show = "opera"
		spec.Details.Starts = eventspec.LocalTime{UnixMs: time.Now().AddDate(0, 0, days).UnixMilli()}
		return spec
	}
	g := webtest.NewCluster(t, date("opera", 1))
	g.Load(date("opera-again", 10))
	f := g.Serve()
	b := webtest.NewBrowser(t)
	b.Get(f, "/e/opera").Want(200)
	g.Clock.Advance(72 * time.Hour)
	g.Shards.SetWall(g.Clock.Now()) // the shard says when a date is over
	g.Shards.Advance(time.Second)
	webtest.Until(t, "the address leads on", func() bool { return b.Get(f, "/e/opera").Header.Get("Location") == "/e/opera-again" })
	b.Get(f, "/e/opera?date=this").Want(200)
}
