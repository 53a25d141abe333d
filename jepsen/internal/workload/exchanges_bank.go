package workload

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/holdfast-db/holdfast/client/admin"
	organizerapi "github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/office/operation"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/simulation/visitor"
	"github.com/holdfast-db/holdfast/internal/store/person"
	"github.com/holdfast-db/holdfast/internal/testkit/testbank"
)

// This file has the bank account of the workload "exchanges". Buyers pay into it, and holdfast learns of that only from
// statements. Each chain imports them, and creates SEPA files, whenever it likes. Faults may interrupt any of these calls, so a
// chain ignores their errors: what the account has must be in the books in the end.

const entriesPerStatement = 12 // so that statements overlap

// openOffice founds an organization with the name of the show. Rounds overlap, and each has a bank account of its own, which
// must not be offered another round's SEPA file.
func (load *exchangeLoad) openOffice(ctx context.Context, e *Env) error {
	vault := person.NewVault(e.Shop.MasterKeys, person.StoreOf(e.Client))
	load.office = operation.New(operation.Config{DataClient: e.Client, Vault: vault, NoRateLimit: true}).AsOperator(load.show)
	return admin.Of(e.Client).PutOrganization(ctx, holdfast.Organization{Name: load.show, PaymentAccounts: []string{e.Shop.Account}})
}

func (c *chain) sellByInvoice() {
	h, ok := c.holdAtCounter(&command.StaffHold{Selections: generalTickets(c.random.IntN(addOnSection), c.record.Tickets)})
	sale := &command.Sell{Hold: h.ID, SaleKind: holdfast.SoldByInvoice, InvoiceOpen: true, Amount: h.Total()}
	if !ok || c.staff.submit(sale).Outcome != holdfast.OK {
		return
	}
	if orders := readPurchase(c.staff, h.ID.Order().String()).Orders; len(orders) > 0 {
		c.payInFull("invoice", h.ID, orders[0].Entries[0].Receipt, sale.Amount.AmountMinor)
	}
}

// buyByTransfer sells by invoice if the checkout offers no transfer.
func (c *chain) buyByTransfer() {
	ctx, cancel := context.WithTimeout(c.staff.ctx, webStepTimeout)
	defer cancel()
	hold, err := c.holdOnline(ctx)
	if c.failed(err) {
		return
	}
	id := c.holdID(hold.ID)
	if c.failed(c.buyer.ChooseTransfer(ctx, hold.ID, visitor.NumberedBuyer(c.number))) {
		c.buyer = nil
		c.sellByInvoice()
		return
	}
	link, err := c.load.Client.GetPaymentLink(ctx, c.load.event, id) // in place of the email
	if err != nil {
		return
	}
	c.load.mu.Lock()
	c.load.transfers = append(c.load.transfers, id)
	c.load.mu.Unlock()
	reference := link.Transfer.Reference
	switch {
	case c.staff.submit(&command.DecideBankTransfer{Hold: id, Confirm: reference}).Outcome != holdfast.OK:
	case c.random.IntN(3) == 0:
		c.payAndCancel(id, reference.String(), link.Amount.AmountMinor)
	default:
		c.payInFull("buyer's transfer", id, reference.String(), link.Amount.AmountMinor)
	}
}

// payInFull pays at once, in parts, too much, or twice.
func (c *chain) payInFull(what string, hold holdfast.HoldID, reference string, total int64) {
	step := c.agree(what, hold, 0)
	step.Done = true
	plans := [][]int64{{total}, {total / 3, total - total/3}, {total / 2, total/2 + 501}, {total, total}}
	for _, minor := range plans[c.random.IntN(len(plans))] {
		step.Agreed += minor
		c.transfer(reference, minor)
	}
}

// payAndCancel sends a part and cancels. Sometimes the rest follows.
func (c *chain) payAndCancel(hold holdfast.HoldID, reference string, total int64) {
	c.record.Tickets = 0
	step := c.agree("cancelled transfer", hold, total/2)
	step.Done = true
	c.transfer(reference, total/2)
	if c.staff.submit(&command.DecideBankTransfer{Hold: hold}).Outcome == holdfast.OK && c.random.IntN(2) == 0 {
		step.Agreed = total
		c.transfer(reference, total-total/2)
	}
}

func (c *chain) transfer(reference string, minor int64) {
	c.load.account.Receive(testbank.Entry{AmountMinor: minor, IBAN: testbank.NumberedIBAN(c.number), Text: reference})
	ctx, cancel := context.WithTimeout(c.staff.ctx, staffTimeout)
	defer cancel()
	_, _ = c.load.importStatement(ctx, entriesPerStatement)
}

// payRefunds sometimes pays what is due, in all purchases.
func (c *chain) payRefunds() {
	if c.random.IntN(2) == 0 {
		ctx, cancel := context.WithTimeout(c.staff.ctx, staffTimeout)
		defer cancel()
		_ = c.load.payWithFiles(ctx, c.random.IntN(2) == 0)
	}
}

func (load *exchangeLoad) importStatement(ctx context.Context, entries int) (organizerapi.BankImport, error) {
	statement, err := load.account.Statement(entries)
	if err != nil {
		return organizerapi.BankImport{}, err
	}
	return organizerapi.ImportBankStatement.Call(ctx, load.office, statement)
}

// payWithFiles creates a file if a refund is in none, and gives the bank each file that is not paid. Those that are not
// confirmed are left to the next statement.
func (load *exchangeLoad) payWithFiles(ctx context.Context, confirms bool) error {
	list, err := organizerapi.ListBankRefunds.Call(ctx, load.office, organizerapi.None{})
	if err != nil {
		return err
	}
	for _, refund := range list.Items {
		if refund.File == "" && refund.Obstacle == "" {
			file, err := organizerapi.CreateRefundFile.Call(ctx, load.office, organizerapi.RefundFileRequest{})
			if err != nil {
				return err
			}
			list.Files = append(list.Files, file)
			break
		}
	}
	for _, file := range list.Files {
		ref := organizerapi.RefundFileRef{File: file.ID}
		document, err := organizerapi.DownloadRefundFile.Call(ctx, load.office, ref)
		if err == nil {
			_, err = load.account.Execute(document)
		}
		if err == nil && confirms {
			_, err = organizerapi.ConfirmRefundFile.Call(ctx, load.office, ref)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// importAll imports the statement of the whole run, of which no entry may need staff.
func (load *exchangeLoad) importAll(s *script) {
	entries := len(load.account.Entries())
	if entries == 0 {
		return
	}
	s.retry("import the whole statement", func(ctx context.Context) error {
		result, err := load.importStatement(ctx, entries)
		for _, e := range result.Items {
			if len(e.Orders) == 0 || e.Reason != "" {
				return fmt.Errorf("an entry is not booked: %+v", e)
			}
		}
		return err
	})
}

// endTransfers cancels those whose buyers have lost an answer, and adds the days on which parts have arrived.
func (load *exchangeLoad) endTransfers(s *script, days map[time.Time]bool) {
	for _, hold := range load.transfers {
		s.retry("read a transfer", func(ctx context.Context) error {
			link, err := s.Client.GetPaymentLink(ctx, s.event, hold)
			if errors.Is(err, holdfast.NotFound) { // it has ended unconfirmed
				return nil
			} else if err != nil {
				return err
			}
			for _, part := range link.Transfer.Parts {
				days[part.At.UTC().Truncate(24*time.Hour)] = true
			}
			if link.State == holdfast.PaymentLinkOpen {
				s.submit(&command.CancelPaymentLink{Hold: hold})
			}
			return nil
		})
	}
}

// closeAccount pays all refunds that are due, and adds the account to the books.
func (load *exchangeLoad) closeAccount(s *script) {
	s.retry("pay the refunds", func(ctx context.Context) error {
		return load.payWithFiles(ctx, false)
	})
	load.importAll(s)
	for _, e := range load.account.Entries() {
		load.addToTill(holdfast.ByBankTransfer, e.AmountMinor)
		if e.AmountMinor < 0 {
			load.books.BankDebits++
		}
	}
}
