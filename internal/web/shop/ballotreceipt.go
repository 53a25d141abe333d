package shop

import (
	"net/http"
	"net/url"
	"strings"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/document/brand"
	"github.com/holdfast-db/holdfast/internal/document/eventinfo"
	"github.com/holdfast-db/holdfast/internal/input/timezone"
	"github.com/holdfast-db/holdfast/internal/store/person"
	"github.com/holdfast-db/holdfast/internal/web/mailer"
	"github.com/holdfast-db/holdfast/internal/web/page"
	"github.com/holdfast-db/holdfast/internal/web/server"
)

// This file shows entrants what they have entered: in words, as a file, and in an email.

// ballotReceiptFile serves the receipt of the visitor's entry.
func (s *Service) ballotReceiptFile(r *server.Request) error {
	e, err := s.readEntrant(r)
	if err != nil {
		return err
	}
	if e.Entry == nil {
		return errNoEntry
	}
	r.Writer.Header().Set("Content-Disposition", `attachment; filename="receipt.json"`)
	return r.Bytes(http.StatusOK, "application/json", receiptFile(e.Entry))
}

func receiptFile(entry *holdfast.BallotEntry) []byte {
	return []byte(strings.TrimSpace(entry.Receipt) + "\n")
}

// emailReceipt sends the wish and the receipt to the address that is stored with the entry. It reports whether the email is
// on its way. The entry counts without it.
func (s *Service) emailReceipt(r *server.Request, e *entrant) bool {
	if !s.canEmailOffers() {
		return false
	}
	to, found, err := s.cfg.Persons.Lookup(r.Context(), person.StoreOf(s.cfg.Client), r.Event.Ref, e.Entry.ID)
	if err != nil {
		s.cfg.Log.WarnContext(r.Context(), "the receipt of a ballot's entry cannot be emailed", "event", r.Event.Ref.ID.String(), "err", err)
	}
	if !found {
		return false
	}
	if _, ok := s.cfg.Mailer.AllowTo(mailer.BallotEntry, to.Email); !ok {
		return false
	}
	l := r.Language()
	spec := r.Event.Spec()
	letter := s.cfg.Mailer.Letter(r)
	letter.Subject = l.Text("Your entry in the ballot for {title}", "title", letter.Brand.Text(l, eventinfo.Title(spec)))
	letter.Heading = l.Text("You're in the ballot")
	closes := l.Time(timezone.In(e.Ballot.ClosesAt.UnixMilli(), spec.TimeZone.Name))
	letter.Paragraphs = []string{
		l.Text("We will email you the result after the draw. You can change or withdraw your entry until {time}.", "time", closes),
	}
	for _, fact := range describeWish(r, &e.Entry.Wish, e.dates) {
		letter.Paragraphs = append(letter.Paragraphs, fact.Label+": "+fact.Text)
	}
	link := s.cfg.PublicURL + "/e/" + url.PathEscape(r.Event.Ref.Name) + "/ballot"
	letter.Buttons = []brand.Link{{Text: l.Text("See my entry"), URL: link}}
	letter.Note = l.Text("Keep the attached receipt. After the draw, it shows that your entry is in the public record.")
	letter.BallotReceipt = receiptFile(e.Entry)
	letter.Footnote = l.Text("If you change your entry, only the newest receipt counts.")
	return s.cfg.Mailer.SendLater(to.Email, letter)
}

// describeWish says what an entry is for, in the visitor's language.
func describeWish(r *server.Request, w *holdfast.BallotWish, dates ballotDates) (facts []page.Fact) {
	l := r.Language()
	b := r.LookUpBrand()
	add := func(label string, parts []string, separator string) {
		if len(parts) > 0 {
			facts = append(facts, page.Fact{Label: label, Text: strings.Join(parts, separator)})
		}
	}

	var tickets []string
	for _, kind := range w.Tickets {
		tickets = append(tickets, l.Count(int64(kind.Count))+" × "+b.Text(l, kind.Section))
	}
	if w.Count > 0 {
		tickets = append(tickets, l.Plural(int64(w.Count), "ticket", "tickets"))
	}
	if w.Count > 1 && w.AllowSplit && r.Event.Spec().HasSeats() {
		tickets = append(tickets, l.Text("may be apart"))
	} else if w.Count > 1 && r.Event.Spec().HasSeats() {
		tickets = append(tickets, l.Text("next to each other"))
	}
	add(l.Text("Tickets"), tickets, ", ")
	if w.Wheelchairs > 0 {
		facts = append(facts, page.Fact{Label: l.Text("Wheelchair spaces needed"), Text: l.Count(int64(w.Wheelchairs))})
	}
	if w.PriceMaxMinor > 0 {
		price := holdfast.Money{AmountMinor: w.PriceMaxMinor, Currency: r.Event.Spec().Currency}
		facts = append(facts, page.Fact{Label: l.Text("Maximum price per ticket"), Text: l.Money(price)})
	}

	var sections []string
	for _, name := range w.Sections {
		sections = append(sections, b.Text(l, name))
	}
	if w.OrAnywhere {
		sections = append(sections, l.Text("otherwise any other"))
	}
	add(l.Text("Sections"), sections, " · ")
	add(l.Text("Dates"), describeDates(r, w, dates), "; ")
	return facts
}

// describeDates lists the dates of a wish, in its order.
func describeDates(r *server.Request, w *holdfast.BallotWish, dates ballotDates) (parts []string) {
	l := r.Language()
	for _, id := range w.Dates {
		for _, date := range dates {
			if when := eventinfo.DateLabel(r.LookUpBrand().Spec(l, date.Spec()), l); date.Ref.ID == id && when != "" {
				parts = append(parts, when)
			}
		}
	}
	switch {
	case w.OrAnyDate && len(parts) > 0:
		return append(parts, l.Text("otherwise any other"))
	case w.OrAnyDate:
		return []string{l.Text("Any date")}
	}
	return parts
}
