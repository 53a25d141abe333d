package frontend_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/url"
	"strings"
	"sync"
	"testing"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/payment/sandbox"
	"github.com/holdfast-db/holdfast/internal/store/person"
	"github.com/holdfast-db/holdfast/internal/testkit/webtest"
	"github.com/holdfast-db/holdfast/internal/web/checkouthttp"
)

func (p *party) exchange(order, date string, tickets []string, seats ...string) string {
	request := organizer.DateChange{OrderAction: p.Action(order), Date: date, Tickets: tickets, Seats: seats}
	return webtest.StaffCall(p.FullShop, organizer.ChangeDate, request).Order
}

func (p *party) ref(order string) organizer.OrderRef {
	return organizer.OrderRef{Event: p.Action(order).Event, Order: order}
}

func (p *party) recordsOf(date int) person.EventRecords {
	all, err := person.RecordsOfEvent(p.T.Context(), p.Cluster.Client, p.Dates[date])
	must(p.T, err)
	return all
}

// wantDeleted checks how many buyers the erasure of a whole date deletes, and how many it keeps. It destroys no keys, like an
// erasure that is interrupted, so the next one finds all of them again.
func (p *party) wantDeleted(all person.EventRecords, deleted, kept int) {
	p.T.Helper()
	got, err := all.DeleteUnneeded(p.T.Context(), p.Cluster.Client)
	if err != nil || len(got) != deleted || len(all.Records) != deleted+kept {
		p.T.Errorf("deleted %v of %v, %v; want %d deleted and %d kept", got, all.Records, err, deleted, kept)
	}
}

func TestGuestsFollowAChainOfExchangesWithoutACopy(t *testing.T) {
	t.Parallel()
	p := newParty(t)
	second := p.exchange(p.order, "second", []string{"3", "2"}, "Stalls/B/1", "Stalls/B/2")
	p.wantGuests(second, seatsByGuest{"Cy": "B1", "Ben": "B2"})
	third := p.exchange(second, "first", []string{"2"}, "Stalls/C/1")
	p.wantGuests(third, seatsByGuest{"Cy": "C1"})
	p.wantGuests(p.order, seatsByGuest{"Ada": "A1"})
	parking := webtest.StaffCall(p.FullShop, organizer.ChangeOrder, organizer.ChangeRequest{OrderAction: p.Action(second),
		Selection: organizer.Selection{AddOns: map[string]int{"Parking": 1}}, By: "cash", DifferenceMinor: new(int64(8_00))})
	p.wantGuests(parking.Order, nil)

	p.buyer.Get(p.Frontend, p.Link(second)).WantText("Ben")
	p.Owner.Get(p.Frontend, "/dashboard/api/events/second/reports/orders?format=csv").WantText("Buyer", "Ben").WantNoText("Ada")
	const search = "/dashboard/events/second/orders"
	p.Owner.Form(p.Frontend, search, search, url.Values{"query": {"Ben"}}).WantText(second)
	holds, _, err := person.StoreOf(p.Cluster.Client).PersonHolds(t.Context(), p.Dates[1].ID)
	if err != nil || len(holds) > 0 {
		t.Errorf("the second date has keys for %v, %v; want none", holds, err)
	}
}

func TestABuyerIsErasedWithTheirLastDate(t *testing.T) {
	t.Parallel()
	p := newParty(t)
	p.Buy(webtest.NewBrowser(t), 1, "bob@example.org")
	listedBefore := p.recordsOf(0)
	second := p.exchange(p.order, "second", []string{"1"}, "Stalls/B/1")
	p.wantDeleted(listedBefore, 1, 1)
	p.wantDeleted(p.recordsOf(1), 0, 1) // the first date is still to come

	webtest.StaffCall(p.FullShop, organizer.CancelEvent,
		organizer.Cancellation{EventAction: organizer.EventAction{Event: "first"}, Confirm: true})
	p.wantDeleted(p.recordsOf(0), 1, 1)
	p.wantGuests(second, seatsByGuest{"Ada": "B1"})
	p.wantDeleted(p.recordsOf(1), 1, 0)
	p.wantDeleted(p.recordsOf(0), 2, 0)
}

func TestCancellingAShowSendsAPurchaseOneEmail(t *testing.T) {
	t.Parallel()
	p := newParty(t)
	paid := webtest.Euros(p.Order(p.order).Amount.AmountMinor)
	p.exchange(p.order, "second", []string{"1"}, "Stalls/B/1")
	p.Settle()
	const page = "/dashboard/events/second/date"
	form := url.Values{"all-dates": {"on"}, "cancel-text": {"Ill"}}
	preview := p.Owner.Form(p.Frontend, page, page+"/cancel", form).WantText(paid, `name="all-dates"`)
	preview.WantNoText("Still valid")
	_, dates, _ := strings.Cut(string(preview.Body), `id="cancelled-dates"`)
	if dates, _, _ = strings.Cut(dates, "</ul>"); strings.Count(dates, "<li>") != 2 {
		t.Errorf("the preview lists %s, want both dates", dates)
	}
	form.Set("confirm", "second")
	p.Owner.Form(p.Frontend, page, page+"/cancel", form)
	emails, _ := p.Settle()
	if len(emails) != 1 {
		t.Fatalf("the buyer has got %d emails, want 1", len(emails))
	}
	m := emails[0].Message
	if strings.Contains(m.Subject, " on ") || strings.Count(m.Text, "(cancelled)") != 3 || len(emails[0].Refunds) != 2 {
		t.Errorf("the email is not about both dates: %s\n%s", m.Subject, m.Text)
	}
}

func TestTheHistoryOfAPurchaseHasEachActionOnce(t *testing.T) {
	t.Parallel()
	p := newParty(t)
	second := p.exchange(p.order, "second", []string{"1"}, "Stalls/B/1")
	webtest.StaffCall(p.FullShop, organizer.ChangeBuyer, organizer.BuyerChange{OrderAction: p.Action(second), Email: "bob@example.org"})
	p.AtBank(p.order, sandbox.ActDispute)
	p.AtBank(p.order, sandbox.ActLoseDispute)
	p.Settle()
	webtest.StaffCall(p.FullShop, organizer.EraseBuyer, p.ref(second))
	lines := map[string]int{}
	for _, x := range webtest.StaffCall(p.FullShop, organizer.GetOrderHistory, p.ref(second)).Items {
		lines[x.Kind]++
	}
	for _, kind := range []string{"exchanged", "details_changed", "address_changed", "dispute_opened", "chargeback", "erased"} {
		if lines[kind] != 1 {
			t.Errorf("the history has %s %d times, want once", kind, lines[kind])
		}
	}
}

func TestAPendingChangeDoesNotUndoAnErasure(t *testing.T) {
	t.Parallel()
	p := newParty(t)
	upgrade := checkouthttp.ChangeRequest{Tickets: []int{1}, Date: "second", Tier: "Box"}
	_, path := p.Change(p.buyer, p.order, upgrade, "pm_card_visa_chargeDeclined")
	var begun checkouthttp.CheckoutResponse
	p.buyer.API(p.Frontend, "POST", path+"/checkout", checkouthttp.ChangeConfirmation{DifferenceMinor: 25_00}).Want(200).Into(&begun)
	p.wantDeleted(p.recordsOf(0), 0, 1)
	webtest.StaffCall(p.FullShop, organizer.EraseBuyer, p.ref(p.order))
	p.Bank.Pay(begun.ClientSecret, "pm_card_visa")
	o := p.Show(p.buyer.API(p.Frontend, "POST", path+"/confirm", nil).WantPayment("sold").Order)
	if o.Name+o.Email+o.Contact != "" || len(o.Answers) > 0 {
		t.Errorf("the new order is of %q, %q, %q, with %v; want no one", o.Name, o.Email, o.Contact, o.Answers)
	}
}

func TestOnlyStaffAndAnExportSeeTheNotesOfAPurchase(t *testing.T) {
	t.Parallel()
	p := newParty(t)
	page := "/dashboard/events/first/orders/" + p.order
	p.Owner.Form(p.Frontend, page, page+"/notes", url.Values{"text": {"Brings a <guide dog>"}})
	p.Owner.Form(p.Frontend, page, page+"/notes", url.Values{"text": {"Wrong caller"}})
	p.Owner.Form(p.Frontend, page, page+"/remove-note", url.Values{"note": {"2"}})
	second := p.exchange(p.order, "second", []string{"1"}, "Stalls/B/1")
	p.Dashboard(second).WantText("guide dog").WantNoText("Wrong caller")
	p.Owner.Get(p.Frontend, "/dashboard/api/events/second/orders/"+second+"/personal-data").
		WantText("guide dog", "ada@example.org", "Ben")

	p.buyer.Get(p.Frontend, p.Link(second)).Want(200).WantNoText("guide dog")
	p.buyer.API(p.Frontend, "GET", "/api/v1/orders/"+p.order, nil).Want(200).WantNoText("guide dog")
	emails, hooks := p.Settle()
	sent, err := json.Marshal(hooks)
	must(t, err)
	for _, email := range emails {
		sent = append(sent, email.Message.Text+email.HTML...)
	}
	if strings.Contains(string(sent), "guide dog") {
		t.Errorf("a webhook or an email has the note: %s", sent)
	}

	webtest.StaffCall(p.FullShop, organizer.EraseBuyer, p.ref(second))
	p.Dashboard(p.order).WantNoText("guide dog")
	_, err = organizer.AddNote.Call(t.Context(), p.Staff, organizer.NoteRequest{OrderAction: p.Action(second), Text: "Ada rang"})
	if !errors.Is(err, holdfast.Invalid) {
		t.Errorf("a note after the erasure: %v, want %v", err, holdfast.Invalid)
	}
}

func TestCashiersWriteNotesOnAnAnonymousSale(t *testing.T) {
	t.Parallel()
	p := &party{FullShop: webtest.NewFullShop(t, webtest.TwoDatesFile+webtest.WithoutFees)}
	order := webtest.StaffCall(p.FullShop, organizer.Sell, organizer.SellRequest{EventAction: organizer.EventAction{Event: "first"},
		Selection: organizer.Selection{Best: 1}, By: "cash"}).Order
	const notesEach = 6 // together more than a purchase can have keys
	action := p.Action(order)
	var cashiers sync.WaitGroup
	for cashier := range 2 {
		cashiers.Go(func() {
			for i := range 2 * notesEach { // each is sent twice
				note := organizer.NoteRequest{OrderAction: action, Text: fmt.Sprint("note-", cashier, "-", i/2)}
				note.IdempotencyKey = note.Text
				if _, err := organizer.AddNote.Call(t.Context(), p.Staff, note); err != nil {
					t.Error(err)
				}
			}
		})
	}
	cashiers.Wait()
	webtest.StaffCall(p.FullShop, organizer.ChangeBuyer, organizer.BuyerChange{OrderAction: action, Name: "Ann"})
	notes := webtest.StaffCall(p.FullShop, organizer.ListNotes, p.ref(order)).Items
	texts := map[string]bool{}
	for _, note := range notes {
		texts[note.Text] = true
	}
	if len(notes) != 2*notesEach || len(texts) != len(notes) {
		t.Errorf("the notes are %v, want %d different ones", notes, 2*notesEach)
	}
}
