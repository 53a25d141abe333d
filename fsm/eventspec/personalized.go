package eventspec

import "slices"

// This file says what follows from Spec.Personalized.

// HolderQuestionID is the id and the name of the question that asks for the name on a personalized ticket. No question of an
// organizer can have it.
const HolderQuestionID = "ticket-holder"

// holderQuestion has the label for API clients. Pages show it in the buyer's language.
var holderQuestion = Question{ID: HolderQuestionID, Name: HolderQuestionID, Label: "Full name, as on the ID", PerTicket: true,
	Required: true}

// AskedQuestions returns the questions of the checkout: the name on a personalized ticket, and the organizer's. The result
// must not be changed.
func (s *Spec) AskedQuestions() []Question {
	if !s.Personalized {
		return s.Questions
	}
	return slices.Concat([]Question{holderQuestion}, s.Questions)
}

// TransferRules returns whether, and until when, tickets can be transferred. Personalized ones cannot.
func (s *Spec) TransferRules() Handover {
	return Handover{Enabled: s.Transfers.Enabled && !s.Personalized, HoursBefore: s.Transfers.HoursBefore}
}

// ResaleRules returns whether, and until when, tickets can be returned for resale. Personalized ones always can, because a
// buyer who cannot come has no other way to pass them on. A season ticket is returned game by game.
func (s *Spec) ResaleRules() Handover {
	return Handover{Enabled: s.Resale.Enabled || s.Personalized && !s.IsSeason(), HoursBefore: s.Resale.HoursBefore}
}
