package server

import (
	"errors"

	"github.com/holdfast-db/holdfast/client/eventfile"
	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// explainToOrganizer adds to an error's body what only organizers get, and replaces what is worded for buyers.
func explainToOrganizer(body *errorBody, err error) {
	if seats, ok := errors.AsType[*organizer.SeatsError](err); ok {
		body.SeatLabels = seats.Labels
	}
	for _, e := range eventfile.Errors(err) {
		body.Errors = append(body.Errors, organizer.FieldError{Field: e.Field, Line: e.Line, Message: e.Message})
	}
	failed, ok := errors.AsType[*holdfast.Error](err)
	switch {
	case body.Code == holdfast.CommandReused.String():
		body.Message = "this Idempotency-Key or command id was used for another request; nothing was changed: use a new one"
	case body.Code == holdfast.ConfirmationRequired.String():
		body.Message += ": repeat it with the field confirm set to true"
	case !ok:
	case failed.Subcode == holdfast.SubcodeTicketRefunded:
		body.Code = failed.Subcode
		body.Subcode = ""
	case len(body.Errors) > 0:
		body.Field = body.Errors[0].Field
		body.Message = body.Errors[0].Message + "; nothing was changed"
	case failed.Kind == holdfast.Invalid && failed.Err != nil: // such as a file that is not YAML
		body.Message += ": " + failed.Err.Error()
	case failed.Kind == holdfast.Unknown && failed.Command != holdfast.CommandID{}:
		body.Command = failed.Command.String()
	case body.Code == holdfast.Unavailable.String():
		body.Message = "the cluster cannot answer right now; send the same request again"
	}
}
