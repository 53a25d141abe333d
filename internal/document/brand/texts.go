package brand

import (
	"slices"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/view"
	"github.com/holdfast-db/holdfast/internal/document/locale"
	"github.com/holdfast-db/holdfast/internal/protocol/organization"
)

// This file lists the organizer's own texts that buyers read, and translates them.

// Text is one of the organizer's own texts.
type Text struct {
	Use   string // in English, such as "Price type"
	Value *string
}

// ProfileTexts returns the texts of a profile. Its addresses are among them, so that each language can have its own terms.
func ProfileTexts(p *organization.Profile) []Text {
	return []Text{{"Name", &p.Name}, {"Welcome", &p.Welcome}, {"Note with the tickets", &p.OrderNote},
		{"Signature", &p.Signature}, {"Footer", &p.Footer}, {"Link to the legal notice", &p.LegalNoticeURL},
		{"Link to the privacy policy", &p.PrivacyURL}, {"Link to the terms", &p.TermsURL}}
}

// EventTexts returns the texts of an event. It first gives s its own copy of each list that has any, so the texts of a
// shallow copy of a spec can be changed.
func EventTexts(s *eventspec.Spec) []Text {
	d := &s.Details
	all := []Text{{"Title", &s.Title}, {"Description", &d.Description}, {"Venue", &d.Venue.Name},
		{"City", &d.Venue.City}, {"Address", &d.Venue.Address}, {"Contact", &d.Contact.Name}, {"Fee", &s.PaymentRules.FeeName},
		{"Purpose of donations", &s.PaymentRules.Donations.Purpose}, {"Title", &d.ShowTitle}, {"Description", &d.DateText}}
	addAll(&all, "Performer", &d.Performers, func(name *string) *string { return name })
	addAll(&all, "Price category", &s.Tiers, func(t *eventspec.Tier) *string { return &t.Name })
	for i := range s.Tiers {
		all = append(all, Text{"About a price category", &s.Tiers[i].Description})
	}
	addAll(&all, "Day", &s.Days, func(day *eventspec.Day) *string { return &day.Name })
	addAll(&all, "Price type", &s.Prices.Types, func(t *eventspec.PriceType) *string { return &t.Name })
	addAll(&all, "Price step", &s.Prices.Steps, func(t *eventspec.PriceStep) *string { return &t.Name })
	addAll(&all, "Phase", &s.Phases, func(p *eventspec.Phase) *string { return &p.Name })
	addAll(&all, "Question", &s.Questions, func(q *eventspec.Question) *string { return &q.Label })
	for i := range s.Questions {
		all = append(all, Text{"Link of a question", &s.Questions[i].URL})
		addAll(&all, useAnswer, &s.Questions[i].Choices, func(choice *string) *string { return choice })
	}
	addAll(&all, "Section", &s.Sections, func(section *eventspec.Section) *string { return &section.Name })
	addAll(&all, "On the map", &s.Shapes, func(shape *eventspec.Shape) *string { return &shape.Text })
	return all
}

const useAnswer = "Answer"

// PrintedTexts returns the organizer's own texts that tickets and receipts of an event may print, in every language.
func (b *Brand) PrintedTexts(spec *eventspec.Spec) []string {
	printed := *spec
	printed.Details.Description = ""
	printed.Details.DateText = ""
	printed.Phases = nil
	printed.Shapes = nil
	printed.Prices.Steps = nil
	printed.Questions = slices.DeleteFunc(slices.Clone(spec.Questions), func(q eventspec.Question) bool {
		return !q.PerTicket || q.Kind.IsCheckbox()
	})
	seller := &spec.Seller
	texts := []string{seller.Name, seller.Address, seller.TaxID, seller.PayTo, spec.Details.Contact.Email}
	for _, l := range locale.All {
		texts = append(texts, b.Organizer(l, spec))
	}
	for _, text := range EventTexts(&printed) {
		texts = append(texts, *text.Value)
		for _, l := range locale.All {
			texts = append(texts, b.Text(l, *text.Value))
		}
	}
	for _, section := range spec.Sections {
		for _, row := range section.Rows {
			texts = append(texts, row.Label)
			for _, seat := range row.SeatList() {
				texts = append(texts, seat.Label)
			}
		}
	}
	return texts
}

func addAll[T any](all *[]Text, use string, list *[]T, text func(*T) *string) {
	*list = slices.Clone(*list)
	for i := range *list {
		*all = append(*all, Text{use, text(&(*list)[i])})
	}
}

// Event returns an event with its texts in a language, for display only. It is e itself if there are no translations. The
// choices of questions stay as they are, because orders store them: pass them to Text.
func (b *Brand) Event(l *locale.Locale, e *view.Event) *view.Event {
	if !b.TranslatesEvent(l, &e.Spec) {
		return e
	}
	translated := *e
	translated.Spec = *b.Spec(l, &e.Spec)
	translated.Games = b.Games(l, e.Games)
	translated.Layout = e.Layout.WithNames(&translated.Spec)
	return &translated
}

// Games is like Event for the games of a season.
func (b *Brand) Games(l *locale.Locale, games []view.Game) []view.Game {
	games = slices.Clone(games)
	for i := range games {
		for _, text := range []*string{&games[i].Title, &games[i].Venue.Name, &games[i].Venue.City, &games[i].Venue.Address} {
			*text = b.Text(l, *text)
		}
	}
	return games
}

// Spec is like Event for a description.
func (b *Brand) Spec(l *locale.Locale, s *eventspec.Spec) *eventspec.Spec {
	if !b.TranslatesEvent(l, s) {
		return s
	}
	translated := *s
	amounts := voucherAmounts(s)
	for _, text := range EventTexts(&translated) {
		switch own := b.Text(l, *text.Value); {
		case text.Use == useAnswer:
		case own == *text.Value && len(amounts) > 0:
			*text.Value = TranslateVoucherText(l, own, amounts...)
		default:
			*text.Value = own
		}
	}
	return &translated
}

// TranslatesEvent reports whether Spec may change any text of an event. A nil l is no language.
func (b *Brand) TranslatesEvent(l *locale.Locale, s *eventspec.Spec) bool {
	return l != nil && (s.Vouchers.Enabled || b.Translates(l))
}
