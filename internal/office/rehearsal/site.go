package rehearsal

import (
	"context"
	"errors"
	"strings"
	"time"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/view"
)

// This file has what the load generators and the coordinator say to each other.

// Site is the coordinator as a load generator sees it: a *Coordinator, or a *Remote over HTTP. Each call can be repeated.
type Site interface {
	// Join gives a load generator its part of the crowd.
	Join(context.Context, JoinRequest) (Brief, error)
	// Progress says how far a load generator is, and returns how far the sale is. A load generator must call it at least every
	// SilenceMax.
	Progress(context.Context, ProgressRequest) (Progress, error)
	// Deliver hands over a part of a load generator's results.
	Deliver(context.Context, Delivery) (Progress, error)
}

// SilenceMax is the heartbeat timeout: the coordinator aborts if a load generator is silent this long.
const SilenceMax = 30 * time.Second

// Plan describes a sale.
type Plan struct {
	Visitors, Generators int
	// The first EarlyPercent of the visitors arrive within Prequeue, before the draw, and the others within Window after it.
	Prequeue, Window time.Duration
	// Early, if not 0, is the number of visitors who arrive before the draw. The others begin Pause after the opening.
	Early int           `json:",omitempty"`
	Pause time.Duration `json:",omitempty"`
	// Unless SellAll is set, the waiting room closes when all have arrived, and either 95 % of the seats are sold or the sale
	// has lasted SaleTime. 0 means no limit.
	SellAll  bool
	SaleTime time.Duration

	ProviderLimit uint32 // requests per second; only for the report
	WishPercent   int
	LoseLeader    bool // the crowd imitates the loss of a leader
	Seed          uint64
	Attacker      string // one of organization.RehearsalAttackers, or ""
}

// EarlyPercent is the percentage of visitors who join the queue before the draw.
const EarlyPercent = 40

// SetArrivalTime divides the time in which visitors arrive into Prequeue and Window, so that they come at one rate.
func (p *Plan) SetArrivalTime(d time.Duration) {
	p.Prequeue = d * EarlyPercent / 100
	p.Window = d - p.Prequeue
}

// JoinRequest asks for a part of the crowd.
type JoinRequest struct {
	Name string // random, so that a repeat gets the same part
}

// Brief is a load generator's part of the crowd.
type Brief struct {
	Plan      Plan
	Generator int // from 0
	// The load generator has this many visitors, whose numbers follow VisitorsBefore.
	Visitors, VisitorsBefore int

	Dates []Date // all that share the waiting room, first the one that keeps its queue
}

// Date is what the crowd needs to choose seats on one date.
type Date struct {
	Spec       []byte  // encoded
	FullPrices []int64 // see view.Event
}

// EarlyVisitors returns how many of the load generator's visitors arrive before the draw.
func (b *Brief) EarlyVisitors() int {
	if b.Plan.Early > 0 {
		return b.Visitors * b.Plan.Early / b.Plan.Visitors
	}
	return b.Visitors * EarlyPercent / 100
}

// Events returns the description, the layout and the prices of each date. There is at least one.
func (b *Brief) Events() (events []view.Event, _ error) {
	if len(b.Dates) == 0 {
		return nil, errors.New("the site has named no event: use the same version of holdfast as the site")
	}
	for _, date := range b.Dates {
		spec, err := eventspec.Decode(date.Spec)
		if err != nil {
			return nil, err
		}
		e := view.Event{Spec: spec, FullPrices: date.FullPrices}
		e.Layout = e.Spec.FreshLayout()
		events = append(events, e)
	}
	return events, nil
}

// Stage says how far a load generator is.
type Stage uint8

// The stages, in order.
const (
	Joined       Stage = iota + 1
	EarlyArrived       // its visitors for the draw are in the queue
	AllArrived
	Delivered // all its visitors have left, and the coordinator has their results
)

// Phase says how far the sale is.
type Phase uint8

// The phases, in order.
const (
	Gathering Phase = iota + 1 // not all load generators have joined
	Prequeue
	Selling
	Closed // the waiting room is closed, and the caches have had time to learn it
)

// ProgressRequest says how far a load generator is.
type ProgressRequest struct {
	Generator int
	Stage     Stage
}

// Progress is the state of the sale.
type Progress struct {
	Phase      Phase
	Generators int // that have joined
	Seats      int
	organizer.SalePoint
}

// Delivery is a part of a load generator's results. Parts count from 0, and the last has Results.
type Delivery struct {
	Generator, Part int
	Told            Told
	Results         *organizer.CrowdResults
}

// Told is what buyers were told. The audit compares it with the cluster's state.
type Told struct {
	Confirmed        []Purchase
	Visits           []Visit           // one for each buyer who had a queue entry and has gone
	Unconfirmed      []holdfast.HoldID // holds that may have been paid without the buyer learning of it
	HoldViolations   []string          // holds that ended before the time that the buyer was told
	MoreViolations   int               // count of such holds that are not listed
	QueueNumbers     int               // count of distinct queue numbers that buyers received
	DuplicateNumbers int               // count of queue numbers that were issued twice
	EntriesLost      int               // count of buyers who were told that their queue entry does not exist
}

// Purchase is a sale that a frontend confirmed to a buyer.
type Purchase struct {
	Order  holdfast.OrderID
	Buyer  holdfast.BuyerID
	Seats  []holdfast.SeatIndex
	Amount holdfast.Money
}

// Visit says how the visit of a buyer with a queue entry ended.
type Visit struct {
	Buyer    holdfast.BuyerID
	Number   holdfast.QueueNumber
	Admitted bool `json:",omitempty"` // was told that the wait was over
	Bought   bool `json:",omitempty"` // was told that the seats were sold
	Left     bool `json:",omitempty"` // was told that the entry had left the queue
}

// itemsPerPart keeps a Delivery below the 1 MB that proxies allow by default.
const itemsPerPart = 1000

// Parts splits t into at least one part, each small enough for a Delivery.
func (t Told) Parts() []Told {
	parts := []Told{t} // with the counts
	for {
		last := &parts[len(parts)-1]
		last.Confirmed = cutPart(&t.Confirmed)
		last.Visits = cutPart(&t.Visits)
		last.Unconfirmed = cutPart(&t.Unconfirmed)
		last.HoldViolations = cutPart(&t.HoldViolations)
		if t.longest() == 0 {
			return parts
		}
		parts = append(parts, Told{})
	}
}

func cutPart[T any](list *[]T) []T {
	part := (*list)[:min(len(*list), itemsPerPart)]
	*list = (*list)[len(part):]
	return part
}

// longest returns the length of the longest list.
func (t *Told) longest() int {
	return max(len(t.Confirmed), len(t.Visits), len(t.Unconfirmed), len(t.HoldViolations))
}

// The report quotes one violation, so a coordinator keeps few, and counts the others.
const (
	violationsKept = 100
	textBytesMax   = 200 // of a violation, and of CrowdResults.Strain
)

// shorten returns a copy of the start of a text, which does not keep the whole in memory.
func shorten(text string) string { return strings.Clone(text[:min(len(text), textBytesMax)]) }

// The memory for an element of each list of Told.
const (
	purchaseBytes = 80
	seatBytes     = 4
	visitBytes    = 24
	holdIDBytes   = 16
)

// keptBytes returns the memory that add keeps of t, apart from the violations.
func (t *Told) keptBytes() int64 {
	bytes := len(t.Confirmed)*purchaseBytes + len(t.Visits)*visitBytes + len(t.Unconfirmed)*holdIDBytes
	for _, p := range t.Confirmed {
		bytes += cap(p.Seats) * seatBytes
	}
	return int64(bytes)
}

// keptBytesMax returns the limit of keptBytes for a whole sale. Each visitor has one visit and one unconfirmed hold at most.
// There is room for seats that were sold twice, because the audit is meant to find those.
func keptBytesMax(visitors, seats int) int64 {
	const spareBytes = 1 << 20
	return int64(visitors)*(visitBytes+holdIDBytes) + int64(seats)*(purchaseBytes+8*seatBytes) + spareBytes
}

func (t *Told) add(part Told) {
	t.Confirmed = append(t.Confirmed, part.Confirmed...)
	t.Visits = append(t.Visits, part.Visits...)
	t.Unconfirmed = append(t.Unconfirmed, part.Unconfirmed...)
	kept := min(len(part.HoldViolations), violationsKept-len(t.HoldViolations))
	for _, text := range part.HoldViolations[:kept] {
		t.HoldViolations = append(t.HoldViolations, shorten(text))
	}
	t.MoreViolations += max(part.MoreViolations, 0) + len(part.HoldViolations) - kept
	t.QueueNumbers += part.QueueNumbers
	t.DuplicateNumbers += part.DuplicateNumbers
	t.EntriesLost += part.EntriesLost
}
