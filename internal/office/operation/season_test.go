package operation

import (
	"testing"

	"github.com/holdfast-db/holdfast/client/eventfile"
)

func TestASeasonFollowsItsShowsFile(t *testing.T) {
	s := newShop(t)
	s.newRun("", "", "", "")
	s.edit("run", func(e *eventfile.Event) {
		e.Seasons = []eventfile.Season{{Name: "abo", Prices: map[string]eventfile.Price{"all": "120"}}}
	})
	s.equal("games", s.spec("abo").Season.Games, "[d1 d2 d3 d4]")

	s.cancel("d1")
	s.edit("run", func(e *eventfile.Event) {
		s.equal("dates", len(e.Dates), "3")
		e.Dates = append(e.Dates, eventfile.Date{Name: "d5", Starts: "2091-06-01 19:00"})
		e.Seasons[0].Prices["all"] = "130"
	})
	abo := s.spec("abo")
	s.equal("games", abo.Season.Games, "[d2 d3 d4 d5]")
	s.equal("price", abo.Tiers[0].PriceMinor, "13000")
	s.equal("starts with the second date", abo.Details.Starts.UnixMs == s.spec("d2").Details.Starts.UnixMs, "true")
	s.equal("ends with the new date", abo.EndMs() == new(s.spec("d5")).EndMs(), "true")
}
