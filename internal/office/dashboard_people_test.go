package office_test

import (
	"testing"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/client/email"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/store/person"
)

func TestAFriendIsFoundShownAndErased(t *testing.T) {
	s := newSite(t, func(spec *eventspec.Spec) { spec.Transfers.Enabled = true })
	id := s.sell(0, 1)
	bob := person.Person{Name: "Bob Baum", Email: email.MustParse("bob@example.org")}
	transfer := client.NewTransferID(s.event.ID)
	blob, err := s.vault.Encrypt(t.Context(), s.event.ID, transfer.Hold(), bob)
	s.must(err)
	_, err = s.client.StartTransfer(t.Context(), client.TransferRequest{Transfer: transfer, Person: blob,
		EmailHash:     s.vault.EmailHash("acme", bob.Email),
		TicketRequest: client.TicketRequest{Event: s.event, Ticket: holdfast.TicketID{Order: id, Number: 2}}})
	s.must(err)
	s.must(s.client.AcceptTransfer(t.Context(), client.AcceptRequest{Event: s.event, Order: id, Transfer: transfer}))
	order := gala + "/orders/" + id.String()
	friend := gala + "/orders/" + transfer.String()

	b := s.as(holdfast.RoleOwner)
	b.get(order).want(200, `name="find"`, friend+"/customer")
	s.as(holdfast.RoleViewer).get(gala).want(200).lacks(`name="find"`)
	b.post(gala+"/orders", "find", "baum").want(200, friend+`/customer">Bob Baum`, "Holds a ticket from", `name="everywhere"`)
	b.get(order+"/customer").want(200, "Valid tickets: 1 · Transferred to friends: 1")
	b.get(friend+"/customer").want(200, "<h1>Bob Baum", "From a friend", "Valid tickets: 1", friend+"/personal-data").lacks("Back to the order")
	b.get(order+"/personal-data").want(200, "Erase Jürgen Großmann", "Friends who hold tickets of this order are not erased")
	b.get(friend+"/personal-data").want(200, "Erase Bob Baum", "The buyer who sent the ticket is not erased").lacks("Großmann")

	b.post(friend+"/erase", "email", "bob@example.org").want(200, "tick the box")
	b.post(friend+"/erase", "email", "other@example.org", "sure", "on").want(200, "has just changed", "Erase Bob Baum")
	b.post(friend+"/erase", "email", "bob@example.org", "sure", "on").want(200, "Their personal data was erased. Records: 1.")
	b.get(order).want(200, "Jürgen Großmann", "Transferred to a friend").lacks("Bob Baum")
}

func TestAnInvoiceWithOnlyBillingDetailsIsFoundAndErased(t *testing.T) {
	s := newSite(t)
	b := s.as(holdfast.RoleOwner)
	sale := []string{"hold", b.post(gala+"/sell", "seat", "0").find(holdField), "by", "invoice", "total", "2500"}
	b.post(gala+"/sell/complete", sale...).want(400, "needs a name")
	order := gala + "/orders/" + b.post(gala+"/sell/complete", append(sale, "billing.name", "Hill School", "billing.address", "1 Hill Road")...).
		find(`/orders/(ord_\w+)/tickets.pdf`)

	b.get(gala+"/orders").want(200, order+`">Hill School`).lacks("No name")
	b.post("/dashboard/orders", "query", "hill school").want(200, order+`">Hill School`)
	b.get(order).want(200, order+"/personal-data")
	b.get(order+"/personal-data").want(200, "Erase Hill School", "still have to pay €25.00", "stays on invoice E1-000001")
	b.post(order+"/erase", "sure", "on").want(200, "was erased", "keep the addressee until the end of", "Invoice E1-000001").lacks("Hill School")
	b.post("/dashboard/orders", "find", "hill school").want(200, "No order was found")
}
