package present

import (
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/internal/web/checkout"
	"github.com/holdfast-db/holdfast/internal/web/page"
	"github.com/holdfast-db/holdfast/internal/web/server"
)

// Question returns the field for one of the organizer's questions, with what the request has entered. wrong has the
// messages by field.
func Question(p *server.PageRequest, q eventspec.Question, about checkout.Subject, wrong map[string]string) page.Question {
	field := checkout.AnswerInput(&q, about)
	hint := ""
	if q.ID == eventspec.HolderQuestionID {
		q.Label = p.Locale.Text("Full name, as on the ID")
		hint = p.Locale.Text("This person must bring an ID. You cannot change the name later, or transfer the ticket.")
	}
	if q.ID == eventspec.AttendeeQuestionID {
		q.Label = p.Locale.Text("Attendee's email address")
		hint = p.Locale.Text("We will send this ticket to them instead of you. Any refund goes to you.")
	}
	return page.Question{
		Field:     field,
		Label:     q.Label,
		Hint:      hint,
		URL:       q.URL,
		Choices:   q.Choices,
		Translate: func(choice string) string { return p.Brand.Text(p.Locale, choice) },
		Consent:   q.Kind.IsCheckbox(),
		Required:  q.Required,
		IsEmail:   q.ID == eventspec.AttendeeQuestionID,
		Value:     p.PostFormValue(field),
		Error:     wrong[checkout.AnswerFieldPrefix+checkout.AnswerKey(q.Name, about)],
	}
}
