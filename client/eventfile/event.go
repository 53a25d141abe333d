package eventfile

import (
	"cmp"
	"fmt"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/suggest"
)

// eventFile is the top-level structure of an event file. Format writes the fields in this order.
type eventFile struct {
	Name         string           `yaml:"name"`
	Title        string           `yaml:"title,omitempty"`
	Organization string           `yaml:"organization,omitempty"`
	Details      detailsFile      `yaml:",inline"`
	Currency     string           `yaml:"currency"`
	Rules        rulesFile        `yaml:"rules,omitempty"`
	Queue        *queueFile       `yaml:"queue,omitempty"`
	Waitlist     waitlistFile     `yaml:"waitlist,omitempty"`
	PriceTypes   []priceTypeFile  `yaml:"price_types,omitempty"`
	Tiers        []tierFile       `yaml:"tiers"`
	Sections     []sectionFile    `yaml:"sections"`
	Shapes       []shapeFile      `yaml:"shapes,omitempty"`
	Accessible   *accessibleFile  `yaml:"accessible,omitempty"`
	Allocations  []allocationFile `yaml:"allocations,omitempty"`
	Phases       []phaseFile      `yaml:"phases,omitempty"`
	Extras       []extraFile      `yaml:"extras,omitempty"`
	Questions    []questionFile   `yaml:"questions,omitempty"`
	Checkout     *checkoutFile    `yaml:"checkout,omitempty"`
}

type rulesFile struct {
	HoldTTL   duration `yaml:"hold_ttl,omitempty"`
	PayWindow duration `yaml:"pay_window,omitempty"`
	Extension duration `yaml:"extension,omitempty"`
	// CoolDown is how long a buyer must wait to hold again after a hold expires. "none" (noDuration) turns it off.
	CoolDown      duration `yaml:"cool_down,omitempty"`
	SeatsPerHold  uint8    `yaml:"seats_per_hold,omitempty"`
	SeatsPerBuyer uint16   `yaml:"seats_per_buyer,omitempty"`
	NoOrphans     bool     `yaml:"no_orphans,omitempty"`
	ManyOpenHolds bool     `yaml:"many_open_holds,omitempty"`
}

type tierFile struct {
	Name       string            `yaml:"name"`
	Price      string            `yaml:"price,omitempty"`
	PriceMinor int64             `yaml:"price_minor,omitempty"`
	Prices     map[string]string `yaml:"prices,omitempty"`
	Steps      []priceStepFile   `yaml:"steps,omitempty"`
}

// readEvent converts the parsed file to f.spec. The order of the steps matters: prices need the currency, sections need
// the tiers, and allocations need the sections.
func (f *reader) readEvent(in *eventFile) {
	s := &f.spec
	s.Name, s.Title, s.Organization, s.Currency = in.Name, in.Title, in.Organization, holdfast.Currency(in.Currency)
	s.HoldRules = in.Rules.rules()
	f.readDetails(&in.Details) // must come first: it sets the time zone for all other times
	for i, t := range in.Tiers {
		f.readTier(t, fmt.Sprintf("tiers[%d]", i))
	}
	f.readPrices(in.PriceTypes, in.Tiers)
	f.readVenuePlan(in.Details.Venue)
	f.readSections(in.Sections)
	f.readShapes(in.Shapes)
	f.readAllocations(in.Allocations)
	f.readAccessible(in.Accessible)
	f.readQueue(in.Queue)
	s.WaitlistOfferMs = uint32(in.Waitlist.Offer)
	f.readPhases(in.Phases)
	f.readExtras(in.Extras)
	f.readQuestions(in.Questions)
	f.readCheckout(in.Checkout)
}

func formatEvent(all *eventspec.Spec) *eventFile {
	visible := all.WithoutRemoved()
	s := &visible
	out := &eventFile{Name: s.Name, Title: s.Title, Organization: s.Organization, Details: formatDetails(s), Currency: string(s.Currency), Rules: formatRules(s.HoldRules),
		Queue: formatQueue(&s.Queue, &s.TimeZone), Sections: formatSections(s), Allocations: formatAllocations(s), Phases: formatPhases(s), Checkout: formatCheckout(s),
		PriceTypes: formatPriceTypes(s), Extras: formatExtras(s), Questions: formatQuestions(s)}
	out.Shapes, out.Accessible = formatShapes(s.Shapes), formatAccessible(s.Accessible)
	out.Waitlist.Offer = duration(s.WaitlistOfferMs)
	for i := range s.Tiers {
		if !s.Tiers[i].Extra {
			out.Tiers = append(out.Tiers, formatTier(s, i))
		}
	}
	return out
}

func (r *rulesFile) rules() eventspec.HoldRules {
	out := eventspec.HoldRules{HoldTTLMs: uint32(r.HoldTTL), PayWindowMs: uint32(r.PayWindow), ExtensionMs: uint32(r.Extension), CoolDownMs: uint32(r.CoolDown),
		SeatsPerHold: r.SeatsPerHold, SeatsPerBuyer: r.SeatsPerBuyer, NoOrphans: r.NoOrphans, ManyOpenHolds: r.ManyOpenHolds}
	if r.CoolDown == noDuration {
		out.CoolDownMs, out.SkipCoolDown = 0, true
	}
	return out
}

func formatRules(r eventspec.HoldRules) rulesFile {
	out := rulesFile{HoldTTL: duration(r.HoldTTLMs), PayWindow: duration(r.PayWindowMs), Extension: duration(r.ExtensionMs), CoolDown: duration(r.CoolDownMs),
		SeatsPerHold: r.SeatsPerHold, SeatsPerBuyer: r.SeatsPerBuyer, NoOrphans: r.NoOrphans, ManyOpenHolds: r.ManyOpenHolds}
	if r.SkipCoolDown {
		out.CoolDown = noDuration
	}
	return out
}

func (f *reader) readTier(in tierFile, field string) {
	t := eventspec.Tier{Name: in.Name, PriceMinor: in.PriceMinor}
	if in.Price != "" {
		t.PriceMinor = f.price(in.Price, field+".price")
	}
	f.spec.Tiers = append(f.spec.Tiers, t)
}

// tierNamed returns the index of a tier by its name.
func (f *reader) tierNamed(name, field string) holdfast.TierIndex {
	var names []string
	for i, t := range f.spec.Tiers[:min(len(f.spec.Tiers), eventspec.TiersMax)] {
		if t.Name == name {
			return holdfast.TierIndex(i)
		}
		names = append(names, t.Name)
	}
	f.addError(field, "there is no tier %q%s", name, suggest.DidYouMean(name, names))
	return 0
}

// price parses an amount such as "49.00" and returns it in minor units.
func (f *reader) price(text, field string) int64 {
	minor, err := parsePrice(text, f.spec.Currency)
	if err != nil {
		f.addError(field, "%v", err)
	}
	return minor
}

// optionalPrice parses a price and returns it in minor units, or 0 if the field is missing.
func (f *reader) optionalPrice(text, field string) int64 { return f.price(cmp.Or(text, "0"), field) }

// formatOptionalPrice formats a price given in minor units. It returns "" for 0.
func formatOptionalPrice(minor int64, currency holdfast.Currency) string {
	if minor == 0 {
		return ""
	}
	return formatMinor(minor, currency)
}
