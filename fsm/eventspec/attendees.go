package eventspec

import "slices"

// This file has what follows from Spec.EmailsAttendees.

// AttendeeQuestionID is the id and the name of the question that asks where a ticket is sent. An organizer's question cannot have
// an underscore.
const AttendeeQuestionID = "attendee_email"

// attendeeQuestion has the label for API clients. Pages show it in the buyer's language.
var attendeeQuestion = Question{ID: AttendeeQuestionID, Name: AttendeeQuestionID, Label: "Attendee's email address", PerTicket: true}

// OnlineQuestions returns AskedQuestions, and the one that only a buyer's own checkout has. The result must not be changed.
func (s *Spec) OnlineQuestions() []Question {
	if !s.EmailsAttendees {
		return s.AskedQuestions()
	}
	return slices.Concat(s.AskedQuestions(), []Question{attendeeQuestion})
}
