package operation

import (
	"testing"

	"github.com/holdfast-db/holdfast/client/eventfile"
	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

func TestAFixtureListMakesAnEventAShowAndUpdatesIt(t *testing.T) {
	s := newShop(t)
	do(s, organizer.CreateEvent, organizer.EventFile{File: runFile})
	run := organizer.EventRef{Event: "run"}
	list := func(text string) organizer.FixtureList {
		return organizer.FixtureList{EventRef: run, Data: []byte(text)}
	}
	expect := func(what, want string) {
		t.Helper()
		var got []string
		for _, e := range do(s, organizer.ListDates, run).Items {
			spec := s.spec(e.Name)
			got = append(got, e.Name+"|"+spec.Details.Starts.Local+"|"+spec.Title+"|"+spec.Details.PriceClass)
		}
		s.equal(what, got, want)
	}
	first := list("01.05.2091;19:30;Sharks;Top\n08.05.2091;;Bears;Weekday")
	first.Preview = true
	s.equal("the preview", len(do(s, organizer.ImportDates, first).Dates), "2")
	expect("after the preview", "[run||Run|]")
	first.Preview = false
	do(s, organizer.ImportDates, first)
	expect("after the list", "[run|2091-05-01 19:30|Sharks|Top run-2091-05-08|2091-05-08 00:00|Bears|Weekday]")
	s.equal("the same list", do(s, organizer.ImportDates, first).Action, "none")

	do(s, organizer.ImportDates, list("02.05.2091;19:30;Sharks\n08.05.2091;16:00;Bears"))
	expect("after a newer list", "[run|2091-05-02 19:30|Sharks|Top run-2091-05-08|2091-05-08 16:00|Bears|Weekday]")
	s.refuses(s.owner, stepOf(organizer.ImportDates, list("03/04/2091")), holdfast.Invalid, "3 April or 4 March")
	s.refuses(s.colleague(holdfast.RoleBoxOffice), stepOf(organizer.ImportDates, first), holdfast.Denied, "role")
}

func TestACopyHasTheShowsPriceClasses(t *testing.T) {
	s := newShop(t)
	s.newRun("", "")
	s.edit("run", func(e *eventfile.Event) {
		e.PriceClasses = []eventfile.PriceClass{{Name: "Top", Prices: map[string]eventfile.Price{"all": "70"}}, {Name: "Plain"}}
		e.Dates[0].PriceClass = "Top"
	})
	do(s, organizer.CopyShow, organizer.ShowCopy{EventRef: organizer.EventRef{Event: "d1"}, Name: "next", Starts: []string{"2092-05-01 20:00"}})
	do(s, organizer.ImportDates, organizer.FixtureList{EventRef: organizer.EventRef{Event: "next"},
		Data: []byte("2092-05-08;20:00;Sharks;top\n2092-05-15;20:00;Bears;plain")})
	var prices []int64
	for _, e := range do(s, organizer.ListDates, organizer.EventRef{Event: "next"}).Items {
		prices = append(prices, e.Tiers[0].Price.AmountMinor)
	}
	s.equal("the prices of the copy", prices, "[7000 7000 5000]")
}
