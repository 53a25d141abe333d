package operation

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/grpc"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/client/email"
	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/office/report"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/store/customer"
	"github.com/holdfast-db/holdfast/internal/store/person"
	"github.com/holdfast-db/holdfast/internal/testkit/missingvalue"
)

// This file tests how staff find, export and erase people.

var hillSchool = &organizer.Billing{Name: "Hill School", Address: "1 Hill Road"}

func (s *shop) sellOne(event, by, name string, billing *organizer.Billing) organizer.Order {
	s.Helper()
	in := organizer.SellRequest{EventAction: organizer.EventAction{Event: event}, By: by, Selection: organizer.Selection{Best: 1},
		Name: name, Billing: billing}
	if name != "" {
		in.Email = strings.ToLower(name) + "@example.org"
	}
	return do(s, organizer.Sell, in)
}

// transferTo lets a friend accept the first ticket of an order, and returns what names them.
func (s *shop) transferTo(name string, o organizer.Order) organizer.OrderRef {
	s.Helper()
	e := must(s.client.Event(s.Context(), client.Named(o.EventName)))
	order := must(holdfast.ParseOrderID(o.Order))
	id := client.NewTransferID(e.ID)
	friend := person.Person{Name: name, Email: email.MustParse(strings.ToLower(name) + "@example.org")}
	s.must(conn.Of(s.client).Send(s.Context(), e.EventRef, &command.StartTransfer{Order: order, Ticket: 1, Transfer: id,
		Version:   must(s.client.GetOrder(s.Context(), e.EventRef, order)).Tickets[0].Version,
		EmailHash: s.vault.EmailHash("acme", friend.Email), Person: must(s.vault.Encrypt(s.Context(), e.ID, id.Hold(), friend))}))
	s.must(conn.Of(s.client).Send(s.Context(), e.EventRef, &command.AcceptTransfer{Order: order, Transfer: id}))
	return organizer.OrderRef{Event: o.EventName, Order: id.String()}
}

func buyerOf(o organizer.Order) organizer.OrderRef {
	return organizer.OrderRef{Event: o.EventName, Order: o.Order}
}

func (s *shop) openDate(name, starts string) {
	s.Helper()
	do(s, organizer.CreateEvent, organizer.EventFile{File: strings.NewReplacer("gala", name, "2091-05-02", starts).Replace(galaFile)})
	do(s, organizer.OpenSale, organizer.EventAction{Event: name})
}

func TestASearchBeginsWithTheOpenDateAndTheComingOnes(t *testing.T) {
	s := newShop(t)
	for _, date := range [][2]string{{"next", "2091-05-02"}, {"last", "2091-09-02"}, {"past", "2090-05-02"}, {"older", "2089-05-02"}} {
		s.openDate(date[0], date[1])
		s.sellOne(date[0], "invoice", "Meier", nil)
	}
	now := func() time.Time { return time.Date(2091, 1, 1, 0, 0, 0, 0, time.UTC) }
	s.owner.(*caller).Now = now
	for _, text := range []string{"meier", "meier@example.org", "Stalls A", "Stalls/A"} {
		s.finds(organizer.FindRequest{Query: text}, "next:Meier last:Meier past:Meier older:Meier")
		s.finds(organizer.FindRequest{Query: text, First: "past"}, "past:Meier next:Meier last:Meier older:Meier")
	}

	// A frontend that has just started reads one event in a request.
	defer func(budget int) { searchBudget = budget }(searchBudget)
	searchBudget = 1
	for want, in := range map[string]organizer.FindRequest{
		"next:Meier more":  {Query: "meier"},
		"older:Meier more": {Query: "meier", First: "older"},
		"past:Meier more":  {Query: "invoice e3-000001"},
	} {
		s.owner = s.frontend("acme")
		s.owner.(*caller).Now = now
		s.finds(in, want)
	}
}

func TestTheIndexFollowsTheOrders(t *testing.T) {
	s := newShop(t)
	meier := s.sellTo("spring", "Meier")[0]
	other := s.frontend("acme")
	here := s.owner
	findsEverywhere := func(text, want string) {
		t.Helper()
		for _, s.owner = range []organizer.Caller{other, here} {
			s.finds(organizer.FindRequest{Query: text}, want)
		}
	}
	findsEverywhere("rossi", "")

	rossi := s.sellOne("spring", "cash", "Rossi", nil)
	s.sellTo("summer", "Rossi")
	findsEverywhere("rossi", "summer:Rossi spring:Rossi")
	do(s, organizer.ChangeBuyer, organizer.BuyerChange{OrderAction: organizer.OrderAction{Event: "spring", Order: meier.Order},
		Name: "Lopez", Email: "l@example.org", Billing: hillSchool})
	findsEverywhere("meier", "")
	findsEverywhere("lopez hill school", "spring:Lopez")
	s.transferTo("Baum", meier)
	findsEverywhere("baum", "spring:Lopez")
	do(s, organizer.Sell, organizer.SellRequest{EventAction: organizer.EventAction{Event: "spring"}, By: "invoice",
		Selection: organizer.Selection{Seats: []string{"Stalls/C/12"}}, Name: "Haddad", Reference: "PO 7731"})
	for _, text := range []string{"PO 7731", "7731", "C12", "row c seat 12", "stall c-12", "Stalls/C/12", "E1-000003"} {
		findsEverywhere(text, "spring:Haddad")
	}
	findsEverywhere(rossi.Order[len(rossi.Order)-12:], "spring:Rossi")

	do(s, organizer.EraseBuyer, buyerOf(rossi))
	findsEverywhere("rossi", "")
}

func TestASearchReadsOnlyWhatItFinds(t *testing.T) {
	s := newShop(t)
	var received receivedBytes
	s.owner = s.frontend("acme", client.WithDialOptions(grpc.WithStatsHandler(&received)))
	wanted := s.sellTo("first", "Meier")[0]
	costs := func() (all []int64) {
		s.finds(organizer.FindRequest{Query: "nobody"}, "") // it fills the index
		for text, want := range map[string]string{"meier": "first:Meier", wanted.Code: "first:Meier", "E1-000001": "first:Meier"} {
			before := received.Load()
			s.finds(organizer.FindRequest{Query: text}, want)
			all = append(all, received.Load()-before)
		}
		return all
	}
	few := slices.Max(costs())
	others := slices.Repeat([]string{"Lopez"}, 20)
	for _, name := range others {
		s.sellOne("first", "cash", name, nil)
	}
	s.sellTo("second", others...)
	if many := slices.Max(costs()); few == 0 || many > few*5/4 {
		t.Errorf("a search takes %d bytes from the nodes, and %d among few orders", many, few)
	}
}

func TestOpenPaymentLinksAreFoundAndErased(t *testing.T) {
	s := newShopOnSale(t)
	_, err := conn.Of(s.client).SubmitToShard(t.Context(), 1, &command.Subscribe{Emails: true})
	s.must(err)
	link := do(s, organizer.SendPaymentLink, organizer.PaymentLinkRequest{EventAction: organizer.EventAction{Event: "gala"},
		Selection: organizer.Selection{Best: 1}, Name: "Ida Meier", Email: "ida@example.org", Reference: "PO 7731", Billing: hillSchool})
	found := func(as organizer.Caller, text string) (names []string) {
		for _, p := range must(organizer.FindOrders.Call(t.Context(), as, organizer.FindRequest{Query: text})).OpenPayments {
			names = append(names, fmt.Sprint(p.Kind, " ", p.Name, " ", p.Hold == link.Hold, " ", p.Similar))
		}
		return names
	}
	for _, text := range []string{"meier", "Ida@example.org", "hill school", "po 7731", link.Hold} {
		s.equal(text, found(s.owner, text), "[payment_link Ida Meier true false]")
	}
	s.equal("a similar name", found(s.owner, "mayer"), "[payment_link Ida Meier true true]")
	s.equal("another organization", found(s.frontend("rival"), "meier"), "[]")
	support := holdfast.User{Organization: "acme", Email: "sue@example.org", Role: holdfast.RoleSupport}
	s.equal("a role that may not list links", found(s.owner.(*caller).As([]holdfast.User{support}, ""), "meier"), "[]")

	ida := organizer.OrderRef{Event: "gala", Order: link.Hold}
	s.equal("the export", do(s, organizer.ExportBuyer, ida).Items[0].Email, "ida@example.org")
	s.equal("the preview", do(s, organizer.PreviewErasure, ida).Records[0].Effects,
		"[Their payment link for €20.00 is cancelled, and its seats go back on sale.]")
	do(s, organizer.EraseBuyer, ida)
	s.equal("after the erasure", found(s.owner, "meier"), "[]")
}

func TestErasingAFriendLeavesTheBuyer(t *testing.T) {
	s := newShopOnSale(t)
	gift := s.sellOne("gala", "cash", "Meier", nil)
	friend := s.transferTo("Baum", gift)
	invoice := s.sellOne("gala", "invoice", "Baum", nil)
	address := s.vault.EmailHash("acme", email.MustParse("baum@example.org"))
	s.must(customer.Store{Client: s.client}.Confirm(t.Context(), "acme", address))

	for _, text := range []string{"baum", "baum@example.org"} {
		var found []string
		for _, o := range do(s, organizer.FindOrders, organizer.FindRequest{Query: text}).Items {
			found = append(found, fmt.Sprint(o.Name, o.Holders, o.ByHolder))
		}
		slices.Sort(found)
		s.equal(text, found, "[Baum[] false Meier[{"+friend.Order+" Baum baum@example.org}] true]")
	}
	preview := do(s, organizer.PreviewErasure, friend)
	s.equal("who is erased", []any{preview.Name, preview.Email, len(preview.Records)}, "[Baum baum@example.org 2]")
	s.equal("the transfer", preview.Records[0].Effects, "[1 ticket stays valid. The buyer who sent the ticket is not erased.]")
	s.equal("the open invoice", preview.Records[1].Effects, "[They still have to pay €20.00. You will not be able to remind them. "+
		"1 ticket stays valid. The addressee stays on invoice E1-000002 until the end of 2036.]")
	exported := do(s, organizer.ExportBuyer, friend)
	s.equal("the export", []any{exported.Items[0].Kind, exported.Items[0].Name, exported.Items[1].Code == invoice.Code,
		exported.Address.ConfirmedAt.IsZero()}, "[transfer Baum true false]")

	s.equal("the erasure", do(s, organizer.EraseBuyer, friend).Records, "2")
	s.equal("its repeat", do(s, organizer.EraseBuyer, friend).Records, "1")
	s.finds(organizer.FindRequest{Query: "baum"}, "")
	s.finds(organizer.FindRequest{Query: "meier"}, "gala:Meier")
	s.equal("their record", must(customer.Store{Client: s.client}.Read(t.Context(), "acme", address)).ConfirmedMs, "0")
}

func TestAPersonIsNamedOnlyInTheirOwnEvent(t *testing.T) {
	s := newShopOnSale(t)
	friend := s.transferTo("Baum", s.sellOne("gala", "cash", "Meier", nil))
	acme := s.owner
	s.owner = s.frontend("rival")
	s.sellTo("rave")
	for _, name := range []string{friend.Order, strings.Replace(friend.Order, "tr_", "hold_", 1), client.NewTransferID(2).String()} {
		in := organizer.OrderRef{Event: "rave", Order: name}
		_, customerErr := organizer.GetCustomer.Call(t.Context(), s.owner, in)
		_, eraseErr := organizer.EraseBuyer.Call(t.Context(), s.owner, in)
		if !errors.Is(customerErr, errPerson) || !errors.Is(eraseErr, errPerson) {
			t.Errorf("%s: %v and %v, want %v", name, customerErr, eraseErr, errPerson)
		}
	}
	s.owner = acme
	s.equal("the friend", do(s, organizer.GetCustomer, friend).Name, "Baum")
}

func printed(t *testing.T, as organizer.Caller, o organizer.Order) (string, error) {
	var in organizer.ReceiptsPrintRequest
	in.OrderRef = buyerOf(o)
	file, err := organizer.PrintReceipts.Call(t.Context(), as, in)
	if err != nil {
		return "", err
	}
	var pdf bytes.Buffer
	err = file.Write(&pdf)
	return missingvalue.Text("application/pdf", pdf.Bytes()), err
}

func TestInvoicesOutliveAnErasureForTheirLegalPeriod(t *testing.T) {
	s := newShopOnSale(t)
	do(s, organizer.CreateEvent, organizer.EventFile{File: strings.Replace(galaFile, "gala", "short", 1) + "seller: {invoice_years: 6}\n"})
	do(s, organizer.OpenSale, organizer.EventAction{Event: "short"})
	asked := s.sellOne("gala", "cash", "Meier", hillSchool)
	onAccount := s.sellOne("short", "invoice", "Lopez", nil)
	nameless := s.sellOne("gala", "invoice", "", nil)
	receipt := s.sellOne("gala", "cash", "Rossi", nil)
	before := map[string]string{}
	for _, o := range []organizer.Order{asked, onAccount, nameless, receipt} {
		before[o.Order] = must(printed(t, s.owner, o))
		do(s, organizer.EraseBuyer, buyerOf(o))
		do(s, organizer.EraseBuyer, buyerOf(o))
	}
	if text := before[asked.Order]; !strings.Contains(text, "Invoice E1-000001") || !strings.Contains(text, "1 Hill Road") {
		t.Fatalf("the invoice reads %s", text)
	}
	printsIn := func(year int, kept, gone []organizer.Order) {
		t.Helper()
		s.cluster.SetWall(time.Date(year, 1, 3, 0, 0, 0, 0, time.UTC))
		must((&person.Sweeper{Client: s.client}).Sweep(t.Context()))
		for _, o := range kept {
			if text, err := printed(t, s.owner, o); text != before[o.Order] {
				t.Errorf("in %d, the document of %s reads %s, %v", year, o.Code, text, err)
			}
		}
		for _, o := range gone {
			if _, err := printed(t, s.owner, o); err != person.ErrAddresseeErased {
				t.Errorf("in %d, the document of %s: %v, want %v", year, o.Code, err, person.ErrAddresseeErased)
			}
		}
	}
	s.finds(organizer.FindRequest{Query: "hill school"}, "")
	left := do(s, organizer.ExportBuyer, buyerOf(asked)).Items[0]
	s.equal("what is left", []any{left.Name, left.Email, *left.Billing, left.KeptUntilYear}, "[  {Hill School 1 Hill Road } 2036]")
	s.equal("what is left of a receipt", do(s, organizer.ExportBuyer, buyerOf(receipt)).Items[0].Name, "")

	printsIn(2032, []organizer.Order{asked, onAccount, nameless, receipt}, nil)
	printsIn(2033, []organizer.Order{asked}, []organizer.Order{onAccount})
	printsIn(2036, []organizer.Order{asked}, nil)
	printsIn(2037, []organizer.Order{receipt}, []organizer.Order{asked})
	s.equal("what is left in the end", do(s, organizer.ExportBuyer, buyerOf(asked)).Items[0].Billing, "<nil>")
}

func TestAnInvoiceIsNotPrintedWithoutItsAddressee(t *testing.T) {
	s := newShopOnSale(t)
	asked := s.sellOne("gala", "cash", "Meier", hillSchool)
	withoutKeys := New(Config{DataClient: s.client})
	defer withoutKeys.Close()
	if _, err := printed(t, withoutKeys.AsOperator(""), asked); err != person.ErrNeedsMasterKeys {
		t.Errorf("without the master keys: %v, want %v", err, person.ErrNeedsMasterKeys)
	}

	// v0.1.0 has erased buyers in this way.
	old := s.sellOne("gala", "invoice", "Lopez", nil)
	hold := must(holdfast.ParseOrderID(old.Order)).Hold()
	must(person.StoreOf(s.client).ErasePersons(t.Context(), []holdfast.HoldID{hold}))
	s.must(person.StoreOf(s.client).ErasePerson(t.Context(), client.Named("gala"), hold))
	do(s, organizer.EraseBuyer, buyerOf(old))
	if _, err := printed(t, s.owner, old); err != person.ErrAddresseeErased {
		t.Errorf("after an erasure that kept nothing: %v, want %v", err, person.ErrAddresseeErased)
	}
}

func TestAnExportHasThePayersOfItsPerson(t *testing.T) {
	s := newBankShop(t)
	school := s.invoice("friday", "Hill School")
	s.invoice("friday", "Chess Club")
	s.upload(camt(s.day(0), 0, fromSchool(25_00, "E1-000001"), bankLine{minor: 20_00, name: "Chess Club", iban: clubIBAN, text: "E1-000002"}),
		"[booked booked]")
	s.equal("the payers", do(s.shop, organizer.ExportBuyer, school).Items[0].Payers,
		"[{"+s.day(0).UTC().Format(time.DateOnly)+" Hill School "+schoolIBAN+"}]")
	s.equal("what they are owed", do(s.shop, organizer.PreviewErasure, school).Records[0].Owed.AmountMinor, "500")
	do(s.shop, organizer.EraseBuyer, school)
	s.equal("the payers after an erasure", do(s.shop, organizer.ExportBuyer, school).Items[0].Payers, "[]")
}

func TestAnErasureNamesVouchersWithABalance(t *testing.T) {
	s := newShop(t)
	spec := invoiceEvent("vouchers", "acme")
	spec.Vouchers.Enabled = true
	spec.Sections = []eventspec.Section{{Name: "Voucher", Tier: eventspec.TierOf(0), Capacity: 100}}
	spec.Allocations = nil
	spec.Transfers.Enabled = false
	s.cluster.LoadEvent(spec)
	sold := do(s, organizer.Sell, organizer.SellRequest{EventAction: organizer.EventAction{Event: "vouchers"}, By: "cash",
		Selection: organizer.Selection{General: 1, Section: "Voucher"}, Name: "Meier"})
	s.equal("the effects", do(s, organizer.PreviewErasure, buyerOf(sold)).Records[0].Effects,
		"[A gift voucher still has €20.00. It stays valid, but cannot be sent again.]")
}

func TestAnUpgradeIsNoOtherPurchase(t *testing.T) {
	s := newShop(t)
	s.owner.(*caller).Now = s.cluster.Wall
	file := strings.NewReplacer(`"20.00"}`, `"20.00"}, {name: box, price: "30.00"}`,
		`x 12"}`, `x 12"}, {name: Box, tier: box, rows: "A x 4"}`).Replace(galaFile)
	do(s, organizer.CreateEvent, organizer.EventFile{File: file})
	do(s, organizer.OpenSale, organizer.EventAction{Event: "gala"})
	sold := do(s, organizer.Sell, organizer.SellRequest{EventAction: organizer.EventAction{Event: "gala"}, By: "cash",
		Selection: organizer.Selection{Seats: []string{"Stalls/A/1"}}, Name: "Meier", Email: "meier@example.org"})
	do(s, organizer.ChangeOrder, organizer.ChangeRequest{OrderAction: organizer.OrderAction{Event: "gala", Order: sold.Order}, All: true,
		Selection: organizer.Selection{Seats: []string{"Box/A/1"}}, By: "cash", DifferenceMinor: new(int64(10_00))})
	s.load(importOf("gala", "id,code,name,seat", "1,code-1,Ada,Stalls/B/1"))

	week := do(s, organizer.GetDailySales, organizer.DailySalesRequest{}).Totals[0]
	s.equal("the week", []any{week.Orders, week.Tickets, week.TicketsBack, week.GrossMinor}, "[1 1 0 3000]")
	cash := must(report.CashReport(t.Context(), s.client, s.cluster.Wall(), client.Named("gala")))[0]
	s.equal("the cash report", []any{cash.Orders, cash.Tickets, cash.SoldMinor}, "[1 1 3000]")
	s.equal("the customer", do(s, organizer.GetCustomer, buyerOf(sold)).Purchases, "1")
	s.equal("the date, with the import", do(s, organizer.GetOverview, organizer.EventRef{Event: "gala"}).Purchases, "2")
}
