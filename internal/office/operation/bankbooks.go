package operation

import (
	"cmp"
	"errors"
	"maps"
	"math"
	"slices"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/view"
	"github.com/holdfast-db/holdfast/internal/office/bankmatch"
	"github.com/holdfast-db/holdfast/internal/process/parallel"
	"github.com/holdfast-db/holdfast/internal/protocol/apierror"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/protocol/organization"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
	"github.com/holdfast-db/holdfast/internal/web/budget"
)

// This file reads what the operations on bank statements work with: the directory's records, and the payables of events.

// bankCall is a call about the bank records of one organization.
type bankCall struct {
	*Call
	books bankmatch.Books
	// events has all of the organization's. DataClient sees other organizations too, so nothing is read or booked outside these.
	events map[holdfast.EventID]holdfast.EventRef
	isRead map[holdfast.EventID]bool // books has its payables
	// hasExpired marks the transfers in books that have lost their seats, and have no order.
	hasExpired map[holdfast.OrderID]bool
}

// handleBank is handle for an operation that reads orders or files of refunds. Their work grows with the organization.
func handleBank[In, Out any](op organizer.Operation[In, Out], execute func(*bankCall, *In) (Out, error)) {
	handleOrganization(op, func(c *Call, in *In) (out Out, _ error) {
		if op.Row.Needs&organizer.MasterKeys != 0 && c.Vault == nil {
			return out, apierror.Invalid("master-keys-file", "payers' details need the master keys; nothing was changed")
		}
		done, err := c.begin(budget.Search, 0)
		if err != nil {
			return out, err
		}
		defer done()
		b := &bankCall{Call: c, events: map[holdfast.EventID]holdfast.EventRef{}, isRead: map[holdfast.EventID]bool{},
			hasExpired: map[holdfast.OrderID]bool{}}
		if err := parallel.Do(b.readEvents, b.readFiles); err != nil {
			return out, err
		}
		return execute(b, in)
	})
}

func (b *bankCall) readEvents() error {
	events, err := b.DataClient.FindEvents(b, holdfast.EventFilter{Organization: b.User.Organization})
	for _, e := range events {
		b.events[e.ID] = e.EventRef
	}
	return err
}

func (b *bankCall) readFiles() (err error) {
	b.books.Files, err = b.refundFiles()
	return err
}

func (c *Call) refundFiles() ([]organization.RefundFile, error) {
	return conn.AskDirectory(c, c.Client, query.RefundFiles, query.BankRequest{Organization: c.User.Organization})
}

func (c *Call) bankSummary() (query.BankSummary, error) {
	return conn.AskDirectory(c, c.Client, query.Bank, query.BankRequest{Organization: c.User.Organization})
}

// organization returns the caller's or, for an operator who names none, that of the call's event.
func (c *Call) organization() string {
	if c.User.Organization == "" && c.Event != nil {
		return c.Event.Spec.Organization
	}
	return c.User.Organization
}

func (c *Call) askBankEntries(q query.BankEntriesRequest) ([]organization.BankEntry, error) {
	q.Organization = c.organization()
	return conn.AskDirectory(c, c.Client, query.BankEntries, q)
}

// storedBankEntries returns those of some entries that the directory has.
func (c *Call) storedBankEntries(ids []holdfast.BankEntryID) (map[holdfast.BankEntryID]organization.BankEntry, error) {
	stored := map[holdfast.BankEntryID]organization.BankEntry{}
	for some := range slices.Chunk(ids, query.BankEntriesMax) {
		found, err := c.askBankEntries(query.BankEntriesRequest{IDs: some})
		if err != nil {
			return nil, err
		}
		for _, e := range found {
			stored[e.ID] = e
		}
	}
	return stored, nil
}

func (c *Call) putBankRecords(put command.PutBankRecords) error {
	put.Organization = c.User.Organization
	err := conn.Of(c.Client).SubmitToDirectory(c, &put)
	if refusal, ok := errors.AsType[*holdfast.Refusal](err); ok && refusal.Outcome == holdfast.OrganizationFull {
		refusal.Reason = "the organization has reached its limit of bank entries or refunds in files: dismiss open entries, which frees " +
			"their texts; all are deleted after 400 days"
	}
	return err
}

// putBankEntries stores the next version of entries, in their order, with as many commands as they need. action is for the audit log.
func (c *Call) putBankEntries(action string, entries []organization.BankEntry) error {
	for len(entries) > 0 {
		count := 0
		bytes := 0
		for count < min(len(entries), command.BankEntriesPerCommandMax) {
			bytes += entries[count].Bytes()
			if count > 0 && bytes > command.BankBytesPerCommandMax {
				break
			}
			entries[count].Version++
			count++
		}
		if err := c.putBankRecords(command.PutBankRecords{Action: action, Entries: entries[:count]}); err != nil {
			return err
		}
		action = ""
		entries = entries[count:]
	}
	return nil
}

// payables reads those of an event, or only one order. It finds none in another organization's event.
func (b *bankCall) payables(event holdfast.EventID, order holdfast.OrderID) (all []*query.Payable, _ error) {
	ref, isOwn := b.events[event]
	if !isOwn {
		return nil, nil
	}
	for p, err := range conn.Items(b, b.DataClient, ref, query.Payables, query.PayablesRequest{Order: order}) {
		if errors.Is(err, holdfast.NotFound) { // a draft was deleted meanwhile
			return nil, nil
		} else if err != nil {
			return nil, err
		}
		all = append(all, &p)
	}
	return all, nil
}

// readPayables adds the payables of some events to the books.
func (b *bankCall) readPayables(events []holdfast.EventID) error {
	const atOnce = 4 // each may make a node load the file of an offloaded event
	slices.Sort(events)
	events = slices.DeleteFunc(slices.Compact(events), func(id holdfast.EventID) bool { return b.isRead[id] || b.events[id].ID == 0 })
	for some := range slices.Chunk(events, atOnce) {
		found := make([][]*query.Payable, len(some))
		err := parallel.Each(len(some), func(i int) (err error) {
			found[i], err = b.payables(some[i], holdfast.OrderID{})
			return err
		})
		if err != nil {
			return err
		}
		for i, event := range some {
			b.isRead[event] = true
			for _, p := range found[i] {
				b.books.Add(p)
			}
		}
	}
	return nil
}

// eventsThatNeed returns at least the events whose attention satisfies a condition. Every open invoice counts as overdue.
func (b *bankCall) eventsThatNeed(condition func(view.Attention) bool) (events []holdfast.EventID, _ error) {
	parts, err := conn.AskShards(b, b.Client, query.Attention, query.AttentionRequest{Organization: b.User.Organization, NowMs: math.MaxInt64})
	for _, part := range parts {
		if len(part.Answer) == query.AttentionEventsMax { // it may lack some
			return slices.Collect(maps.Keys(b.events)), nil
		}
		for _, e := range part.Answer {
			if condition(e.Attention) {
				events = append(events, e.ID)
			}
		}
	}
	return events, err
}

// showBankOrder describes an order as far as the books know it.
func (b *bankCall) showBankOrder(id holdfast.OrderID, amount holdfast.Money) organizer.BankOrder {
	out := organizer.BankOrder{Event: cmp.Or(b.events[id.Event()].Name, id.Event().String()), Order: id.String(), Amount: amount}
	if p := b.books.Order(id); p != nil {
		out.Invoice = p.Reference
		if p.Code != 0 { // a transfer has none before its order
			out.Code = p.Code.String()
		}
	}
	return out
}

// readNamed adds all that some texts may refer to to the books.
func (b *bankCall) readNamed(texts ...string) error {
	var events []holdfast.EventID
	for _, text := range texts {
		events = append(events, b.books.EventsOf(text)...)
	}
	if err := b.readPayables(events); err != nil {
		return err
	}
	return b.readTransfers(texts)
}
