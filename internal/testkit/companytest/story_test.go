package companytest

import (
	"bytes"
	"fmt"
	"image"
	"image/png"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-db/holdfast/client/email"
	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/payment/sandbox"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/simulation/company"
	"github.com/holdfast-db/holdfast/internal/simulation/visitor"
	"github.com/holdfast-db/holdfast/internal/testkit/webtest"
)

// This file is the story of the transcript: an afternoon at the company. Each chapter is a file in testdata, and begins
// where the last has ended. Where there are two of a thing, a step takes the second.

var chapters = []struct {
	name string
	play func(*transcript)
}{
	{"organization", (*transcript).manageOrganization},
	{"year", (*transcript).readTheYear},
	{"events", (*transcript).editEvents},
	{"buyers", (*transcript).buyOnline},
	{"box-office", (*transcript).workAtBoxOffice},
	{"payments", (*transcript).troubleWithPayments},
	{"announcements", (*transcript).announceChanges},
	{"waiting", (*transcript).waitForTickets},
	{"evening", (*transcript).closeTheDay},
	{"touts", (*transcript).keepToutsOut},
	{"vouchers", (*transcript).sellVouchers},
}

// cast has what later chapters need of earlier ones.
type cast struct {
	owner, cashier, support, auditor, door staff // of the theatre
	promoter, club                         staff // owners
	webhook                                string
}

func ref(event string) organizer.EventRef   { return organizer.EventRef{Event: event} }
func on(event string) organizer.EventAction { return organizer.EventAction{Event: event} }

// orderOf returns the first order of an event that has a fate.
func orderOf(e *company.Event, fate company.Fate) organizer.OrderAction {
	return organizer.OrderAction{Event: e.Name, Order: e.Order(fate).ID.String()}
}

func actionOn(o organizer.Order) organizer.OrderAction {
	return organizer.OrderAction{Event: o.EventName, Order: o.Code}
}

func refOf(o organizer.OrderAction) organizer.OrderRef {
	return organizer.OrderRef{Event: o.Event, Order: o.Order}
}

func minor(amount int64) *int64 { return &amount }

func (t *transcript) manageOrganization() {
	theatre := t.Organizations[0]
	t.owner = t.signIn(theatre, holdfast.RoleOwner)
	t.unwritten(func() {
		t.cashier = t.signIn(theatre, holdfast.RoleBoxOffice)
		t.support = t.signIn(theatre, holdfast.RoleSupport)
		t.auditor = t.signIn(theatre, holdfast.RoleAuditor)
		t.door = t.signIn(theatre, holdfast.RoleCheckIn)
		t.promoter = t.signIn(t.Organizations[1], holdfast.RoleOwner)
		t.club = t.signIn(t.Organizations[2], holdfast.RoleOwner)
	})
	none := organizer.None{}
	all := organizer.ListRequest{}

	call(t.promoter, organizer.GetProfile, none)
	call(t.promoter, organizer.UpdateProfile,
		organizer.ProfileUpdate{Colour: new("teal"), PrivacyURL: new("https://northern-nights.example/privacy")})
	call(t.promoter, organizer.SendTestEmail, none)
	call(t.promoter, organizer.GetDefaults, none)
	call(t.club, organizer.UpdateDefaults,
		organizer.DefaultsUpdate{TaxPercentAddOns: new("6.25"), FeePerSeat: new("0.40")})
	call(t.owner, organizer.UpdateTranslations, organizer.TranslationsUpdate{Language: "de",
		Items: []organizer.Translation{{Original: "Gallery", Text: "Rang"}, {Original: "Parking", Text: "Parkplatz"}}})
	call(t.owner, organizer.ListTranslations, organizer.TranslationsRequest{Language: "de", Event: t.Show[1].Name})
	call(t.promoter, organizer.ListTranslations, organizer.TranslationsRequest{Language: "de"})
	call(t.promoter, organizer.ListQuotas, all)

	call(t.owner, organizer.Invite,
		organizer.InvitationRequest{Email: "usher@example.org", Role: holdfast.RoleCheckIn, Days: 12})
	call(t.owner, organizer.RevokeInvitation, organizer.UserRef{Email: "trainee@harbour-theatre.example"})
	call(t.owner, organizer.ListInvitations, none)
	call(t.owner, organizer.CreateAPIKey, organizer.APIKeyRequest{Name: "kiosk", Role: holdfast.RoleBoxOffice})
	call(t.owner, organizer.RevokeAPIKey, organizer.APIKeyRef{Name: "website"})
	call(t.owner, organizer.ListAPIKeys, all)

	studio := organizer.VenueRef{Venue: "studio"}
	seated := organizer.SeatingPlanRef{VenueRef: studio, Plan: "Seated"}
	call(t.owner, organizer.SaveVenue, organizer.VenueDetails{VenueRef: studio, Name: "The Studio", City: "Kiel",
		Address: "Holtenauer Straße 103", TimeZone: "Europe/Berlin"})
	call(t.owner, organizer.SaveSeatingPlan, organizer.SeatingPlanFile{Type: "csv",
		SeatingPlanRef: organizer.SeatingPlanRef{VenueRef: studio, Plan: "Reading"},
		Data:           []byte("section,row,seat\nFloor,A,1\nFloor,A,2\nLoft,B,7\n")})
	call(t.owner, organizer.ExportSeatingPlan, seated)
	call(t.owner, organizer.DeleteSeatingPlan, seated)
	call(t.owner, organizer.ListVenues, none)
	call(t.owner, organizer.DeleteVenue, organizer.VenueRef{Venue: "barn"})
	call(t.owner, organizer.GetVenue, studio)
	refused(t.promoter, organizer.GetVenue, studio)

	hooks := call(t.owner, organizer.ListWebhooks, none).Items
	t.webhook = hooks[1].ID
	call(t.owner, organizer.UpdateWebhook, organizer.WebhookUpdate{Webhook: t.webhook,
		WebhookSettings: organizer.WebhookSettings{URL: t.receiver.URL + "/theatre", PersonalData: true}})
	call(t.owner, organizer.DeleteWebhook, organizer.WebhookRef{Webhook: hooks[0].ID})
	call(t.club, organizer.CreateWebhook,
		organizer.WebhookSettings{URL: t.receiver.URL + "/club", Topics: []string{"paid"}})

	// A second owner connects an account, and leaves.
	partner := t.Organizations[1].Staff(holdfast.RoleSupport).Email
	call(t.promoter, organizer.PutUser, organizer.UserRequest{Email: partner, Role: holdfast.RoleOwner})
	var second staff
	t.unwritten(func() { second = t.signIn(t.Organizations[1], holdfast.RoleSupport) })
	own := organizer.PaymentAccountRef{Account: call(second, organizer.ConnectPaymentAccount, ownAccount).Account}
	call(second, organizer.RunPaymentSelftest, organizer.SelftestRequest{ReadOnly: true})
	t.newGuest(second.name, partner, "en").api("POST /logout", `{"session": %q}`, second.client.Token)
	call(t.promoter, organizer.RemoveUser, organizer.UserRef{Email: partner})
	call(t.promoter, organizer.ListUsers, all)
	call(t.promoter, organizer.ListPaymentAccounts, none)
	call(t.promoter, organizer.ConfirmPaymentAccount, own)
	call(t.promoter, organizer.DisconnectPaymentAccount, own)
	call(t.promoter, organizer.ListAudit, organizer.ListRequest{Limit: 6})
}

func (t *transcript) readTheYear() {
	everything := ref(t.Everything.Name)
	show := ref("storm-warning")
	call(t.owner, organizer.ListEvents, organizer.EventsRequest{})
	call(t.owner, organizer.GetEvent, everything)
	call(t.owner, organizer.GetOverview, everything)
	call(t.owner, organizer.ListDates, show)
	call(t.owner, organizer.ListAttention, organizer.None{})
	call(t.owner, organizer.GetProgress, ref(t.Cancelled.Name))
	call(t.owner, organizer.GetAttendance, ref(t.Finished.Name))

	for _, fate := range []company.Fate{company.WithAddOns, company.Transferred} {
		order := refOf(orderOf(t.Everything, fate))
		call(t.support, organizer.GetOrder, order)
		call(t.support, organizer.GetOrderHistory, order)
	}
	withAddOns := refOf(orderOf(t.Everything, company.WithAddOns))
	call(t.auditor, organizer.GetReceipts, withAddOns)
	call(t.auditor, organizer.PrintReceipts,
		organizer.ReceiptsPrintRequest{PrintRequest: organizer.PrintRequest{OrderRef: withAddOns}})
	call(t.club, organizer.GetReceipts, refOf(orderOf(t.SoldOut, company.Cash)))
	call(t.support, organizer.SearchOrders, organizer.OrderSearch{EventRef: everything, State: "email_failed"})
	call(t.support, organizer.FindOrders, organizer.FindRequest{Query: "cosima tistlewood", Show: show.Event})
	page := call(t.auditor, organizer.ListOrders, organizer.OrderListRequest{EventRef: ref(t.Show[1].Name), Limit: 1})
	call(t.auditor, organizer.ListOrders,
		organizer.OrderListRequest{EventRef: ref(t.Show[1].Name), Limit: 1, Cursor: page.NextCursor})
	call(t.auditor, organizer.ExportOrders,
		organizer.OrderExport{EventRef: ref(t.Offloaded.Name), State: "refunded", Format: "csv"})

	for _, report := range []string{"sales", "orders", "tickets", "guests"} {
		call(t.auditor, organizer.GetReport,
			organizer.ReportRequest{EventRef: everything, Report: report, Format: "csv"})
	}
	call(t.auditor, organizer.GetReport, organizer.ReportRequest{EventRef: show, Report: "sales", Format: "csv"})
	call(t.club, organizer.GetReport,
		organizer.ReportRequest{EventRef: ref(t.SoldOut.Name), Report: "sales", Format: "xlsx"})
	for _, event := range []string{t.Everything.Name, show.Event, t.Cancelled.Name, t.Offloaded.Name} {
		call(t.auditor, organizer.GetStatement, organizer.StatementRequest{EventRef: ref(event)})
	}
	season := organizer.SeasonReportRequest{EventRef: show, Compare: t.Offloaded.Name}
	call(t.auditor, organizer.GetSeasonReport, season)
	call(t.auditor, organizer.ExportSeasonReport, organizer.SeasonReportExport{SeasonReportRequest: season, Format: "csv"})
	call(t.club, organizer.SetDeduction, organizer.DeductionRequest{EventRef: ref(t.SoldOut.Name), Name: "Royalties", Percent: "4.2",
		PerTicket: "0.50"})
	call(t.club, organizer.ExportStatement, organizer.StatementExport{StatementRequest: organizer.StatementRequest{EventRef: ref(t.SoldOut.Name)},
		Format: "csv"})
	call(t.club, organizer.ListAllocations, ref(t.SoldOut.Name))
	call(t.club, organizer.ImportTickets, organizer.ImportRequest{EventRef: ref(t.SoldOut.Name), DryRun: true,
		Data: []byte("code,seat\nold-code,Roof/1/1")})
	call(t.club, organizer.GetCodePool, ref(t.SoldOut.Name))
	call(t.club, organizer.ExportMailingList, organizer.MailingListRequest{Format: "csv"})
	call(t.auditor, organizer.GetLedger, organizer.LedgerRequest{Period: "2027-02"})
	for _, owner := range []staff{t.owner, t.promoter} {
		call(owner, organizer.ExportLedger,
			organizer.LedgerExport{Report: "totals", LedgerRequest: organizer.LedgerRequest{Period: "2026"}, Format: "csv"})
	}
	call(t.auditor, organizer.GetDailySales, organizer.DailySalesRequest{From: "2027-03-19", Days: 2, ByShow: true})
	call(t.auditor, organizer.GetCashReport, organizer.CashReportRequest{Day: "2027-03-13"})
	call(t.support, organizer.GetReview, everything)
}

// thirdDate is a date of Company.Show with a file of its own, in which tiers, price types and add-ons have another
// order.
const (
	thirdDate     = "storm-warning-lisbon"
	thirdDateFile = `name: ` + thirdDate + `
show: storm-warning
title: Storm Warning
venue: {name: Teatro do Cais, city: Lisbon, time_zone: Europe/Lisbon}
doors: 2027-04-17 20:15
starts: 2027-04-17 21:00
currency: eur
transfers: {enabled: true}
exchanges: {enabled: true}
resale: {enabled: true}
price_types: [{name: Adult}, {name: Senior}, {name: Student}]
tiers: [{name: Stalls, price: 27, prices: {Senior: 22, Student: 16}}, {name: Gallery, price: 41, prices: {Student: 30}}]
sections: [{name: Gallery, tier: Gallery, rows: A x 6}, {name: Stalls, tier: Stalls, rows: A-B x 9}]
allocations: [{name: press}, {name: cast}]
add_ons: [{name: Parking, price: 4, stock: 9}, {name: Cloakroom, price: "1.20", stock: 30}, {name: Programme, price: 5, stock: 12}]
checkout: {mode: test, account: acct_sandbox, invoices: true, tax: {percent: 6, fees: 23, add_ons: 13, included: true}}
`
	// festivalFile has a currency without decimals.
	festivalFile = `name: lantern-days
title: Lantern Days
venue: {name: Riverside Park, city: Osaka, time_zone: Asia/Tokyo}
currency: jpy
days:
  - {name: Friday, starts: 2027-03-26 00:30, ends: 2027-03-26 23:00, capacity: 30}
  - {name: Saturday, starts: 2027-03-27 11:00, ends: 2027-03-28 01:00, capacity: 20}
tiers: [{name: Weekend, price: 9000, quantity: 15}, {name: Saturday, price: 5500, days: [Saturday], quantity: 12}]
add_ons: [{name: Locker, price: 700, stock: 8, days: [Saturday]}]
checkout: {mode: test, account: acct_sandbox, fees: {per_order: 330}, tax: {percent: 10}}
`
)

func (t *transcript) editEvents() {
	third := on(thirdDate)
	refused(t.owner, organizer.CreateEvent,
		organizer.EventFile{File: "name: typo\ncurrency: euro\ntiers: [{name: A, prize: 1}]"})
	call(t.owner, organizer.CreateEvent, organizer.EventFile{File: thirdDateFile})
	exported := call(t.owner, organizer.ExportEvent, ref(t.Show[1].Name))
	changed := organizer.EventFile{File: strings.Replace(exported.File, `"36.50"`, `"37.50"`, 1)}
	plan := call(t.owner, organizer.PlanEvent, changed)
	t.unwritten(func() {
		call(t.owner, organizer.UpdateEvent,
			organizer.EventUpdate{EventAction: on(t.Show[1].Name), EventFile: changed, Version: plan.Version})
	})
	call(t.owner, organizer.CheckEvent, ref(thirdDate))
	call(t.owner, organizer.PublishEvent, third)
	call(t.owner, organizer.OpenSale, third)
	call(t.cashier, organizer.BlockSeats,
		organizer.SeatsRequest{EventAction: third, Seats: []string{"Stalls/B/8", "Stalls/B/9"}})
	call(t.cashier, organizer.UnblockSeats, organizer.SeatsRequest{EventAction: third, Seats: []string{"Stalls/B/9"}})
	call(t.owner, organizer.AllocateSeats,
		organizer.AllocateRequest{EventAction: third, Seats: []string{"Stalls/B/1"}, To: "cast"})
	call(t.owner, organizer.ListSeatChanges, organizer.SeatChangesRequest{EventRef: ref(thirdDate), From: 1})
	call(t.owner, organizer.ListEventAudit, organizer.EventListRequest{EventRef: ref(thirdDate)})

	call(t.club, organizer.CreateEvent, organizer.EventFile{File: festivalFile})
	call(t.club, organizer.OpenSale, on("lantern-days"))

	var poster bytes.Buffer
	t.must(png.Encode(&poster, image.NewGray(image.Rect(0, 0, 4, 3))))
	call(t.owner, organizer.PutImage, organizer.ImageRequest{EventAction: on(t.Draft.Name), Data: poster.Bytes()})
	call(t.owner, organizer.GetImage, ref(t.Draft.Name))
	call(t.owner, organizer.DeleteEvent, ref(t.Draft.Name))
	call(t.owner, organizer.CopyShow, organizer.ShowCopy{EventRef: ref(t.Show[1].Name), Name: "storm-revival",
		Title: "Storm Warning Again", Starts: []string{"2027-10-24 18:00"}})
	call(t.owner, organizer.RepeatDate, organizer.Repetition{EventRef: ref("storm-revival"), Weeks: 1})
	call(t.owner, organizer.ImportDates, organizer.FixtureList{EventRef: ref("storm-revival"), Preview: true,
		Data: []byte("14 Nov 2027 18:00 Last night")})

	everything := ref(t.Everything.Name)
	call(t.owner, organizer.PutCodes,
		organizer.CodesRequest{EventRef: everything, Codes: []string{"CRITIC-01", "CRITIC-02"},
			Phase: "General sale", Allocation: "press", Uses: new(uint32(2))})
	call(t.owner, organizer.RevokeCodes, organizer.CodeRevocation{EventRef: everything, Codes: []string{"CRITIC-02"}})
	call(t.owner, organizer.ListCodes, organizer.EventListRequest{EventRef: everything, Limit: 2})
	call(t.owner, organizer.CountCodes, everything)
	call(t.owner, organizer.ExportCodes, everything)
	call(t.auditor, organizer.ExportEvent, everything)
}

// pay checks a hold out with these further fields, and pays with a card. It returns the path of the order.
func (g guest) pay(hold, fields, card string) string {
	g.Helper()
	begun := g.api("POST /holds/"+hold+"/checkout", `{"name": %q, "email": %q%s}`, g.name, g.email, fields)
	g.payAtBank(begun, card)
	return "/orders/" + field(g.api("POST /holds/"+hold+"/confirm", ""), "order")
}

func (g guest) payAtBank(checkout webtest.Response, card string) {
	g.Helper()
	g.atBank(field(checkout, "client_secret"), sandbox.ActConfirm, sandbox.ActArguments{Method: card})
}

func (g guest) buy(event, selection, card string) string {
	g.Helper()
	return g.pay(g.api("POST /events/"+event+"/holds", "%s", selection).Hold().ID, "", card)
}

// transfer gives a ticket to a friend, who accepts it.
func (g guest) transfer(order string, ticket int, friend guest) {
	g.Helper()
	g.api(fmt.Sprintf("POST %s/tickets/%d/transfer", order, ticket), `{"email": %q}`, friend.email)
	friend.api("POST "+order+"/accept"+g.emailed(friend.email, `/accept(\S+)`), `{"name": %q}`, friend.name)
}

// submit sends the form of a page, which must succeed.
func (g guest) submit(page, action string, fields url.Values) {
	g.Helper()
	g.unwritten(func() { fields.Set("csrf", g.browser.Do("GET", siteURL+page, nil).Find(webtest.CSRFField)) })
	g.step(g.name+" sends a form", func() {
		if a := g.browser.Send(webtest.NewFormRequest(g, siteURL+action, fields)); a.Status >= http.StatusBadRequest {
			g.Errorf("POST %s: got %d, want success", action, a.Status)
		}
	})
}

// staffView returns the order that has a path in the API for buyers.
func (t *transcript) staffView(path string) organizer.OrderAction {
	id := webtest.MustOrder(t.T, strings.TrimPrefix(path, "/orders/"))
	return organizer.OrderAction{Event: id.Event().String(), Order: id.String()}
}

func card(number uint64) string { return visitor.NumberedCard(visitor.CardAccepted, 100+number) }

func (t *transcript) buyOnline() {
	helsinki := "/events/" + t.Show[1].Name
	ada := t.newGuest("Ada Lindqvist", "ada@example.org", "en")
	ada.api("GET /keys", "")
	ada.api("GET /events", "")
	ada.api("GET "+helsinki, "")
	ada.api("GET /events/"+thirdDate+"/map", "")
	ada.api("GET /events/"+thirdDate+"/seats", "")

	hold := ada.api("POST "+helsinki+"/holds", `{"general": {"section": 0, "count": 1}}`).Hold()
	ada.api("DELETE /holds/"+hold.ID, "")
	hold = ada.api("POST "+helsinki+"/holds", `{"best": {"count": 2, "section": 2}}`).Hold()
	hold = ada.api("PATCH /holds/"+hold.ID,
		`{"best": {"count": 3, "section": 3}, "add_ons": {"Parking": 1, "Programme": 1}}`).Hold()
	ada.api("POST /holds/"+hold.ID+"/price-types",
		`{"seats": [{"index": %d, "price_type": "Student"}]}`, hold.Seats[1].Index)
	ada.api("POST /holds/"+hold.ID+"/extend", "")
	ada.api("GET /holds/"+hold.ID, "")
	first := ada.pay(hold.ID,
		`, "billing": {"name": "Lindqvist Oy", "address": "Ratakatu 2, Turku", "tax_id": "FI1234"}`, card(1))
	ada.api("GET "+first, "")
	ada.api("GET "+first+"/receipts.pdf", "")

	// The student's ticket and the programme go to a date that has other prices, taxes and numbers.
	const toLisbon = `{"tickets": [2, 5], "date": "` + thirdDate + `", "tier": "%s"}`
	change := ada.api("POST "+first+"/changes", toLisbon, "Stalls")
	ada.api("DELETE "+first+"/changes/"+field(change, "id"), "")
	change = ada.api("POST "+first+"/changes", toLisbon, "Gallery")
	path := first + "/changes/" + field(change, "id")
	ada.payAtBank(ada.api("POST "+path+"/checkout",
		`{"difference_minor": %s}`, field(change, "difference_minor")), card(2))
	second := "/orders/" + field(ada.api("POST "+path+"/confirm", ""), "order")
	ada.api("GET "+second+"/purchase", "")
	ada.api("GET "+second+"/tickets", "")
	ada.api("GET "+second+"/tickets.pdf", "")

	// A German member, with two codes and answers, gives one ticket away and returns another.
	bruno := t.newGuest("Bruno Käfer", "bruno@example.com", "de")
	hold = bruno.api("POST /events/"+t.Everything.Name+"/holds",
		`{"best": {"count": 3, "section": 1}, "code": %q}`, company.AccessCode).Hold()
	bruno.refused("POST /holds/"+hold.ID+"/checkout", `{"name": "Bruno", "email": %q}`, bruno.email)
	order := bruno.pay(hold.ID,
		fmt.Sprintf(`, "promo": "newsletter", "answers": {"terms": "yes", "guest.%d": "Oma"}`, hold.Seats[1].Index), card(3))
	bruno.api("POST "+order+"/tickets/2/transfer", `{"email": "typo@example.org"}`)
	bruno.api("DELETE "+order+"/tickets/2/transfer", "")
	carla := t.newGuest("Carla Reyes", "carla@example.org", "en")
	bruno.api("POST "+order+"/tickets/2/transfer", `{"email": %q}`, carla.email)
	accepted := carla.api("POST "+order+"/accept"+t.emailed(carla.email, `/accept(\S+)`),
		`{"name": %q, "answers": {"guest": "Carla"}}`, carla.name)
	_, link, _ := strings.Cut(field(accepted, "url"), "/o/")
	carla.api("GET /orders/"+webtest.Below(link, "/tickets"), "")
	carla.browser.Header.Set("Authorization", "Visitor "+strings.Repeat("c", 64))
	carla.api("POST /orders/"+webtest.Below(link, "/verification"), `{"email": %q}`, carla.email)
	carla.browser.Header.Del("Authorization")
	bruno.api("POST "+order+"/tickets/3/return", "")
	bruno.api("DELETE "+order+"/tickets/3/return", "")

	// Carla then holds two tickets of his order, and Ada has one beside her own orders.
	t.unwritten(func() {
		bruno.transfer(order, 1, ada)
		bruno.transfer(order, 3, carla)
	})
	carla.openMyTickets(company.Theatre)
	call(t.support, organizer.RecallTicket, organizer.RecallRequest{OrderAction: t.staffView(order), Ticket: 2})
	ada.submit("/find", "/find", url.Values{"email": {ada.email}})

	// Tax on top, in a currency without decimals.
	dai := t.newGuest("Dai Mori", "dai@example.net", "en")
	dai.buy("lantern-days", `{"general": {"section": 1, "count": 2}, "add_ons": {"Locker": 1}}`, card(4))
}

func (t *transcript) workAtBoxOffice() {
	helsinki := on(t.Show[1].Name)
	held := call(t.cashier, organizer.CreateHold,
		organizer.HoldRequest{EventAction: helsinki, Buyer: "phone", Selection: organizer.Selection{Best: 2, Tier: "Gallery"}})
	action := organizer.HoldAction{EventAction: helsinki, Hold: held.Hold, Buyer: "phone"}
	call(t.cashier, organizer.SetHoldPriceType,
		organizer.PriceTypeRequest{HoldAction: action, PriceType: "Student", Seats: []string{held.Seats[1].Label}})
	call(t.cashier, organizer.GetHold, organizer.HoldRef{EventRef: ref(helsinki.Event), Hold: held.Hold})
	call(t.cashier, organizer.ReleaseHold, organizer.ReleaseRequest{HoldAction: action})

	held = call(t.cashier, organizer.HoldAtBoxOffice, organizer.BoxOfficeHoldRequest{EventAction: on(t.Show[0].Name),
		Selection: organizer.Selection{Seats: []string{"Gallery/A/4", "Gallery/A/5"},
			AddOns: map[string]int{"Programme": 1, "Parking": 1}}, PriceTypes: []string{"Adult", "Student"}})
	sold := actionOn(call(t.cashier, organizer.Sell,
		organizer.SellRequest{EventAction: on(t.Show[0].Name), Hold: held.Hold,
			By: "cash", Name: "Emil Brandt", Email: "emil@example.org"}))
	call(t.cashier, organizer.CorrectPayment, organizer.PaymentCorrection{OrderAction: sold, Payment: "1", By: "card"})
	call(t.cashier, organizer.Reseat,
		organizer.ReseatRequest{OrderAction: sold, Tickets: []string{"2"}, To: []string{"Gallery/A/10"}, Block: true})
	upgrade := organizer.ChangeRequest{OrderAction: sold, Tickets: []string{"2", "4"}, Date: thirdDate,
		Selection: organizer.Selection{Seats: []string{"Gallery/A/6"}}, By: "cash"}
	upgrade.DifferenceMinor = minor(call(t.cashier, organizer.PreviewChange, upgrade).DifferenceMinor)
	lisbon := actionOn(call(t.cashier, organizer.ChangeOrder, upgrade))
	call(t.cashier, organizer.ChangeOrder, organizer.ChangeRequest{OrderAction: lisbon, By: "card", DifferenceMinor: minor(2_40),
		Selection: organizer.Selection{AddOns: map[string]int{"Cloakroom": 2}}})
	moved := actionOn(call(t.support, organizer.ChangeDate,
		organizer.DateChange{OrderAction: sold, Date: helsinki.Event, Tickets: []string{"1", "3"}}))
	refused(t.support, organizer.Refund, organizer.RefundRequest{OrderAction: sold, Tickets: []string{"1"}})
	call(t.support, organizer.PreviewRefund, organizer.RefundRequest{OrderAction: sold, All: true})
	call(t.cashier, organizer.GetTickets, refOf(moved))
	call(t.cashier, organizer.PrintTickets, organizer.TicketsPrintRequest{Paper: "stock",
		PrintRequest: organizer.PrintRequest{OrderRef: refOf(moved), Language: "de"}})
	call(t.support, organizer.GetOrderHistory, refOf(sold))

	// The purchase now spans three dates, and still has one buyer and one list of notes.
	call(t.cashier, organizer.AddNote, organizer.NoteRequest{OrderAction: sold, Text: "Collects at the stage door."})
	call(t.support, organizer.AddNote, organizer.NoteRequest{OrderAction: lisbon, Text: "Collects at the box office after all."})
	call(t.support, organizer.RemoveNote, organizer.NoteRef{OrderRef: refOf(moved), Note: "1"})
	call(t.support, organizer.UpdateMetadata, organizer.MetadataUpdate{OrderAction: lisbon, Metadata: holdfast.Metadata{"crm_id": "4711"}})
	call(t.owner, organizer.ExportBuyer, refOf(lisbon))

	invoice := actionOn(call(t.cashier, organizer.Sell, organizer.SellRequest{EventAction: helsinki, By: "invoice",
		Selection: organizer.Selection{Best: 2, Section: "Boxes"}, Reference: "PO 7731", Name: "Fatima Haddad",
		Email: "fatima@example.org", Billing: &organizer.Billing{Name: "Haddad & Sons", Address: "Mole 4, Kiel"}}))
	call(t.cashier, organizer.RecordPayment,
		organizer.InvoicePayment{OrderAction: invoice, By: "card", AmountMinor: minor(40_00)})
	refused(t.cashier, organizer.RecordPayment,
		organizer.InvoicePayment{OrderAction: invoice, ExpectedDueMinor: minor(60_00)})
	call(t.cashier, organizer.RecordPayment, organizer.InvoicePayment{OrderAction: invoice, Reference: "SEPA 0112"})
	call(t.cashier, organizer.CorrectPayment, organizer.PaymentCorrection{OrderAction: invoice, Payment: "2", By: "none"})
	call(t.cashier, organizer.RecordPayment, organizer.InvoicePayment{OrderAction: invoice, Reference: "SEPA 0113"})
	refund := organizer.RefundRequest{OrderAction: invoice, Tickets: []string{"2"}, AmountMinor: minor(44_00)}
	call(t.support, organizer.PreviewRefund, refund)
	call(t.support, organizer.Refund, refund)
	call(t.cashier, organizer.PayOutRefund, organizer.RefundPayout{OrderAction: orderOf(t.Cancelled, company.Cash),
		Refund: "1", By: "card", Reference: "Terminal 2"})
	t.bankStatement(invoice.Event + "/" + invoice.Order)
	call(t.support, organizer.ChangeBuyer, organizer.BuyerChange{OrderAction: invoice, Name: "Fatima Haddad-Berg"})
	call(t.support, organizer.ChangeBuyer, organizer.BuyerChange{OrderAction: invoice, Email: "berg@example.org"})
	call(t.support, organizer.AddNote, organizer.NoteRequest{OrderAction: invoice, Text: "Has asked us to erase her data."})
	call(t.owner, organizer.PreviewErasure, refOf(invoice))
	call(t.owner, organizer.EraseBuyer, refOf(invoice))
	call(t.support, organizer.ListNotes, refOf(invoice))
	call(t.support, organizer.EmailOrder, orderOf(t.Everything, company.InvoiceOpen))
	newAccount := organizer.EventUpdate{EventAction: on(t.Everything.Name), Confirm: true}
	t.unwritten(func() {
		exported := call(t.owner, organizer.ExportEvent, ref(t.Everything.Name))
		newAccount.File = strings.Replace(exported.File, "DE02 1203 0000 0000 2020 51", "AT61 1904 3002 3457 3201", 1)
		newAccount.Version = call(t.owner, organizer.PlanEvent, newAccount.EventFile).Version
	})
	call(t.owner, organizer.UpdateEvent, newAccount)
	call(t.cashier, organizer.CancelInvoice,
		organizer.InvoiceCancellation{OrderAction: orderOf(t.Everything, company.InvoiceOpen)})

	ofClub := organizer.RefundRequest{OrderAction: orderOf(t.SoldOut, company.Paid), Tickets: []string{"2"}}
	refused(t.support, organizer.PreviewRefund, ofClub)
	call(t.club, organizer.PreviewRefund, ofClub)
	t.serveCaller()
}

// serveCaller sells by phone: the caller pays through links, for tickets and then for an add-on.
func (t *transcript) serveCaller() {
	date := on(t.Show[0].Name)
	nora := t.newGuest("Nora Lind", "nora@example.org", "en")
	pay := func(link organizer.PaymentLink) {
		query := t.emailed(nora.email, `/checkout(\?t=[\w-]+)`)
		nora.payAtBank(nora.api("POST /holds/"+link.Hold+"/checkout"+query, `{"name": %q, "email": %q}`, nora.name, nora.email), card(20))
		nora.api("POST /holds/"+link.Hold+"/confirm"+query, "")
	}
	sale := organizer.PaymentLinkRequest{EventAction: date, Selection: organizer.Selection{Best: 1}, Name: nora.name, Email: nora.email}
	wrong := organizer.PaymentLinkAction{EventAction: date, Hold: call(t.cashier, organizer.SendPaymentLink, sale).Hold}
	call(t.cashier, organizer.ResendPaymentLink, wrong)
	call(t.cashier, organizer.CancelPaymentLink, wrong)
	sale.DiscountPercent = "10"
	pay(call(t.cashier, organizer.SendPaymentLink, sale))

	order := organizer.OrderAction{Event: date.Event, Order: call(t.cashier, organizer.ListPaymentLinks, ref(date.Event)).Links[0].Order}
	pay(call(t.cashier, organizer.SendChangeLink, organizer.ChangeLinkRequest{ChangeRequest: organizer.ChangeRequest{OrderAction: order,
		Selection: organizer.Selection{AddOns: map[string]int{"Parking": 1}}}}))
	fees := organizer.RefundRequest{OrderAction: order, OnlyFees: true}
	fees.ExpectedMinor = minor(call(t.support, organizer.PreviewRefund, fees).Amount.AmountMinor)
	call(t.support, organizer.Refund, fees)
	refused(t.support, organizer.Refund, fees)
}

func (t *transcript) troubleWithPayments() {
	const twoSeats = `{"best": {"count": 2, "section": 3}}`
	helsinki := t.Show[1].Name
	gus := t.newGuest("Gus Olsen", "gus@example.org", "en")
	order := gus.buy(helsinki, twoSeats, visitor.CardNotCapturable)
	gus.payAtBank(gus.api("POST "+order+"/pay", ""), card(5))
	gus.api("POST "+order+"/confirm", "")

	// Staff retry a refund that the bank has returned, and pay another one themselves.
	action := t.staffView(order)
	payment := call(t.support, organizer.Refund,
		organizer.RefundRequest{OrderAction: action, Tickets: []string{"2"}}).Payment
	for range 2 {
		t.atBank(payment, sandbox.ActFailRefunds, sandbox.ActArguments{})
		call(t.support, organizer.RetryEffects, organizer.EffectsRetry{EventAction: on(helsinki), All: true})
	}
	failed := call(t.support, organizer.GetOrder, refOf(orderOf(t.Everything, company.RefundFailed)))
	call(t.support, organizer.MarkRefunded, organizer.ManualRefundRequest{EventAction: on(t.Everything.Name),
		Effect: failed.Refunds[0].Effect, Reference: "SEPA 0114"})

	for _, act := range []sandbox.Act{sandbox.ActInquire, sandbox.ActDispute, sandbox.ActLoseDispute, sandbox.ActWinDispute} {
		t.atBank(payment, act, sandbox.ActArguments{})
	}
	call(t.support, organizer.GetOrderHistory, refOf(action))
	call(t.support, organizer.EmailOrder, action)

	// An upgrade is paid after its order was refunded.
	change := gus.api("POST "+order+"/changes", `{"tickets": [1], "tier": "Boxes"}`)
	path := order + "/changes/" + field(change, "id")
	begun := gus.api("POST "+path+"/checkout", `{"difference_minor": %s}`, field(change, "difference_minor"))
	call(t.support, organizer.Refund, organizer.RefundRequest{OrderAction: action, All: true, Reason: "organizer"})
	gus.payAtBank(begun, card(5))
	gus.api("POST "+path+"/confirm", "")

	deliveries := call(t.owner, organizer.ListDeliveries, organizer.WebhookRef{Webhook: t.webhook}).Items
	at := slices.IndexFunc(deliveries, func(d organizer.Delivery) bool { return d.Topic == "refund_failed" })
	call(t.owner, organizer.Redeliver, organizer.DeliveryRef{Webhook: t.webhook, Delivery: deliveries[at].ID})
}

// announceChanges changes the third date, which has few orders.
func (t *transcript) announceChanges() {
	third := on(thirdDate)
	t.unwritten(func() {
		for i, name := range []string{"Tom Tout", "Tim Tout"} {
			t.newGuest(name, fmt.Sprintf("t+%d@tout.example", i), "en").buy(thirdDate,
				`{"best": {"count": 2, "section": 1}}`, card(6))
		}
	})
	groups := call(t.support, organizer.GetReview, ref(thirdDate)).Items
	at := slices.IndexFunc(groups,
		func(g organizer.ReviewGroup) bool { return strings.HasSuffix(g.Label, "@tout.example") })
	group := organizer.GroupRef{EventRef: ref(thirdDate), Group: groups[at].Group}
	const appeal = "Write to help@harbour-theatre.example."
	call(t.support, organizer.GetGroup, group)
	call(t.owner, organizer.PreviewGroupCancellation, organizer.GroupCancellation{GroupRef: group, Appeal: appeal})
	call(t.owner, organizer.DecideGroup,
		organizer.GroupDecision{EventAction: third, Group: group.Group, Decision: "cancelled", Appeal: appeal, Confirm: true})
	call(t.owner, organizer.DecideGroup, organizer.GroupDecision{EventAction: third, Group: group.Group, Decision: "undecided"})

	message := organizer.HolderEmail{EventAction: third, Subject: "Take tram 15", Text: "The quay is closed.",
		Confirm: true}
	call(t.owner, organizer.PreviewHolderEmail, message)
	call(t.owner, organizer.EmailHolders, message)
	call(t.owner, organizer.ListHolderEmails, ref(thirdDate))

	earlier := organizer.EventFile{File: strings.Replace(thirdDateFile, "20:15", "19:45", 1)}
	plan := call(t.owner, organizer.PlanEvent, earlier)
	call(t.owner, organizer.UpdateEvent,
		organizer.EventUpdate{EventAction: third, EventFile: earlier, Version: plan.Version, Confirm: true})
	postponement := organizer.Postponement{EventAction: third, Starts: "2027-11-06 20:00", Text: "Our lead is ill.",
		Confirm: true}
	call(t.owner, organizer.PreviewPostponement, postponement)
	call(t.owner, organizer.PostponeEvent, postponement)
	venue := organizer.VenueChange{EventAction: third, Name: "Coliseu", City: new("Porto"), Address: "Rua Nova 137",
		Confirm: true}
	call(t.owner, organizer.PreviewVenueChange, venue)
	call(t.owner, organizer.ChangeVenue, venue)
	call(t.owner, organizer.PauseSale, third)
	cancellation := organizer.Cancellation{EventAction: third, Text: "The tour ends early.", Confirm: true}
	call(t.owner, organizer.PreviewCancellation, cancellation)
	call(t.owner, organizer.CancelEvent, cancellation)
	call(t.owner, organizer.GetProgress, ref(thirdDate))
}

const (
	promoterRules = `title: Aurora Quartet
venue: {name: Dock 4, city: Newcastle, time_zone: Europe/London}
currency: gbp
tiers: [{name: Standing, price: 19}, {name: Stalls, price: "33.30"}]
sections: [{name: Stalls, tier: Stalls, rows: A x 3}, {name: Standing, tier: Standing, capacity: 2}]
checkout: {mode: test, account: acct_sandbox}
`
	queueFile  = promoterRules + "name: aurora\nstarts: 2027-05-08 20:00\nqueue: {identity: link}\n"
	ballotFile = promoterRules + `name: %s
starts: 2027-05-09 17:00
phases:
  - {name: Fan ballot, opens: 2027-03-25 09:00, ballot: {closes: %s, draw_after: 1m, beacon: none, pay_within: 3d}}
  - {name: General sale, opens: 2027-04-20 10:00}
`
)

// confirmAddress signs a guest in with an emailed code.
func (g guest) confirmAddress(event string) {
	g.Helper()
	path := "POST /events/" + event + "/email-confirmation"
	confirmation := field(g.api(path, `{"email": %q}`, g.email), "confirmation")
	g.api(path+"/code", `{"confirmation": %q, "code": %q}`, confirmation, g.emailed(g.email, emailedCode))
}

// openMyTickets does what a shop of the organization's own does for a guest.
func (g guest) openMyTickets(organization string) {
	g.Helper()
	query := "?organization=" + organization
	confirmation := field(g.api("POST /my-tickets/sign-in"+query, `{"email": %q}`, g.email), "confirmation")
	signedIn := g.api("POST /my-tickets/sign-in/code", `{"confirmation": %q, "code": %q}`, confirmation, g.emailed(g.email, emailedCode))
	g.browser.Header.Set("Authorization", fmt.Sprint("Customer ", field(signedIn, "session")))
	defer g.browser.Header.Del("Authorization")
	g.api("PUT /my-tickets/preferences"+query, `{"marketing": false}`)
	g.api("GET /my-tickets"+query, "")
}

func (t *transcript) waitForTickets() {
	kim := t.newGuest("Kim Novak", "kim@example.org", "en")
	lea := t.newGuest("Lea Vogel", "lea@example.org", "de")
	closes := time.Now().Add(time.Minute)
	t.enterBallots(kim, lea, closes)
	t.playWaitingRoom()
	t.playWaitlist()
	t.drawBallots(kim, lea, closes)
}

func (t *transcript) playWaitingRoom() {
	const path = "/events/aurora"
	aurora := on("aurora")
	t.unwritten(func() { call(t.promoter, organizer.CreateEvent, organizer.EventFile{File: queueFile}) })
	call(t.promoter, organizer.OpenQueue, aurora)
	ines := t.newGuest("Ines Duarte", "ines@example.org", "en")
	ines.submit("/find", "/signin/link", url.Values{"email": {ines.email}, "to": {"/e/aurora/queue"}})
	t.step(ines.name+" opens the link",
		func() { ines.browser.Do("GET", t.emailed(ines.email, `(https://\S+signin\S+)`), nil) })
	ines.api("GET "+path+"/queue/challenge", "")
	ines.api("POST "+path+"/queue", "{}")
	call(t.promoter, organizer.SetQueueRate, organizer.QueueLimit{EventAction: aurora, Value: 7})
	call(t.promoter, organizer.SetQueueCeiling, organizer.QueueLimit{EventAction: aurora, Value: 90})
	call(t.promoter, organizer.SetQueueMessage, organizer.QueueMessage{EventAction: aurora, Text: "We start soon."})
	call(t.promoter, organizer.FreezeQueue, aurora)
	event, err := t.Operator.Locate(t.Context(), holdfast.EventRef{Name: aurora.Event})
	t.must(err)
	t.must(conn.Of(t.Operator).Send(t.Context(), event, &command.Draw{}))
	call(t.promoter, organizer.GetDrawRecord, ref(aurora.Event))
	ines.api("GET "+path+"/draw", "")
	t.unwritten(func() { call(t.promoter, organizer.OpenSale, aurora) })
	call(t.promoter, organizer.PauseQueue, aurora)
	ines.api("GET "+path+"/queue", "")
	call(t.promoter, organizer.ResumeQueue, aurora)
	t.Cluster.AdvanceQueue(event, 1)
	ines.api("GET "+path+"/queue/entry", "")
	ines.api("POST "+path+"/queue/activity", "")
	call(t.promoter, organizer.GetQueue, ref(aurora.Event))
	ines.api("DELETE "+path+"/queue/entry", "")
	call(t.promoter, organizer.CloseQueue, aurora)
}

func (t *transcript) playWaitlist() {
	path := "/events/" + t.SoldOut.Name
	jo := t.newGuest("Jo Walsh", "jo@example.org", "de")
	jo.refused("POST "+path+"/holds", `{"general": {"section": 0, "count": 2}}`)
	jo.api("GET "+path+"/challenge", "")
	jo.browser.Header.Set("Accept-Language", "en")
	jo.api("POST "+path+"/waitlist", `{"count": 2, "section": 0, "email": %q}`, jo.email)
	page := "/e/" + t.SoldOut.Name + "/waitlist"
	token := t.emailed(jo.email, `confirm=(\S+)`)
	jo.submit(page+"?confirm="+token, page, url.Values{"confirm": {token}})
	call(t.club, organizer.Refund,
		organizer.RefundRequest{OrderAction: orderOf(t.SoldOut, company.Paid), Tickets: []string{"2", "3"}})
	jo.api("DELETE "+path+"/waitlist", "")
}

// Each of the two ballots ends with one entry, so that no result depends on a draw.
const (
	wonBallot  = "aurora-encore"
	lostBallot = "aurora-matinee"
	ballotGap  = 20 * time.Second // between their closes
)

func (t *transcript) enterBallots(kim, lea guest, closes time.Time) {
	create := func(name string, closes time.Time) {
		file := fmt.Sprintf(ballotFile, name, closes.UTC().Format(time.RFC3339))
		call(t.promoter, organizer.CreateEvent, organizer.EventFile{File: file})
		call(t.promoter, organizer.PublishEvent, on(name))
	}
	t.unwritten(func() {
		create(wonBallot, closes)
		create(lostBallot, closes.Add(ballotGap))
		lea.confirmAddress(wonBallot)
	})
	kim.confirmAddress(wonBallot)
	const entry = "/events/" + wonBallot + "/ballot/entry"
	const threeSeats = `{"wish": {"count": 3, "sections": [0], "price_max_minor": 4000}}`
	kim.api("PUT "+entry, `{"wish": {"count": 2, "sections": [1]}}`)
	lea.api("PUT "+entry, threeSeats)
	call(t.promoter, organizer.GetBallotDemand, organizer.BallotRequest{EventRef: ref(wonBallot)})
	lea.api("DELETE "+entry, "")
	t.unwritten(func() {
		lea.api("PUT /events/"+lostBallot+"/ballot/entry", threeSeats)
		call(t.promoter, organizer.BlockSeats,
			organizer.SeatsRequest{EventAction: on(lostBallot), Seats: []string{"Stalls/A/2"}})
	})
}

func (t *transcript) drawBallots(kim, lea guest, closes time.Time) {
	const path = "/events/" + wonBallot + "/ballot"
	request := organizer.BallotRequest{EventRef: ref(wonBallot)}
	t.waitUntil(closes)
	kim.api("GET "+path, "")
	t.waitUntil(closes.Add(ballotGap))
	for _, drawn := range []time.Time{closes.Add(time.Minute), closes.Add(time.Minute + ballotGap)} {
		t.waitUntil(drawn.Add(-stepTime))
		t.awaitPoll("a ballot is drawn")
	}
	call(t.promoter, organizer.GetBallot, request)
	call(t.promoter, organizer.RemindWinners, request.EventRef)
	kim.api("GET "+path+"/entry", "")
	order := kim.pay(kim.api("POST "+path+"/offer", "").Hold().ID, `, "answers": {"terms": "yes"}`, card(7))
	call(t.promoter, organizer.ListWinners, organizer.WinnersRequest{BallotRequest: request})
	t.recordEmailProblem(lea.email, false)
	call(t.promoter, organizer.FindEntrant,
		organizer.EntrantSearch{BallotRequest: organizer.BallotRequest{EventRef: ref(lostBallot)}, Email: lea.email})
	call(t.promoter, organizer.GetBallotRecord, request)
	lea.api("GET /events/"+lostBallot+"/ballot/record", "")
	call(t.promoter, organizer.Refund, organizer.RefundRequest{OrderAction: t.staffView(order), Tickets: []string{"2"}})
}

// playFestival gives each ticket of an order another fate on the first day: unused, refunded in part, refunded in full
// after it has entered, and inside.
func (t *transcript) playFestival() {
	festival := on("lantern-days")
	var order organizer.OrderAction
	t.unwritten(func() {
		order = actionOn(call(t.club, organizer.Sell, organizer.SellRequest{EventAction: festival, By: "cash",
			Selection: organizer.Selection{General: 4, Section: "Weekend"}, Name: "Mei Sato", Email: "mei@example.net"}))
	})
	for _, ticket := range []string{order.Order + "-3", order.Order + "-4"} {
		call(t.club, organizer.ScanTicket, organizer.ScanRequest{EventAction: festival, Ticket: ticket, Door: "Bridge"})
	}
	call(t.club, organizer.Refund,
		organizer.RefundRequest{OrderAction: order, Tickets: []string{"2"}, AmountMinor: minor(7700)})
	used := organizer.RefundRequest{OrderAction: order, Tickets: []string{"3"}, Reason: "organizer"}
	refused(t.club, organizer.Refund, used)
	used.EvenIfUsed = true
	call(t.club, organizer.Refund, used)

	call(t.club, organizer.GetDoorList, ref(festival.Event))
	call(t.club, organizer.GetAttendance, ref(festival.Event))
	call(t.club, organizer.GetOverview, ref(festival.Event))
	for _, report := range []string{"sales", "orders", "tickets", "guests"} {
		call(t.club, organizer.GetReport,
			organizer.ReportRequest{EventRef: ref(festival.Event), Report: report, Format: "csv"})
	}
}

func (t *transcript) closeTheDay() {
	tonight := on(t.Tonight.Name)
	guests := call(t.door, organizer.FindGuests,
		organizer.GuestSearch{EventRef: ref(tonight.Event), Text: "thaddeus"}).Guests
	scan := organizer.ScanRequest{EventAction: tonight, Ticket: guests[len(guests)-1].Ticket, Door: "Side door"}
	first := call(t.door, organizer.ScanTicket, scan)
	scan.Door = "Stage door"
	call(t.door, organizer.ScanTicket, scan)
	call(t.door, organizer.UndoScan, organizer.ScanRef{EventRef: ref(tonight.Event), Scan: first.ID})
	scan.OfflineAt = time.Now().Add(-time.Minute).Truncate(time.Second).UTC()
	call(t.door, organizer.ScanTicket, scan)
	scan.OfflineAt = time.Time{}
	scan.Out = true
	call(t.door, organizer.ScanTicket, scan)
	call(t.door, organizer.ListScans, organizer.ScansRequest{EventRef: ref(tonight.Event), Limit: 5})
	call(t.door, organizer.GetAttendance, ref(tonight.Event))
	call(t.owner, organizer.CloseSale, tonight)
	t.playFestival()

	today := storyBegins.Format(time.DateOnly)
	call(t.cashier, organizer.GetCashReport, organizer.CashReportRequest{Day: today})
	for _, owner := range []staff{t.owner, t.club} {
		call(owner, organizer.GetDailySales, organizer.DailySalesRequest{From: today, Days: 2})
	}
	call(t.auditor, organizer.GetStatement, organizer.StatementRequest{EventRef: ref("storm-warning")})
	call(t.auditor, organizer.GetReport,
		organizer.ReportRequest{EventRef: ref(thirdDate), Report: "orders", Format: "csv"})
	call(t.auditor, organizer.ExportLedger, organizer.LedgerExport{Report: "receipts", Format: "csv",
		LedgerRequest: organizer.LedgerRequest{Period: "2027-03", Show: t.Everything.Name}})
	call(t.auditor, organizer.ExportLedger, organizer.LedgerExport{Report: "totals", Format: "table",
		LedgerRequest: organizer.LedgerRequest{Period: "2027-03", Show: "storm-warning"}})
	call(t.promoter, organizer.GetLedger, organizer.LedgerRequest{Period: "2027-03"})
	call(t.club, organizer.ListOrderChanges, organizer.OrderListRequest{EventRef: ref("lantern-days")})
	call(t.club, organizer.ListAllOrderChanges, organizer.FeedRequest{Since: storyBegins.Format(time.RFC3339)})

	queued := on(t.Queued.Name)
	started := call(t.owner, organizer.StartRehearsal,
		organizer.RehearsalRequest{EventAction: queued, RehearsalPlan: organizer.RehearsalPlan{Visitors: 40, Seed: 3}})
	rehearsal := organizer.RehearsalRef{EventRef: ref(queued.Event), Rehearsal: started.ID}
	call(t.auditor, organizer.GetRehearsal, rehearsal)
	call(t.owner, organizer.StopRehearsal, rehearsal)
	t.awaitPoll("the rehearsal ends")
	call(t.owner, organizer.ListRehearsals, ref(queued.Event))
	refused(t.owner, organizer.GetRehearsalReport, rehearsal)
}

const personalizedFile = `name: solstice
title: Solstice Sessions
starts: 2027-06-21 21:00
venue: {name: Dock 4, city: Newcastle, time_zone: Europe/London}
currency: gbp
personalized: true
transfers: {enabled: true}
tiers: [{name: Standing, price: 19}, {name: Stalls, price: "33.30", per_person: 2}]
sections: [{name: Stalls, tier: Stalls, rows: A x 5}, {name: Standing, tier: Standing, capacity: 1}]
checkout: {mode: test, account: acct_sandbox}
`

// keepToutsOut sells a small date with personalized tickets, manages its waitlist, and cancels it.
func (t *transcript) keepToutsOut() {
	const path = "/events/solstice"
	solstice := on("solstice")
	t.unwritten(func() {
		call(t.promoter, organizer.CreateEvent, organizer.EventFile{File: personalizedFile})
		call(t.promoter, organizer.OpenSale, solstice)
	})
	pia := t.newGuest("Pia Lund", "pia@example.org", "en")
	t.unwritten(func() { pia.confirmAddress(solstice.Event) }) // so that her order counts against her entry in the waitlist
	pia.refused("POST "+path+"/holds", `{"best": {"count": 3, "section": 0}}`)
	hold := pia.api("POST "+path+"/holds", `{"seats": [0, 1]}`).Hold().ID
	pia.refused("POST /holds/"+hold+"/checkout", `{"name": %q, "email": %q, "answers": {"terms": "yes", "ticket-holder.0": "Pia Lund"}}`, pia.name, pia.email)
	pia.refused("POST /holds/"+hold+"/checkout",
		`{"name": %q, "email": %q, "answers": {"terms": "yes", "ticket-holder.0": "Pia Lund", "ticket-holder.1": "\u3164."}}`, pia.name, pia.email)
	order := pia.pay(hold, `, "answers": {"terms": "yes", "ticket-holder.0": "Pia Lund", "ticket-holder.1": "Ole Lnud"}`, card(30))
	pia.refused("POST "+order+"/tickets/2/transfer", `{"email": "stranger@example.org"}`)
	bought := t.staffView(order)
	refused(t.promoter, organizer.ChangeBuyer, organizer.BuyerChange{OrderAction: bought, Ticket: 3, TicketName: "Ole Lund"})
	code := call(t.promoter, organizer.ChangeBuyer, organizer.BuyerChange{OrderAction: bought, Ticket: 2, TicketName: "Ole Lund"}).Code
	call(t.promoter, organizer.ScanTicket, organizer.ScanRequest{EventAction: solstice, Ticket: code + "-2", Door: "Quay"})
	call(t.promoter, organizer.GetDoorList, ref(solstice.Event))
	call(t.promoter, organizer.GetReport, organizer.ReportRequest{EventRef: ref(solstice.Event), Report: "guests", Format: "csv"})

	// Her mailbox has its two tickets for the stalls, whatever the browser.
	again := t.newGuest(pia.name, "pia+2@example.org", "en")
	hold = again.api("POST "+path+"/holds", `{"seats": [2]}`).Hold().ID
	again.refused("POST /holds/"+hold+"/checkout", `{"name": %q, "email": %q, "answers": {"terms": "yes", "ticket-holder.2": "Eva"}}`, again.name, again.email)
	again.api("DELETE /holds/"+hold, "")

	// One seat stays available in the stalls.
	call(t.promoter, organizer.BlockSeats, organizer.SeatsRequest{EventAction: solstice, Seats: []string{"Stalls/A/3", "Stalls/A/4"}})
	join := func(name, email, language, wish string) {
		g := t.newGuest(name, email, "en")
		g.api("POST "+path+"/waitlist", `{%s, "email": %q}`, wish, email)
		token := t.emailed(email, `confirm=(\S+)`)
		g.browser.Header.Set("Accept-Language", language)
		g.submit("/e/solstice/waitlist?confirm="+token, "/e/solstice/waitlist", url.Values{"confirm": {token}})
	}
	join("Quinn Hart", "quinn@example.org", "en", `"count": 2, "sections": [0], "price_max_minor": 2000`)
	t.unwritten(func() {
		join(again.name, again.email, "en", `"count": 2, "sections": [0], "allow_split": true`) // she still has one of the stalls
		join("Rex Tout", "rex@tout.example", "en", `"count": 2, "sections": [0], "allow_split": true`)
		join("Sam Tout", "sam@tout.example", "en", `"count": 2, "sections": [0], "allow_split": true`)
		join("Uma Kern", "uma@example.org", "de", `"count": 2, "sections": [0]`)
		join("Vic Moss", "vic@example.org", "en", `"count": 2, "sections": [0], "allow_split": true`)
	})
	t.recordEmailProblem("rex@tout.example", false)
	t.recordEmailProblem("sam@tout.example", true)
	waiting := call(t.promoter, organizer.ListWaitlist, organizer.WaitlistRequest{EventRef: ref(solstice.Event)}).Items
	call(t.promoter, organizer.RemoveFromWaitlist, organizer.WaitlistEntryRef{EventRef: ref(solstice.Event), Entry: waiting[2].Entry})
	group := call(t.promoter, organizer.FindBuyer, organizer.BuyerSearch{EventRef: ref(solstice.Event), Email: "Sam+x@tout.example"}).Group
	call(t.promoter, organizer.DecideGroup, organizer.GroupDecision{EventAction: solstice, Group: group, Decision: "banned"})

	// The returned seat is not beside the available one, so only the last entry takes them.
	pia.api("POST "+order+"/tickets/1/return", "")
	message := organizer.HolderEmail{EventAction: solstice, Subject: "A second night", Text: "We play on Tuesday too.", Waitlist: true,
		Confirm: true}
	call(t.promoter, organizer.PreviewHolderEmail, message)
	call(t.promoter, organizer.EmailHolders, message)
	cancellation := organizer.Cancellation{EventAction: solstice, Text: "The dock is flooded.", Confirm: true}
	call(t.promoter, organizer.PreviewCancellation, cancellation)
	t.unwritten(func() {
		call(t.promoter, organizer.RemoveFromWaitlist, organizer.WaitlistEntryRef{EventRef: ref(solstice.Event), Entry: waiting[1].Entry})
	})
	call(t.promoter, organizer.CancelEvent, cancellation)
}

// recordEmailProblem stands for a bounce of one of the promoter's emails, or a complaint about it.
func (t *transcript) recordEmailProblem(address string, isComplaint bool) {
	problem := &command.RecordEmailProblem{Organization: company.Promoter, Complaint: isComplaint,
		Address: t.Vault.EmailHash(company.Promoter, email.MustParse(address))}
	if err := conn.Of(t.worker).SubmitToDirectory(t.Context(), problem); err != nil {
		t.Fatal(err)
	}
}

// bankStatement books money for an order that owes nothing, and sends it back.
func (t *transcript) bankStatement(order string) {
	const table = "Date,Amount,Currency,Name,IBAN,Text\n" +
		"2027-03-23,12.00,EUR,Fatima Haddad,DE89370400440532013000,Tickets\n" +
		"2027-03-24,900.00,EUR,Stripe,AT611904300234573201,Payout\n"
	imported := call(t.cashier, organizer.ImportBankStatement, organizer.BankImportRequest{Data: []byte(table), Account: "DE02120300000000202051"})
	call(t.cashier, organizer.ListBankAccounts, organizer.None{})
	call(t.cashier, organizer.ListBankEntries, organizer.ListRequest{})
	call(t.cashier, organizer.AssignBankEntry,
		organizer.BankAssignment{BankEntryRef: organizer.BankEntryRef{Entry: imported.Items[0].ID}, Orders: []string{order}})
	call(t.cashier, organizer.DismissBankEntry, organizer.BankEntryRef{Entry: imported.Items[1].ID})
	create := func() organizer.RefundFileRef {
		return organizer.RefundFileRef{File: call(t.cashier, organizer.CreateRefundFile, organizer.RefundFileRequest{}).ID}
	}
	call(t.cashier, organizer.DiscardRefundFile, create())
	file := create()
	call(t.cashier, organizer.ListBankRefunds, organizer.None{})
	call(t.cashier, organizer.DownloadRefundFile, file)
	call(t.cashier, organizer.ConfirmRefundFile, file)
}
