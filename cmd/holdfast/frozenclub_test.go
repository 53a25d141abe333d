//go:build e2e

package main

import (
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/holdfast-db/holdfast/internal/simulation/visitor"
	"github.com/holdfast-db/holdfast/internal/testkit/webtest"
)

// This file does the business of a club on the site that TestFreezeSite keeps: seasons, vouchers, bank statements and
// customers. Each half of the site has all of them, so that they are both in a snapshot and only in a log.

const (
	club        = "wolves"
	thisSeason  = "wolves-season"
	nextSeason  = "wolves-next-season"
	voucherShop = "wolves-vouchers"

	bearsGame = "wolves-bears"
	foxesGame = "wolves-foxes"
	lynxGame  = "wolves-lynx"
)

// gameOfSeason names a game at which each season's tickets are scanned.
var gameOfSeason = map[string]string{thisSeason: lynxGame, nextSeason: "wolves-next-bears"}

func (w *siteWriter) clubEvent(name string) siteEvent {
	return siteEvent{Name: name, Authorization: w.keys[club]}
}

// asClub makes a request of the organizer API with the key of the club's owner.
func (w *siteWriter) asClub(path string, request jsonObject) any {
	w.t.Helper()
	return w.post(w.keys[club], organizerPath+path, request)
}

func (w *siteWriter) doClubsFirstHalf() {
	w.publish("wolves", w.eventFile("wolves", time.Now()), bearsGame, foxesGame, lynxGame, thisSeason)
	w.publish("wolves-next", w.eventFile("wolves-next", time.Now()))
	w.asClub("/voucher-shops", jsonObject{"currency": "eur", "time_zone": "UTC", "amounts": []string{"25", "100"}})
	w.facts.Club = &clubFacts{Game: w.clubEvent(bearsGame), NextSeason: w.clubEvent(nextSeason)}

	w.sellSeason("Anke", "Arne")
	w.importHolder("S-1001", "Stand/F/1")
	w.spendVoucher("Britta")
	w.sellBasket("Carla")
	w.payByStatement("Dirk")
	w.asClub("/bank/refund-files", jsonObject{})
	w.subscribeInMyTickets("Carla")
	w.renew()
}

func (w *siteWriter) doClubsSecondHalf() {
	w.sellSeason("Frauke", "Finn")
	w.importHolder("S-1002", "Stand/F/2")
	w.asClub("/events/"+thisSeason+"/imports/"+w.importHolder("S-1003", "Stand/F/3")+"/undo", jsonObject{})
	w.spendVoucher("Gesa")
	w.sellBasket("Hanna")
	w.payByStatement("Ingo")
	session := w.subscribeInMyTickets("Hanna")
	w.call(session, http.MethodPut, "/api/v1/my-tickets/preferences?organization="+club, jsonObject{"marketing": false})
	w.renew()
}

// sellSeason sells season tickets with a donation and a consent. One game is passed on, one given back and one refunded.
func (w *siteWriter) sellSeason(holder, friend string) {
	buyer := newVisitor()
	hold := textAt(w.post(buyer, "/api/v1/events/"+thisSeason+"/holds", bestSeats(3)), "id")
	w.post(buyer, "/api/v1/holds/"+hold+"/donation", jsonObject{"amount_minor": 1000})
	details := buyerNamed(holder)
	details["answers"] = jsonObject{"news": "yes"}
	order := w.pay(buyer, hold, details, visitor.CardAccepted)
	w.confirmConsent(holder)

	address := textAt(buyerNamed(friend), "email")
	w.post(buyer, order.path()+"/tickets/1/games/"+bearsGame+"/transfer", jsonObject{"email": address})
	w.keepLink(w.post("", w.awaitOffer(address), jsonObject{"name": friend + " Friend"}))
	w.post(buyer, order.path()+"/tickets/2/games/"+lynxGame+"/return", jsonObject{})
	w.asClub("/events/"+thisSeason+"/orders/"+order.id+"/games", jsonObject{"ticket": 3, "game": foxesGame, "action": "refund"})
	for _, game := range []string{bearsGame, foxesGame} {
		w.scanLater(game, w.codeOf(order, "0"))
	}
}

// confirmConsent follows the link in the email of a buyer who has ticked the box for marketing.
func (w *siteWriter) confirmConsent(name string) {
	link := w.awaitEmail(textAt(buyerNamed(name), "email"), `(/e/[\w-]+/subscribe\?[^"<\s]+)`)
	w.submitLink(link, url.Values{})
}

// submitLink opens a link from an email, and sends the form of its page.
func (w *siteWriter) submitLink(link string, fields url.Values) {
	w.t.Helper()
	webtest.NewBrowser(w.t).Form(&webtest.Frontend{URL: strings.TrimSuffix(w.url, "/")}, link, link, fields).Want(http.StatusSeeOther)
}

// importHolder imports a season ticket with the given code, and returns the id of the import.
func (w *siteWriter) importHolder(code, seat string) (id string) {
	line := fmt.Sprintf("%[1]s,%[1]s,%[2]s@example.org,%[3]s,80.00\n", code, strings.ToLower(code), seat)
	w.run("order import " + thisSeason + " --file " + tempFile(w.t, importHeadings+line))
	w.scanLater(bearsGame, code)
	return textAt(w.get(w.keys[club], w.clubEvent(thisSeason).path()+"/imports"), "items.0.id")
}

// spendVoucher buys two gift vouchers. One pays a part of an online order, which is refunded as credit. The other pays for a
// sale at the box office, and keeps the rest.
func (w *siteWriter) spendVoucher(name string) {
	small := w.codeOf(w.buy(voucherShop, standingTickets(0, 1), buyerNamed(name)), "0")
	buyer := newVisitor()
	hold := textAt(w.post(buyer, "/api/v1/events/"+bearsGame+"/holds", bestSeats(2)), "id")
	w.post(buyer, "/api/v1/holds/"+hold+"/vouchers", jsonObject{"code": small})
	order := w.pay(buyer, hold, buyerNamed(name), visitor.CardAccepted)
	w.asClub("/events/"+bearsGame+"/orders/"+order.id+"/refunds", jsonObject{"tickets": []string{"2"}, "as_credit": true})

	large := w.codeOf(w.buy(voucherShop, standingTickets(1, 1), buyerNamed(name)), "0")
	w.sell(bearsGame, jsonObject{"best": 1, "by": "voucher", "vouchers": []string{large}, "metadata": jsonObject{"crm_id": "4711"}})
	w.facts.Club.Vouchers = append(w.facts.Club.Vouchers, large)
}

// sellBasket sells two games with one payment. Staff add metadata, exchange one of the tickets, and refund the donation.
func (w *siteWriter) sellBasket(name string) {
	buyer := newVisitor()
	hold := textAt(w.post(buyer, "/api/v1/events/"+foxesGame+"/holds", bestSeats(2)), "id")
	other := textAt(w.post(buyer, "/api/v1/events/"+bearsGame+"/holds", bestSeats(1)), "id")
	w.post(buyer, "/api/v1/holds/"+hold+"/basket", jsonObject{"hold": other})
	w.post(buyer, "/api/v1/holds/"+hold+"/donation", jsonObject{"amount_minor": 500})
	order := w.pay(buyer, hold, buyerNamed(name), visitor.CardAccepted)
	w.asClub("/events/"+foxesGame+"/orders/"+order.id+"/metadata", jsonObject{"metadata": jsonObject{"crm_id": "815", "channel": "app"}})
	w.run("order exchange " + foxesGame + " " + order.id + " --ticket 2 --date " + bearsGame + " --best 1 --difference=-15.00")
	w.asClub("/events/"+foxesGame+"/orders/"+order.id+"/refunds", jsonObject{"only_donation": true})
}

// beginBankTransfer reserves a seat against a bank transfer, and returns the transfer's reference.
func (w *siteWriter) beginBankTransfer(event, name string) (reference string) {
	buyer := newVisitor()
	hold := textAt(w.post(buyer, "/api/v1/events/"+event+"/holds", bestSeats(1)), "id")
	details := buyerNamed(name)
	details["method"] = "transfer"
	w.post(buyer, "/api/v1/holds/"+hold+"/checkout", details)
	link := w.awaitEmail(textAt(details, "email"), `(/e/[\w-]+/checkout\?[^"<\s]+)`)
	reference = find(w.t, `r=(RF\d+)`, link)
	w.submitLink(link, url.Values{"action": {"confirm"}, "r": {reference}})
	return reference
}

// payByStatement imports a bank statement. It pays a reservation in two parts, which are too much together. Of its other
// entries, staff book one on an invoice, dismiss one, and leave one open.
func (w *siteWriter) payByStatement(name string) {
	reference := w.beginBankTransfer(bearsGame, name)
	invoice := w.sell(foxesGame, jsonObject{"best": 1, "by": "invoice",
		"billing": jsonObject{"name": name + " GmbH", "address": "Werftweg 3, Kiel"}})
	statement := "Date,Amount,Currency,Name,IBAN,Text\n"
	for _, entry := range []struct{ amount, text string }{
		{"10.00", reference}, {"25.00", reference}, {"20.00", "tickets"}, {"500.00", "sponsoring"}, {"7.00", "thanks"},
	} {
		statement += fmt.Sprintf("%s,%s,EUR,%s Payer,DE89370400440532013000,%s from %[3]s\n",
			time.Now().UTC().Format(time.DateOnly), entry.amount, name, entry.text)
	}
	imported := w.asClub("/bank/statements", jsonObject{"data": []byte(statement), "account": strings.ReplaceAll(correctIBAN, " ", "")})
	if textAt(imported, "booked") != "2" || textAt(imported, "open") != "3" {
		w.t.Fatalf("got the import %v, want 2 entries that are booked and 3 that are open", imported)
	}
	for _, entry := range itemsAt(imported, "items") {
		switch path := "/bank/entries/" + textAt(entry, "id"); textAt(entry, "text") {
		case "tickets from " + name:
			w.asClub(path+"/assign", jsonObject{"orders": []string{invoice}})
		case "sponsoring from " + name:
			w.asClub(path+"/dismiss", jsonObject{})
		}
	}
	w.run("order mark-paid " + foxesGame + " " + invoice)
	w.links = append(w.links, w.awaitEmail(textAt(buyerNamed(name), "email"), orderLink))
}

// subscribeInMyTickets signs a buyer in, who then consents to marketing. It returns their Authorization header.
func (w *siteWriter) subscribeInMyTickets(name string) (session string) {
	address := textAt(buyerNamed(name), "email")
	browser := newVisitor()
	asked := w.post(browser, "/api/v1/my-tickets/sign-in?organization="+club, jsonObject{"email": address, "remember": true})
	code := w.awaitEmail(address, `\b([0-9A-Z]{5}-[0-9A-Z]{5})\b`)
	signedIn := w.post(browser, "/api/v1/my-tickets/sign-in/code", jsonObject{"confirmation": textAt(asked, "confirmation"), "code": code})
	session = "Customer " + textAt(signedIn, "session")
	w.call(session, http.MethodPut, "/api/v1/my-tickets/preferences?organization="+club, jsonObject{"marketing": true})
	w.customers = append(w.customers, session)
	return session
}

// renew gives the season's holders their first rights. One is claimed and one declined, and the others stay open.
func (w *siteWriter) renew() {
	renewal := "/events/" + nextSeason + "/renewal"
	w.asClub(renewal, jsonObject{"from": thisSeason, "deadline": "2097-06-30 23:59", "wishes": "site"})
	open := itemsAt(w.get(w.keys[club], organizerPath+renewal+"/rights?state=open"), "items")
	if len(open) < 3 {
		w.t.Fatalf("got the open rights %v, want at least 3", open)
	}
	w.facts.Club.OpenRight = textAt(open[0], "ticket")
	w.asClub(renewal+"/declines", jsonObject{"tickets": []string{textAt(open[1], "ticket")}})
	hold := w.asClub(renewal+"/holds", jsonObject{"tickets": []string{textAt(open[2], "ticket")}})
	w.sell(nextSeason, jsonObject{"hold": textAt(hold, "hold"), "by": "card"})
}
