package ordersearch

import (
	"slices"
	"strings"

	"github.com/holdfast-db/holdfast/client/email"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/input/reference"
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

// likenessOfTicket returns how well a ticket's names fit, without any email address.
func likenessOfTicket(words []nameWord, spec *eventspec.Spec, o *report.Order, t holdfast.Ticket) likeness {
	return likenessOf(words, &person.Person{Name: namesOf(spec, o, t)})
}

// peopleOf returns everyone by whose name or address the office finds an order: the buyer together with the addressee of their
// invoice, and whoever comes with each ticket.
func peopleOf(spec *eventspec.Spec, o *report.Order) (people []foldedPerson) {
	add := func(p person.Person) {
		if folded := foldPerson(&p); strings.TrimSpace(folded.text) != "" && !slices.Contains(people, folded) {
			people = append(people, folded)
		}
	}
	add(buyerWithAddressee(o.Person))
	previous := person.Person{Name: o.Person.Name, Email: o.Person.Email}
	for _, t := range o.Tickets {
		// Most tickets have the same names as the one before.
		if p := (person.Person{Name: namesOf(spec, o, t), Email: o.HolderOf(t).Email}); p != previous {
			add(p)
			previous = p
		}
	}
	return people
}

func buyerWithAddressee(p person.Person) person.Person {
	return person.Person{Name: strings.TrimSpace(p.Name + " " + p.Billing.Name), Email: p.Email}
}

// Text is a search text, for comparing with people who are not in an order's index.
type Text struct {
	text    string
	words   []nameWord
	address email.Address
}

// NewText reads a search text.
func NewText(text string) Text {
	text = strings.TrimSpace(text)
	return Text{text, nameWords(text), KeysOf(text).Address}
}

// Finds reports whether the text fits a person, with the addressee of their invoice and some references. isSimilar is true if it
// fits only when the spelling is forgiven.
func (t Text) Finds(p person.Person, references ...string) (found, isSimilar bool) {
	isReference := func(r string) bool { return r != "" && reference.Squeeze(r) == reference.Squeeze(t.text) }
	if slices.ContainsFunc(references, isReference) || !t.address.IsZero() && t.address == p.Email {
		return true, false
	}
	p = buyerWithAddressee(p)
	fits := likenessOf(t.words, &p)
	return fits != unlike, fits == similar
}
