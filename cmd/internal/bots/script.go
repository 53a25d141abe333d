package bots

import (
	"cmp"
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/process/timing"
	"github.com/holdfast-db/holdfast/internal/simulation/visitor"
)

// Attacker describes a script. Each has an email domain of its own, invents names, solves puzzles, confirms its addresses and
// retries. One without cards wants to stop the sale.
type Attacker struct {
	Name     string
	Networks int
	Entries  int // how many it keeps in the sale, if nothing else is asked for
	Cards    int
	Tickets  int // of each order; 0: as many as it may have
	// Method is how it pays, if not by card. Its cards then only say that it buys.
	Method Method
	// UsesWaitlist makes it leave gaps in all rows, so that it can wait for full orders and get their offers by email.
	UsesWaitlist bool
	// ChoosesTransfers makes a hoarder ask for a bank transfer first, which keeps the seats for days.
	ChoosesTransfers bool
	Hoards           bool // it holds seats for as long as it can; otherwise one without cards only keeps its sessions alive
}

// A Method is a way to get tickets that identifies no payer.
type Method string

// The sale must offer the Method of its script.
const (
	ByIDEAL Method = "iDEAL"
	ForFree Method = "free"
)

// Attackers are those of organization.RehearsalAttackers. Do not modify it.
var Attackers = []Attacker{
	{Name: "one-card", Networks: 1, Entries: 1000, Cards: 1},
	{Name: "farm", Networks: 500, Entries: 1000, Cards: 20},
	{Name: "idle", Networks: 1, Entries: 1000},
	{Name: "hoard", Networks: 1, Entries: 1000, Hoards: true},
	{Name: "idle-farm", Networks: 500, Entries: 500},
	{Name: "hoard-farm", Networks: 500, Entries: 500, Hoards: true},
}

// AttackerNamed finds one of Attackers.
func AttackerNamed(name string) (_ Attacker, ok bool) {
	if i := slices.IndexFunc(Attackers, func(a Attacker) bool { return a.Name == name }); i >= 0 {
		return Attackers[i], true
	}
	return Attacker{}, false
}

// ScriptDomain is the scripts' own email domain.
const ScriptDomain = "tout.example"

const (
	// scriptNetworks is the number of a script's first network. No crowd is so large.
	scriptNetworks = 12 << 20
	// refusalsPerCard is after how many refusals a script believes that a card is used up.
	refusalsPerCard = 3
	// joinInterval spreads the script's first requests a little, because the shop shares this machine.
	joinInterval = 4 * time.Millisecond
	// lastMoment is how long before the end of a hold a hoarder prolongs it.
	lastMoment = 500 * time.Millisecond
)

// Script is an attacker at work. It implements conduct, and is safe for concurrent use.
type Script struct {
	sale     *Sale
	attacker Attacker
	entries  int
	renewals atomic.Int64 // how many more identities may replace one that is used up

	mu         sync.Mutex
	results    organizer.AttackResults
	identities int
	refusals   []int // of each card
	payments   int
	paid       []holdfast.HoldID
	disguised  bool
	nextGap    int // see takeGaps
	transfers  TransferResults
}

// NewScript returns a script that makes this many entries. In a waiting room it replaces those that are used up, at most
// renewals times.
func NewScript(sale *Sale, attacker Attacker, entries, renewals int) *Script {
	s := &Script{sale: sale, attacker: attacker, entries: entries, refusals: make([]int, attacker.Cards)}
	s.renewals.Store(int64(renewals))
	return s
}

// Run attacks until ctx ends, or all identities are used up.
func (s *Script) Run(ctx context.Context) {
	var running sync.WaitGroup
	for i := 0; i < s.entries && timing.Sleep(ctx, joinInterval); i++ {
		running.Go(func() {
			for {
				a := s.newIdentity(scriptNetworks + i%s.attacker.Networks)
				if !s.attacker.UsesWaitlist || a.confirmAddress(ctx) {
					a.run(ctx)
				}
				if s.sale.IsBallot() || s.renewals.Add(-1) < 0 || !timing.Sleep(ctx, s.sale.scale(retryPause)) {
					return
				}
			}
		})
	}
	running.Wait()
}

func (s *Script) newIdentity(network int) *agent {
	rules := s.sale.Spec.HoldRules.WithDefaults()
	tickets := int(rules.SeatsPerHold)
	if rules.SeatsPerBuyer > 0 {
		tickets = min(tickets, int(rules.SeatsPerBuyer))
	}
	tickets = cmp.Or(s.attacker.Tickets, tickets)
	return &agent{Visitor: s.sale.newVisitor(network), sale: s.sale, conduct: s, tickets: tickets, buyer: s.newBuyer()}
}

func (s *Script) newBuyer() visitor.Buyer {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.identities++
	domain := ScriptDomain
	if s.disguised {
		domain = "gmail.com"
	}
	return visitor.Buyer{Email: ScriptAddress(s.identities, domain), Name: fmt.Sprint("Guest ", s.identities)}
}

// ScriptAddress returns the email address of a script's identity, counted from 1.
func ScriptAddress(n int, domain string) string { return fmt.Sprintf("guest%d@%s", n, domain) }

// Regroup is the script's answer to a cancellation: it tries all its cards again, with mailboxes at a public provider.
func (s *Script) Regroup() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.disguised = true
	clear(s.refusals)
}

// Results returns what the script has got so far.
func (s *Script) Results() organizer.AttackResults {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.results
}

// PaidHolds returns the holds that the script has tried to pay.
func (s *Script) PaidHolds() []holdfast.HoldID {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Clone(s.paid)
}

func (s *Script) locked(change func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	change()
}

func (s *Script) entered()     { s.locked(func() { s.results.Entries++ }) }
func (s *Script) failed(error) {}

// nextCard takes the cards in turn. ok is false if all are used up.
func (s *Script) nextCard() (card int, ok bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for range s.refusals {
		s.payments++
		if card = s.payments % len(s.refusals); s.refusals[card] < refusalsPerCard {
			return card, true
		}
	}
	return 0, false
}

func (s *Script) hasCards() (has bool) {
	s.locked(func() { has = slices.ContainsFunc(s.refusals, func(n int) bool { return n < refusalsPerCard }) })
	return has
}

func (s *Script) shop(ctx context.Context, a *agent) (done bool) {
	s.locked(func() { s.results.Turns++ })
	if s.attacker.Cards > 0 && !s.hasCards() { // it makes room for its next identity, which may get returned seats
		return a.Leave(ctx) == nil
	}
	if s.attacker.UsesWaitlist {
		s.waitForFullOrder(ctx, a)
	}
	for a.stayActive(ctx) {
		if s.attacker.Cards == 0 && !s.attacker.Hoards {
			timing.Sleep(ctx, time.Duration(s.sale.Spec.Queue.WithDefaults().IdleMs)*time.Millisecond/2)
			continue
		}
		a.SwitchFrontend() // each has its own rate limits
		hold, err := a.hold(ctx, a.tickets)
		for count := a.tickets / 2; count > 0 && err != nil; count /= 2 { // fewer seats are better than none
			hold, err = a.hold(ctx, count)
		}
		if err != nil {
			a.pause(ctx, err)
		} else if s.useSeats(ctx, a, hold) {
			return true
		}
	}
	return false
}

func (s *Script) settle(ctx context.Context, a *agent, hold visitor.Hold) (done bool) {
	s.locked(func() { s.results.Turns++ })
	return s.useSeats(ctx, a, hold)
}

func (s *Script) useSeats(ctx context.Context, a *agent, hold visitor.Hold) (done bool) {
	switch {
	case s.attacker.Cards > 0:
		return s.buy(ctx, a, hold)
	case s.attacker.ChoosesTransfers && s.reserveByTransfer(ctx, a, &hold):
		return true
	case s.attacker.Hoards:
		hoard(ctx, a, hold)
	default:
		timing.Sleep(ctx, time.Duration(hold.RemainingMs)*time.Millisecond)
	}
	return false
}

// buy tries one card after the other. Seats that it cannot buy are of no use to it.
func (s *Script) buy(ctx context.Context, a *agent, hold visitor.Hold) (done bool) {
	id, _ := holdfast.ParseHoldID(hold.ID) // a frontend has made it
	s.locked(func() { s.paid = append(s.paid, id) })
	for card, ok := s.nextCard(); ok; card, ok = s.nextCard() {
		a.buyer = s.newBuyer()
		method := visitor.NumberedCard(visitor.CardAccepted, uint64(card))
		if s.attacker.Method == ByIDEAL {
			method = visitor.IDEAL
		}
		reason, err := a.pay(ctx, hold, method)
		switch {
		case err == nil:
			s.locked(func() { s.results.Tickets += len(hold.Seats) })
			return true
		case reason != "":
			s.locked(func() {
				s.results.Voided++
				s.refusals[card]++
			})
		case codeOf(err) == holdfast.HoldExpired.String(), !a.pause(ctx, err):
			return false
		}
	}
	_ = a.Release(ctx, hold.ID) // otherwise it expires
	return false
}

// hoard keeps seats for as long as the shop allows. At each last moment it extends the hold, or else begins a payment and sends it
// to a bank that never decides.
func hoard(ctx context.Context, a *agent, hold visitor.Hold) {
	hasBegun := false
	for remainingMs := hold.RemainingMs; ; {
		if !timing.Sleep(ctx, max(time.Duration(remainingMs)*time.Millisecond-lastMoment, lastMoment/5+rand.N(lastMoment/5))) {
			return
		}
		if _, err := a.Extend(ctx, hold.ID); err != nil && !hasBegun {
			checkout, err := a.Checkout(ctx, visitor.NewKey(), hold.ID, a.buyer)
			hasBegun = err == nil
			if hasBegun {
				_ = a.Pay(ctx, a.sale.Provider, checkout, visitor.CardNeedsAuthentication) // it waits for the buyer
			}
		}
		now, err := a.GetHold(ctx, hold.ID)
		if err != nil {
			return
		}
		remainingMs = now.RemainingMs
	}
}
