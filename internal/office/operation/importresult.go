package operation

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/view"
	"github.com/holdfast-db/holdfast/internal/document/locale"
	"github.com/holdfast-db/holdfast/internal/input/soldtickets"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
)

// This file describes an import to the person who makes it.

const (
	// A file needs a confirmation if it takes something from at least confirmTicketsMin tickets of a date, and that is more than one
	// in confirmShare of the seller's tickets there, or at least confirmTicketsAlways.
	confirmTicketsMin    = 10
	confirmShare         = 10
	confirmTicketsAlways = 200
	// addedExamples is how many new tickets a dry run shows, so that a wrong column is seen.
	addedExamples = 5
)

func (p *importPlan) beginResult() {
	f := p.file
	currency := p.Event.Spec.Currency
	p.result = organizer.ImportResult{Format: f.Format, Columns: f.Columns, UnusedColumns: f.UnusedColumns, Skipped: f.Skipped,
		Currency: currency, Decimals: holdfast.CurrencyDecimals(currency), Warnings: f.Warnings, UndecidedFields: f.UndecidedFields,
		UnknownStatuses: f.UnknownStatuses, UnknownCheckIns: f.UnknownCheckIns, AsksQuantities: f.AsksQuantities}
	if f.Format == soldtickets.Table {
		p.result.Headings = f.Headings
	}
	for _, problem := range f.Problems {
		p.problem(&soldtickets.Ticket{Line: problem.Line, ID: problem.ID}, "%s", problem.Message)
	}
}

func (p *importPlan) warn(format string, args ...any) {
	p.result.Warnings = append(p.result.Warnings, fmt.Sprintf(format, args...))
}

func (p *importPlan) problem(row *soldtickets.Ticket, format string, args ...any) {
	p.result.ProblemCount++
	p.result.Problems = append(p.result.Problems, organizer.ImportProblem{Line: row.Line, ID: soldtickets.IDInFile(row.ID),
		Message: fmt.Sprintf(format, args...)})
}

// refuse makes a conflict of a line.
func (p *importPlan) refuse(t *importLine, reason query.ImportRefusal) {
	t.isConflict = true
	p.result.ConflictCount++
	p.result.Problems = append(p.result.Problems, organizer.ImportProblem{Line: t.row.Line, ID: p.idInFile(t), Conflict: true,
		Name: cmp.Or(t.shownHolder()), Message: p.conflicts.text(reason, &t.date.Event, t.Seat)})
}

// shownHolder returns the name and the address in the file, unless their owner was erased.
func (t *importLine) shownHolder() (name, address string) {
	if t.IsErased || t.known != nil && t.known.IsErased {
		return "", ""
	}
	return t.name(), t.address().String()
}

func (p *importPlan) idInFile(t *importLine) string {
	return soldtickets.IDInFile(strings.TrimPrefix(t.Import.ID, p.idOf("")))
}

// conflictTexts has SEAT for the label of the line's seat.
var conflictTexts = map[query.ImportRefusal]string{
	query.ImportSeatSold:        "SEAT is already sold here: search the orders for this seat",
	query.ImportSeatInBasket:    "SEAT is in a buyer's basket: pause the sale, and try again when the basket has ended",
	query.ImportSeatOffered:     "SEAT is offered to someone on the waitlist or in a ballot: try again when the offer has ended",
	query.ImportSeatInLink:      "SEAT is reserved by a payment link: cancel the link, and try again",
	query.ImportSeatReturned:    "SEAT is sold here, and its buyer has returned it for resale: refund that ticket, and try again",
	query.ImportSoldOut:         "SEAT is sold out here",
	query.ImportCodeInUse:       "another ticket here has its code",
	query.ImportRefundedHere:    "it was refunded here, and stays so",
	query.ImportReseatedHere:    "it has another seat in the file, but was reseated here",
	query.ImportTransferredHere: "it has another holder in the file, but was transferred here",
	query.ImportChangedHere:     "it was reseated, transferred, sent to another address or given an add-on here",
	query.ImportEntered:         "it has entered",
	query.ImportCycleBroken:     "it trades seats with other tickets, and one of them cannot move",
	query.ImportDateClosed:      "its date is a draft, over or cancelled",
	query.ImportPlanSealed:      "a ballot has sealed the seating plan: try again after the draw",
	query.ImportAtLimit:         "it has had too many codes, holders or cancellations, or its date too many imported tickets",
	query.ImportMisfit:          "SEAT is removed, or would make an add-on of a ticket or a ticket of an add-on",
	query.ImportOutdated:        "it has changed here meanwhile: try again",
	query.ImportErasedElsewhere: "its holder was erased on the date that it leaves: erase them on its former order too, and try again",
	query.ImportAddOnsStuck:     "its add-ons that were bought here are not paid, or the new date has none left: refund them, or add stock",
}

func conflictText(reason query.ImportRefusal, e *view.Event, seat holdfast.SeatIndex) string {
	return strings.Replace(cmp.Or(conflictTexts[reason], "the event does not allow it"), "SEAT", e.Layout.Label(seat), 1)
}

func sortByLine(problems []organizer.ImportProblem) {
	slices.SortStableFunc(problems, func(a, b organizer.ImportProblem) int { return cmp.Compare(a.Line, b.Line) })
}

// losses counts what a file takes from the tickets of one date. A ticket counts once.
type losses struct{ cancelled, moved, transferred, suspended int }

// confirmation describes the dates from which the file takes much, or returns "".
func (p *importPlan) confirmation(conflicts lineConflicts) string {
	byDate := map[*importDate]*losses{}
	for _, date := range p.dates {
		byDate[date] = &losses{}
	}
	for _, t := range p.lines {
		switch {
		case t.isConflict || conflicts[t] != 0:
		case t.changes&changesDate != 0:
			byDate[t.former.date].moved++
		case t.changes&cancelsTicket != 0:
			byDate[t.date].cancelled++
		case t.changes&changesSeat != 0:
			byDate[t.date].moved++
		case t.changes&changesHolder != 0:
			byDate[t.date].transferred++
		case t.changes&changesState != 0 && t.Import.State == holdfast.ImportSuspended:
			byDate[t.date].suspended++
		}
	}
	var sentences []string
	for _, date := range p.dates {
		open := 0
		for _, known := range date.known {
			if !known.Ended {
				open++
			}
		}
		l := byDate[date]
		if count := l.cancelled + l.moved + l.transferred + l.suspended; count >= confirmTicketsAlways ||
			count >= confirmTicketsMin && count*confirmShare > open {
			sentences = append(sentences, fmt.Sprintf("Of the seller's %d tickets for %s, the file %s.", open, date.Name, l.describe()))
		}
	}
	return strings.Join(sentences, " ")
}

func (l *losses) describe() string {
	var parts []string
	add := func(format string, count int) {
		if count > 0 {
			parts = append(parts, fmt.Sprintf(format, count))
		}
	}
	add("cancels %d", l.cancelled)
	add("moves %d", l.moved)
	add("gives %d to other people", l.transferred)
	add("suspends %d", l.suspended)
	return strings.Join(parts, " and ")
}

// finish counts the lines, and returns the result.
func (p *importPlan) finish(conflicts lineConflicts) organizer.ImportResult {
	result := &p.result
	result.Confirmation = p.confirmation(conflicts)
	sums := map[*importDate]*organizer.ImportDate{}
	for _, date := range p.dates {
		sums[date] = &organizer.ImportDate{}
	}
	for _, t := range p.lines {
		t.addToSold(sums[t.date])
		if reason := conflicts[t]; reason != 0 {
			p.refuse(t, reason)
		}
		if t.isConflict {
			continue
		}
		p.count(t, sums)
		isExample := t.changes == addsTicket && result.Added <= addedExamples
		if p.request.DryRun && (isExample || t.changes&^addsTicket != 0) {
			result.Changes = append(result.Changes, p.describeChange(t))
		}
	}
	slices.SortStableFunc(result.Changes, func(a, b organizer.ImportChange) int { return cmp.Compare(a.Line, b.Line) })
	result.Dates = []organizer.ImportDate{}
	for _, date := range p.dates {
		if sum := sums[date]; *sum != (organizer.ImportDate{}) {
			named := newImportedDate(&date.Event)
			sum.Event = named.Event
			sum.Label = named.Label
			result.Dates = append(result.Dates, *sum)
		}
	}
	p.addWarnings()
	sortByLine(result.Problems)
	result.Problems = append([]organizer.ImportProblem{}, result.Problems[:min(len(result.Problems), importProblemsMax)]...)
	return *result
}

func (p *importPlan) count(t *importLine, sums map[*importDate]*organizer.ImportDate) {
	result := &p.result
	sum := sums[t.date]
	switch {
	case t.changes&cancelsTicket != 0:
		result.Cancelled++
		sum.Cancelled++
		return
	case t.changes&changesDate != 0:
		result.Changed++
		sum.Added++
		sums[t.former.date].Cancelled++
	case t.changes&addsTicket != 0:
		result.Added++
		sum.Added++
		if t.Import.State == holdfast.ImportSuspended {
			result.Suspended++
		}
		if t.Code == "" {
			result.WithoutCode++
		}
	case t.changes != 0:
		result.Changed++
		sum.Changed++
	default:
		result.Unchanged++
	}
	if t.changes&checksIn != 0 {
		result.CheckedIn++
		sum.CheckedIn++
	}
}

// addToSold adds a line to the figures that a person compares with the seller's, so a conflict counts too.
func (t *importLine) addToSold(sum *organizer.ImportDate) {
	switch {
	case t.changes&cancelsTicket != 0:
		return
	case t.isAddOn:
		sum.AddOns++
	default:
		sum.Tickets++
	}
	sum.AmountMinor += t.Import.PriceMinor
}

var importStateTexts = map[holdfast.ImportState]string{holdfast.ImportValid: "valid", holdfast.ImportDue: "not paid, but enters",
	holdfast.ImportSuspended: "suspended"}

func (p *importPlan) describeChange(t *importLine) organizer.ImportChange {
	var texts []string
	say := func(change importChanges, text func() string) {
		if t.changes&change != 0 {
			texts = append(texts, text())
		}
	}
	price := func(minor int64) string {
		return locale.English.Money(holdfast.Money{AmountMinor: minor, Currency: p.result.Currency})
	}
	say(addsTicket, func() string { return "new, " + importStateTexts[t.Import.State] + ", " + price(t.Import.PriceMinor) })
	say(cancelsTicket, func() string { return "cancelled" })
	say(changesDate, func() string { return "moved from " + t.former.date.Name })
	say(changesSeat, func() string { return "moved from " + t.date.Layout.Label(t.known.SellersSeat) })
	say(changesCode, func() string {
		if t.known.IsHeldHere {
			return "new code, which does not enter because the ticket was transferred here"
		}
		return "new code"
	})
	say(changesHolder, func() string { return "transferred from " + cmp.Or(t.formerHolder, "a holder without a name") })
	say(changesName, func() string { return "renamed from " + cmp.Or(t.formerHolder, "no name") })
	say(changesState, func() string { return "now " + importStateTexts[t.Import.State] })
	say(changesPrice, func() string { return price(t.Import.PriceMinor) + " instead of " + price(t.known.Import.PriceMinor) })
	say(checksIn, func() string { return "checked in" })
	change := organizer.ImportChange{Line: t.row.Line, ID: p.idInFile(t), Event: t.date.Name, Seat: t.date.Layout.Label(t.Seat),
		Text: strings.Join(texts, "; ")}
	change.Name, change.Email = t.shownHolder()
	return change
}

// addWarnings counts the new tickets whose holders will be hard to reach or to admit.
func (p *importPlan) addWarnings() {
	var invalid, unreachable, withoutAddress, nameless, erased int
	for _, t := range p.lines {
		if t.isConflict || t.changes&addsTicket == 0 {
			continue
		}
		switch hasAddress := !t.address().IsZero(); {
		case t.IsErased:
			erased++
		case hasAddress:
		case t.Code == "":
			unreachable++
		case t.row.Email != "":
			invalid++
		default:
			withoutAddress++
		}
		if t.date.Spec.Personalized && !t.isAddOn && t.name() == "" {
			nameless++
		}
	}
	warnOf := func(count int, format string) {
		if count > 0 {
			p.warn(format, count)
		}
	}
	warnOf(invalid, "Tickets whose email address is not valid: %d. They are imported without one.")
	warnOf(unreachable, "Tickets with neither a code nor an email address: %d. Their holders must be found by name at the door.")
	warnOf(withoutAddress, "Tickets without an email address: %d. Their holders will not hear from you if the event changes.")
	warnOf(nameless, "Tickets without a name: %d. The event's tickets are personalized, and the door has no name to compare with an ID.")
	warnOf(erased, "Tickets of buyers whom you have erased: %d. They are imported without a name or an address.")
	warnOf(p.outOfTime, "Tickets that the seller has limited to another time: %d. They keep their seats, and do not enter.")
	warnOf(p.limitedInTime, "Tickets that the seller admits only between certain times: %d. Here they enter at any time of their date.")
}
