package check

import (
	"slices"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/jepsen/internal/history"
)

// ticketHistory returns the life of a ticket that is transferred, enters, is recalled, returned and sold again.
func ticketHistory() *history.History {
	h := &history.History{}
	add := func(kind, id string, version uint32, answer string) {
		at := time.Duration(len(h.Tickets)+1) * 10 * ms
		h.Tickets = append(h.Tickets, history.TicketOp{Client: 1, Ticket: "t", Kind: kind, ID: id, Version: version,
			Call: at, Return: at + ms, Answer: answer})
	}
	add(history.StartTransfer, "a", 0, "ok")
	add(history.AcceptTransfer, "a", 0, "ok")
	add(history.ScanIn, "s2", 0, "transferred")
	add(history.ScanIn, "s3", 1, "welcome")
	add(history.ScanIn, "s4", 1, "already_in")
	add(history.StartTransfer, "b", 1, "ticket_used")
	add(history.UndoScan, "s3", 0, "ok")
	add(history.RecallTicket, "", 0, "ok")
	add(history.ReturnTicket, "", 2, "ok")
	add(history.ScanIn, "s9", 2, "on_resale")
	add(history.ResellTicket, "", 0, "ok")
	add(history.WithdrawReturn, "", 0, "ticket_not_valid")
	add(history.RefundTicket, "", 0, "seat_not_in_order")
	add(history.ReadTicket, "", 2, "refunded")
	return h
}

func TestEveryMutationOfATicketHistoryIsCaught(t *testing.T) {
	wantNoViolation(t, ticketHistory())
	unanswered := ticketHistory()
	unanswered.Tickets[3].Return = 0
	unanswered.Tickets[3].Answer = ""
	wantNoViolation(t, unanswered)

	for name, mutate := range map[string]func(ops []history.TicketOp){
		"the old code enters": func(ops []history.TicketOp) { ops[2].Answer = "welcome" },
		"two doors at once": func(ops []history.TicketOp) {
			ops[4].Call = ops[3].Call
			ops[4].Return = ops[3].Return
			ops[4].Answer = "welcome"
		},
		"a used ticket is transferred": func(ops []history.TicketOp) { ops[5].Answer = "ok" },
		"a returned ticket enters":     func(ops []history.TicketOp) { ops[9].Answer = "welcome" },
		"a seat is sold twice": func(ops []history.TicketOp) {
			ops[8].Answer = "return_not_allowed"
			ops[9] = ops[8]
		},
		"a resold ticket is taken back":   func(ops []history.TicketOp) { ops[11].Answer = "ok" },
		"a ticket is refunded twice":      func(ops []history.TicketOp) { ops[12].Answer = "ok" },
		"a resold ticket is not refunded": func(ops []history.TicketOp) { ops[13].Answer = "returned" },
		"a recall is lost":                func(ops []history.TicketOp) { ops[13].Version = 1 },
	} {
		h := ticketHistory()
		mutate(h.Tickets)
		if !slices.ContainsFunc(Check(h), func(v Violation) bool { return v.Check == "linearizable" }) {
			t.Errorf("%s: not found", name)
		}
	}
}

func TestATicketThatHasLeftIsStillUsed(t *testing.T) {
	left := ticketState{status: "valid", scans: " s1+ s2-"}
	for _, kind := range []string{history.StartTransfer, history.ReturnTicket} {
		if answer, _ := left.apply(history.TicketOp{Kind: kind}); answer != "ticket_used" {
			t.Errorf("%s: %s, want %q", kind, answer, "ticket_used")
		}
	}
}
