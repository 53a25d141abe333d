package workload

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/office/eventplan"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
)

// eventLife is a workload that takes events from the draft to the cancellation and out of memory, and migrates them between the
// shards on the way. It sends the commands that are rare in a sale. After each stage, the whole event must be as the script expects.
var eventLife = Workload{
	Name: "event-life",
	Start: func(_ context.Context, e *Env) (Job, error) {
		// The large image makes a migration need several parts.
		small := func(s *script) { (&life{script: s}).play("life-small", 100) }
		large := func(s *script) { (&life{script: s}).play("life-large", command.MigrationPartBytesMax) }
		return startScripts(e, "event-life", e.Length/150, small, large, playCounter, playShow, playShowRecord, playFestival, playTour,
			playUpgrade, playEveryKind), nil
	},
}

// A life is the script of one event, with the state that the event must have.
type life struct {
	*script
	firstRef holdfast.EventRef // names the shard from before all migrations; reads use it, so they must be redirected
	spec     eventspec.Spec    // only Status and Details are kept up to date
	image    []byte
	code     holdfast.AccessCode
	seats    [lifeSeats]holdfast.SeatState
	orders   map[holdfast.OrderID]*orderFacts
	codeUses int
	disputes holdfast.DisputeID // so far
}

// lifeSeats is the number of seats. The last two are for the press.
const lifeSeats = 8

// orderFacts is what the script knows of an order. Amounts are in minor units.
type orderFacts struct {
	Seats                            []holdfast.SeatIndex
	Captured, Owed, Refunded, Manual int64
	Disputed                         bool
}

func (l *life) play(name string, imageBytes int) {
	var noCode holdfast.AccessCode
	l.draft(name, imageBytes)
	l.send(holdfast.OK, &command.PublishEvent{})
	l.spec.Status = eventspec.StatusPublished
	l.send(holdfast.EventConflict, &command.DeleteEvent{})
	l.send(holdfast.OK, &command.SetSale{State: holdfast.SaleOpen})
	l.verify()

	l.abandonPayments(l.hold(holdfast.OK, noCode, 5))
	reseated := l.buy(l.hold(holdfast.OK, noCode, 0, 1))
	returned := l.buy(l.hold(holdfast.OK, noCode, 2, 3))
	l.codeUses++
	press := l.buy(l.hold(holdfast.OK, l.code, 6))
	l.hold(holdfast.CodeUsedUp, l.code, 7)
	l.send(holdfast.EventNotFinished, &command.OffloadEvent{})
	l.importAndCancel(7)
	l.reseat(reseated)
	l.send(holdfast.OK, &command.WithdrawConsent{Order: reseated.hold.Order()})
	l.dispute(press)
	offer := l.joinWaitlist()
	l.send(holdfast.ReturnNotAllowed, &command.ReturnOrder{Order: returned.hold.Order()})
	l.postpone()
	l.migrate()

	l.send(holdfast.OK, &command.ReturnOrder{Order: returned.hold.Order()})
	*l.order(returned) = orderFacts{Captured: 2 * price, Owed: 2 * price}
	l.setSeats(holdfast.Held, returned.seats...) // they are offered at once
	l.verify()
	offered := purchase{holdfast.BuyerOf("opens the email"), offer, returned.seats}
	l.send(holdfast.OK, &command.ClaimOffer{Hold: offer, Buyer: offered.buyer})
	l.buy(offered)
	l.refundFails(returned)
	l.migrate()
	l.cancel(reseated, press, offered)

	l.offload()
	l.dispute(press) // the leader must reload the event
	l.offload()
}

// draft creates the event, deletes it, and creates it again under the same name.
func (l *life) draft(name string, imageBytes int) {
	l.spec = l.scriptSpec(name, lifeSeats)
	l.orders = map[holdfast.OrderID]*orderFacts{}
	l.image = append(make([]byte, imageBytes), l.spec.Name...)
	l.code = eventspec.AccessCodeOf(l.spec.Name)
	l.spec.Status = eventspec.StatusDraft
	l.spec.TimeZone.Name = "UTC"
	l.spec.Allocations = []eventspec.Allocation{{Name: "press"}}
	l.spec.Details = eventspec.Details{Venue: eventspec.Venue{Name: "Old Hall"}, Starts: l.inYears(1),
		Image: eventspec.Image{Hash: sha256.Sum256(l.image), Width: 1, Height: 1}}
	l.create(l.spec)
	deleted := l.event
	l.step("delete", func(ctx context.Context) error {
		if err := eventplan.Delete(ctx, l.Client, deleted); !errors.Is(err, holdfast.NotFound) {
			return err
		}
		return nil // a try without an answer has deleted it
	})
	l.create(l.spec)
	l.expect("the name of a deleted event gets a new id", l.event.ID != deleted.ID, true)
	l.firstRef = l.event
	l.send(holdfast.OK, &command.PutImage{Data: l.image})
	l.send(holdfast.OK, &command.Allocate{Allocation: "press", Seats: []holdfast.SeatIndex{6, 7}})
	l.send(holdfast.OK, &command.PutCodes{
		CodeTerms: holdfast.CodeTerms{Allocation: 1, UsesMax: 1},
		Codes:     []holdfast.AccessCode{l.code},
	})
	l.setSeats(holdfast.Available, 0, 1, 2, 3, 4, 5, 6, 7)
	l.verify()
}

// inYears returns a time that no fault of the clocks reaches.
func (l *life) inYears(n int) eventspec.LocalTime {
	return eventspec.LocalTime{UnixMs: l.Began.AddDate(n, 0, 0).Truncate(time.Minute).UnixMilli()}
}

func (l *life) setSeats(to holdfast.SeatState, seats ...holdfast.SeatIndex) {
	for _, seat := range seats {
		l.seats[seat] = to
	}
}

func (l *life) order(p purchase) *orderFacts { return l.orders[p.hold.Order()] }

func (l *life) buy(p purchase) purchase {
	l.sell(p)
	l.complete(holdfast.EffectCapture, p)
	l.setSeats(holdfast.Sold, p.seats...)
	l.orders[p.hold.Order()] = &orderFacts{Seats: p.seats, Captured: p.total().AmountMinor}
	l.verify()
	return p
}

// importAndCancel imports a ticket that its seller then cancels. Its record and the pool go along with the event from then on.
func (l *life) importAndCancel(seat holdfast.SeatIndex) {
	id := holdfast.NewImportedOrderID(l.event.ID, time.Now(), [16]byte{})
	origin := holdfast.Import{ID: "old:1", PriceMinor: 100, State: holdfast.ImportValid}
	l.send(holdfast.OK, &command.AddToCodePool{Codes: []string{"40001", "40002"}})
	l.send(holdfast.OK, &command.ImportOrder{Order: id, Tickets: []command.ImportedTicket{{Import: origin, Code: "old-code", Seat: seat}}})
	origin.State = holdfast.ImportCancelled
	l.send(holdfast.OK, &command.UpdateImport{Import: origin})
	l.orders[id] = &orderFacts{}
	l.verify()
}

// abandonPayments ends a hold without a sale. A payment that still arrives must be voided.
func (l *life) abandonPayments(p purchase) {
	l.send(holdfast.OK, &command.BeginPayment{Buyer: p.buyer, Hold: p.hold, Attempt: 1, Amount: p.total(),
		Capture: holdfast.CaptureManual})
	l.send(holdfast.OK, &command.AttachPayment{Hold: p.hold, Attempt: 1, Payment: p.payment()})
	l.send(holdfast.OK, &command.CancelPayment{Buyer: p.buyer, Hold: p.hold})
	l.send(holdfast.OK, &command.FailPayment{Hold: p.hold, Attempt: 1, Payment: p.payment()})
	l.send(holdfast.OK, &command.Release{Buyer: p.buyer, Hold: p.hold})
	l.send(holdfast.OK, &command.ReportUnmatchedPayment{Hold: p.hold, Attempt: 2, Payment: p.payment() + "_late",
		Amount: p.total(), Mode: holdfast.ModeTest, Account: scriptAccount})
	l.send(holdfast.OK, &command.AckEffect{
		Effect: l.effect(holdfast.EffectVoid, p.hold).ID,
		Result: holdfast.EffectDone,
		Amount: euroCents(0),
	})
	l.verify()
}

// reseat moves the ticket for seat 1 to seat 4, and blocks what is left for the public.
func (l *life) reseat(p purchase) {
	from := []holdfast.SeatIndex{1}
	l.send(holdfast.OK, &command.GiveOutTickets{Order: p.hold.Order()})
	l.send(holdfast.OK, &command.ReportBounce{Order: p.hold.Order(), Reason: holdfast.NotificationPaid})
	l.step("subscribe", func(ctx context.Context) error {
		_, err := conn.Of(l.Client).SubmitToShard(ctx, l.event.Shard, &command.Subscribe{Organization: "without-events"})
		return err
	})
	l.send(holdfast.OK, &command.CorrectPerson{Order: p.hold.Order(), Ciphertext: []byte("corrected")})
	l.send(holdfast.OK, &command.AddNote{Order: p.hold.Order(), Ciphertext: []byte("kept")})
	l.send(holdfast.OK, &command.AddNote{Order: p.hold.Order(), Ciphertext: []byte("removed")})
	l.send(holdfast.OK, &command.RemoveNote{Order: p.hold.Order(), Note: 2})
	l.send(holdfast.OK, &command.UpdateMetadata{Order: p.hold.Order(), Metadata: []command.MetadataPair{{Key: "crm_id", Value: "4711"}}})
	l.send(holdfast.SeatTaken, &command.ReseatOrder{Order: p.hold.Order(), From: from, To: []holdfast.SeatIndex{2}})
	l.send(holdfast.OK,
		&command.ReseatOrder{Order: p.hold.Order(), From: from, To: []holdfast.SeatIndex{4}, Block: true})
	l.send(holdfast.OK, &command.Block{Seats: []holdfast.SeatIndex{5}})
	l.order(p).Seats = []holdfast.SeatIndex{0, 4}
	l.setSeats(holdfast.Sold, 4)
	l.setSeats(holdfast.Blocked, 1, 5)
	l.verify()
}

func (l *life) dispute(p purchase) {
	l.disputes++
	for _, state := range []holdfast.DisputeState{holdfast.DisputeOpened, holdfast.DisputeWon} {
		l.send(holdfast.OK, &command.Dispute{Dispute: l.disputes, State: state, Amount: p.total(), Payment: p.payment()})
		l.order(p).Disputed = state == holdfast.DisputeOpened
		l.verify()
	}
}

// joinWaitlist has three people wait for two seats. The first leaves again, and staff remove the second. It returns the id of
// the third's offer.
func (l *life) joinWaitlist() (offer holdfast.HoldID) {
	for person := range byte(3) {
		offer = holdfast.NewOfferID(l.event.ID, l.Began, [6]byte{1 + person})
		l.send(holdfast.OK, &command.JoinWaitlist{Proof: command.Proof{Key: holdfast.QueueKey{1 + person}}, Count: 2, WithoutQueueEntry: true, Offer: offer,
			Person: []byte("an encrypted address")})
	}
	l.send(holdfast.OK, &command.LeaveWaitlist{Buyer: holdfast.QueueKey{1}.Buyer()})
	l.send(holdfast.OK, &command.RemoveFromWaitlist{Entry: 2})
	return offer
}

// postpone gives the event a new date and venue, and lets buyers return their orders.
func (l *life) postpone() {
	starts := l.inYears(2)
	until := l.inYears(1).UnixMs
	venue := eventspec.Venue{Name: "New Hall"}
	l.send(holdfast.ConfirmationRequired, &command.PostponeEvent{Starts: starts, RefundUntilMs: until})
	l.verify()
	l.send(holdfast.OK, &command.PostponeEvent{Starts: starts, RefundUntilMs: until, Confirm: true})
	l.send(holdfast.OK, &command.ChangeVenue{Venue: venue, Confirm: true})
	l.send(holdfast.OK, &command.EmailHolders{Subject: "New hall", Text: "Take the tram.", Confirm: true})
	l.send(holdfast.OK, &command.PutDeduction{Deduction: holdfast.Deduction{Name: "Tram fares", AmountMinor: 100}})
	l.spec.Details.Starts = starts
	l.spec.Details.Venue = venue
	l.verify()
}

// migrate takes the event to the next shard, where it must arrive unchanged.
func (l *life) migrate() {
	l.send(holdfast.OK, &command.SetSale{State: holdfast.SalePaused})
	if shards := l.shards(); len(shards) > 1 {
		from := l.event
		to := shards[(slices.Index(shards, l.event.Shard)+1)%len(shards)]
		l.step("migration", func(ctx context.Context) (err error) {
			l.event, err = l.admin().MigrateEvent(ctx, from, to)
			return err
		})
		l.expect("shard after the migration", l.event.Shard, to)
	}
	l.step("hash the state", func(ctx context.Context) error {
		_, err := l.admin().HashState(ctx, l.event.Shard)
		return err
	})
	l.verify()
	l.send(holdfast.OK, &command.SetSale{State: holdfast.SaleOpen})
}

// refundFails has the bank send a completed refund back. The second try fails too, so the organizer pays manually.
func (l *life) refundFails(p purchase) {
	o := l.order(p)
	total := p.total().AmountMinor
	l.complete(holdfast.EffectRefund, p)
	o.Owed = 0
	o.Refunded = total
	l.verify()
	l.send(holdfast.OK, &command.ReportRefunds{Payment: p.payment(), Refunded: euroCents(0), RecordedMinor: total})
	o.Owed = total
	o.Refunded = 0
	l.verify()
	l.send(holdfast.OK, &command.RetryEffect{Effect: l.effect(holdfast.EffectRefund, p.hold).ID})
	l.send(holdfast.OK, &command.AckEffect{
		Effect: l.effect(holdfast.EffectRefund, p.hold).ID,
		Result: holdfast.EffectFailed,
		Amount: euroCents(0),
	})
	l.send(holdfast.OK, &command.MarkRefunded{
		Effect:    l.effect(holdfast.EffectRefund, p.hold).ID,
		Reference: "transfer",
	})
	o.Owed = 0
	o.Refunded = total
	o.Manual = total
	l.verify()
}

// cancel cancels the event, which must refund each remaining order once.
func (l *life) cancel(remaining ...purchase) {
	l.send(holdfast.ConfirmationRequired, &command.CancelEvent{})
	l.send(holdfast.OK, &command.CancelEvent{Confirm: true})
	l.spec.Status = eventspec.StatusCancelled
	for _, p := range remaining {
		l.complete(holdfast.EffectRefund, p)
		l.order(p).Refunded = p.total().AmountMinor
	}
	l.verify()
}

// offload delivers the event's emails, and takes it out of memory. Its reads are then answered from a cold file.
func (l *life) offload() {
	var pending []holdfast.Effect
	l.retry("list the effects", func(ctx context.Context) error {
		pending = nil
		for e, err := range l.Client.Effects(ctx, l.event) {
			if err != nil {
				return err
			}
			pending = append(pending, e)
		}
		return nil
	})
	for _, e := range pending {
		l.send(holdfast.OK, &command.AckEffect{Effect: e.ID, Result: holdfast.EffectDone, Amount: euroCents(0)})
	}
	l.send(holdfast.OK, &command.OffloadEvent{})
	l.verify()
}

// verify reads the event, and compares it with what the script expects.
func (l *life) verify() {
	l.retry("read the event", func(ctx context.Context) error {
		e, err := l.Client.Event(ctx, l.firstRef)
		if err != nil {
			return err
		}
		l.expect("status and details", []any{e.Spec.Status, e.Spec.Details}, []any{l.spec.Status, l.spec.Details})
		seats, err := l.Client.Seats(ctx, l.firstRef)
		if err != nil {
			return err
		}
		l.expect("seats", seats.States, l.seats)
		code, err := l.Client.CheckCode(ctx, l.firstRef, l.code)
		if err != nil {
			return err
		}
		l.expect("uses of the code", code.Uses, l.codeUses)
		return l.verifyOrders(ctx)
	})
	l.retry("read the image", func(ctx context.Context) error {
		image, err := l.Client.Image(ctx, l.firstRef)
		if err == nil && !bytes.Equal(image, l.image) {
			return errors.New("it has changed")
		}
		return err
	})
}

func (l *life) verifyOrders(ctx context.Context) error {
	count := 0
	for o, err := range l.Client.Orders(ctx, l.firstRef) {
		if err != nil {
			return err
		}
		got := &orderFacts{slices.Sorted(slices.Values(o.Seats)), o.Ledger.Captured, o.Ledger.Owed, o.Ledger.Refunded,
			o.Ledger.ManuallyRefunded, o.Disputed}
		l.expect(o.ID.String(), fmt.Sprintf("%+v", got), fmt.Sprintf("%+v", l.orders[o.ID]))
		count++
	}
	l.expect("orders", count, len(l.orders))
	return nil
}
