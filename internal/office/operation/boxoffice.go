package operation

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/view"
	"github.com/holdfast-db/holdfast/internal/office/report"
	"github.com/holdfast-db/holdfast/internal/protocol/apikey"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/store/person"
	"github.com/holdfast-db/holdfast/internal/web/checkout"
)

func init() {
	handle(organizer.Sell, sell)
	handleChange(organizer.CancelInvoice, func(c *Call, in *organizer.InvoiceCancellation) error {
		o, err := c.Order(in.Order)
		if err != nil {
			return err
		}
		return explainUsed(c.send(&command.CancelInvoice{Order: o.ID, EvenIfUsed: in.EvenIfUsed}))
	}, showOrder)
	handle(organizer.GetCashReport, cashReport)
}

func notSold(field, format string, args ...any) error {
	return &holdfast.Error{Kind: holdfast.Invalid, Op: "sell", Field: field,
		Message: fmt.Sprintf(format, args...) + "; nothing was sold"}
}

func sell(c *Call, in *organizer.SellRequest) (out organizer.Order, err error) {
	by, err := parseSaleKind(in.By)
	if err != nil {
		return out, err
	}
	if err := in.Metadata.Validate(); err != nil {
		return out, err
	}
	// The hold has the key, and makes the sale happen once. The key is remembered too, to refuse another buyer or payment
	// method under it.
	request, repeated, err := c.lookUpKey(organizer.Sell.Row, in)
	if err != nil {
		return out, err
	}
	h, err := c.holdToSell(in)
	if err != nil {
		return out, err
	}
	if err := c.sellHold(in, by, &h); err != nil {
		if in.Hold == "" && h.State == holdfast.HoldHeld && !retryNeedsHold(err) {
			// If this fails too, the hold expires.
			_ = c.Client.Release(c, client.HoldRef{Event: c.Event.EventRef, Hold: h.ID, Buyer: h.Buyer})
		}
		return out, err
	}
	if !repeated {
		c.rememberKey(request)
	}
	o, err := c.finder().Order(c, h.ID.Order())
	if err != nil {
		return out, &holdfast.Error{Kind: holdfast.Unknown, Op: "sell", Err: err,
			Message: fmt.Sprintf("%s is sold, but could not be read", h.ID.Order())}
	}
	return c.ShowOrder(o), nil
}

// retryNeedsHold reports whether a request that has failed may be repeated, and then gets the same hold by its key.
func retryNeedsHold(err error) bool {
	return errors.Is(err, holdfast.Unknown) || errors.Is(err, holdfast.Unavailable) || errors.Is(err, holdfast.Overloaded)
}

func checkTotal(in *organizer.SellRequest, total holdfast.Money) error {
	if in.TotalMinor != nil && *in.TotalMinor != total.AmountMinor {
		return notSold("total_minor", "the tickets cost %s %s now", total.Decimal(), strings.ToUpper(string(total.Currency)))
	}
	return nil
}

// holdToSell reads the hold that a sale names, or makes one of its selection. The hold may be sold already.
func (c *Call) holdToSell(in *organizer.SellRequest) (holdfast.Hold, error) {
	selections := Selections(&in.Selection)
	switch {
	case in.Hold == "" && len(selections) == 0:
		return holdfast.Hold{}, notSold("seats", "give seats, best, wheelchair, general or a hold")
	case in.Hold == "":
		h, err := c.Client.StaffHold(c, client.StaffHoldRequest{IdempotencyKey: c.key(in.IdempotencyKey),
			Event: c.Event.EventRef, Selections: selections, Allocation: in.Allocation, PriceTypes: in.PriceTypes,
			Code: parseAccessCode(in.AccessCode), Price: holdfast.ChoosePrice(in.PriceMinor),
			Donation: holdfast.ChoosePrice(in.DonationMinor)})
		return h, explainCode(err)
	case in.AccessCode != "":
		return holdfast.Hold{}, notSold("access_code", "give it when you make or change the hold")
	case in.DonationMinor != nil:
		return holdfast.Hold{}, notSold("donation_minor", "give it when you make or change the hold")
	case in.PriceMinor != nil:
		return holdfast.Hold{}, notSold("price_minor", "give it when you make or change the hold")
	case len(selections)+len(in.PriceTypes) > 0:
		return holdfast.Hold{}, notSold("hold", "give either a hold, or seats and price types")
	}
	id, err := holdfast.ParseHoldID(in.Hold)
	if err != nil {
		return holdfast.Hold{}, notSold("hold", "it must be hold_ followed by 32 hex digits")
	}
	return c.DataClient.GetHold(c, c.Event.EventRef, id)
}

// Selections returns a selection in the terms of package client.
func Selections(s *organizer.Selection) (all []client.Selection) {
	if len(s.Seats) > 0 {
		all = append(all, client.Seats(s.Seats))
	}
	if s.Best != 0 {
		all = append(all, client.Best{Count: s.Best, Section: s.Section, Tier: s.Tier, AllowSplit: s.AllowApart})
	}
	if s.Wheelchair != 0 {
		all = append(all, client.Wheelchair{Companions: s.Wheelchair - 1, Section: s.Section, Tier: s.Tier})
	}
	if s.General != 0 {
		all = append(all, client.General{Count: s.General, Section: s.Section})
	}
	for _, name := range slices.Sorted(maps.Keys(s.AddOns)) {
		all = append(all, client.AddOn{Name: name, Count: s.AddOns[name]})
	}
	return all
}

// sellHold stores the customer's data, and sells the hold. If that is sold already, it changes nothing, and succeeds if
// the sale was the same.
func (c *Call) sellHold(in *organizer.SellRequest, by holdfast.SaleKind, h *holdfast.Hold) (err error) {
	discount, err := parseDiscount(&in.Discount)
	if err != nil {
		return err
	}
	sale := client.SellRequest{Event: c.Event.EventRef, Hold: h.ID, SaleKind: by,
		Payment: strings.TrimSpace(in.Reference), InvoiceOpen: by == holdfast.SoldByInvoice && !in.Paid,
		WithoutFees: discount.WithoutFees, Metadata: in.Metadata}
	if by != holdfast.SoldComplimentary { // which takes the whole price off
		sale.DiscountBps = discount.Bps
		sale.DiscountMinor = discount.AmountMinor
		sale.Promo = discount.Promo
	}
	customer := person.Person{Name: strings.TrimSpace(in.Name)}
	if customer.Email, err = optionalAddress(in.Email); err != nil {
		return err
	}
	if in.Billing != nil {
		if customer.Billing, err = person.CleanBilling(person.Billing(*in.Billing)); err != nil {
			return err
		}
	}
	isSold := h.State == holdfast.HoldSold
	if len(sale.Payment) > holdfast.PaymentRefBytesMax {
		return notSold("reference", "shorten it by %d characters", len([]rune(sale.Payment[holdfast.PaymentRefBytesMax:])))
	}
	if sale.Amount, err = c.totalOf(in, h); err != nil {
		return err
	}
	if !isSold {
		if err := checkTotal(in, sale.Amount); err != nil {
			return err
		}
		asked, err := c.staffQuestions(h)
		if err != nil {
			return err
		}
		if customer.Answers, err = checkAnswers(c.Event, asked, in); err != nil {
			return err
		}
		customer.Consent = person.ConsentIn(customer.Answers, &c.Event.Spec, strings.Clone, c.now())
	}
	if customer != (person.Person{}) && c.Vault == nil {
		return notSold("master-keys-file", "names, addresses and answers need the master keys")
	}
	if !customer.Email.IsZero() {
		if customer, err = person.Clean(customer); err != nil {
			return err
		}
		sale.EmailHash = c.Vault.EmailHash(c.Event.Spec.Organization, customer.Email)
	}
	if by != holdfast.SoldComplimentary && !h.HasPaymentLink {
		if sale.Amount, err = c.dueOf(in, h, sale.Amount); err != nil {
			return err
		}
		if err := checkDue(in, sale.Amount); err != nil {
			return err
		}
	}
	if !isSold && !h.HasPaymentLink { // the shard refuses to sell a link's hold, which must keep its customer
		if err := c.storeCustomer(h.ID, customer); err != nil {
			return err
		}
	}
	if by == holdfast.SoldComplimentary {
		sale.Amount.AmountMinor = 0
	}
	// The shard would also accept a repeat without a key, but the audit log would then show two sales.
	sale.IdempotencyKey = fmt.Sprint(by, sale.Amount, sale.Payment, sale.InvoiceOpen, sale.EmailHash, discount)
	_, err = c.Client.Sell(c, sale)
	return err
}

// storeCustomer stores the personal data of a sale. If staff have entered none, the buyer of an unfinished checkout
// stays, but without the answers for tickets: the hold's seats, and so the tickets' numbers, may have changed since.
func (c *Call) storeCustomer(hold holdfast.HoldID, entered person.Person) error {
	if entered != (person.Person{}) {
		return c.storeBuyer(hold, entered)
	}
	if c.Vault == nil || len(c.Event.Spec.AllQuestions()) == 0 {
		return nil
	}
	earlier, _, err := c.Vault.Lookup(c, person.StoreOf(c.DataClient), c.Event.EventRef, hold)
	if err != nil {
		return err
	}
	kept := earlier
	kept.Answers, _ = person.NewAnswers(earlier.Answers.For(person.WholeOrder)) // cannot fail: they are no more than before
	if kept != earlier {
		return c.storeBuyer(hold, kept)
	}
	return nil
}

// totalOf returns what a hold costs in a sale or, if it is sold, what it was sold for.
func (c *Call) totalOf(in *organizer.SellRequest, h *holdfast.Hold) (holdfast.Money, error) {
	discount, err := parseDiscount(&in.Discount)
	if err == nil && h.State == holdfast.HoldSold {
		return c.soldTotal(h.ID.Order())
	}
	if err != nil || discount == (holdfast.Discount{}) {
		return h.Total(), err
	}
	quote, err := c.discountedQuote(h.ID, discount)
	return quote.Total, err
}

// checkAnswers returns the answers of a sale. Its error lists the event's questions.
func checkAnswers(e *view.Event, asked checkout.Asked, in *organizer.SellRequest) (person.Answers, error) {
	if in.SkipQuestions && len(in.Answers) == 0 {
		return person.Answers{}, nil
	}
	left := maps.Clone(in.Answers)
	values := map[string]string{}
	for q, about := range asked {
		if list := left[q.Name]; len(list) > 0 {
			values[checkout.AnswerKey(q.Name, about)] = list[0]
			left[q.Name] = list[1:]
		}
	}
	for name, rest := range left {
		if len(rest) > 0 {
			return person.Answers{}, notSold("answers", "%.40q is not a question, or has too many answers", name)
		}
	}
	answers, err := checkout.CheckAnswers(asked, values)
	if invalid, ok := errors.AsType[*holdfast.Error](err); ok && invalid.Field != "answers" {
		var questions []string
		for _, q := range e.Spec.AskedQuestions() {
			questions = append(questions, describeQuestion(q))
		}
		name, _, _ := strings.Cut(strings.TrimPrefix(invalid.Field, checkout.AnswerFieldPrefix), ".")
		err = notSold("answers", "%s: an answer is missing or invalid; the questions are %s", name,
			strings.Join(questions, ", "))
	}
	return answers, err
}

func describeQuestion(q eventspec.Question) string {
	form := cmp.Or(strings.Join(q.Choices, " | "), "one line")
	if q.Kind.IsCheckbox() {
		form = person.Yes
	}
	if q.PerTicket {
		form += ", for each ticket"
	}
	if !q.Required {
		form += ", optional"
	}
	return fmt.Sprintf("%s: %s (%s)", q.Name, q.Label, form)
}

func cashReport(c *Call, in *organizer.CashReportRequest) (out organizer.CashReport, err error) {
	day, err := time.Parse(time.DateOnly, in.Day)
	if err != nil {
		return out, &holdfast.Error{Kind: holdfast.Invalid, Field: "day", Message: "give a date such as 2027-03-12"}
	}
	out = organizer.CashReport{Day: in.Day, Totals: []view.CashierTotal{}}
	events, err := report.EventsWithCashReport(c, c.Client, c.User.Organization, day)
	if err != nil {
		return out, err
	}
	totals, err := report.CashReport(c, c.Client, day, events...)
	for _, total := range totals {
		total.Cashier = apikey.AuthorLabel(total.Cashier)
		out.Totals = append(out.Totals, total)
	}
	return out, err
}
