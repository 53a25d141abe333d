package frontend

import (
	"encoding/binary"
	"errors"
	"net/http"
	"slices"
	"time"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/web/apierror"
)

// This file makes and checks the links of friends: the one that accepts an offered ticket, and the one that opens it.
// A holder's page has the ticket's id where an order's page has the order's, so withOrder never accepts it.

// HolderPath returns the path, with its token, of the page on which a friend sees the ticket that they have accepted. It
// works for as long as they hold it.
func (s *Secrets) HolderPath(ticket holdfast.TicketID, transfer holdfast.TransferID) string {
	return s.holderPathUntil(ticket, transfer, time.Time{})
}

// holderPathUntil is like HolderPath, for a link that expires unless until is zero. The token's layout is:
// transfer id | expiry uint64 (optional) | MAC.
func (s *Secrets) holderPathUntil(ticket holdfast.TicketID, transfer holdfast.TransferID, until time.Time) string {
	body := slices.Clone(transfer[:])
	if !until.IsZero() {
		body = binary.LittleEndian.AppendUint64(body, uint64(until.Unix()))
	}
	token := s.keys(forOrderLinks, ticket.Order.Event()).Append(body, []byte(holderPurpose(ticket)), body)
	return "/o/" + ticket.String() + "?t=" + b64.EncodeToString(token)
}

func holderPurpose(ticket holdfast.TicketID) string { return "holder link " + ticket.String() + "\x00" }

var (
	errHolderLinkMissing = apierror.New(http.StatusUnauthorized, "identity_required",
		"this ticket opens only with the complete link from your email")
	errNoLongerHolder = apierror.New(http.StatusGone, "link_revoked",
		"this ticket was passed on, or went back to its buyer; your code is no longer valid")
)

// holdersLink opens a ticket for the friend who holds it.
func (s *Server) holdersLink(r *request, id holdfast.TicketID) (link ticketLink, err error) {
	if r.event, err = s.events.Get(r.Context(), id.Order.Event().String()); err != nil {
		return link, err
	}
	var transfer holdfast.TransferID
	link = ticketLink{only: id.Number, token: r.FormValue("t")}
	raw, _ := b64.DecodeString(link.token)
	body, valid := s.cfg.Secret.keys(forOrderLinks, r.event.Ref.ID).Cut(raw, holderPurpose(id))
	if !valid {
		return link, errHolderLinkMissing
	}
	expiry := body[copy(transfer[:], body):]
	if link.permanent = len(
		expiry,
	) == 0; !link.permanent &&
		s.now().Unix() >= int64(binary.LittleEndian.Uint64(expiry)) {
		return link, errLinkExpired
	}
	switch link.order, err = s.cfg.Client.GetOrder(r.Context(), r.event.Ref, id.Order); {
	case errors.Is(err, holdfast.NotFound):
		return link, s.lostOrder(r)
	case err == nil && (int(id.Number) > len(link.order.Tickets) || link.order.Tickets[id.Number-1].Holder != transfer):
		return link, errNoLongerHolder
	}
	return link, err
}

// AcceptPath returns the path, with its token, of the page on which a friend accepts an offered ticket. The token has
// the friend's address, encrypted, because an edge frontend stores it again with the name, and may not read it from the
// shard.
func (s *Secrets) AcceptPath(order holdfast.OrderID, transfer holdfast.TransferID, address string) string {
	token := s.encrypt(acceptPurpose(order), append(transfer[:], address...))
	return "/o/" + order.String() + "/accept?t=" + token
}

func acceptPurpose(order holdfast.OrderID) []byte { return []byte("accept link " + order.String()) }

// An offerLink is an offer of a ticket, as the friend has opened it.
type offerLink struct {
	order    holdfast.Order
	transfer holdfast.Transfer
	address  string
}

func (l offerLink) ticket() holdfast.Ticket { return l.order.Tickets[l.transfer.Ticket-1] }

var errOfferEnded = apierror.New(http.StatusGone, holdfast.TransferEnded.String(),
	"this offer was withdrawn or has expired; ask the sender for a new one")

// withOffer wraps a handler of the link that AcceptPath makes. The offer is open, or was accepted.
func (s *Server) withOffer(next func(*request, offerLink) error) handler {
	return func(r *request) error {
		id, err := holdfast.ParseOrderID(r.PathValue("order"))
		plain, valid := s.cfg.Secret.decrypt(acceptPurpose(id), r.FormValue("t"))
		if err != nil || !valid {
			return errHolderLinkMissing
		}
		var transfer holdfast.TransferID
		link := offerLink{address: string(plain[copy(transfer[:], plain):])}
		if r.event, err = s.events.Get(r.Context(), id.Event().String()); err != nil {
			return err
		}
		if link.order, err = s.cfg.Client.GetOrder(r.Context(), r.event.Ref, id); err != nil {
			return err
		}
		link.transfer, _ = link.order.Transfer(transfer)
		if link.transfer.AcceptedAt.IsZero() && !link.transfer.IsOpen(s.now()) {
			return errOfferEnded
		}
		return next(r, link)
	}
}
