package fsm

import (
	"slices"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
	"github.com/holdfast-db/holdfast/internal/state/container"
	"github.com/holdfast-db/holdfast/internal/state/wire"
)

// This file stores the notes that staff write on a purchase. Frontends encrypt them, and they are erased with the buyer. No
// order shows them, so they cause no webhook and no entry in the feed.

func init() {
	handle((*Machine).addNote, nil)
	handle((*Machine).removeNote, nil)
}

// noteRecord is a query.EncryptedNote. A note that was removed stays in its list with only KeySalt, so that the others keep
// their numbers and the next one can use the same key.
type noteRecord struct {
	AtMs    int64
	KeySalt [holdfast.PersonSaltBytes]byte

	First                        chunkSlot // the author, followed by the ciphertext
	AuthorBytes, CiphertextBytes uint16
}

func (n *noteRecord) size() int { return int(n.AuthorBytes) + int(n.CiphertextBytes) }

// findNotes returns the slot of an order, and the notes on its purchase.
func (m *Machine) findNotes(event holdfast.EventID, id holdfast.OrderID) (orderSlot, []noteRecord, holdfast.Outcome) {
	_, hold, outcome := m.findOrder(event, id)
	if outcome != holdfast.OK {
		return 0, nil, outcome
	}
	s := &m.state
	order := s.holds.At(hold).Order
	return order, s.notes.Values(s.purchaseOf(s.orders.At(order)).Notes), holdfast.OK
}

func (s *state) editNotes(order orderSlot) *container.Chain[noteRecord] {
	return &s.purchases.Edit(s.storePurchase(order)).Notes
}

func (m *Machine) addNote(c *command.AddNote) holdfast.Outcome {
	order, notes, outcome := m.findNotes(c.Event, c.Order)
	if outcome != holdfast.OK {
		return outcome
	}
	if len(notes) >= holdfast.NotesPerPurchaseMax {
		return holdfast.NotesFull
	}
	s := &m.state
	note := noteRecord{AtMs: s.wallMs, KeySalt: c.KeySalt, AuthorBytes: uint16(len(m.author)),
		CiphertextBytes: uint16(len(c.Ciphertext))}
	note.First = putChunks(&s.chunks, slices.Concat([]byte(m.author), c.Ciphertext))
	s.notes.Append(s.editNotes(order), note)
	return holdfast.OK
}

func (m *Machine) removeNote(c *command.RemoveNote) holdfast.Outcome {
	order, notes, outcome := m.findNotes(c.Event, c.Order)
	if outcome != holdfast.OK {
		return outcome
	}
	if c.Note < 1 || int(c.Note) > len(notes) {
		return holdfast.NoteUnknown
	}
	note := &notes[c.Note-1]
	dropChunks(&m.state.chunks, note.First)
	*note = noteRecord{KeySalt: note.KeySalt}
	m.state.notes.Replace(m.state.editNotes(order), notes)
	return holdfast.OK
}

// eraseNotes deletes all notes on an order's purchase.
func (s *state) eraseNotes(order orderSlot) {
	list := s.purchaseOf(s.orders.At(order)).Notes
	if list == 0 {
		return
	}
	for note := range s.notes.Backward(list) {
		dropChunks(&s.chunks, note.First)
	}
	s.notes.Replace(s.editNotes(order), nil)
}

func answerNotes(m *Machine, c *query.Call, q query.OrderRequest) (views []query.EncryptedNote, _ error) {
	_, notes, outcome := m.findNotes(c.Event, q.Order)
	for _, note := range notes {
		data := readChunks(&m.state.chunks, note.First, note.size(), nil)
		views = append(views, query.EncryptedNote{At: holdfast.WallTime(note.AtMs), KeySalt: note.KeySalt,
			Author: string(data[:note.AuthorBytes]), Ciphertext: data[note.AuthorBytes:]})
	}
	return views, found(outcome == holdfast.OK, "order", q.Order)
}

// allNotes returns the notes on all purchases.
func (s *state) allNotes() (notes []noteRecord) {
	for _, p := range s.purchases.All() {
		notes = append(notes, s.notes.Values(p.Notes)...)
	}
	return notes
}

func (c *eventCopy) copyNotes(list container.Chain[noteRecord]) container.Chain[noteRecord] {
	notes := c.from.notes.Values(list)
	for i, note := range notes {
		notes[i].First = c.copyChunks(note.First, note.size())
	}
	return c.to.notes.Add(notes)
}

func (n *noteRecord) fields(c *wire.Codec) {
	wire.Int(c, 1, &n.AtMs)
	c.Fixed(2, n.KeySalt[:])
	wire.Uint(c, 3, &n.First)
	wire.Uint(c, 4, &n.AuthorBytes)
	wire.Uint(c, 5, &n.CiphertextBytes)
}
