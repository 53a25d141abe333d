package person

import (
	"encoding/binary"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// Answers holds a buyer's answers to an event's checkout questions. Like the buyer's name, they are stored encrypted,
// can be erased, and are redacted when printed. The zero value is empty. Values are immutable and comparable with ==.
type Answers struct {
	packed string // per answer: seat uint32, then question and value, each prefixed by a uint16 length
}

// Answer is a buyer's answer to one checkout question.
type Answer struct {
	Question string             // the Name of the eventspec.Question that is answered
	Seat     holdfast.SeatIndex // the ticket's seat, OwnTicket or WholeOrder
	Value    string             // the entered text, the selected option, or the constant Yes
}

const (
	// WholeOrder is the Seat value of an answer that applies to the whole order.
	WholeOrder holdfast.SeatIndex = 0xFFFF_FFFF
	// OwnTicket is the Seat value of a friend's answer. A friend has one ticket, whose seat may change.
	OwnTicket holdfast.SeatIndex = 0xFFFF_FFFE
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
		b = binary.LittleEndian.AppendUint32(b, uint32(a.Seat))
		for _, text := range []string{a.Question, a.Value} {
			b = append(binary.LittleEndian.AppendUint16(b, uint16(len(text))), text...)
			if len(text) > nameBytesMax || len(b) > answersBytesMax {
				return Answers{}, false
			}
		}
	}
	return Answers{string(b)}, true
}

// List returns the answers for the given seats, followed by the answers that apply to the whole order. Answers for any
// other seat are left out. A friend's answers count for the first of the seats.
func (a Answers) List(seats []holdfast.SeatIndex) (list []Answer) {
	for rest := a.packed; len(rest) > 4; {
		answer := Answer{Seat: holdfast.SeatIndex(binary.LittleEndian.Uint32([]byte(rest[:4])))}
		rest = rest[4:]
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
		if answer.Seat == OwnTicket && len(seats) > 0 {
			answer.Seat = seats[0]
		}
		if answer.Seat == WholeOrder || slices.Contains(seats, answer.Seat) {
			list = append(list, answer)
		}
	}
	return list
}

// AnswersOf returns the answers for some seats of an order, each by the holder of its ticket, followed by the buyer's
// answers for the whole order. friends may lack a holder.
func AnswersOf(o *holdfast.Order, seats []holdfast.SeatIndex, buyer Person, friends map[holdfast.TransferID]Person) []Answer {
	var list []Answer
	for _, t := range o.Tickets {
		if t.SeatReturned || !slices.Contains(seats, t.Seat) {
			continue
		}
		holder := buyer
		if !t.Holder.IsZero() {
			holder = friends[t.Holder]
		}
		for _, answer := range holder.Answers.List([]holdfast.SeatIndex{t.Seat}) {
			if answer.Seat == t.Seat {
				list = append(list, answer)
			}
		}
	}
	return append(list, buyer.Answers.List(nil)...)
}

// AfterChange returns the buyer of the order that a change makes. old has the tickets that end. seats begins with one seat for
// each of them that is no add-on, which gets its answers.
func (p Person) AfterChange(old []holdfast.Ticket, seats []holdfast.SeatIndex) Person {
	var before []holdfast.SeatIndex
	for _, t := range old {
		if !t.AddOn {
			before = append(before, t.Seat)
		}
	}
	answers := p.Answers.List(before)
	for i, a := range answers {
		if at := slices.Index(before, a.Seat); at >= 0 {
			answers[i].Seat = seats[at]
		}
	}
	buyer := Person{Email: p.Email, Name: p.Name, Language: p.Language, Billing: p.Billing}
	buyer.Answers, _ = NewAnswers(answers) // cannot fail: they are no more than before
	return buyer
}
