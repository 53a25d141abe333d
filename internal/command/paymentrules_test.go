package command_test

import (
	"bytes"
	"encoding/hex"
	"fmt"
	"slices"
	"testing"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/command"
)

// priced returns an event with payment rules that include fees, tax and promotions.
func priced() command.EventSpec {
	s := wide(1, 1)
	s.PaymentRules = command.PaymentRules{
		Mode: holdfast.ModeTest, Account: "acct_1", FeePerUnitMinor: 1, FeePerOrderMinor: 2, FeeBps: 3, KeepFees: true, TaxBps: 4, MinimumTotalMinor: 5,
		PayAgainMs: 6, AutoCaptureWindowMs: 7, AllowInvoices: true, Promos: []command.Promo{{Code: holdfast.PromoCode{8}, Bps: 9, UsesMax: 10}, {Code: holdfast.PromoCode{9}, AmountMinor: 11}},
	}
	return s
}

// TestThePaymentRulesBlockIsPinned: the payment rules are an optional block at the end of an encoded event description.
// Its format must not change, because existing logs contain it.
func TestThePaymentRulesBlockIsPinned(t *testing.T) {
	with := priced()
	without := with
	without.PaymentRules = command.PaymentRules{}
	block, ok := bytes.CutPrefix(with.Append(nil), without.Append(nil))
	const want = "02" + "6e00" + "01" + "06616363745f31" + "0100000000000000" + "0200000000000000" + "0300" + "01" + "0400" + "00" + "0500000000000000" +
		"06000000" + "07000000" + "01" + "00" + "0200" + "08000000000000000000000000000000" + "0900" + "0000000000000000" + "0a000000" +
		"09000000000000000000000000000000" + "0000" + "0b00000000000000" + "00000000"
	if got := hex.EncodeToString(block); !ok || got != want {
		t.Errorf("the block is\n%s, want\n%s", got, want)
	}
}

// TestBlocksAreRefused: the optional blocks at the end of an event description are refused if they are repeated,
// unknown, truncated or too long.
func TestBlocksAreRefused(t *testing.T) {
	plain, queued, paid := wide(1, 1), wide(1, 1), priced()
	queued.Queue.Enabled = true
	bare := plain.Append(nil)
	queue, payment := queued.Append(nil)[len(bare):], paid.Append(nil)[len(bare):]
	longer := append(bytes.Clone(queue), 0)
	longer[1]++
	for name, blocks := range map[string][]byte{
		"the queue twice":      slices.Concat(queue, queue),
		"the payment twice":    slices.Concat(payment, payment),
		"an unknown tag":       {200, 0, 0},
		"tag 0":                {0, 0, 0},
		"the queue cut off":    queue[:len(queue)-1],
		"the payment cut off":  payment[:len(payment)-1],
		"a truncated head":     payment[:2],
		"all zero":             slices.Concat(payment[:3], make([]byte, 1+1+8+8+2+1+2+1+8+4+4+1+1+2)),
		"an extra byte behind": append(bytes.Clone(payment), 0),
		"an extra byte inside": longer,
	} {
		if _, err := command.DecodeSpec(slices.Concat(bare, blocks)); fieldOf(err) != "body" {
			t.Errorf("%s: %v", name, err)
		}
	}
	if _, err := command.DecodeSpec(slices.Concat(bare, queue, payment)); err != nil {
		t.Error(err)
	}
}

// Invalid payment rules must be refused with an error that names the invalid field.
func TestPaymentRulesAreRefused(t *testing.T) {
	two := []command.Promo{{Code: holdfast.PromoCode{2}, Bps: 1}, {Code: holdfast.PromoCode{1}, Bps: 1}}
	for _, c := range []struct {
		field  string
		change func(*command.PaymentRules)
	}{
		{"checkout.mode", func(c *command.PaymentRules) { c.Mode = 0 }},
		{"checkout.mode", func(c *command.PaymentRules) { c.Mode = 3 }},
		{"checkout.account", func(c *command.PaymentRules) { c.Account = "" }},
		{"checkout.fee_per_unit", func(c *command.PaymentRules) { c.FeePerUnitMinor = -1 }},
		{"checkout.fee_per_order", func(c *command.PaymentRules) { c.FeePerOrderMinor = command.PriceMinorMax + 1 }},
		{"checkout.least", func(c *command.PaymentRules) { c.MinimumTotalMinor = -1 }},
		{"checkout.fee", func(c *command.PaymentRules) { c.FeeBps = command.BpsMax + 1 }},
		{"checkout.fee", func(c *command.PaymentRules) { c.TaxBps = command.BpsMax + 1 }},
		{"checkout.pay_again", func(c *command.PaymentRules) { c.PayAgainMs = command.DurationMsMax + 1 }},
		{"checkout.promos[1]", func(c *command.PaymentRules) { c.Promos = two }},
		{"checkout.promos[1]", func(c *command.PaymentRules) { c.Promos = []command.Promo{two[0], two[0]} }},
		{"checkout.promos[0]", func(c *command.PaymentRules) { c.Promos = []command.Promo{{Bps: 1}} }},
		{"checkout.promos[0]", func(c *command.PaymentRules) { c.Promos = []command.Promo{{Code: holdfast.PromoCode{1}}} }},
		{"checkout.promos[0]", func(c *command.PaymentRules) {
			c.Promos = []command.Promo{{Code: holdfast.PromoCode{1}, Bps: 1, AmountMinor: 1}}
		}},
		{"checkout.promos", func(c *command.PaymentRules) { c.Promos = make([]command.Promo, command.PromosMax+1) }},
		{"", func(*command.PaymentRules) {}},
	} {
		s := priced()
		c.change(&s.PaymentRules)
		if err := s.Validate(); c.field == "" && err != nil || c.field != "" && fieldOf(err) != c.field {
			t.Errorf("error %v, want field %q", err, c.field)
		}
	}
}

// TestQuotesRoundEachLineItemHalfUp checks the line items of orders in currencies with 0, 2 and 3 decimals. All amounts
// are in minor units.
func TestQuotesRoundEachLineItemHalfUp(t *testing.T) {
	half, tenEuro := &command.Promo{Bps: 5000}, &command.Promo{AmountMinor: 1000}
	for _, c := range []struct {
		name  string
		rules command.PaymentRules
		seats int64
		units int
		promo *command.Promo
		want  command.Quote
	}{
		{"only seats", command.PaymentRules{}, 5000, 2, nil, command.Quote{SeatsMinor: 5000, TotalMinor: 5000}},
		{"fees of all kinds", command.PaymentRules{FeePerUnitMinor: 100, FeePerOrderMinor: 50, FeeBps: 250}, 5010, 2, nil,
			// The fee is 2*100 for the seats, 50 for the order, and 2.5% of 5010 = 125.25, rounded to 125.
			command.Quote{SeatsMinor: 5010, FeeMinor: 200 + 50 + 125, TotalMinor: 5385}},
		{"half a minor unit is rounded up", command.PaymentRules{FeeBps: 50}, 100, 1, nil, command.Quote{SeatsMinor: 100, FeeMinor: 1, TotalMinor: 101}},
		{"less than half is rounded down", command.PaymentRules{FeeBps: 49}, 100, 1, nil, command.Quote{SeatsMinor: 100, TotalMinor: 100}},
		{"tax on top of seats and fees", command.PaymentRules{FeePerOrderMinor: 100, TaxBps: 1900}, 1000, 1, nil,
			command.Quote{SeatsMinor: 1000, FeeMinor: 100, TaxMinor: 209, TotalMinor: 1309}},
		{"tax contained", command.PaymentRules{FeePerOrderMinor: 100, TaxBps: 1900, TaxIncluded: true}, 1000, 1, nil,
			// The 19% tax contained in 1100 is 1100*19/119 = 175.63, rounded to 176.
			command.Quote{SeatsMinor: 1000, FeeMinor: 100, TaxIncludedMinor: 176, TotalMinor: 1100}},
		{"50 % off an odd amount", command.PaymentRules{}, 4999, 1, half, command.Quote{SeatsMinor: 4999, DiscountMinor: 2500, TotalMinor: 2499}},
		{"a fixed discount", command.PaymentRules{TaxBps: 1000}, 5000, 1, tenEuro, command.Quote{SeatsMinor: 5000, DiscountMinor: 1000, TaxMinor: 400, TotalMinor: 4400}},
		{"a discount larger than the price, so no fee", command.PaymentRules{FeePerOrderMinor: 300}, 900, 1, tenEuro, command.Quote{SeatsMinor: 900, DiscountMinor: 900}},
		{"no fee for free seats", command.PaymentRules{FeePerUnitMinor: 100}, 0, 3, nil, command.Quote{}},
		{"the largest amounts", command.PaymentRules{FeePerUnitMinor: command.PriceMinorMax, FeePerOrderMinor: command.PriceMinorMax, FeeBps: 10000, TaxBps: 10000},
			command.PriceMinorMax * 64, 64, nil, command.Quote{SeatsMinor: 64e11, FeeMinor: 64e11 + 1e11 + 64e11, TaxMinor: 193e11, TotalMinor: 386e11}},
	} {
		got := c.rules.Quote(c.seats, c.units, c.promo)
		if got != c.want {
			t.Errorf("%s: %+v, want %+v", c.name, got, c.want)
		}
		sum := int64(0)
		for _, l := range got.LineItems() {
			if l.Kind != holdfast.LineItemTaxIncluded {
				sum += l.AmountMinor
			}
		}
		if sum != got.TotalMinor {
			t.Errorf("%s: the line items %v add up to %d, the total is %d", c.name, got.LineItems(), sum, got.TotalMinor)
		}
	}
	if d := fmt.Sprint(holdfast.CurrencyDecimals("jpy"), holdfast.CurrencyDecimals("eur"), holdfast.CurrencyDecimals("kwd")); d != "0 2 3" {
		t.Errorf("decimals of yen, euro and dinar: %s", d)
	}
}
