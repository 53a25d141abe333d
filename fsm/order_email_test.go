package fsm

import (
	"testing"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
)

// An event without payment rules sends the same emails and webhooks as one with them.
func TestEmailsDoNotDependOnPaymentRules(t *testing.T) {
	for name, rules := range map[string]eventspec.PaymentRules{
		"with":    {Mode: holdfast.ModeTest, Account: "acct", AllowInvoices: true},
		"without": {},
	} {
		t.Run(name, func(t *testing.T) {
			s := newSale(t, func(spec *eventspec.Spec) {
				spec.PaymentRules = rules
				spec.Tiers[0].PriceMinor = 0
			})
			s.must(holdfast.OK, &command.Subscribe{})
			next := holdfast.EffectID(1)
			added := func(want ...string) {
				t.Helper()
				var got []string
				for _, x := range s.m.Effects(next, 10) {
					got = append(got, x.Kind.String()+" "+x.Reason.String())
					next = x.ID + 1
				}
				equalAll(t, "new effects", got, want...)
			}
			sell := func(r command.Result, kind holdfast.SaleKind, address holdfast.EmailHash) holdfast.OrderID {
				t.Helper()
				sold := s.must(holdfast.OK, &command.Sell{
					Hold:      r.Hold,
					SaleKind:  kind,
					Amount:    r.Amount,
					EmailHash: address,
				})
				equal(t, "state", sold.OrderState, holdfast.OrderPaid)
				return r.Hold.Order()
			}

			free := sell(s.hold(1, 1), holdfast.SoldWithoutCharge, holdfast.EmailHash{1})
			added("receipt paid", "notify paid")
			sell(s.hold(2, 45), holdfast.SoldByInvoice, holdfast.EmailHash{2})
			added("receipt paid", "notify paid")
			anonymous := sell(s.hold(3, 3), holdfast.SoldWithoutCharge, holdfast.EmailHash{})
			added("notify paid")

			s.must(holdfast.OrderWithoutEmail, &command.EmailOrder{Order: anonymous})
			s.must(holdfast.OK, &command.EmailOrder{Order: anonymous, EmailHash: holdfast.EmailHash{3}})
			added("notify address_changed", "receipt paid")
			s.must(holdfast.OK, &command.EmailOrder{Order: free, EmailHash: holdfast.EmailHash{4}})
			added("notify address_changed", "receipt address_changed", "receipt paid")
			s.must(holdfast.OK, &command.ReseatOrder{
				Order: free,
				From:  []holdfast.SeatIndex{1},
				To:    []holdfast.SeatIndex{2},
			})
			added("receipt reseated", "notify reseated")
		})
	}
}
