package operation

import (
	"cmp"
	"errors"
	"maps"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/office/bankmatch"
	"github.com/holdfast-db/holdfast/internal/process/parallel"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/protocol/organization"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
	"github.com/holdfast-db/holdfast/internal/protocol/traits"
	"github.com/holdfast-db/holdfast/internal/store/person"
)

// This file books bank entries in three steps: the directory stores the decision, the shards book its parts, and the directory notes
// that they have. Only one decision can be stored for an entry, and the shards' commands are safe to repeat. So any call can finish
// what another has begun, even while that still runs.

// payersByEntry has the other party of the entries that a call decides.
type payersByEntry map[holdfast.BankEntryID]person.Payer

// decideAndBook stores new decisions, and books them. It updates the entries.
func (b *bankCall) decideAndBook(action string, entries []organization.BankEntry, payers payersByEntry) error {
	if err := b.encryptPayers(entries, payers); err != nil {
		return err
	}
	if err := b.putBankEntries(action, entries); err != nil {
		return err
	}
	return b.bookDecided(entries, payers)
}

// encryptPayers gives open entries their details, and the parts of payments their payer. A returned refund gets none, because
// that account takes no money.
func (b *bankCall) encryptPayers(entries []organization.BankEntry, payers payersByEntry) error {
	var parts []*organization.BankPart
	var ofParts []person.BuyersPayer
	for i := range entries {
		e := &entries[i]
		if e.State == organization.BankEntryOpen {
			e.Details = b.Vault.EncryptOpenPayer(b.User.Organization, e.ID, payers[e.ID])
			continue
		}
		for k := range e.Parts {
			if p := b.books.Order(e.Parts[k].Order); p != nil && e.Kind == organization.BankPayment && len(e.Parts[k].Payer) == 0 {
				parts = append(parts, &e.Parts[k])
				ofParts = append(ofParts, person.BuyersPayer{Payer: payers[e.ID], Buyer: p.Buyer, Person: p.Person})
			}
		}
	}
	blobs, err := b.Vault.EncryptPayers(b, b.DataClient, ofParts)
	for i, blob := range blobs {
		parts[i].Payer = blob
	}
	return err
}

// A bankStep books one part of an entry.
type bankStep struct {
	entry *organization.BankEntry
	part  organization.BankPart
	payer holdfast.Trait // zero if the IBAN is not known, as when another call has decided the entry
	err   error
}

// bookDecided books those of the entries that are decided, and updates them. The steps of one order keep their sequence. An entry stays
// decided if a shard cannot take it yet.
func (b *bankCall) bookDecided(entries []organization.BankEntry, payers payersByEntry) error {
	stepsOfEntry := make([][]*bankStep, len(entries))
	stepsOfOrder := map[holdfast.OrderID][]*bankStep{}
	for i := range entries {
		for _, part := range entries[i].Parts {
			if entries[i].State == organization.BankEntryDecided {
				step := &bankStep{entry: &entries[i], part: part}
				if iban := payers[entries[i].ID].IBAN; iban != "" && entries[i].Kind == organization.BankPayment {
					step.payer = traits.Hasher(b.Vault.AccountKey).BankAccount(iban)
				}
				stepsOfEntry[i] = append(stepsOfEntry[i], step)
				stepsOfOrder[part.Order] = append(stepsOfOrder[part.Order], step)
			}
		}
	}
	sequences := slices.Collect(maps.Values(stepsOfOrder))
	if err := parallel.Each(len(sequences), func(i int) error { return b.bookSteps(sequences[i]) }); err != nil {
		return &holdfast.Error{Kind: holdfast.Unknown, Op: "book bank entries", Err: err,
			Message: "some entries are not booked yet; repeat the request, which books none twice"}
	}
	var finished []organization.BankEntry
	for i, steps := range stepsOfEntry {
		e := &entries[i]
		if len(steps) > 0 && b.finishEntry(e, steps, payers) {
			finished = append(finished, *e)
			e.Version++
		}
	}
	return b.putBankEntries("", finished)
}

// bookSteps notes the shard's refusals in the steps, and returns any other error.
func (b *bankCall) bookSteps(steps []*bankStep) error {
	var postponed error
	for _, step := range steps {
		if step.err = postponed; step.err == nil {
			step.err = b.bookPart(step.entry, step.part, step.payer)
		}
		if _, isRefusal := errors.AsType[*holdfast.Refusal](step.err); step.err != nil && !isRefusal {
			return step.err
		}
		if !isRefusedForGood(step.err) {
			postponed = step.err
		}
	}
	return nil
}

// isRefusedForGood reports whether every call that books a part gets this refusal. Only then may its money go to another order.
func isRefusedForGood(err error) bool {
	refusal, ok := errors.AsType[*holdfast.Refusal](err)
	final := []holdfast.Outcome{holdfast.OrderUnknown, holdfast.AmountMismatch, holdfast.LedgerFull, holdfast.PaymentFixed}
	return ok && slices.Contains(final, refusal.Outcome)
}

// finishEntry makes an entry booked, or open again with the parts that were booked. It reports false if a step must be repeated.
func (b *bankCall) finishEntry(e *organization.BankEntry, steps []*bankStep, payers payersByEntry) bool {
	var booked []organization.BankPart
	for _, step := range steps {
		if step.err == nil {
			booked = append(booked, step.part)
		} else if !isRefusedForGood(step.err) {
			return false
		}
	}
	e.Parts = booked
	if len(booked) == len(steps) {
		e.State = organization.BankEntryBooked
		e.Details = nil
		return true
	}
	e.State = organization.BankEntryOpen
	e.Reason = bankmatch.Refused
	if payer, isKnown := payers[e.ID]; isKnown {
		e.Details = b.Vault.EncryptOpenPayer(b.User.Organization, e.ID, payer)
	}
	return true
}

func (b *bankCall) bookPart(e *organization.BankEntry, part organization.BankPart, payer holdfast.Trait) error {
	switch e.Kind {
	case organization.BankPayout:
		return b.markPaidOut(holdfast.RefundID{Order: part.Order, Number: part.Refund}, "")
	case organization.BankReversal:
		err := b.reverse(part)
		if errors.Is(err, holdfast.PaymentFixed) { // another call may have been faster
			return b.reverse(part)
		}
		return err
	}
	return b.sendAbout(part.Order, &command.RecordPayment{Order: part.Order, AmountMinor: part.AmountMinor, EvenIfPaid: true,
		BankEntry: e.ID, BookedMs: e.BookedMs, IsReturnedRefund: e.Kind == organization.BankReturnedRefund, Payer: payer})
}

func (b *bankCall) sendAbout(order holdfast.OrderID, cmd command.Command) error {
	event, isOwn := b.events[order.Event()]
	if !isOwn {
		return &holdfast.Refusal{Op: "book bank entry", Outcome: holdfast.OrderUnknown}
	}
	return conn.Of(b.Client).Send(b, event, cmd)
}

// markPaidOut does nothing to a refund that is no longer due.
func (b *bankCall) markPaidOut(id holdfast.RefundID, reference string) error {
	err := b.sendAbout(id.Order, &command.MarkRefunded{Order: id.Order, Refund: id.Number, Reference: reference})
	if errors.Is(err, holdfast.RefundUnknown) {
		return nil
	}
	return err
}

// reverse takes a payment back, unless that is done.
func (b *bankCall) reverse(part organization.BankPart) error {
	payments, err := b.paymentsOf(part.Order)
	if err != nil {
		return err
	}
	err = &holdfast.Refusal{Op: "reverse payment", Outcome: holdfast.PaymentFixed}
	for _, x := range payments {
		if x.BankEntry == part.Reverses && bankmatch.IsLive(x) {
			return b.sendAbout(part.Order, &command.CorrectPayment{Order: part.Order, Payment: x.Number})
		} else if x.BankEntry == part.Reverses {
			err = nil
		}
	}
	return err
}

// decidedEntries returns the entries whose booking was interrupted.
func (b *bankCall) decidedEntries() (all []organization.BankEntry, _ error) {
	q := query.BankEntriesRequest{State: organization.BankEntryDecided, Limit: query.BankEntriesMax}
	for {
		page, err := b.askBankEntries(q)
		all = append(all, page...)
		if err != nil || len(page) < query.BankEntriesMax {
			return all, err
		}
		q.AfterMs = page[len(page)-1].BookedMs
		q.After = page[len(page)-1].ID
	}
}

// finishInterrupted books the entries that are decided. Their sequence within a day is lost, so it puts each reversal after its
// payment, and before the payments that stay.
func (b *bankCall) finishInterrupted() error {
	entries, err := b.decidedEntries()
	if err != nil {
		return err
	}
	isReversed := map[holdfast.BankEntryID]bool{}
	for _, e := range entries {
		for _, part := range e.Parts {
			isReversed[part.Reverses] = true
		}
	}
	rank := func(e *organization.BankEntry) int {
		switch {
		case isReversed[e.ID]:
			return 0
		case e.Kind == organization.BankReversal:
			return 1
		}
		return 2
	}
	slices.SortStableFunc(entries, func(x, y organization.BankEntry) int {
		return cmp.Or(cmp.Compare(x.BookedMs, y.BookedMs), rank(&x)-rank(&y))
	})
	return b.bookDecided(entries, nil)
}
