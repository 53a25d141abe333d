package holdfast

import "time"

// HistoryMax limits the stored entries of one order's history. Beyond it the oldest entry about a mail is dropped, or
// else the oldest of all. The sale and the latest HistoryMax scans come on top.
const HistoryMax = 200

// HistoryEntry is one thing that has happened to an order. Fields that do not apply to its kind are zero.
type HistoryEntry struct {
	At          time.Time // by the shard's wall clock; an offline scan has the time of its door
	Kind        HistoryKind
	Ledger      LedgerEntryKind    `cbor:",omitzero"` // for HistoryBooked
	Mail        NotificationReason `cbor:",omitzero"` // what a mail was about
	AmountMinor int64              `cbor:",omitzero"` // in minor units of the order's currency
	Tickets     []TicketNumber     `cbor:",omitempty"`
	From, To    SeatIndex          // for HistoryReseated
	Door        string             `cbor:",omitzero"` // for scans
	// Author names who has made the change, as the audit log does. It is empty for what the buyer, the payment provider
	// or the shard has done.
	Author string `cbor:",omitzero"`
}

// HistoryKind says what a HistoryEntry is about.
type HistoryKind uint8

// The kinds of history entries. The numbers are stored in snapshots and sent on the wire.
const (
	HistoryBooked          HistoryKind = 1 // the ledger got an entry, such as the sale or a refund
	HistoryCaptured        HistoryKind = 2 // the provider has charged the buyer
	HistoryRefundPaid      HistoryKind = 3 // the money of a refund has left
	HistoryRefundRetried   HistoryKind = 4
	HistoryMailRequested   HistoryKind = 5 // the tickets are to be mailed again
	HistoryMailSent        HistoryKind = 6
	HistoryMailFailed      HistoryKind = 7
	HistoryFriendMailed    HistoryKind = 8 // a mail went to someone to whom a ticket was offered or passed on
	HistoryAddressChanged  HistoryKind = 9
	HistoryDetailsChanged  HistoryKind = 10 // the buyer's name, address or answers were stored again
	HistoryErased          HistoryKind = 11 // the buyer's personal data
	HistoryReseated        HistoryKind = 12
	HistoryOffered         HistoryKind = 13
	HistoryOfferWithdrawn  HistoryKind = 14
	HistoryPassedOn        HistoryKind = 15
	HistoryRecalled        HistoryKind = 16
	HistoryReturned        HistoryKind = 17 // for resale
	HistoryReturnWithdrawn HistoryKind = 18
	HistoryScannedIn       HistoryKind = 19
	HistoryScannedOut      HistoryKind = 20
	HistoryScanRefused     HistoryKind = 21
	HistoryScanUndone      HistoryKind = 22 // a scan at this time, which was taken back later
	HistoryExchanged       HistoryKind = 23 // tickets were given in exchange for those of a new order
	HistoryReplaces        HistoryKind = 24 // the order replaces tickets of an earlier one
	HistoryGivenOut        HistoryKind = 25 // staff have read or printed the codes
	HistoryCancelled       HistoryKind = 26 // the buyer has not paid again in time
	HistoryBanned          HistoryKind = 27 // staff have cancelled it with its group

	HistoryPaymentRecorded  HistoryKind = 28 // money for an invoice has arrived
	HistoryPaymentCorrected HistoryKind = 29
	HistoryAddOnsBought     HistoryKind = 30 // in a linked order
	HistoryMailBounced      HistoryKind = 31 // an email to the buyer came back after the mail server had accepted it
)

var historyKindNames = []string{"", "booked", "captured", "refund_paid", "refund_retried", "mail_requested",
	"mail_sent", "mail_failed", "friend_mailed", "address_changed", "details_changed", "erased", "reseated", "offered",
	"offer_withdrawn", "passed_on", "recalled", "returned", "return_withdrawn", "scanned_in", "scanned_out",
	"scan_refused", "scan_undone", "exchanged", "replaces", "given_out", "cancelled", "banned",
	"payment_recorded", "payment_corrected", "add_ons_bought", "mail_bounced"}

func (k HistoryKind) String() string { return enumName(historyKindNames, "history_kind_", uint8(k)) }

// Valid reports whether k is one of the constants.
func (k HistoryKind) Valid() bool { return k != 0 && int(k) < len(historyKindNames) }
