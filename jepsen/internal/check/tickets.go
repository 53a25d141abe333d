package check

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"

	"github.com/anishathalye/porcupine"

	"github.com/holdfast-db/holdfast/jepsen/internal/history"
)

// Tickets checks that a ticket enters once, and has one valid code (I17, I18): the scans, transfers, returns, refunds and
// reads of each ticket must be linearizable with respect to ticketState.
func Tickets(h *history.History) (found []Violation) {
	byTicket := map[string][]porcupine.Operation{}
	for _, op := range h.Tickets {
		if op.Return != 0 || op.Kind != history.ReadTicket {
			byTicket[op.Ticket] = append(byTicket[op.Ticket], porcupine.Operation{ClientId: op.Client, Input: op,
				Call: int64(op.Call), Return: cmp.Or(int64(op.Return), math.MaxInt64)})
		}
	}
	model := porcupine.Model{
		Init: func() any { return ticketState{status: "valid"} },
		Step: func(state, input, _ any) (bool, any) { return state.(ticketState).step(input.(history.TicketOp)) },
		DescribeOperation: func(input, _ any) string {
			op := input.(history.TicketOp)
			return fmt.Sprintf("%s %s of version %d: %s", op.Kind, op.ID, op.Version, cmp.Or(op.Answer, "unknown"))
		},
	}
	for _, ticket := range slices.Sorted(maps.Keys(byTicket)) {
		found = append(found, checkLinearizable("ticket "+ticket, model, byTicket[ticket])...)
	}
	return found
}

// ticketState is one ticket as a sequential object.
type ticketState struct {
	version, transferredAt uint32
	status                 string
	seatGivenUp            bool
	withFriend             bool
	pending                string // the open one
	accepted               string // the ids of all accepted transfers
	scans                  string // the scans that count, oldest first, each as " ID+" for in or " ID-" for out
}

func (s ticketState) inside() bool { return strings.HasSuffix(s.scans, "+") }

// step reports whether the answer to op is possible, and returns the state afterwards.
func (s ticketState) step(op history.TicketOp) (bool, any) {
	if s.mayRefuse(op) {
		return true, s
	}
	want, next := s.apply(op)
	if op.Kind == history.ReadTicket && op.Version != s.version {
		return false, s
	}
	return op.Return == 0 || op.Answer == want, next
}

// mayRefuse reports whether op was refused, without a change, for a reason that the model does not follow: a limit, a
// hold of another buyer, or a transfer's expiry, which a jump of the wall clock can cause.
func (s ticketState) mayRefuse(op history.TicketOp) bool {
	switch op.Answer {
	case "scans_full", "transfer_limit", "return_not_allowed", "scan_unknown":
		return true
	case "seat_taken":
		return s.status == "returned"
	case "transfer_pending":
		return s.pending != ""
	case "transfer_ended":
		return op.Kind == history.AcceptTransfer && op.ID == s.pending
	}
	return false
}

// apply returns the answer to op, and the state afterwards.
func (s ticketState) apply(op history.TicketOp) (answer string, _ ticketState) {
	switch op.Kind {
	case history.ScanIn, history.ScanOut:
		return s.scan(op)
	case history.UndoScan:
		s.scans = strings.NewReplacer(" "+op.ID+"+", "", " "+op.ID+"-", "").Replace(s.scans)
		return "ok", s
	case history.ReadTicket:
		if s.inside() {
			return s.status + " inside", s
		}
		return s.status, s
	case history.RefundTicket:
		if s.status == "refunded" {
			return "seat_not_in_order", s
		} else if s.scans != "" {
			return "ticket_used", s
		}
		s.status = "refunded"
		return "ok", s
	case history.ReturnTicket, history.WithdrawReturn, history.ResellTicket:
		return s.resale(op)
	}
	return s.transfer(op)
}

func (s ticketState) scan(op history.TicketOp) (verdict string, _ ticketState) {
	out := op.Kind == history.ScanOut
	switch {
	case op.Version > s.version:
		return "unknown", s
	case op.Version < s.transferredAt:
		return "transferred", s
	case op.Version < s.version:
		return "replaced", s
	case out && s.inside():
		s.scans += " " + op.ID + "-"
		return "goodbye", s
	case s.status == "refunded":
		return "refunded", s
	case s.status == "returned":
		return "on_resale", s
	case out:
		return "not_in", s
	case s.inside():
		return "already_in", s
	}
	s.scans += " " + op.ID + "+"
	return "welcome", s
}

// unusable returns why the ticket cannot change hands, or "".
func (s ticketState) unusable() string {
	switch {
	case s.status != "valid":
		return "ticket_not_valid"
	case s.scans != "":
		return "ticket_used"
	}
	return ""
}

func (s ticketState) transfer(op history.TicketOp) (outcome string, _ ticketState) {
	wasAccepted := op.ID != "" && strings.Contains(s.accepted, op.ID)
	switch {
	case op.Kind == history.CancelTransfer && wasAccepted:
		return "transfer_ended", s
	case op.Kind == history.CancelTransfer:
		if s.pending == op.ID {
			s.pending = ""
		}
		return "ok", s
	case op.Kind == history.AcceptTransfer && wasAccepted, op.Kind == history.RecallTicket && !s.withFriend:
		return "ok", s
	case op.Kind == history.AcceptTransfer && op.ID != s.pending:
		return "transfer_ended", s
	case op.Kind == history.StartTransfer && op.Version != s.version:
		return "ticket_changed", s
	case s.unusable() != "":
		return s.unusable(), s
	case op.Kind == history.StartTransfer:
		s.pending = op.ID
		return "ok", s
	}
	s.version = s.version + 1
	s.pending = ""
	s.withFriend = op.Kind == history.AcceptTransfer
	if s.withFriend {
		s.transferredAt = s.version
		s.accepted = s.accepted + op.ID
	}
	return "ok", s
}

func (s ticketState) resale(op history.TicketOp) (outcome string, _ ticketState) {
	switch {
	case op.Kind == history.ResellTicket && !s.seatGivenUp:
		return "no sale of a seat that has a ticket", s
	case op.Kind == history.ResellTicket:
		s.status = "refunded"
	case op.Kind == history.WithdrawReturn && s.status == "refunded":
		return "ticket_not_valid", s
	case op.Kind == history.WithdrawReturn:
		s.status = "valid"
		s.seatGivenUp = false
	case s.status == "returned":
	case s.withFriend:
		return "return_not_allowed", s
	case op.Version != s.version:
		return "ticket_changed", s
	case s.unusable() != "":
		return s.unusable(), s
	default:
		s.status = "returned"
		s.seatGivenUp = true
		s.pending = ""
	}
	return "ok", s
}
