// Package dashboard serves the organizer dashboard: an editor for events, the live figures of a sale, its controls,
// orders and reports.
//
// People sign in through package staff. Each request reads the person's current role, and Dashboard.routes lists the
// roles allowed on each route. The dashboard has no connection to the cluster: it reads and changes everything by the
// operations of packages organizer and pagedata, as that person. Pages are rendered on the server and work without
// JavaScript; small scripts add conveniences, and keep the overview page up to date (live.go).
package dashboard

import (
	"context"
	"errors"
	"log/slog"
	"net/http"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/view"
	"github.com/holdfast-db/holdfast/internal/document/brand"
	"github.com/holdfast-db/holdfast/internal/document/locale"
	"github.com/holdfast-db/holdfast/internal/document/mail"
	"github.com/holdfast-db/holdfast/internal/input/photo"
	"github.com/holdfast-db/holdfast/internal/office/staff"
	"github.com/holdfast-db/holdfast/internal/payment"
	"github.com/holdfast-db/holdfast/internal/process/cache"
	"github.com/holdfast-db/holdfast/internal/protocol/apierror"
	"github.com/holdfast-db/holdfast/internal/web/budget"
)

// Path is the prefix of all URL paths of the dashboard.
const Path = "/dashboard"

// Config holds what a Dashboard needs from its frontend. PublicURL, Locale, Mailbox and Setup may be zero.
type Config struct {
	// As returns a caller that acts as a person with these roles: see operation.Service.As.
	As func(roles []holdfast.User, organization string) organizer.Caller
	// ReadEventAhead is operation.Service.ReadEventAhead.
	ReadEventAhead func(ctx context.Context, name string)
	Staff          *staff.Service
	Brands         *brand.Cache   // the looks of organizations, as every visitor sees them
	Locale         *locale.Locale // of the shop
	PublicURL      string
	Secure         bool // true if browsers reach the site over HTTPS
	Log            *slog.Logger
	Budget         *budget.Budget // the one that the operations use; nil means no limits

	TestMode     bool          // marks every page: payments move no money
	AllowExample bool          // lets owners publish the example event, which is paid in the sandbox
	Mailbox      *mail.Mailbox // emails that were kept instead of sent
	Setup        *staff.Setup

	// SiteProblems returns what the operator must do to keep the site's data safe. Owners see it on every page. It may be nil.
	SiteProblems func() []string

	Rehearsals Rehearsals

	// Provider says how owners set up a payment account. It is zero on a site without payments.
	Provider payment.Requirements

	// Preview writes an event's page as buyers get it, with its image at the given URL.
	Preview func(w http.ResponseWriter, r *http.Request, e view.Event, image string) error

	// BeginEmail and FinishEmail are those of Staff, within the limits on the request's network.
	BeginEmail  func(*http.Request, *staff.EmailRequest) (staff.EmailResponse, error)
	FinishEmail func(*http.Request, *staff.CodeRequest) (staff.Session, error)

	Explain  func(error) *apierror.Error // maps an error to an HTTP status and message
	Draining func() bool                 // reports whether the frontend is stopping
}

// Dashboard handles all requests below Path. It is safe for concurrent use, and has no goroutines of its own.
type Dashboard struct {
	Config
	mux     *http.ServeMux
	figures cache.Cache[holdfast.EventID, figuresRead]
}

// roles lists the user roles allowed on a route. nil means that the route needs no sign-in.
type roles = organizer.Roles

var (
	owners        = organizer.Owners
	seatManagers  = organizer.SeatManagers
	orderEditors  = organizer.OrderEditors
	orderReaders  = organizer.OrderReaders
	guestReaders  = organizer.GuestReaders
	figureReaders = organizer.FigureReaders
	allStaff      = organizer.AllStaff
)

// route maps an http.ServeMux pattern, relative to Path, to a handler. A handler that returns an error must not have
// written a response.
type route struct {
	pattern string
	roles   roles
	handler func(*request) error
}

func (d *Dashboard) routes() []route {
	return []route{
		{"GET /static/{file}", nil, d.static},
		{"GET /static/shop/{file}", nil, d.shopStatic},
		{"POST /language", nil, d.chooseLanguage},
		{"POST /signin", nil, d.emailCode},
		{"POST /signin/code", nil, d.checkCode},
		{"GET /signin/{link}", nil, d.checkLink},
		{"POST /signout", nil, d.signOut}, // also for a person who has no role
		{"GET /{$}", allStaff, d.homePage},
		{"POST /translate", allStaff, d.translateTexts},
		{"GET /events", allStaff, d.eventsPage},
		{"GET /components", allStaff, d.componentsPage},

		{"GET /setup/{link}", nil, d.setupPage},
		{"POST /setup/{link}", nil, d.setUp},
		{"POST /example", owners, d.publishExample},
		{"GET /email", owners, d.emailPage},

		{"GET /organization", owners, ofOrganization(d.profilePage)},
		{"POST /organization", owners, ofOrganization(d.profilePage)},
		{"GET /organization/defaults", owners, ofOrganization(d.defaultsPage)},
		{"POST /organization/defaults", owners, ofOrganization(d.defaultsPage)},
		{"GET " + venuesPath, owners, ofOrganization(d.venuesPage)},
		{"POST " + venuesPath, owners, ofOrganization(d.venuesPage)},
		{"GET " + venuesPath + "/plan", owners, ofOrganization(d.savedPlanPage)},
		{"POST " + venuesPath + "/plan", owners, ofOrganization(d.savedPlanPage)},
		{"GET /organization/email", owners, ofOrganization(d.sampleEmail)},
		{"POST /organization/email", owners, ofOrganization(d.sendTestEmail)},
		{"GET /organization/translations", owners, ofOrganization(d.translationsPage)},
		{"POST /organization/translations", owners, ofOrganization(d.translationsPage)},
		{"GET /organization/payments", owners, ofOrganization(d.paymentsPage)},
		{"POST /organization/payments", owners, ofOrganization(d.paymentsPage)},
		{"GET /organization/people", owners, ofOrganization(d.peoplePage)},
		{"POST /organization/people", owners, ofOrganization(d.peoplePage)},
		{"GET /organization/webhooks", owners, ofOrganization(d.webhooksPage)},
		{"POST /organization/webhooks", owners, ofOrganization(d.webhooksPage)},
		{"GET /api-keys", owners, ofOrganization(d.keysPage)},
		{"POST /api-keys", owners, ofOrganization(d.keysPage)},
		{"GET /invitations/{link}", nil, d.invitationLinkPage},
		{"POST /invitations/{link}", nil, d.invitationLinkPage},
		// An invited person has a session before they have a role.
		{"GET /invitations", nil, d.invitationsPage},
		{"POST /invitations", nil, d.invitationsPage},

		{"GET " + vouchersPath, figureReaders, d.vouchersPage},
		{"POST " + vouchersPath, orderReaders, d.vouchersPage},
		{"POST /events/{event}/orders/{order}/voucher", orderEditors, orderForm(changeVoucher)},

		{"GET /ledger", organizer.GetLedger.Row.Roles, d.ledgerPage},
		{"GET /ledger/{file}", organizer.ExportLedger.Row.Roles, d.downloadLedger},

		{"GET " + bankPath, seatManagers, ofBank(bankPage)},
		{"POST " + bankPath, seatManagers, ofBank(decideBankEntry)},
		{"GET " + bankImportPath, seatManagers, ofBank(importStatementPage)},
		{"POST " + bankImportPath, seatManagers, ofBank(importStatementPage)},
		{"GET " + bankRefundsPath, seatManagers, ofBank(bankRefundsPage)},
		{"POST " + bankRefundsPath, seatManagers, ofBank(changeRefundFile)},
		{"GET " + bankRefundsPath + "/{file}", seatManagers, ofBank(downloadRefundFile)},

		{"GET /new", owners, d.newEvent},
		{"POST /new", owners, d.newEvent},
		{"GET /new/file", owners, d.newFromFile},
		{"POST /new/file", owners, d.newFromFile},
		{"GET /events/{event}/edit", owners, d.editStep},
		{"GET /events/{event}/edit/{step}", owners, d.editStep},
		{"POST /events/{event}/edit/{step}", owners, d.editStep},
		{"GET /events/{event}/edit/file", owners, d.editFile},
		{"POST /events/{event}/edit/file", owners, d.editFile},
		{"GET /events/{event}/edit/copy", owners, d.copyPage},
		{"POST /events/{event}/edit/copy", owners, d.copyPage},
		{"GET /events/{event}/edit/publish", owners, d.publishPage},
		{"POST /events/{event}/edit/publish", owners, d.publish},
		{"POST /events/{event}/edit/delete", owners, d.deleteDraft},
		{"GET /events/{event}/event.yaml", owners, d.downloadEventFile},
		{"GET /events/{event}/preview", figureReaders, d.preview},
		{"GET /events/{event}/image", figureReaders, d.image},

		{"GET /events/{event}", figureReaders, d.overviewPage},
		{"GET /events/{event}/stream", figureReaders, d.overviewStream},
		{"GET /events/{event}/holds", figureReaders, d.holdsPage},
		{"POST /events/{event}/holds", owners, d.changeHolds},
		{"GET /events/{event}/ballot", organizer.GetBallotDemand.Row.Roles, d.ballotPage},
		{"GET /events/{event}/ballot/entrants", organizer.Reviewers, d.entrantsPage},
		{"POST /events/{event}/ballot/entrants", organizer.Reviewers, d.entrantsPage},
		{"POST /events/{event}/ballot/remind", organizer.Reviewers, d.remindWinners},
		{"GET /events/{event}/renewal", orderReaders, d.renewalPage},
		{"POST /events/{event}/renewal", orderReaders, d.renewalPage},
		{"POST /events/{event}/renewal/start", owners, d.startRenewal},
		{"POST /events/{event}/renewal/deadline", owners, d.changeRenewalDeadline},
		{"POST /events/{event}/renewal/answer", organizer.DeclineRights.Row.Roles, d.answerRights},
		{"POST /events/{event}/sell/renewal", seatManagers, d.sellRights},
		{"GET /events/{event}/waitlist", organizer.Reviewers, d.waitlistPage},
		{"POST /events/{event}/waitlist", organizer.Reviewers, d.removeFromWaitlist},
		{"GET /events/{event}/review", organizer.Reviewers, d.reviewPage},
		{"POST /events/{event}/review", organizer.Reviewers, d.findBuyer},
		{"GET /events/{event}/review/{group}", organizer.Reviewers, d.groupPage},
		{"POST /events/{event}/review/{group}", owners, d.groupPage},
		{"GET /shared/{link}", nil, d.sharedPage},
		{"GET /shared/{link}/stream", nil, d.sharedStream},

		{"GET /events/{event}/sell", seatManagers, d.sellPage},
		{"GET /events/{event}/sell/seating-plan.json", seatManagers, d.seatingPlanDocument},
		{"POST /events/{event}/sell", seatManagers, d.changeBasket},
		{"POST /events/{event}/sell/complete", seatManagers, d.completeSale},
		{"GET /events/{event}/sell/payment-links", seatManagers, d.paymentLinksPage},
		{"POST /events/{event}/sell/payment-links/resend", seatManagers,
			linkForm(organizer.ResendPaymentLink, "The payment link is on its way again.")},
		{"POST /events/{event}/sell/payment-links/cancel", seatManagers,
			linkForm(organizer.CancelPaymentLink, "The payment link is cancelled, and its seats are released.")},
		{"GET /events/{event}/sell/bank-transfers", seatManagers, d.bankTransfersPage},
		{"POST /events/{event}/sell/bank-transfers", seatManagers, d.settleBankTransfer},
		{"GET /events/{event}/sell/cash-report", organizer.CashReportReaders, d.cashReportPage},
		{"GET /events/{event}/orders/{order}/tickets", seatManagers, d.showTickets},
		{"GET /events/{event}/orders/{order}/tickets.pdf", seatManagers, d.printTickets},
		{"POST /events/{event}/orders/{order}/invoice", seatManagers, orderForm(settleInvoice)},

		{"GET /events/{event}/controls", seatManagers, d.controlsPage},
		{"POST /events/{event}/open", owners, controlForm(openSale)},
		{"POST /events/{event}/pause", owners, controlForm(pauseSale)},
		{"POST /events/{event}/resume", owners, controlForm(resumeSale)},
		{"POST /events/{event}/queue/pause", owners, controlForm(pauseQueue)},
		{"POST /events/{event}/queue/resume", owners, controlForm(resumeQueue)},
		{"POST /events/{event}/queue/rate", owners, controlForm(setRate)},
		{"POST /events/{event}/queue/message", owners, controlForm(setMessage)},
		{"GET /events/{event}/block", seatManagers, d.blockPage},
		{"POST /events/{event}/block", seatManagers, d.blockSeats},
		{"POST /events/{event}/links", owners, controlForm(d.createLink)},
		{"POST /events/{event}/links/revoke", owners, controlForm(d.revokeLink)},

		{"GET /orders", orderReaders, d.ordersPage},
		{"POST /orders", orderReaders, d.ordersPage},
		{"GET /events/{event}/orders", orderReaders, d.ordersPage},
		// Searches use POST to keep buyers' names out of URLs.
		{"POST /events/{event}/orders", orderReaders, d.ordersPage},
		{"GET /events/{event}/orders/{order}", orderReaders, d.orderPage},
		{"POST /events/{event}/orders/{order}/buyer", orderEditors, orderForm(changeBuyer)},
		{"GET /events/{event}/orders/{order}/reseat", orderEditors, d.reseatPage},
		{"POST /events/{event}/orders/{order}/reseat", orderEditors, d.reseat},
		{"GET /events/{event}/orders/{order}/change", orderEditors, d.changeOrder},
		{"POST /events/{event}/orders/{order}/change", orderEditors, d.changeOrder},
		{"GET /events/{event}/orders/{order}/personal-data", owners, d.personalDataPage},
		{"POST /events/{event}/orders/{order}/erase", owners, d.erasePerson},
		{"POST /events/{event}/orders/{order}/notes", orderEditors, orderForm(addNote)},
		{"POST /events/{event}/orders/{order}/remove-note", orderEditors, orderForm(removeNote)},
		{"GET /events/{event}/orders/{order}/games", orderReaders, d.gamesPage},
		{"POST /events/{event}/orders/{order}/games", orderEditors, d.changeGame},
		{"POST /events/{event}/orders/{order}/recall", orderEditors, orderForm(recallTicket)},
		{"POST /events/{event}/orders/{order}/refund", orderEditors, orderForm(refundOrder)},
		{"POST /events/{event}/orders/{order}/refund/preview", orderEditors, d.previewRefund},
		{"POST /events/{event}/orders/{order}/pay-out", orderEditors, orderForm(payOutRefund)},
		{"POST /events/{event}/orders/{order}/retry-refund", refundManagers, orderForm(retryRefund)},
		{"POST /events/{event}/orders/{order}/correct-payment", seatManagers, orderForm(correctPayment)},
		{"GET /events/{event}/rehearsals", figureReaders, d.rehearsalsPage},
		{"POST /events/{event}/rehearsals", owners, d.startRehearsal},
		{"POST /events/{event}/rehearsals/stop", owners, d.stopRehearsal},
		{"GET /events/{event}/write", orderReaders, d.holderEmailPage},
		{"POST /events/{event}/write", owners, d.holderEmailPage},
		{"GET /events/{event}/date", orderReaders, d.datePage},
		{"POST /events/{event}/date/postpone", owners, d.postpone},
		{"POST /events/{event}/date/venue", owners, d.changeVenue},
		{"POST /events/{event}/date/cancel", owners, d.cancel},

		{"GET /events/{event}/dates", figureReaders, d.datesPage},
		{"GET /events/{event}/reports", allStaff, d.reportsPage},
		// The handler further restricts each report to the roles listed in reportReaders.
		{"GET /events/{event}/reports/{file}", allStaff, d.download},
		{"GET /events/{event}/reports/statement", figureReaders, d.statementPage},
		{"POST /events/{event}/reports/statement", owners, d.setDeduction},
		{"GET /events/{event}" + seasonReportPath, figureReaders, d.seasonReportPage},
		{"GET /events/{event}/guests", guestReaders, d.guestsPage},

		{"GET /events/{event}/import", owners, d.importPage},
		{"GET /events/{event}/orders/{order}/customer", orderReaders, d.customerPage},
		{"POST /events/{event}/orders/{order}/unsubscribe", organizer.WithdrawConsent.Row.Roles, d.withdrawConsent},
		{"GET /organization/mailing-list", owners, ofOrganization(d.mailingListPage)},

		{"GET /events/{event}/turnstiles", owners, d.turnstilesPage},
		{"GET /events/{event}/door", allStaff, d.doorPage},
		{"GET /events/{event}/scanner", organizer.DoorStaff, d.scannerPage},
		{"GET /scanner/{file}", nil, d.scannerFile},
	}
}

// Patterns returns the http.ServeMux patterns of all routes, relative to Path.
func Patterns() (all []string) {
	for _, r := range new(Dashboard).routes() {
		all = append(all, r.pattern)
	}
	return all
}

func New(c Config) *Dashboard {
	d := &Dashboard{
		Config: c,
		mux:    http.NewServeMux(),
	}
	for _, r := range d.routes() {
		d.mux.Handle(r.pattern, d.handler(r))
	}
	return d
}

func (d *Dashboard) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	http.StripPrefix(Path, d.mux).ServeHTTP(w, r)
}

// party returns whose budget the request uses.
func (req *request) party() budget.Party {
	return budget.Party{Organization: req.User.Organization}
}

// compute runs f in a turn of the budget. f must call no operation that needs a turn too.
func (req *request) compute(kind budget.Kind, inputBytes int64, f func() error) error {
	return req.d.Budget.Do(req.Context(), req.party(), kind, inputBytes, f)
}

// The largest seating plan that is drawn without a turn of the budget.
const (
	quickSeatsMax = 50_000
	quickPartsMax = 10_000
)

// draw runs a function that draws a seating plan. An unusually large one needs a turn, as for compute.
func (req *request) draw(spec *eventspec.Spec, f func()) error {
	const bytesPerSeat = 100
	seats := spec.Units()
	if seats <= quickSeatsMax && spec.Parts() <= quickPartsMax {
		f()
		return nil
	}
	return req.compute(budget.SeatingPlan, int64(seats)*bytesPerSeat, func() error {
		f()
		return nil
	})
}

// fit is photo.Fit within the budget.
func (req *request) fit(data []byte) (fitted []byte, err error) {
	err = req.compute(budget.Image, photo.FitBytes(data), func() (err error) {
		fitted, err = photo.Fit(data)
		return err
	})
	return fitted, err
}

// messageOf returns what a form says about an error of compute.
func messageOf(err error) string {
	if refusal, ok := errors.AsType[*apierror.Error](err); ok {
		return refusal.Message
	}
	return err.Error()
}
