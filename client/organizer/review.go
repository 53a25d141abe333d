package organizer

import (
	"time"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// This file has the operations with which staff find touts, and undo their purchases. See docs/organizers/bots.md.

// Reviewers are the roles that see who is behind the orders and entries of a show. Do not modify it.
var Reviewers = Owners.And(holdfast.RoleSupport)

// BotsCheck is the name of the checks of an event that advise on its defences against scripts.
const BotsCheck = "bots"

// GetReview groups the orders and entries of all dates of a show. The shard reads each of them for it, so do not poll it.
var GetReview = define[EventRef, Review](Row{Name: "getReview", Route: "GET /events/{event}/review",
	Roles: Reviewers, Command: "review list", TakesShow: true, Needs: MasterKeys,
	Summary: "List the groups of buyers who share a network, an email domain, a card, a mailbox or a name",
	Help:    "The most suspicious come first, and those that you have decided about last.",
	Columns: "group label orders tickets people:cards held_tickets:held waitlisted entries refusals score suspicious decision",
})

// GetGroup reads one group, with its first members and what its cancellation would do.
var GetGroup = define[GroupRef, GroupDetails](Row{Name: "getGroup", Route: "GET /events/{event}/review/{group}",
	Roles: Reviewers, Command: "review show", TakesShow: true, Needs: MasterKeys,
	Summary: "Show the orders and entries of a group, and what cancelling it would refund",
})

// FindBuyer returns the group of one person's mailbox, with which DecideGroup bans or allows them. The mailbox need not have
// an order yet.
var FindBuyer = define[BuyerSearch, GroupDetails](Row{Name: "findBuyer", Route: "POST /events/{event}/buyer-searches",
	Roles: Reviewers, Command: "review find", TakesShow: true, Needs: MasterKeys,
	Summary: "Find the group of one buyer, to ban or allow them",
	Args:    "EVENT EMAIL",
})

// BuyerSearch has the address to look for.
type BuyerSearch struct {
	EventRef
	Email string `json:"email"`
}

// PreviewGroupCancellation changes nothing.
var PreviewGroupCancellation = define[GroupCancellation, Announcement](Row{Name: "previewGroupCancellation",
	Route: "POST /events/{event}/review/{group}/preview", Roles: Owners, Command: "review preview", TakesShow: true,
	Summary: "Show the refunds and the email that cancelling a group would cause",
})

// DecideGroup records a decision for all dates of the show, and replaces an earlier one. It does not bring back orders.
var DecideGroup = define[GroupDecision, ReviewGroup](Row{Name: "decideGroup", Route: "POST /events/{event}/review/{group}/decision",
	Roles: Owners, Command: "review decide", TakesShow: true,
	Summary: "Allow a group, exclude it from the sale, or also cancel and refund its orders",
	Args:    "EVENT GROUP DECISION",
	Help: `DECISION is one of:
  allowed    ends the warning. An allowed mailbox is also exempt from the bans of other groups.
  banned     the group can neither buy nor enter, and gets no returned seats. Its entries and baskets end.
  cancelled  also cancels and refunds its orders, and emails their buyers. It needs --appeal and --yes.
  undecided  takes a decision back. Cancelled orders stay cancelled.`,
	Example: `holdfast review decide hamlet domain-3fa1c09b7e5d2a64 cancelled --appeal "Write to help@example.org." --yes`,
})

// GroupRef names a group.
type GroupRef struct {
	EventRef
	Group string `json:"-" path:"group"`
}

// GroupCancellation has the organizer's words for the email.
type GroupCancellation struct {
	GroupRef
	Appeal string `json:"appeal" cli:",required" help:"how buyers can appeal; at most 1000 characters"`
}

// GroupDecision is what staff decide about a group.
type GroupDecision struct {
	EventAction
	Group    string `json:"-" path:"group"`
	Decision string `json:"decision" jsonschema:"enum=undecided,enum=allowed,enum=banned,enum=cancelled"`
	Appeal   string `json:"appeal,omitempty" help:"for a cancellation: how buyers can appeal; at most 1000 characters"`
	Confirm  bool   `json:"confirm,omitempty" cli:"yes" help:"confirm a cancellation"`
}

// Review has the 50 undecided groups with the highest scores, and then all decided ones.
type Review struct {
	Orders  int           `json:"orders"`  // sold online, and still valid
	Tickets int           `json:"tickets"` // of those
	Entries int           `json:"entries"` // of waiting rooms and ballots
	Items   []ReviewGroup `json:"items"`
}

// ReviewGroup has the figures of the orders and entries that share one trait.
type ReviewGroup struct {
	Group       string `json:"group"` // its id
	Kind        string `json:"kind" jsonschema:"enum=mailbox,enum=network,enum=domain,enum=card,enum=name"`
	Label       string `json:"label"` // such as "Email domain example.org"; networks and cards have only a number
	Orders      int    `json:"orders"`
	Tickets     int    `json:"tickets"`
	People      int    `json:"people"` // different cards; an order without one counts by its mailbox
	Entries     int    `json:"entries"`
	Refusals    int    `json:"refusals"`     // payments that were voided because of a limit or a ban
	Holds       int    `json:"holds"`        // baskets and offers that are not paid; only a network has any
	HeldTickets int    `json:"held_tickets"` // in those
	Waitlisted  int    `json:"waitlisted"`   // entries of waitlists
	// Entries after the first, or orders, holds and waitlist entries after the first; plus refusals; plus tickets beyond two for
	// each person, hold and waitlist entry.
	Score      int        `json:"score"`
	Suspicious bool       `json:"suspicious"` // the overview warns of it
	Decision   string     `json:"decision" jsonschema:"enum=undecided,enum=allowed,enum=banned,enum=cancelled"`
	DecidedAt  *time.Time `json:"decided_at,omitempty"`
}

// GroupDetails is a group with its first 200 orders and entries.
type GroupDetails struct {
	ReviewGroup
	// What a cancellation would do now. It spares allowed mailboxes, and tickets that have entered.
	CancelOrders  int            `json:"cancel_orders"`
	CancelTickets int            `json:"cancel_tickets"`
	Refund        holdfast.Money `json:"refund"`
	Members       []GroupMember  `json:"members"`
}

// GroupMember is an order, or an entry of a ballot or a waitlist.
type GroupMember struct {
	Event      string `json:"event"`
	Order      string `json:"order,omitempty"` // the code; missing for an entry
	OrderID    string `json:"order_id,omitempty"`
	Tickets    int    `json:"tickets"`              // of an order, that are still valid
	Waitlisted bool   `json:"waitlisted,omitempty"` // it is an entry of a waitlist
	Email      string `json:"email,omitempty"`
	Name       string `json:"name,omitempty"`
	Allowed    bool   `json:"allowed,omitempty"` // its mailbox is exempt from bans
	// The ids of its groups, where they are known.
	MailboxGroup string `json:"mailbox_group,omitempty"`
	NetworkGroup string `json:"network_group,omitempty"`
	CardGroup    string `json:"card_group,omitempty"`
}
