package command

import (
	"fmt"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// Kind is the type of a command. The numbers are stored in logs: never change them, only add new ones.
type Kind uint8

// The kinds of commands.
const (
	KindHold                   Kind = 1
	KindSwap                   Kind = 2
	KindExtend                 Kind = 3
	KindRelease                Kind = 4
	KindBeginPayment           Kind = 5
	KindSell                   Kind = 6
	KindPutEvent               Kind = 16
	KindSetSale                Kind = 17
	KindBlock                  Kind = 18
	KindCorrectEvent           Kind = 19
	KindPutPicture             Kind = 24
	KindMoveEvent              Kind = 25
	KindHashState              Kind = 32
	KindOpenQueue              Kind = 40
	KindJoinBatch              Kind = 41
	KindDraw                   Kind = 42
	KindStartSession           Kind = 43
	KindAdvanceQueue           Kind = 44
	KindSetQueue               Kind = 45
	KindLeaveQueue             Kind = 46
	KindJoinWaitlist           Kind = 47
	KindLeaveWaitlist          Kind = 48
	KindAssignEvent            Kind = 64
	KindPutKey                 Kind = 65
	KindPutUser                Kind = 66
	KindAddShard               Kind = 67
	KindReassignEvent          Kind = 68
	KindAttachPayment          Kind = 70
	KindFailPayment            Kind = 71
	KindAckEffect              Kind = 72
	KindRefund                 Kind = 73
	KindReportUnmatchedPayment Kind = 74
	KindDispute                Kind = 75
	KindRetryEffect            Kind = 76
	KindSetRestoreEpoch        Kind = 77
	KindPutPerson              Kind = 78
	KindErasePerson            Kind = 79
	KindMailOrder              Kind = 80
	KindCancelPayment          Kind = 81
	KindReportRefunds          Kind = 82
	KindMarkRefunded           Kind = 83
	KindPutCodes               Kind = 90
	KindSetPriceTypes          Kind = 96
	KindReseatOrder            Kind = 110
	KindReturnOrder            Kind = 111
	KindClaimOffer             Kind = 112
)

// kinds has one row for each kind of command. The handlers that execute the commands are listed in fsm/commands.go.
var kinds = [256]struct {
	name        string
	decode      func(d *Decoder, cmd []byte) (Command, error)
	priority    bool // frees seats or completes a payment: see HasPriority
	keyed       bool // can have an idempotency key: see CanHaveKey
	preparatory bool // can carry the next command's key: see IsPreparatory
	directory   bool // only the directory executes it, not a shard
	long        bool // may exceed holdfast.CommandBytesMax
	audited     bool // recorded in the audit log: see Audited
}{
	KindHold:                   {name: "hold", decode: decodeWith((*Decoder).Hold), keyed: true},
	KindSwap:                   {name: "swap", decode: decodeWith((*Decoder).Swap), keyed: true},
	KindExtend:                 {name: "extend", decode: decodeWith((*Decoder).Extend), keyed: true},
	KindRelease:                {name: "release", decode: decodeWith((*Decoder).Release), priority: true, keyed: true},
	KindBeginPayment:           {name: "begin_payment", decode: decodeWith((*Decoder).BeginPayment), priority: true, keyed: true},
	KindCancelPayment:          {name: "cancel_payment", decode: decodeWith((*Decoder).CancelPayment), priority: true, preparatory: true},
	KindSetPriceTypes:          {name: "set_price_types", decode: decodeWith((*Decoder).SetPriceTypes), keyed: true},
	KindSell:                   {name: "sell", decode: decodeWith((*Decoder).Sell), priority: true, keyed: true},
	KindPutEvent:               {name: "put_event", decode: decodeWith((*Decoder).PutEvent), long: true, audited: true},
	KindCorrectEvent:           {name: "correct_event", decode: decodeWith((*Decoder).CorrectEvent), long: true, audited: true},
	KindSetSale:                {name: "set_sale", decode: decodeWith((*Decoder).SetSale), audited: true},
	KindBlock:                  {name: "block", decode: decodeWith((*Decoder).Block), audited: true},
	KindPutPicture:             {name: "put_picture", decode: decodeWith((*Decoder).PutPicture), long: true},
	KindMoveEvent:              {name: "move_event", decode: decodeWith((*Decoder).MoveEvent), long: true},
	KindHashState:              {name: "hash_state", decode: decodeWith((*Decoder).HashState)},
	KindOpenQueue:              {name: "open_queue", decode: decodeWith((*Decoder).OpenQueue), audited: true},
	KindJoinBatch:              {name: "join_batch", decode: decodeWith((*Decoder).JoinBatch)},
	KindDraw:                   {name: "draw", decode: decodeWith((*Decoder).Draw)},
	KindStartSession:           {name: "start_session", decode: decodeWith((*Decoder).StartSession)},
	KindAdvanceQueue:           {name: "advance_queue", decode: decodeWith((*Decoder).AdvanceQueue)},
	KindSetQueue:               {name: "set_queue", decode: decodeWith((*Decoder).SetQueue), audited: true},
	KindLeaveQueue:             {name: "leave_queue", decode: decodeWith((*Decoder).LeaveQueue), keyed: true},
	KindJoinWaitlist:           {name: "join_waitlist", decode: decodeWith((*Decoder).JoinWaitlist), keyed: true},
	KindLeaveWaitlist:          {name: "leave_waitlist", decode: decodeWith((*Decoder).LeaveWaitlist), keyed: true},
	KindAssignEvent:            {name: "assign_event", decode: decodeWith((*Decoder).AssignEvent), directory: true, long: true},
	KindPutKey:                 {name: "put_key", decode: decodeWith((*Decoder).PutKey), directory: true},
	KindPutUser:                {name: "put_user", decode: decodeWith((*Decoder).PutUser), directory: true, audited: true},
	KindAddShard:               {name: "add_shard", decode: decodeWith((*Decoder).AddShard), directory: true, audited: true},
	KindReassignEvent:          {name: "reassign_event", decode: decodeWith((*Decoder).ReassignEvent), directory: true},
	KindAttachPayment:          {name: "attach_payment", decode: decodeWith((*Decoder).AttachPayment), priority: true},
	KindFailPayment:            {name: "fail_payment", decode: decodeWith((*Decoder).FailPayment), priority: true},
	KindAckEffect:              {name: "ack_effect", decode: decodeWith((*Decoder).AckEffect), priority: true},
	KindRefund:                 {name: "refund", decode: decodeWith((*Decoder).Refund), priority: true, audited: true},
	KindReportUnmatchedPayment: {name: "report_unmatched_payment", decode: decodeWith((*Decoder).ReportUnmatchedPayment), priority: true},
	KindDispute:                {name: "dispute", decode: decodeWith((*Decoder).Dispute), priority: true},
	KindRetryEffect:            {name: "retry_effect", decode: decodeWith((*Decoder).RetryEffect), audited: true},
	KindSetRestoreEpoch:        {name: "set_restore_epoch", decode: decodeWith((*Decoder).SetRestoreEpoch), audited: true},
	KindPutPerson:              {name: "put_person", decode: decodeWith((*Decoder).PutPerson), preparatory: true},
	KindErasePerson:            {name: "erase_person", decode: decodeWith((*Decoder).ErasePerson), audited: true},
	KindReportRefunds:          {name: "report_refunds", decode: decodeWith((*Decoder).ReportRefunds), priority: true},
	KindMarkRefunded:           {name: "mark_refunded", decode: decodeWith((*Decoder).MarkRefunded), audited: true},
	KindMailOrder:              {name: "mail_order", decode: decodeWith((*Decoder).MailOrder), audited: true},
	KindReseatOrder:            {name: "reseat_order", decode: decodeWith((*Decoder).ReseatOrder), audited: true},
	KindReturnOrder:            {name: "return_order", decode: decodeWith((*Decoder).ReturnOrder), priority: true},
	KindClaimOffer:             {name: "claim_offer", decode: decodeWith((*Decoder).ClaimOffer)},
	KindPutCodes:               {name: "put_codes", decode: decodeWith((*Decoder).PutCodes), audited: true},
}

// decodeWith converts a method of Decoder to the function type that the kinds table needs.
func decodeWith[C Command](decode func(*Decoder, []byte) (C, error)) func(*Decoder, []byte) (Command, error) {
	return func(d *Decoder, cmd []byte) (Command, error) { return decode(d, cmd) }
}

// Decode decodes a command of any kind. cmd must not include the length prefix; see Split.
func Decode(cmd []byte) (Command, error) { return new(Decoder).Decode(cmd) }

// Decode decodes a command of any kind. The result is valid until the decoder's next call.
func (d *Decoder) Decode(cmd []byte) (Command, error) {
	if len(cmd) < headerBytes || kinds[KindOf(cmd)].decode == nil {
		return nil, malformed("kind", "unknown to this version")
	}
	return kinds[KindOf(cmd)].decode(d, cmd)
}

func (k Kind) String() string {
	if name := kinds[k].name; name != "" {
		return name
	}
	return fmt.Sprintf("kind_%d", uint8(k))
}

// ForDirectory reports whether commands of this kind are only for the directory, the special shard that records which
// shard stores each event.
func (k Kind) ForDirectory() bool { return kinds[k].directory }

// MayBeLong reports whether commands of this kind may be longer than holdfast.CommandBytesMax.
func (k Kind) MayBeLong() bool { return kinds[k].long }

// Audited reports whether a command belongs in the audit log, which records the changes made by organizers and
// operators.
func Audited(cmd []byte) bool {
	return kinds[KindOf(cmd)].audited || KindOf(cmd) == KindSell && SaleKindOf(cmd) == SoldByInvoice ||
		KindOf(cmd) == KindMoveEvent && MoveStep(cmd[bodyOffset(cmd)]) == MoveImport
}

// HasPriority reports whether commands of this kind free seats or complete a payment. The leader reserves part of its
// command queue for them, so that a flood of new holds cannot keep buyers from paying.
func (k Kind) HasPriority() bool { return kinds[k].priority }

// CanHaveKey reports whether commands of this kind can have an idempotency key. This is true only for commands that
// buyers send and that change nothing when they are refused.
func (k Kind) CanHaveKey() bool { return kinds[k].keyed }

// IsPreparatory reports whether a command of this kind can be the first step of a request with two commands, such as
// CancelPayment followed by BeginPayment. Both commands then carry the same idempotency key. If the shard already has
// an outcome for that key, the whole request is a repeat, and the first command is refused with holdfast.CommandReused.
// Otherwise the shard executes the first command, and stores nothing under the key.
func (k Kind) IsPreparatory() bool { return kinds[k].preparatory }

// bytesMax returns the limit of a command's length field.
func (k Kind) bytesMax() int {
	if k.MayBeLong() {
		return headerBytes + 4 + holdfast.SpecBytesMax
	}
	return holdfast.CommandBytesMax - 2
}
