package refmodel

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/fsm"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
)

func standingSpec(capacity uint32) eventspec.Spec {
	return eventspec.Spec{Name: "gala", Currency: "eur", Tiers: []eventspec.Tier{{Name: "std", PriceMinor: 1000}},
		Sections:     []eventspec.Section{{Name: "floor", Tier: eventspec.TierOf(0), Capacity: capacity}},
		HoldRules:    eventspec.HoldRules{SeatsPerBuyer: 2},
		PaymentRules: eventspec.PaymentRules{Mode: holdfast.ModeTest, Account: "north"}}
}

func personWith(mailbox, domain, card byte) holdfast.Traits {
	return holdfast.Traits{holdfast.Mailbox: traitOf(holdfast.Mailbox, mailbox), holdfast.Domain: traitOf(holdfast.Domain, domain),
		holdfast.Card: traitOf(holdfast.Card, card)}
}

func decide(kind holdfast.TraitKind, number byte, decision holdfast.Decision) *command.DecideGroup {
	c := &command.DecideGroup{Kind: kind, Trait: traitOf(kind, number), Decision: decision}
	if decision == holdfast.BannedAndCancelled {
		c.Appeal = "Write to us."
	}
	return c
}

// decisionsOf counts the groups about which the event's review has a decision.
func (d *driver) decisionsOf(t *dice, event holdfast.EventID) int {
	groups := ask(t, d.answering, event, query.Review, query.ReviewRequest{}).Groups
	return count(groups, func(g holdfast.ReviewedGroup) bool { return g.Decision != holdfast.Undecided })
}

// directedLimits lets one person buy under several names, and staff ban them.
func directedLimits(t *dice) {
	limits := fsm.DefaultLimits()
	limits.DecisionsMax = 3
	d := newDriver(t, fsm.Config{Limits: limits})
	const ok = holdfast.OK
	d.expect(t, ok, 1, &command.PutEvent{Spec: standingSpec(6)})
	d.expect(t, ok, 1, &command.SetSale{State: holdfast.SaleOpen})
	price := d.events[0].money(2000)
	hold := func(buyer int) holdfast.HoldID {
		places := []command.SeatSelection{{Kind: command.SelectGeneral, Count: 2}}
		return d.expect(t, ok, 1, &command.Hold{Buyer: people[buyer], Selections: places})
	}
	begin := func(want holdfast.Outcome, id holdfast.HoldID, traits holdfast.Traits) {
		t.Helper()
		h := d.holdView(id)
		d.expect(t, want, 1, &command.BeginPayment{Buyer: h.Buyer, Hold: id, Attempt: h.Attempt + 1, Amount: price, Traits: traits})
	}
	sell := func(want holdfast.Outcome, id holdfast.HoldID, card byte) {
		t.Helper()
		attempt := d.holdView(id).Attempt
		d.expect(t, want, 1, &command.Sell{Hold: id, SaleKind: holdfast.SoldByPayment, Attempt: attempt, Amount: price,
			Payment: refOf(id, attempt), Mode: holdfast.ModeTest, Account: "north", Traits: personWith(0, 0, card)})
	}

	// Two payments of one mailbox are in progress at once. The later sale is refused, and its payment is voided.
	first := hold(0)
	second := hold(1)
	begin(ok, first, personWith(1, 1, 0))
	begin(ok, second, personWith(1, 1, 0))
	sell(ok, first, 1)
	sell(holdfast.MailboxOverLimit, second, 2)
	must(t, "the refused payment", d.model.paymentByRef(refOf(second, 1)).state, holdfast.PaymentVoidPending)
	begin(holdfast.MailboxOverLimit, second, personWith(1, 1, 0))
	begin(holdfast.CardOverLimit, second, personWith(2, 1, 1))
	begin(ok, second, personWith(2, 1, 0))
	sell(holdfast.CardOverLimit, second, 1)
	d.restore(t)

	// A card whose capture fails does not make room for the first card.
	begin(ok, second, personWith(2, 2, 0))
	sell(ok, second, 2)
	d.expect(t, ok, 1, &command.FailPayment{Hold: second, Attempt: 3})
	begin(ok, second, holdfast.Traits{})
	sell(holdfast.CardOverLimit, second, 1)
	begin(ok, second, holdfast.Traits{})
	sell(ok, second, 3)

	// The ban of a domain reaches the card of its order, but not an allowed mailbox.
	third := hold(2)
	wait := &command.JoinWaitlist{WithoutQueueEntry: true, Proof: command.Proof{Key: keyOf("p3")}, Count: 2,
		Offer: holdfast.NewOfferID(1, time.UnixMilli(transcriptStart), [6]byte{1}), Person: []byte("address"), Traits: personWith(4, 1, 0)}
	d.expect(t, ok, 1, wait)
	twin := *wait
	twin.Header = command.Header{}
	twin.Key = keyOf("p5")
	twin.Offer = holdfast.NewOfferID(1, time.UnixMilli(transcriptStart), [6]byte{2})
	d.restore(t)
	d.expect(t, holdfast.MailboxHasEntry, 1, &twin)
	d.expect(t, ok, 1, decide(holdfast.Domain, 1, holdfast.BannedAndCancelled))
	must(t, "the seats of the cancelled order", len(d.order(first).Seats), 0)
	must(t, "the seats of the other order", len(d.order(second).Seats), 2)
	must(t, "the offer to the banned group", d.holdView(wait.Offer).Seats, nil)
	hold(4)
	d.expect(t, holdfast.BuyerBanned, 1, withID(wait, holdfast.CommandID{}))
	begin(holdfast.BuyerBanned, third, personWith(3, 1, 0))
	begin(ok, third, personWith(3, 3, 0))
	sell(holdfast.BuyerBanned, third, 1)
	d.expect(t, ok, 1, decide(holdfast.Mailbox, 3, holdfast.Allowed))
	begin(ok, third, personWith(3, 1, 0))
	sell(ok, third, 4)
	d.expect(t, ok, 1, decide(holdfast.Card, 4, holdfast.Allowed))
	d.expect(t, holdfast.DecisionsFull, 1, decide(holdfast.Name, 1, holdfast.Banned))
	d.restore(t)
	d.expect(t, ok, 1, &command.ErasePerson{Hold: third})
	must(t, "the decisions after an erasure", d.decisionsOf(t, 1), 1)
	d.expect(t, ok, 1, decide(holdfast.Name, 1, holdfast.Banned))
}

// bannedBuyers sells one ticket to each of three people with their own cards and networks, under one name. Only the second has
// confirmed their mailbox. begin starts the payment of a fourth hold.
func bannedBuyers(t *dice, decisionsMax int) (d *driver, orders []holdfast.HoldID, begin func(holdfast.Outcome, holdfast.Traits)) {
	const ok = holdfast.OK
	limits := fsm.DefaultLimits()
	limits.DecisionsMax = decisionsMax
	d = newDriver(t, fsm.Config{Limits: limits})
	d.expect(t, ok, 1, &command.PutEvent{Spec: standingSpec(6)})
	d.expect(t, ok, 1, &command.SetSale{State: holdfast.SaleOpen})
	price := d.events[0].money(1000)
	var last holdfast.HoldID
	begin = func(want holdfast.Outcome, traits holdfast.Traits) {
		t.Helper()
		h := d.model.holds[last]
		d.expect(t, want, 1, &command.BeginPayment{Buyer: h.buyer, Hold: last, Attempt: h.attempt + 1, Amount: price, Traits: traits})
	}
	for number := byte(1); ; number++ {
		last = d.expect(t, ok, 1, &command.Hold{Buyer: people[number], Selections: placesOf(0, 1)})
		if number == 4 {
			return d, orders, begin
		}
		traits := personWith(number, 0, 0)
		traits[holdfast.Network] = traitOf(holdfast.Network, number)
		traits[holdfast.Name] = traitOf(holdfast.Name, 1)
		if number == 2 {
			traits.Confirm(traits[holdfast.Mailbox], holdfast.Trait{})
		}
		begin(ok, traits)
		d.expect(t, ok, 1, &command.Sell{Hold: last, SaleKind: holdfast.SoldByPayment, Attempt: 1, Amount: price,
			Payment: refOf(last, 1), Mode: holdfast.ModeTest, Account: "north", Traits: personWith(0, 0, number)})
		orders = append(orders, last)
	}
}

func TestATypedAddressDoesNotUseUpItsOwnersLimit(test *testing.T) {
	t := newDice(test, 0)
	d := newDriver(t, fsm.Config{Limits: fsm.DefaultLimits()})
	const ok = holdfast.OK
	d.expect(t, ok, 1, &command.PutEvent{Spec: standingSpec(12)})
	d.expect(t, ok, 1, &command.SetSale{State: holdfast.SaleOpen})
	price := d.events[0].money(2000)
	typed := personWith(1, 0, 0)
	confirmed := typed
	confirmed.Confirm(typed[holdfast.Mailbox], holdfast.Trait{})
	begin := func(want holdfast.Outcome, buyer int, traits holdfast.Traits) holdfast.HoldID {
		id := d.expect(t, ok, 1, &command.Hold{Buyer: people[buyer], Selections: placesOf(0, 2)})
		d.expect(t, want, 1, &command.BeginPayment{Buyer: people[buyer], Hold: id, Attempt: 1, Amount: price, Traits: traits})
		return id
	}
	sell := func(want holdfast.Outcome, id holdfast.HoldID, attempt holdfast.Attempt, card byte) {
		d.expect(t, want, 1, &command.Sell{Hold: id, SaleKind: holdfast.SoldByPayment, Attempt: attempt, Amount: price,
			Payment: refOf(id, attempt), Mode: holdfast.ModeTest, Account: "north", Traits: personWith(0, 0, card)})
	}
	sell(ok, begin(ok, 0, typed), 1, 1)
	begin(holdfast.MailboxOverLimit, 1, typed)
	// Someone who confirms the address of their own order still has the same card.
	sell(holdfast.CardOverLimit, begin(ok, 2, confirmed), 1, 1)
	sell(ok, begin(ok, 3, confirmed), 1, 2)
	d.restore(t)
	begin(holdfast.MailboxOverLimit, 4, confirmed)
}

func TestABanExtendsOnlyToConfirmedMailboxes(test *testing.T) {
	t := newDice(test, 0)
	d, _, begin := bannedBuyers(t, 1)
	d.expect(t, holdfast.OK, 1, decide(holdfast.Name, 1, holdfast.Banned))
	d.restore(t)
	begin(holdfast.OK, personWith(1, 0, 0))
	begin(holdfast.BuyerBanned, personWith(2, 0, 0))
}

func TestTheBansOfCardsOutlastAnErasureUntilTheSaleCloses(test *testing.T) {
	const ok, banned = holdfast.OK, holdfast.BuyerBanned
	for name, c := range map[string]struct {
		ban          *command.DecideGroup
		decisionsMax int
		want         [3]holdfast.Outcome // for each card, after the second buyer is erased
		wantLeft     int                 // decisions after the sale
	}{
		"the card":            {decide(holdfast.Card, 2, holdfast.BannedAndCancelled), 1, [...]holdfast.Outcome{ok, banned, ok}, 0},
		"the network":         {decide(holdfast.Network, 2, holdfast.Banned), 9, [...]holdfast.Outcome{ok, banned, ok}, 1},
		"the mailbox":         {decide(holdfast.Mailbox, 2, holdfast.Banned), 9, [...]holdfast.Outcome{ok, banned, ok}, 0},
		"the name of all":     {decide(holdfast.Name, 1, holdfast.Banned), 9, [...]holdfast.Outcome{banned, banned, banned}, 0},
		"room for only two":   {decide(holdfast.Name, 1, holdfast.Banned), 2, [...]holdfast.Outcome{banned, banned, ok}, 0},
		"another one's card":  {decide(holdfast.Card, 3, holdfast.Banned), 9, [...]holdfast.Outcome{ok, ok, banned}, 1},
		"an allowed card too": {decide(holdfast.Card, 2, holdfast.Allowed), 9, [...]holdfast.Outcome{ok, ok, ok}, 0},
	} {
		test.Run(name, func(test *testing.T) {
			t := newDice(test, 0)
			d, orders, begin := bannedBuyers(t, c.decisionsMax)
			d.expect(t, ok, 1, c.ban)
			d.expect(t, ok, 1, &command.ErasePerson{Hold: orders[1]})
			d.restore(t)
			for card, want := range c.want {
				begin(want, personWith(9, 0, byte(card+1)))
			}
			d.expect(t, ok, 1, &command.SetSale{State: holdfast.SaleClosed})
			must(t, "the decisions after the sale", d.decisionsOf(t, 1), c.wantLeft)
			d.restore(t)
		})
	}
}

// directedNetworks floods a waiting room from one network, before its draw and after it.
func directedNetworks(t *dice) {
	d := newDriver(t, fsm.Config{})
	const ok = holdfast.OK
	spec := standingSpec(40)
	spec.Queue = eventspec.QueueRules{Enabled: true, IdleMs: 8000, CallMs: 1000}
	d.expect(t, ok, 1, &command.PutEvent{Spec: spec})
	d.expect(t, ok, 1, &command.OpenQueue{Secret: holdfast.QueueSecret{1}})
	d.expect(t, ok, 1, &command.SetSale{State: holdfast.SaleOpen})
	queue := func() holdfast.Queue { return ask(t, d.answering, 1, query.Queue, query.None{}) }
	join := func(count int, network byte) []command.Proof {
		joined := len(d.proofs[1])
		var keys []holdfast.QueueKey
		for i := range count {
			keys = append(keys, keyOf(fmt.Sprint("visitor ", joined+i)))
		}
		networks := slices.Repeat([]holdfast.Trait{traitOf(holdfast.Network, network)}, count)
		d.expect(t, ok, 1, d.batchOf(command.Header{Event: 1}, keys, networks))
		return d.proofs[1][joined:]
	}
	advance := func() { d.expect(t, ok, 1, &command.AdvanceQueue{Count: 100}) }

	fans := join(2, 2)
	banned := join(1, 3)
	flood := join(20, 1)
	d.expect(t, ok, 1, decide(holdfast.Network, 3, holdfast.Banned))
	d.expect(t, ok, 1, &command.Draw{})
	must(t, "the deferred entries", queue().DeferredEntries, 20)
	late := join(1, 4)
	advance()
	must(t, "the calls before those in front have chosen", queue().CalledUpTo, 3)
	for _, p := range fans {
		d.expect(t, ok, 1, &command.StartSession{Proof: p})
	}
	d.restore(t)

	// The fans only idle, so the queue loses its patience with them.
	for steps := 0; queue().CalledUpTo == 3; steps++ {
		must(t, "the queue goes on before the sessions expire", steps < 12, true)
		d.do(t, 500_000, 1, func() command.Command { return &command.AdvanceQueue{Header: d.header(1), Count: 100} })
	}
	must(t, "the idle sessions", queue().Browsing, 2)
	must(t, "the calls", queue().CalledUpTo, 24)
	deferred := 0
	for _, p := range flood {
		d.send(t, &command.StartSession{Header: d.header(1), Proof: p})
		if v, _ := d.answering.Visitor(1, p.Key.Buyer()); v.State == holdfast.QueueEntryRequeued {
			deferred++
		}
	}
	must(t, "the flood's visitors who give way", deferred, 19)
	d.expect(t, holdfast.BuyerBanned, 1, &command.StartSession{Proof: banned[0]})
	claim := &command.Hold{Buyer: fans[0].Key.Buyer(), Selections: []command.SeatSelection{{Kind: command.SelectGeneral, Count: 1}},
		Network: traitOf(holdfast.Network, 3)}
	d.expect(t, holdfast.BuyerBanned, 1, claim)
	d.expect(t, holdfast.BuyerBanned, 1, &command.Swap{Buyer: claim.Buyer, Selections: claim.Selections, Network: claim.Network})
	d.expect(t, ok, 1, &command.StartSession{Proof: late[0]})
	advance()
	d.expect(t, ok, 1, &command.StartSession{Proof: flood[2]}) // nobody gives way twice
	d.restore(t)
}

// directedBallotWithTout enters a ballot from one network and one domain, which staff ban before the draw and after it.
func directedBallotWithTout(t *dice) {
	d := newDriver(t, fsm.Config{})
	const ok = holdfast.OK
	in := func(ms int64) eventspec.LocalTime { return eventspec.LocalTime{UnixMs: transcriptStart + ms} }
	spec := standingSpec(14) // the tout can win 8, and so leaves the fans their 4
	spec.Phases = []eventspec.Phase{{Name: "early", Opens: in(-1000)},
		{Name: "ballot", Opens: in(1000), Ballot: eventspec.BallotRules{Closes: in(2000)}}}
	d.expect(t, ok, 1, &command.PutEvent{Spec: spec})
	e := d.events[0]
	early := d.expect(t, ok, 1, &command.Hold{Buyer: people[0], Selections: []command.SeatSelection{{Kind: command.SelectGeneral, Count: 2}}})
	confirmed := personWith(99, 0, 0)
	confirmed[holdfast.ConfirmedMailbox] = confirmed[holdfast.Mailbox]
	d.expect(t, ok, 1, &command.BeginPayment{Buyer: people[0], Hold: early, Attempt: 1, Amount: e.money(2000), Traits: confirmed})
	d.expect(t, ok, 1, &command.Sell{Hold: early, SaleKind: holdfast.SoldByPayment, Attempt: 1, Amount: e.money(2000),
		Payment: "pi_1", Mode: holdfast.ModeTest, Account: "north"})
	t.wallMs = in(1500).UnixMs
	enter := func(want holdfast.Outcome, number, mailbox, network, domain byte) {
		t.Helper()
		traits := personWith(mailbox, domain, 0)
		traits[holdfast.Network] = traitOf(holdfast.Network, network)
		d.expect(t, want, 1, &command.EnterBallot{Buyer: holdfast.BuyerID{number}, Wish: holdfast.BallotWish{Count: 2}, Traits: traits,
			Person: []byte("address"), Entry: holdfast.NewBallotEntryID(1, time.UnixMilli(transcriptStart), [6]byte{number})})
	}
	enter(ok, 1, 1, 2, 0)
	enter(ok, 2, 2, 3, 0)
	enter(ok, 3, 3, 4, 2)
	enter(holdfast.MailboxHasEntry, 4, 1, 2, 0)
	enter(holdfast.MailboxOverLimit, 4, 99, 2, 0)
	for i := byte(10); i < 40; i++ {
		enter(ok, i, i, 1, 1)
	}
	d.expect(t, ok, 1, decide(holdfast.Domain, 2, holdfast.Banned))
	enter(holdfast.BuyerBanned, 4, 4, 2, 2)
	d.restore(t)

	t.wallMs = in(2500).UnixMs
	d.idle(t, 1)
	d.restore(t)
	d.expect(t, ok, 1, &command.SetSale{State: holdfast.SalePaused})
	d.expect(t, ok, 1, &command.DrawBallot{Secret: holdfast.QueueSecret{1}})
	d.idle(t, 1)
	d.expect(t, ok, 1, &command.SetSale{State: holdfast.SaleOpen})
	entryOf := func(number byte) holdfast.BallotStatus {
		return ask(t, d.answering, 1, query.BallotEntry, query.BallotEntryRequest{Buyer: holdfast.BuyerID{number}})
	}
	fan := entryOf(1).Entry
	must(t, "both fans win", fan.Won && entryOf(2).Entry.Won, true)
	must(t, "the banned entries", entryOf(3).Ballot.Banned, 1)
	must(t, "the banned entry wins", entryOf(3).Entry.Won, false)
	offer := fan.Offer
	d.expect(t, holdfast.HoldNotYours, 1, &command.ClaimOffer{Hold: offer, Buyer: people[5]})
	d.expect(t, holdfast.HoldNotYours, 1, &command.ClaimOffer{Hold: offer, Buyer: people[5], Entrant: holdfast.BuyerID{2}})
	d.expect(t, ok, 1, &command.ClaimOffer{Hold: offer, Buyer: people[5], Entrant: holdfast.BuyerID{1}})

	d.expect(t, ok, 1, decide(holdfast.Domain, 1, holdfast.Banned))
	d.expect(t, ok, 1, &command.RemindWinners{})
	d.do(t, 100_000, 1, func() command.Command { return &command.RemindWinners{Header: d.header(1)} })
	isReminder := func(x holdfast.Effect) bool { return x.Reason == holdfast.NotificationBallotReminder }
	must(t, "the reminders", count(d.effects(), isReminder), 2)
	must(t, "the holds and orders after the ban", d.eventView(1).Holds+d.eventView(1).Orders, 3)
	d.restore(t)
}

// Captures fail, and the buyer pays again with any sequence of two cards and a method without a card. Only the last payment's
// card counts, and only once. Another order is paid with the first card in between.
func TestAnOrderCountsOnceForTheCardOfItsLastPayment(t *testing.T) {
	const ok = holdfast.OK
	for sequence := range byte(27) {
		cards := []byte{sequence / 9, sequence / 3 % 3, sequence % 3}
		t.Run(fmt.Sprint("cards ", cards), func(test *testing.T) {
			t := newDice(test, 0)
			d := newDriver(t, fsm.Config{})
			spec := standingSpec(6)
			spec.HoldRules.SeatsPerBuyer = 3
			d.expect(t, ok, 1, &command.PutEvent{Spec: spec})
			d.expect(t, ok, 1, &command.SetSale{State: holdfast.SaleOpen})
			hold := func(buyer int, count uint8) holdfast.HoldID {
				return d.expect(t, ok, 1, &command.Hold{Buyer: people[buyer], Selections: placesOf(0, count)})
			}
			pay := func(want holdfast.Outcome, id holdfast.HoldID, card byte) {
				h := d.model.holds[id]
				price := d.events[0].money(h.seatsPrice())
				d.expect(t, ok, 1, &command.BeginPayment{Buyer: h.buyer, Hold: id, Attempt: h.attempt + 1, Amount: price})
				d.expect(t, want, 1, &command.Sell{Hold: id, SaleKind: holdfast.SoldByPayment, Attempt: h.attempt, Amount: price,
					Payment: refOf(id, h.attempt), Mode: holdfast.ModeTest, Account: "north", Traits: personWith(0, 0, card)})
			}
			order := hold(0, 1)
			for attempt, card := range cards {
				if attempt > 0 {
					d.expect(t, ok, 1, &command.FailPayment{Hold: order, Attempt: holdfast.Attempt(attempt)})
				}
				pay(ok, order, card)
				if attempt == 0 {
					pay(ok, hold(3, 1), 1)
				}
			}
			if cards[2] == 1 {
				pay(holdfast.CardOverLimit, hold(1, 2), 1)
				pay(ok, hold(2, 1), 1)
			} else {
				pay(ok, hold(1, 2), 1)
			}
		})
	}
}
