package holdfast

import "time"

// System-wide limits. A limit that concerns only one package is declared in that package.
const (
	// CommandValidityMax is the longest time for which a command id may be valid, measured on the hold clock. A shard
	// remembers each command's outcome until its id expires, so this also limits the memory used to detect retries. An
	// id that expires later is refused with CommandIDInFuture.
	CommandValidityMax = 60 * time.Second

	// IdempotencyKeyLife is how long a shard remembers the outcome of a request with an idempotency key. After that,
	// the same key starts a new request. It is measured on the hold clock, so outages and failovers can only lengthen
	// it. A key is forgotten earlier only if very many requests of its class follow: see docs/concepts/invariants.md.
	IdempotencyKeyLife = 24 * time.Hour

	// ClockDeltaMax is the most that the hold clock advances in one step. If a leader is paused for a minute, for
	// example, holds lose only this much of their time.
	ClockDeltaMax = 500 * time.Millisecond

	// PaymentGracePeriod is how long a hold keeps its seats after its payment deadline. It lets a payment that was
	// authorised just before the deadline still complete the purchase.
	PaymentGracePeriod = 15 * time.Second

	// UnitsPerEventMax is the maximum number of units of one event: seats, general-admission tickets and add-ons.
	UnitsPerEventMax = 1 << 21

	// EventsPerShardMax is the number of unfinished events at which a shard is assigned no new one. See
	// EventSummary.Finished.
	EventsPerShardMax = 4096

	// EventsInMemoryMax is the number of events in a shard's memory, finished or not, at which the shard creates and
	// imports no more. It is reached only if finished events cannot be offloaded. Offloaded events can still return then.
	EventsInMemoryMax = 1 << 15

	// EventsMax is the number of event ids. The id of a hold has three bytes for its event.
	EventsMax = 1<<24 - 1

	// CodesPerEventMax is the maximum number of access codes of one event.
	CodesPerEventMax = 1_000_000

	// ShardsMax is the maximum number of shards that store events. Each idle shard costs about 40 messages a second.
	ShardsMax = 64

	// MembersMax is the maximum number of members of a cluster. Every member has a replica of every shard.
	MembersMax = 9

	// UnitsPerHoldMax is the maximum number of tickets in a hold that a buyer makes. Events can set a lower limit.
	UnitsPerHoldMax = 64

	// UnitsPerOrderMax is the maximum number of tickets and add-ons in an order, and in a hold or a change that staff make.
	// Until the upgrade from v0.1.0 is finalized, more than UnitsPerHoldMax are refused with UpgradePending.
	UnitsPerOrderMax = 250

	// UnitsPerBlockMax is the maximum number of tickets that one Block or Unblock command can take off sale or put back
	// on sale. A larger command would stall its shard.
	UnitsPerBlockMax = 4096

	// CommandBytesMax is the maximum size of an encoded command, including its header. A few kinds of command, such as
	// PutEvent, may be larger.
	CommandBytesMax = 24 << 10

	// SpecBytesMax is the maximum size of an encoded event specification.
	SpecBytesMax = 1 << 20

	// BatchCommandsMax and BatchBytesMax limit one message from a client.
	BatchCommandsMax = 4096
	BatchBytesMax    = SpecBytesMax + 4<<10

	// PaymentRefBytesMax is the maximum length of the id that the payment provider gives to a payment.
	PaymentRefBytesMax = 64

	// PersonBytesMax is the maximum size of the encrypted personal data of a hold or an order.
	PersonBytesMax = 21 << 10

	// AttemptsMax is the maximum number of payment attempts for one hold. There is a limit because each attempt may
	// reserve money on the buyer's card, and that money must later be released.
	AttemptsMax = 16
	// PurchaseBytesMax limits the record of an order that is stored with its payment. In Base64 it fills the 500
	// characters that Stripe allows for a value of metadata.
	PurchaseBytesMax = 375

	// NameBytesMax is the maximum length of names that programs use, such as those of events and organizations.
	NameBytesMax = 64

	// LabelMax is the number of characters in a name that people read, such as that of a section, a row or a tier.
	LabelMax      = 64
	LabelBytesMax = 4 * LabelMax
)

// Compile-time check: the largest Block command fits CommandBytesMax.
const _ = uint(CommandBytesMax - (UnitsPerBlockMax*5 + 64))

// Compile-time check: every ticket of an order has a number.
const _ = TicketNumber(UnitsPerOrderMax)

// TracesPerBatchMax limits how many OpenTelemetry traces one batch of commands can take part in. The leader records no
// spans for traces beyond the limit.
const TracesPerBatchMax = 64

// Usage says how much of a limit is used.
type Usage struct {
	Limit     string // its name in docs/reference/limits.md
	Of        string // the shard, organization, show or event that has this limit; empty for the cluster
	Used, Max int64
}

// IsNotable reports whether half of the limit is used. Limits that each organization, show or event has are reported only
// then, so that the number of metrics does not grow with the site.
func (u Usage) IsNotable() bool { return u.Used > 0 && 2*u.Used >= u.Max }
