package orders

import (
	"slices"
	"time"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
	"github.com/holdfast-db/holdfast/internal/web/page"
	"github.com/holdfast-db/holdfast/internal/web/present"
	"github.com/holdfast-db/holdfast/internal/web/server"
	"github.com/holdfast-db/holdfast/internal/web/signin"
)

// This file adds to My tickets the bank transfers that a customer has yet to pay.

// MyBankTransferResponse is a reservation that waits for its bank transfer.
type MyBankTransferResponse struct {
	Event     string         `json:"event"` // its id
	Name      string         `json:"name"`
	Reference string         `json:"reference"`
	Due       holdfast.Money `json:"due"`    // what is still to pay
	DueOn     string         `json:"due_on"` // the last day on which it may arrive, such as 2027-03-12
	URL       string         `json:"url"`    // of the page with the bank details
}

// openTransfersOf returns a customer's transfers with an organization, the most urgent first. It returns none if a shard does not
// answer, as one of v0.1.0 cannot: the tickets matter more.
func (s *Service) openTransfersOf(r *server.Request, c signin.Customer, organization string) (all []query.EventTransfer) {
	if !c.Scope.Covers(organization) {
		return nil
	}
	request := query.TransfersOfAddressRequest{EmailHash: s.cfg.Persons.EmailHash(organization, c.Email)}
	answers, err := conn.AskEachShard(r.Context(), s.cfg.Client, query.TransfersOfAddress,
		func(holdfast.ShardID) query.TransfersOfAddressRequest { return request })
	if err != nil {
		s.cfg.Log.WarnContext(r.Context(), "the bank transfers of a customer are not available", "organization", organization, "err", err)
		return nil
	}
	for _, t := range slices.Concat(answers...) {
		if !slices.ContainsFunc(all, func(other query.EventTransfer) bool { return other.Hold == t.Hold }) { // its event may be migrating
			all = append(all, t)
		}
	}
	slices.SortStableFunc(all, func(a, b query.EventTransfer) int { return int(a.Transfer.DueDay - b.Transfer.DueDay) })
	return all
}

func (s *Service) transferResponse(t *query.EventTransfer) MyBankTransferResponse {
	return MyBankTransferResponse{Event: t.Event.String(), Name: t.Name, Reference: t.Transfer.Reference.String(), Due: dueOf(t),
		DueOn: t.Transfer.DueOn().Format(time.DateOnly), URL: s.cfg.PublicURL + s.transferPath(t)}
}

func (s *Service) myTransfers(p *server.PageRequest, c signin.Customer, organization string) (all []page.MyBankTransfer, _ error) {
	for _, t := range s.openTransfersOf(p.Request, c, organization) {
		event, err := s.cfg.Events.DateOfOrder(p.Context(), t.Event)
		if err != nil {
			return nil, err
		}
		all = append(all, page.MyBankTransfer{Event: present.EventHead(p.OnDate(event)), Reference: t.Transfer.Reference.String(),
			Due: dueOf(&t), DueOn: p.Locale.Day(t.Transfer.DueOn()), Path: s.transferPath(&t)})
	}
	return all, nil
}

func (s *Service) transferPath(t *query.EventTransfer) string {
	return s.cfg.Secret.PaymentLinkPath(holdfast.EventRef{ID: t.Event, Name: t.Name}, t.Hold)
}

func dueOf(t *query.EventTransfer) holdfast.Money {
	return holdfast.Money{AmountMinor: t.Transfer.DueMinor, Currency: t.Amount.Currency}
}
