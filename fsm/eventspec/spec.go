package eventspec

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"slices"
	"unicode/utf8"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// Spec describes an event: its seats, prices and rules. Units (seats and standing tickets) are numbered in the
// order of their section, row and position. Units added by an update are numbered after all existing ones, so that
// numbers never change.
type Spec struct {
	// Unique in the cluster: lower-case letters, digits and dashes.
	Name      string            `cbor:"1,keyasint,omitzero"`
	Title     string            `cbor:"2,keyasint,omitzero"`
	Currency  holdfast.Currency `cbor:"3,keyasint,omitzero"`
	HoldRules HoldRules         `cbor:"4,keyasint,omitzero"`
	Tiers     []Tier            `cbor:"5,keyasint,omitempty"` // 1 to TiersMax price tiers
	Sections  []Section         `cbor:"6,keyasint,omitempty"` // 1 to SectionsMax sections
	// Allocations are sets of seats kept off public sale. AllocationIndex counts them from 1, since 0 means public.
	Allocations []Allocation `cbor:"7,keyasint,omitempty"`
	// Waiting room rules; zero means no waiting room.
	Queue QueueRules `cbor:"8,keyasint,omitzero"`
	// Periods of the sale, in order; if empty, there is one sale for everyone.
	Phases []Phase `cbor:"9,keyasint,omitempty"`
	// Fees, tax and payment account; if zero, the shard does not manage payments.
	PaymentRules PaymentRules `cbor:"10,keyasint"`
	// Price types and early-bird steps; if zero, each tier has one price.
	Prices    Prices     `cbor:"11,keyasint"`
	Questions []Question `cbor:"12,keyasint,omitempty"` // asked at the checkout
	// Accessible has the rules for selling accessible seats. Shapes are areas of the seat map, such as the stage.
	Accessible Accessible `cbor:"13,keyasint,omitzero"`
	Shapes     []Shape    `cbor:"14,keyasint,omitempty"`
	// Organization is the event's owner, and cannot be changed. The organization's users may see and edit the event. If
	// the field is empty, only operators have that access.
	Organization string   `cbor:"15,keyasint,omitzero"`
	TimeZone     TimeZone `cbor:"16,keyasint,omitzero"` // the venue's time zone
	Details      Details  `cbor:"17,keyasint"`          // what buyers read about the show
	Status       Status   `cbor:"18,keyasint,omitzero"`
	// Rows and units deleted during the sale, sorted by section and row.
	Removed []Removal `cbor:"19,keyasint,omitempty"`
	// WaitlistOfferMs is how long an emailed waitlist offer lasts; 0 means WaitlistOfferMsDefault.
	WaitlistOfferMs uint32       `cbor:"20,keyasint,omitzero"`
	Postponed       Postponement `cbor:"21,keyasint,omitzero"`
	// Questions that were removed during the sale. They are no longer asked, but orders still have their answers.
	RemovedQuestions []Question `cbor:"22,keyasint,omitempty"`
	Seller           Seller     `cbor:"44,keyasint,omitzero"` // named on receipts; without a name, they show that of the contact
	// Sites that may show the event's pages in a frame: at most EmbedSitesMax origins, or EmbedAnywhere.
	Embed []string `cbor:"45,keyasint,omitempty"`
	// Whether tickets can be transferred, and whether they can be returned for resale.
	Transfers Handover `cbor:"30,keyasint,omitzero"`
	Resale    Handover `cbor:"31,keyasint,omitzero"`
	// Whether buyers can exchange their tickets themselves. Staff always can.
	Exchanges Handover `cbor:"33,keyasint,omitzero"`
	// CodesHoursBefore, if not 0, withholds the tickets' codes from their holders until this many hours before the start.
	CodesHoursBefore uint16   `cbor:"32,keyasint,omitzero"`
	Vouchers         Vouchers `cbor:"64,keyasint,omitzero"`
	// Days are those of a festival, in order. Entrances are the names of its doors. Tiers refer to both by position.
	Days      []Day    `cbor:"46,keyasint,omitempty"`
	Entrances []string `cbor:"47,keyasint,omitempty"`
	// CalledOff has the latest days that were removed during the sale, for buyers' calendars. The shard sets it.
	CalledOff []Day `cbor:"48,keyasint,omitempty"`
	// HideStock keeps exact numbers of tickets off the buyers' pages and out of their API.
	HideStock bool `cbor:"49,keyasint,omitzero"`
	// Personalized puts a name on each ticket, which the door checks and only staff can change. It overrides Transfers and
	// Resale: see TransferRules, ResaleRules and AskedQuestions.
	Personalized bool `cbor:"50,keyasint,omitzero"`
	// EmailsAttendees lets a buyer enter an address for each ticket, whose owner holds it after the sale: see OnlineQuestions.
	EmailsAttendees bool `cbor:"70,keyasint,omitzero"`
	// DoorStaff has the email addresses of the users with the role check-in who work at the event. Empty means all of them.
	DoorStaff []string `cbor:"51,keyasint,omitempty"`
	Season    Season   `cbor:"75,keyasint,omitzero"` // zero unless the event is a season
	// RenamedEntrances has the ids of those Entrances whose id is not just their name.
	RenamedEntrances []RenamedEntrance `cbor:"58,keyasint,omitempty"`
}

// HoldRules are an event's time limits and seat limits for holds. A field that is 0 takes its default, if it has one.
type HoldRules struct {
	HoldTTLMs uint32 `cbor:"1,keyasint,omitzero"` // length of a hold; default 300,000
	// Time to pay after BeginPayment; default 600,000.
	PayWindowMs uint32 `cbor:"2,keyasint,omitzero"`
	// What Extend adds to the deadline; default 120,000.
	ExtensionMs uint32 `cbor:"3,keyasint,omitzero"`
	// Delay before a buyer can hold again after a hold expires; default 30,000.
	CoolDownMs   uint32 `cbor:"4,keyasint,omitzero"`
	SeatsPerHold uint8  `cbor:"5,keyasint,omitzero"` // maximum seats in one hold; default 8
	// The limit per person: the most tickets for the show of one buyer, one mailbox and one card; 0 means no limit.
	SeatsPerBuyer uint16 `cbor:"6,keyasint,omitzero"`
	// Refuse a selection that needlessly leaves a single seat between taken ones.
	NoOrphans     bool `cbor:"7,keyasint,omitzero"`
	ManyOpenHolds bool `cbor:"8,keyasint,omitzero"` // allow several open holds per buyer
	// Disable the cool-down; needed because a CoolDownMs of 0 means the default.
	SkipCoolDown bool `cbor:"9,keyasint,omitzero"`
	NoExtension  bool `cbor:"15,keyasint,omitzero"` // refuse Extend
}

// Defaults of HoldRules.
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
	Name       string `cbor:"1,keyasint,omitzero"`
	PriceMinor int64  `cbor:"2,keyasint,omitzero"`
	// AddOn marks a tier that sells an add-on, such as parking, instead of tickets. PerOrderMax limits its quantity per
	// order. See Spec.AddAddOn.
	AddOn       bool  `cbor:"3,keyasint,omitzero"`
	PerOrderMax uint8 `cbor:"4,keyasint,omitzero"`
	// Removed during the sale, but kept so that tier indexes stay valid.
	Removed bool `cbor:"5,keyasint,omitzero"`
	// Description is one line that buyers read beside its price and on its tickets, of at most DetailMax characters.
	Description string `cbor:"6,keyasint,omitzero"`
	// Days has the days that it is for. Without any, a ticket is for all days, and an add-on is used once.
	Days holdfast.DaySet `cbor:"7,keyasint,omitzero"`
	// Entrances has bit i set if Spec.Entrances[i] takes it. An entrance that no tier names takes all tickets.
	Entrances uint32 `cbor:"8,keyasint,omitzero"`
	// ID stays when the tier is renamed. It is optional in a written spec: see Spec.WithIDs.
	ID string `cbor:"9,keyasint,omitzero"`
	// PerPersonMax is the most tickets of the tier that one order, one mailbox and one card may have on all dates of the show.
	// 0 means no limit beside those of HoldRules. An add-on has none.
	PerPersonMax uint8 `cbor:"10,keyasint,omitzero"`
	// Range, if set, lets buyers choose the price. PriceMinor is then the suggestion.
	Range PriceRange `cbor:"11,keyasint,omitzero"`
}

// LimitsTiers reports whether any tier has a limit per person.
func (s *Spec) LimitsTiers() bool {
	return slices.ContainsFunc(s.Tiers, func(t Tier) bool { return t.PerPersonMax > 0 })
}

// Section is a part of the venue: rows of numbered seats, or general admission.
type Section struct {
	Name string  `cbor:"1,keyasint,omitzero"`
	Tier TierRef `cbor:"2,keyasint,omitzero"`
	// Rows are ordered from best to worst. A general-admission section has none.
	Rows []Row `cbor:"3,keyasint,omitempty"`
	// Capacity of a general-admission section; 0 for one with rows.
	Capacity uint32 `cbor:"4,keyasint,omitzero"`
	// FollowsDays records that the organizer gave no quantity, so that Capacity is Spec.DaysCapacity of its tier.
	FollowsDays bool `cbor:"5,keyasint,omitzero"`
	// ID stays when the section is renamed. Empty means its name: see Spec.WithKeptIDs.
	ID string `cbor:"6,keyasint,omitzero"`
	// Whole makes a section with rows a box, whose seats are sold only all together.
	Whole bool `cbor:"7,keyasint,omitzero"`
}

// General reports whether the section is general admission.
func (s *Section) General() bool { return len(s.Rows) == 0 }

// HasSeats reports whether any section has numbered seats.
func (s *Spec) HasSeats() bool {
	return slices.ContainsFunc(s.Sections, func(section Section) bool { return !section.General() })
}

// A Row is a row of seats. In the simplest case, its seats are adjacent and their numbers count up from First.
type Row struct {
	Label string `cbor:"1,keyasint,omitzero"`
	// Number of the first seat; 0 if there are Runs.
	First uint16 `cbor:"2,keyasint,omitzero"`
	Seats uint16 `cbor:"3,keyasint,omitzero"` // number of seats
	// If not set, the section's tier.
	Tier TierRef `cbor:"4,keyasint,omitzero"`
	// Custom labels and aisles; empty for a plain row.
	Runs []SeatRun `cbor:"5,keyasint,omitempty"`
	// Position of each seat in the drawing of the venue; empty: not known.
	Points Points `cbor:"6,keyasint,omitzero"`
	// One per seat; set only if the row lost or gained seats during the sale.
	Placements []Placement `cbor:"7,keyasint,omitempty"`
}

// Allocation is a set of seats kept off public sale, for example for a sponsor.
type Allocation struct {
	Name  string `cbor:"1,keyasint,omitzero"`
	Spans []Span `cbor:"2,keyasint,omitempty"`
	Owner string `cbor:"3,keyasint,omitzero"` // who sells or uses the seats; optional
	// Release, if set, is when the allocation's unsold seats go on general sale.
	Release LocalTime `cbor:"4,keyasint,omitzero"`
	// ID stays when the allocation is renamed. It is optional in a written spec: see Spec.WithIDs.
	ID string `cbor:"5,keyasint,omitzero"`
}

// Size returns the number of its seats and standing tickets.
func (a *Allocation) Size() (units uint32) {
	for _, span := range a.Spans {
		units += span.Last - span.First + 1
	}
	return units
}

// IsOnHold reports whether an allocation keeps its unsold tickets off sale at a Unix time in milliseconds. That of accessible
// seats does not: they are on sale to the people who need them.
func (s *Spec) IsOnHold(a holdfast.AllocationIndex, nowMs int64) bool {
	if a == holdfast.Public || a == s.Accessible.Allocation {
		return false
	}
	release := s.Allocations[a-1].Release
	return !release.IsSet() || nowMs < release.UnixMs
}

// Span is an inclusive range of seats in one row, by zero-based position. In a general-admission section it is a range
// of units, and Row is 0. The spans of an event must not overlap.
type Span struct {
	Section holdfast.SectionIndex `cbor:"1,keyasint,omitzero"`
	Row     uint16                `cbor:"2,keyasint,omitzero"`
	First   uint32                `cbor:"3,keyasint,omitzero"`
	Last    uint32                `cbor:"4,keyasint,omitzero"`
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
const _ = uint64(math.MaxInt64)/holdfast.UnitsPerOrderMax/PriceMinorMax - 1

// Compile-time check: every tier has a bit in a holdfast.TierSet.
const _ = uint(64 - TiersMax)

// Units returns the total number of seats and general-admission tickets.
func (s *Spec) Units() int {
	n := 0
	for i := range s.Sections {
		n += int(s.Sections[i].Capacity)
		for _, row := range s.Sections[i].Rows {
			n += int(row.Seats)
		}
	}
	return n
}

// Parts returns the number of sections, rows and runs of seats. The size of the description grows with it.
func (s *Spec) Parts() int {
	parts := len(s.Sections)
	for i := range s.Sections {
		for j := range s.Sections[i].Rows {
			parts += 1 + len(s.Sections[i].Rows[j].Runs)
		}
	}
	return parts
}

// WithDefaults returns the rules with defaults filled in.
func (r HoldRules) WithDefaults() HoldRules {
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
func (s *Spec) Validate() error {
	if err := s.validateValues(); err != nil {
		return err
	}
	return s.CheckStructure()
}

// CheckStructure is the part of Validate that a shard's own changes can break, such as merging seats or moving times. It
// decides commands, also in the replay of an old log, so its rules never change. It reads no text that a shard only copies.
func (s *Spec) CheckStructure() error {
	if err := s.validateStructure(); err != nil {
		return err
	}
	return validSize(len(s.Append(nil)) + s.missingIDs()*encodedIDBytes) // it must still fit with its ids
}

func validSize(bytes int) error {
	if bytes > holdfast.SpecBytesMax {
		return invalid("sections",
			"the event needs %d bytes, at most %d: leave out the positions of seats, or split it",
			bytes, holdfast.SpecBytesMax)
	}
	return nil
}

// validateValues checks what stands for itself. It never runs on stored data.
func (s *Spec) validateValues() error {
	if err := validName("name", s.Name, true); err != nil {
		return err
	}
	if err := validLine("title", s.Title, TitleMax); err != nil {
		return err
	}
	if s.Organization != "" {
		if err := validName("organization", s.Organization, true); err != nil {
			return err
		}
	}
	if s.Status > StatusCancelled {
		return invalid("status", "unknown status %d", s.Status)
	}
	if !validCurrency(s.Currency) {
		return invalid("currency", "%q is not an ISO 4217 code in lower case, like eur", s.Currency)
	}
	return cmp.Or(s.HoldRules.validate(), s.validateEmbed(), s.Details.validate(), s.Seller.validate(),
		validateDoorStaff(s.DoorStaff), s.validateEntranceIDs(), s.validateVoucherShop())
}

func (s *Spec) validateStructure() error {
	if len(s.Tiers) == 0 || len(s.Tiers) > TiersMax {
		return invalid("tiers", "%d tiers, 1 to %d", len(s.Tiers), TiersMax)
	}
	names := map[string]bool{}
	for i, t := range s.Tiers {
		field := fmt.Sprintf("tiers[%d]", i)
		if err := validUnique(field+".name", t.Name, names); err != nil {
			return err
		}
		if err := validDetail(field+".description", t.Description); err != nil {
			return err
		}
		if t.AddOn && t.PerPersonMax > 0 || t.PerPersonMax > holdfast.UnitsPerHoldMax {
			return invalid(field+".per_person", "at most %d, and none for an add-on", holdfast.UnitsPerHoldMax)
		}
	}
	if err := s.validateSections(); err != nil {
		return err
	}
	if err := cmp.Or(s.validateAllocations(), s.validatePlan(), s.validateWaitlistAndPostponement(),
		s.Transfers.validate("transfers"), s.Resale.validate("resale"), s.Exchanges.validate("exchanges"),
		s.validateCodesHours()); err != nil {
		return err
	}
	err := cmp.Or(s.validateDayOnly(), s.validateRelativeTimes(), s.validatePrices(), s.Queue.validate(), s.validatePhases(),
		s.PaymentRules.validate(), s.validateTimes(), s.validateRemoved(), s.Details.validateOrderOfTimes())
	if err != nil {
		return err
	}
	return cmp.Or(s.validateAddOns(), s.validateDays(), s.validateEntrances(), s.validateQuestions(),
		s.validateSeason(), s.validateChargeStep(), s.validatePriceRanges(), s.validateIDs())
}

func (r *HoldRules) validate() error {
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

// IrregularSeatsMax limits the seats in rows of several runs. A shard compares their labels one by one whenever it gets the
// description. The largest stadiums have 130,000 seats.
const IrregularSeatsMax = 150_000

func (s *Spec) irregularSeats() (seats int) {
	for i := range s.Sections {
		for j := range s.Sections[i].Rows {
			if row := &s.Sections[i].Rows[j]; len(row.Runs) > 1 {
				seats += int(row.Seats)
			}
		}
	}
	return seats
}

func (s *Spec) validateSections() error {
	if len(s.Sections) == 0 || len(s.Sections) > SectionsMax {
		return invalid("sections", "%d sections, 1 to %d", len(s.Sections), SectionsMax)
	}
	if n := s.irregularSeats(); n > IrregularSeatsMax {
		return invalid("sections", "%d seats are in rows with aisles, gaps or several kinds of seats, at most %d",
			n, IrregularSeatsMax)
	}
	if err := validAliases("sections", s.sectionAliases()); err != nil {
		return err
	}
	names := map[string]bool{}
	rows := 0
	for i := range s.Sections {
		sec := &s.Sections[i]
		field := fmt.Sprintf("sections[%d]", i)
		if err := validUnique(field+".name", sec.Name, names); err != nil {
			return err
		}
		if err := sec.Tier.validateRequired(field+".tier", len(s.Tiers)); err != nil {
			return err
		}
		if sec.General() == (sec.Capacity == 0) {
			return invalid(field, "%q needs either rows or a capacity", sec.Name)
		}
		if sec.Capacity > holdfast.UnitsPerEventMax {
			return invalid(field+".capacity", "%d, at most %d", sec.Capacity, holdfast.UnitsPerEventMax)
		}
		if err := sec.validateWhole(field); err != nil {
			return err
		}
		labels := make(map[string]bool, len(sec.Rows))
		for j := range sec.Rows {
			if len(sec.Rows[j].Placements) > 0 {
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

func (s *Spec) validateAllocations() error {
	if len(s.Allocations) > AllocationsMax {
		return invalid("allocations", "%d, at most %d", len(s.Allocations), AllocationsMax)
	}
	names := map[string]bool{PublicName: true}
	spans := 0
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
			sec := &s.Sections[sp.Section]
			size := uint32(0)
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
		spans += len(a.Spans)
		if spans > SpansMax {
			return invalid("allocations", "more than %d runs of seats in all", SpansMax)
		}
	}
	return s.validateDisjoint(spans)
}

// validateDisjoint returns an error if any seat belongs to two allocations.
func (s *Spec) validateDisjoint(count int) error {
	spans := make([]Span, 0, count)
	for _, a := range s.Allocations {
		spans = append(spans, a.Spans...)
	}
	slices.SortFunc(spans, func(a, b Span) int {
		return cmp.Or(cmp.Compare(a.Section, b.Section), cmp.Compare(a.Row, b.Row), cmp.Compare(a.First, b.First))
	})
	for i := 1; i < len(spans); i++ {
		if a, b := spans[i-1], spans[i]; a.Section == b.Section && a.Row == b.Row && b.First <= a.Last {
			return invalid("allocations", "unit %d of row %d in section %q is in two allocations",
				b.First, b.Row, s.Sections[b.Section].Name)
		}
	}
	return nil
}

func validUnique(field, name string, seen map[string]bool) error {
	if err := validName(field, name, false); err != nil {
		return err
	}
	if seen[name] {
		return invalid(field, "%q appears twice", name)
	}
	seen[name] = true
	return nil
}

// validName checks the name of a part. A slug is for programs, and other names are for people.
func validName(field, name string, slug bool) error {
	if n := utf8.RuneCountInString(name); n == 0 || n > holdfast.LabelMax {
		return invalid(field, "%d characters, 1 to %d", n, holdfast.LabelMax)
	}
	for _, c := range []byte(name) {
		if slug && !(c >= 'a' && c <= 'z' || c >= '0' && c <= '9' || c == '-') {
			return invalid(field, "%q: lower-case letters, digits and dashes only", name)
		}
	}
	return validLine(field, name, holdfast.LabelMax)
}

// Compile-time check: a slug fits where programs keep names.
const _ = uint(holdfast.NameBytesMax - holdfast.LabelMax)

// validLine checks one line of text with at most this many characters. It may be empty.
func validLine(field, text string, most int) error {
	if n := utf8.RuneCountInString(text); n > most {
		return invalid(field, "%d characters, at most %d", n, most)
	}
	if !printable(text) {
		return invalid(field, "%q is not UTF-8 without control characters", text)
	}
	return nil
}

// isLabel reports whether a text, which may be empty, would do as the name of a part.
func isLabel(text string) bool { return validLine("", text, holdfast.LabelMax) == nil }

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
