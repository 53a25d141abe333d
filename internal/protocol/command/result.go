package command

import (
	"encoding/binary"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// Result is a shard's answer to one command. The outcome determines which fields are set; zero fields are omitted. The
// encoding is:
//
//	length uint16 | outcome uint8 | fields uint32 | the present fields in the order of the bits
type Result struct {
	Outcome  holdfast.Outcome
	Repeated bool // the command was a retry, and Outcome is that of the original

	Hold     holdfast.HoldID // the hold that the command acted on, or the existing hold that made it fail
	Deadline holdfast.Clock  // when the hold expires, or the time to pay ends
	Amount   holdfast.Money  // the hold's total
	Seats    []holdfast.SeatIndex
	Attempt  holdfast.Attempt
	// Unavailable are the selected seats that the buyer cannot have. Alternatives are available seats near them, if there
	// are any.
	Unavailable  []holdfast.SeatIndex
	Alternatives []holdfast.SeatIndex
	// RemainingLimit is how many more tickets the buyer may take for this event.
	RemainingLimit uint16
	// RetryAfterMs is how long the caller must wait before a retry can succeed.
	RetryAfterMs uint32
	// Commands that manage events return the event's id, its shard, and the version of its spec.
	Event   holdfast.EventID
	Shard   holdfast.ShardID
	Version uint32
	// Queue commands return these fields. QueueNumber identifies the visitor (for JoinBatch, the first visitor of the
	// batch), and Position is their position in the queue. All visitors at positions below CalledUpTo have been given
	// their turn. Zero is a valid value for all three, so only the command and its outcome tell which fields are set.
	QueueNumber holdfast.QueueNumber
	Position    holdfast.QueuePosition
	CalledUpTo  holdfast.QueuePosition
	// SessionDeadline is when the visitor's time to enter the shop, or to stay in it, ends.
	SessionDeadline holdfast.Clock
	// OrderState is the state of the order that the command acted on.
	OrderState holdfast.OrderState
	// Effect identifies the task, such as a refund, that the command added to the outbox.
	Effect holdfast.EffectID
	// Entries answers a JoinBatch command: it has one queue entry for each visitor that the command lists, in the same
	// order.
	Entries []JoinedQueueEntry
	// Field and Reason explain a refused change of an event. They have at most FieldBytesMax and ReasonBytesMax bytes.
	Field, Reason string
	// Tickets and OrderFee are the bill of the hold that a Hold or Swap command made or changed, as in holdfast.Hold.
	// They are left out if the event has no payment rules, price types or price steps.
	Tickets       []holdfast.Ticket
	OrderFee      holdfast.Amounts
	DonationMinor int64
	// TypePrices is that of the same hold, if the event has price steps. Otherwise the prices are those of the tiers.
	TypePrices [][]int64
	// Scan is the record that a Scan or UndoScan command made or found.
	Scan *holdfast.Scan
}

// Limits of the texts in a Result.
const (
	FieldBytesMax  = 255
	ReasonBytesMax = 2048
)

// Reset empties the result and keeps the memory of its slices.
func (r *Result) Reset() {
	*r = Result{Seats: r.Seats[:0], Unavailable: r.Unavailable[:0], Alternatives: r.Alternatives[:0],
		Tickets: r.Tickets[:0]}
}

// These bits mark which fields are present in an encoded Result.
const (
	hasRepeated = 1 << iota
	hasHold
	hasDeadline
	hasAmount
	hasSeats
	hasAttempt
	hasUnavailable
	hasAlternatives
	hasRemainingLimit
	hasRetryAfter
	hasEvent
	hasShard
	hasVersion
	hasQueueNumber
	hasPosition
	hasCalledUpTo
	hasSessionDeadline
	hasOrderState
	hasEffect
	hasEntries
	hasField
	hasReason
	hasBill
	hasScan
	hasTypePrices
	hasDonation
	hasAll = 1<<iota - 1
)

// ResultSeatsMax is the most seats that a refusal lists, in each list of a Result. Clients of v0.1.0 read no more. The seats
// of a hold or an order are always complete.
const ResultSeatsMax = holdfast.UnitsPerHoldMax

// fields returns a bit mask of the fields that are set in r.
func (r *Result) fields() (bits uint32) {
	for _, f := range [...]struct {
		bit uint32
		set bool
	}{
		{hasRepeated, r.Repeated}, {hasHold, !r.Hold.IsZero()}, {hasDeadline, r.Deadline != 0}, {hasAmount, r.Amount.Currency != ""},
		{hasSeats, len(r.Seats) > 0}, {hasAttempt, r.Attempt != 0}, {hasUnavailable, len(r.Unavailable) > 0}, {hasAlternatives, len(r.Alternatives) > 0},
		{hasRemainingLimit, r.RemainingLimit != 0}, {hasRetryAfter, r.RetryAfterMs != 0}, {hasEvent, r.Event != 0}, {hasShard, r.Shard != 0},
		{hasVersion, r.Version != 0}, {hasQueueNumber, r.QueueNumber != 0}, {hasPosition, r.Position != 0}, {hasCalledUpTo, r.CalledUpTo != 0},
		{hasSessionDeadline, r.SessionDeadline != 0}, {hasOrderState, r.OrderState != 0}, {hasEffect, r.Effect != 0},
		{hasEntries, len(r.Entries) > 0}, {hasField, r.Field != ""}, {hasReason, r.Reason != ""},
		{hasBill, len(r.Tickets) > 0}, {hasScan, r.Scan != nil}, {hasTypePrices, len(r.TypePrices) > 0},
		{hasDonation, r.DonationMinor != 0},
	} {
		if f.set {
			bits |= f.bit
		}
	}
	return bits
}

// Append appends the encoded result to b.
func (r *Result) Append(b []byte) []byte {
	at := len(b)
	fields := r.fields()
	b = append(b, 0, 0, byte(r.Outcome))
	b = binary.LittleEndian.AppendUint32(b, fields)
	if fields&hasHold != 0 {
		b = append(b, r.Hold[:]...)
	}
	if fields&hasDeadline != 0 {
		b = binary.LittleEndian.AppendUint64(b, uint64(r.Deadline))
	}
	if fields&hasAmount != 0 {
		b = appendMoney(b, r.Amount)
	}
	if fields&hasSeats != 0 {
		b = appendSeats(b, r.Seats)
	}
	if fields&hasAttempt != 0 {
		b = binary.LittleEndian.AppendUint32(b, uint32(r.Attempt))
	}
	if fields&hasUnavailable != 0 {
		b = appendSeats(b, r.Unavailable)
	}
	if fields&hasAlternatives != 0 {
		b = appendSeats(b, r.Alternatives)
	}
	if fields&hasRemainingLimit != 0 {
		b = binary.LittleEndian.AppendUint16(b, r.RemainingLimit)
	}
	if fields&hasRetryAfter != 0 {
		b = binary.LittleEndian.AppendUint32(b, r.RetryAfterMs)
	}
	if fields&hasEvent != 0 {
		b = binary.LittleEndian.AppendUint32(b, uint32(r.Event))
	}
	if fields&hasShard != 0 {
		b = binary.LittleEndian.AppendUint32(b, uint32(r.Shard))
	}
	if fields&hasVersion != 0 {
		b = binary.LittleEndian.AppendUint32(b, r.Version)
	}
	if fields >= hasQueueNumber {
		b = r.appendQueueAndOrder(b, fields)
	}
	binary.LittleEndian.PutUint16(b[at:], uint16(len(b)-at-2))
	return b
}

// appendQueueAndOrder encodes the result's QueueNumber and the fields that follow it, and appends them to b.
func (r *Result) appendQueueAndOrder(b []byte, fields uint32) []byte {
	if fields&hasQueueNumber != 0 {
		b = binary.LittleEndian.AppendUint32(b, uint32(r.QueueNumber))
	}
	if fields&hasPosition != 0 {
		b = binary.LittleEndian.AppendUint32(b, uint32(r.Position))
	}
	if fields&hasCalledUpTo != 0 {
		b = binary.LittleEndian.AppendUint32(b, uint32(r.CalledUpTo))
	}
	if fields&hasSessionDeadline != 0 {
		b = binary.LittleEndian.AppendUint64(b, uint64(r.SessionDeadline))
	}
	if fields&hasOrderState != 0 {
		b = append(b, byte(r.OrderState))
	}
	if fields&hasEffect != 0 {
		b = binary.LittleEndian.AppendUint64(b, uint64(r.Effect))
	}
	if fields >= hasEntries {
		b = r.appendDetails(b, fields)
	}
	return b
}

// appendDetails encodes the result's Entries and the fields that follow it, and appends them to b.
func (r *Result) appendDetails(b []byte, fields uint32) []byte {
	if fields&hasEntries != 0 {
		b = append(b, byte(len(r.Entries)))
		for _, e := range r.Entries {
			b = binary.LittleEndian.AppendUint16(binary.LittleEndian.AppendUint32(b, uint32(e.QueueNumber)), e.Index)
			b = append(appendHashes(append(b, byte(len(e.Path))), e.Path), byte(e.Refusal))
			b = append(b, e.Network[:]...)
		}
	}
	if fields&hasField != 0 {
		b = appendString(b, r.Field)
	}
	if fields&hasReason != 0 {
		b = append(binary.LittleEndian.AppendUint16(b, uint16(len(r.Reason))), r.Reason...)
	}
	if fields&hasBill != 0 {
		b = append(appendAmounts(b, r.OrderFee), byte(len(r.Tickets)))
		for _, t := range r.Tickets {
			b = append(b, byte(t.Number), byte(t.Tier), byte(t.Type), byte(t.Status), boolByte(t.AddOn),
				boolByte(t.Refunded), boolByte(t.SeatReturned))
			b = binary.LittleEndian.AppendUint32(binary.LittleEndian.AppendUint32(b, uint32(t.Seat)), t.Version)
			b = appendAmounts(binary.LittleEndian.AppendUint16(b, t.TaxBps), t.Amounts)
		}
	}
	if fields&hasScan != 0 {
		b = appendScan(b, r.Scan)
	}
	if fields&hasTypePrices != 0 {
		b = appendTypePrices(b, r.TypePrices)
	}
	if fields&hasDonation != 0 {
		b = binary.LittleEndian.AppendUint64(b, uint64(r.DonationMinor))
	}
	return b
}

func appendTypePrices(b []byte, all [][]int64) []byte {
	b = append(b, byte(len(all)))
	for _, prices := range all {
		b = append(b, byte(len(prices)))
		for _, minor := range prices {
			b = binary.LittleEndian.AppendUint64(b, uint64(minor))
		}
	}
	return b
}

func (r *reader) typePrices() [][]int64 {
	all := make([][]int64, r.u8())
	for i := range all {
		for range r.u8() {
			all[i] = append(all[i], int64(r.u64()))
		}
	}
	return all
}

func appendAmounts(b []byte, a holdfast.Amounts) []byte {
	for _, minor := range [...]int64{a.PriceMinor, a.DiscountMinor, a.FeesMinor, a.TaxMinor, a.TaxIncludedMinor} {
		b = binary.LittleEndian.AppendUint64(b, uint64(minor))
	}
	return b
}

func (r *reader) amounts() holdfast.Amounts {
	return holdfast.Amounts{PriceMinor: int64(r.u64()), DiscountMinor: int64(r.u64()), FeesMinor: int64(r.u64()),
		TaxMinor: int64(r.u64()), TaxIncludedMinor: int64(r.u64())}
}

// DecodeResult decodes the first encoded result of b into result, whose slices it reuses, and returns the rest.
func DecodeResult(b []byte, result *Result) (rest []byte, err error) {
	if len(b) < 7 {
		return nil, malformed("result", "%d bytes", len(b))
	}
	n := int(binary.LittleEndian.Uint16(b))
	if n < 5 || n > len(b)-2 {
		return nil, malformed("result", "length %d of %d", n, len(b))
	}
	r := reader{b: b[2 : 2+n : 2+n]}
	rest = b[2+n:]
	seats := result.Seats[:0]
	unavailable := result.Unavailable[:0]
	alternatives := result.Alternatives[:0]
	currency := result.Amount.Currency
	*result = Result{
		Outcome:      holdfast.Outcome(r.u8()),
		Seats:        seats,
		Unavailable:  unavailable,
		Alternatives: alternatives,
		Tickets:      result.Tickets[:0],
	}
	fields := r.u32()
	if fields&^hasAll != 0 {
		return nil, malformed("result", "fields %#x: the server is newer than this program", fields)
	}
	result.Repeated = fields&hasRepeated != 0
	if fields&hasHold != 0 {
		result.Hold = r.id16()
	}
	if fields&hasDeadline != 0 {
		result.Deadline = holdfast.Clock(r.u64())
	}
	if fields&hasAmount != 0 {
		result.Amount = r.money(currency)
	}
	if fields&hasSeats != 0 {
		result.Seats = r.seatList(result.Seats)
	}
	if fields&hasAttempt != 0 {
		result.Attempt = holdfast.Attempt(r.u32())
	}
	if fields&hasUnavailable != 0 {
		result.Unavailable = r.seatList(result.Unavailable)
	}
	if fields&hasAlternatives != 0 {
		result.Alternatives = r.seatList(result.Alternatives)
	}
	if fields&hasRemainingLimit != 0 {
		result.RemainingLimit = r.u16()
	}
	if fields&hasRetryAfter != 0 {
		result.RetryAfterMs = r.u32()
	}
	if fields&hasEvent != 0 {
		result.Event = holdfast.EventID(r.u32())
	}
	if fields&hasShard != 0 {
		result.Shard = holdfast.ShardID(r.u32())
	}
	if fields&hasVersion != 0 {
		result.Version = r.u32()
	}
	if fields >= hasQueueNumber {
		r.queueAndOrder(result, fields)
	}
	if r.err == nil && (result.Outcome == 0 || result.fields() != fields) {
		r.fail("result", "outcome %d with fields %#x, of which %#x say something",
			result.Outcome, fields, result.fields())
	}
	return rest, r.done()
}

// queueAndOrder decodes the result's QueueNumber and the fields that follow it.
func (r *reader) queueAndOrder(result *Result, fields uint32) {
	if fields&hasQueueNumber != 0 {
		result.QueueNumber = holdfast.QueueNumber(r.u32())
	}
	if fields&hasPosition != 0 {
		result.Position = holdfast.QueuePosition(r.u32())
	}
	if fields&hasCalledUpTo != 0 {
		result.CalledUpTo = holdfast.QueuePosition(r.u32())
	}
	if fields&hasSessionDeadline != 0 {
		result.SessionDeadline = holdfast.Clock(r.u64())
	}
	if fields&hasOrderState != 0 {
		result.OrderState = holdfast.OrderState(r.u8())
	}
	if fields&hasEffect != 0 {
		result.Effect = holdfast.EffectID(r.u64())
	}
	if fields >= hasEntries {
		r.details(result, fields)
	}
}

// details decodes the result's Entries and the fields that follow it.
func (r *reader) details(result *Result, fields uint32) {
	if fields&hasEntries != 0 {
		result.Entries = make([]JoinedQueueEntry, r.u8())
		for i := range result.Entries {
			result.Entries[i] = JoinedQueueEntry{
				QueueNumber: holdfast.QueueNumber(r.u32()),
				Index:       r.u16(),
				Path:        r.path(nil),
				Refusal:     holdfast.Outcome(r.u8()),
				Network:     holdfast.Trait(r.take(len(holdfast.Trait{}))),
			}
		}
	}
	if fields&hasField != 0 {
		result.Field = string(r.take(int(r.u8())))
	}
	if fields&hasReason != 0 {
		if n := int(r.u16()); r.err != nil || n > min(len(r.b), ReasonBytesMax) {
			r.fail("result", "a reason of %d bytes", n)
		} else {
			result.Reason = string(r.take(n))
		}
	}
	if fields&hasBill != 0 {
		result.OrderFee = r.amounts()
		for range r.u8() {
			result.Tickets = append(result.Tickets, holdfast.Ticket{Number: holdfast.TicketNumber(r.u8()),
				Tier: holdfast.TierIndex(r.u8()), Type: holdfast.PriceTypeIndex(r.u8()),
				Status: holdfast.TicketStatus(r.u8()), AddOn: r.bool(), Refunded: r.bool(), SeatReturned: r.bool(),
				Seat: holdfast.SeatIndex(r.u32()), Version: r.u32(), TaxBps: r.u16(), Amounts: r.amounts()})
		}
	}
	if fields&hasScan != 0 {
		result.Scan = r.scan()
	}
	if fields&hasTypePrices != 0 {
		result.TypePrices = r.typePrices()
	}
	if fields&hasDonation != 0 {
		result.DonationMinor = int64(r.u64())
	}
}

// Output receives the results of one log entry. Its slices are reused.
type Output struct {
	// WantResults tells the machine to encode results. Replicas with no client waiting leave it false, to save that
	// work.
	WantResults bool
	Results     []byte   // the encoded results, in the order of the commands
	Ends        []uint32 // Ends[i] is where the result of command i ends in Results
}

// Reset empties the output for the next entry.
func (o *Output) Reset() {
	o.Results = o.Results[:0]
	o.Ends = o.Ends[:0]
}

// Add appends a result.
func (o *Output) Add(r *Result) {
	o.Results = r.Append(o.Results)
	o.Ends = append(o.Ends, uint32(len(o.Results)))
}
