package fsm

import (
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
)

// This file runs the test scripts (transcripts) in testdata/payments. Each block of a script has commands, a line of
// dashes, and the expected output. Each command is on its own line and is applied in its own log entry. The output
// lists the results, seats, orders, payments, and pending effects in the order in which workers get them. Lines
// that begin with # are comments. Example commands:
//
//	rules fee-order=100 tax=1900 keep-fees promo=HALF:50%:2 …   puts the event on sale; its seats 1 to 9 cost 1000
//	h1 = hold ann 1 2                                           units by number
//	quote h1 HALF, begin h1 #1 2000 at-once promo=HALF email     amounts are in minor units of the event's currency
//	sell h1 #1 2000 pi_1, sell h1 free, sell h1 invoiced 2000 ref
//	attach h1 #1 pi_1, fail h1 #1 pi_1
//	unmatched h1 #1 2000 pi_9 captured                              reports an unmatched payment
//	ack 3 done 2000, ack 3 failed 0 expired_card, ack 3 retry, retry 3      effects by number
//	refunds pi_1 2000 0 expired_card                            reports refunds: recorded, refunded, error code
//	returned 3 SEPA-7                                           marks the failed refund 3 as returned by other means
//	refund h1 organizer return 1, dispute pi_1 lost 2000
//	resell h1 2, withdraw h1 2                                  returns ticket 2 for resale; takes it back
//	incarnation 2 reconciled                                    sets the restore epoch
//	wait 10s, restart
var rewriteMoney = flag.Bool("rewrite-payments", false,
	"write the machine's output to testdata/payments/*.txt; review the diff")

func TestPaymentScenarios(t *testing.T) {
	files, err := filepath.Glob("testdata/payments/*.txt")
	if err != nil || len(files) == 0 {
		t.Fatalf("no transcripts: %v", err)
	}
	for _, file := range files {
		t.Run(strings.TrimSuffix(filepath.Base(file), ".txt"), func(t *testing.T) {
			source, err := os.ReadFile(file)
			if err != nil {
				t.Fatal(err)
			}
			got := (&paymentTranscript{shard: newShard(t), holds: map[string]holdfast.HoldID{}}).run(string(source))
			if got == string(source) {
				return
			}
			if *rewriteMoney {
				if err := os.WriteFile(file, []byte(got), 0o644); err != nil {
					t.Fatal(err)
				}
				return
			}
			t.Errorf("%s: the output has changed; -rewrite-payments writes the new one:\n%s", file, got)
		})
	}
}

type paymentTranscript struct {
	*shard
	holds    map[string]holdfast.HoldID
	buyers   []string
	currency holdfast.Currency
	mode     holdfast.PaymentMode
}

func (s *paymentTranscript) run(source string) string {
	var blocks []string
	for _, block := range strings.Split(strings.TrimSpace(source), "\n\n") {
		asked, _, _ := strings.Cut(block, "\n----")
		out := asked
		var answers []string
		for _, line := range strings.Split(asked, "\n") {
			if line = strings.TrimSpace(line); line != "" && !strings.HasPrefix(line, "#") {
				answers = append(answers, s.line(strings.Fields(line)))
			}
		}
		if len(answers) > 0 {
			out += "\n----\n" + strings.Join(append(answers, s.showState()...), "\n")
		}
		blocks = append(blocks, out)
	}
	return strings.Join(blocks, "\n\n") + "\n"
}

// line executes one line of a test script and returns its output.
func (s *paymentTranscript) line(words []string) string {
	name := ""
	if len(words) > 2 && words[1] == "=" {
		name = words[0]
		words = words[2:]
	}
	verb := words[0]
	words = words[1:]
	switch verb {
	case "rules":
		return s.rules(words)
	case "wait":
		d, err := time.ParseDuration(words[0])
		if err != nil {
			s.Fatal(err)
		}
		s.wait(uint32(d.Milliseconds()))
		return "waited " + words[0]
	case "restart":
		s.m = restored(s, snapshot(s, s.m))
		s.checkInvariants()
		return "restarted"
	case "quote":
		q, o := s.m.Quote(theEvent, s.holds[words[0]], promoNamed(append(words, "")[1]))
		if o != holdfast.OK {
			return o.String()
		}
		var lines []string
		for _, l := range q.LineItems {
			lines = append(lines, fmt.Sprintf("%s %d", l.Kind, l.AmountMinor))
		}
		return fmt.Sprintf("%s: total %d", strings.Join(lines, ", "), q.Total.AmountMinor)
	}
	c := s.command(verb, words)
	r := s.entry(0, c)[0]
	if name != "" {
		s.holds[name] = r.Hold
	}
	answer := r.Outcome.String()
	if r.OrderState != 0 {
		answer += ", the order is " + r.OrderState.String()
	}
	if r.Effect != 0 {
		answer += ", " + r.Effect.String()
	}
	return answer
}

func promoNamed(name string) (code holdfast.PromoCode) {
	copy(code[:], name)
	return code
}

// rules executes a "rules" line of a test script: it creates or updates the event, and opens its sale.
func (s *paymentTranscript) rules(words []string) string {
	spec := eventspec.Spec{
		Name:     "hall",
		Currency: "eur",
		Tiers:    []eventspec.Tier{{Name: "std", PriceMinor: 1000}, {Name: "gift"}},
		HoldRules: eventspec.HoldRules{
			HoldTTLMs:     60_000,
			PayWindowMs:   60_000,
			CoolDownMs:    1000,
			ManyOpenHolds: true,
		},
		Sections: []eventspec.Section{
			{Name: "row", Tier: eventspec.TierOf(0), Rows: []eventspec.Row{{Label: "A", First: 0, Seats: 10}}},
			{Name: "gifts", Tier: eventspec.TierOf(1), Capacity: 2},
		},
		PaymentRules: eventspec.PaymentRules{
			Mode:                holdfast.ModeTest,
			Account:             "acct",
			AutoCaptureWindowMs: 120_000,
			PayAgainMs:          60_000,
		},
	}
	c := &spec.PaymentRules
	for _, word := range words {
		key, value, _ := strings.Cut(word, "=")
		switch key {
		case "fee-unit":
			c.FeePerUnitMinor = s.number(value)
		case "fee-order":
			c.FeePerOrderMinor = s.number(value)
		case "fee":
			c.FeeBps = uint16(s.number(value))
		case "tax":
			c.TaxBps = uint16(s.number(value))
		case "least":
			c.MinimumTotalMinor = s.number(value)
		case "included":
			c.TaxIncluded = true
		case "keep-fees":
			c.KeepFees = true
		case "invoices":
			c.AllowInvoices = true
		case "resale":
			spec.Resale.Enabled = true
		case "notify":
			s.must(holdfast.OK, &command.Subscribe{})
		case "live":
			c.Mode = holdfast.ModeLive
		case "currency":
			spec.Currency = holdfast.Currency(value)
		case "price":
			spec.Tiers[0].PriceMinor = s.number(value)
		case "per-buyer":
			spec.HoldRules.SeatsPerBuyer = uint16(s.number(value))
		case "none":
			*c = eventspec.PaymentRules{}
		case "promo":
			parts := strings.Split(value, ":")
			p := eventspec.Promo{Code: promoNamed(parts[0]), UsesMax: uint32(s.number(parts[2]))}
			if percent, ok := strings.CutSuffix(parts[1], "%"); ok {
				p.Bps = uint16(s.number(percent)) * 100
			} else {
				p.AmountMinor = s.number(parts[1])
			}
			c.Promos = append(c.Promos, p)
		default:
			s.Fatalf("unknown rule %q", word)
		}
	}
	view, _ := s.m.Event(theEvent)
	o := s.entry(0, &command.PutEvent{ExpectedVersion: view.Version, Spec: spec})[0].Outcome
	if o == holdfast.OK {
		s.currency = spec.Currency
		s.mode = c.Mode
		s.must(holdfast.OK, &command.SetSale{State: holdfast.SaleOpen})
	}
	return o.String()
}

func (s *paymentTranscript) number(word string) int64 {
	n, err := strconv.ParseInt(word, 10, 64)
	if err != nil {
		s.Fatal(err)
	}
	return n
}

func (s *paymentTranscript) amount(word string) holdfast.Money {
	return holdfast.Money{AmountMinor: s.number(word), Currency: s.currency}
}

func (s *paymentTranscript) buyer(name string) holdfast.BuyerID {
	at := slices.Index(s.buyers, name)
	if at < 0 {
		at = len(s.buyers)
		s.buyers = append(s.buyers, name)
	}
	return buyerNo(byte(at + 1))
}

func has(words []string, word string) bool { return slices.Contains(words, word) }

// command parses one transcript line into a command. Omitted trailing arguments are treated as empty strings.
func (s *paymentTranscript) command(verb string, words []string) command.Command {
	at := func(i int) string { return append(words, "", "", "", "")[i] }
	attempt := func(i int) holdfast.Attempt {
		n, ok := strings.CutPrefix(at(i), "#")
		if !ok {
			s.Fatalf("%q is not a payment attempt", at(i))
		}
		return holdfast.Attempt(s.number(n))
	}
	hold := s.holds[at(0)]
	switch verb {
	case "hold":
		var seats []holdfast.SeatIndex
		for _, w := range words[1:] {
			seats = append(seats, holdfast.SeatIndex(s.number(w)))
		}
		return &command.Hold{Buyer: s.buyer(at(0)), Selections: seatsWanted(seats...)}
	case "begin":
		view, _ := s.m.Hold(hold)
		c := &command.BeginPayment{Buyer: view.Buyer, Hold: hold, Attempt: attempt(1), Amount: s.amount(at(2))}
		for _, w := range words[3:] {
			code, promo := strings.CutPrefix(w, "promo=")
			switch {
			case w == "at-once":
				c.Capture = holdfast.CaptureAutomatic
			case w == "email":
				c.EmailHash = holdfast.EmailHash{1}
			case promo:
				c.Promo = promoNamed(code)
			}
		}
		return c
	case "sell":
		c := &command.Sell{Hold: hold, Amount: s.amount("0"), SaleKind: holdfast.SoldWithoutCharge}
		if at(1) == "invoiced" {
			c.SaleKind = holdfast.SoldByInvoice
			c.Amount = s.amount(at(2))
			c.Payment = at(3)
		} else if at(1) != "free" {
			c.SaleKind = holdfast.SoldByPayment
			c.Attempt = attempt(1)
			c.Amount = s.amount(at(2))
			c.Payment = at(3)
			c.Mode = s.mode
			c.Account = "acct"
		}
		return c
	case "attach":
		return &command.AttachPayment{Hold: hold, Attempt: attempt(1), Payment: at(2)}
	case "fail":
		return &command.FailPayment{Hold: hold, Attempt: attempt(1), Payment: at(2)}
	case "unmatched":
		return &command.ReportUnmatchedPayment{
			Hold:     hold,
			Attempt:  attempt(1),
			Amount:   s.amount(at(2)),
			Payment:  at(3),
			Captured: has(words, "captured"),
			Mode:     s.mode,
			Account:  "acct",
		}
	case "ack":
		result := map[string]holdfast.EffectResult{"done": holdfast.EffectDone, "failed": holdfast.EffectFailed, "retry": holdfast.EffectRetry}[at(1)]
		c := &command.AckEffect{
			Effect:    holdfast.EffectID(s.number(at(0))),
			Result:    result,
			Amount:    s.amount("0"),
			ErrorCode: at(3),
		}
		if at(2) != "" {
			c.Amount = s.amount(at(2))
		}
		return c
	case "retry":
		return &command.RetryEffect{Effect: holdfast.EffectID(s.number(at(0)))}
	case "refunds":
		return &command.ReportRefunds{
			Payment:       at(0),
			RecordedMinor: s.number(at(1)),
			Refunded:      s.amount(at(2)),
			ErrorCode:     at(3),
			Accepted:      true,
		}
	case "returned":
		return &command.MarkRefunded{Effect: holdfast.EffectID(s.number(at(0))), Reference: at(1)}
	case "refund":
		c := &command.Refund{Order: hold.Order(), Reason: holdfast.RefundBuyer, ReturnSeats: has(words, "return")}
		for _, w := range words[1:] {
			if n, err := strconv.Atoi(w); err == nil {
				c.Seats = append(c.Seats, holdfast.SeatIndex(n))
			} else if w == "organizer" {
				c.Reason = holdfast.RefundOrganizer
			}
		}
		return c
	case "resell":
		return &command.ReturnTicket{Order: hold.Order(), Ticket: holdfast.TicketNumber(s.number(at(1)))}
	case "withdraw":
		return &command.WithdrawReturn{Order: hold.Order(), Ticket: holdfast.TicketNumber(s.number(at(1)))}
	case "dispute":
		c := &command.Dispute{Payment: at(0), Amount: s.amount(at(2)), Refundable: has(words, "refundable")}
		for c.State.String() != at(1) {
			c.State++
		}
		if has(words, "second") {
			c.Dispute = 2
		}
		return c
	case "incarnation":
		return &command.SetRestoreEpoch{
			RestoreEpoch: holdfast.RestoreEpoch(s.number(at(0))),
			Reconciled:   has(words, "reconciled"),
		}
	}
	s.Fatalf("unknown command %q", verb)
	return nil
}

// showState prints the seats and the states of orders, payments and the outbox.
func (s *paymentTranscript) showState() (lines []string) {
	c := s.m.StateView()
	defer c.Release()
	states, _, _ := c.Seats(theEvent)
	house := ""
	for _, state := range states[:10] {
		house += string(".hpS#"[state])
	}
	lines = append(lines, "  "+house)
	for o := range c.Orders(theEvent) {
		line := fmt.Sprintf("  order of %v is %s for %d", o.Seats, o.State, o.Amount.AmountMinor)
		var refunded []holdfast.SeatIndex
		for _, t := range o.Tickets {
			if t.Refunded && !t.SeatReturned {
				refunded = append(refunded, t.Seat)
			}
			if t.Status == holdfast.TicketReturned {
				line += fmt.Sprintf(", seat %d for resale", t.Seat)
			}
		}
		if len(refunded) > 0 {
			line += fmt.Sprintf(", %v refunded", refunded)
		}
		if o.Disputed {
			line += ", disputed"
		}
		for _, r := range o.RefundsIn(holdfast.RefundHasFailed) {
			line += fmt.Sprintf(", refund of %d failed", r.AmountMinor)
		}
		for _, r := range o.RefundsIn(holdfast.RefundIsPaid) {
			if r.Method.IsManual() {
				line += fmt.Sprintf(", %d returned by %s", r.AmountMinor, r.Reference)
			}
		}
		lines = append(lines,
			line+map[bool]string{true: ", valid"}[slices.ContainsFunc(o.Tickets, holdfast.Ticket.Valid)])
	}
	for p := range c.Payments(theEvent) {
		line := fmt.Sprintf("  payment #%d %q is %s", p.Attempt, p.Ref, p.State)
		if p.Unmatched {
			line += ", unmatched"
		}
		l := p.Ledger
		for _, part := range []struct {
			name   string
			amount int64
		}{{"captured", l.Captured}, {"to capture", l.Capturing}, {"live", l.NetSales}, {"kept", l.RetainedFees}, {"owed", l.Owed}, {"refunded", l.Refunded},
			{"charged back", l.ChargedBack}, {"overdrawn", l.ChargebackLoss}} {
			if part.amount != 0 {
				line += fmt.Sprintf(", %s %d", part.name, part.amount)
			}
		}
		lines = append(lines, line)
	}
	s.m.DueEffects(100, func(e holdfast.Effect) bool {
		lines = append(lines, fmt.Sprintf("  due %s: %s", e.ID, aboutEffect(e)))
		return true
	})
	for _, e := range s.m.Effects(1, 100) {
		switch {
		case e.State == holdfast.EffectDeadLettered:
			lines = append(lines, fmt.Sprintf("  dead-lettered %s: %s", e.ID, aboutEffect(e)))
		case e.NotBefore > s.m.Clock():
			lines = append(lines, fmt.Sprintf("  in %s %s: %s", s.m.Clock().Until(e.NotBefore), e.ID, aboutEffect(e)))
		}
	}
	return lines
}

func aboutEffect(e holdfast.Effect) string {
	about := e.Kind.String()
	if e.Reason != 0 {
		about += " that it is " + e.Reason.String()
	}
	if e.Attempt != 0 {
		about += fmt.Sprintf(" #%d %q", e.Attempt, e.Payment)
	}
	if e.Kind == holdfast.EffectCapture || e.Kind == holdfast.EffectRefund {
		about += fmt.Sprintf(" %d", e.Amount.AmountMinor)
	}
	if e.BlocksSeats {
		about += ", urgent"
	}
	if e.Code != "" {
		about += ", failed: " + e.Code
	}
	return about
}
