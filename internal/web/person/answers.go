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
	packed string // per answer: seat uint32, then question and value, each prefixed by a uint8 length
}

// Answer is a buyer's answer to one checkout question.
type Answer struct {
	Question string             // the Name of the eventspec.Question that is answered
	Seat     holdfast.SeatIndex // the ticket's seat, or WholeOrder
	Value    string             // the entered text, the selected option, or the constant Yes
}

const (
	// WholeOrder is the Seat value of an answer that applies to the whole order.
	WholeOrder holdfast.SeatIndex = 0xFFFF_FFFF
	// Yes is the Value of an answer in which the buyer ticked a consent checkbox.
	Yes = "yes"

	answersBytesMax = 15 << 10
)

// Format implements fmt.Formatter. It prints a placeholder instead of the answers.
func (Answers) Format(s fmt.State, _ rune) { _, _ = io.WriteString(s, redacted) }

// CleanAnswer normalizes the whitespace of an answer. It returns false unless the result is one printable line of at
// most 200 bytes.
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
			if b = append(append(b, byte(len(text))), text...); len(text) > nameBytesMax || len(b) > answersBytesMax {
				return Answers{}, false
			}
		}
	}
	return Answers{string(b)}, true
}

// List returns the answers for the given seats, followed by the answers that apply to the whole order. Answers for any
// other seat are left out.
func (a Answers) List(seats []holdfast.SeatIndex) (list []Answer) {
	for rest := a.packed; len(rest) > 4; {
		answer := Answer{Seat: holdfast.SeatIndex(binary.LittleEndian.Uint32([]byte(rest[:4])))}
		rest = rest[4:]
		for _, text := range []*string{&answer.Question, &answer.Value} {
			if rest == "" || len(rest) <= int(rest[0]) {
				return list
			}
			*text = rest[1 : 1+int(rest[0])]
			rest = rest[1+int(rest[0]):]
		}
		if answer.Seat == WholeOrder || slices.Contains(seats, answer.Seat) {
			list = append(list, answer)
		}
	}
	return list
}
