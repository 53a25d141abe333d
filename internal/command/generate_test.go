package command_test

import (
	"fmt"

	"pgregory.net/rapid"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/command"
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
		return &command.PutEvent{Header: header(t, kind), ExpectedVersion: rapid.Uint32().Draw(t, "expect"), Spec: spec(t)}
	case command.KindAssignEvent:
		return &command.AssignEvent{Header: header(t, kind), Spec: spec(t)}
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
		return &command.CorrectEvent{Header: header(t, kind), ExpectedVersion: rapid.Uint32().Draw(t, "expect"), Spec: spec(t),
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

// paymentRules randomly generates payment rules, or none.
func paymentRules(t *rapid.T) (c command.PaymentRules) {
	if c.Mode = mode(t); c.Mode == 0 {
		return c
	}
	price := rapid.Int64Range(0, command.PriceMinorMax)
	c.Account = rapid.StringMatching(`[a-z_0-9]{1,64}`).Draw(t, "account")
	c.FeeName = rapid.StringMatching(`[A-Z a-z]{0,64}`).Draw(t, "fee name")
	c.FeePerUnitMinor, c.FeePerOrderMinor, c.MinimumTotalMinor = price.Draw(t, "fee per unit"), price.Draw(t, "fee per order"), price.Draw(t, "least")
	c.FeeBps, c.TaxBps = rapid.Uint16Max(command.BpsMax).Draw(t, "fee"), rapid.Uint16Max(command.BpsMax).Draw(t, "tax")
	c.KeepFees, c.TaxIncluded = rapid.Bool().Draw(t, "keep"), rapid.Bool().Draw(t, "included")
	c.AllowInvoices, c.Notify = rapid.Bool().Draw(t, "invoices"), rapid.Bool().Draw(t, "notify")
	c.PayAgainMs, c.AutoCaptureWindowMs = rapid.Uint32Max(command.DurationMsMax).Draw(t, "pay again"), rapid.Uint32Max(command.DurationMsMax).Draw(t, "at once")
	for i := range rapid.IntRange(0, 4).Draw(t, "promos") {
		p := command.Promo{Code: holdfast.PromoCode{byte(i + 1)}, UsesMax: rapid.Uint32().Draw(t, "uses")}
		if rapid.Bool().Draw(t, "percent") {
			p.Bps = rapid.Uint16Range(1, command.BpsMax).Draw(t, "bps")
		} else {
			p.AmountMinor = rapid.Int64Range(1, command.PriceMinorMax).Draw(t, "off")
		}
		c.Promos = append(c.Promos, p)
	}
	return c
}

func allocation(t *rapid.T) holdfast.AllocationIndex {
	return holdfast.AllocationIndex(rapid.Uint8().Draw(t, "allocation"))
}

// spec generates a random event description with reserved seats, general admission, rows with their own tier, and
// allocations.
func spec(t *rapid.T) command.EventSpec {
	name := rapid.StringMatching(`[a-zäß ]{1,20}`)
	s := command.EventSpec{
		Name:         rapid.StringMatching(`[a-z0-9-]{1,64}`).Draw(t, "name"),
		Organization: rapid.StringMatching(`[a-z0-9-]{0,64}`).Draw(t, "organization"),
		Title:        rapid.StringMatching(`[A-Za-zéø ]{0,32}`).Draw(t, "title"),
		Currency:     holdfast.Currency(rapid.StringMatching(`[a-z]{3}|omr`).Draw(t, "currency")),
		Rules: command.Rules{
			HoldTTLMs: rapid.Uint32Max(command.DurationMsMax).Draw(t, "ttl"), PayWindowMs: rapid.Uint32Max(command.DurationMsMax).Draw(t, "pay window"),
			ExtensionMs: rapid.Uint32Max(command.DurationMsMax).Draw(t, "extension"), CoolDownMs: rapid.Uint32Max(command.DurationMsMax).Draw(t, "cool-down"),
			SeatsPerHold: rapid.Uint8Max(holdfast.UnitsPerHoldMax).Draw(t, "per hold"), SeatsPerBuyer: rapid.Uint16().Draw(t, "per buyer"),
			NoOrphans: rapid.Bool().Draw(t, "no orphans"), ManyOpenHolds: rapid.Bool().Draw(t, "many"), SkipCoolDown: rapid.Bool().Draw(t, "skip"),
		},
	}
	for _, n := range rapid.SliceOfNDistinct(name, 1, 6, rapid.ID).Draw(t, "tiers") {
		s.Tiers = append(s.Tiers, command.Tier{Name: n, PriceMinor: rapid.Int64Range(0, command.PriceMinorMax).Draw(t, "price")})
	}
	tier := rapid.Custom(func(t *rapid.T) holdfast.TierIndex {
		return holdfast.TierIndex(rapid.IntRange(0, len(s.Tiers)-1).Draw(t, "tier"))
	})
	for _, n := range rapid.SliceOfNDistinct(name, 1, 4, rapid.ID).Draw(t, "sections") {
		sec := command.Section{Name: n, Tier: tier.Draw(t, "section tier")}
		if rapid.Bool().Draw(t, "general") {
			sec.Capacity = rapid.Uint32Range(1, 1000).Draw(t, "places")
		} else {
			for _, label := range rapid.SliceOfNDistinct(name, 1, 4, rapid.ID).Draw(t, "rows") {
				row := command.Row{Label: label, Seats: rapid.Uint16Range(1, command.RowSeatsMax).Draw(t, "seats"), Tier: holdfast.AnyTier}
				row.First = rapid.Uint16Range(0, uint16(0x10000-int(row.Seats))).Draw(t, "first")
				if rapid.Bool().Draw(t, "own tier") {
					row.Tier = tier.Draw(t, "row tier")
				}
				if rapid.Bool().Draw(t, "labels") {
					row.Seats = min(row.Seats, 40)
					row = anyPlan(t, row, tier)
				}
				sec.Rows = append(sec.Rows, row)
			}
		}
		s.Sections = append(s.Sections, sec)
	}
	for _, n := range rapid.SliceOfNDistinct(name, 0, 3, rapid.ID).Draw(t, "allocations") {
		if n == "public" {
			continue
		}
		a := command.Allocation{Name: n}
		for range rapid.IntRange(0, 3).Draw(t, "spans") {
			if sp := span(t, &s); apart(sp, append(s.Allocations, a)) {
				a.Spans = append(a.Spans, sp)
			}
		}
		s.Allocations = append(s.Allocations, a)
	}
	accessible(t, &s)
	for range rapid.IntRange(0, 2).Draw(t, "shapes") {
		s.Shapes = append(s.Shapes, command.Shape{Text: name.Draw(t, "shape"), Points: points(t, rapid.IntRange(1, 9).Draw(t, "corners"))})
	}
	s.Queue = queueRules(t)
	phases(t, &s)
	s.PaymentRules = paymentRules(t)
	s.Details = details(t)
	s.Prices = prices(t, len(s.Tiers))
	extras(t, &s)
	if holdfast.CurrencyDecimals(s.Currency) == 3 && s.PaymentRules.Enabled() {
		chargeable(&s)
	}
	localTimes(t, &s)
	removed(t, &s)
	s.Stage = command.Stage(rapid.Uint8Max(4).Draw(t, "stage"))
	s.WaitlistOfferMs = rapid.Uint32Max(command.DurationMsMax).Draw(t, "offer")
	if from := rapid.Int64Range(0, command.InstantMsMax).Draw(t, "postponed"); from != 0 && from != s.Details.Starts.UnixMs {
		s.Postponed = command.Postponement{FromMs: from, RefundUntilMs: rapid.Int64Range(0, command.InstantMsMax).Draw(t, "refunds")}
	}
	return s
}

// extras randomly adds a parking add-on and checkout questions to s, and makes some price types require an access code.
func extras(t *rapid.T, s *command.EventSpec) {
	if rapid.Bool().Draw(t, "extra") {
		s.AddExtra("parking in the yard behind the house", 800, rapid.Uint32Range(1, 99).Draw(t, "stock"), rapid.Uint8Range(1, 63).Draw(t, "per order"))
	}
	for i := 1; i < len(s.Prices.Types); i++ {
		s.Prices.Types[i].NeedsCode = rapid.Bool().Draw(t, "needs code")
		s.Prices.Types[i].Removed = s.Prices.Types[i].NeedsCode && rapid.Bool().Draw(t, "type removed")
	}
	s.Tiers[0].Removed = rapid.Bool().Draw(t, "tier removed")
	for _, name := range rapid.SliceOfNDistinct(rapid.StringMatching(`[a-z]{1,9}`), 0, 3, rapid.ID).Draw(t, "questions") {
		q := command.Question{Name: name, Label: name + "?", Kind: command.QuestionKind(rapid.Uint8Max(2).Draw(t, "kind")),
			PerTicket: rapid.Bool().Draw(t, "per ticket"), Required: rapid.Bool().Draw(t, "required"),
			URL: rapid.StringMatching(`(https://[a-z]{1,9})?`).Draw(t, "url")}
		if q.Kind == command.AskChoice {
			q.Choices = []string{name, "Other"}
		}
		s.Questions = append(s.Questions, q)
	}
}

// removed randomly picks some of the event's seats and standing places, and marks them as removed from the event.
func removed(t *rapid.T, s *command.EventSpec) {
	for i := range s.Sections {
		sec := &s.Sections[i]
		if sec.General() && rapid.Bool().Draw(t, "fewer places") {
			s.Removed = append(s.Removed, command.Removal{Section: holdfast.SectionIndex(i), Units: rapid.Uint32Range(1, sec.Capacity).Draw(t, "places removed")})
		}
		for j := range sec.Rows {
			if rapid.IntRange(0, 3).Draw(t, "row removed") == 0 {
				s.Removed = append(s.Removed, command.Removal{Section: holdfast.SectionIndex(i), Row: uint16(j), Units: uint32(sec.Rows[j].Seats)})
			} else if row := &sec.Rows[j]; row.Seats < 50 && rapid.Bool().Draw(t, "first seat removed") {
				row.Placements = []command.Placement{{Removed: true}}
				for n := range row.Seats - 1 {
					row.Placements = append(row.Placements, command.Placement{Position: n, Aisle: n == 1})
				}
			}
		}
	}
}

// localTimes may give the event a random time zone, and then also adds local times to its schedule.
func localTimes(t *rapid.T, s *command.EventSpec) {
	if s.TimeZone.Name = rapid.StringMatching(`([A-Z][a-z]{1,9}/[A-Z][a-z]{1,9})?`).Draw(t, "time zone"); s.TimeZone.Name == "" {
		return
	}
	s.TimeZone.Release = rapid.StringMatching(`(20[0-9]{2}[a-z])?`).Draw(t, "release")
	for _, f := range s.TimeFields() {
		if *f.UnixMs != 0 {
			*f.Local = rapid.StringMatching(`(20[0-9]{2}-0[1-9]-1[0-9] 1[0-9]:[0-5][0-9](:[0-5][0-9])?)?`).Draw(t, f.Field)
		}
	}
}

// anyPlan returns the row with random seat labels, aisles, tiers and positions.
func anyPlan(t *rapid.T, row command.Row, tier *rapid.Generator[holdfast.TierIndex]) command.Row {
	seats := row.SeatList()
	for i := range seats {
		seats[i].Label += rapid.SampledFrom([]string{"", "", "A"}).Draw(t, "suffix")
		seats[i].Aisle = i > 0 && rapid.IntRange(0, 9).Draw(t, "aisle") == 0
		if rapid.IntRange(0, 9).Draw(t, "seat tier") == 0 {
			seats[i].Tier = tier.Draw(t, "seat tier")
		}
	}
	row = command.NewRow(row.Label, row.Tier, seats)
	if rapid.Bool().Draw(t, "drawn") {
		row.Points = points(t, len(seats))
	}
	return row
}

func points(t *rapid.T, n int) []command.Point {
	coordinate := rapid.Int32Range(-command.CoordinateMax, command.CoordinateMax)
	all := make([]command.Point, n)
	for i := range all {
		all[i] = command.Point{X: coordinate.Draw(t, "x"), Y: coordinate.Draw(t, "y")}
	}
	return all
}

// accessible sometimes marks the first allocation as the one for wheelchair users.
func accessible(t *rapid.T, s *command.EventSpec) {
	if len(s.Allocations) == 0 || rapid.Bool().Draw(t, "no accessible seats") {
		return
	}
	s.Accessible = command.Accessible{Allocation: 1, Release: command.ReleaseScope(rapid.Uint8Max(3).Draw(t, "release"))}
	for _, span := range s.Allocations[0].Spans {
		if sec := &s.Sections[span.Section]; !sec.General() {
			row := &sec.Rows[span.Row]
			seats := row.SeatList()
			seats[span.First].Access = command.WheelchairSpace
			seats[span.Last].Access = command.CompanionSeat
			points := row.Points
			*row = command.NewRow(row.Label, row.Tier, seats)
			row.Points = points
		}
	}
}

// prices randomly generates price types and early-bird prices, or none.
func prices(t *rapid.T, tiers int) (p command.Prices) {
	amounts := func(n int) []int64 {
		return rapid.SliceOfN(rapid.Int64Range(0, command.PriceMinorMax), n, n).Draw(t, "prices")
	}
	for i, name := range rapid.SliceOfNDistinct(rapid.StringMatching(`[a-z]{1,20}`), 0, 3, rapid.ID).Draw(t, "price types") {
		one := command.PriceType{Name: name}
		if i > 0 {
			one.PerOrderMax, one.TierMinor = rapid.Uint8Max(holdfast.UnitsPerHoldMax).Draw(t, "per order"), amounts(tiers)
		}
		p.Types = append(p.Types, one)
	}
	for range rapid.IntRange(0, 2).Draw(t, "price steps") {
		p.Steps = append(p.Steps, command.PriceStep{Name: "early", Tier: holdfast.TierIndex(rapid.IntRange(0, tiers-1).Draw(t, "tier")),
			Until: command.LocalTime{UnixMs: rapid.Int64Range(1, command.InstantMsMax).Draw(t, "until")}, Seats: rapid.Uint32().Draw(t, "seats"), TypeMinor: amounts(max(1, len(p.Types)))})
	}
	return p
}

// chargeable adjusts the prices for currencies with three decimals: card networks require totals that end in 0.
func chargeable(s *command.EventSpec) {
	tenfold := func(minor *int64) { *minor -= *minor % 10 }
	for i := range s.Tiers {
		tenfold(&s.Tiers[i].PriceMinor)
	}
	for _, one := range s.Prices.Types {
		for i := range one.TierMinor {
			tenfold(&one.TierMinor[i])
		}
	}
	for _, step := range s.Prices.Steps {
		for i := range step.TypeMinor {
			tenfold(&step.TypeMinor[i])
		}
	}
	c := &s.PaymentRules
	tenfold(&c.FeePerUnitMinor)
	tenfold(&c.FeePerOrderMinor)
	c.FeeBps, c.TaxIncluded = 0, c.TaxIncluded || c.TaxBps != 0
	for i := range c.Promos {
		c.Promos[i].Bps, c.Promos[i].AmountMinor = 0, max(c.Promos[i].AmountMinor-c.Promos[i].AmountMinor%10, 10)
	}
}

func span(t *rapid.T, s *command.EventSpec) command.Span {
	at := rapid.IntRange(0, len(s.Sections)-1).Draw(t, "section")
	sp, size := command.Span{Section: holdfast.SectionIndex(at)}, s.Sections[at].Capacity
	if rows := s.Sections[at].Rows; len(rows) > 0 {
		sp.Row = uint16(rapid.IntRange(0, len(rows)-1).Draw(t, "row"))
		size = uint32(rows[sp.Row].Seats)
	}
	sp.First = rapid.Uint32Max(size-1).Draw(t, "from")
	sp.Last = rapid.Uint32Range(sp.First, size-1).Draw(t, "to")
	return sp
}

// apart reports whether the seat range sp overlaps none of the allocations.
func apart(sp command.Span, allocations []command.Allocation) bool {
	for _, a := range allocations {
		for _, other := range a.Spans {
			if sp.Section == other.Section && sp.Row == other.Row && sp.First <= other.Last && other.First <= sp.Last {
				return false
			}
		}
	}
	return true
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
