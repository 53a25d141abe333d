package operation

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/client/eventfile"
	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
)

var theatreDefaults = organizer.DefaultsUpdate{
	SellerName:  new("Acme Ltd"),
	TaxPercent:  new("7 %"),
	TaxIncluded: new(true),
	Currency:    new("EUR"),
	FeePerSeat:  new("1.50"),
	Terms:       new("I accept the terms"),
	TermsURL:    new("https://example.org/terms"),
}

// fileOf returns galaFile with another name, and with replacements given as pairs.
func fileOf(name string, pairs ...string) organizer.EventFile {
	return organizer.EventFile{File: strings.NewReplacer(append(pairs, "name: gala", "name: "+name)...).Replace(galaFile)}
}

func (s *shop) spec(name string) eventspec.Spec {
	s.Helper()
	e, err := s.client.Event(s.Context(), client.Named(name))
	s.must(err)
	return e.Spec
}

// colleague returns a person of acme with another role than owner.
func (s *shop) colleague(role holdfast.UserRole) organizer.Caller {
	user := holdfast.User{Organization: "acme", Email: role.String() + "@example.org", Role: role}
	s.must(conn.Of(s.client).SubmitToDirectory(s.Context(), &command.PutUser{User: user}))
	return s.owner.(*caller).As([]holdfast.User{user}, "")
}

// refuses checks that a step fails with want, and says text.
func (s *shop) refuses(c organizer.Caller, x step, want error, text string) {
	s.Helper()
	if err := s.send(c, x); !errors.Is(err, want) || !strings.Contains(err.Error(), text) {
		s.Errorf("%s %+v: %v, want %v with %q", x.row.Name, x.in, err, want, text)
	}
}

// inherited is what defaults can set.
type inherited struct {
	seller    string
	taxBps    uint16
	feeMinor  int64
	questions int
}

func (s *shop) mustHave(name string, want inherited) {
	s.Helper()
	spec := s.spec(name)
	got := inherited{spec.Seller.Name, spec.PaymentRules.TaxBps, spec.PaymentRules.FeePerUnitMinor, len(spec.Questions)}
	if got != want {
		s.Errorf("%s has %+v, want %+v", name, got, want)
	}
}

func (s *shop) mustNotChange(file organizer.EventFile) {
	s.Helper()
	if plan := do(s, organizer.PlanEvent, file); plan.Action != "none" {
		s.Errorf("the plan is %s, want %q: %+v %s\n%s", plan.Action, "none", plan.Changes, plan.Refusal, file.File)
	}
}

func (s *shop) exported(name string) organizer.EventFile {
	s.Helper()
	return organizer.EventFile{File: do(s, organizer.ExportEvent, organizer.EventRef{Event: name}).File}
}

func TestANewEventGetsTheDefaultsUnlessItSaysOtherwise(t *testing.T) {
	s := newShop(t)
	const rest = "transfers:"
	files := map[string]organizer.EventFile{
		"before": fileOf("before"),
		"plain":  fileOf("plain", rest, "questions: [{name: meal, label: Meal}]\n"+rest),
		"own":    fileOf("own", "invoices: true", "tax: {percent: 0}, fees: {}", rest, "seller: {name: Guest}\n"+rest),
		"bare":   fileOf("bare", rest, "skip_defaults: [seller, tax, fees, terms]\n"+rest),
		"swiss":  fileOf("swiss", "eur", "chf"),
		"free":   fileOf("free", "20.00", "0", "checkout:", "# checkout:"),
	}
	do(s, organizer.CreateEvent, files["before"])
	do(s, organizer.UpdateDefaults, theatreDefaults)
	if plan := do(s, organizer.PlanEvent, files["swiss"]); len(plan.Warnings) != 1 {
		t.Errorf("the warnings for another currency: %q, want len(plan.Warnings) = 1", plan.Warnings)
	}
	want := map[string]inherited{
		"before": {},
		"plain":  {"Acme Ltd", 700, 150, 2},
		"own":    {"Guest", 0, 0, 1},
		"bare":   {},
		"swiss":  {"Acme Ltd", 700, 0, 1},
		"free":   {"Acme Ltd", 0, 0, 1},
	}
	for name, file := range files {
		do(s, organizer.CreateEvent, file)
		s.mustHave(name, want[name])
	}

	rival := s.frontend("rival")
	s.must(s.send(rival, stepOf(organizer.CreateEvent, fileOf("theirs"))))
	s.mustHave("theirs", inherited{})

	do(s, organizer.UpdateDefaults, organizer.DefaultsUpdate{SellerName: new("Acme Inc"), TaxPercent: new("19"),
		FeePerSeat: new("2.00"), Terms: new("I agree")})
	for name, file := range files {
		s.mustNotChange(file)
		s.mustNotChange(s.exported(name))
	}
	do(s, organizer.CreateEvent, fileOf("later"))
	s.mustHave("later", inherited{"Acme Inc", 1900, 200, 1})
}

func TestANewDateIsLikeItsShowAfterTheDefaultsHaveChanged(t *testing.T) {
	s := newShop(t)
	const starts = "starts: 2091-05-02 21:00"
	do(s, organizer.UpdateDefaults, theatreDefaults)
	do(s, organizer.CreateEvent, fileOf("gala", starts, "dates: [{name: may, "+starts+"}]"))
	do(s, organizer.OpenSale, organizer.EventAction{Event: "may"})
	sale := organizer.SellRequest{EventAction: organizer.EventAction{Event: "may"}, Selection: organizer.Selection{Best: 1},
		By: "cash", SkipQuestions: true}
	sold := do(s, organizer.Sell, sale)

	do(s, organizer.UpdateDefaults, organizer.DefaultsUpdate{TaxPercent: new("19"), FeePerSeat: new("2.00")})
	longer := fileOf("gala", starts, "dates: [{name: may, "+starts+"}, {name: june, starts: 2091-06-02 21:00}]")
	do(s, organizer.UpdateEvent, organizer.EventUpdate{EventAction: organizer.EventAction{Event: "may"}, EventFile: longer,
		Version: do(s, organizer.PlanEvent, longer).Version})
	s.mustHave("may", inherited{"Acme Ltd", 700, 150, 1})
	s.mustHave("june", inherited{"Acme Ltd", 700, 150, 1})
	if now := do(s, organizer.GetOrder, organizer.OrderRef{Event: "may", Order: sold.Code}); now.Tickets[0].TaxBps != 700 {
		t.Errorf("the ticket that was sold: %+v, want now.Tickets[0].TaxBps = 700", now.Tickets[0])
	}
}

func TestWrongDefaultsAreRefusedByTheirField(t *testing.T) {
	s := newShop(t)
	for field, update := range map[string]organizer.DefaultsUpdate{
		"tax_percent":      {TaxIncluded: new(true)},
		"tax_percent_fees": {TaxPercent: new("7"), TaxPercentFees: new("101")},
		"currency":         {FeePerOrder: new("1.00")},
		"fee_per_seat":     {Currency: new("jpy"), FeePerSeat: new("1.50")},
		"terms":            {TermsURL: new("https://example.org")},
		"terms_url":        {Terms: new("I agree"), TermsURL: new("javascript:alert(1)")},
		"seller_name":      {SellerName: new(strings.Repeat("x", 300))},
	} {
		_, err := organizer.UpdateDefaults.Call(t.Context(), s.owner, update)
		if all := eventfile.Errors(err); len(all) != 1 || all[0].Field != field {
			t.Errorf("%s: %v", field, err)
		}
	}
	s.refuses(s.colleague(holdfast.RoleBoxOffice), stepOf(organizer.UpdateDefaults, theatreDefaults), holdfast.Denied, "role")
	if got := do(s, organizer.GetDefaults, organizer.None{}); got != (organizer.Defaults{}) {
		t.Errorf("refused requests have left %+v, want %+v", got, organizer.Defaults{})
	}
}

func TestTheChecksWarnOfPricesWithoutATaxRate(t *testing.T) {
	s := newShop(t)
	for name, c := range map[string]struct {
		pairs []string
		warns bool
	}{
		"silent": {nil, true},
		"zero":   {[]string{"invoices: true", "tax: {percent: 0}"}, false},
		"taxed":  {[]string{"invoices: true", "tax: {percent: 7}"}, false},
		"free":   {[]string{"20.00", "0"}, false},
	} {
		do(s, organizer.CreateEvent, fileOf(name, c.pairs...))
		s.mustNotChange(s.exported(name))
		warns := slices.ContainsFunc(do(s, organizer.CheckEvent, organizer.EventRef{Event: name}).Checks,
			func(c organizer.Check) bool { return c.Check == organizer.TaxCheck && c.Warning != "" })
		if warns != c.warns {
			t.Errorf("%s: a warning: %t, want %v", name, warns, c.warns)
		}
	}
}
