package ordersearch

import (
	"slices"
	"strings"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/office/report"
	"github.com/holdfast-db/holdfast/internal/store/person"
)

// This file says which names find a ticket. The door and the office search the same ones.

// namesOf returns what tickets and lists print about the person who comes with a ticket: the holder's name, the reference
// of a sale by staff, and the answers in words that were given for the ticket, such as a guest's name.
func namesOf(spec *eventspec.Spec, o *report.Order, t holdfast.Ticket) string {
	holder := o.HolderOf(t)
	names := []string{holder.Name}
	if o.SaleKind.ByStaff() {
		names = append(names, o.Payment)
	}
	for _, answer := range holder.AnswersFor(t) {
		isInWords := func(q eventspec.Question) bool {
			return q.ID == answer.Question && q.PerTicket && q.Kind == eventspec.AskText
		}
		if slices.ContainsFunc(spec.AskedQuestions(), isInWords) {
			names = append(names, answer.Value)
		}
	}
	return strings.TrimSpace(strings.Join(names, " "))
}

// likenessOfTicket returns how well a ticket's names fit. Only the office may search by email address too.
func likenessOfTicket(words []nameWord, spec *eventspec.Spec, o *report.Order, t holdfast.Ticket, byEmail bool) likeness {
	p := person.Person{Name: namesOf(spec, o, t)}
	if byEmail {
		p.Email = o.HolderOf(t).Email
	}
	return likenessOf(words, &p)
}
