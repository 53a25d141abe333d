package operation

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

func TestASchoolOfAHundredIsSoldOnceAndSitsTogether(t *testing.T) {
	s := newShop(t)
	do(s, organizer.CreateEvent, organizer.EventFile{File: strings.Replace(galaFile, "A-C x 12", "A-H x 25", 1)})
	do(s, organizer.OpenSale, organizer.EventAction{Event: "gala"})
	sale := organizer.SellRequest{
		EventAction: organizer.EventAction{Event: "gala", IdempotencyKey: "school"},
		Selection:   organizer.Selection{Best: 100},
		By:          "invoice",
	}
	sale.TotalMinor = new(int64(1000_00))
	if err := s.send(s.owner, stepOf(organizer.Sell, sale)); !strings.Contains(fmt.Sprint(err), "cost 2000.00") {
		t.Errorf("a wrong total: %v, want it to contain %q", err, "cost 2000.00")
	}
	sale.IdempotencyKey = "again"
	sale.TotalMinor = new(int64(2000_00))
	for range 2 {
		rows := map[string]int{}
		for _, ticket := range do(s, organizer.Sell, sale).Tickets {
			rows[ticket.Seat.Row]++
		}
		if got := fmt.Sprint(rows); got != "map[A:25 B:25 C:25 D:25]" {
			t.Errorf("the seats by row: %s, want %q", got, "map[A:25 B:25 C:25 D:25]")
		}
	}

	sale.IdempotencyKey = "too many"
	sale.Best = 120
	sale.TotalMinor = nil
	if err := s.send(s.owner, stepOf(organizer.Sell, sale)); err == nil || errors.Is(err, holdfast.Unknown) {
		t.Errorf("a group for which the seating plan has no room: %v", err)
	}
	e, err := s.client.Event(t.Context(), client.Named("gala"))
	if err != nil || e.Total != (holdfast.Counts{Available: 100, Sold: 100}) {
		t.Errorf("got %+v, %v, want %+v", e.Total, err, holdfast.Counts{Available: 100, Sold: 100})
	}
}

func TestChecksNameWhatCannotBePrinted(t *testing.T) {
	s := newShop(t)
	do(s, organizer.CreateEvent, organizer.EventFile{File: galaFile + "seller: {name: 劇, address: 場, tax_id: JP1}\ndescription: 能\n"})
	do(s, organizer.UpdateProfile, organizer.ProfileUpdate{Name: new(strings.Repeat("緑", 100))})
	warning := fmt.Sprint(do(s, organizer.CheckEvent, organizer.EventRef{Event: "gala"}).Checks)
	if !strings.Contains(warning, `"劇場緑"`) || !strings.Contains(warning, "bank details of the seller") {
		t.Errorf("got %v; want warning to contain %q, warning to contain %q",
			warning, `"劇場緑"`, "bank details of the seller")
	}
}
