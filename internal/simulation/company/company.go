// Package company makes an events company with a year behind it: the prepared data that tests, "holdfast demo
// --company" and "holdfast bench year" start from.
//
// It plays the year on an empty cluster whose wall clock it sets, day by day. Staff use the organizers' operations, and
// buyers the client, so the cluster has only what the product can make. pastyear.Start does this for
// processes, and companytest.New for a cluster in memory.
//
// Every company has the same ten events (Company names them), with the same orders. A larger one adds events that are
// over, or still to come. The seed and Config.Now decide all names, dates, seats and amounts; ids and codes are random.
//
// The company is irregular on purpose: it has two of everything, no two are alike, and what happens to one of them
// happens to the second. Code that takes the wrong date, tier, ticket or organization then gives a wrong answer.
package company

import (
	"cmp"
	"context"
	"fmt"
	"sync"
	"time"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/office/operation"
	"github.com/holdfast-db/holdfast/internal/payment/sandbox"
	"github.com/holdfast-db/holdfast/internal/payment/stripe"
	"github.com/holdfast-db/holdfast/internal/store/person"
	"github.com/holdfast-db/holdfast/internal/web/clustersecret"
	"github.com/holdfast-db/holdfast/rpc/identity"
)

// Limits of a Size.
const (
	EventsMin = 10
	EventsMax = 1_000_000
	// OrdersDefault is also the number of orders of the ten events that every company has.
	OrdersDefault = 20
	OrdersMax     = 20_000
)

// Size says how large a company is. The zero value is the smallest.
type Size struct {
	Events int // all dates of all organizations, EventsMin to EventsMax
	Coming int // how many of the events beyond EventsMin are still to come; the others are over
	Orders int // of each event beyond EventsMin, up to OrdersMax; default: OrdersDefault
	Seed   uint64
	// ArenaSeats adds Company.Arena, which Events does not count. It is 0, or ArenaSeatsMin to ArenaSeatsMax.
	ArenaSeats int
}

// Config says where a company is made. Size, Frontend, Identity, Sandbox and the last two may be zero.
type Config struct {
	Size
	// Operator is a client of an empty cluster, whose wall clock is not later than Founded(Now). No frontend may run its
	// effects yet.
	Operator *client.Client
	// Frontend and Identity are the client and the certificate of a payment frontend, if the cluster has certificates.
	Frontend *client.Client
	Identity *identity.Identity
	Secrets  *clustersecret.Secrets // of the frontends that will serve the company; they are its master keys too
	Account  string                 // at the payment provider, in test mode
	// Sandbox gets every payment, so that it can refund them later. It must have no webhook endpoints yet. Without it,
	// the payments are made up, which is faster.
	Sandbox *sandbox.Server
	Now     time.Time // the end of the year
	// SetClock moves the nodes' wall clock forward, and returns when every shard has applied an entry with that time.
	SetClock func(time.Time) error
	Progress func(month time.Time) // is called when the clock reaches another month
	// Sequential sends one command at a time. That is slow on disks, but the seed then also decides the ids of events,
	// the numbers of receipts and the order of every list.
	Sequential bool
}

// Founded returns when the year that ends at now begins.
func Founded(now time.Time) time.Time { return now.AddDate(-1, 0, -2) }

// Company says what Build has made. Do not modify it.
type Company struct {
	Organizations []*Organization // the first is Theatre
	Events        []*Event

	// The ten events of every company. All but SoldOut belong to Theatre.
	Offloaded  *Event    // ten months ago
	Finished   *Event    // a few days ago, with guests checked in
	Tonight    *Event    // its first guests are inside
	Cancelled  *Event    // all its orders are refunded
	Show       [2]*Event // two coming dates in two countries; an order of the first was exchanged for the second
	Everything *Event    // on sale, postponed, with every feature of an event file and an order of every Fate but Exchanged
	Queued     *Event    // its waiting room is open, before the draw
	SoldOut    *Event
	Draft      *Event

	Arena *Arena // nil without Size.ArenaSeats

	// Regulars have bought tickets for the ten events, and for no other. No other buyer has a similar name.
	Regulars []person.Person
	// QuietMonth is the first day of a month of the past year in which nothing was sold or refunded.
	QuietMonth time.Time
}

// Event is one date.
type Event struct {
	holdfast.EventRef
	Organization *Organization
	Starts       time.Time // as first announced
	Orders       []*Order  // in the order of their sale
}

// Order is an order as it was sold.
type Order struct {
	ID    holdfast.OrderID
	Buyer person.Person
	Fate  Fate

	tickets int
	section string // of its seats; empty for standing tickets
	amount  holdfast.Money
	payment string
	number  int // among its event's orders, from 0
}

// Order returns the event's first order with this fate, or nil.
func (e *Event) Order(fate Fate) *Order {
	for _, o := range e.Orders {
		if o.Fate == fate {
			return o
		}
	}
	return nil
}

// builder is the state of one call of Build.
type builder struct {
	Config
	*Company
	vault      *person.Vault
	operations *operation.Service
	agenda     agenda
	shards     []holdfast.ShardID
	provider   *stripe.Client // of Config.Sandbox
	failing    sync.Map       // has the holdfast.OrderID of each order whose capture or refund fails
}

// Build makes a company, and leaves the wall clock at cfg.Now. No effect is pending then, except those that have failed
// for good. After an error the cluster has a part of the company.
func Build(ctx context.Context, cfg Config) (*Company, error) {
	cfg.Events = cmp.Or(cfg.Events, EventsMin)
	cfg.Orders = cmp.Or(cfg.Orders, OrdersDefault)
	cfg.Frontend = cmp.Or(cfg.Frontend, cfg.Operator)
	if err := cfg.Size.check(); err != nil {
		return nil, err
	}
	b := &builder{Config: cfg, Company: &Company{Regulars: regulars()}}
	b.vault = person.NewVault(person.NewMasterKeys(cfg.Secrets.Set), person.StoreOf(cfg.Frontend))
	b.operations = operation.New(operation.Config{
		DataClient:  cfg.Frontend,
		Identity:    cfg.Identity,
		Vault:       b.vault,
		Now:         b.agenda.now,
		NoRateLimit: true,
	})
	defer b.operations.Close()
	if err := b.connectSandbox(); err != nil {
		return nil, err
	}

	quiet := b.day(-200, 0, 0)
	b.QuietMonth = quiet.AddDate(0, 0, 1-quiet.Day())
	b.planOrganizations()
	b.planTenEvents()
	b.planFurtherEvents()
	if b.ArenaSeats > 0 {
		b.planArena()
	}
	if err := b.play(ctx); err != nil {
		return nil, fmt.Errorf("make the company, at %s: %w", b.agenda.now().Format(time.DateTime), err)
	}
	return b.Company, nil
}

func (s Size) check() error {
	invalid := func(field string, least, most int) error {
		return &holdfast.Error{Kind: holdfast.Invalid, Op: "company", Field: field,
			Message: fmt.Sprintf("it must be %d to %d", least, most)}
	}
	switch {
	case s.Events < EventsMin || s.Events > EventsMax:
		return invalid("events", EventsMin, EventsMax)
	case s.Coming < 0 || s.Coming > s.Events-EventsMin:
		return invalid("coming", 0, s.Events-EventsMin)
	case s.Orders < 1 || s.Orders > OrdersMax:
		return invalid("orders", 1, OrdersMax)
	case s.ArenaSeats != 0 && (s.ArenaSeats < ArenaSeatsMin || s.ArenaSeats > ArenaSeatsMax):
		return invalid("arena_seats", ArenaSeatsMin, ArenaSeatsMax)
	}
	return nil
}
