package fsm

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/holdfast-db/holdfast/fsm/draw"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
)

// gateTable says what happens on each path, in the order of their constants, in each situation. NO means that the buyer does not
// get what they ask for. Any other word is a key of gateExemptions.
const gateTable = `
           hold  swap  addOn types pay   late  wait  win   offer claim exch  later payEx undo  staff staffEx link  import right
paused     NO    NO    NO    held  held  NO    NO    drawn NO    held  NO    NO    held  own   NO    NO      held  sold   NO
closed     NO    NO    NO    held  held  NO    NO    NO    NO    held  NO    NO    held  own   staff staff   held  sold   NO
restored   NO    NO    NO    held  NO    paid  NO    NO    NO    held  NO    NO    held  NO    NO    NO      NO    NO     NO
cancelled  NO    NO    NO    NO    NO    NO    NO    NO    NO    NO    NO    NO    NO    NO    NO    NO      NO    NO     NO
ballot     NO    NO    extra held  held  paid  NO    NO    NO    held  NO    extra held  own   staff staff   staff sold   first
presale    NO    NO    extra held  held  NO    NO    NO    NO    held  NO    extra held  own   staff staff   staff sold   first
queue      NO    NO    extra held  held  paid  rank  NO    rank  held  NO    extra held  own   staff staff   staff sold   first
network    NO    NO    NO    pay   NO    NO    NO    NO    NO    NO    NO    NO    NO    NO    staff staff   NO    sold   pay
challenge  shop  shop  shop  shop  shop  paid  shop  shop  shop  shop  NO    extra held  own   staff staff   staff sold   shop
orderLimit NO    NO    extra held  held  NO    NO    NO    NO    held  NO    extra held  own   staff staff   staff sold   first
otherDate  NO    held  held  held  held  paid  rank  NO    rank  held  one   one   one   own   staff staff   staff sold   first
otherHold  NO    held  held  held  held  NO    NO    NO    NO    NO    one   one   one   own   staff staff   staff sold   NO
coolDown   NO    held  held  held  held  paid  rank  drawn rank  NO    NO    NO    held  own   staff staff   staff sold   first
ban        pay   pay   pay   pay   NO    NO    NO    NO    NO    NO    NO    NO    NO    NO    staff staff   NO    sold   pay
person     NO    NO    extra held  held  NO    NO    NO    NO    NO    NO    extra NO    NO    staff staff   staff sold   first
mailbox    pay   pay   pay   pay   NO    NO    NO    NO    NO    pay   NO    extra NO    NO    staff staff   staff sold   first
card       pay   pay   pay   pay   NO    NO    pay   pay   pay   pay   NO    extra NO    NO    staff staff   staff sold   first
addOns     NO    NO    NO    held  held  NO    plain plain plain held  NO    NO    NO    NO    NO    staff   staff sold   plain
spaces     NO    NO    extra held  held  NO    NO    NO    NO    held  NO    extra held  own   staff staff   staff sold   first
companion  NO    NO    extra held  held  NO    NO    NO    NO    held  NO    extra held  own   staff staff   staff sold   first
typeLimit  plain NO    extra NO    held  NO    plain plain plain held  NO    extra held  own   staff staff   staff sold   first
typeCode   plain NO    extra NO    held  NO    plain plain plain held  NO    extra held  own   staff staff   staff sold   first
tierLimit  NO    NO    extra held  held  NO    NO    NO    NO    held  NO    extra held  NO    staff staff   staff sold   first
share      NO    held  extra held  held  NO    NO    drawn few   held  NO    extra held  NO    staff staff   staff sold   first
`

var gateExemptions = map[string]string{
	"held":  "the hold exists already, and keeps what it has until its deadline",
	"extra": "add-ons take no seat from anyone",
	"plain": "it gets only what needs no such rule: the default price type, or no add-on",
	"pay":   "the buyer's traits are not known yet, and the checkout judges them",
	"paid":  "the buyer has paid for a hold that had passed the rule, perhaps as a ballot's winner",
	"rank":  "the shard makes the offer, to an entry that has waited for it",
	"drawn": "the result must follow from the ballot's record",
	"shop":  "the frontend asks for the sign-in or the challenge",
	"one":   "a purchase has one pending change, which is no basket",
	"few":   "its network has too few entries in the ballot to reach a share",
	"own":   "the ticket is paid for, and is not refunded",
	"sold":  "another seller has sold the ticket already",
	"first": "the seats and their price types are the holder's own, and are reserved for them",
	"staff": "staff decide for themselves",
}

// Each cell prepares its path, lets the situation arise, and then tries the path's last step.
func TestEveryPathAgainstEveryRule(t *testing.T) {
	rows := map[string][]string{}
	lines := strings.Split(strings.TrimSpace(gateTable), "\n")
	for _, line := range lines[1:] {
		words := strings.Fields(line)
		rows[words[0]] = words[1:]
	}
	paths := strings.Fields(lines[0])
	for path := range pathCount {
		if int(path) >= len(paths) || gatePlays[path] == nil || rulesOfPath[path] == 0 {
			t.Fatalf("path %d lacks its column, its play or its rules", path)
		}
		equal(t, paths[path]+" with nothing in its way", gatePlays[path](newGateScene(t))(), holdfast.OK)
	}
	unplayed := allRules
	for name, situation := range gateSituations {
		unplayed &^= situation.rules
		if len(rows[name]) != int(pathCount) {
			t.Fatalf("%s has %d cells, want %d", name, len(rows[name]), pathCount)
		}
		for path, cell := range rows[name] {
			t.Run(name+"/"+paths[path], func(t *testing.T) {
				s := newGateScene(t)
				try := gatePlays[path](s)
				situation.arise(s)
				switch got := try(); {
				case cell != "NO" && gateExemptions[cell] == "":
					t.Errorf("%q is no reason for an exemption", cell)
				case cell != "NO" && got != holdfast.OK:
					t.Errorf("got %s, want ok, because %s", got, gateExemptions[cell])
				case cell == "NO" && got != notGiven && !slices.Contains(strings.Fields(situation.refusals), got.String()):
					t.Errorf("got %s, want one of: %s", got, situation.refusals)
				}
			})
		}
	}
	equal(t, "the set of rules without a situation", unplayed, 0)
}

var gateSituations = map[string]struct {
	rules    gateRules
	refusals string
	arise    func(*gateScene)
}{
	"paused":    {ruleSaleOpen | ruleBoxOffice, "event_paused", func(s *gateScene) { s.ok(&command.SetSale{State: holdfast.SalePaused}) }},
	"closed":    {ruleNotClosed, "event_closed", func(s *gateScene) { s.ok(&command.SetSale{State: holdfast.SaleClosed}) }},
	"restored":  {ruleRestore, "event_paused payments_paused", func(s *gateScene) { s.ok(&command.SetRestoreEpoch{RestoreEpoch: 2}) }},
	"cancelled": {ruleNotCalledOff, "event_closed hold_released", func(s *gateScene) { s.ok(&command.CancelEvent{Confirm: true}) }},
	"ballot": {ruleNoBallot, "ballot_only", func(s *gateScene) {
		s.nextPhase(eventspec.Phase{Ballot: eventspec.BallotRules{Closes: eventspec.LocalTime{UnixMs: 2 * generalSaleMs}}})
	}},
	"presale": {rulePublicSale | ruleCode, "code_required change_not_allowed", func(s *gateScene) {
		s.nextPhase(eventspec.Phase{Audience: eventspec.ForCodes})
	}},
	"queue":   {ruleTurn | ruleNobodyWaits, "session_required change_not_allowed", (*gateScene).addWaitingRoom},
	"network": {ruleNetworkBan, "buyer_banned hold_released", func(s *gateScene) { s.ban(holdfast.Network) }},
	"challenge": {ruleSignIn, "change_not_allowed", editing(func(spec *eventspec.Spec) {
		spec.Queue.Challenge = eventspec.ChallengeCaptcha
	})},
	"orderLimit": {ruleOrderLimit, "hold_too_large", editing(func(spec *eventspec.Spec) { spec.HoldRules.SeatsPerHold = 1 })},
	"otherDate":  {ruleOneDate, "buyer_has_hold", (*gateScene).shopOnTheOtherDate},
	"otherHold":  {ruleOneHold, "buyer_has_hold", editing(allowOneHold)},
	"coolDown": {ruleCoolDown, "buyer_cooling_down", func(s *gateScene) {
		s.wait(500)
		s.ok(&command.Release{Buyer: gateBuyer, Hold: s.spare, CoolDown: true})
	}},
	"ban":     {ruleBan, "buyer_banned hold_released", func(s *gateScene) { s.ban(holdfast.Mailbox) }},
	"person":  {rulePersonLimit, "buyer_over_limit", editing(func(spec *eventspec.Spec) { spec.HoldRules.SeatsPerBuyer = 2 })},
	"mailbox": {ruleMailboxLimit, "mailbox_over_limit buyer_over_limit", func(s *gateScene) { s.useUpLimitOf(holdfast.Mailbox) }},
	"card":    {ruleCardLimit, "card_over_limit buyer_over_limit", func(s *gateScene) { s.useUpLimitOf(holdfast.Card) }},
	"addOns": {ruleAddOnLimit, "selection_invalid buyer_over_limit", editing(func(spec *eventspec.Spec) {
		spec.Tiers[1].PerOrderMax = 1
	})},
	"spaces": {ruleWheelchairLimit, "wheelchair_limit", editing(func(spec *eventspec.Spec) { spec.Accessible.SpacesPerOrder = 1 })},
	"companion": {ruleCompanion, "companion_alone", editing(func(spec *eventspec.Spec) {
		spec.Sections[0].Rows[1] = accessibleRow(eventspec.CompanionSeat)
	})},
	"typeLimit": {rulePriceType, "price_type_limit", editing(func(spec *eventspec.Spec) { spec.Prices.Types[1].PerOrderMax = 1 })},
	"typeCode":  {rulePriceType, "price_type_limit", editing(func(spec *eventspec.Spec) { spec.Prices.Types[1].NeedsCode = true })},
	"tierLimit": {ruleTierLimit, "tier_limit buyer_over_limit", editing(func(spec *eventspec.Spec) { spec.Tiers[0].PerPersonMax = 1 })},
	"share":     {networkRules | ruleNetworkShare, "network_at_limit", (*gateScene).useUpShare},
}

// notGiven stands for a path that makes no hold, or one without the wanted price type, and has no outcome to say so.
const notGiven holdfast.Outcome = 0

// A lastStep takes a path through the gate.
type lastStep func() holdfast.Outcome

// gatePlays prepares each path. As far as it can, each asks for two wheelchair spaces at the child's price, and for parking twice.
var gatePlays = [pathCount]func(*gateScene) lastStep{
	pathHold: func(s *gateScene) lastStep {
		return s.sending(&command.Hold{Buyer: gateBuyer, Allocation: 1, Selections: spacesAndParking(), Network: gateNetwork})
	},
	pathSwap: func(s *gateScene) lastStep {
		h := s.holdForChildren(theEvent, seatsWanted(0, 1))
		return s.wantingChildren(
			&command.Swap{Buyer: gateBuyer, Hold: h.Hold, Allocation: 1, Selections: spacesAndParking(), Network: gateNetwork})
	},
	pathAddOnsOfHold: func(s *gateScene) lastStep {
		h := s.holdForChildren(theEvent, spacesAndParking()[:1])
		return s.sending(&command.Swap{Buyer: gateBuyer, Hold: h.Hold, Selections: spacesAndParking()[1:], Network: gateNetwork})
	},
	pathPriceTypes: func(s *gateScene) lastStep {
		return s.sending(asChildren(theEvent, s.ok(&command.Hold{Buyer: gateBuyer, Allocation: 1, Selections: spacesAndParking()})))
	},
	pathCheckout: func(s *gateScene) lastStep {
		return s.sending(checkoutOf(theEvent, s.holdForChildren(theEvent, spacesAndParking()), gateBuyer, gateTraits)...)
	},
	pathLatePayment: func(s *gateScene) lastStep {
		s.edit(theEvent, func(spec *eventspec.Spec) { spec.HoldRules.HoldTTLMs = 1000 })
		h := s.holdForChildren(theEvent, spacesAndParking())
		s.ok(checkoutOf(theEvent, h, gateBuyer, gateTraits)[0])
		s.wait(17_000)
		p, _ := s.m.Attempt(h.Hold, 1)
		s.ok(&command.AckEffect{Effect: p.Effect, Result: holdfast.EffectDone, Amount: eur(0)})
		return s.expecting(h.Hold, &command.ReportUnmatchedPayment{Hold: h.Hold, Attempt: 1, Amount: h.Amount, Captured: true,
			Mode: holdfast.ModeTest, Account: "acct", Payment: "pi_late", Card: gateTraits[holdfast.Card]})
	},
	pathWaitlistOffer: func(s *gateScene) lastStep {
		return s.expecting(s.waitForSpaces(gateKey), &command.Block{Seats: gateSpaces, Unblock: true})
	},
	pathBallotWin: func(s *gateScene) lastStep {
		offer := s.enterForSpaces()
		return func() holdfast.Outcome {
			s.seal()
			return s.expecting(offer, &command.DrawBallot{Secret: holdfast.QueueSecret{1}})()
		}
	},
	pathBallotOffer: func(s *gateScene) lastStep {
		offer := s.enterForSpaces()
		s.ok(&command.Block{Seats: gateSpaces})
		s.decide()
		return s.expecting(offer, &command.Block{Seats: gateSpaces, Unblock: true})
	},
	pathClaimedOffer: func(s *gateScene) lastStep {
		offer := s.waitForSpaces(holdfast.QueueKey{9})
		s.ok(&command.Block{Seats: gateSpaces, Unblock: true})
		return s.sending(&command.ClaimOffer{Hold: offer, Buyer: gateBuyer})
	},
	pathExchange: func(s *gateScene) lastStep {
		return s.wantingChildren(&command.HoldChange{Change: s.buyOnTheOtherDate(), Selections: spacesAndParking()[:1], Network: gateNetwork})
	},
	pathLaterAddOns: func(s *gateScene) lastStep {
		order := s.buy(theEvent, append(spacesAndParking()[:1], parking(1)))
		return s.sending(&command.HoldChange{Change: command.OrderChange{Order: order},
			Selections: []command.SeatSelection{parking(1)}, Network: gateNetwork})
	},
	pathCheckoutOfChange: func(s *gateScene) lastStep {
		h := s.ok(&command.HoldChange{Change: s.buyOnTheOtherDate()})
		return s.sending(&command.Sell{Hold: h.Hold, SaleKind: holdfast.SoldWithoutCharge, Amount: eur(0)})
	},
	pathWithdrawnReturn: func(s *gateScene) lastStep {
		order := s.buy(theEvent, spacesAndParking())
		s.ok(&command.ReturnTicket{Order: order, Ticket: 2})
		s.ok(&command.ReturnTicket{Order: order, Ticket: 4})
		return s.sending(&command.WithdrawReturn{Order: order, Ticket: 4}, &command.WithdrawReturn{Order: order, Ticket: 2})
	},
	pathStaffHold: func(s *gateScene) lastStep {
		return s.wantingChildren(&command.StaffHold{Selections: spacesAndParking(), Types: []holdfast.PriceTypeIndex{childType, childType}})
	},
	pathStaffChange: func(s *gateScene) lastStep {
		return s.wantingChildren(&command.StaffHold{Change: s.buyOnTheOtherDate(), Selections: spacesAndParking()[:1]})
	},
	pathPaymentLink: func(s *gateScene) lastStep {
		hold := &command.StaffHold{Selections: spacesAndParking(), Types: []holdfast.PriceTypeIndex{childType, childType}}
		return s.payingLinkFor(hold, gateTraits)
	},
	pathFirstRight: func(s *gateScene) lastStep {
		s.ok(&command.StartRenewal{Source: lastSeason, DeadlineMs: 8 * generalSaleMs})
		s.ok(&command.PutRights{Lines: []command.RightLine{{Ticket: oldTicket(1, 1), Seat: gateSpaces[0], Type: childType},
			{Ticket: oldTicket(1, 2), Seat: gateSpaces[1], Type: childType}}})
		return s.wantingChildren(&command.ClaimRights{Buyer: gateBuyer, Tickets: []holdfast.TicketID{oldTicket(1, 1), oldTicket(1, 2)}})
	},
	pathImport: func(s *gateScene) lastStep {
		return func() holdfast.Outcome {
			order := orderFor(lineFor(1, gateSpaces[0]), lineFor(2, gateSpaces[1]))
			job := importCommands(1, command.ImportDate{Event: theEvent, Version: s.m.event(theEvent).version}, order)
			s.ok(job[0])
			return s.expecting(order.Order.Hold(), job[1])()
		}
	},
}

// payingLinkFor sends a payment link for a hold. The last step pays it.
func (s *gateScene) payingLinkFor(hold *command.StaffHold, payer holdfast.Traits) lastStep {
	h := s.ok(hold)
	s.ok(&command.SendPaymentLink{Hold: h.Hold, AmountMinor: h.Amount.AmountMinor})
	return s.sending(checkoutOf(theEvent, h, h.Hold.StaffBuyer(), payer)...)
}

func TestABannedCardCannotPayTheLinkOfAChange(t *testing.T) {
	s := newGateScene(t)
	order := s.buy(theEvent, spacesAndParking()[:1])
	s.ok(&command.EmailOrder{Order: order, EmailHash: holdfast.EmailHash{1}})
	banned := holdfast.Trait{9}
	s.ok(&command.DecideGroup{Kind: holdfast.Card, Trait: banned, Decision: holdfast.Banned})
	payWith := func(card holdfast.Trait) holdfast.Outcome {
		hold := &command.StaffHold{Change: command.OrderChange{Order: order}, Selections: []command.SeatSelection{parking(1)}}
		return s.payingLinkFor(hold, holdfast.Traits{holdfast.Card: card})()
	}
	equal(t, "the banned card", payWith(banned), holdfast.BuyerBanned)
	equal(t, "another card", payWith(holdfast.Trait{8}), holdfast.OK)
}

const gateOtherDate = theEvent + 1

var (
	gateKey     = holdfast.QueueKey{1}
	gateBuyer   = gateKey.Buyer()
	gateNetwork = holdfast.Trait{1}
	gateTraits  = holdfast.Traits{holdfast.Network: gateNetwork, holdfast.Mailbox: {2}, holdfast.Card: {3}}
	gateSpaces  = []holdfast.SeatIndex{wheelchair, wheelchair + 1}
)

// A gateScene is a show of two dates. The buyer asks for seats of theEvent.
type gateScene struct {
	*shard
	spare holdfast.HoldID // another hold of the buyer, with one ticket
}

func newGateScene(t *testing.T) *gateScene {
	s := &gateScene{shard: newShard(t)}
	for _, date := range []holdfast.EventID{theEvent, gateOtherDate} {
		spec := hall()
		richHall(&spec)
		spec.Name = fmt.Sprint("hall-", int(date))
		spec.Details = eventspec.Details{Show: "hall", Starts: eventspec.LocalTime{UnixMs: 9 * generalSaleMs},
			Venue: eventspec.Venue{Name: "Hall"}}
		spec.TimeZone.Name = "UTC"
		spec.Sections[0].Rows[1] = accessibleRow(eventspec.WheelchairSpace)
		spec.Allocations[0].Spans[0].Last = 1
		spec.Prices.Steps = nil
		spec.Prices.Types[childType].PerOrderMax = 0
		spec.Phases = []eventspec.Phase{{Name: "first", Opens: eventspec.LocalTime{UnixMs: 1}}}
		spec.HoldRules.ManyOpenHolds = true
		spec.HoldRules.CoolDownMs = 3_600_000
		spec.PaymentRules.Mode = holdfast.ModeTest
		spec.PaymentRules.Account = "acct"
		spec.Exchanges.Enabled = true
		spec.Resale.Enabled = true
		s.ok(&command.PutEvent{Header: command.Header{Event: date}, Spec: spec})
		s.ok(&command.SetSale{Header: command.Header{Event: date}, State: holdfast.SaleOpen})
	}
	s.spare = s.ok(&command.Hold{Buyer: gateBuyer, Selections: seatsWanted(7)}).Hold
	return s
}

func accessibleRow(access eventspec.SeatAccess) eventspec.Row {
	return eventspec.NewRow("W", eventspec.TierOf(0), []eventspec.Seat{{Label: "1", Access: access}, {Label: "2", Access: access}})
}

func spacesAndParking() []command.SeatSelection {
	return []command.SeatSelection{{Kind: command.SelectSeats, Seats: gateSpaces, Count: 2}, parking(2)}
}

func (s *gateScene) ok(c command.Command) command.Result {
	s.Helper()
	return s.must(holdfast.OK, c)
}

// sending returns the first refusal of some commands.
func (s *gateScene) sending(cmds ...command.Command) lastStep {
	return func() holdfast.Outcome {
		for _, r := range s.entry(0, cmds...) {
			if r.Outcome != holdfast.OK {
				return r.Outcome
			}
		}
		return holdfast.OK
	}
}

// expecting says whether a command makes the shard create a hold.
func (s *gateScene) expecting(hold holdfast.HoldID, c command.Command) lastStep {
	return func() holdfast.Outcome {
		s.entry(0, c)
		s.finishSteps()
		if s.m.findHold(hold) == 0 {
			return notGiven
		}
		return holdfast.OK
	}
}

func (s *gateScene) wantingChildren(c command.Command) lastStep {
	return func() holdfast.Outcome {
		outcome := s.sending(c)()
		if outcome == holdfast.OK && s.m.event(theEvent).units.PriceType(gateSpaces[1]) != childType {
			return notGiven
		}
		return outcome
	}
}

func asChildren(date holdfast.EventID, h command.Result) command.Command {
	return &command.SetPriceTypes{Header: command.Header{Event: date}, Buyer: gateBuyer, Hold: h.Hold,
		Seats: []command.SeatPriceType{{Seat: h.Seats[0], Type: childType}, {Seat: h.Seats[1], Type: childType}}}
}

func (s *gateScene) holdForChildren(date holdfast.EventID, selections []command.SeatSelection) command.Result {
	h := s.ok(&command.Hold{Header: command.Header{Event: date}, Buyer: gateBuyer, Network: gateNetwork, Allocation: 1, Selections: selections})
	return s.ok(asChildren(date, h))
}

func checkoutOf(date holdfast.EventID, h command.Result, buyer holdfast.BuyerID, traits holdfast.Traits) []command.Command {
	sale := paidBy(h, 1, "pi_"+h.Hold.String())
	sale.Event = date
	sale.Traits[holdfast.Card] = traits[holdfast.Card]
	return []command.Command{&command.BeginPayment{Header: sale.Header, Buyer: buyer, Hold: h.Hold, Attempt: 1, Amount: h.Amount,
		Capture: holdfast.CaptureAutomatic, Traits: withCard(traits, holdfast.Trait{})}, sale}
}

func (s *gateScene) buy(date holdfast.EventID, selections []command.SeatSelection) holdfast.OrderID {
	h := s.holdForChildren(date, selections)
	equal(s, "the checkout", s.sending(checkoutOf(date, h, gateBuyer, gateTraits)...)(), holdfast.OK)
	return h.Hold.Order()
}

func (s *gateScene) buyOnTheOtherDate() command.OrderChange {
	return command.OrderChange{Order: s.buy(gateOtherDate, spacesAndParking()), Tickets: []holdfast.TicketNumber{1, 2, 3, 4}}
}

// waitForSpaces blocks them, joins the waitlist, and returns the id of the future offer.
func (s *gateScene) waitForSpaces(key holdfast.QueueKey) holdfast.HoldID {
	s.ok(&command.Block{Seats: gateSpaces})
	c := s.joinByEmail(1, 2)
	c.Key = key
	c.Wish.Wheelchairs = 2
	c.Traits = withCard(gateTraits, holdfast.Trait{})
	s.ok(c)
	return c.Offer
}

// enterForSpaces begins a ballot, enters it, and returns the id of the future offer.
func (s *gateScene) enterForSpaces() holdfast.HoldID {
	s.edit(theEvent, func(spec *eventspec.Spec) {
		first := spec.Phases[0]
		withBallot(spec)
		spec.Phases = []eventspec.Phase{first, spec.Phases[0]}
	})
	s.pass(0, ballotOpensMs)
	c := enter(1, holdfast.BallotWish{Count: 2, Wheelchairs: 2})
	c.Buyer = gateBuyer
	c.Traits = withCard(gateTraits, holdfast.Trait{})
	s.ok(c)
	return c.Entry.BallotOffer(theEvent)
}

func (s *gateScene) edit(date holdfast.EventID, change func(*eventspec.Spec)) {
	e := s.m.event(date)
	spec := e.spec.Clone()
	change(&spec)
	s.ok(&command.PutEvent{Header: command.Header{Event: date}, Spec: spec, ExpectedVersion: e.version, Confirm: true})
}

func editing(change func(*eventspec.Spec)) func(*gateScene) {
	return func(s *gateScene) { s.edit(theEvent, change) }
}

func allowOneHold(spec *eventspec.Spec) { spec.HoldRules.ManyOpenHolds = false }

// nextPhase begins a phase on both dates. That abandons a ballot which is not drawn yet.
func (s *gateScene) nextPhase(phase eventspec.Phase) {
	phase.Name = "next"
	phase.Opens.UnixMs = generalSaleMs
	for _, date := range []holdfast.EventID{theEvent, gateOtherDate} {
		s.edit(date, func(spec *eventspec.Spec) {
			spec.Phases = append(spec.Phases, phase)
			spec.Queue.Enabled = phase.WaitingRoom
		})
	}
	s.seal()
	s.pass(0, generalSaleMs)
}

func (s *gateScene) addWaitingRoom() {
	s.nextPhase(eventspec.Phase{WaitingRoom: true, JoinLeadMs: 1000})
}

// shopOnTheOtherDate gives the buyer a session in a waiting room for both dates, and a hold for the other one.
func (s *gateScene) shopOnTheOtherDate() {
	s.ok(&command.Release{Buyer: gateBuyer, Hold: s.spare})
	s.addWaitingRoom()
	head := command.Header{Event: gateOtherDate}
	s.ok(&command.OpenQueue{Header: head, Secret: holdfast.QueueSecret{1}})
	s.ok(&command.Draw{Header: head})
	leaf := draw.Leaf(gateOtherDate, gateKey)
	s.ok(&command.JoinBatch{Header: head, Count: 1, Root: draw.Root([]draw.Hash{leaf})})
	s.ok(&command.AdvanceQueue{Header: head, Count: 1})
	s.ok(&command.StartSession{Header: head, Proof: command.Proof{Key: gateKey}})
	s.ok(&command.Hold{Header: head, Buyer: gateBuyer, Selections: seatsWanted(7)})
	s.edit(gateOtherDate, allowOneHold)
}

func (s *gateScene) ban(kind holdfast.TraitKind) {
	s.ok(&command.DecideGroup{Kind: kind, Trait: gateTraits[kind], Decision: holdfast.Banned})
}

// useUpLimitOf sells two tickets to another buyer with the same mailbox or card, and allows a person three.
func (s *gateScene) useUpLimitOf(kind holdfast.TraitKind) {
	var traits holdfast.Traits
	traits[kind] = gateTraits[kind]
	traits[holdfast.ConfirmedMailbox] = traits[holdfast.Mailbox] // an address that was only typed does not count against its owner
	h := s.ok(&command.Hold{Header: command.Header{Event: gateOtherDate}, Buyer: buyerNo(2), Selections: seatsWanted(0, 1)})
	equal(s, "the other checkout", s.sending(checkoutOf(gateOtherDate, h, buyerNo(2), traits)...)(), holdfast.OK)
	s.edit(theEvent, func(spec *eventspec.Spec) { spec.HoldRules.SeatsPerBuyer = 3 })
}

// useUpShare gives the buyer's network a full order, and lets other networks wait. In a ballot's phase neither is possible.
func (s *gateScene) useUpShare() {
	s.edit(theEvent, func(spec *eventspec.Spec) { spec.HoldRules.SeatsPerHold = 4 })
	s.entry(0, &command.Hold{Buyer: buyerNo(2), Selections: seatsWanted(2, 3, 4, 5), Network: gateNetwork})
	for other := range byte(8) {
		c := s.joinByEmail(20+other, 4)
		c.Wish.PriceMaxMinor = 1
		c.Traits[holdfast.Network] = holdfast.Trait{20 + other}
		s.entry(0, c)
	}
}
