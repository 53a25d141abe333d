package orders

import (
	"context"
	"errors"
	"net/http"
	"strings"

	"github.com/holdfast-db/holdfast/client/email"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/apierror"
	"github.com/holdfast-db/holdfast/internal/protocol/hashdomain"
	"github.com/holdfast-db/holdfast/internal/store/person"
	"github.com/holdfast-db/holdfast/internal/store/voucher"
	"github.com/holdfast-db/holdfast/internal/web/checkout"
	"github.com/holdfast-db/holdfast/internal/web/clustersecret"
	"github.com/holdfast-db/holdfast/internal/web/mailer"
	"github.com/holdfast-db/holdfast/internal/web/page"
	"github.com/holdfast-db/holdfast/internal/web/server"
)

// canEmailTickets reports whether buyers get their tickets by email.
func (s *Service) canEmailTickets() bool { return s.cfg.Mailer.CanSend() && s.cfg.Persons != nil }

// emailOrderForm handles the form that resends an order's tickets. The buyer may enter a new email address, in case the
// first one had a typo.
func (s *Service) emailOrderForm(r *server.Request, order holdfast.Order) error {
	if err := r.CheckCSRF(); err != nil {
		return err
	}
	if !s.canEmailTickets() {
		return apierror.NotFound("email: this shop sends none")
	}
	if err := s.emailOrder(r, &order); err != nil {
		r.SetErrorNotice(err)
	} else {
		r.SetNotice(page.NoticeSuccess,
			r.Language().Text("Your tickets are on their way. The email should arrive within a few minutes."))
	}
	return r.SeeOther(clustersecret.OrderPagePath(order.ID, s.LinkToken(r, order)))
}

// emailOrder resends an order's tickets, optionally to a new address. Only the buyer may change the address: a link may
// have been forwarded. A change revokes the old links. In that case emailOrder updates order.TicketVersion, from which
// the caller builds the new link.
func (s *Service) emailOrder(r *server.Request, order *holdfast.Order) error {
	var address email.Address
	topic := mailer.Tickets
	if typed := r.PostFormValue("email"); strings.TrimSpace(typed) != "" {
		if !s.isBuyerOf(r, order) {
			return errNotTheBuyer
		}
		var err error
		if address, err = email.ParseRecipient(typed); err != nil {
			return err
		}
		topic = mailer.AddressChange
	}
	wait, ok := s.cfg.Mailer.AllowAbout(topic, order.ID)
	if ok && !address.IsZero() {
		wait, ok = s.cfg.Mailer.AllowTo(mailer.AddressChange, address)
	}
	if !ok {
		return r.LimitExceeded(wait, "email_just_sent",
			"an email was just sent; check your inbox, and try again later")
	}
	var contact holdfast.EmailHash
	if !address.IsZero() {
		var err error
		if contact, err = s.changeEmail(r, order.ID, address); err != nil {
			return err
		}
	}
	if err := s.cfg.Client.EmailOrder(r.Context(), r.Event.Ref, order.ID, contact); err != nil || address.IsZero() {
		return err
	}
	changed, err := s.cfg.Client.GetOrder(r.Context(), r.Event.Ref, order.ID)
	// Staff may have changed the address again. An edge frontend cannot see the hash, and has only the version to go
	// by.
	if err == nil && (changed.EmailHash == contact ||
		changed.EmailHash == holdfast.EmailHash{} && changed.TicketVersion == order.TicketVersion+1) {
		order.TicketVersion = changed.TicketVersion
		signed := s.cfg.Secret.SignCookie(hashdomain.CorrectionCookie, correction(order))
		r.SetCookie(cookieCorrected, signed, server.VisitorLife)
	}
	return err
}

// changeEmail stores the buyer's new address, and returns its hash. An edge frontend cannot read what else the buyer has
// entered, so it leaves this to a payment frontend.
func (s *Service) changeEmail(r *server.Request, id holdfast.OrderID, to email.Address) (holdfast.EmailHash, error) {
	if !s.isEdge() {
		return s.storeEmail(r, id, to)
	}
	err := s.Calls.Do(r.Context(), func(ctx context.Context) error {
		return s.cfg.PaymentFrontends.ChangeEmail(ctx, r.Event.Ref.ID, id, to)
	})
	if refusal, ok := errors.AsType[*apierror.Error](err); err == nil || ok && refusal.Status == http.StatusForbidden {
		return s.cfg.Persons.EmailHash(r.Event.Spec().Organization, to), err
	}
	s.cfg.Log.WarnContext(r.Context(), "no payment frontend has changed an address", "order", id.String(), "err", err)
	return holdfast.EmailHash{}, &holdfast.Error{Kind: holdfast.Unavailable,
		Message: "the address cannot be changed right now; try again"}
}

// storeEmail gives a new address to an order's buyer, and to the credit of their refunds.
func (s *Service) storeEmail(r *server.Request, id holdfast.OrderID, to email.Address) (none holdfast.EmailHash, _ error) {
	ctx := r.Context()
	before, _, err := s.cfg.Persons.Lookup(ctx, person.StoreOf(s.cfg.Client), r.Event.Ref, id.Hold())
	if err != nil {
		return none, err
	}
	hash, err := s.cfg.Persons.ChangeEmail(ctx, s.cfg.Client, r.Event.Ref, id, to)
	if err != nil {
		return hash, err
	}
	return hash, voucher.ReaddressCredit(ctx, s.cfg.Client, s.cfg.Persons, r.Event.Spec(), id, before.PreviousEmail)
}

func (s *Service) changeEmailForEdge(r *server.Request) error {
	asked, err := s.readForwarded(r)
	if err != nil {
		return err
	}
	if s.cfg.Persons == nil {
		return checkout.ErrUnavailable
	}
	to, err := email.Parse(asked.Email)
	if err != nil {
		return err
	}
	if _, err := s.changeEmail(r, asked.Order, to); err != nil {
		return err
	}
	return r.JSON(http.StatusOK, checkout.ForwardedResponse{})
}

var errNotTheBuyer = apierror.New(http.StatusForbidden, "not_the_buyer",
	"the address can be changed only in the browser used to buy the tickets; otherwise ask the organizer")
