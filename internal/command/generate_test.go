package command_test

import (
	"fmt"
	"slices"

	"pgregory.net/rapid"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/command"
	"github.com/holdfast-db/holdfast/internal/spectest"
)

// This file has random generators for property tests with package rapid. They produce only valid values, including
// those at the limits.

func id16(t *rapid.T, label string) [16]byte {
	return [16]byte(rapid.SliceOfN(rapid.Byte(), 16, 16).Draw(t, label))
}

func header(t *rapid.T, kind command.Kind) command.Header {
	h := command.Header{Kind: kind, ID: id16(t, "id"), Event: holdfast.EventID(rapid.Uint32().Draw(t, "event"))}
	if (kind.CanHaveKey() || kind.IsPreparatory()) && rapid.Bool().Draw(t, "keyed") {
		h.IdempotencyKey = id16(t, "idempotency key")
	}
	return h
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

// wants randomly generates 1 to SelectionsMax selections with at most UnitsPerHoldMax seats in total.
func wants(t *rapid.T) (selections []command.SeatSelection) {
	left, n := holdfast.UnitsPerHoldMax, rapid.IntRange(1, command.SelectionsMax).Draw(t, "wants")
	for i := range n {
		count := rapid.IntRange(1, left-(n-i-1)).Draw(t, "count")
		left -= count
		w := command.SeatSelection{Kind: rapid.SampledFrom([]command.SelectionKind{command.SelectSeats, command.SelectBest, command.SelectGeneral}).Draw(t, "want"), Count: uint8(count)}
		if w.Kind == command.SelectSeats {
			w.Seats = seats(t, count, count)
		} else {
			w.Section = holdfast.SectionIndex(rapid.Uint16().Draw(t, "section"))
		}
		if w.Kind == command.SelectBest {
			w.Tier = holdfast.TierIndex(rapid.Uint8().Draw(t, "tier"))
			w.Adjacent = rapid.Bool().Draw(t, "adjacent")
		}
		selections = append(selections, w)
	}
	return selections
}

func sell(t *rapid.T) *command.Sell {
	c := &command.Sell{
		Header: header(t, command.KindSell), Hold: id16(t, "hold"), Amount: money(t),
		SaleKind: rapid.SampledFrom([]command.SaleKind{command.SoldByPayment, command.SoldWithoutCharge, command.SoldByInvoice}).Draw(t, "as"),
	}
	reference := rapid.StringMatching(`[!-~]{1,64}`).Draw(t, "payment")
	switch c.SaleKind {
	case command.SoldByPayment:
		c.Attempt, c.Payment = holdfast.Attempt(rapid.Uint32Min(1).Draw(t, "attempt")), reference
		c.Mode, c.Account = mode(t), rapid.StringMatching(`[a-z]{0,8}`).Draw(t, "account")
		c.CaptureBeforeMs = rapid.Int64Min(0).Draw(t, "capture before")
	case command.SoldByInvoice:
		c.Payment = rapid.SampledFrom([]string{"", reference}).Draw(t, "reference")
	}
	if c.SaleKind != command.SoldByPayment {
		c.Promo, c.MailHash = maybeID(t, "promo"), maybeID(t, "contact")
	}
	return c
}

// anyCommand generates a random command of any kind.
func anyCommand(t *rapid.T) command.Command {
	return commandOf(t, rapid.SampledFrom(kinds()).Draw(t, "kind"))
}

// exampleOf returns some valid command of the given kind.
func exampleOf(kind command.Kind) command.Command {
	return rapid.Custom(func(t *rapid.T) command.Command { return commandOf(t, kind) }).Example(0)
}

func commandOf(t *rapid.T, kind command.Kind) command.Command {
	switch kind {
	case command.KindHold:
		return &command.Hold{Header: header(t, kind), Buyer: id16(t, "buyer"), Allocation: allocation(t), Selections: wants(t), Code: maybeID(t, "code")}
	case command.KindSwap:
		return &command.Swap{Header: header(t, kind), Buyer: id16(t, "buyer"), Hold: id16(t, "hold"), Allocation: allocation(t), Selections: wants(t), Code: maybeID(t, "code")}
	case command.KindExtend:
		return &command.Extend{Header: header(t, kind), Buyer: id16(t, "buyer"), Hold: id16(t, "hold")}
	case command.KindRelease:
		return &command.Release{Header: header(t, kind), Buyer: id16(t, "buyer"), Hold: id16(t, "hold"), CoolDown: rapid.Bool().Draw(t, "cool-down")}
	case command.KindBeginPayment:
		return &command.BeginPayment{Header: header(t, kind), Buyer: id16(t, "buyer"), Hold: id16(t, "hold"),
			Attempt: attempt(t), Amount: money(t), Capture: holdfast.CaptureMethod(rapid.Uint8Max(2).Draw(t, "capture")),
			Promo: maybeID(t, "promo"), MailHash: maybeID(t, "contact")}
	case command.KindSell:
		return sell(t)
	case command.KindCancelPayment:
		return &command.CancelPayment{Header: header(t, kind), Buyer: id16(t, "buyer"), Hold: id16(t, "hold")}
	case command.KindSetPriceTypes:
		c := &command.SetPriceTypes{Header: header(t, kind), Buyer: id16(t, "buyer"), Hold: id16(t, "hold")}
		for _, seat := range seats(t, 1, holdfast.UnitsPerHoldMax) {
			c.Seats = append(c.Seats, command.SeatPriceType{Seat: seat, Type: holdfast.PriceTypeIndex(rapid.Uint8().Draw(t, "price type"))})
		}
		return c
	case command.KindPutEvent:
		return &command.PutEvent{Header: header(t, kind), ExpectedVersion: rapid.Uint32().Draw(t, "expect"), Spec: spectest.Any(t)}
	case command.KindAssignEvent:
		return &command.AssignEvent{Header: header(t, kind), Spec: spectest.Any(t)}
	case command.KindPutKey:
		from := rapid.Int64Range(0, 1<<50).Draw(t, "from")
		return &command.PutKey{Header: header(t, kind), Key: holdfast.FrontendKey{
			Frontend: rapid.StringMatching(`[a-z0-9-]{1,64}`).Draw(t, "frontend"), Public: [32]byte(rapid.SliceOfN(rapid.ByteMin(1), 32, 32).Draw(t, "public")),
			NotBeforeMs: from, NotAfterMs: from + rapid.Int64Range(1, holdfast.FrontendKeyLifeMax.Milliseconds()).Draw(t, "life")}}
	case command.KindPutUser:
		return &command.PutUser{Header: header(t, kind), User: holdfast.User{Organization: rapid.StringMatching(`[a-z0-9-]{1,64}`).Draw(t, "organization"),
			Mail: rapid.StringMatching(`[a-z0-9.]{1,64}@[a-z0-9.]{1,180}`).Draw(t, "mail"), Role: holdfast.UserRole(rapid.Uint8Max(6).Draw(t, "role"))}}
	case command.KindMoveEvent:
		c := &command.MoveEvent{Header: header(t, kind), Step: command.MoveStep(rapid.Uint8Range(1, 4).Draw(t, "step")), To: 3,
			MoveNumber: rapid.Uint16Min(1).Draw(t, "number"), Offset: rapid.Uint32().Draw(t, "offset")}
		if c.Step == command.MoveReceive {
			c.Data = rapid.SliceOfN(rapid.Byte(), 1, 300).Draw(t, "data")
		}
		return c
	case command.KindReassignEvent:
		return &command.ReassignEvent{Header: header(t, kind), MoveNumber: rapid.Uint16Min(1).Draw(t, "number"), To: 3}
	case command.KindAddShard:
		c := &command.AddShard{Header: header(t, kind), Shard: holdfast.ShardID(rapid.Uint8Range(2, holdfast.ShardsMax).Draw(t, "shard"))}
		for range rapid.IntRange(1, holdfast.MembersMax).Draw(t, "members") {
			c.Members = append(c.Members, command.ShardMember{ID: rapid.StringMatching(`[a-z0-9-]{1,80}`).Draw(t, "id"), Address: rapid.StringMatching(`[a-z0-9.:/-]{1,120}`).Draw(t, "address")})
		}
		return c
	case command.KindCorrectEvent:
		return &command.CorrectEvent{Header: header(t, kind), ExpectedVersion: rapid.Uint32().Draw(t, "expect"), Spec: spectest.Any(t),
			RefuseIfTaken: rapid.Bool().Draw(t, "keep taken")}
	case command.KindPutPicture:
		return &command.PutPicture{Header: header(t, kind), Data: rapid.SliceOfN(rapid.Byte(), 1, 300).Draw(t, "picture")}
	case command.KindSetSale:
		return &command.SetSale{Header: header(t, kind), State: holdfast.SaleState(rapid.Uint8Range(1, 3).Draw(t, "state"))}
	case command.KindBlock:
		most := 40
		if rapid.IntRange(0, 19).Draw(t, "largest") == 0 {
			most = holdfast.UnitsPerBlockMax
		}
		return &command.Block{Header: header(t, kind), Unblock: rapid.Bool().Draw(t, "unblock"), Seats: seats(t, most/40, most)}
	case command.KindPutCodes:
		return putCodes(t)
	case command.KindHashState:
		return &command.HashState{Header: header(t, kind)}
	default:
		if c := queueCommand(t, kind); c != nil {
			return c
		}
		return anyPaymentCommand(t, kind)
	}
}

func attempt(t *rapid.T) holdfast.Attempt {
	return holdfast.Attempt(rapid.Uint32Min(1).Draw(t, "attempt"))
}

func mode(t *rapid.T) holdfast.PaymentMode {
	return holdfast.PaymentMode(rapid.Uint8Max(2).Draw(t, "mode"))
}

func maybeID(t *rapid.T, label string) (id [16]byte) {
	if rapid.Bool().Draw(t, "has "+label) {
		id = id16(t, label)
	}
	return id
}

// anyPaymentCommand generates a random command for payments, orders or the outbox.
func anyPaymentCommand(t *rapid.T, kind command.Kind) command.Command {
	ref := rapid.StringMatching(`[!-~]{1,64}`)
	maybeRef, effect := rapid.StringMatching(`[!-~]{0,64}`), rapid.Uint64()
	switch h := header(t, kind); kind {
	case command.KindAttachPayment:
		return &command.AttachPayment{Header: h, Hold: id16(t, "hold"), Attempt: attempt(t), Payment: ref.Draw(t, "payment")}
	case command.KindFailPayment:
		return &command.FailPayment{Header: h, Hold: id16(t, "hold"), Attempt: attempt(t), Payment: maybeRef.Draw(t, "payment")}
	case command.KindAckEffect:
		return &command.AckEffect{Header: h, Effect: holdfast.EffectID(effect.Draw(t, "effect")), Result: holdfast.EffectResult(rapid.Uint8Range(1, 3).Draw(t, "result")),
			Amount: money(t), Payment: maybeRef.Draw(t, "payment"), ErrorCode: rapid.StringMatching(`[a-z_]{0,32}`).Draw(t, "code")}
	case command.KindRefund:
		c := &command.Refund{Header: h, Order: id16(t, "order"), Reason: holdfast.RefundReason(rapid.Uint8Range(1, 2).Draw(t, "reason")),
			ReturnSeats: rapid.Bool().Draw(t, "return"), ManualReference: rapid.SampledFrom([]string{"", "cash 7"}).Draw(t, "by hand")}
		if rapid.Bool().Draw(t, "some") {
			c.Seats = seats(t, 1, command.ResultSeatsMax)
		}
		return c
	case command.KindReportUnmatchedPayment:
		amount := money(t)
		amount.AmountMinor |= 1
		return &command.ReportUnmatchedPayment{Header: h, Hold: id16(t, "hold"), Attempt: attempt(t), Amount: amount, Captured: rapid.Bool().Draw(t, "captured"),
			Mode: mode(t), Account: rapid.StringMatching(`[a-z]{0,8}`).Draw(t, "account"), Payment: ref.Draw(t, "payment")}
	case command.KindDispute:
		return &command.Dispute{Header: h, State: holdfast.DisputeState(rapid.Uint8Range(1, 3).Draw(t, "state")), Amount: money(t), Payment: ref.Draw(t, "payment")}
	case command.KindReseatOrder:
		from := seats(t, 1, holdfast.UnitsPerHoldMax)
		return &command.ReseatOrder{Header: h, Order: id16(t, "order"), From: from, To: seats(t, len(from), len(from)), Block: rapid.Bool().Draw(t, "block")}
	case command.KindReturnOrder:
		return &command.ReturnOrder{Header: h, Order: id16(t, "order")}
	case command.KindClaimOffer:
		return &command.ClaimOffer{Header: h, Hold: id16(t, "hold"), Buyer: id16(t, "buyer")}
	case command.KindMailOrder:
		return &command.MailOrder{Header: h, Order: holdfast.OrderID(id16(t, "order")), MailHash: id16(t, "contact")}
	case command.KindRetryEffect:
		return &command.RetryEffect{Header: h, Effect: holdfast.EffectID(effect.Draw(t, "effect"))}
	case command.KindReportRefunds:
		return &command.ReportRefunds{Header: h, Payment: ref.Draw(t, "payment"), Refunded: money(t), RecordedMinor: rapid.Int64Min(0).Draw(t, "recorded"),
			ErrorCode: rapid.StringMatching(`[a-z_]{0,32}`).Draw(t, "code")}
	case command.KindMarkRefunded:
		return &command.MarkRefunded{Header: h, Effect: holdfast.EffectID(effect.Draw(t, "effect")), Reference: rapid.StringMatching(`[ -~]{1,64}`).Draw(t, "reference")}
	case command.KindSetRestoreEpoch:
		return &command.SetRestoreEpoch{Header: h, RestoreEpoch: holdfast.RestoreEpoch(rapid.Uint32().Draw(t, "incarnation")), Reconciled: rapid.Bool().Draw(t, "reconciled")}
	case command.KindPutPerson:
		return &command.PutPerson{Header: h, Hold: id16(t, "hold"), Ciphertext: rapid.SliceOfN(rapid.Byte(), 1, holdfast.PersonBytesMax).Draw(t, "blob")}
	case command.KindErasePerson:
		return &command.ErasePerson{Header: h, Hold: id16(t, "hold")}
	default:
		panic(fmt.Sprintf("no generator for %s", kind))
	}
}

func allocation(t *rapid.T) holdfast.AllocationIndex {
	return holdfast.AllocationIndex(rapid.Uint8().Draw(t, "allocation"))
}

// result generates a random result in which any field may be absent.
func result(t *rapid.T) command.Result {
	maybe := func(label string) bool { return rapid.Bool().Draw(t, label) }
	r := command.Result{
		Outcome: rapid.SampledFrom(holdfast.Outcomes()).Draw(t, "outcome"), Repeated: maybe("repeated"),
		Deadline: holdfast.Clock(rapid.Uint64().Draw(t, "deadline")), Attempt: holdfast.Attempt(rapid.Uint32().Draw(t, "attempt")),
		RemainingLimit: rapid.Uint16().Draw(t, "allowance"), RetryAfterMs: rapid.Uint32().Draw(t, "retry after"),
		Event: holdfast.EventID(rapid.Uint32().Draw(t, "event")), Shard: holdfast.ShardID(rapid.Uint32().Draw(t, "shard")),
		Version: rapid.Uint32().Draw(t, "version"), QueueNumber: holdfast.QueueNumber(rapid.Uint32().Draw(t, "place")),
		Position: holdfast.QueuePosition(rapid.Uint32().Draw(t, "position")), CalledUpTo: holdfast.QueuePosition(rapid.Uint32().Draw(t, "served")),
		SessionDeadline: holdfast.Clock(rapid.Uint64().Draw(t, "session")),
		OrderState:      holdfast.OrderState(rapid.Uint8().Draw(t, "order state")), Effect: holdfast.EffectID(rapid.Uint64().Draw(t, "effect")),
	}
	for range rapid.IntRange(0, 3).Draw(t, "entries") {
		e := command.JoinedEntry{QueueNumber: holdfast.QueueNumber(rapid.Uint32().Draw(t, "number")), Index: rapid.Uint16().Draw(t, "index")}
		for range rapid.IntRange(0, holdfast.MerklePathMax).Draw(t, "hashes") {
			e.Path = append(e.Path, id32(t, "hash"))
		}
		r.Entries = append(r.Entries, e)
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
	return r
}

func putCodes(t *rapid.T) *command.PutCodes {
	c := &command.PutCodes{Header: header(t, command.KindPutCodes), Codes: []holdfast.AccessCode{{1}, id16(t, "code")}}
	c.Codes[1][15] |= 1
	if c.Revoked = rapid.Bool().Draw(t, "revoked"); !c.Revoked {
		// slices.Concat turns an empty seat list into nil, so that it compares equal to the decoded command's.
		c.UsesMax, c.Phase, c.Allocation, c.Seats = rapid.Uint32().Draw(t, "uses"), rapid.Uint8().Draw(t, "phase"), allocation(t), slices.Concat(seats(t, 0, 64))
		c.PriceType = holdfast.PriceTypeIndex(rapid.Uint8Max(3).Draw(t, "price type"))
	}
	return c
}
