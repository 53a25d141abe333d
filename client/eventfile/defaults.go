package eventfile

// This file fills in what an event file leaves to its organization: seller, tax, fees and terms.

import (
	"slices"
	"strings"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
)

// The parts of an event for which an organization can have defaults, as Event.SkipDefaults names them.
const (
	DefaultSeller = "seller"
	DefaultTax    = "tax"
	DefaultFees   = "fees"
	DefaultTerms  = "terms" // also the name of the question with which buyers accept them
)

// A defaultPart is a part of an event that is taken from the defaults as a whole, or not at all.
type defaultPart struct {
	name  string
	path  []string // of its block in a file; nil if it has none
	isSet func(*eventspec.Spec) bool
	copy  func(to, from *eventspec.Spec)
}

var defaultParts = []defaultPart{
	{DefaultSeller, []string{"seller"}, hasSeller, copySeller},
	{DefaultTax, []string{"checkout", "tax"}, hasTax, copyTax},
	{DefaultFees, []string{"checkout", "fees"}, hasFees, copyFees},
	{DefaultTerms, nil, hasTerms, copyTerms},
}

// AllDefaults returns the names of all parts. A file that skips them describes its event completely.
func AllDefaults() []string { return []string{DefaultSeller, DefaultTax, DefaultFees, DefaultTerms} }

// readSkipDefaults returns the parts that the file lists, and those for which it has an empty block, such as fees: {}.
func (f *reader) readSkipDefaults(listed []string) (skipped []string) {
	for _, name := range listed {
		if !slices.Contains(AllDefaults(), name) {
			f.addError("skip_defaults", "%q is not one of %s", name, wordList(AllDefaults()))
		}
	}
	for _, part := range defaultParts {
		_, _, found := f.find(part.path)
		hasBlock := part.path != nil && found == strings.Join(part.path, ".")
		if slices.Contains(listed, part.name) || hasBlock && !part.isSet(&f.spec) {
			skipped = append(skipped, part.name)
		}
	}
	return skipped
}

// FillDefaults completes the file with each part that it leaves out and that defaults has. existing is the event that
// the file changes, or a date of its show; nil for a new one. Such an event keeps the part as it has it, so that
// applying a file again changes nothing, whatever has become of the defaults.
//
// Only events with a checkout have tax and fees, and no voucher shop does. Fees with amounts in another currency are left out, and otherCurrency
// reports that. The result is not validated again.
func (f *File) FillDefaults(defaults, existing *eventspec.Spec) (otherCurrency bool) {
	for _, part := range defaultParts {
		ofCheckout := part.name == DefaultTax || part.name == DefaultFees
		isOpen := !part.isSet(&f.Spec) && !slices.Contains(f.SkipDefaults, part.name)
		hasCharges := f.Spec.PaymentRules.Enabled() && !f.Spec.Vouchers.Enabled
		if !isOpen || !part.isSet(defaults) || ofCheckout && !hasCharges {
			continue
		}
		from := defaults
		if existing != nil && (!ofCheckout || existing.PaymentRules.Enabled()) {
			from = existing
		}
		hasAmounts := from.PaymentRules.FeePerUnitMinor+from.PaymentRules.FeePerOrderMinor > 0
		if part.name == DefaultFees && hasAmounts && from.Currency != f.Spec.Currency {
			otherCurrency = true
			continue
		}
		part.copy(&f.Spec, from)
	}
	return otherCurrency
}

func hasSeller(s *eventspec.Spec) bool { return s.Seller != eventspec.Seller{} }

func copySeller(to, from *eventspec.Spec) { to.Seller = from.Seller }

func hasTax(s *eventspec.Spec) bool { return s.PaymentRules.HasTaxRate() }

func copyTax(to, from *eventspec.Spec) {
	to.PaymentRules.TaxBps = from.PaymentRules.TaxBps
	to.PaymentRules.TaxFree = from.PaymentRules.TaxFree
	to.PaymentRules.TaxIncluded = from.PaymentRules.TaxIncluded
	to.PaymentRules.FeeTax = from.PaymentRules.FeeTax
	to.PaymentRules.AddOnTax = from.PaymentRules.AddOnTax
}

func hasFees(s *eventspec.Spec) bool {
	c := &s.PaymentRules
	return c.FeeName != "" || c.KeepFees || c.FeePerUnitMinor+c.FeePerOrderMinor+int64(c.FeeBps) > 0
}

func copyFees(to, from *eventspec.Spec) {
	to.PaymentRules.FeeName = from.PaymentRules.FeeName
	to.PaymentRules.FeePerUnitMinor = from.PaymentRules.FeePerUnitMinor
	to.PaymentRules.FeePerOrderMinor = from.PaymentRules.FeePerOrderMinor
	to.PaymentRules.FeeBps = from.PaymentRules.FeeBps
	to.PaymentRules.KeepFees = from.PaymentRules.KeepFees
}

func isTerms(q eventspec.Question) bool { return q.Name == DefaultTerms }

func hasTerms(s *eventspec.Spec) bool { return slices.ContainsFunc(s.Questions, isTerms) }

// copyTerms keeps the question's position, so that an event whose file leaves it out does not change.
func copyTerms(to, from *eventspec.Spec) {
	at := slices.IndexFunc(from.Questions, isTerms)
	if at < 0 {
		return
	}
	if id := from.Questions[at].ID; id != "" && eventspec.IndexOfID(to.Questions, id) >= 0 {
		return // the file renames it
	}
	after := len(from.Questions) - 1 - at
	to.Questions = slices.Insert(slices.Clone(to.Questions), max(len(to.Questions)-after, 0), from.Questions[at])
}
