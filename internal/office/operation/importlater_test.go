package operation

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
	"github.com/holdfast-db/holdfast/internal/store/person"
)

// This file tests what follows an import: its undoing, and the seller's later files.

func newShopOnSale(t *testing.T) *shop {
	s := newShop(t)
	do(s, organizer.CreateEvent, organizer.EventFile{File: galaFile})
	do(s, organizer.OpenSale, organizer.EventAction{Event: "gala"})
	return s
}

func (s *shop) sellSeat(seat string) {
	do(s, organizer.Sell, organizer.SellRequest{EventAction: organizer.EventAction{Event: "gala"},
		Selection: organizer.Selection{Seats: []string{seat}}, By: "cash"})
}

// importedOrder returns the latest order on a date that has the ticket with an id.
func (s *shop) importedOrder(date, id string) (order holdfast.Order) {
	s.Helper()
	e := must(s.client.Event(s.Context(), holdfast.EventRef{Name: date}))
	request := query.ImportedTicketsRequest{IDs: []string{"import:" + id}}
	for t, err := range conn.Items(s.Context(), s.client, e.EventRef, query.ImportedTickets, request) {
		s.must(err)
		order = must(s.client.GetOrder(s.Context(), e.EventRef, t.Order))
	}
	return order
}

// namesOfImportedTickets returns the holders of those that are open, in the order of their import.
func (s *shop) namesOfImportedTickets(date string, ids ...string) (names []string) {
	s.Helper()
	e := must(s.client.Event(s.Context(), holdfast.EventRef{Name: date}))
	for t, err := range conn.Items(s.Context(), s.client, e.EventRef, query.ImportedTickets, query.ImportedTicketsRequest{IDs: ids}) {
		s.must(err)
		known := knownTicket{ImportedTicket: t}
		holder := must(s.vault.DecryptAll(s.Context(), s.client, person.Records{known.holderRecord()}, [][]byte{t.Person}))[0]
		if !t.Ended {
			names = append(names, holder.NameOn(known.ticket()))
		}
	}
	return names
}

func TestAnImportAfterAnUndoingMakesNewOrders(t *testing.T) {
	s := newShopOnSale(t)
	wrong := s.load(importOf("gala", "id,code,name,seat", "1,code-1,Ada,Stalls/A/1", "2,code-2,Ben,Stalls/A/2", "3,code-3,Cem,Stalls/A/3"))
	undone := s.importedOrder("gala", "1")
	do(s, organizer.EraseBuyer, organizer.OrderRef{Event: "gala", Order: s.importedOrder("gala", "3").ID.String()})
	s.undo("gala", wrong.Import)

	right := s.load(importOf("gala", "order,id,code,name,seat", "A7,1,code-1,Ada,Stalls/A/1", "A7,2,code-2,Ben,Stalls/A/2",
		"A8,3,code-3,Cem,Stalls/A/3"))
	order := s.importedOrder("gala", "1")
	s.equal("the order", []any{right.Added, order.ID != undone.ID, order.Payment, len(order.Tickets)}, "[3 true A7 2]")
	s.equal("the verdict", s.verdict("gala", "code-1"), "welcome")
	s.equal("the orders of an erased buyer", len(do(s, organizer.FindOrders, organizer.FindRequest{Query: "Cem"}).Items), "0")
}

func TestAnUndoingHasItsOwnFiguresAndConflicts(t *testing.T) {
	s := newShopOnSale(t)
	s.sellSeat("Stalls/A/4")
	result := s.load(importOf("gala", "id,code,name,seat,price,checked in", "1,code-1,Ada,Stalls/A/1,10,", "2,code-2,Ben,Stalls/A/2,10,yes",
		"3,code-3,Cem,Stalls/A/3,10,", "4,code-4,Dan,Stalls/A/4,10,"))
	s.equal("what the file says is sold", []any{result.Dates[0].Tickets, result.Dates[0].AmountMinor, result.Problems[0].Name}, "[4 4000 Dan]")
	s.verdict("gala", "code-3")

	job := s.undo("gala", result.Import)
	s.equal("the undoing", []any{job.Undo.ImportCounts, job.Undo.Problems}, "[{0 0 2 1} [{4 3 Cem it has entered true}]]")
	s.equal("the import", []any{job.Added, job.ConflictCount, job.Problems[0].ID, job.Source == ""}, "[3 1 4 true]")
}

func TestConflictsNeedNoConfirmation(t *testing.T) {
	s := newShopOnSale(t)
	file := func(firstSeat int) organizer.ImportRequest {
		lines := []string{"id,code,seat"}
		for i := range confirmTicketsMin {
			lines = append(lines, fmt.Sprintf("%d,code-%[1]d,%s", i, modelSeatName(firstSeat+i)))
		}
		return importOf("gala", lines...)
	}
	s.load(file(0))
	if _, err := organizer.ImportTickets.Call(t.Context(), s.owner, file(12)); !errors.Is(err, holdfast.ConfirmationRequired) {
		t.Fatalf("a file that moves all tickets: %v", err)
	}
	s.sellSeat(modelSeatName(12))
	moved := s.load(file(12))
	s.equal("with a conflict", []any{moved.Changed, moved.ConflictCount, moved.Confirmation == ""}, "[9 1 true]")

	funnel := do(s, organizer.GetOverview, organizer.EventRef{Event: "gala"}).Funnel
	s.equal("the funnel", funnel, "[{held seats 1} {checked out 1} {bought 1}]")
}

func TestAPublicSeatThatASellerGivesUpGoesToItsShare(t *testing.T) {
	s := newShopOnSale(t)
	const heading = "id,code,seat,status"
	first := importOf("gala", heading, "1,code-1,Stalls/A/1,paid", "2,code-2,Stalls/A/2,paid", "3,code-3,Stalls/A/3,paid")
	first.Allocation = "press"
	s.load(first)
	later := s.load(importOf("gala", heading, "1,code-1,Stalls/A/1,refunded", "2,code-2,Stalls/A/4,paid", "3,code-3,Stalls/A/2,paid"))
	s.equal("the share", later.Remembered.Allocation, "press")

	e := must(s.client.Event(t.Context(), holdfast.EventRef{Name: "gala"}))
	s.equal("the seats", must(s.client.Seats(t.Context(), e.EventRef)).States[:5], "[available sold available sold available]")
	s.equal("their allocations", e.Layout.Allocations(&e.Spec)[:5], "[1 0 1 0 0]")
	s.equal("the conflicts of the undoing", s.undo("gala", later.Import).Undo.ConflictCount, "0")
}

func TestAnswersAreKeptForTheSellersNextFile(t *testing.T) {
	s := newShopOnSale(t)
	const heading = "Strichtext,seat,status,Refund policy"
	first := importOf("gala", heading, "code-1,Stalls/A/1,booked,none")
	first.Source = "venue"
	first.Columns = []string{"code=Strichtext", "status=status"}
	first.Statuses = []string{"booked=valid"}
	job := s.load(first)

	questions := func(source, heading string) []string {
		in := importOf("gala", heading, "code-2,Stalls/A/2,booked,none")
		in.Source = source
		in.DryRun = true
		result := do(s, organizer.ImportTickets, in)
		return slices.Concat(result.UndecidedFields, result.UnknownStatuses)
	}
	s.equal("the questions to the same seller", questions("venue", heading), "[]")
	s.equal("to another", questions("agency", heading), "[code status]")
	s.equal("about other headings", questions("venue", heading+",Note"), "[code status]")

	later := importOf("gala", heading, "code-1,Stalls/A/1,booked,none")
	later.Source = "Venue" // the spelling does not matter
	later.Statuses = []string{"booked=cancelled"}
	cancelled := s.load(later)
	s.equal("a new answer", []any{cancelled.Cancelled, cancelled.Remembered.Columns["code"], len(cancelled.Remembered.Statuses)}, "[1 Strichtext 0]")
	s.undo("gala", cancelled.Import)
	s.undo("gala", job.Import)
	s.equal("after the undoing", questions("venue", heading), "[code status]")
}

func TestASeatIsFoundWithLeadingZeros(t *testing.T) {
	s := newShopOnSale(t)
	in := importOf("gala", "code,section,row,seat", "code-1,,,stalls/a/05", "code-2,Stalls,B,007", `code-3,,,"Stalls, row C, seat 010"`)
	in.DryRun = true
	var seats []string
	for _, change := range do(s, organizer.ImportTickets, in).Changes {
		seats = append(seats, change.Seat)
	}
	s.equal("the seats", strings.Join(seats, "; "), "Stalls, row A, seat 5; Stalls, row B, seat 7; Stalls, row C, seat 10")
}

func TestANameThatWasStoredAsWrittenIsNoOtherName(t *testing.T) {
	s := newShopOnSale(t)
	e := must(s.client.Event(t.Context(), holdfast.EventRef{Name: "gala"}))
	id := holdfast.NewImportedOrderID(e.ID, time.Now(), [16]byte{})
	s.must(conn.Of(s.client).Send(t.Context(), e.EventRef, &command.ImportOrder{Order: id, // as v0.1.0 sent it
		Person:  must(s.vault.Encrypt(t.Context(), e.ID, id.Hold(), person.Person{Name: "Ben  B"})),
		Tickets: []command.ImportedTicket{{Import: holdfast.Import{ID: "import:1", State: holdfast.ImportValid}, Code: "code-1"}}}))
	s.equal("the unchanged tickets", s.load(importOf("gala", "id,code,name,seat", "1,code-1,Ben  B,Stalls/A/1")).Unchanged, "1")
}

func TestNotesAndAddOnsFollowATicketToAnotherDate(t *testing.T) {
	s := newShop(t)
	do(s, organizer.CreateEvent, fileOf("gala", "starts: 2091-05-02 21:00", `add_ons: [{name: Parking, price: "8.00", stock: 1}]
dates: [{name: may, starts: 2091-05-02 21:00}, {name: june, starts: 2091-06-02 21:00}]`))
	do(s, organizer.OpenSale, organizer.EventAction{Event: "may"})
	do(s, organizer.OpenSale, organizer.EventAction{Event: "june"})
	const (
		ada = "7,1,code-1,Ada,ada@example.org,Stalls/A/1"
		ben = "7,2,code-2,Ben,ada@example.org,Stalls/A/2"
		cem = "8,3,code-3,Cem,,Stalls/A/3"
	)
	load := func(date string, lines ...string) organizer.ImportResult {
		in := importOf(date, append([]string{"order,id,code,name,email,seat"}, lines...)...)
		in.OtherDates = moveFromOtherDates
		return s.load(in)
	}
	actionOn := func(date, id string) organizer.OrderAction {
		return organizer.OrderAction{Event: date, Order: s.importedOrder(date, id).ID.String()}
	}
	buyParking := func(date, id string) {
		do(s, organizer.ChangeOrder, organizer.ChangeRequest{OrderAction: actionOn(date, id), By: "cash", DifferenceMinor: new(int64(800)),
			Selection: organizer.Selection{AddOns: map[string]int{"Parking": 1}}})
	}
	// open lists what is valid in the purchase, and what it has cost.
	open := func() (all []string) {
		action := actionOn("may", "1")
		purchase := do(s, organizer.GetOrder, organizer.OrderRef{Event: "may", Order: action.Order}).Purchase
		for _, ticket := range purchase.Tickets {
			if !ticket.Ended {
				all = append(all, fmt.Sprint(ticket.EventName, " ", ticket.Seat))
			}
		}
		slices.Sort(all)
		for _, date := range []string{"may", "june"} {
			all = append(all, s.namesOfImportedTickets(date, "import:1", "import:2")...)
		}
		return append(all, fmt.Sprint(purchase.Total.AmountMinor))
	}
	load("may", ada, ben, cem)
	do(s, organizer.AddNote, organizer.NoteRequest{OrderAction: actionOn("may", "1"), Text: "Comes late"})
	buyParking("may", "1")
	before := fmt.Sprint(open())

	first := load("june", ben)
	notes := do(s, organizer.ListNotes, organizer.OrderRef{Event: "june", Order: actionOn("june", "2").Order})
	s.equal("the note", notes.Items[0].Text, "Comes late")
	s.equal("after one has moved", open(), "[june Stalls, row A, seat 2 may Parking may Stalls, row A, seat 1 Ada Ben 800]")
	second := load("june", strings.Replace(ada, "Ada", "Eva", 1))
	s.equal("after both", open(), "[june Parking june Stalls, row A, seat 1 june Stalls, row A, seat 2 Ben Eva 800]")
	s.equal("the same file", load("june", strings.Replace(ada, "Ada", "Eva", 1), ben).Unchanged, "2")
	s.undo("may", second.Import)
	s.undo("may", first.Import)
	s.equal("after the undoing", open(), before)

	load("june", cem)
	buyParking("june", "3")
	full := load("june", ada, ben)
	s.equal("a move to a date without parking", []any{full.Changed, strings.Contains(full.Problems[0].Message, "has none left")}, "[1 true]")
}
