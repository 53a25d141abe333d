package operation

import (
	"errors"
	"math"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/process/parallel"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/protocol/organization"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
	"github.com/holdfast-db/holdfast/internal/store/person"
)

// This file lets statements pay the bank transfers that buyers have chosen at the checkout.

func (b *bankCall) askTransfers(q query.BankTransfersRequest) (all []query.EventTransfer, _ error) {
	q.Organization = b.User.Organization
	parts, err := conn.AskShards(b, b.Client, query.BankTransfers, q)
	for _, part := range parts {
		all = append(all, part.Answer...)
	}
	return all, err
}

// readTransfers adds the transfers that some texts name to the books.
func (b *bankCall) readTransfers(texts []string) error {
	var references []holdfast.BankReference
	for _, text := range texts {
		references = append(references, holdfast.FindBankReferences(text)...)
	}
	slices.Sort(references)
	var transfers []query.EventTransfer
	var withOrders []holdfast.EventID
	for some := range slices.Chunk(slices.Compact(references), query.BankReferencesMax) {
		found, err := b.askTransfers(query.BankTransfersRequest{References: some})
		if err != nil {
			return err
		}
		transfers = append(transfers, found...)
	}
	for _, t := range transfers {
		if t.Transfer.HasOrder {
			withOrders = append(withOrders, t.Event)
		}
	}
	if err := b.readPayables(withOrders); err != nil {
		return err
	}
	for _, t := range transfers {
		b.addTransfer(&t.PaymentLink)
	}
	return nil
}

func (b *bankCall) addTransfer(t *holdfast.PaymentLink) {
	b.hasExpired[t.Hold.Order()] = t.State == holdfast.PaymentLinkExpired && !t.Transfer.HasOrder
	b.books.AddTransfer(t.Transfer.Reference, &query.Payable{Reference: t.Transfer.Reference.String(), Order: t.Hold.Order(),
		Currency: t.Amount.Currency, DueMinor: t.Transfer.DueMinor, PayTo: t.Transfer.IBAN, Payments: t.Transfer.Parts, Buyer: t.Hold})
}

// readOpenTransfers adds the newest open transfers of each event to the books, and returns the names of their buyers.
func (b *bankCall) readOpenTransfers() (map[holdfast.OrderID]string, error) {
	samples, err := b.askTransfers(query.BankTransfersRequest{AwaitingDay: math.MaxInt32})
	if err != nil {
		return nil, err
	}
	var open []query.EventTransfer
	for _, sample := range slices.CompactFunc(samples, func(x, y query.EventTransfer) bool { return x.Event == y.Event }) {
		found, err := b.askTransfers(query.BankTransfersRequest{OpenIn: sample.Event})
		if err != nil {
			return nil, err
		}
		open = append(open, found...)
	}
	recipients := make([]person.Person, len(open))
	err = parallel.Each(len(open), func(i int) (err error) {
		recipients[i], _, err = b.Vault.LookupLinkRecipient(b, person.StoreOf(b.DataClient), b.events[open[i].Event], open[i].Hold)
		return err
	})
	buyers := map[holdfast.OrderID]string{}
	for i := range open {
		b.addTransfer(&open[i].PaymentLink)
		buyers[open[i].Hold.Order()] = recipients[i].Name
	}
	return buyers, err
}

// orderOrTransfer reads an order, or else the confirmed transfer that has yet to make it. Both are nil if the organization has neither.
func (b *bankCall) orderOrTransfer(order holdfast.OrderID) (*query.Payable, *holdfast.PaymentLink, error) {
	event, isOwn := b.events[order.Event()]
	found, err := b.payables(event.ID, order)
	if len(found) > 0 {
		return found[0], nil, nil
	} else if err != nil || !isOwn {
		return nil, nil, err
	}
	link, err := conn.Ask(b, b.Client, event, query.PaymentLink, query.HoldRequest{Hold: order.Hold()})
	if link.Transfer != nil && link.Transfer.Confirmed {
		return nil, &link, nil
	} else if errors.Is(err, holdfast.NotFound) {
		return nil, nil, nil
	}
	return nil, nil, err
}

// readOrder adds an order to the books, or the transfer that has yet to make it.
func (b *bankCall) readOrder(id holdfast.OrderID) error {
	order, transfer, err := b.orderOrTransfer(id)
	if order != nil {
		b.books.Add(order)
	} else if transfer != nil {
		b.addTransfer(transfer)
	}
	return err
}

// paymentsOf returns those of an order, or of the transfer that has yet to make it.
func (b *bankCall) paymentsOf(id holdfast.OrderID) ([]holdfast.OrderPayment, error) {
	order, transfer, err := b.orderOrTransfer(id)
	if order != nil {
		return order.Payments, nil
	} else if transfer != nil {
		return transfer.Transfer.Parts, nil
	}
	return nil, err
}

// coverTransfers releases the seats of unpaid transfers whose deadline an account's statements cover. It waits while any entry is
// open or unfinished, because that may be their money.
func (b *bankCall) coverTransfers() error {
	summary, err := b.bankSummary()
	if err != nil || summary.Open+summary.Decided > 0 {
		return err
	}
	for _, a := range summary.Accounts {
		day := int32(a.CompleteUntilMs() / organization.DayMs)
		if day <= 0 {
			continue
		}
		waiting, err := b.askTransfers(query.BankTransfersRequest{AwaitingDay: day})
		if err != nil {
			return err
		}
		for _, t := range waiting {
			if t.Transfer.IBAN != a.Account || t.Amount.Currency != a.Currency {
				continue
			}
			cover := &command.CoverBankTransfers{IBAN: a.Account, FromDay: int32(a.Periods[0].FromMs / organization.DayMs), UntilDay: day}
			if err := b.sendAbout(t.Hold.Order(), cover); err != nil {
				return err
			}
		}
	}
	return nil
}
