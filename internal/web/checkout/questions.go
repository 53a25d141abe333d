package checkout

import (
	"fmt"
	"iter"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/view"
	"github.com/holdfast-db/holdfast/internal/document/locale"
	"github.com/holdfast-db/holdfast/internal/web/apierror"
	"github.com/holdfast-db/holdfast/internal/web/person"
)

// This file validates buyers' answers to the organizer's checkout questions. The shard cannot do that, because it only
// sees the answers encrypted.

// AnswerFieldPrefix is put before an AnswerKey to form the field name used in forms and errors, such as
// "answers.terms".
const AnswerFieldPrefix = "answers."

// AnswerKey returns the key under which a request carries the answer to a checkout question. For a per-order question
// it is the question's name, such as "terms". A per-ticket question also gets the seat index, as in "guest.17".
func AnswerKey(question string, seat holdfast.SeatIndex) string {
	if seat == person.WholeOrder {
		return question
	}
	return fmt.Sprintf("%s.%d", question, seat)
}

// Questions yields the checkout questions that a buyer of the given seats must be asked. Per-ticket questions come
// first, each with the ticket's seat. Per-order questions follow, with person.WholeOrder in place of a seat.
func Questions(event *view.Event, seats []holdfast.SeatIndex) iter.Seq2[eventspec.Question, holdfast.SeatIndex] {
	return func(yield func(eventspec.Question, holdfast.SeatIndex) bool) {
		for _, seat := range append(event.Layout.Tickets(seats), person.WholeOrder) {
			for _, q := range event.Spec.Questions {
				if q.PerTicket == (seat != person.WholeOrder) && !yield(q, seat) {
					return
				}
			}
		}
	}
}

// CheckAnswers validates a buyer's answers to the checkout questions for the given seats. values is keyed by AnswerKey.
// A bad answer yields an error of kind holdfast.Invalid, which names the field but does not quote the answer.
func CheckAnswers(event *view.Event, seats []holdfast.SeatIndex, values map[string]string) (person.Answers, error) {
	var list []person.Answer
	recognized := 0
	for q, seat := range Questions(event, seats) {
		value, given := values[AnswerKey(q.Name, seat)]
		if given {
			recognized++
		}
		value, problem := checkAnswer(&q, value)
		if problem != "" {
			return person.Answers{}, apierror.Invalid(AnswerFieldPrefix+AnswerKey(q.Name, seat), "%s", problem)
		}
		if value != "" {
			list = append(list, person.Answer{Question: q.Name, Seat: seat, Value: value})
		}
	}
	if recognized < len(values) {
		return person.Answers{}, apierror.Invalid("answers", "%s",
			locale.Message("an answer belongs to no question or ticket of this order; reload the page"))
	}
	answers, ok := person.NewAnswers(list)
	if !ok {
		return answers, apierror.Invalid("answers", "%s", locale.Message("the answers together are too long"))
	}
	return answers, nil
}

// checkAnswer returns the cleaned answer, and a message for the buyer if the answer is not acceptable.
func checkAnswer(q *eventspec.Question, value string) (clean, problem string) {
	ok := true
	if q.Kind == eventspec.AskText {
		value, ok = person.CleanAnswer(value)
	}
	switch {
	case !ok:
		problem = locale.Message("this answer is too long, or has characters that cannot be printed")
	case value == "" && !q.Required:
	case q.Kind == eventspec.AskConsent && value != person.Yes:
		problem = locale.Message("please tick this box to continue")
	case value == "":
		problem = locale.Message("please answer this question")
	case q.Kind == eventspec.AskChoice && !slices.Contains(q.Choices, value):
		problem = locale.Message("please choose one of the answers")
	}
	return value, problem
}
