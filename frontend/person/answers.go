package person

import (
	"encoding/binary"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/holdfast-db/holdfast"
)

// Answers are a buyer's answers to the questions of an event. They are encrypted and erased with the buyer's name.
// Printing them does not reveal them. The zero value has none; values are immutable and can be compared with ==.
type Answers struct {
	packed string // per answer: seat uint32, then question and value, each prefixed by a uint8 length
}

// Answer is one answer.
type Answer struct {
	Question string             // the Name of the command.Question that is answered
	Seat     holdfast.SeatIndex // the ticket's seat, or WholeOrder
	Value    string             // the text, the choice, or Yes
}

const (
	// WholeOrder is the Seat value of an answer that applies to the whole order.
	WholeOrder holdfast.SeatIndex = 0xFFFF_FFFF
	// Yes is the Value of an answer in which the buyer ticked a consent checkbox.
	Yes = "yes"

	answersBytesMax = 15 << 10
)

// Format implements fmt.Formatter. It prints a placeholder instead of the answers.
func (Answers) Format(s fmt.State, _ rune) { _, _ = io.WriteString(s, hidden) }

// CleanAnswer normalizes the whitespace of an answer. It returns false unless the result is one printable line of at
// most 200 bytes.
func CleanAnswer(text string) (clean string, ok bool) {
	clean = strings.TrimSpace(strings.Map(plainSpace, text))
	return clean, plausibleName(clean)
}

// NewAnswers packs answers. ok is false if one of them is too long, or all together have more than 15 KiB.
func NewAnswers(list []Answer) (_ Answers, ok bool) {
	var b []byte
	for _, a := range list {
		b = binary.LittleEndian.AppendUint32(b, uint32(a.Seat))
		for _, text := range []string{a.Question, a.Value} {
			if b = append(append(b, byte(len(text))), text...); len(text) > nameBytesMax || len(b) > answersBytesMax {
				return Answers{}, false
			}
		}
	}
	return Answers{string(b)}, true
}

// List returns the answers for an order, given its current seats: ticket by ticket, then those for the whole order.
// Answers for seats that the order no longer has are left out.
func (a Answers) List(seats []holdfast.SeatIndex) (list []Answer) {
	for rest := a.packed; len(rest) > 4; {
		answer := Answer{Seat: holdfast.SeatIndex(binary.LittleEndian.Uint32([]byte(rest[:4])))}
		rest = rest[4:]
		for _, text := range []*string{&answer.Question, &answer.Value} {
			if rest == "" || len(rest) <= int(rest[0]) {
				return list
			}
			*text, rest = rest[1:1+int(rest[0])], rest[1+int(rest[0]):]
		}
		if answer.Seat == WholeOrder || slices.Contains(seats, answer.Seat) {
			list = append(list, answer)
		}
	}
	return list
}
