package orders

import (
	"net/http"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/apierror"
	"github.com/holdfast-db/holdfast/internal/web/page"
	"github.com/holdfast-db/holdfast/internal/web/present"
	"github.com/holdfast-db/holdfast/internal/web/server"
)

// This file lets a buyer take refunds as credit. Its code goes to the order's address, never to the page, whose link may have been
// forwarded.

// offersCredit reports whether credit for an order can be issued, and would reach its buyer.
func (s *Service) offersCredit(r *server.Request, o *holdfast.Order) bool {
	return s.canEmailTickets() && o.EmailHash != holdfast.EmailHash{} && s.cfg.Checkout.HasVoucherShop(r.Context(), r.Event.Spec())
}

var errNoCredit = apierror.New(http.StatusConflict, "credit_unavailable",
	"the organizer has no voucher shop, or the order has no email address; nothing was changed").WithSubcode("credit_not_offered")

// asksForCredit reports whether the query or the form of a return asks for credit. Its error says that there is none.
func (s *Service) asksForCredit(r *server.Request, o *holdfast.Order) (bool, error) {
	switch value := r.FormValue("as_credit"); {
	case value == "", value == "false":
		return false, nil
	case value != "true":
		return false, apierror.Invalid("as_credit", "true or false")
	case !s.offersCredit(r, o):
		return false, errNoCredit
	}
	return true, nil
}

// asksForCreditFor is asksForCredit for the holder of a ticket. The money is the buyer's, so a friend cannot choose.
func (s *Service) asksForCreditFor(r *server.Request, t heldTicket) (bool, error) {
	asCredit, err := s.asksForCredit(r, &t.link.order)
	if asCredit && t.link.only != 0 {
		return false, apierror.Invalid("as_credit", "only the buyer can choose credit")
	}
	return asCredit, err
}

func (s *Service) takeCredit(r *server.Request, o *holdfast.Order) error {
	if !s.offersCredit(r, o) {
		return errNoCredit
	}
	return s.cfg.Client.TakeRefundsAsCredit(r.Context(), r.Event.Ref, o.ID)
}

func (s *Service) postCredit(r *server.Request, o holdfast.Order) error {
	if err := s.takeCredit(r, &o); err != nil {
		return err
	}
	return r.NoContent()
}

func (s *Service) deleteCredit(r *server.Request, o holdfast.Order) error {
	if err := s.cfg.Client.DeclineCredit(r.Context(), r.Event.Ref, o.ID); err != nil {
		return err
	}
	return r.NoContent()
}

func (s *Service) creditForm(r *server.Request, link ticketLink) (err error) {
	if err := r.CheckCSRF(); err != nil {
		return err
	}
	if !s.mayChange(r, link) {
		return r.SeeOther(link.verifyPath(0))
	}
	switch r.PostFormValue("choice") {
	case "credit":
		err = s.takeCredit(r, &link.order)
	case "money":
		err = s.cfg.Client.DeclineCredit(r.Context(), r.Event.Ref, link.order.ID)
	default:
		return apierror.Invalid("choice", "credit or money")
	}
	if err != nil {
		r.SetErrorNotice(err)
	}
	return r.SeeOther(link.path(""))
}

// creditChoice returns the form for the purchase's open refunds, or nil if none can become credit.
func (p *purchasePage) creditChoice() *page.CreditChoice {
	choice := page.CreditChoice{Action: p.link.path("/credit"), Amount: present.Money(p.request, 0)}
	for _, r := range p.purchase.Refunds() {
		if r.MayBecomeCredit() {
			choice.Amount.AmountMinor += r.AmountMinor
			choice.Waits = choice.Waits || !r.ChoiceUntil.IsZero()
		}
	}
	if choice.Amount.AmountMinor == 0 || !p.offersCredit(p.request.Request, &p.link.order) {
		return nil
	}
	return &choice
}
