package orders

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/view"
	"github.com/holdfast-db/holdfast/internal/document/brand"
	"github.com/holdfast-db/holdfast/internal/document/locale"
	"github.com/holdfast-db/holdfast/internal/document/orderjson"
	"github.com/holdfast-db/holdfast/internal/document/ordersummary"
	"github.com/holdfast-db/holdfast/internal/document/ticket"
	"github.com/holdfast-db/holdfast/internal/document/wallet"
	"github.com/holdfast-db/holdfast/internal/protocol/apierror"
	"github.com/holdfast-db/holdfast/internal/protocol/ticketcode"
	"github.com/holdfast-db/holdfast/internal/store/person"
	"github.com/holdfast-db/holdfast/internal/web/checkout"
	"github.com/holdfast-db/holdfast/internal/web/clustersecret"
	"github.com/holdfast-db/holdfast/internal/web/server"
)

// This file gives the tickets that a link opens to the API, and signs them. ticketpages.go shows them.

// A ticketLink is an order, as a request has opened it.
type ticketLink struct {
	order    holdfast.Order
	purchase *holdfast.Purchase    // of the order; nil for a friend
	only     holdfast.TicketNumber // see ticket.Holder
	token    string                // for further links
	also     []string              // the tokens of other orders of the purchase that the request has
	// permanent is true if the request itself had the token, and it does not expire.
	permanent bool
	ofStaff   bool     // the link only shows: see orStaffLink
	givenOut  [16]byte // see clustersecret.StaffLink
}

// withBuyersLink is WithOrder for a handler that needs the link.
func (s *Service) withBuyersLink(next func(*server.Request, ticketLink) error) server.Handler {
	return s.withPurchase(func(r *server.Request, link ticketLink) error {
		link.token = s.LinkToken(r, link.order)
		link.also = r.URL.Query()["also"]
		link.also = link.also[:min(len(link.also), len(link.purchase.Orders)-1)]
		link.permanent = link.token == r.FormValue("t") && !clustersecret.IsTemporaryToken(link.token)
		return next(r, link)
	})
}

// withTickets wraps a handler that gives out tickets: to an order's buyer or, if the path has a ticket's id, to the
// friend who holds that ticket. A friend may see nothing else of the link's order.
func (s *Service) withTickets(next func(*server.Request, ticketLink) error) server.Handler {
	forBuyer := s.withBuyersLink(next)
	return func(r *server.Request) error {
		id, err := holdfast.ParseTicketID(r.PathValue("order"))
		if err != nil {
			return forBuyer(r)
		}
		link, err := s.holdersLink(r, id)
		if err != nil {
			return err
		}
		return next(r, link)
	}
}

// id returns the id of the link's order or, for a friend, of the ticket.
func (l ticketLink) id() string {
	if l.only != 0 {
		return holdfast.TicketID{Order: l.order.ID, Number: l.only}.String()
	}
	return l.order.ID.String()
}

// path returns the path of the link's page, or of something below it.
func (l ticketLink) path(below string) string {
	path := "/o/" + l.id() + below + "?t=" + l.token
	for _, token := range l.also {
		path += "&also=" + url.QueryEscape(token)
	}
	return path
}

func (l ticketLink) passPath(t ticket.Printable, wallet string) string {
	return fmt.Sprintf("%s&ticket=%d&wallet=%s", l.path("/pass"), t.Number, wallet)
}

type TicketsResponse struct {
	Order    string `json:"order"`
	State    string `json:"state" jsonschema_extras:"enumOf=OrderState"`
	Disputed bool   `json:"disputed"`
	// While the event withholds the codes: when the valid tickets get them.
	CodesAtMs int64            `json:"codes_at_ms,omitempty"`
	Tickets   []TicketResponse `json:"tickets"`
}

// TicketResponse is one ticket. Code and QR are set while it is valid, unless the event withholds them.
type TicketResponse struct {
	organizer.Ticket
	Valid  bool   `json:"valid"`            // for the holder of this link
	Reason string `json:"reason,omitempty"` // why it is not valid
	Code   string `json:"code,omitempty"`
	QR     string `json:"qr,omitempty"` // an SVG document
	// A transfer to a friend is open until this time. The ticket stays valid until they accept.
	TransferPendingUntilMs int64 `json:"transfer_pending_until_ms,omitempty"`
	CanTransfer            bool  `json:"can_transfer,omitempty"` // the event allows it now, and the ticket is unused
	CanReturn              bool  `json:"can_return,omitempty"`   // likewise, for resale
	// The email to its attendee has failed. The buyer can correct the address.
	EmailBounced bool `json:"email_bounced,omitempty"`
	// The links that add the ticket to a wallet, if the organizer offers that.
	ApplePass  string `json:"apple_pass,omitempty"`
	GooglePass string `json:"google_pass,omitempty"`
}

// friendsActions are those that a friend can have. They can resell only a game of a season ticket.
var friendsActions = []string{"transfer", "resell", "withdraw_resale"}

func (s *Service) getTickets(r *server.Request, link ticketLink) error {
	out, err := s.ticketsResponse(r, link)
	if err != nil {
		return err
	}
	return r.JSON(http.StatusOK, out)
}

func (s *Service) ticketsResponse(r *server.Request, link ticketLink) (TicketsResponse, error) {
	set, wallets, err := s.ticketsOf(r, link, person.Person{}, nil)
	if err != nil {
		return TicketsResponse{}, err
	}
	out := TicketsResponse{Order: link.order.ID.String(), State: link.order.State.String(), Disputed: link.order.Disputed}
	out.CodesAtMs = set.CodesAtMs
	event := r.Event.Settings()
	slices.SortFunc(set.Tickets, func(a, b ticket.Printable) int { return cmp.Compare(a.Number, b.Number) })
	for _, t := range set.Tickets {
		shown := TicketResponse{
			Ticket: orderjson.Ticket(&link.order, t.Ticket.Ticket, &event.Spec, event.Layout),
			Valid:  t.Code != "" || t.IsWithheld,
			Reason: t.Reason,
			Code:   t.Code,
		}
		shown.Seat.PriceMinor = t.Price.AmountMinor // a friend does not see it
		if link.only != 0 {
			shown.Actions = slices.DeleteFunc(shown.Actions, func(name string) bool { return !slices.Contains(friendsActions, name) })
		}
		shown.EmailBounced = link.only == 0 && awaitsCorrection(&link.order, t.Ticket.Ticket)
		choices := s.choicesFor(r, link, t.Ticket.Ticket)
		shown.CanTransfer = choices.canTransfer
		shown.CanReturn = choices.canReturn
		if !choices.pending.ID.IsZero() {
			shown.TransferPendingUntilMs = ordersummary.AcceptUntil(choices.pending, set.Spec).UnixMilli()
		}
		if t.Code != "" {
			var svg strings.Builder
			if err := ticket.WriteSVG(&svg, t.Code, "Ticket for "+shown.Seat.Label); err != nil {
				return out, err
			}
			shown.QR = svg.String()
			shown.ApplePass, shown.GooglePass = link.passLinks(s.cfg.PublicURL, t, wallets)
		}
		out.Tickets = append(out.Tickets, shown)
	}
	return out, nil
}

// passLinks returns the links that add a ticket to each wallet, or "" for one that is not offered.
func (l ticketLink) passLinks(site string, t ticket.Printable, offered []string) (apple, google string) {
	link := func(wallet string) string {
		if !slices.Contains(offered, wallet) {
			return ""
		}
		return site + l.passPath(t, wallet)
	}
	return link(wallet.Apple), link(wallet.Google)
}

// ticketsOf returns the tickets that a link opens, and the wallets for which the organizer has keys. holder is printed
// on them: see holderOf. The organizer's texts are translated into l, unless that is nil.
func (s *Service) ticketsOf(
	r *server.Request, link ticketLink, holder person.Person, l *locale.Locale,
) (_ ticket.Set, wallets []string, _ error) {
	event := r.Event.Settings()
	codes, wallets, err := s.ticketCodes(r.Context(), event, &link.order)
	if err != nil {
		return ticket.Set{}, nil, err
	}
	var b *brand.Brand
	if l != nil {
		b = r.LookUpBrand()
	}
	event = b.Event(l, event)
	summary := ordersummary.New(link.order, event.Spec, event.Layout)
	shown := ticket.Holder{
		Person:    holder,
		Only:      link.only,
		Now:       s.cfg.Now(),
		IsStaff:   link.ofStaff,
		Translate: func(text string) string { return b.Text(l, text) },
	}
	set := ticket.For(summary, shown, codes)
	set.Brand = b
	set.ShopURL = s.cfg.PublicURL
	set.Image = func() ([]byte, error) {
		image, _, err := r.Event.Image(r.Context(), s.cfg.Client)
		return image, err
	}
	return set, wallets, nil
}

// holderOf returns the person who has the tickets of a link. If that cannot be read, as on an edge frontend, the
// tickets are shown without a name.
func (s *Service) holderOf(r *server.Request, link ticketLink) person.Person {
	if link.only != 0 {
		return s.personOf(r, link.order.Tickets[link.only-1].Holder.Hold())
	}
	return s.personOf(r, link.order.ID.Hold())
}

// personOf returns the personal data that is stored under an id, or nothing if it cannot be read.
func (s *Service) personOf(r *server.Request, id holdfast.HoldID) person.Person {
	return s.readPerson(r.Context(), r.Event.Ref, id)
}

func (s *Service) readPerson(ctx context.Context, event holdfast.EventRef, id holdfast.HoldID) (p person.Person) {
	if s.cfg.Persons != nil && !s.isEdge() {
		p, _, _ = s.cfg.Persons.Lookup(ctx, person.StoreOf(s.cfg.Client), event, id)
	}
	return p
}

var errNoTicketCodes = &apierror.Error{
	Status:     http.StatusServiceUnavailable,
	Code:       "unavailable",
	Subcode:    "tickets_unavailable",
	RetryAfter: server.RetryAfterDefault,
	Message:    "the tickets cannot be shown right now; your order is safe: try again",
}

// ticketCodes returns the code of each ticket of an order, or "" for a ticket that is not valid, and the wallets that
// are offered. An edge frontend asks a payment frontend.
func (s *Service) ticketCodes(
	ctx context.Context, event *view.Event, o *holdfast.Order,
) (codes, wallets []string, err error) {
	codes = make([]string, len(o.Tickets))
	if !s.isEdge() || !slices.ContainsFunc(o.Tickets, holdfast.Ticket.Valid) {
		for i, t := range o.Tickets {
			codes[i] = ticket.Code(s.ticketSigner, o, t)
		}
		if !event.Spec.Vouchers.Enabled {
			wallets = s.cfg.Wallets.Configured(event.Spec.Organization, s.cfg.Now())
		}
		return codes, wallets, nil
	}
	signed, err := s.askPaymentFrontend(ctx, checkout.OrderRequest{Event: event.ID, Order: o.ID})
	if err != nil || len(signed.TicketCodes) != len(codes) {
		return nil, nil, errNoTicketCodes
	}
	if event.Spec.Vouchers.Enabled {
		if err := s.checkSameVersions(ctx, o); err != nil {
			return nil, nil, err
		}
	}
	for i, t := range o.Tickets {
		if !t.Valid() {
			continue
		}
		// The payment frontend has read the order later. If its address was changed in between, the link with which
		// it was opened here must not get the new codes.
		if parsed, ok := ticketcode.Parse(signed.TicketCodes[i]); t.Voucher == nil && (!ok || parsed.Ticket.Version != t.Version) {
			return nil, nil, errNoTicketCodes
		}
		codes[i] = signed.TicketCodes[i]
	}
	return codes, signed.Wallets, nil
}

func (s *Service) askPaymentFrontend(
	ctx context.Context, asked checkout.OrderRequest,
) (signed checkout.ForwardedResponse, err error) {
	if err := s.Calls.Do(ctx, func(ctx context.Context) (err error) {
		signed, err = s.cfg.PaymentFrontends.SignTickets(ctx, asked)
		return err
	}); err != nil {
		s.cfg.Log.WarnContext(ctx, "no payment frontend has signed the tickets of an order", "order", asked.Order.String(),
			"err", err)
		return signed, errNoTicketCodes
	}
	return signed, nil
}

// signTickets answers an edge frontend that asks for the codes of an order, or for a pass. It signs what the shard has,
// never what the request says. A pass has no name, because edge frontends may not learn names.
func (s *Service) signTickets(r *server.Request) error {
	asked, err := s.readForwarded(r)
	if err != nil {
		return err
	}
	if asked.VoucherCode != "" {
		return s.findVoucherForEdge(r, asked.VoucherCode)
	}
	order, err := s.cfg.Client.GetOrder(r.Context(), r.Event.Ref, asked.Order)
	if err != nil {
		return err
	}
	var out checkout.ForwardedResponse
	if asked.Pass == nil {
		out.TicketCodes, out.Wallets, err = s.ticketCodes(r.Context(), r.Event.Settings(), &order)
	} else {
		out.Pass, err = s.signPass(r, ticketLink{order: order, only: asked.Pass.Only}, person.Person{}, *asked.Pass)
	}
	if err != nil {
		return err
	}
	return r.JSON(http.StatusOK, out)
}
