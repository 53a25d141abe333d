package operation

import (
	"errors"
	"strconv"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/apierror"
	"github.com/holdfast-db/holdfast/internal/protocol/apikey"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/store/person"
)

// This file has staff's notes on a purchase.

func init() {
	handle(organizer.ListNotes, listNotes)
	handleChange(organizer.AddNote, addNote, func(c *Call, in *organizer.NoteRequest) (organizer.NoteList, error) {
		return listNotes(c, &organizer.OrderRef{Order: in.Order})
	})
	handle(organizer.RemoveNote, removeNote)
}

// orderForNotes reads an order without its buyer. It fails unless the call can decrypt notes.
func (c *Call) orderForNotes(name string) (*holdfast.Order, error) {
	finder := c.finder()
	finder.Vault = nil
	o, err := c.orderAt(finder, name)
	if err == nil && c.Vault == nil {
		err = invalidOrder("master-keys-file", "notes need the master keys; nothing was changed")
	}
	return &o.Order, err
}

func listNotes(c *Call, in *organizer.OrderRef) (out organizer.NoteList, _ error) {
	if id, err := holdfast.ParseOrderID(in.Order); err == nil {
		person.ReadNotesAhead(c, c.DataClient, c.Event.EventRef, id)
	}
	o, err := c.orderForNotes(in.Order)
	if err != nil {
		return out, err
	}
	out.Items, err = c.notesOn(o)
	return out, err
}

func (c *Call) notesOn(o *holdfast.Order) ([]organizer.Note, error) {
	notes, err := c.Vault.Notes(c, c.DataClient, o)
	items := []organizer.Note{}
	for _, n := range notes {
		items = append(items, organizer.Note{Number: int(n.Number), At: n.At.UTC(), Author: apikey.AuthorLabel(n.Author), Text: n.Text})
	}
	return items, err
}

func addNote(c *Call, in *organizer.NoteRequest) error {
	o, err := c.orderForNotes(in.Order)
	if err != nil {
		return err
	}
	add, err := c.Vault.EncryptNote(c, c.DataClient, o, in.Text)
	if errors.Is(err, holdfast.ErrErased) {
		return invalidOrder("order", "its buyer was erased, so it takes no more notes; nothing was saved")
	} else if err != nil {
		return err
	}
	return c.send(add)
}

func removeNote(c *Call, in *organizer.NoteRef) (out organizer.NoteList, _ error) {
	o, err := c.orderForNotes(in.Order)
	if err != nil {
		return out, err
	}
	number, err := strconv.ParseUint(in.Note, 10, 8)
	if err != nil {
		return out, apierror.Invalid("note", "give the number of a note; nothing was changed")
	}
	if err := c.send(&command.RemoveNote{Order: o.ID, Note: holdfast.NoteNumber(number)}); err != nil {
		return out, err
	}
	out.Items, err = c.notesOn(o)
	return out, recordedButUnread(organizer.RemoveNote.Row, err)
}
