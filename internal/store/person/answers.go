package person

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"io"
	"slices"
	"strings"
	"unicode"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// Answers holds a buyer's answers to an event's checkout questions. Like the buyer's name, they are stored encrypted,
// can be erased, and are redacted when printed. The zero value is empty. Values are immutable and comparable with ==.
type Answers struct {
	packed string // per answer: ticket number uint8, then question and value, each prefixed by a uint16 length
}

// Answer is the answer of a buyer, or of a friend who has accepted a ticket, to one checkout question. It names its
// ticket by the number that this had when the answer was given, so neither a new seat nor an exchange changes personal data.
type Answer struct {
	Question string                // the ID of the eventspec.Question that is answered
	Ticket   holdfast.TicketNumber // or WholeOrder
	Value    string                // the entered text, the selected option, or the constant Yes
}

const (
	// WholeOrder is the Ticket of an answer that applies to the whole order.
	WholeOrder holdfast.TicketNumber = 0
	// Yes is the Value of an answer in which the buyer ticked a consent checkbox.
	Yes = "yes"

	answersBytesMax = 15 << 10
)

// Format implements fmt.Formatter. It prints a placeholder instead of the answers.
func (Answers) Format(s fmt.State, _ rune) { _, _ = io.WriteString(s, redacted) }

// CleanAnswer normalizes the whitespace of an answer. It returns false unless the result is one printable line of at
// most 200 characters.
func CleanAnswer(text string) (clean string, ok bool) {
	clean = strings.TrimSpace(strings.Map(plainSpace, text))
	return clean, plausibleName(clean)
}

// NewAnswers encodes a list of answers. ok is false if one of them is too long, or if together they exceed 15 KiB.
func NewAnswers(list []Answer) (_ Answers, ok bool) {
	var b []byte
	for _, a := range list {
		b = append(b, byte(a.Ticket))
		for _, text := range []string{a.Question, a.Value} {
			b = append(binary.LittleEndian.AppendUint16(b, uint16(len(text))), text...)
			if len(text) > nameBytesMax || len(b) > answersBytesMax {
				return Answers{}, false
			}
		}
	}
	return Answers{string(b)}, true
}

// For returns the answers that are stored under a ticket number, or those for the WholeOrder. See Person.AnswersFor.
func (a Answers) For(ticket holdfast.TicketNumber) []Answer {
	return slices.DeleteFunc(a.All(), func(answer Answer) bool { return answer.Ticket != ticket })
}

// All returns every answer.
func (a Answers) All() (list []Answer) {
	for rest := a.packed; rest != ""; {
		answer := Answer{Ticket: holdfast.TicketNumber(rest[0])}
		rest = rest[1:]
		for _, text := range []*string{&answer.Question, &answer.Value} {
			if len(rest) < 2 {
				return list
			}
			end := 2 + int(binary.LittleEndian.Uint16([]byte(rest[:2])))
			if len(rest) < end {
				return list
			}
			*text = rest[2:end]
			rest = rest[end:]
		}
		list = append(list, answer)
	}
	return list
}

// AnswersOf returns the answers for some tickets of an order, each by its holder, followed by the buyer's answers for
// the whole order. It leaves out a ticket whose seat is back on sale. friends may lack a holder.
func AnswersOf(tickets []holdfast.Ticket, buyer Person, friends map[holdfast.TransferID]Person) []Answer {
	var list []Answer
	for _, t := range tickets {
		if t.SeatReturned {
			continue
		}
		holder := buyer
		if !t.Holder.IsZero() {
			holder = friends[t.Holder]
		}
		list = append(list, holder.AnswersFor(t)...)
	}
	return append(list, buyer.Answers.For(WholeOrder)...)
}

// AnswersFor returns the answers of a ticket's holder for it, under its present number. A buyer's answers follow the ticket
// through exchanges. Add-ons have none. The address of an attendee is no answer: see Vault.SendToAttendees.
func (p Person) AnswersFor(t holdfast.Ticket) []Answer {
	if t.AddOn {
		return nil
	}
	answered := t.Number
	if t.Holder.IsZero() && t.Original != 0 {
		answered = t.Original
	}
	list := slices.DeleteFunc(p.Answers.For(answered), func(a Answer) bool { return a.Question == eventspec.AttendeeQuestionID })
	for i := range list {
		list[i].Ticket = t.Number
	}
	return list
}

// NameOn returns the name that a ticket of this holder has: that given for a personalized ticket, or else the holder's.
func (p Person) NameOn(t holdfast.Ticket) string {
	for _, answer := range p.AnswersFor(t) {
		if answer.Question == eventspec.HolderQuestionID {
			return answer.Value
		}
	}
	return p.Name
}

// IsLegibleName reports whether a text has a letter that door staff can see. Unicode counts the blank Hangul fillers as letters.
func IsLegibleName(name string) bool {
	return strings.ContainsFunc(name, func(r rune) bool {
		return unicode.IsLetter(r) && !unicode.Is(unicode.Other_Default_Ignorable_Code_Point, r)
	})
}

// WithNameOn returns a buyer whose ticket has another name. ok is false if that is too long.
func (p Person) WithNameOn(t holdfast.Ticket, name string) (_ Person, ok bool) {
	named := Answer{Question: eventspec.HolderQuestionID, Ticket: cmp.Or(t.Original, t.Number), Value: name}
	list := p.Answers.All()
	if at := slices.IndexFunc(list, func(a Answer) bool { return a.Question == named.Question && a.Ticket == named.Ticket }); at >= 0 {
		list[at] = named
	} else {
		list = append(list, named)
	}
	p.Answers, ok = NewAnswers(list)
	return p, ok
}
