package person

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/process/readscope"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
)

// This file encrypts staff's notes on a purchase. They use a data key of the purchase's buyer, so erasing the buyer erases them.

// Note is what a team member has written on a purchase. Printing a Note does not reveal it.
type Note struct {
	Number holdfast.NoteNumber
	At     time.Time
	Author string // as in the audit log
	Text   string
}

// Format implements fmt.Formatter. It prints a placeholder instead of the note.
func (Note) Format(s fmt.State, _ rune) { _, _ = io.WriteString(s, redacted) }

const noteTextMax = 1000 // characters

// Compile-time check that the longest note fits in a command.
const _ = uint(holdfast.NoteBytesMax - (blobHeadBytes + utf8.UTFMax*noteTextMax + padBytes + authTagBytes))

func cleanNote(text string) (string, error) {
	isUTF8 := utf8.ValidString(text)
	text = strings.NewReplacer("\r\n", "\n", "\t", " ").Replace(text)
	text = strings.TrimSpace(strings.Map(plainSpace, text))
	isPrintable := isUTF8 && printable(strings.NewReplacer("\n", "", "\u200c", "", "\u200d", "").Replace(text))
	if text == "" || !isPrintable || utf8.RuneCountInString(text) > noteTextMax {
		return "", invalidField("text", "a note must have 1 to %d printable characters; nothing was saved", noteTextMax)
	}
	return text, nil
}

// EncryptNote returns the command that adds a note of 1 to 1,000 characters to the purchase of an order. The error names the
// field text if that is invalid, and wraps holdfast.ErrErased if the buyer was erased.
func (v *Vault) EncryptNote(ctx context.Context, c *client.Client, o *holdfast.Order, text string) (*command.AddNote, error) {
	text, err := cleanNote(text)
	if err != nil {
		return nil, err
	}
	key, err := v.keyForNote(ctx, c, o)
	if err != nil {
		return nil, err
	}
	blob, err := v.seal(purposeNote, key, pad([]byte(text), padBytes))
	return &command.AddNote{Order: o.ID, KeySalt: key.Salt, Ciphertext: blob}, err
}

// keyForNote returns the key of the latest note, or else that of the buyer, because a purchase can have only a few keys. It
// creates one for an anonymous sale, and if the key was lost in a restore.
func (v *Vault) keyForNote(ctx context.Context, c *client.Client, o *holdfast.Order) (key holdfast.PersonKey, _ error) {
	buyer := BuyerOf(o)
	notes, err := conn.Ask(ctx, c, o.Event, query.Notes, query.OrderRequest{Order: o.ID})
	if err != nil {
		return key, err
	}
	if len(notes) > 0 {
		key.Salt = notes[len(notes)-1].KeySalt
	} else {
		blob, err := StoreOf(c).Person(ctx, o.Event, o.ID.Hold())
		if err != nil {
			return key, err
		}
		if key, err = keyRefOf(buyer.Hold, blob); err != nil {
			return v.NewKey(ctx, buyer)
		}
	}
	key, err = v.keys.PersonKey(ctx, buyer.Hold, key.Salt)
	if errors.Is(err, holdfast.NotFound) {
		return v.NewKey(ctx, buyer)
	}
	return key, err
}

// ReadNotesAhead begins the first read of Notes: see readscope.Ahead.
func ReadNotesAhead(ctx context.Context, c *client.Client, event holdfast.EventRef, order holdfast.OrderID) {
	readscope.Ahead(ctx, func() { _, _ = conn.Ask(ctx, c, event, query.Notes, query.OrderRequest{Order: order}) })
}

// Notes returns the notes on the purchase of an order, oldest first. It leaves out those that were removed, and those whose key
// was erased or lost in a restore.
func (v *Vault) Notes(ctx context.Context, c *client.Client, o *holdfast.Order) (notes []Note, _ error) {
	stored, err := conn.Ask(ctx, c, o.Event, query.Notes, query.OrderRequest{Order: o.ID})
	if err != nil {
		return nil, err
	}
	buyer := BuyerOf(o)
	keys := make([]holdfast.PersonKey, len(stored))
	for i, note := range stored {
		keys[i] = holdfast.PersonKey{Hold: buyer.Hold, Salt: note.KeySalt}
	}
	if err := StoreOf(c).FillPersonKeys(ctx, keys); err != nil {
		return nil, err
	}
	for i, note := range stored {
		if len(note.Ciphertext) == 0 || keys[i].Event == 0 {
			continue
		}
		// One damaged note must not hide the others, or the page from which staff can remove it.
		text := "(This note cannot be decrypted.)"
		if plain, err := v.unseal(purposeNote, buyer.Event, keys[i], note.Ciphertext); err == nil {
			text = strings.TrimRight(string(plain), "\x00")
		}
		notes = append(notes, Note{Number: holdfast.NoteNumber(i + 1), At: note.At, Author: note.Author, Text: text})
	}
	return notes, nil
}
