package command

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// This file defines the parts of an order other than tickets: extras, and answers to the organizer's questions.
//
// An extra is an add-on such as parking or a programme. It is stored as a general-admission section with its own price
// tier, in which Tier.Extra is set. Extras are held, paid for and refunded like seats. Unlike seats, they belong to no
// allocation, do not count towards seat limits, have no per-seat fee, and can be selected only with SelectExtra.

// AddExtra adds an add-on, such as parking, to the event, as a new tier and section. priceMinor excludes fees and tax.
// stock is the total quantity available, and perOrderMax is the limit per order. Call AddExtra after adding all other
// tiers and price types.
func (s *EventSpec) AddExtra(name string, priceMinor int64, stock uint32, perOrderMax uint8) {
	s.Sections = append(s.Sections, Section{Name: name, Tier: holdfast.TierIndex(len(s.Tiers)), Capacity: stock})
	s.Tiers = append(s.Tiers, Tier{Name: name, PriceMinor: priceMinor, Extra: true, PerOrderMax: perOrderMax})
	for i := 1; i < len(s.Prices.Types); i++ {
		s.Prices.Types[i].TierMinor = append(s.Prices.Types[i].TierMinor, priceMinor)
	}
}

// IsExtra reports whether a section exists and sells an add-on, such as parking, instead of tickets.
func (s *EventSpec) IsExtra(section holdfast.SectionIndex) bool {
	return int(section) < len(s.Sections) && s.Tiers[s.Sections[section].Tier].Extra
}

// Extras returns the sections that sell add-ons, such as parking.
func (s *EventSpec) Extras() (sections []holdfast.SectionIndex) {
	for i := range holdfast.SectionIndex(len(s.Sections)) {
		if s.IsExtra(i) {
			sections = append(sections, i)
		}
	}
	return sections
}

// Capacity returns the number of seats and standing places. Removed seats and add-ons such as parking do not count.
func (s *EventSpec) Capacity() int {
	visible := s.WithoutRemoved()
	n := visible.Units()
	for _, i := range visible.Extras() {
		n -= int(visible.Sections[i].Capacity)
	}
	return n
}

// FullPrice adds fees and tax to a tier's price, in minor units. Tickets incur all fees, while add-ons such as parking
// incur only the percentage fee.
func (s *EventSpec) FullPrice(tier holdfast.TierIndex, priceMinor int64) int64 {
	c := s.PaymentRules
	if s.Tiers[tier].Extra {
		c.FeePerUnitMinor, c.FeePerOrderMinor = 0, 0
	}
	return c.Quote(priceMinor, 1, nil).TotalMinor
}

// IsExtra reports whether a seat index refers to an add-on, such as a parking space, instead of a ticket.
func (l *Layout) IsExtra(unit holdfast.SeatIndex) bool {
	at, ok := l.SeatLocation(unit)
	return ok && l.spec.IsExtra(at.Section)
}

// Tickets returns a copy of units without add-ons such as parking.
func (l *Layout) Tickets(units []holdfast.SeatIndex) []holdfast.SeatIndex {
	return slices.DeleteFunc(slices.Clone(units), l.IsExtra)
}

// validateExtras checks the tiers and sections of add-ons such as parking. Call it after the general validation of
// sections and allocations.
func (s *EventSpec) validateExtras() error {
	for i, t := range s.Tiers {
		if t.Extra != (t.PerOrderMax > 0) || t.PerOrderMax >= holdfast.UnitsPerHoldMax {
			return invalid(fmt.Sprintf("tiers[%d].per_order", i), "%d: an extra needs 1 to %d, other tiers have none",
				t.PerOrderMax, holdfast.UnitsPerHoldMax-1)
		}
	}
	extra := func(t holdfast.TierIndex) bool { return t != holdfast.AnyTier && s.Tiers[t].Extra }
	for i := range s.Sections {
		sec := &s.Sections[i]
		wrong := extra(sec.Tier) && (!sec.General() || sec.Name != s.Tiers[sec.Tier].Name)
		for _, row := range sec.Rows {
			wrong = wrong || extra(row.Tier) || slices.ContainsFunc(row.Runs, func(r SeatRun) bool { return extra(r.Tier) })
		}
		if wrong {
			return invalid(fmt.Sprintf("sections[%d].tier", i), "section %q has the tier of an extra", sec.Name)
		}
	}
	for i, a := range s.Allocations {
		if slices.ContainsFunc(a.Spans, func(sp Span) bool { return s.IsExtra(sp.Section) }) {
			return invalid(fmt.Sprintf("allocations[%d]", i), "extras cannot be in an allocation")
		}
	}
	return nil
}

// extrasBody encodes the event's extras (add-ons such as parking) as one byte per tier: its PerOrderMax. It returns nil
// if the event has no extras.
func (s *EventSpec) extrasBody() (b []byte) {
	if !slices.ContainsFunc(s.Tiers, func(t Tier) bool { return t.Extra }) {
		return nil
	}
	for _, t := range s.Tiers {
		b = append(b, t.PerOrderMax)
	}
	return b
}

func (r *reader) extras(tiers []Tier) {
	for i := range tiers {
		tiers[i].PerOrderMax = r.u8()
		tiers[i].Extra = tiers[i].PerOrderMax > 0
	}
	if !slices.ContainsFunc(tiers, func(t Tier) bool { return t.Extra }) {
		r.fail("extras", "the block is empty")
	}
}

// Question is a field that buyers fill in at the checkout. Answers are personal data: frontends check and encrypt them,
// and the shard cannot read them.
type Question struct {
	Name      string // identifies the answers in the API and in reports: lower-case letters, digits and dashes
	Label     string // the text shown to buyers
	Kind      QuestionKind
	PerTicket bool     // asked for each ticket; otherwise once for the order
	Required  bool     // an answer is mandatory; for AskConsent, the box must be ticked
	Choices   []string // the options for AskChoice
	URL       string   // optional link to more information, such as the terms
}

// QuestionKind is the type of answer that a question expects.
type QuestionKind uint8

// The kinds of questions.
const (
	AskText    QuestionKind = 0 // one line, such as a name
	AskChoice  QuestionKind = 1 // one of Question.Choices
	AskConsent QuestionKind = 2 // a box to tick
)

// String returns the kind's name in event files and in the HTTP API.
func (k QuestionKind) String() string {
	return map[QuestionKind]string{AskText: "text", AskChoice: "choice", AskConsent: "consent"}[k]
}

// Limits of questions.
const (
	QuestionsMax     = 16
	ChoicesMax       = 32
	questionBytesMax = 255 // maximum length of a label or URL
)

// This fails to compile if the largest encoded list of questions does not fit its 16-bit length field.
const _ = uint(1<<16 - 1 - QuestionsMax*(6+2*questionBytesMax+(1+ChoicesMax)*(1+holdfast.NameBytesMax)))

func (s *EventSpec) validateQuestions() error {
	if len(s.Questions) > QuestionsMax {
		return invalid("questions", "%d, at most %d", len(s.Questions), QuestionsMax)
	}
	names := map[string]bool{}
	for i, q := range s.Questions {
		field := fmt.Sprintf("questions[%d]", i)
		if err := cmp.Or(validName(field+".name", q.Name, true), validUnique(field+".name", q.Name, names)); err != nil {
			return err
		}
		switch {
		case q.Label == "" || len(q.Label) > questionBytesMax || !printable(q.Label):
			return invalid(field+".label", "one line of 1 to %d bytes", questionBytesMax)
		case q.Kind > AskConsent:
			return invalid(field+".type", "kind %d", q.Kind)
		case (q.Kind == AskChoice) != (len(q.Choices) > 0) || len(q.Choices) > ChoicesMax:
			return invalid(field+".choices", "the type choice needs 1 to %d choices, other types have none", ChoicesMax)
		case q.URL != "" && (!strings.HasPrefix(q.URL, "https://") || len(q.URL) > questionBytesMax || !printable(q.URL)):
			return invalid(field+".url", "an address that begins with https://, of at most %d bytes", questionBytesMax)
		}
		choices := map[string]bool{}
		for _, c := range q.Choices {
			if err := validUnique(field+".choices", c, choices); err != nil {
				return err
			}
		}
	}
	return nil
}

func (s *EventSpec) questionsBody() (b []byte) {
	if len(s.Questions) == 0 {
		return nil
	}
	b = append(b, byte(len(s.Questions)))
	for _, q := range s.Questions {
		b = appendString(appendString(appendString(b, q.Name), q.Label), q.URL)
		b = append(b, byte(q.Kind), boolByte(q.PerTicket), boolByte(q.Required), byte(len(q.Choices)))
		for _, c := range q.Choices {
			b = appendString(b, c)
		}
	}
	return b
}

func (r *reader) questions() (all []Question) {
	for range r.count("questions", int(r.u8()), QuestionsMax) {
		q := Question{Name: r.text("question", holdfast.NameBytesMax), Label: r.text("label", questionBytesMax),
			URL: r.text("url", questionBytesMax), Kind: QuestionKind(r.u8()), PerTicket: r.bool(), Required: r.bool()}
		for range r.count("choices", int(r.u8()), ChoicesMax) {
			q.Choices = append(q.Choices, r.text("choice", holdfast.NameBytesMax))
		}
		all = append(all, q)
	}
	if len(all) == 0 {
		r.fail("questions", "the block is empty")
	}
	return all
}
