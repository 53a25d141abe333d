package holdfast

import "time"

// HistoryMax limits the stored entries of one order's history. Beyond it the oldest entry about an email is dropped, or
// else the oldest of all. The sale and the latest HistoryMax scans come on top.
const HistoryMax = 200

// HistoryEntry is one thing that has happened to an order. Fields that do not apply to its kind are zero.
type HistoryEntry struct {
	At          time.Time // by the shard's wall clock; an offline scan has the time of its door
	Kind        HistoryKind
	Ledger      LedgerEntryKind    `cbor:",omitzero"` // for HistoryBooked and HistoryLinkedDispute
	Email       NotificationReason `cbor:",omitzero"` // what an email was about
	AmountMinor int64              `cbor:",omitzero"` // in minor units of the order's currency
	Tickets     []TicketNumber     `cbor:",omitempty"`
	From, To    SeatIndex          // for HistoryReseated and HistoryMoved
	Door        string             `cbor:",omitzero"` // for scans
	// Author names who has made the change, as the audit log does. It is empty for what the buyer, the payment provider
	// or the shard has done.
	Author string `cbor:",omitzero"`
}

// HistoryKind says what a HistoryEntry is about.
type HistoryKind uint8

// The kinds of history entries. The numbers are stored in snapshots and sent on the wire.
const (
	HistoryBooked            HistoryKind = 1 // the ledger got an entry, such as the sale or a refund
	HistoryCaptured          HistoryKind = 2 // the provider has charged the buyer
	HistoryRefundPaid        HistoryKind = 3 // the money of a refund has left
	HistoryRefundRetried     HistoryKind = 4
	HistoryEmailRequested    HistoryKind = 5 // the tickets are to be emailed again
	HistoryEmailSent         HistoryKind = 6
	HistoryEmailFailed       HistoryKind = 7
	HistoryFriendEmailed     HistoryKind = 8 // an email went to someone to whom a ticket is being or was transferred
	HistoryAddressChanged    HistoryKind = 9
	HistoryDetailsChanged    HistoryKind = 10 // the buyer's name, address or answers were stored again
	HistoryErased            HistoryKind = 11 // the buyer's personal data
	HistoryReseated          HistoryKind = 12
	HistoryTransferStarted   HistoryKind = 13
	HistoryTransferCancelled HistoryKind = 14
	HistoryTransferred       HistoryKind = 15
	HistoryRecalled          HistoryKind = 16
	HistoryReturned          HistoryKind = 17 // for resale
	HistoryReturnWithdrawn   HistoryKind = 18
	HistoryScannedIn         HistoryKind = 19
	HistoryScannedOut        HistoryKind = 20
	HistoryScanRefused       HistoryKind = 21
	HistoryScanUndone        HistoryKind = 22 // a scan at this time, which was taken back later
	HistoryExchanged         HistoryKind = 23 // tickets were given in exchange for those of a new order
	HistoryReplaces          HistoryKind = 24 // the order replaces tickets of an earlier one
	HistoryGivenOut          HistoryKind = 25 // staff have read or printed the codes
	HistoryCancelled         HistoryKind = 26 // the buyer has not paid again in time
	HistoryBanned            HistoryKind = 27 // staff have cancelled it with its group

	HistoryPaymentRecorded  HistoryKind = 28 // money for an invoice has arrived
	HistoryPaymentCorrected HistoryKind = 29
	HistoryAddOnsBought     HistoryKind = 30 // in a linked order
	HistoryEmailBounced     HistoryKind = 31 // an email to the buyer came back after the email server had accepted it
	HistoryBanLifted        HistoryKind = 32 // the order stays cancelled, but its buyer may buy again
	HistoryLinkedDispute    HistoryKind = 33 // a step of a dispute that is booked with an earlier order, which has paid for this one

	// What the seller of an imported ticket has done.
	HistoryCodeChanged HistoryKind = 34
	HistorySuspended   HistoryKind = 35
	HistoryResumed     HistoryKind = 36
	HistoryMoved       HistoryKind = 37 // to another seat, with the same code
	HistoryReinstated  HistoryKind = 38 // a ticket that the seller had cancelled is valid again

	HistoryGameDetached  HistoryKind = 39 // a game of a season ticket got a ticket of its own; both orders have the entry
	HistoryGameCancelled HistoryKind = 40

	HistoryMetadataChanged HistoryKind = 41
)

var historyKindNames = []string{"", "booked", "captured", "refund_paid", "refund_retried", "email_requested",
	"email_sent", "email_failed", "friend_emailed", "address_changed", "details_changed", "erased", "reseated", "transfer_started",
	"transfer_cancelled", "transferred", "recalled", "returned", "return_withdrawn", "scanned_in", "scanned_out",
	"scan_refused", "scan_undone", "exchanged", "replaces", "given_out", "cancelled", "banned",
	"payment_recorded", "payment_corrected", "add_ons_bought", "email_bounced", "ban_lifted", "linked_dispute",
	"code_changed", "suspended", "resumed", "moved", "reinstated", "game_detached", "game_cancelled", "metadata_changed"}

func (k HistoryKind) String() string { return enumName(historyKindNames, "history_kind_", uint8(k)) }

// Valid reports whether k is one of the constants.
func (k HistoryKind) Valid() bool { return k != 0 && int(k) < len(historyKindNames) }
