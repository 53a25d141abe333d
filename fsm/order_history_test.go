package fsm

import (
	"fmt"
	"strings"
	"testing"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
)

// history returns one line for each entry of an order's history.
func (s *shard) history(order holdfast.OrderID) (lines []string) {
	all, _ := s.m.OrderHistory(theEvent, order)
	for _, x := range all {
		line := fmt.Sprint(x.Kind, " ", x.Ledger, x.Email, " ", x.Tickets, " ", x.Door, " ", x.Author)
		if x.Kind == holdfast.HistoryReseated {
			line += fmt.Sprint(" ", uint32(x.From), " to ", uint32(x.To))
		}
		line = strings.NewReplacer("ledger_entry_kind_0", "", "notification_reason_0", "", "[]", "").Replace(line)
		lines = append(lines, strings.Join(strings.Fields(line), " "))
	}
	return lines
}

func TestAnOrderHasItsHistory(t *testing.T) {
	s := newHandovers(t)
	order := s.paidOrder("pi_1", 10, 11)
	other := s.paidOrder("pi_2", 0)
	s.transferTicket(7, order, 1)
	s.authored([]string{"acme/ann@example.org", "acme/ben@example.org", "acme/ben@example.org"},
		&command.RecallTicket{Order: order, Ticket: 1},
		&command.ReseatOrder{Order: order, From: []holdfast.SeatIndex{11}, To: []holdfast.SeatIndex{12}},
		&command.Refund{Order: order, Reason: holdfast.RefundBuyer, Seats: []holdfast.SeatIndex{10}})
	s.finishEffects()
	s.scan(holdfast.ScanWelcome, command.Scan{Ticket: s.codeOf(order, 2), Door: "North"})
	s.scan(holdfast.ScanAlreadyIn, command.Scan{Ticket: s.codeOf(order, 2), Door: "South"})
	want := `booked sale [1 2]
captured
email_sent paid
transfer_started [1]
transferred [1]
recalled [1] acme/ann@example.org
reseated [2] acme/ben@example.org 11 to 12
booked refund [1] acme/ben@example.org
refund_paid [1]
friend_emailed transfer_started [1]
friend_emailed ticket_received [1]
email_sent transferred [1]
friend_emailed recalled [1]
email_sent recalled [1]
email_sent reseated [2]
email_sent refunded [1]
scanned_in [2] North
scan_refused [2] South`
	equal(t, "the history", strings.Join(s.history(order), "\n"), want)
	equalAll(t, "the other order's history", s.history(other), "booked sale [1]", "captured", "email_sent paid")
	if _, found := s.m.OrderHistory(neighbour, order); found {
		t.Error("another event has the order")
	}

	s.must(holdfast.OK, &command.SetSale{State: holdfast.SalePaused})
	to := shardWithNeighbour(t, 2)
	equal(t, "the migration", migrate(s, to), holdfast.OK)
	equal(t, "the history after a migration", strings.Join(to.history(order), "\n"), want)
}

func TestEmailsCannotPushChangesOutOfAHistory(t *testing.T) {
	s := newCheckout(t)
	order := s.paidOrder("pi_1", 10)
	reseat := func(from, to holdfast.SeatIndex) command.Command {
		return &command.ReseatOrder{Order: order, From: []holdfast.SeatIndex{from}, To: []holdfast.SeatIndex{to}}
	}
	s.must(holdfast.OK, reseat(10, 11))
	for range holdfast.HistoryMax {
		s.must(holdfast.OK, &command.EmailOrder{Order: order})
	}
	lines := s.history(order)
	equal(t, "entries", len(lines), 1+holdfast.HistoryMax)
	equalAll(t, "the first entries", lines[:4], "booked sale [1]", "captured", "reseated [1] 10 to 11",
		"email_requested")

	for range holdfast.HistoryMax / 2 {
		s.must(holdfast.OK, reseat(11, 12))
		s.must(holdfast.OK, reseat(12, 11))
	}
	lines = s.history(order)
	equal(t, "entries without any email", len(lines), 1+holdfast.HistoryMax)
	equalAll(t, "the first entries", lines[:2], "booked sale [1]", "reseated [1] 11 to 12")
}
