package checkout

import (
	"fmt"
	"iter"
	"slices"
	"strings"

	"github.com/holdfast-db/holdfast/client/email"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/view"
	"github.com/holdfast-db/holdfast/internal/protocol/apierror"
	"github.com/holdfast-db/holdfast/internal/store/person"
)

// This file validates buyers' answers to the organizer's checkout questions. The shard cannot do that, because it only
// sees the answers encrypted.

// AnswerFieldPrefix is put before an AnswerKey to form the field name used in errors, such as
// "answers.terms".
const AnswerFieldPrefix = "answers."

// Subject is what a question is asked about: a ticket or, for the zero value, the whole order.
type Subject struct {
	Ticket holdfast.TicketNumber // or person.WholeOrder
	// Seat is set for the ticket of a hold. Requests name such a ticket by its seat, so that answers which were typed
	// before the hold's seats changed are refused.
	Seat *holdfast.SeatIndex
	Date string // the name of the seat's event, if that is not the first date of a basket
}

// DateSeparator stands between the name of a field or an answer and that of a basket's date.
const DateSeparator = "@"

// AnswerKey returns the key under which a request carries the answer to a checkout question. For a per-order question
// it is the question's name, such as "terms". A per-ticket question also gets the seat index, as in "guest.17",
// unless a friend answers it.
func AnswerKey(question string, about Subject) string {
	if about.Seat == nil {
		return question
	}
	if about.Date != "" {
		return fmt.Sprintf("%s.%d%s%s", question, *about.Seat, DateSeparator, about.Date)
	}
	return fmt.Sprintf("%s.%d", question, *about.Seat)
}

// AnswerInput returns the name of a question's input in a form. It has the question's id, so that a form which was loaded
// before the question was renamed still answers it.
func AnswerInput(q *eventspec.Question, about Subject) string {
	return AnswerFieldPrefix + AnswerKey(q.ID, about)
}

// Asked yields questions, each with what it is about.
type Asked = iter.Seq2[eventspec.Question, Subject]

// Questions yields the checkout questions for the buyer of a hold: those for each ticket, and then those for the
// order. It numbers the tickets in the order of seats, as a sale does with holdfast.Hold.Seats.
func Questions(event *view.Event, seats []holdfast.SeatIndex) Asked {
	return questionsOfHold(event, event.Spec.OnlineQuestions(), seats)
}

// StaffQuestions is Questions for a sale by staff, which sends no tickets to attendees.
func StaffQuestions(event *view.Event, seats []holdfast.SeatIndex) Asked {
	return questionsOfHold(event, event.Spec.AskedQuestions(), seats)
}

func questionsOfHold(event *view.Event, questions []eventspec.Question, seats []holdfast.SeatIndex) Asked {
	return func(yield func(eventspec.Question, Subject) bool) {
		for i, seat := range seats {
			about := Subject{Ticket: holdfast.TicketNumber(i + 1), Seat: &seats[i]}
			if !event.Layout.IsAddOn(seat) && !ask(questions, about, yield) {
				return
			}
		}
		ask(questions, Subject{}, yield)
	}
}

// FriendQuestions yields the questions for someone who accepts a ticket.
func FriendQuestions(event *view.Event, t holdfast.Ticket) Asked {
	return func(yield func(eventspec.Question, Subject) bool) {
		if !t.AddOn {
			ask(event.Spec.AskedQuestions(), Subject{Ticket: t.Number}, yield)
		}
	}
}

// ask yields the questions about one subject. It returns false as soon as yield does.
func ask(questions []eventspec.Question, about Subject, yield func(eventspec.Question, Subject) bool) bool {
	for _, q := range questions {
		if q.PerTicket == (about.Ticket != person.WholeOrder) && !yield(q, about) {
			return false
		}
	}
	return true
}

// FormAnswers reads the answers from a form, for CheckAnswers.
func FormAnswers(asked Asked, form func(field string) string) map[string]string {
	values := map[string]string{}
	for q, about := range asked {
		values[AnswerKey(q.Name, about)] = form(AnswerInput(&q, about))
	}
	return values
}

// CheckAnswers validates the answers to questions. values is keyed by AnswerKey. A bad answer yields an error of kind
// holdfast.Invalid, which names the field but does not quote the answer.
func CheckAnswers(asked Asked, values map[string]string) (person.Answers, error) {
	var list []person.Answer
	recognized := 0
	for q, about := range asked {
		value, given := values[AnswerKey(q.Name, about)]
		if given {
			recognized++
		}
		value, err := checkAnswer(&q, AnswerFieldPrefix+AnswerKey(q.Name, about), value)
		if err != nil {
			return person.Answers{}, err
		}
		if value != "" {
			list = append(list, person.Answer{Question: q.ID, Ticket: about.Ticket, Value: value})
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
	case q.ID == eventspec.AttendeeQuestionID:
		if _, wrong := email.ParseRecipient(value); wrong != nil {
			err = apierror.InvalidInput(field, "attendee_email_invalid", "give an email address like name@example.org, or none")
		}
	case q.Kind.IsCheckbox() && value != person.Yes:
		err = apierror.InvalidInput(field, "consent_missing", "please tick this box to continue")
	case value == "", q.ID == eventspec.HolderQuestionID && !person.IsLegibleName(value):
		err = apierror.InvalidInput(field, "answer_missing", "please answer this question")
	case q.Kind == eventspec.AskChoice && !slices.Contains(q.Choices, value):
		err = apierror.InvalidInput(field, "answer_not_a_choice", "please choose one of the answers")
	}
	return value, err
}

// Attendees returns the valid addresses that answers, keyed by AnswerKey, have for attendees. Each comes once.
func Attendees(answers map[string]string) (all []email.Address) {
	for key, value := range answers {
		if !strings.HasPrefix(key, eventspec.AttendeeQuestionID+".") {
			continue
		}
		clean, _ := person.CleanAnswer(value)
		if address, err := email.ParseRecipient(clean); err == nil && !slices.Contains(all, address) {
			all = append(all, address)
		}
	}
	return all
}
