package fsm

import (
	"bytes"
	"testing"
	"unsafe"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
)

// To save memory, an order has a separate orderDetails record only if its amounts differ from the sum of its seat
// prices. This optimization must not affect views, snapshots or restores.
func TestOrderTotalsAreStoredOnlyIfTheyDifferFromTheDefault(t *testing.T) {
	equal(t, "bytes of an order", unsafe.Sizeof(orderRecord{}), 128)
	equal(t, "bytes of a ticket", unsafe.Sizeof(ticketRecord{}), 64)
	equal(t, "bytes of a ledger entry", unsafe.Sizeof(entryRecord{}), 544)
	s := newSale(t)
	plain := s.order(0, "pi_plain")
	refunded := s.order(1, "pi_refunded")
	equal(t, "totals stored for orders that cost the sum of their seats", s.m.state.orderDetails.Len(), 0)

	s.must(holdfast.OK, &command.Refund{
		Order:       refunded.Hold.Order(),
		Reason:      holdfast.RefundOrganizer,
		ReturnSeats: true,
	})
	equal(t, "totals stored after a refund", s.m.state.orderDetails.Len(), 1)
	s.must(holdfast.OK, &command.Refund{Order: plain.Hold.Order(), Reason: holdfast.RefundOrganizer, Seats: nil})
	twin := restored(t, snapshot(t, s.m))
	if !bytes.Equal(snapshot(t, twin), snapshot(t, s.m)) {
		t.Error("the restored machine writes another snapshot")
	}
	for _, hold := range []holdfast.HoldID{plain.Hold, refunded.Hold} {
		mine, _ := s.m.Order(hold.Order())
		its, _ := twin.Order(hold.Order())
		equal(t, "state of a refunded order", mine.State, holdfast.OrderRefunded)
		equal(t, "order amount", mine.Amount.AmountMinor, 5000)
		equal(t, "order amount after a restore", its.Amount.AmountMinor, mine.Amount.AmountMinor)
	}

	// Storing an orderDetails record that has only default values must not change the snapshot.
	other := newSale(t)
	slot := other.m.state.holds.At(other.m.findHold(other.order(0, "pi_plain").Hold)).Order
	before := snapshot(t, other.m)
	change := other.m.state.orders.At(slot).Change
	other.m.editDetails(slot)
	other.m.state.orders.Edit(slot).Change = change
	equal(t, "bills", other.m.state.orderDetails.Len(), 1)
	if !bytes.Equal(snapshot(t, other.m), before) {
		t.Error("default totals are visible in the snapshot")
	}
	equal(t, "totals stored after a restore", restored(t, before).state.orderDetails.Len(), 0)
}
