package command

import (
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"math"
	"slices"
	"unicode/utf8"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// EventSpec describes an event: its seats, prices and rules. Units (seats and standing places) are numbered in the
// order of their section, row and position. Units added by an update are numbered after all existing ones, so that
// numbers never change.
type EventSpec struct {
	Name     string // unique in the cluster: lower-case letters, digits and dashes
	Title    string
	Currency holdfast.Currency
	Rules    Rules
	Tiers    []Tier    // 1 to TiersMax price tiers
	Sections []Section // 1 to SectionsMax sections
	// Allocations are sets of seats kept off public sale. AllocationIndex counts them from 1, since 0 means public.
	Allocations  []Allocation
	Queue        QueueRules   // waiting room rules; zero means no waiting room
	Phases       []Phase      // periods of the sale, in order; if empty, there is one sale for everyone
	PaymentRules PaymentRules // fees, tax and payment account; if zero, the shard does not manage payments
	Prices       Prices       // price types and early-bird steps; if zero, each tier has one price
	Questions    []Question   // asked at the checkout
	// Accessible has the rules for selling accessible seats. Shapes are areas of the seat map, such as the stage.
	Accessible Accessible
	Shapes     []Shape
	// Organization is the event's owner, and cannot be changed. The organization's users may see and edit the event. If
	// the field is empty, only operators have that access.
	Organization string
	TimeZone     TimeZone // the venue's time zone
	Details      Details  // what buyers read about the show
	Stage        Stage
	Removed      []Removal // rows and places deleted during the sale, sorted by section and row
	// WaitlistOfferMs is how long an emailed waitlist offer lasts; 0 means WaitlistOfferMsDefault.
	WaitlistOfferMs uint32
	Postponed       Postponement
}

// Rules are an event's time limits and seat limits for holds. A field that is 0 takes its default, if it has one.
type Rules struct {
	HoldTTLMs     uint32 // length of a hold; default 300,000
	PayWindowMs   uint32 // time to pay after BeginPayment; default 600,000
	ExtensionMs   uint32 // what Extend adds to the deadline; default 120,000
	CoolDownMs    uint32 // delay before a buyer can hold again after a hold expires; default 30,000
	SeatsPerHold  uint8  // maximum seats in one hold; default 8
	SeatsPerBuyer uint16 // maximum seats, held plus sold, per buyer; 0 means no limit
	NoOrphans     bool   // refuse a selection that needlessly leaves a single seat between taken ones
	ManyOpenHolds bool   // allow several open holds per buyer
	SkipCoolDown  bool   // disable the cool-down; needed because a CoolDownMs of 0 means the default
}

// Defaults of Rules.
const (
	HoldTTLMsDefault    = 300_000
	PayWindowMsDefault  = 600_000
	ExtensionMsDefault  = 120_000
	CoolDownMsDefault   = 30_000
	SeatsPerHoldDefault = 8
)

// DurationMsMax limits every duration in the rules to a day.
const DurationMsMax = 86_400_000

// Tier is a price category.
type Tier struct {
	Name       string
	PriceMinor int64
	// Extra marks a tier that sells an add-on, such as parking, instead of tickets. PerOrderMax limits its quantity per
	// order. See EventSpec.AddExtra.
	Extra       bool
	PerOrderMax uint8
	Removed     bool // removed during the sale, but kept so that tier indexes stay valid
}

// Section is a part of the venue: rows of numbered seats, or general admission.
type Section struct {
	Name string
	Tier holdfast.TierIndex
	// Rows are ordered from best to worst. A general-admission section has none.
	Rows []Row
	// Capacity of a general-admission section; 0 for one with rows.
	Capacity uint32
}

// General reports whether the section is general admission.
func (s *Section) General() bool { return len(s.Rows) == 0 }

// A Row is a row of seats. In the simplest case, its seats are adjacent and their numbers count up from First.
type Row struct {
	Label      string
	First      uint16             // number of the first seat; 0 if there are Runs
	Seats      uint16             // number of seats
	Tier       holdfast.TierIndex // AnyTier means inherit the section's tier
	Runs       []SeatRun          // custom labels and aisles; empty for a plain row
	Points     []Point            // position of each seat in the drawing of the hall; empty: not known
	Placements []Placement        // one per seat; set only if the row lost or gained seats during the sale
}

// Allocation is a set of seats kept off public sale, for example for a sponsor.
type Allocation struct {
	Name  string
	Spans []Span
	Owner string // who sells or uses the seats; optional
	// Release, if set, is when the allocation's unsold seats go on general sale.
	Release LocalTime
}

// Span is an inclusive range of seats in one row, by zero-based position. In a general-admission section it is a range
// of places, and Row is 0. The spans of an event must not overlap.
type Span struct {
	Section     holdfast.SectionIndex
	Row         uint16
	First, Last uint32
}

// Limits of an event description.
const (
	TiersMax       = 64
	SectionsMax    = 4096
	RowsMax        = 1 << 16 // total over all sections
	AllocationsMax = 32
	SpansMax       = 1 << 16 // total over all allocations
	RowSeatsMax    = 4096
	PriceMinorMax  = 1_000_000_000_00 // in minor units: a billion euros, for example
)

// Compile-time check: the total price of a hold cannot overflow an int64.
const _ = uint64(math.MaxInt64)/holdfast.UnitsPerHoldMax/PriceMinorMax - 1

// Units returns the total number of seats and general-admission places.
func (s *EventSpec) Units() int {
	n := 0
	for i := range s.Sections {
		n += int(s.Sections[i].Capacity)
		for _, row := range s.Sections[i].Rows {
			n += int(row.Seats)
		}
	}
	return n
}

// WithDefaults returns the rules with defaults filled in.
func (r Rules) WithDefaults() Rules {
	r.HoldTTLMs = cmp.Or(r.HoldTTLMs, HoldTTLMsDefault)
	r.PayWindowMs = cmp.Or(r.PayWindowMs, PayWindowMsDefault)
	r.ExtensionMs = cmp.Or(r.ExtensionMs, ExtensionMsDefault)
	r.CoolDownMs = cmp.Or(r.CoolDownMs, CoolDownMsDefault)
	r.SeatsPerHold = cmp.Or(r.SeatsPerHold, SeatsPerHoldDefault)
	if r.SkipCoolDown {
		r.CoolDownMs = 0
	}
	return r
}

// Validate checks the event description. The error names the invalid field.
func (s *EventSpec) Validate() error {
	if err := validName("name", s.Name, true); err != nil {
		return err
	}
	if len(s.Title) > holdfast.NameBytesMax {
		return invalid("title", "%d bytes, at most %d", len(s.Title), holdfast.NameBytesMax)
	}
	if !printable(s.Title) {
		return invalid("title", "%q is not UTF-8 without control characters", s.Title)
	}
	if s.Organization != "" {
		if err := validName("organization", s.Organization, true); err != nil {
			return err
		}
	}
	if !validCurrency(s.Currency) {
		return invalid("currency", "%q is not an ISO 4217 code in lower case, like eur", s.Currency)
	}
	if err := s.Rules.validate(); err != nil {
		return err
	}
	if len(s.Tiers) == 0 || len(s.Tiers) > TiersMax {
		return invalid("tiers", "%d tiers, 1 to %d", len(s.Tiers), TiersMax)
	}
	names := map[string]bool{}
	for i, t := range s.Tiers {
		field := fmt.Sprintf("tiers[%d]", i)
		if err := validUnique(field+".name", t.Name, names); err != nil {
			return err
		}
	}
	if err := s.validateSections(); err != nil {
		return err
	}
	if err := cmp.Or(s.validateAllocations(), s.validatePlan(), s.validateWaitlistAndPostponement()); err != nil {
		return err
	}
	if err := cmp.Or(s.validatePrices(), s.Queue.validate(), s.validatePhases(), s.PaymentRules.validate(), s.validateTimes(), s.validateRemoved(), s.Details.validate()); err != nil {
		return err
	}
	if err := cmp.Or(s.validateExtras(), s.validateQuestions(), s.validateChargeStep()); err != nil {
		return err
	}
	if n := len(s.Append(nil)); n > holdfast.SpecBytesMax {
		return invalid("sections", "the event needs %d bytes, at most %d: leave out the positions of seats, or split it", n, holdfast.SpecBytesMax)
	}
	return nil
}

func (r *Rules) validate() error {
	for _, d := range []struct {
		field string
		ms    uint32
	}{{"hold_ttl", r.HoldTTLMs}, {"pay_window", r.PayWindowMs}, {"extension", r.ExtensionMs}, {"cool_down", r.CoolDownMs}} {
		if d.ms > DurationMsMax {
			return invalid("rules."+d.field, "%d ms, at most a day", d.ms)
		}
	}
	if r.SeatsPerHold > holdfast.UnitsPerHoldMax {
		return invalid("rules.seats_per_hold", "%d, at most %d", r.SeatsPerHold, holdfast.UnitsPerHoldMax)
	}
	return nil
}

func (s *EventSpec) validateSections() error {
	if len(s.Sections) == 0 || len(s.Sections) > SectionsMax {
		return invalid("sections", "%d sections, 1 to %d", len(s.Sections), SectionsMax)
	}
	names, rows := map[string]bool{}, 0
	for i := range s.Sections {
		sec, field := &s.Sections[i], fmt.Sprintf("sections[%d]", i)
		if err := validUnique(field+".name", sec.Name, names); err != nil {
			return err
		}
		if int(sec.Tier) >= len(s.Tiers) {
			return invalid(field+".tier", "tier %d of %d", sec.Tier, len(s.Tiers))
		}
		if sec.General() == (sec.Capacity == 0) {
			return invalid(field, "%q needs either rows or a number of places", sec.Name)
		}
		if sec.Capacity > holdfast.UnitsPerEventMax {
			return invalid(field+".capacity", "%d, at most %d", sec.Capacity, holdfast.UnitsPerEventMax)
		}
		labels := make(map[string]bool, len(sec.Rows))
		for j := range sec.Rows {
			if sec.Rows[j].Placements != nil {
				delete(labels, sec.Rows[j].Label) // a row may be stored in parts that share a label: see validateParts
			}
			// Build the row's field path only on error: formatting it costs more than validating the row.
			err := cmp.Or(validUnique(".label", sec.Rows[j].Label, labels), sec.Rows[j].validate("", len(s.Tiers)))
			if e, failed := errors.AsType[*holdfast.Error](err); failed {
				e.Field = fmt.Sprintf("%s.rows[%d]%s", field, j, e.Field)
			}
			if err != nil {
				return err
			}
		}
		if err := sec.validateParts(field, len(s.Tiers)); err != nil {
			return err
		}
		rows += len(sec.Rows)
	}
	if rows > RowsMax {
		return invalid("sections", "%d rows in all, at most %d", rows, RowsMax)
	}
	if n := s.Units(); n > holdfast.UnitsPerEventMax {
		return invalid("sections", "%d units in all, at most %d", n, holdfast.UnitsPerEventMax)
	}
	return nil
}

func (s *EventSpec) validateAllocations() error {
	if len(s.Allocations) > AllocationsMax {
		return invalid("allocations", "%d, at most %d", len(s.Allocations), AllocationsMax)
	}
	names, spans := map[string]bool{"public": true}, 0
	for i, a := range s.Allocations {
		field := fmt.Sprintf("allocations[%d]", i)
		if err := validUnique(field+".name", a.Name, names); err != nil {
			return err
		}
		for j, sp := range a.Spans {
			field := fmt.Sprintf("%s.seats[%d]", field, j)
			if int(sp.Section) >= len(s.Sections) {
				return invalid(field+".section", "section %d of %d", sp.Section, len(s.Sections))
			}
			sec, size := &s.Sections[sp.Section], uint32(0)
			switch {
			case sec.General() && sp.Row == 0:
				size = sec.Capacity
			case !sec.General() && int(sp.Row) < len(sec.Rows):
				size = uint32(sec.Rows[sp.Row].Seats)
			default:
				return invalid(field+".row", "row %d of %d", sp.Row, len(sec.Rows))
			}
			if sp.First > sp.Last || sp.Last >= size {
				return invalid(field, "%d to %d of %d", sp.First, sp.Last, size)
			}
		}
		if spans += len(a.Spans); spans > SpansMax {
			return invalid("allocations", "more than %d runs of seats in all", SpansMax)
		}
	}
	return s.validateDisjoint(spans)
}

// validateDisjoint returns an error if any seat belongs to two allocations.
func (s *EventSpec) validateDisjoint(count int) error {
	spans := make([]Span, 0, count)
	for _, a := range s.Allocations {
		spans = append(spans, a.Spans...)
	}
	slices.SortFunc(spans, func(a, b Span) int {
		return cmp.Or(cmp.Compare(a.Section, b.Section), cmp.Compare(a.Row, b.Row), cmp.Compare(a.First, b.First))
	})
	for i := 1; i < len(spans); i++ {
		if a, b := spans[i-1], spans[i]; a.Section == b.Section && a.Row == b.Row && b.First <= a.Last {
			return invalid("allocations", "unit %d of row %d in section %q is in two allocations", b.First, b.Row, s.Sections[b.Section].Name)
		}
	}
	return nil
}

func validUnique(field, name string, seen map[string]bool) error {
	if err := validName(field, name, false); err != nil {
		return err
	}
	if seen[name] {
		return invalid(field, "%q stands twice", name)
	}
	seen[name] = true
	return nil
}

func validName(field, name string, slug bool) error {
	if name == "" || len(name) > holdfast.NameBytesMax {
		return invalid(field, "%d bytes, 1 to %d", len(name), holdfast.NameBytesMax)
	}
	for _, c := range []byte(name) {
		if slug && !(c >= 'a' && c <= 'z' || c >= '0' && c <= '9' || c == '-') {
			return invalid(field, "%q: lower-case letters, digits and dashes only", name)
		}
	}
	if !printable(name) {
		return invalid(field, "%q is not UTF-8 without control characters", name)
	}
	return nil
}

// printable reports whether s is UTF-8 without control characters.
func printable(s string) bool {
	for _, c := range []byte(s) {
		if c < 0x20 || c == 0x7F {
			return false
		}
	}
	return utf8.ValidString(s)
}

func validCurrency(c holdfast.Currency) bool {
	for _, b := range []byte(c) {
		if b < 'a' || b > 'z' {
			return false
		}
	}
	return len(c) == 3
}

func invalid(field, format string, args ...any) error {
	return &holdfast.Error{Kind: holdfast.Invalid, Op: "event", Field: field, Message: fmt.Sprintf(format, args...)}
}

// Append appends the spec's binary encoding to b.
func (s *EventSpec) Append(b []byte) []byte {
	b = appendString(b, s.Name)
	b = appendString(b, s.Title)
	b = appendString(b, string(s.Currency))
	r := &s.Rules
	for _, v := range []uint32{r.HoldTTLMs, r.PayWindowMs, r.ExtensionMs, r.CoolDownMs} {
		b = binary.LittleEndian.AppendUint32(b, v)
	}
	b = append(b, r.SeatsPerHold)
	b = binary.LittleEndian.AppendUint16(b, r.SeatsPerBuyer)
	b = append(b, boolByte(r.NoOrphans), boolByte(r.ManyOpenHolds), boolByte(r.SkipCoolDown))
	b = binary.LittleEndian.AppendUint16(b, uint16(len(s.Tiers)))
	for _, t := range s.Tiers {
		b = appendString(b, t.Name)
		b = binary.LittleEndian.AppendUint64(b, uint64(t.PriceMinor))
	}
	b = binary.LittleEndian.AppendUint16(b, uint16(len(s.Sections)))
	for i := range s.Sections {
		sec := &s.Sections[i]
		b = appendString(b, sec.Name)
		b = append(b, byte(sec.Tier))
		b = binary.LittleEndian.AppendUint32(b, sec.Capacity)
		b = binary.LittleEndian.AppendUint32(b, uint32(len(sec.Rows)))
		for _, row := range sec.Rows {
			b = appendString(b, row.Label)
			b = binary.LittleEndian.AppendUint16(b, row.First)
			b = binary.LittleEndian.AppendUint16(b, row.Seats)
			b = append(b, byte(row.Tier))
		}
	}
	b = binary.LittleEndian.AppendUint16(b, uint16(len(s.Allocations)))
	for _, a := range s.Allocations {
		b = appendString(b, a.Name)
		b = binary.LittleEndian.AppendUint32(b, uint32(len(a.Spans)))
		for _, sp := range a.Spans {
			b = binary.LittleEndian.AppendUint16(b, uint16(sp.Section))
			b = binary.LittleEndian.AppendUint16(b, sp.Row)
			b = binary.LittleEndian.AppendUint32(b, sp.First)
			b = binary.LittleEndian.AppendUint32(b, sp.Last)
		}
	}
	return s.appendBlocks(b)
}

// DecodeSpec decodes and validates an encoded EventSpec. Trailing bytes in b are an error.
func DecodeSpec(b []byte) (EventSpec, error) {
	r := reader{b: b}
	s := r.spec()
	return s, r.done()
}

func (r *reader) spec() (s EventSpec) {
	s.Name = r.text("name", holdfast.NameBytesMax)
	s.Title = r.text("title", holdfast.NameBytesMax)
	s.Currency = holdfast.Currency(r.text("currency", 3))
	s.Rules = Rules{HoldTTLMs: r.u32(), PayWindowMs: r.u32(), ExtensionMs: r.u32(), CoolDownMs: r.u32(),
		SeatsPerHold: r.u8(), SeatsPerBuyer: r.u16(), NoOrphans: r.bool(), ManyOpenHolds: r.bool(), SkipCoolDown: r.bool()}
	for range r.count("tiers", int(r.u16()), TiersMax) {
		s.Tiers = append(s.Tiers, Tier{Name: r.text("tier", holdfast.NameBytesMax), PriceMinor: int64(r.u64())})
	}
	for range r.count("sections", int(r.u16()), SectionsMax) {
		sec := Section{Name: r.text("section", holdfast.NameBytesMax), Tier: holdfast.TierIndex(r.u8()), Capacity: r.u32()}
		for range r.count("rows", int(r.u32()), RowsMax) {
			sec.Rows = append(sec.Rows, Row{Label: r.text("row", holdfast.NameBytesMax), First: r.u16(), Seats: r.u16(), Tier: holdfast.TierIndex(r.u8())})
		}
		s.Sections = append(s.Sections, sec)
	}
	for range r.count("allocations", int(r.u16()), AllocationsMax) {
		a := Allocation{Name: r.text("allocation", holdfast.NameBytesMax)}
		for range r.count("spans", int(r.u32()), SpansMax) {
			a.Spans = append(a.Spans, Span{Section: holdfast.SectionIndex(r.u16()), Row: r.u16(), First: r.u32(), Last: r.u32()})
		}
		s.Allocations = append(s.Allocations, a)
	}
	r.blocks(&s)
	if r.err == nil {
		r.err = s.Validate()
	}
	return s
}

// count returns n, the decoded length of a list. If n exceeds max or the number of remaining bytes, count records an
// error and returns 0, so that corrupt input cannot cause a large allocation.
func (r *reader) count(field string, n, max int) int {
	if r.err == nil && (n > max || n > len(r.b)) {
		r.fail(field, "%d, at most %d", n, max)
	}
	if r.err != nil {
		return 0
	}
	return n
}
