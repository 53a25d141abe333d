//go:build e2e

package main

import (
	"crypto/rand"
	"encoding/hex"
	"html"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"time"

	"github.com/holdfast-db/holdfast/cmd/internal/servedir"
	"github.com/holdfast-db/holdfast/internal/simulation/visitor"
)

// This file does the business of the site that TestFreezeSite keeps. Add each new feature to it, or to
// frozenclub_test.go, before a release.

const (
	theatre = "theatre-d-ete"
	cellar  = "cellar"

	orderLink = `(/o/\w+\?[^"<\s]+)`
)

var frozenOrganizations = []string{theatre, cellar, club}

// onlineOrder is an order with the Authorization header of its buyer, the id of its payment at the provider, and its link.
type onlineOrder struct{ id, buyer, payment, link string }

func (o onlineOrder) path() string { return "/api/v1/orders/" + o.id }

// openBusiness is what the second half goes on with.
type openBusiness struct {
	cash, invoice string // the ids of orders
	online        onlineOrder
}

func newVisitor() (authorization string) {
	secret := make([]byte, 32)
	rand.Read(secret)
	return "Visitor " + hex.EncodeToString(secret)
}

func buyerNamed(name string) jsonObject {
	return jsonObject{"name": name + " Müller", "email": strings.ToLower(name) + "@example.org"}
}

func bestSeats(count int) jsonObject { return jsonObject{"best": jsonObject{"count": count}} }

func standingTickets(section, count int) jsonObject {
	return jsonObject{"general": jsonObject{"section": section, "count": count}}
}

func (w *siteWriter) foundOrganizations() {
	w.owner.open(http.StatusOK, w.process.setup, "organization", "Théâtre d'Été", "email", "olga@example.org")
	for _, organization := range []string{cellar, club} {
		w.run("user set " + organization + " olga@example.org owner")
		w.run("organization set " + organization + " --payment-accounts acct_sandbox --events 50")
	}
	for _, organization := range frozenOrganizations {
		w.keys[organization] = "Bearer " + w.run("api-key create "+organization+" office owner")
	}
	for _, role := range []string{"box-office", "check-in", "support", "auditor", "viewer"} {
		w.run("user set " + theatre + " " + role + "@example.org " + role)
		w.readers = append(w.readers, "Bearer "+w.run("api-key create "+theatre+" "+role+" "+role))
	}
	w.run("profile set "+theatre+" --colour teal --footer", "Am Kai 1, Kiel")
	w.run("defaults set cellar --currency eur --tax-percent 19 --seller-name", "Cellar GmbH")
	w.run("translation set " + theatre + " de Stalls Parkett")
	w.run("venue save usher-hall --organization " + theatre + " --name Usher --time-zone Europe/London")
}

// publish creates the event or the show of a file in testdata/frozensite, and opens the sale of the given dates.
func (w *siteWriter) publish(name, file string, dates ...string) {
	w.t.Helper()
	key := w.keys[find(w.t, `organization: (\S+)`, file)]
	w.post(key, organizerPath+"/events", jsonObject{"file": file})
	w.run("event publish " + name)
	for _, date := range dates {
		w.post(key, organizerPath+"/events/"+date+"/open", jsonObject{})
	}
}

// eventFile returns a file of testdata/frozensite, whose times are counted from soon.
func (w *siteWriter) eventFile(name string, soon time.Time) string {
	offsets := map[string]time.Duration{"EARLIER": -time.Hour, "SOON_1": time.Second, "SOON_2": 2 * time.Second}
	return os.Expand(readFile(w.t, filepath.Join("testdata", "frozensite", name+".yaml")), func(variable string) string {
		return soon.Add(offsets[variable]).UTC().Format(time.RFC3339)
	})
}

func (w *siteWriter) doFirstHalf() (business openBusiness) {
	soon := time.Now().Add(20 * time.Second)
	w.publish("reading", w.eventFile("reading", soon), "reading-early", "reading-late")
	w.publish("gala", w.eventFile("gala", soon))
	entrants := []string{w.enterBallot("gala", "Ines"), w.enterBallot("gala", "Jon")}
	reading := w.buy("reading-early", bestSeats(2), buyerNamed("Ada"))
	w.scan("reading-early", w.codeOf(reading, "0"))
	w.scanLater("reading-early", w.codeOf(reading, "0"))
	w.sell("reading-late", jsonObject{"best": 3, "by": "card", "name": "Karl", "email": "karl@example.org"})

	w.publish("tour", w.eventFile("tour", soon), "tour-kiel", "tour-turku")
	w.publish("final", w.eventFile("final", soon))
	for _, name := range []string{"festival", "recital", "open-air", "matinee"} {
		w.publish(name, w.eventFile(name, soon), name)
	}
	w.publishClubNight(w.eventFile("club-night", soon))
	w.enterBallot("final", "Lea")
	w.scanLater("open-air", w.codeOf(w.buy("open-air", bestSeats(1), buyerNamed("Ben")), "0"))
	w.buy("festival", jsonObject{"general": jsonObject{"section": 0, "count": 3}, "add_ons": jsonObject{"Camping": 1}},
		buyerNamed("Mia"))
	w.buy("club-night", standingTickets(0, 2), buyerNamed("Nils"))
	w.sell("club-night", jsonObject{"general": 4, "by": "invoice", "email": "firm@example.org",
		"billing": jsonObject{"name": "Firm AG", "address": "Werftweg 3, Hamburg"}})
	business = w.sellTour()
	w.transferAndExchange("Otto", "Pia")
	w.fillWaitlist()
	w.erase(w.buy("tour-kiel", bestSeats(1), buyerNamed("Erased")))
	w.doClubsFirstHalf()

	w.buyBallotOffer(entrants)
	w.run("order refund reading-early " + reading.id + " --ticket 2")
	time.Sleep(time.Until(soon.Add(3 * time.Second)))
	w.awaitOutbox()
	w.run("event offload reading-early")
	return business
}

// publishClubNight keeps the mistyped IBAN if the release takes it.
func (w *siteWriter) publishClubNight(file string) {
	status, _ := w.send(w.keys[cellar], http.MethodPost, organizerPath+"/events", jsonObject{"file": file})
	if status == http.StatusOK {
		w.facts.MistypedIBAN = &siteEvent{Name: "club-night", Authorization: w.keys[cellar]}
	} else {
		file = strings.Replace(file, mistypedIBAN, correctIBAN, 1)
	}
	w.publish("club-night", file, "club-night")
}

func (w *siteWriter) sellTour() (business openBusiness) {
	w.facts.OnSale = siteEvent{Name: "tour-kiel", Authorization: w.keys[theatre]}
	ada := buyerNamed("Ada")
	ada["promo"] = "EARLY"
	ada["answers"] = jsonObject{"access": "A ramp", "news": "yes"}
	ada["campaign"] = "utm_source=newsletter&utm_campaign=spring"
	ada["billing"] = jsonObject{"name": "Analytical Engines Ltd", "address": "1 Hill Road, Portside", "tax_id": "GB123456789"}
	business.online = w.buy("tour-kiel", jsonObject{"best": jsonObject{"count": 3}, "add_ons": jsonObject{"Parking": 1}}, ada)
	w.confirmConsent("Ada")
	w.scanLater("tour-kiel", w.codeOf(business.online, "1")) // before it is reseated
	w.scanLater("tour-kiel", w.codeOf(business.online, "2"))
	w.run("order refund tour-kiel " + business.online.id + " --ticket 3")
	w.run("order add-note tour-kiel "+business.online.id, "Collects the tickets at the stage door")
	w.scan("tour-kiel", w.codeOf(business.online, "0"))

	business.cash = w.sell("tour-kiel", jsonObject{"best": 3, "price_types": []string{"adult", "adult", "child"},
		"add_ons": jsonObject{"Parking": 1}, "discount_percent": "12.5", "by": "cash"})
	w.run("order refund tour-kiel " + business.cash + " --ticket 3 --by cash")
	w.run("order tickets tour-kiel " + business.cash)
	w.sell("tour-kiel", jsonObject{"best": 2, "allocation": "press", "by": "complimentary"})
	business.invoice = w.sell("tour-turku", jsonObject{"best": 2, "by": "invoice", "reference": "R-114",
		"email": "school@example.org", "billing": jsonObject{"name": "Hill School", "address": "2 Hill Road, Portside"}})
	w.run("order mark-paid tour-turku " + business.invoice + " --amount 50.00")
	w.run("order cancel tour-turku " + w.sell("tour-turku", jsonObject{"best": 1, "by": "invoice"}))

	w.importOrders("1,K7Q2-99XB,grace@example.org,Stalls/E/4,32.00\n2,M4T8-21ZC,hugo@example.org,Stalls/E/5,32.00\n")
	w.run("code create tour-kiel --count 3 --allocation press")
	w.run("event block tour-kiel Stalls/E/10")
	w.run("turnstile add-codes tour-turku --file " + tempFile(w.t, "4000017\n4000024\n4000031\n4000048\n4000055\n4000062\n"))
	w.run("report deduct tour-kiel --name Royalties --percent 4.2")
	hold, token := w.sendPaymentLink("tour-kiel")
	w.checkOut("", hold, token, buyerNamed("Quinn"), visitor.CardAccepted)
	w.awaitSale("", "/api/v1/holds/"+hold+"/confirm"+token)
	w.links = append(w.links, w.awaitEmail("quinn@example.org", orderLink))
	return business
}

func (w *siteWriter) doSecondHalf(business openBusiness) {
	// An offload ends with a snapshot, so it comes first.
	w.run("event cancel open-air --text Storm. --yes --wait")
	w.awaitOutbox()
	w.run("event offload open-air")

	w.run("api-key revoke " + theatre + " viewer")
	w.run("user remove " + theatre + " viewer@example.org")
	w.enterBallot("final", "Rosa")
	w.buy("festival", standingTickets(1, 2), buyerNamed("Sven"))
	w.buy("club-night", standingTickets(0, 1), buyerNamed("Tove"))
	w.transferAndExchange("Uma", "Vera")
	w.erase(w.buy("tour-kiel", bestSeats(1), buyerNamed("Gone")))

	w.run("order mark-paid tour-turku " + business.invoice)
	w.run("order refund tour-kiel " + business.online.id + " --amount 5.00")
	w.run("order change tour-kiel " + business.online.id + " --ticket 2 --to Stalls/E/1")
	w.run("order exchange tour-kiel " + business.cash + " --ticket 2 --date tour-turku --best 1 --waive")
	w.importOrders(lastImport)
	w.scan("tour-kiel", "K7Q2-99XB")
	for _, code := range []string{"K7Q2-99XB", "M4T8-21ZC", "P9W3-57HD"} {
		w.scanLater("tour-kiel", code)
	}
	w.run("event email tour-turku --subject Tram --yes --wait --text", "The car park is closed.")
	w.run("event postpone festival --yes --wait --starts", "2096-07-13 14:00")
	w.doClubsSecondHalf()
}

// transferAndExchange lets a buyer give one ticket to a friend, and pay to exchange another for the second date.
func (w *siteWriter) transferAndExchange(buyer, friend string) {
	order := w.buy("tour-kiel", bestSeats(3), buyerNamed(buyer))
	w.scanLater("tour-kiel", w.codeOf(order, "0"))
	w.scanLater("tour-kiel", w.codeOf(order, "1"))
	accepted := w.post("", w.offerTicket(order, friend), jsonObject{"name": friend + " Friend"})
	w.keepLink(accepted)

	change := w.post(order.buyer, order.path()+"/changes", jsonObject{"tickets": []int{2}, "date": "tour-turku", "tier": "Seats"})
	changePath := order.path() + "/changes/" + textAt(change, "id")
	agreed := jsonObject{"difference_minor": valueAt(change, "difference_minor")}
	w.payAtSandbox(w.post(order.buyer, changePath+"/checkout", agreed), visitor.CardAccepted)
	w.keepLink(w.awaitSale(order.buyer, changePath+"/confirm"))
}

// offerTicket begins the transfer of an order's first ticket, and returns the path at which the friend accepts it.
func (w *siteWriter) offerTicket(order onlineOrder, friend string) (acceptPath string) {
	address := textAt(buyerNamed(friend), "email")
	w.post(order.buyer, order.path()+"/tickets/1/transfer", jsonObject{"email": address})
	return w.awaitOffer(address)
}

func (w *siteWriter) awaitOffer(address string) (acceptPath string) {
	return "/api/v1/orders/" + w.awaitEmail(address, `/o/(\w+/accept\?[^"<\s]+)`)
}

// fillWaitlist sells the recital out, resells a returned ticket, and leaves a visitor waiting for two.
func (w *siteWriter) fillWaitlist() {
	order := w.buy("recital", bestSeats(2), buyerNamed("Wim"))
	w.post(w.signIn("recital", "Xenia"), "/api/v1/events/recital/waitlist", jsonObject{"count": 2, "email": "xenia@example.org"})
	w.post(order.buyer, order.path()+"/tickets/2/return", jsonObject{})
	w.buy("recital", bestSeats(1), buyerNamed("Yara"))
}

func (w *siteWriter) signIn(event, name string) (authorization string) {
	address := textAt(buyerNamed(name), "email")
	path := "/api/v1/events/" + event + "/email-confirmation"
	browser := newVisitor()
	asked := w.post(browser, path, jsonObject{"email": address})
	code := w.awaitEmail(address, `\b([0-9A-Z]{5}-[0-9A-Z]+)`)
	account := w.post(browser, path+"/code", jsonObject{"confirmation": textAt(asked, "confirmation"), "code": code})
	return "Account " + textAt(account, "account")
}

func (w *siteWriter) enterBallot(event, name string) (authorization string) {
	authorization = w.signIn(event, name)
	w.call(authorization, http.MethodPut, "/api/v1/events/"+event+"/ballot/entry", jsonObject{"wish": jsonObject{"count": 2}})
	return authorization
}

// buyBallotOffer waits for the draw of the gala, and lets its one winner pay.
func (w *siteWriter) buyBallotOffer(entrants []string) {
	await(w.t, "the draw", patience, func() bool {
		for i, entrant := range entrants {
			if textAt(w.get(entrant, "/api/v1/events/gala/ballot/entry"), "state") == "offered" {
				hold := w.post(entrant, "/api/v1/events/gala/ballot/offer", jsonObject{})
				w.pay(entrant, textAt(hold, "id"), buyerNamed([]string{"Ines", "Jon"}[i]), visitor.CardAccepted)
				return true
			}
		}
		return sleep(time.Second)
	})
}

// leaveWorkUnfinished begins everything that takes time. The site must be killed at once afterwards.
func (w *siteWriter) leaveWorkUnfinished() {
	open := &w.facts.Unfinished
	open.Event = siteEvent{Name: "matinee", Authorization: w.keys[cellar]}
	settledLinks := w.links
	buyer := newVisitor()
	held := w.post(buyer, "/api/v1/events/matinee/holds", bestSeats(2))
	open.Holds = append(open.Holds, openHold{ID: textAt(held, "id"), Buyer: buyer})
	hold, token := w.sendPaymentLink("matinee")
	open.Holds = append(open.Holds, openHold{ID: hold, Token: token})
	open.Transfer = w.offerTicket(w.buy("matinee", bestSeats(1), buyerNamed("Zoe")), "Abel")
	open.TransferUntil = time.Now().Add(7 * 24 * time.Hour)

	refund := func(order onlineOrder) {
		w.post(w.keys[cellar], organizerPath+"/events/matinee/orders/"+order.id+"/refunds", jsonObject{"all": true})
		open.Refunds = append(open.Refunds, order.id)
		w.refundLinks = append(w.refundLinks, order.link)
	}
	unsent := w.buy("matinee", bestSeats(2), buyerNamed("Bo"))
	buyer = newVisitor()
	held = w.post(buyer, "/api/v1/events/matinee/holds", bestSeats(1))
	pending := w.pay(buyer, textAt(held, "id"), buyerNamed("Cem"), "pm_card_pendingRefund")
	open.PaidBy = newVisitor()
	open.PaidHold = textAt(w.post(open.PaidBy, "/api/v1/events/matinee/holds", bestSeats(3)), "id")
	atBank := w.checkOut(open.PaidBy, open.PaidHold, "", buyerNamed("Dana"), visitor.IDEAL)
	w.awaitOutbox()
	open.BankReference = w.beginBankTransfer("matinee", "Elke") // its reminder stays in the outbox

	// The provider has begun the first refund, never hears of the second, and cannot tell the site of the payment.
	provider := "Bearer " + strings.TrimSpace(readFile(w.t, filepath.Join(w.dir, servedir.SandboxKey)))
	refund(pending)
	await(w.t, "a refund at the provider", patience, func() bool {
		return textAt(w.get(provider, "/v1/refunds?payment_intent="+pending.payment), "data.0.status") == "pending"
	})
	w.call(provider, http.MethodPut, "/sandbox/faults", jsonObject{"faults": []jsonObject{
		{"do": "unavailable", "op": "refund"}, {"do": "unavailable", "op": "fetch"}, {"do": "unavailable", "op": "list"},
	}})
	refund(unsent)
	must(w.t, visitor.New(visitor.Config{}).Authenticate(w.t.Context(), w.url, atBank, "yes"))
	w.links = settledLinks // the answers to the new ones change as the work goes on
}

func (w *siteWriter) buy(event string, selection, buyer jsonObject) onlineOrder {
	w.t.Helper()
	authorization := newVisitor()
	hold := w.post(authorization, "/api/v1/events/"+event+"/holds", selection)
	return w.pay(authorization, textAt(hold, "id"), buyer, visitor.CardAccepted)
}

// pay buys the seats of a hold, and waits until the money is captured.
func (w *siteWriter) pay(authorization, hold string, buyer jsonObject, method string) onlineOrder {
	w.t.Helper()
	payment, _, _ := strings.Cut(w.checkOut(authorization, hold, "", buyer, method).ClientSecret, "_secret_")
	sold := w.awaitSale(authorization, "/api/v1/holds/"+hold+"/confirm")
	w.keepLink(sold)
	order := onlineOrder{id: textAt(sold, "order"), buyer: authorization, payment: payment, link: textAt(sold, "url")}
	await(w.t, "the capture", patience, func() bool {
		return textAt(w.get(order.buyer, order.path()), "state") == "paid" || sleep(100*time.Millisecond)
	})
	return order
}

func (w *siteWriter) keepLink(answer any) { w.links = append(w.links, textAt(answer, "url")) }

// sell sells at the box office, and returns the order's id.
func (w *siteWriter) sell(event string, request jsonObject) string {
	w.t.Helper()
	order := w.post(w.keyFor(event), organizerPath+"/events/"+event+"/orders", request)
	if address := textAt(request, "email"); address != "" { // the link in the answer is for staff, and expires
		w.links = append(w.links, w.awaitEmail(address, orderLink))
	}
	return textAt(order, "order")
}

func (w *siteWriter) keyFor(event string) string {
	if event == "club-night" || event == "matinee" {
		return w.keys[cellar]
	}
	if strings.HasPrefix(event, club) {
		return w.keys[club]
	}
	return w.keys[theatre]
}

// sendPaymentLink returns the link's hold, and its token as a query.
func (w *siteWriter) sendPaymentLink(event string) (hold, token string) {
	sent := w.post(w.keyFor(event), organizerPath+"/events/"+event+"/payment-links",
		jsonObject{"best": 2, "valid_for": "168h", "name": "Quinn Müller", "email": "quinn@example.org"})
	link, err := url.Parse(textAt(sent, "url"))
	must(w.t, err)
	return textAt(sent, "hold"), "?t=" + link.Query().Get("t")
}

func (w *siteWriter) codeOf(order onlineOrder, index string) string {
	return textAt(w.get(order.buyer, order.path()+"/tickets"), "tickets."+index+".code")
}

func (w *siteWriter) scan(event, code string) { w.run("checkin scan " + event + " " + code) }

// scanLater notes a code for recordScans.
func (w *siteWriter) scanLater(event, code string) {
	w.facts.Scans = append(w.facts.Scans, recordedScan{Event: siteEvent{Name: event, Authorization: w.keyFor(event)}, Code: code})
}

// The last file that each frozen site has imported.
const (
	importHeadings = "id,code,email,seat,price\n"
	lastImport     = "1,K7Q2-99XB,grace@example.org,Stalls/E/4,32.00\n2,P9W3-57HD,hugo@example.org,Stalls/E/5,32.00\n"
)

func (w *siteWriter) importOrders(lines string) {
	w.run("order import tour-kiel --file " + tempFile(w.t, importHeadings+lines))
}

func (w *siteWriter) erase(order onlineOrder) {
	w.awaitOutbox()
	w.run("order erase-buyer tour-kiel " + order.id)
}

func (w *siteWriter) awaitOutbox() {
	await(w.t, "an empty outbox", patience, func() bool {
		return strings.Contains(w.run("payments status -o json"), `"effects": []`) || sleep(time.Second)
	})
}

// awaitEmail returns the first group of pattern in the text of an email to an address.
func (w *siteWriter) awaitEmail(address, pattern string) (found string) {
	w.t.Helper()
	inEmail := regexp.MustCompile(`(?s)To ` + regexp.QuoteMeta(address) + ` .*?class="letter">.*?` + pattern)
	await(w.t, "an email to "+address, patience, func() bool {
		for email := range strings.SplitSeq(w.owner.open(http.StatusOK, w.url+"/dashboard/email"), "<article") {
			if match := inEmail.FindStringSubmatch(email); match != nil {
				found = html.UnescapeString(match[1])
				return true
			}
		}
		return sleep(200 * time.Millisecond)
	})
	return found
}
