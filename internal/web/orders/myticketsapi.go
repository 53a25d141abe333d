package orders

import (
	"cmp"
	"net/http"

	"github.com/holdfast-db/holdfast/client/email"
	"github.com/holdfast-db/holdfast/internal/protocol/apierror"
	"github.com/holdfast-db/holdfast/internal/web/server"
	"github.com/holdfast-db/holdfast/internal/web/signin"
)

// This file gives My tickets to a shop of the organizer's own. Its sessions are always for one organization.

// CustomerSignInRequest asks for an email with the code that opens My tickets.
type CustomerSignInRequest struct {
	Email    string `json:"email"`
	Remember bool   `json:"remember,omitempty"` // the session lasts for 180 days instead of 12 hours
}

// CustomerSessionResponse has the session of a customer.
type CustomerSessionResponse struct {
	Session   string `json:"session"` // send it as `Authorization: Customer …`
	ExpiresMs int64  `json:"expires_ms"`
}

// MyTicketsResponse is what a customer has from one organization.
type MyTicketsResponse struct {
	Email string `json:"email"`
	Name  string `json:"name,omitempty"` // of their latest order when they signed in
	// The coming dates with the next first, and then the past ones with the latest first.
	Dates       []MyDateResponse     `json:"dates"`
	Preferences *PreferencesResponse `json:"preferences,omitempty"` // missing while they cannot be read
	// The reservations that wait for their money, the most urgent first.
	BankTransfers []MyBankTransferResponse `json:"bank_transfers,omitempty"`
}

// MyDateResponse is an event for which a customer has bought, or was sent a ticket.
type MyDateResponse struct {
	Event string `json:"event"` // its id
	Name  string `json:"name"`
	Title string `json:"title"`
	// The title of its show, if the date has its own.
	ShowTitle string `json:"show_title,omitempty"`
	// It is a season. Its start is that of the next game, while one is to come.
	Season   bool  `json:"season,omitempty"`
	StartsMs int64 `json:"starts_ms,omitempty"`
	// The time of day is still to be announced, and the start is the beginning of the day.
	DayOnly bool `json:"day_only,omitempty"`
	Past    bool `json:"past"`
	// It is missing for a past date, and once the answer has 100. Ask for such a date by itself.
	Orders []MyOrderResponse `json:"orders,omitempty"`
	Skip   int               `json:"skip,omitempty"` // the date has more orders: ask for it with this value
}

// MyOrderResponse is an order of the customer, or one ticket that they hold in someone else's.
type MyOrderResponse struct {
	// The order's id, or that of a held ticket. With the token as `t`, it opens the rest of this API for an hour.
	ID       string          `json:"id"`
	Token    string          `json:"token"`
	URL      string          `json:"url"`
	Held     bool            `json:"held"`
	Tickets  TicketsResponse `json:"tickets"`
	Receipts []string        `json:"receipts,omitempty"` // the URL of each receipt and credit note
}

var errCustomerUnknown = apierror.New(http.StatusUnauthorized, "identity_required",
	`sign in for this organization first, and send "Authorization: Customer" with the session`).WithSubcode("customer_unknown")

// organizationOf returns the organization that an API request names. The default is the site's only one, or else none.
func (s *Service) organizationOf(r *server.Request) (string, error) {
	scope, err := s.scopeOf(r)
	if err != nil {
		return "", err
	}
	if b := s.brandOf(r, scope); scope.IsWholeSite && b != nil {
		scope.Organization = b.Organization
	}
	return scope.Organization, r.CheckShopKey(scope.Organization)
}

// withCustomer wraps a handler of the API that needs a session for the request's organization.
func (s *Service) withCustomer(next func(r *server.Request, c signin.Customer, organization string) error) server.Handler {
	return func(r *server.Request) error {
		organization, err := s.organizationOf(r)
		if err != nil {
			return err
		}
		c, ok := s.cfg.SignIn.CustomerOf(r, organization)
		if !ok {
			return errCustomerUnknown
		}
		return next(r, c, organization)
	}
}

func (s *Service) postCustomerSignIn(r *server.Request) error {
	var in CustomerSignInRequest
	if err := r.ReadJSON(&in); err != nil {
		return err
	}
	address, err := email.Parse(in.Email)
	if err != nil {
		return err
	}
	if !s.canEmailTickets() {
		return errNoSignInWithoutEmail
	}
	organization, err := s.organizationOf(r)
	if err != nil {
		return err
	}
	q := signin.CustomerRequest{Email: address, Scope: signin.Scope{Organization: organization}, Remember: in.Remember}
	sealed, err := s.cfg.SignIn.SendCustomerCode(r, &q, r.BrandOf(organization))
	if err != nil {
		return err
	}
	return r.JSON(http.StatusOK, signin.ConfirmationResponse{Confirmation: sealed, SentEarlier: q.SentEarlier})
}

func (s *Service) postCustomerCode(r *server.Request) error {
	var in signin.ConfirmationCodeRequest
	if err := r.ReadJSON(&in); err != nil {
		return err
	}
	c, err := s.cfg.SignIn.CheckCustomerCode(r, in.Confirmation, in.Code)
	if err != nil {
		return err
	}
	s.welcome(r, &c)
	return r.JSON(http.StatusOK, CustomerSessionResponse{Session: s.cfg.SignIn.SessionText(c), ExpiresMs: c.Until * 1000})
}

func (s *Service) getMyTickets(r *server.Request, c signin.Customer, organization string) error {
	choice, err := parseDateChoice(r)
	if err != nil {
		return err
	}
	dates, err := s.datesOf(r, c.Email, signin.Scope{Organization: organization})
	if err != nil {
		return err
	}
	if dates, err = s.openDates(r, c.Email, dates, choice); err != nil {
		return err
	}
	out := MyTicketsResponse{Email: c.Email.String(), Name: c.Name, Dates: []MyDateResponse{}}
	if isSubscribed, err := s.setMarketing(r, c, organization, nil); err == nil {
		out.Preferences = &PreferencesResponse{isSubscribed, marketingWording(r, organization, r.Language())}
	}
	for _, t := range s.openTransfersOf(r, c, organization) {
		out.BankTransfers = append(out.BankTransfers, s.transferResponse(&t))
	}
	for _, date := range dates {
		shown := MyDateResponse{Event: date.ID.String(), Name: date.Name, Title: cmp.Or(date.Title, date.Name),
			ShowTitle: date.ShowTitle, Season: date.IsSeason,
			StartsMs: date.StartsMs, DayOnly: date.DayOnly, Past: date.isPast, Skip: date.next}
		for _, link := range date.links {
			order, err := s.myOrderResponse(date.request, link)
			if err != nil {
				return err
			}
			shown.Orders = append(shown.Orders, order)
		}
		out.Dates = append(out.Dates, shown)
	}
	return r.JSON(http.StatusOK, out)
}

func (s *Service) myOrderResponse(r *server.Request, link ticketLink) (out MyOrderResponse, err error) {
	out = MyOrderResponse{ID: link.id(), Token: link.token, URL: s.cfg.PublicURL + link.path(""), Held: link.only != 0}
	for _, entry := range link.order.Entries {
		if entry.Receipt != "" && !out.Held {
			out.Receipts = append(out.Receipts, s.cfg.PublicURL+link.receiptPath(entry.Receipt))
		}
	}
	out.Tickets, err = s.ticketsResponse(r, link)
	return out, err
}
