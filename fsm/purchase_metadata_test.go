package fsm

import (
	"fmt"
	"maps"
	"strings"
	"testing"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
)

func TestMetadataBelongsToThePurchase(t *testing.T) {
	s := newExchangesWithFees(t)
	first := s.paidOrder("pi_1", 10, 11)
	update := func(want holdfast.Outcome, order holdfast.OrderID, changes holdfast.Metadata) {
		t.Helper()
		s.must(want, &command.UpdateMetadata{Order: order, Metadata: command.PairsOf(changes)})
	}
	allHave := func(want holdfast.Metadata) {
		t.Helper()
		for _, m := range []*Machine{s.m, restored(t, snapshot(t, s.m))} {
			for slot := range m.state.orders.All() {
				if got := m.state.orderView(slot).Metadata; !maps.Equal(got, want) {
					t.Errorf("order %d has %v, want %v", slot, got, want)
				}
			}
		}
	}

	// Only the entry of the sale can attach any.
	s.must(holdfast.OK, &command.AttachMetadata{Hold: first.Hold(), Metadata: []command.MetadataPair{{Key: "late", Value: "x"}}})
	allHave(nil)

	long := strings.Repeat("é", holdfast.MetadataValueBytesMax/2)
	update(holdfast.OK, first, holdfast.Metadata{"crm": "1", "long": long})
	second := s.exchangeAtNoCost(first, 1, 12)
	allHave(holdfast.Metadata{"crm": "1", "long": long})
	s.must(holdfast.ChangeNotAllowed, &command.AttachMetadata{Hold: s.holdToExchange(first, 2, 10)})

	update(holdfast.OK, second, holdfast.Metadata{"long": "", "absent": "", "seat": "aisle"})
	kept := holdfast.Metadata{"crm": "1", "seat": "aisle"}
	allHave(kept)

	many := holdfast.Metadata{}
	for i := range holdfast.MetadataKeysMax - 1 {
		many[fmt.Sprint(i)] = "x"
	}
	update(holdfast.MetadataFull, first, many)
	allHave(kept)

	for _, key := range []string{"a", "b", "c", "d", "e", "f", "g", "h"} {
		update(holdfast.OK, first, holdfast.Metadata{key: long})
	}
	update(holdfast.MetadataFull, first, holdfast.Metadata{"i": long})

	s.must(holdfast.OK, &command.ErasePerson{Hold: second.Hold()})
	allHave(nil)
}
