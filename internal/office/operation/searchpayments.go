package operation

import (
	"cmp"
	"context"
	"slices"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/office/ordersearch"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
	"github.com/holdfast-db/holdfast/internal/store/person"
)

// This file searches the payment links and bank transfers that have no order yet. They are not in the order feed, and stay open
// for some days at most, so each search reads them all.

// The values of organizer.FoundPayment.Kind.
const (
	kindPaymentLink  = "payment_link"
	kindBankTransfer = "bank_transfer"
)

// resolveBankReference makes a search for the reference of a transfer that has an order one for that order, however it was paid.
func (s *orderSearch) resolveBankReference() error {
	reference, ok := holdfast.ParseBankReference(s.in.Query)
	if !ok {
		return nil
	}
	request := query.BankTransfersRequest{Organization: s.User.Organization, References: []holdfast.BankReference{reference}}
	parts, err := evenWithoutLeader(s, func(ctx context.Context, opts ...conn.ReadOption) ([]query.Part[[]query.EventTransfer], error) {
		return conn.AskShards(ctx, s.DataClient, query.BankTransfers, request, opts...)
	})
	for _, part := range parts {
		for _, t := range part.Answer {
			if t.Transfer.HasOrder {
				s.in = new(*s.in)
				s.in.Query = t.Hold.Order().String()
			}
		}
	}
	return err
}

// openPayments returns the exact matches and then the similar ones, each in the order in which events are searched.
func (s *orderSearch) openPayments() ([]organizer.FoundPayment, error) {
	if !s.May(organizer.SeatManagers) {
		return nil, nil
	}
	all, err := evenWithoutLeader(s, s.readOpenPayments)
	if err != nil {
		return nil, err
	}
	all = slices.DeleteFunc(all, func(p query.OpenPayment) bool { return !s.isInScope(&p.Event) })
	now := s.now()
	slices.SortStableFunc(all, func(a, b query.OpenPayment) int {
		switch {
		case a.Event.ID == b.Event.ID:
			return 0
		case s.isOpen(&a.Event):
			return -1
		case s.isOpen(&b.Event):
			return 1
		}
		return ordersearch.CompareDates(a.Event, b.Event, now)
	})

	var exact, similar []organizer.FoundPayment
	for some := range slices.Chunk(all, person.DecryptAllMax) {
		customers, err := s.customersOf(some)
		if err != nil {
			return nil, err
		}
		for i := range some {
			item := foundPayment(&some[i], customers[i])
			switch found, isSimilar := s.text.Finds(customers[i], item.Reference, item.Hold); {
			case isSimilar:
				item.Similar = true
				similar = append(similar, item)
			case found:
				exact = append(exact, item)
			}
		}
	}
	found := slices.Concat(exact, similar)
	return found[:min(len(found), s.limit)], nil
}

func (s *orderSearch) readOpenPayments(ctx context.Context, opts ...conn.ReadOption) (all []query.OpenPayment, _ error) {
	request := query.OpenPaymentsRequest{Organization: s.User.Organization}
	pages, err := conn.AskEachShard(ctx, s.DataClient, query.OpenPayments, func(holdfast.ShardID) query.OpenPaymentsRequest { return request }, opts...)
	if err != nil {
		return nil, err
	}
	isListed := map[holdfast.HoldID]bool{}
	for i, page := range pages {
		for {
			for _, p := range page {
				if !isListed[p.Link.Hold] {
					isListed[p.Link.Hold] = true
					all = append(all, p)
				}
			}
			if len(page) < query.OpenPaymentsMax {
				break
			}
			request.After = page[len(page)-1].Place
			if page, err = conn.AskShard(ctx, s.DataClient, holdfast.ShardID(i+1), query.OpenPayments, request, opts...); err != nil {
				return nil, err
			}
		}
	}
	return all, nil
}

func (s *orderSearch) customersOf(payments []query.OpenPayment) ([]person.Person, error) {
	if s.Vault == nil {
		return make([]person.Person, len(payments)), nil
	}
	var records person.Records
	var blobs [][]byte
	for _, p := range payments {
		records.Add(p.Event.ID, p.Link.Hold)
		blobs = append(blobs, p.Recipient)
	}
	return s.Vault.DecryptAll(s, s.DataClient, records, blobs)
}

func foundPayment(p *query.OpenPayment, customer person.Person) organizer.FoundPayment {
	item := organizer.FoundPayment{Kind: kindPaymentLink, Hold: p.Link.Hold.String(), EventName: p.Event.Name,
		EventTitle: cmp.Or(p.Title, p.Event.Name), Name: cmp.Or(customer.Name, customer.Billing.Name), Email: customer.Email.String(),
		Reference: p.Reference, Amount: p.Link.Amount}
	if p.Link.Transfer != nil {
		item.Kind = kindBankTransfer
		item.Reference = p.Link.Transfer.Reference.String()
	}
	return item
}
