package command_test

import (
	"pgregory.net/rapid"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/testkit/commandtest"
)

// This file has random generators for property tests with package rapid. They produce only valid values, including
// those at the limits.

func id16(t *rapid.T, label string) [16]byte {
	return [16]byte(rapid.SliceOfN(rapid.Byte(), 16, 16).Draw(t, label))
}

func id32(t *rapid.T, label string) [32]byte {
	return [32]byte(rapid.SliceOfN(rapid.Byte(), 32, 32).Draw(t, label))
}

func money(t *rapid.T) holdfast.Money {
	return holdfast.Money{
		AmountMinor: rapid.Int64Min(0).Draw(t, "amount"),
		Currency:    holdfast.Currency(rapid.StringMatching(`[a-z]{3}`).Draw(t, "currency")),
	}
}

func seats(t *rapid.T, least, most int) []holdfast.SeatIndex {
	seat := rapid.Custom(func(t *rapid.T) holdfast.SeatIndex {
		return holdfast.SeatIndex(rapid.Uint32Range(0, holdfast.UnitsPerEventMax-1).Draw(t, "seat"))
	})
	return rapid.SliceOfN(seat, least, most).Draw(t, "seats")
}

// anyCommand generates a random command of any kind.
func anyCommand(t *rapid.T) command.Command {
	return commandtest.Of(rapid.SampledFrom(command.Kinds()).Draw(t, "kind"), rapid.Uint64().Draw(t, "seed"))
}

// result generates a random result in which any field may be absent.
func result(t *rapid.T) command.Result {
	maybe := func(label string) bool { return rapid.Bool().Draw(t, label) }
	r := command.Result{
		Outcome:         rapid.SampledFrom(holdfast.Outcomes()).Draw(t, "outcome"),
		Repeated:        maybe("repeated"),
		Deadline:        holdfast.Clock(rapid.Uint64().Draw(t, "deadline")),
		Attempt:         holdfast.Attempt(rapid.Uint32().Draw(t, "attempt")),
		RemainingLimit:  rapid.Uint16().Draw(t, "allowance"),
		RetryAfterMs:    rapid.Uint32().Draw(t, "retry after"),
		Event:           holdfast.EventID(rapid.Uint32().Draw(t, "event")),
		Shard:           holdfast.ShardID(rapid.Uint32().Draw(t, "shard")),
		Version:         rapid.Uint32().Draw(t, "version"),
		QueueNumber:     holdfast.QueueNumber(rapid.Uint32().Draw(t, "place")),
		Position:        holdfast.QueuePosition(rapid.Uint32().Draw(t, "position")),
		CalledUpTo:      holdfast.QueuePosition(rapid.Uint32().Draw(t, "served")),
		SessionDeadline: holdfast.Clock(rapid.Uint64().Draw(t, "session")),
		OrderState:      holdfast.OrderState(rapid.Uint8().Draw(t, "order state")),
		Effect:          holdfast.EffectID(rapid.Uint64().Draw(t, "effect")),
	}
	for range rapid.IntRange(0, 3).Draw(t, "entries") {
		e := command.JoinedQueueEntry{
			QueueNumber: holdfast.QueueNumber(rapid.Uint32().Draw(t, "number")),
			Index:       rapid.Uint16().Draw(t, "index"),
			Refusal:     holdfast.Outcome(rapid.Uint8().Draw(t, "refusal")),
			Network:     holdfast.Trait{rapid.Uint8().Draw(t, "network")},
		}
		for range rapid.IntRange(0, holdfast.MerklePathMax).Draw(t, "hashes") {
			e.Path = append(e.Path, id32(t, "hash"))
		}
		r.Entries = append(r.Entries, e)
	}
	if maybe("has explanation") {
		r.Field = rapid.StringN(0, 9, -1).Draw(t, "field")
		r.Reason = rapid.StringN(0, 300, -1).Draw(t, "reason")
	}
	if maybe("has scan") {
		r.Scan = &holdfast.Scan{ID: id16(t, "scan"), Door: "North", Author: "acme/ann@example.org",
			OtherDoor: "South", Verdict: holdfast.ScanAlreadyIn,
			Ticket: holdfast.TicketRef{Order: 1, Number: 2, Event: 4, Check: 5, Version: 6}, Seat: 7, Type: 8, Tier: 3,
			At: holdfast.WallTime(9), OtherAt: holdfast.WallTime(10), Out: maybe("out"), Offline: maybe("offline"),
			Undone: maybe("undone"), Conflict: maybe("conflict"), Known: maybe("known"), Earlier: maybe("earlier"),
			GivenUp: maybe("given up"), InvoiceOpen: maybe("invoice open")}
	}
	if maybe("has hold") {
		r.Hold = id16(t, "hold")
	}
	if maybe("has amount") {
		r.Amount = money(t)
	}
	if maybe("has seats") {
		r.Seats = seats(t, 0, command.ResultSeatsMax)
	}
	if maybe("has taken") {
		r.Unavailable = seats(t, 0, command.ResultSeatsMax)
	}
	if maybe("has near") {
		r.Alternatives = seats(t, 0, command.ResultSeatsMax)
	}
	for i, seat := range seats(t, 0, command.ResultSeatsMax) {
		r.OrderFee = holdfast.Amounts{FeesMinor: money(t).AmountMinor, TaxMinor: 1, TaxIncludedMinor: 2}
		r.DonationMinor = r.OrderFee.FeesMinor / 2
		if maybe("has price types") {
			r.TypePrices = append(r.TypePrices, nil, []int64{money(t).AmountMinor, int64(i)})
		}
		r.Tickets = append(r.Tickets, holdfast.Ticket{
			Number:       holdfast.TicketNumber(i + 1),
			Seat:         seat,
			AddOn:        maybe("add-on"),
			Tier:         holdfast.TierIndex(i + 2),
			Type:         holdfast.PriceTypeIndex(i),
			TaxBps:       700,
			Status:       holdfast.TicketUnpaid,
			Version:      uint32(seat) + 1,
			Refunded:     maybe("refunded"),
			SeatReturned: maybe("returned"),
			Amounts: holdfast.Amounts{
				PriceMinor:    money(t).AmountMinor,
				DiscountMinor: -3,
				FeesMinor:     4,
				TaxMinor:      5,
			},
		})
	}
	return r
}
