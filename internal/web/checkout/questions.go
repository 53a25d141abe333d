package checkout

import (
	"fmt"
	"iter"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/view"
	"github.com/holdfast-db/holdfast/internal/protocol/apierror"
	"github.com/holdfast-db/holdfast/internal/store/person"
)

// This file validates buyers' answers to the organizer's checkout questions. The shard cannot do that, because it only
// sees the answers encrypted.

// AnswerFieldPrefix is put before an AnswerKey to form the field name used in forms and errors, such as
// "answers.terms".
const AnswerFieldPrefix = "answers."

// AnswerKey returns the key under which a request carries the answer to a checkout question. For a per-order question
// it is the question's name, such as "terms". A per-ticket question also gets the seat index, as in "guest.17",
// unless a friend answers it.
func AnswerKey(question string, seat holdfast.SeatIndex) string {
	if seat == person.WholeOrder || seat == person.OwnTicket {
		return question
	}
	return fmt.Sprintf("%s.%d", question, seat)
}

// Asked yields questions, each with the seat that it is about.
type Asked = iter.Seq2[eventspec.Question, holdfast.SeatIndex]

// Questions yields the checkout questions that a buyer of the given seats must be asked. Per-ticket questions come
// first, each with the ticket's seat. Per-order questions follow, with person.WholeOrder in place of a seat.
func Questions(event *view.Event, seats []holdfast.SeatIndex) Asked {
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

// FriendQuestions yields the questions for someone who accepts a ticket, each with person.OwnTicket in place of a seat.
func FriendQuestions(event *view.Event, t holdfast.Ticket) Asked {
	return func(yield func(eventspec.Question, holdfast.SeatIndex) bool) {
		for q, seat := range Questions(event, []holdfast.SeatIndex{t.Seat}) {
			if seat != person.WholeOrder && !yield(q, person.OwnTicket) {
				return
			}
		}
	}
}

// FormAnswers reads the answers from a form, for CheckAnswers.
func FormAnswers(asked Asked, form func(field string) string) map[string]string {
	values := map[string]string{}
	for q, seat := range asked {
		key := AnswerKey(q.Name, seat)
		values[key] = form(AnswerFieldPrefix + key)
	}
	return values
}

// CheckAnswers validates the answers to questions. values is keyed by AnswerKey. A bad answer yields an error of kind
// holdfast.Invalid, which names the field but does not quote the answer.
func CheckAnswers(asked Asked, values map[string]string) (person.Answers, error) {
	var list []person.Answer
	recognized := 0
	for q, seat := range asked {
		value, given := values[AnswerKey(q.Name, seat)]
		if given {
			recognized++
		}
		value, err := checkAnswer(&q, AnswerFieldPrefix+AnswerKey(q.Name, seat), value)
		if err != nil {
			return person.Answers{}, err
		}
		if value != "" {
			list = append(list, person.Answer{Question: q.Name, Seat: seat, Value: value})
		}
	}
	if recognized < len(values) {
		return person.Answers{}, apierror.InvalidInput("answers", "answer_unknown",
			"an answer belongs to no question or ticket of this order; reload the page")
	}
	answers, ok := person.NewAnswers(list)
	if !ok {
		return answers, apierror.InvalidInput("answers", "answers_too_long", "the answers together are too long")
	}
	return answers, nil
}

// checkAnswer returns the cleaned answer, and an error about the form's field if it is not acceptable.
func checkAnswer(q *eventspec.Question, field, value string) (clean string, err error) {
	ok := true
	if q.Kind == eventspec.AskText {
		value, ok = person.CleanAnswer(value)
	}
	switch {
	case !ok:
		err = apierror.InvalidInput(field, "answer_invalid",
			"this answer is too long, or contains unsupported characters")
	case value == "" && !q.Required:
	case q.Kind == eventspec.AskConsent && value != person.Yes:
		err = apierror.InvalidInput(field, "consent_missing", "please tick this box to continue")
	case value == "":
		err = apierror.InvalidInput(field, "answer_missing", "please answer this question")
	case q.Kind == eventspec.AskChoice && !slices.Contains(q.Choices, value):
		err = apierror.InvalidInput(field, "answer_not_a_choice", "please choose one of the answers")
	}
	return value, err
}
