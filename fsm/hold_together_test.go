package fsm

import (
	"fmt"
	"math"
	"testing"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
)

// These tests are about places where two features meet. docs/reference/pairs.md has those of one ticket.

func TestAnOfflineScanIsJudgedAtItsTime(t *testing.T) {
	s := newCheckout(t)
	s.compareWithRestored()
	order := s.paidOrder("pi", 10)
	old := s.codeOf(order, 1)
	before := s.m.WallMs()
	s.wait(1000)
	s.must(holdfast.OK, reseatCommand(order, 10, 0))
	s.wait(1000)
	s.scan(holdfast.ScanReplaced, command.Scan{Ticket: old, Door: "Yard", OfflineMs: s.m.WallMs() - 1})
	s.scan(holdfast.ScanWelcome, command.Scan{Ticket: old, Door: "Yard", OfflineMs: before})
	s.scan(holdfast.ScanAlreadyIn, command.Scan{Ticket: s.codeOf(order, 1), Door: "North"})
}

// Whatever has happened to a ticket, a late scan passes with the code that it had at the door, and with no other.
func TestALateScanKnowsTheCodeOfEveryMoment(t *testing.T) {
	changes := map[string]func(*shard, holdfast.OrderID){
		"reseated": func(s *shard, order holdfast.OrderID) {
			seat := s.ticketNow(order, 1).Seat
			s.must(holdfast.OK, reseatCommand(order, seat, seat+1))
		},
		"transferred": func(s *shard, order holdfast.OrderID) { s.transferTicket(byte(s.index), order, 1) },
		"recalled": func(s *shard, order holdfast.OrderID) {
			s.transferTicket(byte(s.index), order, 1)
			s.must(holdfast.OK, &command.RecallTicket{Order: order, Ticket: 1})
		},
		"readdressed": func(s *shard, order holdfast.OrderID) {
			s.must(holdfast.OK, &command.EmailOrder{Order: order, EmailHash: holdfast.EmailHash{byte(s.index), 1}})
		},
		"untouched": func(*shard, holdfast.OrderID) {},
	}
	for first := range changes {
		for second := range changes {
			t.Run(first+" and "+second, func(t *testing.T) {
				s := newHandovers(t)
				order := s.paidOrder("pi", 10)
				var moments []command.Scan
				for _, change := range []string{"untouched", first, second} {
					changes[change](s, order)
					s.wait(1000)
					moments = append(moments, command.Scan{Ticket: s.codeOf(order, 1), Door: "Yard", OfflineMs: s.m.WallMs()})
					s.wait(1000)
				}
				s.must(holdfast.OK, &command.Refund{Order: order, Reason: holdfast.RefundOrganizer})
				for i, moment := range moments {
					for j, other := range moments {
						scan := moment
						scan.Ticket = other.Ticket
						scan.Scan = holdfast.ScanID{byte(i + 1), byte(j + 1)}
						entered := s.must(holdfast.OK, &scan).Scan.Verdict == holdfast.ScanWelcome
						equal(t, fmt.Sprintf("the code of moment %d enters at moment %d", j, i), entered, other.Ticket == moment.Ticket)
						if entered {
							s.must(holdfast.OK, &command.UndoScan{Scan: scan.Scan})
						}
					}
				}
			})
		}
	}
}

func TestADelayKeepsTheGuestsInside(t *testing.T) {
	s := newCheckout(t, dated)
	scan := command.Scan{Ticket: s.codeOf(s.paidOrder("pi", 10), 1), Door: "North"}
	s.scan(holdfast.ScanWelcome, scan)
	s.must(holdfast.OK, postponeTo(s.m.WallMs()+delayMsMax/2, 0))
	s.scan(holdfast.ScanAlreadyIn, scan)
	s.must(holdfast.OK, postponeTo(9*day, 0))
	s.scan(holdfast.ScanWelcome, scan)
	s.scan(holdfast.ScanAlreadyIn, scan)
}

func TestARefusalBeyondATicketsLimitHasItsVerdict(t *testing.T) {
	s := newCheckout(t)
	scan := command.Scan{Ticket: s.codeOf(s.paidOrder("pi", 10), 1), Door: "North"}
	s.scan(holdfast.ScanWelcome, scan)
	for range holdfast.ScansPerTicketMax/2 - 1 {
		s.scan(holdfast.ScanAlreadyIn, scan)
	}
	scan.Scan = holdfast.ScanID{1}
	equal(t, "verdict", s.must(holdfast.ScansFull, &scan).Scan.Verdict, holdfast.ScanAlreadyIn)
}

func TestAKeptSeatStaysBlockedWhenTheRestIsRefunded(t *testing.T) {
	s := newCheckout(t)
	order := s.paidOrder("pi", 10, 11)
	s.must(holdfast.OK, ofSeats(order, 10))
	s.must(holdfast.OK, &command.Refund{Order: order, Reason: holdfast.RefundBuyer, ReturnSeats: true})
	equal(t, "seats", fmt.Sprint(s.states(10, 11)), "[blocked available]")
}

func TestAResaleRefundsNoMoreThanItEarns(t *testing.T) {
	for _, price := range []int64{500, 9000} {
		s := newCheckout(t, func(spec *eventspec.Spec) { spec.Resale.Enabled = true })
		first := s.paidOrder("pi_1", 0)
		s.must(holdfast.OK, &command.ReturnTicket{Order: first, Ticket: 1})
		e, _ := s.m.Event(theEvent)
		spec := e.Spec.Clone()
		spec.Tiers[0].PriceMinor = price
		s.must(holdfast.OK, &command.PutEvent{ExpectedVersion: e.Version, Spec: spec, Confirm: true})
		s.paidOrder("pi_2", 0)
		o := s.orderOf(first)
		equal(t, "the refund", o.Ledger.Owed+o.Ledger.Refunded, min(price, o.Amount.AmountMinor))
		equal(t, "the fees of an event that has none", s.figures().Total.FeesMinor, 0)
	}
}

func TestASeatThatACodeGivesAwayIsRefundedInFull(t *testing.T) {
	s := newCheckout(t, func(spec *eventspec.Spec) {
		spec.Resale.Enabled = true
		spec.PaymentRules.Promos = []eventspec.Promo{{Code: holdfast.PromoCode{7}, Bps: eventspec.BpsMax}}
	})
	first := s.paidOrder("pi_1", 0)
	s.must(holdfast.OK, &command.ReturnTicket{Order: first, Ticket: 1})
	s.must(holdfast.OK, &command.Sell{Hold: s.hold(2, 0).Hold, SaleKind: holdfast.SoldWithoutCharge, Amount: eur(0),
		Promo: holdfast.PromoCode{7}})
	o := s.orderOf(first)
	equal(t, "the refund", o.Ledger.Owed+o.Ledger.Refunded, o.Amount.AmountMinor)
}

func TestTheCashReportCountsAPayoutUnderItsOwnMethod(t *testing.T) {
	s := newCheckout(t)
	order := s.paidOrder("pi", 0)
	s.must(holdfast.OK, &command.Refund{Order: order, Reason: holdfast.RefundBuyer, Method: holdfast.InCash})
	equal(t, "cash report", s.cashReport(0, math.MaxInt64), "[{ cash eur 0 0 0 0 0 5000}]")
}

func TestStaffCanLeaveOutTheFees(t *testing.T) {
	s := newTaxedSale(t)
	sale := command.Sell{Hold: s.hold(1, 0).Hold, SaleKind: holdfast.SoldForCash, Amount: eur(6000)}
	s.must(holdfast.AmountMismatch, new(sale))
	sale.WithoutFees = true
	s.must(holdfast.OK, &sale)
	s.mustHaveLedger(sale.Hold.Order(), "sale 6000, #1 6000/1000")
}

func TestAClassSitsInRowsBehindEachOther(t *testing.T) {
	s := newSale(t, func(spec *eventspec.Spec) {
		spec.Allocations = nil
		spec.Sections = []eventspec.Section{{Name: "Stalls", Tier: eventspec.TierOf(0)}}
		for row := range 6 {
			spec.Sections[0].Rows = append(spec.Sections[0].Rows, eventspec.Row{Label: fmt.Sprint(row), First: 1, Seats: 10})
		}
	})
	s.must(holdfast.OK, &command.Block{Seats: []holdfast.SeatIndex{15}}) // with this row, the class would need four
	class := func(count uint8) *command.StaffHold {
		return &command.StaffHold{Selections: []command.SeatSelection{{Kind: command.SelectBest,
			Section: holdfast.AnySection, Tier: holdfast.AnyTier, Count: count, Adjacent: true}}}
	}
	rows := map[holdfast.SeatIndex]int{}
	for _, seat := range s.must(holdfast.OK, class(28)).Seats {
		rows[seat/10]++
	}
	equal(t, "seats by row", fmt.Sprint(rows), "map[2:10 3:9 4:9]")
	s.must(holdfast.NotEnough, class(20))
}

func TestATierAndAnAddOnCanBeRenamedAfterASale(t *testing.T) {
	s := newCheckout(t, func(spec *eventspec.Spec) { spec.AddAddOn("Praking", 500, 2, 2) })
	s.paidOrder("pi", 0)
	before, _ := s.m.Event(theEvent)
	spec := before.Spec.Clone()
	spec.Tiers[0].Name = "Corrected"
	spec.Tiers[len(spec.Tiers)-1].Name = "Parking"
	spec.Sections[len(spec.Sections)-1].Name = "Parking"
	s.must(holdfast.ConfirmationRequired, &command.PutEvent{ExpectedVersion: before.Version, Spec: spec})
	s.must(holdfast.OK, &command.PutEvent{ExpectedVersion: before.Version, Spec: spec, Confirm: true})
	after, _ := s.m.Event(theEvent)
	equal(t, "nothing is added or removed", eventspec.Equal(after.Spec, spec), true)
	equal(t, "the seats", after.Total, before.Total)
}

// Of three tickets for 4,990 krónur with 24 % included, one has a share of 965, where its net of 4,025 would need 966.
func TestEachCreditNoteHasTheTaxOfItsOwnSum(t *testing.T) {
	s := newCheckout(t, func(spec *eventspec.Spec) {
		spec.Currency = "isk"
		spec.Tiers[0].PriceMinor = 4990
		spec.PaymentRules.TaxBps = 2400
		spec.PaymentRules.TaxIncluded = true
	})
	s.compareWithRestored()
	sale := &command.Sell{Hold: s.hold(1, 0, 1, 2).Hold, SaleKind: holdfast.SoldForCash,
		Amount: holdfast.Money{AmountMinor: 3 * 4990, Currency: "isk"}}
	s.must(holdfast.OK, sale)
	for seat := range holdfast.SeatIndex(3) {
		s.must(holdfast.OK, ofSeats(sale.Hold.Order(), seat))
	}
	receipts, _ := s.m.OrderReceipts(theEvent, sale.Hold.Order())
	for _, note := range receipts[1:] {
		equal(t, note.Number, note.Taxes().Sum().TaxMinor, -966)
		equal(t, "lines", len(note.Lines), 1)
	}
}

func TestAnAddOnCanBeReturned(t *testing.T) {
	s := newCheckout(t, func(spec *eventspec.Spec) {
		spec.Resale.Enabled = true
		spec.AddAddOn("Parking", 500, 2, 2)
	})
	r := s.must(holdfast.OK, &command.Hold{Buyer: buyerNo(1), Selections: append(seatsWanted(0),
		command.SeatSelection{Kind: command.SelectAddOn, Section: 3, Count: 1})})
	quote, _ := s.m.Quote(theEvent, r.Hold, holdfast.PromoCode{})
	r.Amount = quote.Total
	s.must(holdfast.OK, begin(r, 1))
	order := s.must(holdfast.OK, paidBy(r, 1, "pi")).Hold.Order()
	s.finishEffects()
	s.must(holdfast.OK, &command.ReturnTicket{Order: order, Ticket: 2})
}

func TestAReturnedTicketThatHadEnteredWaitsForStaff(t *testing.T) {
	s := newCheckout(t, func(spec *eventspec.Spec) { spec.Resale.Enabled = true })
	order := s.paidOrder("pi", 10)
	code := s.codeOf(order, 1)
	before := s.m.WallMs()
	s.wait(1000)
	s.must(holdfast.OK, &command.ReturnTicket{Order: order, Ticket: 1})
	s.must(holdfast.OK, &command.Hold{Buyer: buyerNo(2), Selections: seatsWanted(10)})
	equal(t, "before the scan arrives", s.figures().Problems.UsedReturns.Count, 0)
	s.must(holdfast.OK, &command.Scan{Scan: holdfast.ScanID{1}, Ticket: code, Door: "Yard", OfflineMs: before})
	equal(t, "afterwards", s.figures().Problems.UsedReturns.Count, 1)
}

func TestIDsDecideWhichPartIsWhich(t *testing.T) {
	s := newCheckout(t, func(spec *eventspec.Spec) {
		spec.AddAddOn("Parking", 500, 2, 2)
		spec.AddAddOn("Programme", 300, 2, 2)
	})
	s.paidOrder("pi", 0)
	before, _ := s.m.Event(theEvent)
	tier := len(before.Spec.Tiers) - 2
	section := len(before.Spec.Sections) - 2
	for _, c := range []struct {
		written []string
		ids     []string
		want    string // the stored add-ons, in the order of their indexes
	}{
		{[]string{"Backstage", "Programme"}, []string{"parking", ""}, "[Backstage Programme]"},
		{[]string{"Backstage", "Programme"}, []string{"", ""}, "[Parking Programme Backstage]"},
		{[]string{"Programme", "Parking"}, []string{"parking", "programme"}, "[Programme Parking]"},
		{[]string{"Programme", "Parking"}, []string{"", ""}, "[Parking Programme]"},
		{[]string{"Parking", "Programme"}, []string{"other", ""}, "[Parking (2) Programme Parking]"},
		{[]string{"Parking", "Bar"}, []string{"programme", ""}, "[Parking (2) Parking Bar]"},
		{[]string{"Parking", "Parking (2)"}, []string{"other", "programme"}, "[Parking (3) Parking (2) Parking]"},
	} {
		spec := before.Spec.Clone()
		for i, name := range c.written {
			spec.Tiers[tier+i].ID = c.ids[i]
			spec.Tiers[tier+i].Name = name
			spec.Sections[section+i].Name = name
		}
		plan, _ := s.m.Plan(theEvent, &spec)
		if plan.Refusal != nil {
			t.Fatalf("%v: %v, want no refusal", c, plan.Refusal)
		}
		var got []string
		for _, addOn := range plan.Next.Tiers[tier:] {
			got = append(got, addOn.Name)
		}
		equal(t, fmt.Sprint(c.written, c.ids), fmt.Sprint(got), c.want)
	}
}

func TestRenamingWhatABuyerHoldsOrHasBoughtNeedsAConfirmation(t *testing.T) {
	for state, take := range map[string]func(*shard){
		"available": func(*shard) {},
		"held":      func(s *shard) { s.hold(1, 0) },
		"sold":      func(s *shard) { s.paidOrder("pi", 0) },
	} {
		for field, rename := range map[string]func(*eventspec.Spec){
			"tiers":       func(spec *eventspec.Spec) { spec.Tiers[0].Name = "Backstage" },
			"price_types": func(spec *eventspec.Spec) { spec.Prices.Types[0].Name = "Patron" },
		} {
			s := newCheckout(t, func(spec *eventspec.Spec) { spec.Prices.Types = []eventspec.PriceType{{Name: "Adult"}} })
			take(s)
			before, _ := s.m.Event(theEvent)
			spec := before.Spec.Clone()
			rename(&spec)
			plan, _ := s.m.Plan(theEvent, &spec)
			asks := len(plan.Impacts) == 1 && plan.Impacts[0].Field == field
			if want := state != "available"; asks != want {
				t.Errorf("%s, %s: got the impacts %v (%v), want one: %t", state, field, plan.Impacts, plan.Refusal, want)
			}
		}
	}
}
