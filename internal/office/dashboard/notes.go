package dashboard

import (
	"errors"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// Staff's notes on the page of a purchase.

// notesView is the data of the template "notes", which finds it in the field Notes of a page's data.
type notesView struct {
	Items   []organizer.Note
	Action  string
	CanEdit bool
}

// notesOn returns the zero view if the site has no master keys, and so no notes.
func (req *request) notesOn(id holdfast.OrderID) (notesView, error) {
	list, err := organizer.ListNotes.Call(req.Context(), req.caller(), organizer.OrderRef{Event: req.Event.Name, Order: id.String()})
	if errors.Is(err, holdfast.Invalid) {
		return notesView{}, nil
	}
	return notesView{Items: list.Items, Action: req.Base() + "/orders/" + id.String(), CanEdit: req.hasRole(orderEditors)}, err
}

func addNote(req *request, id holdfast.OrderID) (string, error) {
	note := organizer.NoteRequest{OrderAction: req.orderAction(id), Text: req.PostFormValue("text")}
	_, err := organizer.AddNote.Call(req.Context(), req.caller(), note)
	return "The note is saved.", err
}

func removeNote(req *request, id holdfast.OrderID) (string, error) {
	order := organizer.OrderRef{Event: req.Event.Name, Order: id.String()}
	_, err := organizer.RemoveNote.Call(req.Context(), req.caller(), organizer.NoteRef{OrderRef: order, Note: req.PostFormValue("note")})
	return "The note is removed.", err
}
