package query

import (
	"cmp"
	"time"

	"github.com/holdfast-db/holdfast/fsm/draw"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
)

// This file has the requests of reads, and the answers that are not public views. If a request has a Validate method,
// the server calls it. Those of workers are in workers.go.

// WatchRequest asks for an event's changes from a revision on. From 0 starts with the state of every seat.
type WatchRequest struct{ From holdfast.Revision }

// ImageRequest asks for an event's image.
type ImageRequest struct {
	OfShow bool `cbor:",omitzero"` // the show's, even if the date has its own
}

// PlanRequest asks what applying a description, as the organizer wrote it, would do to the event.
type PlanRequest struct{ Spec eventspec.Spec }

// Validate checks the description.
func (q *PlanRequest) Validate() error { return q.Spec.Validate() }

// StatementRequest asks for a date's settlement statement.
type StatementRequest struct {
	// WithoutSeasons leaves out view.Statement.Season. For a game, that takes a pass over all orders of its seasons.
	WithoutSeasons bool `cbor:",omitzero"`
}

// CashReportRequest asks for the cashiers' totals of one day in the event's time zone.
type CashReportRequest struct {
	Day int32 // days since 1 January 1970
}

// PeriodRequest asks for the receipts and credit notes of a year or a month, in the time zone that each of them names.
// An event of another organization or show than those given has none.
type PeriodRequest struct {
	Period       holdfast.Period
	Organization string `cbor:",omitzero"`
	Show         string `cbor:",omitzero"`
}

// Validate checks the form of the period.
func (q *PeriodRequest) Validate() error { return q.Period.Validate() }

// HoldRequest names a hold, or the order that it has become.
type HoldRequest struct{ Hold holdfast.HoldID }

// HoldAnswer is a hold, or how it ended.
type HoldAnswer struct {
	Hold  holdfast.Hold
	Ended holdfast.Outcome // HoldExpired or HoldReleased, and then Hold is empty; 0 if the hold exists
}

// QuoteRequest asks for the price of a hold, with a promotion code unless Promo is zero.
type QuoteRequest struct {
	Hold     holdfast.HoldID
	Discount holdfast.Discount `cbor:",omitzero"`
	// Attempt, if not 0, asks for the account and the capture method of that payment attempt. The answer has them even if
	// the hold has no price any more. Its CaptureMethod is 0 if the shard does not know the attempt.
	Attempt holdfast.Attempt `cbor:",omitzero"`
}

// Validate checks the discount as that of a sale would be.
func (q *QuoteRequest) Validate() error { return command.ValidDiscount(q.Discount) }

// OtherDatesRequest has the fields of a command.HoldSameSeats.
type OtherDatesRequest struct {
	Hold    holdfast.HoldID
	Code    holdfast.AccessCode `cbor:",omitzero"`
	Network holdfast.Trait      `cbor:",omitzero"`
}

// WishChoicesRequest has the fields of a command.Hold with a wish.
type WishChoicesRequest struct {
	Buyer      holdfast.BuyerID
	Allocation holdfast.AllocationIndex
	Code       holdfast.AccessCode
	Count      uint8
	Adjacent   bool
	Wish       command.Wish
}

// WishChoicesOf returns the request for the wish of a command, or nil if it has none.
func WishChoicesOf(c *command.Hold) *WishChoicesRequest {
	s := command.WishIn(c.Selections)
	if s == nil || s.Wish == nil {
		return nil
	}
	return &WishChoicesRequest{Buyer: c.Buyer, Allocation: c.Allocation, Code: c.Code, Count: s.Count,
		Adjacent: s.Adjacent, Wish: *s.Wish}
}

// Validate applies the limits of a wish in a command.
func (q *WishChoicesRequest) Validate() error {
	switch {
	case q.Count == 0 || q.Count > holdfast.UnitsPerHoldMax:
		return invalid("Count", "%d tickets; a wish has 1 to %d", q.Count, holdfast.UnitsPerHoldMax)
	case q.Wish.Wheelchairs > q.Count:
		return invalid("Wheelchairs", "%d wheelchair spaces among %d tickets", q.Wish.Wheelchairs, q.Count)
	case q.Wish.PriceMaxMinor < 0:
		return invalid("PriceMaxMinor", "%d is negative", q.Wish.PriceMaxMinor)
	case len(q.Wish.Sections) > holdfast.WishSectionsMax:
		return invalid("Sections", "%d sections, at most %d", len(q.Wish.Sections), holdfast.WishSectionsMax)
	}
	return nil
}

// OrderRequest names an order.
type OrderRequest struct{ Order holdfast.OrderID }

// OrderCodeRequest names an order by its short code.
type OrderCodeRequest struct{ Code holdfast.OrderCode }

// KeyRequest asks for the outcome that is stored under an idempotency key. The answer is 0 if there is none.
type KeyRequest struct{ Key holdfast.IdempotencyKey }

// OrdersOfRequest asks for the orders that were placed with one email address.
type OrdersOfRequest struct {
	EmailHash holdfast.EmailHash
	AsHolder  bool `cbor:",omitzero"` // instead, the orders with a ticket that was transferred to the address
}

// Validate refuses the zero hash, which would match the orders of all buyers who gave no address.
func (q *OrdersOfRequest) Validate() error {
	if q.EmailHash == (holdfast.EmailHash{}) {
		return invalid("EmailHash", "the hash of an email address is required")
	}
	return nil
}

// OrdersRequest asks for all orders or, if Code is not nil, for those that used this access code.
type OrdersRequest struct{ Code *holdfast.AccessCode }

// OrderPage is one page of a report of an event's orders.
type OrderPage struct {
	Orders  []holdfast.Order
	Persons [][]byte // encrypted personal data of each order, if requested; empty for orders without any
	// Holders has the encrypted personal data of the friends who hold tickets of these orders, if requested.
	Holders []Holder `cbor:",omitempty"`
}

// Holder is the encrypted personal data of someone to whom a ticket was transferred.
type Holder struct {
	Transfer holdfast.TransferID
	Person   []byte
}

// Range asks for a part of a list that only grows at its end, such as an event's orders or access codes. The zero value
// asks for all.
type Range struct {
	From  uint32 `cbor:",omitzero"` // the position of the first item, counted from 0
	Limit uint32 `cbor:",omitzero"` // the most items; 0: no limit
	// Season asks a game for the orders of one of its seasons instead of its own. Their tickets are as the game's door sees
	// them: with the game's seats, tiers, price types and scans, and with their status for that game.
	Season holdfast.EventID `cbor:",omitzero"`
}

// Within returns the bounds of the range in a list of this length, as for a slice.
func (q Range) Within(length int) (first, end int) {
	first = int(min(uint64(q.From), uint64(length)))
	if q.Limit == 0 {
		return first, length
	}
	return first, first + int(min(uint64(q.Limit), uint64(length-first)))
}

// ScansRequest asks for a page of an event's scans, most recently received first.
type ScansRequest struct {
	OnlyConflicts bool   // only the entries too many
	Before        uint32 `cbor:",omitzero"` // ScanPage.Next of the page before
	Limit         uint8
}

// ScanPage answers a ScansRequest.
type ScanPage struct {
	Scans []holdfast.Scan
	Next  uint32 // 0 on the last page
}

// AuditRequest asks for records of an audit log, oldest first. The zero value asks for all that the caller may see.
type AuditRequest struct {
	Organization string `cbor:",omitzero"` // of the directory's log; a user always gets their own
	FromMs       int64  `cbor:",omitzero"` // only records of this Unix time in milliseconds, or later ones
	Limit        uint32 `cbor:",omitzero"` // 0: no limit
}

// EncryptedPerson is the personal data of a hold, an order, a transfer, or an entry of a waitlist or a ballot.
type EncryptedPerson struct {
	Ciphertext []byte // nil if there is none
	// For a change and its order, these name the purchase's first order, for which the data is encrypted. Otherwise they are zero.
	FirstEvent holdfast.EventID `cbor:",omitzero"`
	FirstOrder holdfast.OrderID `cbor:",omitzero"`
	// LinkRecipient is the encrypted person to whom staff have sent the open payment link of a sale, or the buyer of a
	// bank transfer that has no order, or nil.
	LinkRecipient []byte `cbor:",omitempty"`
	// Addressee is what an erasure has kept for the purchase's invoices, or nil: see command.PutPerson.
	Addressee []byte `cbor:",omitempty"`
}

// EncryptedNote is a note on a purchase: see command.AddNote. Its number is its position in the list, from 1. A note that was
// removed has only KeySalt.
type EncryptedNote struct {
	At         time.Time `cbor:",omitzero"` // by the shard's wall clock
	Author     string
	KeySalt    [holdfast.PersonSaltBytes]byte
	Ciphertext []byte
}

// PersonsOfRequest asks whose personal data in an event may have an email address.
type PersonsOfRequest struct{ EmailHash holdfast.EmailHash }

// PersonMatch names the personal data of a hold, an order, a transfer or a waitlist entry.
type PersonMatch struct {
	Hold holdfast.HoldID
	// Certain is true if it has the hash that was asked for. Otherwise it has no hash, and only its decrypted address can
	// tell. There may be no such data.
	Certain bool
}

// FeedOrdersMax limits a FeedPage.
const FeedOrdersMax = 200

// FeedRequest asks for a page of an event's orders: in the order of their latest changes, or else those at some positions,
// or else those from a position on. A position counts the orders of the event in the order of sale, from 0.
type FeedRequest struct {
	ByChange    bool
	AfterChange uint64           // with ByChange: only orders whose latest change has a higher number
	Positions   []uint32         `cbor:",omitempty"`
	From        uint32           `cbor:",omitzero"`
	Limit       uint32           // more than FeedOrdersMax counts as that
	Season      holdfast.EventID `cbor:",omitzero"` // as in Range
	Filter      OrderFilter      `cbor:",omitzero"`
}

// FeedPage answers a FeedRequest.
type FeedPage struct {
	Orders  []holdfast.Order
	Persons [][]byte // as in OrderPage
	Holders []Holder `cbor:",omitempty"` // as in OrderPage
	Changes []uint64 // the number of each order's latest change
	More    bool     // the limit, or FilteredOrdersMax, has left out orders
	// If the request has a Filter, the next page begins behind this order and its latest change. The order need not match.
	// They are zero if no order was compared.
	LastOrder  holdfast.OrderID `cbor:",omitzero"`
	LastChange uint64           `cbor:",omitzero"`
}

// CodeRequest names an access code.
type CodeRequest struct{ Code holdfast.AccessCode }

// InvitedRequest asks whether a phase, numbered from 0, lists an email address. Address is its AccessCode.
type InvitedRequest struct {
	Phase   uint8
	Address holdfast.AccessCode
}

// QueueEntryRequest names a queue entry. Key and the Merkle path prove that the caller owns it.
type QueueEntryRequest struct {
	Number  holdfast.QueueNumber
	Key     holdfast.QueueKey
	Path    []draw.Hash
	Network holdfast.Trait `cbor:",omitzero"` // see command.Proof
}

// Validate limits the length of the path.
func (q *QueueEntryRequest) Validate() error {
	if len(q.Path) > holdfast.MerklePathMax {
		return invalid("Path", "is longer than the longest possible path")
	}
	return nil
}

// VisitorRequest names a buyer.
type VisitorRequest struct{ Buyer holdfast.BuyerID }

// BallotRequest asks for the ballot of a phase, by its name.
type BallotRequest struct{ Phase string }

// BallotEntryRequest asks for the entry with an id, in whichever ballot it is, or else for a buyer's entry in a phase's ballot.
type BallotEntryRequest struct {
	Entry holdfast.HoldID
	Phase string
	Buyer holdfast.BuyerID
}

// EntrantsRequest asks for a page of a ballot's entrants: the one with a mailbox, or else those that were offered seats, by
// position. From is a holdfast.EntrantPage.Next, or 0.
type EntrantsRequest struct {
	Phase   string
	Mailbox holdfast.Trait
	From    uint32
}

// WaitlistRequest asks for the page of a waitlist that follows its first From entries.
type WaitlistRequest struct{ From uint32 }

// ReviewRequest asks for the groups of a show or, if Group has a trait, for that group with its members.
type ReviewRequest struct{ Group holdfast.Group }

func (q *ReviewRequest) Validate() error {
	if q.Group.Kind >= holdfast.GroupKindCount {
		return invalid("Group", "is of an unknown kind")
	}
	return nil
}

// StoredPersonsMax limits a StoredPersonsRequest.
const StoredPersonsMax = 1000

// StoredPersonsRequest asks for which of some ids the event has personal data.
type StoredPersonsRequest struct{ IDs []holdfast.HoldID }

func (q *StoredPersonsRequest) Validate() error {
	if len(q.IDs) > StoredPersonsMax {
		return invalid("ids", "%d, at most %d", len(q.IDs), StoredPersonsMax)
	}
	return nil
}

// UsersRequest asks for the users that match both fields. An empty field matches all.
type UsersRequest struct {
	Organization, Email string
	Page                UserPage `cbor:",omitzero"`
}

// UserPage asks for a page of the people or of the API keys, which are ordered by organization and address.
type UserPage struct {
	Keys                          bool
	AfterOrganization, AfterEmail string
	Limit                         uint32 // 0: all users, people and keys alike
}

// SessionAnswer says what a staff session may do now.
type SessionAnswer struct {
	Ended bool            // the person has signed out of it
	Roles []holdfast.User // as Users lists them; none if it has ended
}

// ProfileRequest asks for an organization's profile. An empty name stands for the cluster's only organization, if it
// has just one.
type ProfileRequest struct {
	Organization string
	Known        uint64 // if this is the current revision, the answer leaves out the logo and the translations
}

// WebhooksRequest asks for an organization's webhooks, with or without their deliveries.
type WebhooksRequest struct {
	Organization string
	Deliveries   bool
}

// EmailProblemsRequest asks for the bounces and complaints of one address, or for the organization's list: see
// organization.EmailProblemsMax.
type EmailProblemsRequest struct {
	Organization string
	Address      holdfast.EmailHash
}

// OrganizationsRequest asks for one organization or, if Name is empty, for all.
type OrganizationsRequest struct {
	Name  string
	After string `cbor:",omitzero"` // only names that come after this one
	Limit uint32 `cbor:",omitzero"` // 0: no limit
}

// MigrationRequest asks what a shard knows of an event's latest migration.
type MigrationRequest struct {
	Event  holdfast.EventID // 0: only the fields about the shard are wanted
	Offset uint32           // of the first byte of data that is wanted
}

// MigrationState describes an event's latest migration to or from a shard.
type MigrationState struct {
	Number uint16           // of the migration; 0: the event has never migrated to or from this shard
	To     holdfast.ShardID // the target shard
	Data   []byte           // a part of the exported event; empty at its end, and when the migration is finished
	// With is the date of the event's show whose migration carries this one, or 0. That migration must be completed first.
	With holdfast.EventID `cbor:",omitzero"`

	Full         bool // the shard cannot import an event
	RestoreEpoch holdfast.RestoreEpoch
	Suspended    bool   `cbor:",omitzero"` // sales wait for an operator after a restore
	Progress     uint64 // grows with each export, import and finished migration of the shard
}

// VenueRequest asks for an organization's saved venues, or with Slug for one. Plan names one of its seating plans; the answer
// is zero if there is none.
type VenueRequest struct {
	Organization string
	Slug, Plan   string
}

// ColdFileID names the file of an offloaded show, and says how to check it.
type ColdFileID struct {
	Event holdfast.EventID
	Hash  [32]byte // SHA-256 of the event's export, which is the file's content after decompression
}

// An AuditRecord is an audit log entry: one command and its author. It must not be changed once it is in the log.
type AuditRecord struct {
	Index   uint64           `cbor:"1,keyasint,omitzero"` // index of the Raft log entry that contained the command
	WallMs  int64            `cbor:"2,keyasint,omitzero"` // wall-clock time of that entry, in Unix milliseconds
	Author  string           `cbor:"3,keyasint,omitzero"` // who sent the command, such as "operator/anna"
	Outcome holdfast.Outcome `cbor:"4,keyasint,omitzero"`
	Command []byte           `cbor:"5,keyasint,omitempty"` // the encoded command, without its length prefix
	// Before records the previous value, as an encoded command that would undo the change. It is nil if there was no
	// previous value, or if Command alone shows what changed.
	Before []byte `cbor:"6,keyasint,omitempty"`
	// Organization owns what the command was about. It is empty if no organization does.
	Organization string `cbor:"7,keyasint,omitzero"`
	// Omitted, unless it is 0, makes the record stand for this many commands of its kind whose details were not kept. It has
	// the time, the outcome and only the header of the earliest.
	Omitted uint64 `cbor:"8,keyasint,omitzero"`
}

// AuditPage is one page of an audit log.
type AuditPage struct {
	Records     []*AuditRecord
	LogPosition holdfast.LogPosition `cbor:"-"`
}

// NameRequest asks whether a date of a show may have a name.
type NameRequest struct {
	Name         string
	Show         string `cbor:",omitzero"` // empty for a show that does not exist yet
	Organization string `cbor:",omitzero"` // ignored for a user, who means their own
}

// NameConflict says which field has a name that is reserved, and for what. It is zero if there is no such field.
type NameConflict struct {
	Field, Reason string `cbor:",omitzero"`
}

// ChangeRequest asks what a change of an order would cost at the box office. The read is about the event of the new seats.
type ChangeRequest struct {
	Hold     command.StaffHold
	Held     holdfast.HoldID        `cbor:",omitzero"` // if set, the hold that Hold has made already
	Method   holdfast.PaymentMethod `cbor:",omitzero"` // as in command.ChangeOrder, like Discount and Waive
	Discount holdfast.Discount      `cbor:",omitzero"`
	Waive    bool                   `cbor:",omitzero"`
}

// Validate checks the request as the commands would be.
func (q *ChangeRequest) Validate() error {
	return cmp.Or(q.Hold.Validate(), (&command.ChangeOrder{Method: q.Method, Discount: q.Discount}).Validate())
}

// AffectedRequest asks whom a change of an event would concern.
type AffectedRequest struct {
	AllDates bool `cbor:",omitzero"` // as in command.CancelEvent
}

// PostponementRequest names an order, and a postponement of its event that is not made yet.
type PostponementRequest struct {
	Order        holdfast.OrderID
	Postponement command.PostponeEvent
	NowMs        int64 // counts if it is later than the shard's wall clock, which stands still while the shard is idle
}

// Validate checks the request as the command would be.
func (q *PostponementRequest) Validate() error { return q.Postponement.Validate() }

// Returns says what the buyer of an order can return because of a postponement.
type Returns struct {
	Tickets []holdfast.TicketNumber `cbor:",omitempty"` // those with holdfast.MayReturn
	UntilMs int64                   `cbor:",omitzero"`  // holdfast.Order.ReturnUntil, in Unix milliseconds
}
