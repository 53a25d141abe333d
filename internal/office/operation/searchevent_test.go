package operation

import (
	"fmt"
	"io"
	"slices"
	"testing"

	"google.golang.org/grpc"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/client/organizer"
)

// This file tests the searches within one event: the office's, its export, and the door's.

func (s *shop) namesFound(event, text string) (names []string) {
	for _, o := range do(s, organizer.SearchOrders, organizer.OrderSearch{Event: event, Query: text}).Items {
		names = append(names, o.Name)
	}
	return names
}

func (s *shop) guestsFound(event, text string) (names []string) {
	for _, guest := range do(s, organizer.FindGuests, organizer.GuestSearch{Event: event, Text: text}).Guests {
		names = append(names, guest.Name)
	}
	return names
}

func TestASearchOfOneEventReadsOnlyWhatItFinds(t *testing.T) {
	s := newShop(t)
	var received receivedBytes
	s.owner = s.frontend("acme", client.WithDialOptions(grpc.WithStatsHandler(&received)))
	wanted := s.sellTo("first", "Meier")[0]
	searches := map[string]func(){
		"a name":  func() { s.equal("by name", s.namesFound("first", "meier"), "[Meier]") },
		"a code":  func() { s.equal("by code", s.namesFound("first", wanted.Code), "[Meier]") },
		"a guest": func() { s.equal("at the door", s.guestsFound("first", "mayer"), "[Meier]") },
		"a part of every address, at the door": func() {
			s.equal("addresses at the door", s.guestsFound("first", "example.org"), "[]")
		},
		"an export": func() {
			s.must(do(s, organizer.ExportOrders, organizer.OrderExport{Event: "first", Query: "meier"}).Write(io.Discard))
		},
	}
	costs := func() map[string]int64 {
		s.namesFound("first", "nobody") // it fills the index
		all := map[string]int64{}
		for name, search := range searches {
			before := received.Load()
			search()
			all[name] = received.Load() - before
		}
		return all
	}
	few := costs()
	for range 20 {
		s.sellOne("first", "cash", "Lopez", nil)
	}
	for name, many := range costs() {
		if few[name] == 0 || many > few[name]*5/4 {
			t.Errorf("%s takes %d bytes from the nodes, and %d among few orders", name, many, few[name])
		}
	}
}

func TestTheDoorFindsScatteredGuestsOnceAndInOrder(t *testing.T) {
	s := newShop(t)
	names := slices.Repeat([]string{"Lopez"}, 16)
	var want []string
	for _, at := range []int{0, 1, 4, 15} {
		names[at] = fmt.Sprint("Meier", string(rune('a'+at)))
		want = append(want, names[at])
	}
	names[7] = "Mayer"
	orders := s.sellTo("first", names...)
	s.equal("the guests", s.guestsFound("first", "meier"), fmt.Sprint(want))
	s.equal("the orders", s.namesFound("first", "meier"), fmt.Sprint(want))

	do(s, organizer.ChangeBuyer, organizer.BuyerChange{Event: "first", Order: orders[10].Order, Name: "Rossi"})
	s.equal("a corrected name", s.guestsFound("first", "rossi"), "[Rossi]")
	do(s, organizer.EraseBuyer, organizer.OrderRef{Event: "first", Order: orders[10].Order})
	s.equal("an erased name", s.guestsFound("first", "rossi"), "[]")
}
