package fsm

import (
	"iter"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/draw"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/view"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
	"github.com/holdfast-db/holdfast/internal/state/container"
)

// This file has the functions that answer the reads of package query from a shard's state. The node has authorized the
// caller for one event, so a function that looks something up by its id must check that it belongs to that event.

// Answer answers a read. The answer shares no memory that the machine changes later.
func (m *Machine) Answer(c *query.Call, send func(any) error) error {
	if c.OfEvent() && m.event(c.Event) == nil {
		return query.NotFound("event", c.Event)
	}
	return machineAnswers.Run(m, c, send)
}

// Answer answers a read that has the flag query.FromView. It calls send for each page.
func (sv *StateView) Answer(c *query.Call, send func(any) error) error {
	if c.OfEvent() && sv.event(c.Event) == nil {
		return query.NotFound("event", c.Event)
	}
	return viewAnswers.Run(sv, c, send)
}

// machineAnswers run under the shard's lock, so they must be quick.
var machineAnswers = query.Table(
	query.Answer(query.Image, func(m *Machine, c *query.Call, q query.ImageRequest) ([]byte, error) {
		if data := m.image(c.Event, q); data != nil {
			return data, nil
		}
		return nil, &holdfast.Error{Kind: holdfast.NotFound, Message: "the event has no image"}
	}),
	query.Answer(query.Hold, func(m *Machine, c *query.Call, q query.HoldRequest) (a query.HoldAnswer, _ error) {
		h, ok := m.Hold(q.Hold)
		// The shard does not remember the event of a hold that has ended, so it cannot show that hold to a user.
		if !ok && c.User.Role == holdfast.NoRole {
			if a.Ended, ok = m.HoldEndReason(q.Hold); ok {
				return a, nil
			}
		}
		if h.Event.ID != c.Event {
			return query.HoldAnswer{}, query.NotFound("hold", q.Hold)
		}
		h.Remaining = c.Left(h.Remaining)
		if ok && h.State != holdfast.HoldSold {
			record := m.state.holds.At(m.findHold(q.Hold))
			if x := m.state.expectedOf(record); x != nil {
				h.HasPaymentLink = x.isLink()
				h.HasBankTransfer = !x.isLink()
			} else {
				h.OffersBankTransfer = m.offersNewBankTransfer(m.event(c.Event), record)
			}
			h.TypePrices = m.typePrices(m.event(c.Event), h.Seats)
			h.Vouchers = m.vouchersOfHold(m.event(c.Event), record)
			if m.isInBasket(h.ID) {
				m.addBasketToHold(&h)
			}
		}
		if h.State == holdfast.HoldHeld {
			if quote := m.quoteFor(c, query.QuoteRequest{Hold: q.Hold}); quote.Mode != 0 {
				h.Quote = &quote
				h.HasPerson = m.resolvePerson(q.Hold) != 0
			}
		} else if slot := m.findAttempt(q.Hold, h.Attempt); slot != 0 {
			h.Payment = string(m.state.payments.At(slot).ref())
		}
		if slot := m.findAttempt(q.Hold, h.Attempt); slot != 0 {
			h.PaymentRefusal = m.state.payments.At(slot).Refusal
			h.PaymentStartedMs = m.state.payments.At(slot).StartedMs
			h.PaymentEmailHash = m.state.payments.At(slot).EmailHash
		}
		return query.HoldAnswer{Hold: h}, nil
	}),
	query.Answer(query.Quote, func(m *Machine, c *query.Call, q query.QuoteRequest) (holdfast.Quote, error) {
		return m.quoteFor(c, q), nil
	}),
	query.Answer(query.ReturnPreview, func(m *Machine, c *query.Call, q command.ReturnTicket) (holdfast.Outcome, error) {
		q.Event = c.Event
		_, outcome := m.checkReturn(&q)
		return outcome, nil
	}),
	query.Answer(query.Order, func(m *Machine, c *query.Call, q query.OrderRequest) (holdfast.Order, error) {
		o, ok := m.Order(q.Order)
		return o, found(ok && o.Event.ID == c.Event, "order", q.Order)
	}),
	query.Answer(query.Purchase, answerPurchase),
	query.Answer(query.TicketGames, answerTicketGames),
	query.Answer(query.OrderByCode, func(m *Machine, c *query.Call, q query.OrderCodeRequest) (holdfast.Order, error) {
		o, ok := m.OrderByCode(c.Event, q.Code)
		return o, found(ok, "order", q.Code)
	}),
	query.Answer(query.RefundPreview, func(m *Machine, c *query.Call, q command.Refund) (holdfast.RefundPreview, error) {
		q.Event = c.Event
		return m.PreviewRefund(&q), nil
	}),
	query.Answer(query.PostponementPreview, answerPostponementPreview),
	query.Answer(query.OtherDates, answerOtherDates),
	query.Answer(query.PaymentLink, answerPaymentLink),
	query.Answer(query.PaymentLinks, answerPaymentLinks),
	query.Answer(query.BankTransfers, answerBankTransfers),
	query.Answer(query.Voucher, answerVoucher),
	query.Answer(query.IsAttendee, answerIsAttendee),
	query.Answer(query.OpenPayments, answerOpenPayments),
	query.Answer(query.TransfersOfAddress, answerTransfersOfAddress),
	query.Answer(query.Attention, answerAttention),
	query.Answer(query.OrderHistory, answerOrderHistory),
	query.Answer(query.OrderPosition, answerOrderPosition),
	query.Answer(query.ExternalCode, answerExternalCode),
	query.Answer(query.Imports, answerImports),
	query.Answer(query.OrderChanges, answerOrderChanges),
	query.Answer(query.EventsWithOrders, answerEventsWithOrders),
	query.Answer(query.EventsOfAddress, answerEventsOfAddress),
	query.Answer(query.EventsOfOrder, answerEventsOfOrder),
	query.Answer(query.Sellers, answerSellers),
	query.Answer(query.KeyOutcome, func(m *Machine, c *query.Call, q query.KeyRequest) (holdfast.Outcome, error) {
		if first := m.state.requestOutcomes.Find(q.Key, c.Event); first != nil {
			return first.Outcome, nil
		}
		return 0, nil
	}),
	query.Answer(query.OrderReceipts,
		func(m *Machine, c *query.Call, q query.OrderRequest) ([]holdfast.Receipt, error) {
			all, ok := m.OrderReceipts(c.Event, q.Order)
			return all, found(ok, "order", q.Order)
		}),
	query.Answer(query.Person, answerPerson),
	query.Answer(query.Notes, answerNotes),
	query.Answer(query.StoredPersons,
		func(m *Machine, c *query.Call, q query.StoredPersonsRequest) (stored []bool, _ error) {
			for _, id := range q.IDs {
				_, isStored := m.Person(id)
				if x := m.event(c.Event).findExpected(id); x != nil && len(x.Recipient) > 0 {
					isStored = true
				}
				stored = append(stored, isStored || m.mayStoreLater(c.Event, id))
			}
			return stored, nil
		}),
	query.Answer(query.Ballot, answerBallot),
	query.Answer(query.BallotEntry, answerBallotEntry),
	query.Answer(query.Entrants, answerEntrants),
	query.Answer(query.Waitlist, answerWaitlist),
	query.Answer(query.Renewal, answerRenewal),
	query.Answer(query.Rights, answerRights),
	query.Answer(query.AllRights, answerAllRights),
	query.Answer(query.OpenRenewals, answerOpenRenewals),
	query.Answer(query.Code, func(m *Machine, c *query.Call, q query.CodeRequest) (holdfast.Code, error) {
		code, ok := m.Code(c.Event, q.Code)
		if !ok {
			return code, &holdfast.Error{Kind: holdfast.NotFound, Field: "code", Message: holdfast.CodeInvalid.Error()}
		}
		return code, nil
	}),
	query.Answer(query.Invited, func(m *Machine, c *query.Call, q query.InvitedRequest) (invited bool, _ error) {
		if phases := m.event(c.Event).spec.Phases; int(q.Phase) < len(phases) {
			_, invited = slices.BinarySearchFunc(phases[q.Phase].Addresses, q.Address, compareCodes)
		}
		return invited, nil
	}),
	query.Answer(query.Queue, func(m *Machine, c *query.Call, _ query.None) (holdfast.Queue, error) {
		queue, ok := m.Queue(c.Event)
		return queue, found(ok, "queue of", c.Event)
	}),
	query.Answer(query.QueueEntry,
		func(m *Machine, c *query.Call, q query.QueueEntryRequest) (holdfast.QueueEntry, error) {
			entry, ok := m.QueueEntry(c.Event, &command.Proof{QueueNumber: q.Number, Key: q.Key, Path: q.Path, Network: q.Network})
			if !ok {
				return entry, &holdfast.Error{Kind: holdfast.NotFound, Message: holdfast.QueueProofInvalid.Error()}
			}
			entry.Remaining = c.Left(entry.Remaining)
			return entry, nil
		}),
	query.Answer(query.Visitor, func(m *Machine, c *query.Call, q query.VisitorRequest) (holdfast.Visitor, error) {
		v, ok := m.Visitor(c.Event, q.Buyer)
		v.SessionRemaining = c.Left(v.SessionRemaining)
		v.SessionLimitRemaining = c.Left(v.SessionLimitRemaining)
		return v, found(ok, "visitor", q.Buyer)
	}),
	query.Answer(query.Migration, func(m *Machine, _ *query.Call, q query.MigrationRequest) (query.MigrationState, error) {
		migration := m.state.migrations.Of(q.Event)
		if len(migration.Data) > 0 && m.state.clusterVersion < command.ClusterVersion {
			// The export may be in this build's format, which a node with an earlier build cannot import.
			return query.MigrationState{}, &holdfast.Error{Kind: holdfast.Invalid, Message: "the event's migration cannot " +
				"go on during an upgrade; no data is lost: finalize the upgrade or roll it back, and migrate the event again"}
		}
		rest := migration.Data[min(int(q.Offset), len(migration.Data)):]
		return query.MigrationState{Number: migration.Number, To: migration.To, With: migration.With,
			Data: rest[:min(len(rest), command.MigrationPartBytesMax)],
			Full: !m.CanImportEvent(), RestoreEpoch: m.state.restoreEpoch, Suspended: m.state.pausedAfterRestore,
			Progress: m.state.migrations.Progress()}, nil
	}),
	query.Answer(query.Show, func(m *Machine, c *query.Call, _ query.None) (view.Show, error) {
		show, found := m.Show(c.Event)
		if !found {
			return show, query.NotFound("event", c.Event)
		}
		return show, nil
	}),
)

// Sizes of pages. They keep a page well below gRPC's flow-control window.
const (
	// ordersPerPage is kept small, so that encoding or decoding a page does not occupy a CPU long enough to delay holds
	// and sales.
	ordersPerPage = 128
	// personBytesPerPage splits a page of orders further, because one buyer's personal data can take up to 16 KiB.
	personBytesPerPage   = 1 << 20
	codesPerPage         = 2000
	paymentsPerPage      = 1000
	effectsPerPage       = 1000
	doorTicketsPerPage   = 500
	personMatchesPerPage = 2000
	joinBatchesPerPage   = 1000
)

// viewAnswers run on a copy-on-write view, while the shard goes on.
var viewAnswers = query.Table(
	query.Answer(query.ColdFiles, func(sv *StateView, _ *query.Call, _ query.None) ([]query.ColdFileID, error) {
		return sv.state.coldFiles(), nil
	}),
	query.Answer(query.Seats, func(sv *StateView, c *query.Call, _ query.None) (holdfast.SeatMap, error) {
		states, revision, _ := sv.Seats(c.Event)
		return holdfast.SeatMap{Revision: revision, States: states}, nil
	}),

	query.Pages(query.OrdersOf,
		func(sv *StateView, c *query.Call, q query.OrdersOfRequest, send func([]holdfast.Order) error) error {
			return query.InPages(sv.ordersOfAddress(c.Event, q, c.Pause), ordersPerPage, nil, send)
		}),

	query.Pages(query.Orders,
		func(sv *StateView, c *query.Call, q query.OrdersRequest, send func([]holdfast.Order) error) error {
			orders := sv.Orders(c.Event)
			if q.Code != nil {
				withCode := sv.state.accessCodes.HoldsWith(sv.event(c.Event).index, *q.Code)
				if len(withCode) == 0 {
					return send(nil)
				}
				orders = sv.ordersWhere(c.Event, func(o *orderRecord) bool {
					return withCode[sv.state.holds.At(o.Hold).ID]
				})
			}
			return query.InPages(orders, ordersPerPage, nil, send)
		}),

	query.Pages(query.Report, func(sv *StateView, c *query.Call, q query.Range, send func(query.OrderPage) error) error {
		return sv.sendOrders(c.Event, q, false, c.Pause, send)
	}),

	query.Pages(query.ReportWithPersons,
		func(sv *StateView, c *query.Call, q query.Range, send func(query.OrderPage) error) error {
			return sv.sendOrders(c.Event, q, true, c.Pause, send)
		}),

	query.Pages(query.PersonsOf,
		func(sv *StateView, c *query.Call, q query.PersonsOfRequest, send func([]query.PersonMatch) error) error {
			matches := sv.state.personsOf(sv.event(c.Event), q.EmailHash)
			return query.InPages(slices.Values(matches), personMatchesPerPage, nil, send)
		}),

	query.Pages(query.DoorList,
		func(sv *StateView, c *query.Call, _ query.None, send func([]holdfast.DoorTicket) error) error {
			return query.InPages(sv.DoorList(c.Event), doorTicketsPerPage, nil, send)
		}),

	query.Pages(query.ExternalTickets,
		func(sv *StateView, c *query.Call, _ query.None, send func([]holdfast.ExternalTicket) error) error {
			return query.InPages(sv.ExternalTickets(c.Event), doorTicketsPerPage, nil, send)
		}),
	query.Answer(query.CodePool, answerCodePool),
	query.Pages(query.Payables, answerPayables),
	query.Pages(query.ImportedTickets, answerImportedTickets),
	query.Pages(query.ImportConflicts, answerImportConflicts),

	query.Answer(query.Scans, func(sv *StateView, c *query.Call, q query.ScansRequest) (query.ScanPage, error) {
		return sv.Scans(c.Event, q, c.Pause), nil
	}),

	query.Answer(query.Attendance, func(sv *StateView, c *query.Call, _ query.None) (holdfast.Attendance, error) {
		return sv.Attendance(c.Event), nil
	}),

	query.Answer(query.OrderFeed, answerOrderFeed),
	query.Answer(query.BallotDemand, answerBallotDemand),
	query.Pages(query.BallotRecord, answerBallotRecord),
	query.Pages(query.WishBallot, answerWishBallot),
	query.Answer(query.Review, answerReview),

	query.Pages(query.Codes, func(sv *StateView, c *query.Call, q query.Range, send func([]holdfast.Code) error) error {
		return query.InPages(sv.Codes(c.Event, q), codesPerPage, nil, send)
	}),

	query.Pages(query.DrawRecord, func(sv *StateView, c *query.Call, _ query.None, send func(draw.Record) error) error {
		record, ok := sv.DrawRecord(c.Event)
		if !ok {
			return query.NotFound("draw of", c.Event)
		}
		return query.InPages(slices.Values(record.Batches), joinBatchesPerPage, nil, func(part []draw.JoinBatch) error {
			page := *record
			page.Batches = part
			record.Weights = draw.Weights{} // only the first page has them
			return send(page)
		})
	}),

	query.Pages(query.Payments,
		func(sv *StateView, c *query.Call, _ query.None, send func(holdfast.EventPayments) error) error {
			s := &sv.state
			page := holdfast.EventPayments{WallClock: holdfast.WallTime(s.wallMs), Suspended: s.pausedAfterRestore,
				Currency: sv.event(c.Event).spec.Currency, Ledger: s.eventLedger(sv.event(c.Event))}
			page.Cluster = c.Cluster
			page.RestoreEpoch = s.restoreEpoch
			if s.restoredToMs != 0 {
				page.RestoredTo = holdfast.WallTime(s.restoredToMs)
			}
			return query.InPages(sv.Payments(c.Event), paymentsPerPage, nil, func(part []holdfast.Payment) error {
				page.Payments = part
				return send(page)
			})
		}),

	query.Answer(query.Progress, func(sv *StateView, c *query.Call, _ query.None) (holdfast.RefundProgress, error) {
		return sv.Progress(c.Event), nil
	}),

	query.Answer(query.VoucherTotals, answerVoucherTotals),
	query.Answer(query.Statement, func(sv *StateView, c *query.Call, q query.StatementRequest) (view.Statement, error) {
		if q.WithoutSeasons {
			return sv.statementWithoutSeasons(c.Event, c.Pause), nil
		}
		return sv.statement(c.Event, c.Pause), nil
	}),
	query.Answer(query.SeasonRevenue, func(sv *StateView, c *query.Call, _ query.None) (view.SeasonRevenue, error) {
		return sv.SeasonRevenue(c.Event, c.Pause), nil
	}),
	query.Answer(query.Affected, func(sv *StateView, c *query.Call, q query.AffectedRequest) (holdfast.Affected, error) {
		return sv.Affected(c.Event, q.AllDates), nil
	}),

	query.Answer(query.Messages, func(sv *StateView, c *query.Call, _ query.None) ([]holdfast.Message, error) {
		return sv.Messages(c.Event), nil
	}),

	query.Answer(query.Effects, func(sv *StateView, _ *query.Call, q query.EffectsRequest) (query.EffectPage, error) {
		effects := sv.Effects(q.From, effectsPerPage+1)
		if len(effects) > effectsPerPage {
			return query.EffectPage{Effects: effects[:effectsPerPage], Next: effects[effectsPerPage].ID}, nil
		}
		return query.EffectPage{Effects: effects}, nil
	}),
)

// found returns nil if ok is true, and otherwise the error for something that does not exist.
func found[ID interface{ String() string }](ok bool, noun string, id ID) error {
	if ok {
		return nil
	}
	return query.NotFound(noun, id)
}

// quoteFor returns the price of a hold of the call's event, with the identity that its payment needs.
func (m *Machine) quoteFor(c *query.Call, q query.QuoteRequest) holdfast.Quote {
	quote, outcome := m.quoteView(c.Event, q)
	if outcome != holdfast.OK {
		quote.Refused = outcome
	}
	if e := m.event(c.Event); e != nil && q.Attempt != 0 {
		quote.Mode = e.paymentRules.Mode
		quote.Account = e.paymentRules.Account
		quote.CaptureMethod = 0
		if slot := m.findAttempt(q.Hold, q.Attempt); slot != 0 && m.state.payments.At(slot).Event == e.index {
			quote.CaptureMethod = m.state.payments.At(slot).Capture
		}
	}
	quote.Cluster = c.Cluster
	quote.RestoreEpoch = m.state.restoreEpoch
	return quote
}

// ordersWhere returns the orders of an event that match, in the order of sale.
func (sv *StateView) ordersWhere(id holdfast.EventID, matches func(*orderRecord) bool) iter.Seq[holdfast.Order] {
	return func(yield func(holdfast.Order) bool) {
		s := &sv.state
		e := sv.event(id)
		if e == nil {
			return
		}
		for slot, o := range s.ordersOf(e) {
			if matches(o) && !yield(s.orderView(slot)) {
				return
			}
		}
	}
}

// ordersOfAddress returns the orders that were placed with an address. For a holder, it returns those with a ticket that
// was transferred to the address, each with only those transfers. It calls step for each order that it looks at.
func (sv *StateView) ordersOfAddress(id holdfast.EventID, q query.OrdersOfRequest, step func()) iter.Seq[holdfast.Order] {
	isOfOthers := func(t holdfast.Transfer) bool {
		return t.State != holdfast.TransferAccepted || t.EmailHash != q.EmailHash
	}
	return func(yield func(holdfast.Order) bool) {
		e := sv.event(id)
		for position := range sv.state.orderIndex.OrdersWithAddress(q.EmailHash, id) {
			if int(position) >= len(e.orders) {
				return // Check reports it
			}
			step()
			o := sv.state.orderView(e.orders[position])
			matches := o.EmailHash == q.EmailHash
			if q.AsHolder {
				o.Transfers = slices.DeleteFunc(o.Transfers, isOfOthers)
				matches = len(o.Transfers) > 0
			}
			if matches && !yield(o) {
				return
			}
		}
	}
}

// sendOrders sends a range of the orders of an event, if wanted with the personal data of their buyers and holders, in
// pages of at most ordersPerPage orders and about personBytesPerPage. It calls step for each order.
func (sv *StateView) sendOrders(id holdfast.EventID, q query.Range, withPersons bool, step func(),
	send func(query.OrderPage) error) error {
	s := &sv.state
	var page query.OrderPage
	e, view := sv.ordersToRead(id, q.Season)
	if e == nil {
		return send(page)
	}
	slots := e.orders
	first, end := q.Within(len(slots))
	size := 0
	for slot, record := range container.Each(&s.orders, slots[first:end]) {
		if len(page.Orders) == ordersPerPage || size >= personBytesPerPage {
			if err := send(page); err != nil {
				return err
			}
			page = query.OrderPage{}
			size = 0
		}
		step()
		o := view(slot)
		page.Orders = append(page.Orders, o)
		if !withPersons {
			continue
		}
		buyer := s.buyerOf(record)
		page.Persons = append(page.Persons, buyer)
		size += len(buyer)
		for _, holder := range s.holdersAmong(record, o.Tickets) {
			page.Holders = append(page.Holders, holder)
			size += len(holder.Person)
		}
	}
	return send(page)
}
