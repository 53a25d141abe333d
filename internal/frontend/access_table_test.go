package frontend_test

import (
	"cmp"
	"crypto/rand"
	"net/http"
	"net/url"
	"strings"

	"github.com/holdfast-db/holdfast/internal/testkit/webtest"
	"github.com/holdfast-db/holdfast/internal/web/checkout"
	"github.com/holdfast-db/holdfast/internal/web/checkouthttp"
	"github.com/holdfast-db/holdfast/internal/web/page"
	"github.com/holdfast-db/holdfast/internal/web/queuehttp"
	"github.com/holdfast-db/holdfast/internal/web/seatwish"
	"github.com/holdfast-db/holdfast/internal/web/server"
	"github.com/holdfast-db/holdfast/internal/web/shop"
)

// An access is one row of accessTable. It lists the response that each kind of visitor must get from a route when they
// try to reach another buyer's data. That buyer is called the owner.
type access struct {
	stranger expected // a visitor without any cookie or token
	other    expected // a visitor with their own identity and queue entry in the same event
	// token is the expected response for an API client that sends only its own queue token. If it is unset, the same
	// response is expected as for `other`.
	token    expected
	signedIn expected // a visitor without a queue entry who signed in on the owner's browser
	// newcomer, if set, replaces the expected response in `stranger` for events that require no sign-in.
	newcomer expected

	body any        // the API request body, or a function that builds it for an owner
	form url.Values // the form fields to post; nil if the route takes no form

	// shows optionally names the one secret (from seatOwner.secrets) that this route is allowed to reveal.
	shows string
}

func (x access) forStranger() expected { return x.stranger }

func (x access) forOther() expected { return x.other }

func (x access) forToken() expected { return cmp.Or(x.token, x.other) }

func (x access) forSignedIn() expected { return x.signedIn }

// The type `expected` describes the response that a test requires: its class, such as refused, and its HTTP status.
type expected struct {
	class  answerClass
	status int
}

type answerClass string

const (
	isPublic  answerClass = "public"        // the same answer for everybody
	isOwn     answerClass = "only own data" // visitors see and change only their own data
	isRefused answerClass = "refused"
)

func public(status int) expected { return expected{isPublic, status} }

func own(status int) expected { return expected{isOwn, status} }

func refused(status int) expected { return expected{isRefused, status} }

// The method reports whether got has the expected status, and was accepted or refused as expected. A refused form
// submission gets a redirect rather than an error status, so the method also checks the cookie that carries the error
// message to the next page.
func (e expected) is(got webtest.Response, isPageRoute bool) bool {
	no := got.Status >= http.StatusBadRequest
	for _, c := range (&http.Response{Header: got.Header}).Cookies() {
		if raw, err := webtest.Base64.DecodeString(c.Value); c.Name == server.CookieNotice && err == nil && len(raw) > 0 {
			no = no || page.NoticeKind(raw[0]) == page.NoticeRefusal || page.NoticeKind(raw[0]) == page.NoticeFailure
		}
	}
	return got.Status == e.status && no == (e.class == isRefused) && (!no || isPageRoute || got.Code() != "")
}

func everybody(e expected) access { return access{stranger: e, other: e, signedIn: e} }

// Routes that the test calls as the legitimate owners, to set up their holds and orders.
const (
	joinWaitlist    = "POST /api/v1/events/{event}/waitlist"
	holdSeats       = "POST /api/v1/events/{event}/holds"
	beginPayment    = "POST /api/v1/holds/{hold}/checkout"
	confirmPayment  = "POST /api/v1/holds/{hold}/confirm"
	listTickets     = "GET /api/v1/orders/{order}/tickets"
	enterBallot     = "PUT /api/v1/events/{event}/ballot/entry"
	takeBallotOffer = "POST /api/v1/events/{event}/ballot/offer"
	pageWithForm    = "/find"
)

var (
	twoSeats = webtest.BestSeats(2)
	details  = checkouthttp.CheckoutRequest{Email: "other@example.org", Name: "Otto Other"}
	noFields = url.Values{}
	twoBest  = url.Values{"count": {"2"}}
	payForm  = url.Values{"email": {details.Email}, "name": {details.Name}, "action": {"pay"}}
)

// paymentOf builds the body of a request between frontends about the payment of buyer o.
func paymentOf(a *accessTest, o *seatOwner) any {
	h := a.read(o).hold
	return map[string]any{
		"event":    a.s.Cluster.Event.ID,
		"hold":     h.ID.String(),
		"attempt":  h.Attempt,
		"amount":   h.Amount,
		"since_ms": a.s.Config.Now().UnixMilli(),
	}
}

var onlyWithOrderLink = access{stranger: refused(401), token: refused(401), other: refused(404), signedIn: refused(404)}

// accessTable lists the expected responses for every route that the server registers.
var accessTable = map[string]access{
	"GET /api/v1/openapi.json":   everybody(public(200)),
	"GET /api/v1/keys":           everybody(public(200)),
	"GET /api/v1/events":         everybody(public(200)),
	"GET /api/v1/events/{event}": everybody(public(200)),
	// The test normally checks that no response reveals the row of another buyer's seats. The seat map is exempt,
	// because it lists every row.
	"GET /api/v1/events/{event}/map": {
		stranger: public(200),
		other:    public(200),
		signedIn: public(200),
		shows:    rowOfSeats,
	},
	"GET /api/v1/events/{event}/seats":  everybody(public(200)),
	"GET /api/v1/events/{event}/stream": everybody(public(200)),
	"GET /api/v1/events/{event}/draw":   everybody(public(200)),

	"GET /api/v1/events/{event}/queue/challenge": {
		stranger: refused(401),
		newcomer: own(200),
		other:    own(200),
		signedIn: own(200),
	},
	"GET /api/v1/events/{event}/challenge": everybody(public(200)),
	"POST /api/v1/events/{event}/email-confirmation": {
		stranger: own(200),
		other:    own(200),
		signedIn: own(200),
		body: func(*accessTest, *seatOwner) any {
			return map[string]string{"email": strings.ToLower(rand.Text()) + "@example.org"} // a mailbox gets few
		},
	},
	"POST /api/v1/events/{event}/email-confirmation/code": everybody(refused(400)),
	"GET /api/v1/events/{event}/queue":                    everybody(own(200)),
	"POST /api/v1/events/{event}/queue": {
		stranger: refused(401),
		newcomer: own(200),
		other:    own(200),
		signedIn: own(200),
		body:     queuehttp.JoinQueueRequest{},
	},
	"GET /api/v1/events/{event}/queue/entry":     {stranger: refused(401), other: own(200), signedIn: refused(401)},
	"POST /api/v1/events/{event}/queue/activity": {stranger: refused(401), other: own(200), signedIn: refused(401)},
	"DELETE /api/v1/events/{event}/queue/entry":  {stranger: refused(401), other: own(204), signedIn: refused(401)},
	joinWaitlist: {
		stranger: refused(401),
		newcomer: refused(400), // without a queue entry, it needs an email address
		other:    own(200),
		signedIn: refused(401),
		body:     shop.JoinWaitlistRequest{Wish: seatwish.Wish{Count: 2}},
	},
	"DELETE /api/v1/events/{event}/waitlist": {stranger: refused(401), other: own(204), signedIn: refused(401)},

	// This event has no ballot. TestBallotEntriesArePrivate has one.
	"GET /api/v1/events/{event}/ballot":        everybody(refused(404)),
	"GET /api/v1/events/{event}/ballot/record": everybody(refused(404)),
	"GET /api/v1/events/{event}/ballot/entry":  everybody(refused(404)),
	enterBallot: everybody(refused(404)),
	"DELETE /api/v1/events/{event}/ballot/entry": everybody(refused(404)),
	takeBallotOffer:                      everybody(refused(404)),
	"GET /e/{event}/ballot":              everybody(refused(404)),
	"GET /e/{event}/ballot/receipt.json": everybody(refused(404)),
	"POST /e/{event}/ballot":             {stranger: refused(403), other: refused(404), signedIn: refused(404), form: twoBest},

	holdSeats: {
		stranger: refused(401),
		newcomer: refused(403),
		other:    refused(403),
		signedIn: refused(403),
		body:     twoSeats,
	},
	"GET /api/v1/holds/{hold}": {stranger: refused(401), other: refused(403), signedIn: refused(403)},
	"PATCH /api/v1/holds/{hold}": {
		stranger: refused(401),
		other:    refused(403),
		signedIn: refused(403),
		body:     twoSeats,
	},
	"DELETE /api/v1/holds/{hold}":      {stranger: refused(401), other: refused(403), signedIn: refused(403)},
	"POST /api/v1/holds/{hold}/extend": {stranger: refused(401), other: refused(403), signedIn: refused(403)},
	"POST /api/v1/holds/{hold}/price-types": {
		stranger: refused(401),
		other:    refused(403),
		signedIn: refused(403),
		body:     shop.PriceTypesRequest{Seats: []shop.SeatPriceTypeRequest{{PriceType: "adult"}}},
	},
	"GET /api/v1/holds/{hold}/basket":      {stranger: refused(401), other: refused(403), signedIn: refused(403)},
	"DELETE /api/v1/holds/{hold}/basket":   {stranger: refused(401), other: refused(403), signedIn: refused(403)},
	"GET /api/v1/holds/{hold}/other-dates": {stranger: refused(401), other: refused(403), signedIn: refused(403)},
	// The event has no other date. TestTheAPIOfABasket tries the hold of another buyer.
	"POST /api/v1/holds/{hold}/basket": {
		stranger: refused(401),
		other:    refused(400),
		signedIn: refused(400),
		body:     shop.BasketRequest{Event: "another"},
	},
	"POST /api/v1/holds/{hold}/donation": {
		stranger: refused(401),
		other:    refused(403),
		signedIn: refused(403),
		body:     shop.DonationRequest{AmountMinor: new(int64)},
	},
	beginPayment: {
		stranger: refused(401),
		other:    refused(403),
		signedIn: refused(403),
		body:     details,
	},
	"GET /api/v1/holds/{hold}/vouchers": {stranger: refused(401), other: refused(403), signedIn: refused(403)},
	"POST /api/v1/holds/{hold}/vouchers": {stranger: refused(401), other: refused(403), signedIn: refused(403),
		body: checkouthttp.VoucherRequest{Code: "3333-3333-3333-3333"}},
	"DELETE /api/v1/holds/{hold}/vouchers/{voucher}": {stranger: refused(401), other: refused(403), signedIn: refused(403)},
	confirmPayment: {stranger: refused(401), other: refused(403), signedIn: refused(403)},
	"GET /api/v1/orders/{order}": {
		stranger: refused(401),
		token:    refused(401),
		other:    refused(404),
		signedIn: refused(404),
	},
	"GET /api/v1/orders/{order}/purchase": {
		stranger: refused(401),
		token:    refused(401),
		other:    refused(404),
		signedIn: refused(404),
	},
	listTickets: {
		stranger: refused(401),
		token:    refused(401),
		other:    refused(404),
		signedIn: refused(404),
	},
	"GET /api/v1/orders/{order}/tickets.pdf": {
		stranger: refused(401),
		token:    refused(401),
		other:    refused(404),
		signedIn: refused(404),
	},
	"GET /api/v1/orders/{order}/receipts.pdf": {
		stranger: refused(401),
		token:    refused(401),
		other:    refused(404),
		signedIn: refused(404),
	},
	"POST /api/v1/orders/{order}/tickets/{number}/transfer":   onlyWithOrderLink,
	"DELETE /api/v1/orders/{order}/tickets/{number}/transfer": onlyWithOrderLink,
	"POST /api/v1/orders/{order}/tickets/{number}/return":     onlyWithOrderLink,
	"DELETE /api/v1/orders/{order}/tickets/{number}/return":   onlyWithOrderLink,

	"GET /api/v1/orders/{order}/tickets/{number}/games":                   onlyWithOrderLink,
	"POST /api/v1/orders/{order}/tickets/{number}/games/{game}/transfer":  onlyWithOrderLink,
	"POST /api/v1/orders/{order}/tickets/{number}/games/{game}/return":    onlyWithOrderLink,
	"POST /api/v1/orders/{order}/tickets/{number}/games/{game}/take-back": onlyWithOrderLink,
	"GET /o/{order}/tickets/{number}/games":                               {stranger: refused(401), other: refused(404), signedIn: refused(404)},
	"GET /o/{order}/tickets/{number}/games/{game}":                        {stranger: refused(401), other: refused(404), signedIn: refused(404)},
	"POST /o/{order}/tickets/{number}/games/{game}":                       {stranger: refused(401), other: refused(404), signedIn: refused(404), form: noFields},
	"POST " + checkout.ForwardingPath + checkout.ActionChangeGame:         everybody(refused(401)),

	"POST /api/v1/orders/{order}/credit":                    onlyWithOrderLink,
	"DELETE /api/v1/orders/{order}/credit":                  onlyWithOrderLink,
	"POST /api/v1/orders/{order}/verification":              onlyWithOrderLink,
	"POST /api/v1/orders/{order}/changes":                   onlyWithOrderLink,
	"DELETE /api/v1/orders/{order}/changes/{change}":        onlyWithOrderLink,
	"POST /api/v1/orders/{order}/changes/{change}/checkout": onlyWithOrderLink,
	"POST /api/v1/orders/{order}/changes/{change}/confirm":  onlyWithOrderLink,
	"POST /api/v1/orders/{order}/accept":                    everybody(refused(401)),
	"POST /api/v1/orders/{order}/pay": {
		stranger: refused(401),
		token:    refused(401),
		other:    refused(404),
		signedIn: refused(404),
	},
	"POST /api/v1/orders/{order}/confirm": {
		stranger: refused(401),
		token:    refused(401),
		other:    refused(404),
		signedIn: refused(404),
	},

	// Staff sign-in routes. They are disabled here because this frontend has no certificate; see package staff.
	"POST /api/v1/login/device":         everybody(refused(404)),
	"POST /api/v1/login/device/session": everybody(refused(404)),
	"POST /api/v1/logout":               everybody(refused(404)),
	"POST /api/v1/login/email":          everybody(refused(404)),
	"POST /api/v1/login/email/session":  everybody(refused(404)),
	// Only ordinary visitors are tested here. The tests in package office cover these routes with each staff role.
	"GET /dashboard/":  everybody(refused(401)),
	"POST /dashboard/": everybody(refused(405)),

	"GET /{$}":                       everybody(public(200)),
	"GET /organizers/{organization}": everybody(refused(404)), // it has no published event
	"GET /e/{event}":                 everybody(own(200)),

	// The next two routes return 404 because the test event has no date and no image.
	"GET /e/{event}/calendar.ics": everybody(refused(404)),
	"GET /e/{event}/image":        everybody(refused(404)),

	"GET /e/{event}/queue/shared": everybody(own(200)),
	"GET /e/{event}/queue":        everybody(own(200)),
	"POST /e/{event}/code":        {stranger: refused(403), other: own(303), signedIn: own(303), form: noFields},
	"POST /e/{event}/queue":       {stranger: refused(403), other: own(303), signedIn: own(303), form: noFields},
	"POST /e/{event}/queue/leave": {stranger: refused(403), other: own(303), signedIn: own(303), form: noFields},
	"GET /e/{event}/wish":         everybody(own(200)),
	"POST /e/{event}/wish":        {stranger: refused(403), other: own(303), signedIn: own(303), form: twoBest},
	"GET /e/{event}/total":        everybody(own(200)),
	"GET /e/{event}/dates":        everybody(own(200)),
	"GET /e/{event}/seats":        everybody(own(200)),
	"POST /e/{event}/hold": {
		stranger: refused(403),
		other:    refused(303),
		signedIn: refused(303),
		form:     twoBest,
	},
	"POST /e/{event}/release":              {stranger: refused(403), other: own(303), signedIn: own(303), form: noFields},
	"GET /e/{event}/time":                  everybody(own(200)),
	"POST /e/{event}/time":                 {stranger: refused(403), other: own(303), signedIn: refused(303), form: noFields},
	"GET /e/{event}/checkout":              everybody(own(200)),
	"POST /e/{event}/checkout":             {stranger: refused(403), other: own(303), signedIn: own(303), form: payForm},
	"GET /e/{event}/checkout/dates":        everybody(own(303)),
	"POST /e/{event}/checkout/dates":       {stranger: refused(403), other: own(303), signedIn: own(303), form: noFields},
	"GET /e/{event}/checkout/transfer.png": everybody(refused(404)),
	"POST /e/{event}/tab":                  {stranger: refused(403), other: refused(403), signedIn: refused(403), form: noFields},
	"GET /e/{event}/waitlist":              everybody(own(200)),
	"POST /e/{event}/waitlist": {
		stranger: refused(403),
		other:    own(303),
		signedIn: refused(303),
		form:     twoBest,
	},
	"GET /e/{event}/draw": everybody(own(200)),
	"GET /e/{event}/delay": {
		stranger: refused(303),
		newcomer: own(303),
		other:    own(303),
		signedIn: own(303),
	},
	"GET /o/{order}":                  {stranger: refused(401), other: refused(404), signedIn: refused(404)},
	"GET /o/{order}/tickets.pdf":      {stranger: refused(401), other: refused(404), signedIn: refused(404)},
	"GET /o/{order}/receipts.pdf":     {stranger: refused(401), other: refused(404), signedIn: refused(404)},
	"GET /o/{order}/pass":             {stranger: refused(401), other: refused(404), signedIn: refused(404)},
	"GET /o/offline.js":               everybody(public(200)),
	"GET /o/{order}/pay":              {stranger: refused(401), other: refused(404), signedIn: refused(404)},
	"GET /o/{order}/tickets/{number}": {stranger: refused(401), other: refused(404), signedIn: refused(404)},
	"POST /o/{order}/tickets/{number}": {
		stranger: refused(401),
		other:    refused(404),
		signedIn: refused(404),
		form:     url.Values{"action": {"return"}},
	},
	"GET /o/{order}/verify":           {stranger: refused(401), other: refused(404), signedIn: refused(404)},
	"POST /o/{order}/verify":          {stranger: refused(401), other: refused(404), signedIn: refused(404), form: noFields},
	"GET /o/{order}/change":           {stranger: refused(401), other: refused(404), signedIn: refused(404)},
	"GET /o/{order}/change/{change}":  {stranger: refused(401), other: refused(404), signedIn: refused(404)},
	"POST /o/{order}/change":          {stranger: refused(401), other: refused(404), signedIn: refused(404), form: noFields},
	"POST /o/{order}/change/{change}": {stranger: refused(401), other: refused(404), signedIn: refused(404), form: noFields},
	"GET /o/{order}/accept":           everybody(refused(401)),
	"POST /o/{order}/accept": {
		stranger: refused(401),
		other:    refused(401),
		signedIn: refused(401),
		form:     noFields,
	},
	"POST /o/{order}/email": {
		stranger: refused(401),
		other:    refused(404),
		signedIn: refused(404),
		form:     noFields,
	},
	"POST /o/{order}/credit": {stranger: refused(401), other: refused(404), signedIn: refused(404), form: noFields},
	"POST /o/{order}/return": {
		stranger: refused(401),
		other:    refused(404),
		signedIn: refused(404),
		form:     noFields,
	},
	"GET /e/{event}/balance":  everybody(own(303)),
	"POST /e/{event}/balance": {stranger: refused(403), other: refused(404), signedIn: refused(404), form: noFields}, // it sells tickets
	"GET /unsubscribe":        everybody(refused(404)),
	"POST /unsubscribe": {
		stranger: refused(403),
		other:    refused(404),
		signedIn: refused(404),
		form:     noFields,
	},
	"GET /e/{event}/subscribe": everybody(refused(404)),
	"POST /e/{event}/subscribe": {
		stranger: refused(403),
		other:    refused(404),
		signedIn: refused(404),
		form:     noFields,
	},
	"GET /e/{event}/unsubscribe": everybody(refused(404)), // no credential but its own link opens it
	"POST /e/{event}/unsubscribe": {
		stranger: refused(403),
		other:    refused(404),
		signedIn: refused(404),
		form:     noFields,
	},
	// Without a link or a session they lead to the sign-in. TestHoldersBuyOrDeclineTheirSeatsBeforeTheSale has links.
	"GET /e/{event}/renew":  everybody(own(303)),
	"POST /e/{event}/renew": {stranger: refused(403), other: own(303), signedIn: own(303), form: noFields},
	"GET /e/{event}/offer":  everybody(own(200)),
	"POST /e/{event}/offer": {
		stranger: refused(403),
		other:    refused(404),
		signedIn: refused(404),
		form:     noFields,
	},
	"POST /o/{order}/pay": {
		stranger: refused(401),
		other:    refused(404),
		signedIn: refused(404),
		form:     noFields,
	},
	"GET /static/logos/{organization}/{file}": everybody(refused(404)), // there is no logo
	"GET /find": everybody(public(200)),
	"POST /find": {
		stranger: refused(403),
		other:    public(200),
		signedIn: public(200),
		form:     url.Values{"email": {details.Email}},
	},
	"GET /find/link":      everybody(refused(303)),
	"POST /find/link":     {stranger: refused(403), other: refused(303), signedIn: refused(303), form: noFields},
	"POST /find/sign-out": {stranger: refused(403), other: own(303), signedIn: own(303), form: noFields},

	"POST /find/preferences":                                           {stranger: refused(403), other: refused(303), signedIn: refused(303), form: noFields},
	"POST /o/{order}/tickets/{number}/attendee":                        {stranger: refused(401), other: refused(404), signedIn: refused(404), form: noFields},
	"POST /api/v1/orders/{order}/tickets/{number}/attendee":            onlyWithOrderLink,
	"POST " + checkout.ForwardingPath + checkout.ActionPreferences:     everybody(refused(401)),
	"POST " + checkout.ForwardingPath + checkout.ActionCorrectAttendee: everybody(refused(401)),

	"PUT /api/v1/my-tickets/preferences":   everybody(refused(401)),
	"GET /api/v1/my-tickets":               everybody(refused(401)),
	"POST /api/v1/my-tickets/sign-in/code": everybody(refused(400)),
	"POST /api/v1/my-tickets/sign-in": {
		stranger: own(200),
		other:    own(200),
		signedIn: own(200),
		body: func(*accessTest, *seatOwner) any {
			return map[string]string{"email": strings.ToLower(rand.Text()) + "@example.org"}
		},
	},

	"GET /signin/oidc":          everybody(refused(404)), // no sign-in provider is configured
	"GET /signin/oidc/callback": everybody(refused(403)),
	"GET /signin/assertion":     everybody(refused(401)),
	"POST /signin/assertion":    {stranger: refused(401), other: refused(401), signedIn: refused(401), form: noFields},
	"GET /signin/link":          everybody(refused(303)),
	"POST /signin/code": {
		stranger: refused(403),
		other:    refused(303),
		signedIn: refused(303),
		form:     url.Values{"code": {"K7M3Q-XA2BD"}},
	},
	"POST /signin/link": {
		stranger: refused(403),
		other:    public(303),
		signedIn: public(303),
		form:     url.Values{"email": {"otto@example.org"}},
	},

	"POST /webhooks/bounces":               everybody(own(204)), // it ignores what has no signed token
	"POST /webhooks/stripe":                everybody(refused(400)),
	"POST /webhooks/stripe/{organization}": everybody(refused(404)), // it has no account
	"POST " + checkout.ForwardingPath + "{action}": {
		stranger: refused(401),
		other:    refused(401),
		signedIn: refused(401),
		body:     paymentOf,
	},
	"POST " + checkout.ForwardingPath + checkout.ActionVouchers: {
		stranger: refused(401),
		other:    refused(401),
		signedIn: refused(401),
		body:     paymentOf,
	},
	"POST " + checkout.ForwardingPath + checkout.ActionTickets: {
		stranger: refused(401),
		other:    refused(401),
		signedIn: refused(401),
		body:     paymentOf,
	},
	"POST " + checkout.ForwardingPath + checkout.ActionSubscribe: {
		stranger: refused(401),
		other:    refused(401),
		signedIn: refused(401),
		body:     paymentOf,
	},
	"POST " + checkout.ForwardingPath + checkout.ActionLeaveList: {
		stranger: refused(401),
		other:    refused(401),
		signedIn: refused(401),
		body:     paymentOf,
	},
	"POST " + checkout.ForwardingPath + checkout.ActionIsInvoice: {
		stranger: refused(401),
		other:    refused(401),
		signedIn: refused(401),
		body:     paymentOf,
	},
	"POST " + checkout.ForwardingPath + checkout.ActionUnsubscribe: {
		stranger: refused(401),
		other:    refused(401),
		signedIn: refused(401),
		body:     paymentOf,
	},
	"POST " + checkout.ForwardingPath + checkout.ActionChangeEmail: {
		stranger: refused(401),
		other:    refused(401),
		signedIn: refused(401),
		body:     paymentOf,
	},
	"GET /livez":  everybody(public(200)),
	"GET /readyz": everybody(public(200)),
}
