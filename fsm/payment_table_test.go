package fsm

import (
	"os"
	"strings"
	"testing"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
)

// situation is a test shard set up to check one row of the state transition tables in testdata/payment-transitions.md and
// docs/reference/actions.md.
type situation struct {
	*shard
	hold    command.Result
	attempt holdfast.Attempt
}

// TestPaymentTransitionsMatchTheDocumentation reads the table of transitions in testdata/payment-transitions.md and executes each row.
func TestPaymentTransitionsMatchTheDocumentation(t *testing.T) {
	page, err := os.ReadFile("testdata/payment-transitions.md")
	if err != nil {
		t.Fatal(err)
	}
	rows := 0
	for _, line := range strings.Split(string(page), "\n") {
		cells := strings.Split(strings.Trim(line, "| "), " | ")
		if len(cells) != 6 || cells[0] == "payment" {
			continue
		}
		rows++
		t.Run(strings.Join(cells[:3], ", "), func(t *testing.T) {
			x := newSituation(t, cells[0], cells[1])
			if payment, stands, _ := x.describe(); payment != strings.TrimSuffix(cells[0], " at once") ||
				stands != cells[1] {
				t.Fatalf("initial state: %s, %s", payment, stands)
			}
			x.applyAction(cells[2])
			payment, stands, owed := x.describe()
			if payment != cells[3] || stands != cells[4] || owed != cells[5] {
				t.Errorf("the new state is | %s | %s | %s |, but the table has | %s |",
					payment, stands, owed, strings.Join(cells[3:], " | "))
			}
		})
	}
	if rows < 50 {
		t.Errorf("the table has only %d rows, want at least 50", rows)
	}
}

// describe returns the payment's state, the state of its hold or order, and its pending effect. It uses the same
// wording as the table in testdata/payment-transitions.md, so that they can be compared.
func (x *situation) describe() (payment, stands, owed string) {
	payment = "none"
	stands = "gone"
	owed = "nothing"
	if p, ok := x.m.Attempt(x.hold.Hold, x.attempt); ok {
		payment = p.State.String()
		if e, ok := x.m.Effect(p.Effect); ok {
			owed = e.Kind.String()
			if e.State == holdfast.EffectDeadLettered {
				owed += ", dead-lettered"
			}
		}
	}
	if h, ok := x.m.Hold(x.hold.Hold); ok {
		stands = h.State.String()
	}
	if o, ok := x.m.Order(x.hold.Hold.Order()); ok {
		stands = o.State.String()
		if o.Disputed {
			stands += ", disputed"
		}
	}
	return payment, stands, owed
}

// newSituation creates a shard with one payment and its hold or order. The arguments are the states of the payment and
// of the hold or order, as named in testdata/payment-transitions.md.
func newSituation(t *testing.T, payment, stands string) *situation {
	s := newCheckout(t, func(spec *eventspec.Spec) {
		spec.HoldRules = eventspec.HoldRules{HoldTTLMs: 2000, PayWindowMs: 2000, CoolDownMs: 1}
		spec.PaymentRules.AutoCaptureWindowMs = 2000
		spec.PaymentRules.PayAgainMs = 2000
	})
	s.must(holdfast.OK, &command.Subscribe{})
	x := &situation{shard: s, hold: s.hold(1, 1), attempt: 1}
	payment, atOnce := strings.CutSuffix(payment, " at once")
	if payment == "none" {
		return x
	}
	first := begin(x.hold, 1)
	if atOnce {
		first.Capture = holdfast.CaptureAutomatic
	}
	s.must(holdfast.OK, first)
	s.must(holdfast.OK, &command.AttachPayment{Hold: x.hold.Hold, Attempt: 1, Payment: "pi_1"})
	var ways []string
	switch payment + " " + stands {
	case "begun paying":
	case "failed paying":
		ways = []string{"FailPayment"}
	case "begun closing":
		ways = []string{"the deadline"}
	case "begun cancelling", "void_pending gone":
		ways = []string{"the deadline", "the deadline"}
	case "voided gone":
		ways = []string{"the deadline", "the deadline", "the void is done"}
	case "captured gone":
		ways = []string{"the deadline", "the deadline", "ReportUnmatchedPayment, captured"}
	case "capturing capturing":
		ways = []string{"Sell"}
	case "captured paid":
		ways = []string{"Sell", "the capture is done"}
	case "captured paid, disputed":
		ways = []string{"Sell", "the capture is done", "a dispute"}
	case "captured refunded":
		ways = []string{"Sell", "the capture is done", "Refund"}
	case "failed unpaid":
		ways = []string{"Sell", "the capture fails"}
	case "begun unpaid":
		ways = []string{"Sell", "the capture fails", "BeginPayment, the next"}
	default:
		t.Fatalf("no steps are defined that lead to %s, %s", payment, stands)
	}
	for _, way := range ways {
		x.applyAction(way)
	}
	if payment == "begun" && stands == "unpaid" {
		x.attempt = 2
		s.must(holdfast.OK, &command.AttachPayment{Hold: x.hold.Hold, Attempt: 2, Payment: "pi_2"})
	}
	return x
}

// applyAction performs an action from the "what happens" column in testdata/payment-transitions.md. It ignores refusals, because the
// caller checks the resulting state.
func (x *situation) applyAction(what string) {
	ref := "pi_" + string('0'+rune(x.attempt))
	ack := func(result holdfast.EffectResult, amount int64) {
		p, _ := x.m.Attempt(x.hold.Hold, x.attempt)
		x.must(holdfast.OK, &command.AckEffect{Effect: p.Effect, Result: result, Amount: eur(amount)})
	}
	switch what {
	case "BeginPayment":
		x.must(holdfast.OK, begin(x.hold, 1))
	case "BeginPayment, the next":
		x.must(holdfast.OK, begin(x.hold, x.attempt+1))
	case "FailPayment":
		x.entry(0, &command.FailPayment{Hold: x.hold.Hold, Attempt: x.attempt, Payment: ref})
	case "CancelPayment":
		x.must(holdfast.OK, cancel(x.hold))
	case "Sell":
		x.entry(0, paidBy(x.hold, x.attempt, ref))
	case "ReportUnmatchedPayment, authorised", "ReportUnmatchedPayment, captured":
		x.entry(0, &command.ReportUnmatchedPayment{
			Hold:     x.hold.Hold,
			Attempt:  x.attempt,
			Amount:   x.hold.Amount,
			Captured: strings.HasSuffix(what, "captured"),
			Mode:     holdfast.ModeTest,
			Account:  "acct",
			Payment:  ref,
		})
	case "Refund":
		x.entry(0, &command.Refund{Order: x.hold.Hold.Order(), Reason: holdfast.RefundBuyer})
	case "a dispute":
		x.must(holdfast.OK, &command.Dispute{State: holdfast.DisputeOpened, Payment: ref, Amount: x.hold.Amount})
	case "the dispute is lost":
		x.must(holdfast.OK, &command.Dispute{State: holdfast.DisputeLost, Payment: ref, Amount: x.hold.Amount})
	case "the deadline":
		for next := x.m.state.holds.At(x.m.findHold(x.hold.Hold)).Deadline; x.m.Clock() < next; {
			x.entry(uint32(min(500, (next-x.m.Clock()+999)/1000)))
		}
	case "the refund is done, then fails":
		ack(holdfast.EffectDone, x.hold.Amount.AmountMinor)
		x.must(holdfast.OK, &command.ReportRefunds{
			Payment:       ref,
			RecordedMinor: x.hold.Amount.AmountMinor,
			Refunded:      eur(0),
			Accepted:      true,
		})
	case "the refund fails, MarkRefunded":
		x.applyAction("the refund fails")
		x.act("MarkRefunded")
	case "the notification fails":
		all := x.m.Effects(1, 100)
		x.must(holdfast.OK, &command.AckEffect{
			Effect: all[len(all)-1].ID,
			Result: holdfast.EffectFailed,
			Amount: eur(0),
		})
	case "the capture gets no answer":
		for p, _ := x.m.Attempt(x.hold.Hold, x.attempt); !p.DeadLettered; p, _ = x.m.Attempt(x.hold.Hold, x.attempt) {
			ack(holdfast.EffectRetry, 0)
		}
	case "a refund at the provider":
		x.must(holdfast.OK, &command.ReportRefunds{Payment: ref, Refunded: eur(100), Accepted: true})
	case "the status check is done", "the void is done":
		ack(holdfast.EffectDone, 0)
	case "the capture is done", "the refund is done":
		ack(holdfast.EffectDone, x.hold.Amount.AmountMinor)
	case "the status check fails: not tried", "the void fails", "the capture fails", "the refund fails":
		ack(holdfast.EffectFailed, 0)
	case "the void fails: captured":
		ack(holdfast.EffectFailed, x.hold.Amount.AmountMinor)
	default:
		x.Fatalf("no step is defined for %q", what)
	}
}
