package command

import (
	"fmt"
	"reflect"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/role"
)

// Kind is the number of a command's row in the table, from 1 to 127. The numbers are stored in logs: never change them,
// only add new ones. KindFor returns the kind of a command struct.
type Kind uint8

// The kinds of the claims, which are recognised without decoding them.
const (
	KindHold Kind = iota + 1
	KindSwap
	KindExtend
	KindRelease
	KindBeginPayment
	KindSell
)

// table has one row for each kind of command: its number, struct and name, the roles that may send it, and its flags.
// The handlers that execute the commands are listed in fsm/machine_commands.go.
var table = [256]row{
	KindHold:         claim("hold", (*Decoder).Hold, sellers, keyed|shopping),
	KindSwap:         claim("swap", (*Decoder).Swap, sellers, keyed|shopping),
	KindExtend:       claim("extend", (*Decoder).Extend, sellers, keyed|shopping),
	KindRelease:      claim("release", (*Decoder).Release, sellers, priority|keyed|shopping),
	KindBeginPayment: claim("begin_payment", (*Decoder).BeginPayment, frontends, priority|keyed|shopping),
	KindSell:         claim("sell", (*Decoder).Sell, sellers, priority|keyed),

	96: define[SetPriceTypes]("set_price_types", sellers, keyed|shopping),
	81: define[CancelPayment]("cancel_payment", sellers, priority|preparatory|shopping),

	85: define[StaffHold]("staff_hold", owners|role.BoxOffice|role.Support, keyed),
	86: define[RecordPayment]("record_payment", owners|role.BoxOffice, audited|keyed),
	88: define[CorrectPayment]("correct_payment", owners|role.BoxOffice, audited|keyed),
	87: define[CancelInvoice]("cancel_invoice", owners|role.BoxOffice, audited|keyed),

	114: define[SendPaymentLink]("send_payment_link", owners|role.BoxOffice, audited|keyed),
	115: define[ResendPaymentLink]("resend_payment_link", owners|role.BoxOffice, audited|keyed),
	116: define[CancelPaymentLink]("cancel_payment_link", owners|role.BoxOffice, audited|keyed),

	19: define[ImportOrder]("import_order", owners, long),
	20: define[UpdateImport]("update_import", owners, 0),
	21: define[AddToCodePool]("add_to_code_pool", owners, long),

	16: define[PutEvent]("put_event", owners, long|audited),
	97: define[PutShow]("put_show", owners, long|audited),
	17: define[SetSale]("set_sale", owners, priority|audited|keyed),
	18: define[Block]("block", owners|role.BoxOffice, audited|keyed),
	24: define[PutImage]("put_image", owners, long),
	90: define[PutCodes]("put_codes", owners, audited),

	119: define[PublishEvent]("publish_event", owners, audited),
	120: define[PostponeEvent]("postpone_event", owners, audited|keyed),
	121: define[ChangeVenue]("change_venue", owners, audited|keyed),
	122: define[CancelEvent]("cancel_event", owners, audited),
	118: define[EmailHolders]("email_holders", owners, audited|keyed),
	123: define[DeleteEvent]("delete_event", owners, audited),
	124: define[Allocate]("allocate", owners, long|audited|keyed),
	126: define[PutDeduction]("put_deduction", owners, audited),

	40: define[OpenQueue]("open_queue", owners, audited|keyed),
	41: define[JoinBatch]("join_batch", frontends, long|shopping),
	42: define[Draw]("draw", frontends, 0),
	43: define[StartSession]("start_session", frontends, shopping),
	44: define[AdvanceQueue]("advance_queue", role.Leader, 0),
	45: define[SetQueue]("set_queue", owners, audited|keyed),
	46: define[LeaveQueue]("leave_queue", frontends, keyed|shopping),

	47:  define[JoinWaitlist]("join_waitlist", frontends, keyed|shopping),
	48:  define[LeaveWaitlist]("leave_waitlist", frontends, keyed|shopping),
	112: define[ClaimOffer]("claim_offer", frontends, shopping),
	125: define[RemoveFromWaitlist]("remove_from_waitlist", owners|role.Support, audited),

	49: define[EnterBallot]("enter_ballot", frontends, shopping),
	50: define[LeaveBallot]("leave_ballot", frontends, shopping),
	51: define[DrawBallot]("draw_ballot", frontends, 0),
	55: define[RemindWinners]("remind_winners", owners|role.Support, audited),

	56: define[DecideGroup]("decide_group", owners, audited|keyed),

	70: define[AttachPayment]("attach_payment", paymentFrontends, priority),
	71: define[FailPayment]("fail_payment", paymentFrontends, priority),
	74: define[ReportUnmatchedPayment]("report_unmatched_payment", paymentFrontends, priority),
	75: define[Dispute]("dispute", paymentFrontends, priority),
	82: define[ReportRefunds]("report_refunds", paymentFrontends, priority),

	72: define[AckEffect]("ack_effect", paymentFrontends, priority),
	57: define[ReportBounce]("report_bounce", frontends, 0),
	93: define[Subscribe]("subscribe", paymentFrontends, 0),
	76: define[RetryEffect]("retry_effect", owners|role.Support, audited|keyed),
	77: define[SetRestoreEpoch]("set_restore_epoch", role.Operator, audited),
	83: define[MarkRefunded]("mark_refunded", owners|role.BoxOffice|role.Support, audited|keyed),
	94: define[SetAccount]("set_account", paymentFrontends, 0),

	73:  define[Refund]("refund", owners|role.BoxOffice|role.Support, priority|audited|keyed),
	80:  define[EmailOrder]("email_order", sellers|role.Support, audited|keyed),
	110: define[ReseatOrder]("reseat_order", owners|role.BoxOffice|role.Support, audited|keyed),
	91:  define[ChangeOrder]("change_order", owners|role.BoxOffice|role.Support, audited|keyed),
	89:  define[HoldChange]("hold_change", frontends, keyed|shopping),
	111: define[ReturnOrder]("return_order", frontends, priority),

	100: define[Scan]("scan", owners|role.BoxOffice|role.CheckIn, priority),
	101: define[UndoScan]("undo_scan", owners|role.BoxOffice|role.CheckIn, priority|audited),
	102: define[GiveOutTickets]("give_out_tickets", owners|role.BoxOffice|role.Support, audited),
	105: define[StartTransfer]("start_transfer", frontends, keyed),
	106: define[CancelTransfer]("cancel_transfer", frontends, keyed),
	107: define[AcceptTransfer]("accept_transfer", frontends, 0),
	113: define[RecallTicket]("recall_ticket", owners|role.BoxOffice|role.Support, audited|keyed),
	108: define[ReturnTicket]("return_ticket", frontends, keyed),
	109: define[WithdrawReturn]("withdraw_return", frontends, keyed),

	78: define[PutPerson]("put_person", frontends, priority|preparatory),
	92: define[CorrectPerson]("correct_person", owners|role.BoxOffice|role.Support, long|audited|keyed),
	79: define[ErasePerson]("erase_person", paymentFrontends|owners, audited),

	22: define[WithdrawConsent]("withdraw_consent", sellers|role.Support, audited),

	103: define[AddNote]("add_note", owners|role.BoxOffice|role.Support, long|audited|keyed),
	104: define[RemoveNote]("remove_note", owners|role.BoxOffice|role.Support, audited),

	64: define[AssignEvent]("assign_event", owners, directory|long),
	95: define[AssignDates]("assign_dates", owners, directory|long),
	29: define[FinishEvents]("finish_events", role.Leader, directory),
	65: define[PutKey]("put_key", frontends, directory),
	66: define[PutUser]("put_user", owners, directory|audited),
	60: define[PutOrganization]("put_organization", role.Operator, directory|audited),
	61: define[PutTicketSalt]("put_ticket_salt", paymentFrontends, directory),
	33: define[PutPaymentMode]("put_payment_mode", paymentFrontends, directory),
	34: define[PutRemoval]("put_removal", role.Operator, directory|audited),
	67: define[AddShard]("add_shard", role.Operator, directory|audited),

	62: define[PutProfile]("put_profile", owners, directory|long|audited),
	58: define[PutTranslations]("put_translations", owners, directory|long|audited),
	98: define[PutVenue]("put_venue", owners, directory|audited),
	99: define[PutSeatingPlan]("put_seating_plan", owners, directory|long|audited),
	63: define[PutInvitation]("put_invitation", owners, directory|audited),
	69: define[AnswerInvitation]("answer_invitation", paymentFrontends, directory|audited),
	84: define[PutWebhook]("put_webhook", owners, directory|audited),
	59: define[RecordDelivery]("record_delivery", paymentFrontends, directory),
	39: define[RecordEmailProblem]("record_email_problem", frontends, directory),
	// An owner may not send this: only a frontend can know that the keys are those of the account that it names.
	54: define[PutPaymentAccount]("put_payment_account", paymentFrontends, directory|audited),
	52: define[NoteKeyUse]("note_key_use", paymentFrontends, directory),
	53: define[EndSession]("end_session", paymentFrontends, directory),

	35: define[StartRehearsal]("start_rehearsal", owners, directory|audited),
	36: define[StopRehearsal]("stop_rehearsal", owners, directory|audited),
	37: define[HostRehearsal]("host_rehearsal", paymentFrontends, directory),
	38: define[EndRehearsal]("end_rehearsal", paymentFrontends, directory|long),

	25: define[MigrateEvent]("migrate_event", role.Operator, long|audited),
	68: define[ReassignEvent]("reassign_event", role.Operator, directory),
	32: define[HashState]("hash_state", role.Operator, 0),

	26: define[OffloadEvent]("offload_event", owners, audited|forOffloaded),
	27: define[FinishOffload]("finish_offload", role.Leader, forOffloaded),
	28: define[ReloadEvent]("reload_event", role.Leader, long|forOffloaded),
}

// Sets of roles that many rows share. Package permission restricts sales further.
const (
	frontends        = role.Frontend | role.Operator
	sellers          = frontends | role.Owner | role.BoxOffice
	paymentFrontends = role.Payment | role.Operator
	owners           = role.Owner | role.Operator
)

type flags uint16

const (
	priority     flags = 1 << iota // releases seats, completes a payment, stops a sale or admits a guest: see HasPriority
	keyed                          // can have an idempotency key: see CanHaveKey
	preparatory                    // can carry the next command's key: see IsPreparatory
	directory                      // only the directory executes it, not a shard
	long                           // may exceed holdfast.CommandBytesMax
	audited                        // recorded in the audit log: see audit.go
	shopping                       // any visitor can cause it, and it needs a sale: see IsShopping
	forOffloaded                   // runs without a reload of its event: see IsForOffloaded
)

type row struct {
	name   string
	roles  role.Set
	flags  flags
	zero   Command // a nil pointer to the command's struct
	decode func(d *Decoder, cmd []byte) (Command, error)
}

// Pointer is the type *C, for a command struct C.
type Pointer[C any] interface {
	*C
	Command
}

// define returns the row of a command whose body is the struct C in CBOR.
// Inlined, its closure would be compiled three times for every command.
//
//go:noinline
func define[C any, P Pointer[C]](name string, roles role.Set, flags flags) row {
	return row{name, roles, flags, P(nil), func(_ *Decoder, cmd []byte) (Command, error) {
		c := P(new(C))
		return c, decodeCBOR(cmd, c)
	}}
}

// claim returns the row of a command that has its own decoder.
func claim[P Command](name string, decode func(*Decoder, []byte) (P, error), roles role.Set, flags flags) row {
	var zero P
	return row{name, roles, flags, zero, func(d *Decoder, cmd []byte) (Command, error) { return decode(d, cmd) }}
}

// Kinds returns all kinds of commands, in the order of their numbers.
func Kinds() (all []Kind) {
	for k := range table {
		if table[k].zero != nil {
			all = append(all, Kind(k))
		}
	}
	return all
}

var kindsByType = indexTypes()

func indexTypes() map[reflect.Type]Kind {
	kinds := map[reflect.Type]Kind{}
	for _, k := range Kinds() {
		kinds[reflect.TypeOf(table[k].zero)] = k
	}
	return kinds
}

// KindFor returns the kind of the command struct C.
func KindFor[C any, P Pointer[C]]() Kind { return kindOfType(reflect.TypeFor[P]()) }

// KindOfCommand returns the kind of a command, even before it has been encoded.
func KindOfCommand(c Command) Kind { return kindOfType(reflect.TypeOf(c)) }

func kindOfType(t reflect.Type) Kind {
	k, ok := kindsByType[t]
	if !ok {
		panic(fmt.Sprintf("command: %s has no row in the table of kinds", t))
	}
	return k
}

// New returns an empty command of this kind, which must be one of Kinds.
func (k Kind) New() Command {
	return reflect.New(reflect.TypeOf(table[k].zero).Elem()).Interface().(Command)
}

// Roles returns the roles that may send commands of this kind.
func (k Kind) Roles() role.Set { return table[k].roles }

// IsClaim reports whether this is the kind of one of the six claims.
func (k Kind) IsClaim() bool { return k >= KindHold && k <= KindSell }

func (k Kind) String() string {
	if name := table[k].name; name != "" {
		return name
	}
	return fmt.Sprintf("kind_%d", uint8(k))
}

// ForDirectory reports whether commands of this kind are only for the directory, the special shard that records which
// shard stores each event.
func (k Kind) ForDirectory() bool { return table[k].flags&directory != 0 }

// MayBeLong reports whether commands of this kind may be longer than holdfast.CommandBytesMax.
func (k Kind) MayBeLong() bool { return table[k].flags&long != 0 }

// HasPriority reports whether commands of this kind release seats, complete a payment, stop a sale or admit a guest. The leader
// reserves part of its command queue for them, so that a flood of new holds cannot keep buyers from paying.
func (k Kind) HasPriority() bool { return table[k].flags&priority != 0 }

// CanHaveKey reports whether commands of this kind can have an idempotency key. This is true only for commands that
// come from web forms or the HTTP API, and that change nothing when they are refused.
func (k Kind) CanHaveKey() bool { return table[k].flags&keyed != 0 }

// TakesOperationKey reports whether commands of this kind carry the idempotency key of the organizer's operation that
// sends them: see conn.WithOperationKey.
func (k Kind) TakesOperationKey() bool { return table[k].flags&(keyed|audited) == keyed|audited }

// IsPreparatory reports whether a command of this kind can be the first step of a request with two commands, such as
// CancelPayment followed by BeginPayment. Both commands then carry the same idempotency key. If the shard already has
// an outcome for that key, the whole request is a repeat, and the first command is refused with holdfast.CommandReused.
// Otherwise the shard executes the first command, and stores nothing under the key.
func (k Kind) IsPreparatory() bool { return table[k].flags&preparatory != 0 }

// IsShopping reports whether commands of this kind are a visitor's steps before an order. They have no use once the
// sale is closed and its holds have ended.
func (k Kind) IsShopping() bool { return table[k].flags&shopping != 0 }

// IsForOffloaded reports whether commands of this kind offload or reload an event. Others get holdfast.EventOffloaded
// while their event is not in memory.
func (k Kind) IsForOffloaded() bool { return table[k].flags&forOffloaded != 0 }

// bytesMax returns the limit of a command's length field.
func (k Kind) bytesMax() int {
	if k.MayBeLong() {
		return headerBytes + 64 + holdfast.SpecBytesMax // 64 for the fields beside a spec
	}
	return holdfast.CommandBytesMax - 2
}
