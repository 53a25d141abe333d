package command

import (
	"fmt"

	"github.com/holdfast-db/holdfast"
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

// kinds has one row for each kind of command. The table fsm.commands says how a shard executes it.
var kinds = [256]struct {
	name      string
	check     func(d *Decoder, cmd []byte) (Command, error) // decodes a command
	priority  bool                                          // frees seats or completes a payment: see Priority
	keyed     bool                                          // can have an idempotency key: see CanHaveKey
	prepares  bool                                          // can carry the key of another command: see IsPreparatory
	directory bool                                          // only the directory executes it, not a shard
	long      bool                                          // may exceed holdfast.CommandBytesMax
	audited   bool                                          // recorded in the audit log: see Audited
}{
	KindHold:                   {name: "hold", check: decodeWith((*Decoder).Hold), keyed: true},
	KindSwap:                   {name: "swap", check: decodeWith((*Decoder).Swap), keyed: true},
	KindExtend:                 {name: "extend", check: decodeWith((*Decoder).Extend), keyed: true},
	KindRelease:                {name: "release", check: decodeWith((*Decoder).Release), priority: true, keyed: true},
	KindBeginPayment:           {name: "begin_payment", check: decodeWith((*Decoder).BeginPayment), priority: true, keyed: true},
	KindCancelPayment:          {name: "cancel_payment", check: decodeWith((*Decoder).CancelPayment), priority: true, prepares: true},
	KindSetPriceTypes:          {name: "set_price_types", check: decodeWith((*Decoder).SetPriceTypes), keyed: true},
	KindSell:                   {name: "sell", check: decodeWith((*Decoder).Sell), priority: true, keyed: true},
	KindPutEvent:               {name: "put_event", check: decodeWith((*Decoder).PutEvent), long: true, audited: true},
	KindCorrectEvent:           {name: "correct_event", check: decodeWith((*Decoder).CorrectEvent), long: true, audited: true},
	KindSetSale:                {name: "set_sale", check: decodeWith((*Decoder).SetSale), audited: true},
	KindBlock:                  {name: "block", check: decodeWith((*Decoder).Block), audited: true},
	KindPutPicture:             {name: "put_picture", check: decodeWith((*Decoder).PutPicture), long: true},
	KindMoveEvent:              {name: "move_event", check: decodeWith((*Decoder).MoveEvent), long: true},
	KindHashState:              {name: "hash_state", check: decodeWith((*Decoder).HashState)},
	KindOpenQueue:              {name: "open_queue", check: decodeWith((*Decoder).OpenQueue), audited: true},
	KindJoinBatch:              {name: "join_batch", check: decodeWith((*Decoder).JoinBatch)},
	KindDraw:                   {name: "draw", check: decodeWith((*Decoder).Draw)},
	KindStartSession:           {name: "start_session", check: decodeWith((*Decoder).StartSession)},
	KindAdvanceQueue:           {name: "advance_queue", check: decodeWith((*Decoder).AdvanceQueue)},
	KindSetQueue:               {name: "set_queue", check: decodeWith((*Decoder).SetQueue), audited: true},
	KindLeaveQueue:             {name: "leave_queue", check: decodeWith((*Decoder).LeaveQueue), keyed: true},
	KindJoinWaitlist:           {name: "join_waitlist", check: decodeWith((*Decoder).JoinWaitlist), keyed: true},
	KindLeaveWaitlist:          {name: "leave_waitlist", check: decodeWith((*Decoder).LeaveWaitlist), keyed: true},
	KindAssignEvent:            {name: "assign_event", check: decodeWith((*Decoder).AssignEvent), directory: true, long: true},
	KindPutKey:                 {name: "put_key", check: decodeWith((*Decoder).PutKey), directory: true},
	KindPutUser:                {name: "put_user", check: decodeWith((*Decoder).PutUser), directory: true, audited: true},
	KindAddShard:               {name: "add_shard", check: decodeWith((*Decoder).AddShard), directory: true, audited: true},
	KindReassignEvent:          {name: "reassign_event", check: decodeWith((*Decoder).ReassignEvent), directory: true},
	KindAttachPayment:          {name: "attach_payment", check: decodeWith((*Decoder).AttachPayment), priority: true},
	KindFailPayment:            {name: "fail_payment", check: decodeWith((*Decoder).FailPayment), priority: true},
	KindAckEffect:              {name: "ack_effect", check: decodeWith((*Decoder).AckEffect), priority: true},
	KindRefund:                 {name: "refund", check: decodeWith((*Decoder).Refund), priority: true, audited: true},
	KindReportUnmatchedPayment: {name: "report_unmatched_payment", check: decodeWith((*Decoder).ReportUnmatchedPayment), priority: true},
	KindDispute:                {name: "dispute", check: decodeWith((*Decoder).Dispute), priority: true},
	KindRetryEffect:            {name: "retry_effect", check: decodeWith((*Decoder).RetryEffect), audited: true},
	KindSetRestoreEpoch:        {name: "set_restore_epoch", check: decodeWith((*Decoder).SetRestoreEpoch), audited: true},
	KindPutPerson:              {name: "put_person", check: decodeWith((*Decoder).PutPerson), prepares: true},
	KindErasePerson:            {name: "erase_person", check: decodeWith((*Decoder).ErasePerson), audited: true},
	KindReportRefunds:          {name: "report_refunds", check: decodeWith((*Decoder).ReportRefunds), priority: true},
	KindMarkRefunded:           {name: "mark_refunded", check: decodeWith((*Decoder).MarkRefunded), audited: true},
	KindMailOrder:              {name: "mail_order", check: decodeWith((*Decoder).MailOrder), audited: true},
	KindReseatOrder:            {name: "reseat_order", check: decodeWith((*Decoder).ReseatOrder), audited: true},
	KindReturnOrder:            {name: "return_order", check: decodeWith((*Decoder).ReturnOrder), priority: true},
	KindClaimOffer:             {name: "claim_offer", check: decodeWith((*Decoder).ClaimOffer)},
	KindPutCodes:               {name: "put_codes", check: decodeWith((*Decoder).PutCodes), audited: true},
}

func decodeWith[C Command](decode func(*Decoder, []byte) (C, error)) func(*Decoder, []byte) (Command, error) {
	return func(d *Decoder, cmd []byte) (Command, error) { return decode(d, cmd) }
}

// Decode decodes a command of any kind. cmd must not include the length prefix; see Split.
func Decode(cmd []byte) (Command, error) { return new(Decoder).Decode(cmd) }

// Decode decodes a command of any kind. The result is valid until the decoder's next call.
func (d *Decoder) Decode(cmd []byte) (Command, error) {
	if len(cmd) < headerBytes || kinds[KindOf(cmd)].check == nil {
		return nil, malformed("kind", "unknown to this version")
	}
	return kinds[KindOf(cmd)].check(d, cmd)
}

func (k Kind) String() string {
	if name := kinds[k].name; name != "" {
		return name
	}
	return fmt.Sprintf("kind_%d", uint8(k))
}

// ForDirectory reports whether only the directory executes commands of this kind.
func (k Kind) ForDirectory() bool { return kinds[k].directory }

// MayBeLong reports whether commands of this kind may be longer than holdfast.CommandBytesMax.
func (k Kind) MayBeLong() bool { return kinds[k].long }

// Audited reports whether a command is recorded in the audit log, as changes by organizers and operators are.
func Audited(cmd []byte) bool {
	return kinds[KindOf(cmd)].audited || KindOf(cmd) == KindSell && SaleKindOf(cmd) == SoldByInvoice ||
		KindOf(cmd) == KindMoveEvent && MoveStep(cmd[bodyOffset(cmd)]) == MoveImport
}

// HasPriority reports whether commands of this kind free seats or complete a payment. A part of every command queue is
// reserved for them, so that many new holds cannot keep buyers from paying.
func (k Kind) HasPriority() bool { return kinds[k].priority }

// CanHaveKey reports whether commands of this kind can have an idempotency key. These are commands of buyers that change
// nothing when they are refused.
func (k Kind) CanHaveKey() bool { return kinds[k].keyed }

// IsPreparatory reports whether commands of this kind can carry the idempotency key of a command that follows them. If the
// shard has already decided that command, the request is a repetition, and the shard refuses the preparation with
// holdfast.CommandReused. Otherwise it executes the preparation and leaves the key unused.
func (k Kind) IsPreparatory() bool { return kinds[k].prepares }

// bytesMax returns the limit of a command's length field.
func (k Kind) bytesMax() int {
	if k.MayBeLong() {
		return headerBytes + 4 + holdfast.SpecBytesMax
	}
	return holdfast.CommandBytesMax - 2
}
