package orders

import (
	"net/http"
	"strconv"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/client/email"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/apierror"
	"github.com/holdfast-db/holdfast/internal/store/person"
	"github.com/holdfast-db/holdfast/internal/web/checkout"
	"github.com/holdfast-db/holdfast/internal/web/server"
)

// This file transfers tickets and returns them, for the API and for the pages in transferpages.go. It checks who holds
// a ticket; the shard decides everything else.

// A heldTicket is a ticket that the person with the link holds, or has returned.
type heldTicket struct {
	holdfast.Ticket
	link ticketLink
}

func (t heldTicket) request(r *server.Request) client.TicketRequest {
	return client.TicketRequest{Event: r.Event.Ref, Ticket: t.link.order.TicketID(t.Ticket), Version: t.Version,
		IdempotencyKey: r.IdempotencyKey}
}

// holds reports whether the link is that of the ticket's holder.
func (l ticketLink) holds(t holdfast.Ticket) bool {
	return l.only == t.Number || l.only == 0 && t.Holder.IsZero()
}

var errTransferred = apierror.New(http.StatusConflict, "transferred",
	"this ticket was transferred, and only its new holder can change it")

// withHeldTicket wraps a handler that changes the ticket whose number is in the path. If the visitor has only the link,
// it calls unverified instead.
func (s *Service) withHeldTicket(next func(*server.Request, heldTicket) error,
	unverified func(*server.Request, heldTicket, error) error) server.Handler {
	return s.withTickets(func(r *server.Request, link ticketLink) error {
		number, err := strconv.Atoi(r.PathValue("number"))
		switch {
		case err != nil || number < 1 || number > len(link.order.Tickets), link.only != 0 && int(link.only) != number:
			return apierror.NotFound("ticket")
		case !link.holds(link.order.Tickets[number-1]):
			return errTransferred
		}
		t := heldTicket{link.order.Tickets[number-1], link}
		if err := s.checkMayChange(r, link); err != nil {
			return unverified(r, t, err)
		}
		return next(r, t)
	})
}

var errNoTransfersWithoutEmail = apierror.NotFound("way to transfer tickets: this shop sends no email")

// startTransfer starts the transfer of a ticket to an email address. The shard's outbox sends the email.
func (s *Service) startTransfer(r *server.Request, t heldTicket, typed string) error {
	if !s.canEmailTickets() {
		return errNoTransfersWithoutEmail
	}
	address, err := email.ParseRecipient(typed)
	if err != nil {
		return err
	}
	friend := person.Person{Email: address, Language: r.Language().Tag}
	// The shard limits the transfers of a ticket. These limits also cover many tickets, and the keys of refused transfers.
	if wait, ok := s.cfg.Mailer.AllowTransfer(r.Address, friend.Email, t.link.order.ID, t.Ticket); !ok {
		return r.LimitExceeded(wait, "too_many_transfers", "too many transfers were just started; try again later")
	}
	pending := client.TransferRequest{TicketRequest: t.request(r), Transfer: client.NewTransferID(r.Event.Ref.ID),
		EmailHash: s.cfg.Persons.EmailHash(r.Event.Spec().Organization, friend.Email)}
	pending.Person, err = s.cfg.Persons.Encrypt(r.Context(), r.Event.Ref.ID, pending.Transfer.Hold(), friend)
	if err == nil {
		_, err = s.cfg.Client.StartTransfer(r.Context(), pending)
	}
	return err
}

func (s *Service) cancelTransfer(r *server.Request, t heldTicket) error {
	pending, open := t.link.order.PendingTransfer(t.Number, s.cfg.Now())
	if !open {
		return nil
	}
	return s.cfg.Client.CancelTransfer(r.Context(), t.request(r), pending.ID)
}

func (s *Service) returnTicket(r *server.Request, t heldTicket) error {
	switch asCredit, err := s.asksForCreditFor(r, t); {
	case err != nil:
		return err
	case asCredit:
		return s.cfg.Client.ReturnTicketForCredit(r.Context(), t.request(r))
	}
	return s.cfg.Client.ReturnTicket(r.Context(), t.request(r))
}

func (s *Service) withdrawReturn(r *server.Request, t heldTicket) error {
	return s.cfg.Client.WithdrawReturn(r.Context(), t.request(r))
}

// acceptTransfer gives the ticket of a pending transfer to the friend, and returns the path of their page. That is empty if the friend
// is the order's buyer, who gets an email with the order's link.
func (s *Service) acceptTransfer(r *server.Request, link transferLink, in AcceptRequest) (path string, err error) {
	if link.transfer.AcceptedAt.IsZero() {
		if !s.canEmailTickets() {
			return "", errNoTransfersWithoutEmail
		}
		friend, err := person.Clean(person.Person{Email: link.address, Name: in.Name, Language: r.Language().Tag})
		if err != nil || friend.Name == "" {
			return "", apierror.Invalid("name", "a name of one line is required")
		}
		friend.Answers, err = checkout.CheckAnswers(checkout.FriendQuestions(r.Event.Settings(), link.ticket()), in.Answers)
		if err != nil {
			return "", err
		}
		accept := client.AcceptRequest{Event: r.Event.Ref, Order: link.order.ID, Transfer: link.transfer.ID}
		accept.Person, err = s.cfg.Persons.Encrypt(r.Context(), r.Event.Ref.ID, accept.Transfer.Hold(), friend)
		if err != nil {
			return "", err
		}
		if err := s.cfg.Client.AcceptTransfer(r.Context(), accept); err != nil {
			return "", err
		}
		if link.order, err = s.cfg.Client.GetOrder(r.Context(), r.Event.Ref, link.order.ID); err != nil {
			return "", err
		}
		if link.ticket().Holder.IsZero() {
			return "", nil
		}
	}
	if link.ticket().Holder != link.transfer.ID {
		return "", errNoLongerHolder
	}
	return s.cfg.Secret.HolderPath(link.order.TicketID(link.ticket()), link.transfer.ID), nil
}

// TransferRequest starts the transfer of a ticket to a friend.
type TransferRequest struct {
	Email string `json:"email"` // gets the link that accepts the ticket
}

// AcceptRequest accepts the ticket of a pending transfer.
type AcceptRequest struct {
	Name string `json:"name"` // is printed on the ticket
	// The answers to the event's questions for each ticket, by the name of the question. A consent is yes.
	Answers map[string]string `json:"answers,omitempty"`
}

// AcceptResponse says where the new holder finds the ticket.
type AcceptResponse struct {
	// The holder's page. Its id and token also open the ticket in this API. It is missing if the ticket has gone back
	// to the order's buyer.
	URL string `json:"url,omitempty"`
}

func (s *Service) postTransfer(r *server.Request, t heldTicket) error {
	var in TransferRequest
	if err := r.ReadJSON(&in); err != nil {
		return err
	}
	return s.startTransfer(r, t, in.Email)
}

// ticketChange returns the API's handler of a change of a ticket.
func (s *Service) ticketChange(change func(*server.Request, heldTicket) error) server.Handler {
	return s.withHeldTicket(func(r *server.Request, t heldTicket) error {
		if err := change(r, t); err != nil {
			return err
		}
		return r.NoContent()
	}, func(_ *server.Request, _ heldTicket, err error) error { return err })
}

func (s *Service) postAccept(r *server.Request, link transferLink) error {
	var in AcceptRequest
	if err := r.ReadJSON(&in); err != nil {
		return err
	}
	path, err := s.acceptTransfer(r, link, in)
	if err != nil {
		return err
	}
	if path != "" {
		path = s.cfg.PublicURL + path
	}
	return r.JSON(http.StatusOK, AcceptResponse{URL: path})
}
