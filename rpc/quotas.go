package rpc

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/holdfast-db/holdfast/fsm"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/cluster/catalog"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/organization"
	"github.com/holdfast-db/holdfast/internal/state/directory"
	"github.com/holdfast-db/holdfast/node"
)

// This file keeps each organization within its quotas and its payment accounts. No state machine can do that, because an
// organization's events are spread over the shards. But every node has a replica of every shard, so the leader counts
// there before it proposes a command.
//
// A node lets one such change of an organization be on its way at a time. Changes that reach the leaders of different
// shards at the same moment do not see each other, so together they can exceed a quota once.

// usesQuota marks the kinds of commands that Server.propose knows.
var usesQuota = func() (kinds [256]bool) {
	kinds[command.KindFor[command.AssignEvent]()] = true
	kinds[command.KindFor[command.AssignDates]()] = true
	kinds[command.KindFor[command.PutEvent]()] = true
	kinds[command.KindFor[command.PutShow]()] = true
	kinds[command.KindFor[command.PutCodes]()] = true
	kinds[command.KindFor[command.PutUser]()] = true
	kinds[command.KindFor[command.PutInvitation]()] = true
	kinds[command.KindFor[command.StartRehearsal]()] = true
	return kinds
}()

// checkQuotas returns an error if a batch would take an organization over a quota. user is zero if a program sends the
// batch. Otherwise the caller must call release when the batch has been answered.
func (s *Server) checkQuotas(ctx context.Context, user holdfast.User, batch []byte) (release func(), err error) {
	changes, weight, scans, err := s.changesByOrganization(ctx, batch)
	if err == nil && user.Role != holdfast.NoRole && weight > 0 {
		err = s.checkRate(ctx, user.Organization, weight, false)
	}
	if err == nil && user.Role != holdfast.NoRole && scans > 0 {
		err = s.checkRate(ctx, user.Organization, float64(scans), true)
	}
	if err != nil {
		return nil, err
	}
	delete(changes, eventspec.RehearsalOrganization) // it has the copy of one show at a time, which is within its own quotas
	var entered []*meter
	release = func() {
		for _, m := range entered {
			<-m.changing
		}
	}
	for _, name := range slices.Sorted(maps.Keys(changes)) { // in one order, so that two batches cannot deadlock
		m := s.meters.of(name)
		select {
		case m.changing <- struct{}{}:
			entered = append(entered, m)
			check := func() error { return s.checkChanges(ctx, user, name, changes[name]) }
			err = s.confirmRefusal(ctx, check, s.shardsOf(ctx, name)...)
		case <-ctx.Done():
			err = ctx.Err()
		}
		if err != nil {
			release()
			return nil, err
		}
	}
	return release, nil
}

// shardsOf returns the shards that checkChanges reads for an organization: the directory, and those of its events.
func (s *Server) shardsOf(ctx context.Context, name string) []holdfast.ShardID {
	shards := []holdfast.ShardID{holdfast.Directory}
	events, _, err := s.node.Catalog(ctx, true)
	if err != nil {
		return shards // checkChanges reports the error
	}
	inMemory, _ := events.InMemory(name)
	for _, e := range inMemory {
		if !slices.Contains(shards, e.Shard) {
			shards = append(shards, e.Shard)
		}
	}
	return shards
}

// bytesPerCommand is the size at which a command counts as one more against the quota of commands.
const bytesPerCommand = 16 << 10

// scansPerMinute limits an organization's scans at one node. No doors come near it, so it stops only a runaway program.
const scansPerMinute = 3_000_000

// offloadsPerMinute is how many offloads use up the default quota of commands. Each stops a whole shard for a moment.
const offloadsPerMinute = 6

// statementPaymentWeight is what a payment from a bank statement counts, so that 10,000 take a third of the default quota.
const statementPaymentWeight = 0.2

func isFromStatement(cmd []byte) bool {
	if command.KindOf(cmd) != command.KindFor[command.RecordPayment]() {
		return false
	}
	decoded, err := command.Decode(cmd)
	return err == nil && decoded.(*command.RecordPayment).BankEntry != holdfast.BankEntryID{}
}

// changesByOrganization decodes the commands of a batch that can use up a quota. It also returns how much the whole batch
// counts against the quota of commands, and the number of its scans, which do not count there.
func (s *Server) changesByOrganization(ctx context.Context, batch []byte) (_ map[string][]command.Command,
	weight float64, scans int64, err error) {
	changes := map[string][]command.Command{}
	for len(batch) > 0 {
		var cmd []byte
		if cmd, batch, err = command.Split(batch); err != nil {
			return nil, 0, 0, err
		}
		if command.KindOf(cmd) == command.KindFor[command.Scan]() {
			scans++
			continue
		}
		if command.KindOf(cmd) == command.KindFor[command.OffloadEvent]() {
			weight += float64(holdfast.Quotas{}.WithDefaults().CommandsRate / offloadsPerMinute)
		}
		if isFromStatement(cmd) {
			weight += statementPaymentWeight
			continue
		}
		weight += float64(1 + len(cmd)/bytesPerCommand)
		if !usesQuota[command.KindOf(cmd)] {
			continue
		}
		decoded, err := command.Decode(cmd)
		var name string
		switch c := decoded.(type) {
		case *command.AssignEvent, *command.AssignDates, *command.PutUser, *command.PutInvitation, *command.StartRehearsal:
			name = command.OrganizationOf(c)
		case *command.PutEvent, *command.PutShow, *command.PutCodes:
			_, err = s.node.ReadDirectory(ctx, true, func(m *directory.Machine) {
				if a, ok := m.ByID(c.Head().Event); ok {
					name = a.Organization
				}
			})
		}
		if err != nil {
			return nil, 0, 0, err
		}
		if name != "" {
			changes[name] = append(changes[name], byDate(decoded)...)
		}
	}
	return changes, weight, scans, nil
}

// byDate returns what a command for a whole show means for each date, and any other command as it is.
func byDate(c command.Command) (all []command.Command) {
	switch c := c.(type) {
	case *command.AssignDates:
		for _, date := range c.ForEachDate() {
			all = append(all, date)
		}
	case *command.PutShow:
		for _, date := range c.ForEachDate() {
			all = append(all, date)
		}
	default:
		all = append(all, c)
	}
	return all
}

// checkChanges returns an error if the commands would take an organization over a quota, or let its user take money with
// the account of someone else.
func (s *Server) checkChanges(ctx context.Context, user holdfast.User, name string, changes []command.Command) error {
	h, err := s.holdingsOf(ctx, name)
	if err != nil {
		return err
	}
	for _, c := range changes {
		if err := s.addOffloaded(ctx, h, c); err != nil {
			return err
		}
	}
	before := h.used(unfinishedEvents)
	inMemoryBefore := h.used(allEvents)
	for _, c := range changes {
		if spec := specOf(c); spec != nil && user.Role != holdfast.NoRole {
			if err := h.checkAccount(spec); err != nil {
				return err
			}
		}
		if err := s.propose(ctx, h, c); err != nil {
			return err
		}
	}
	if err := h.CheckGrowth(before, h.used(unfinishedEvents)); err != nil {
		return err
	}
	return h.checkMemory(inMemoryBefore, h.used(allEvents))
}

// inMemoryFactor is how many times its quotas an organization may have in the nodes' memory. Finished events count against
// no quota, but stay in memory until they are offloaded, and a program could finish them faster than that.
const inMemoryFactor = 16

// checkMemory is like CheckGrowth, for all that the organization has in memory.
func (h *holdings) checkMemory(before, after holdfast.Quotas) error {
	limits := h.Quotas.WithDefaults()
	for _, q := range holdfast.AllQuotas() {
		if need := *q.Of(&after); (need-1)/inMemoryFactor >= *q.Of(&limits) && need > *q.Of(&before) {
			return &holdfast.Error{Kind: holdfast.Denied, Field: "quota", Message: fmt.Sprintf(
				"finished events of %[1]s that are not offloaded yet have %[2]d times its quota %[3]q; nothing was changed: "+
					"wait until they are offloaded, or ask an operator to raise it: holdfast organization set %[1]s --%[3]s N",
				h.Name, inMemoryFactor, q.Name)}
		}
	}
	return nil
}

func specOf(c command.Command) *eventspec.Spec {
	switch c := c.(type) {
	case *command.AssignEvent:
		return &c.Spec
	case *command.PutEvent:
		return &c.Spec
	}
	return nil
}

// holdings is what an organization has in memory, according to this node's replicas.
type holdings struct {
	holdfast.Organization
	usableAccounts    []string // the payment accounts that its events may name
	catalog           *catalog.Catalog
	events            []*heldEvent
	deleted           int             // number of deleted drafts that are not offloaded yet
	users             map[string]bool // by email address; invited people included
	rehearsalVisitors int64           // of the largest rehearsal in the batch that is being checked
}

type heldEvent struct {
	holdfast.EventRef
	finished     bool
	current      *eventspec.Spec   // the shard's copy; the directory's if the shard has none
	units, bytes int               // of current
	proposed     []*eventspec.Spec // descriptions in the batch that is being checked
	codes        int
}

func (s *Server) holdingsOf(ctx context.Context, name string) (*holdings, error) {
	h := &holdings{users: map[string]bool{}}
	var users []organization.Member
	_, err := s.node.ReadDirectory(ctx, true, func(m *directory.Machine) {
		h.Organization = m.Organization(name)
		h.usableAccounts = m.PaymentAccountsOf(name)
		users = m.Users()
		for _, i := range m.Invitations(name) {
			h.users[i.User.Email] = true
		}
	})
	if err != nil {
		return nil, err
	}
	for _, u := range users {
		if u.Organization == name {
			h.users[u.Email] = true
		}
	}
	if h.catalog, _, err = s.node.Catalog(ctx, true); err != nil {
		return nil, err
	}
	var inMemory []*catalog.Event
	inMemory, h.deleted = h.catalog.InMemory(name)
	byShard := map[holdfast.ShardID][]*heldEvent{}
	for _, listed := range inMemory {
		if listed.Spec == nil {
			continue // it is finished, and its shard cannot be read
		}
		e := &heldEvent{EventRef: listed.EventRef, finished: listed.Finished, current: listed.Spec}
		e.units, e.bytes = listed.Size()
		h.events = append(h.events, e)
		byShard[e.Shard] = append(byShard[e.Shard], e)
	}
	for shard, events := range byShard {
		// Ignore the error: a halted shard must not keep an owner from removing a user. Its codes do not count then.
		_, _ = s.node.Read(ctx, shard, true, func(m *fsm.Machine) {
			for _, e := range events {
				e.codes = m.CodeCount(e.ID)
			}
		})
	}
	return h, nil
}

// addOffloaded adds to h the event that a command describes anew, if that event is offloaded.
func (s *Server) addOffloaded(ctx context.Context, h *holdings, c command.Command) error {
	spec := specOf(c)
	if spec == nil || h.byName(spec.Name) != nil {
		return nil
	}
	listed := h.catalog.Lookup(0, spec.Name)
	if listed == nil || listed.Organization != h.Name {
		return nil
	}
	e := &heldEvent{EventRef: listed.EventRef, finished: true}
	_, err := s.node.Read(node.ForEvent(ctx, e.ID), e.Shard, true, func(m *fsm.Machine) { e.current = m.Spec(e.ID) })
	if e.current != nil {
		h.events = append(h.events, e)
	}
	return err
}

// byID returns the organization's event with this id, or nil.
func (h *holdings) byID(id holdfast.EventID) *heldEvent {
	return h.find(func(e *heldEvent) bool { return e.ID == id && id != 0 })
}

// byName returns the organization's event with this name that is not deleted, or nil.
func (h *holdings) byName(name string) *heldEvent {
	return h.find(func(e *heldEvent) bool { return e.Name == name })
}

func (h *holdings) find(matches func(*heldEvent) bool) *heldEvent {
	if i := slices.IndexFunc(h.events, matches); i >= 0 {
		return h.events[i]
	}
	return nil
}

// propose adds to h what the command needs if it is accepted. It subtracts nothing, because the shard may refuse it.
func (s *Server) propose(ctx context.Context, h *holdings, c command.Command) (err error) {
	e := h.byID(c.Head().Event)
	switch c := c.(type) {
	case *command.PutUser:
		if c.User.Role != holdfast.NoRole {
			h.users[c.User.Email] = true
		}
	case *command.PutInvitation:
		if c.User.Role != holdfast.NoRole {
			h.users[c.User.Email] = true
		}
	case *command.StartRehearsal:
		h.rehearsalVisitors = max(h.rehearsalVisitors, int64(c.Plan.Visitors))
	case *command.AssignEvent:
		if deleted := c.Spec.Status == eventspec.StatusDeleted; deleted && e != nil {
			e.proposed = append(e.proposed, &c.Spec)
		} else if !deleted && h.byName(c.Spec.Name) == nil {
			h.events = append(h.events, &heldEvent{EventRef: holdfast.EventRef{Name: c.Spec.Name}, current: &c.Spec,
				proposed: []*eventspec.Spec{&c.Spec}})
		}
	case *command.PutEvent:
		if e == nil {
			break
		}
		// The shard keeps the seats that a description removes, so only its plan says how many there will be.
		next := &c.Spec
		_, err = s.node.Read(ctx, e.Shard, true, func(m *fsm.Machine) {
			if plan, ok := m.Plan(e.ID, next); ok && plan.Refusal == nil {
				next = &plan.Next
			}
		})
		e.proposed = append(e.proposed, next)
	case *command.PutCodes:
		if e == nil || c.Revoked {
			break
		}
		_, err = s.node.Read(ctx, e.Shard, true, func(m *fsm.Machine) {
			for _, code := range c.Codes {
				if _, exists := m.Code(e.ID, code); !exists {
					e.codes++
				}
			}
		})
	}
	return err
}

// The events that holdings.used can count.
func unfinishedEvents(e *heldEvent) bool { return !e.finished }
func allEvents(*heldEvent) bool          { return true }

// used returns how much of each quota the users, and the events that count, need.
func (h *holdings) used(counts func(*heldEvent) bool) holdfast.Quotas {
	used := holdfast.Quotas{Users: int64(len(h.users)), RehearsalVisitors: h.rehearsalVisitors}
	if counts(&heldEvent{finished: true}) {
		used.Events = int64(h.deleted)
	}
	images := map[[32]byte]bool{}
	for _, e := range h.events {
		if !counts(e) {
			continue
		}
		seats := 0
		bytes := 0
		for _, spec := range e.proposed {
			seats += spec.Units()
			bytes += len(spec.Append(nil))
			images[spec.Details.Image.Hash] = true
			images[spec.Details.DateImage.Hash] = true
			used.SeatingPlanParts = max(used.SeatingPlanParts, int64(spec.Parts()))
		}
		if len(e.proposed) == 0 { // otherwise a new image replaces this one
			images[e.current.Details.Image.Hash] = true
			images[e.current.Details.DateImage.Hash] = true
		}
		used.Events++
		used.SeatingPlanParts = max(used.SeatingPlanParts, int64(e.current.Parts()))
		used.Seats += int64(max(seats, e.units))
		used.EventBytes += int64(max(bytes, e.bytes))
		used.AccessCodes += int64(e.codes)
	}
	delete(images, [32]byte{})
	used.Images = int64(len(images))
	return used
}

// checkAccount returns an error unless the payment account of a description is one of the organization's, or the event has
// it already, because an operator has set it.
func (h *holdings) checkAccount(spec *eventspec.Spec) error {
	account := spec.PaymentRules.Account
	e := h.byName(spec.Name)
	if account == "" || slices.Contains(h.usableAccounts, account) ||
		e != nil && e.current.PaymentRules.Account == account {
		return nil
	}
	return &holdfast.Error{Kind: holdfast.Denied, Field: "checkout.account", Message: fmt.Sprintf(
		"%[1]q is not a payment account of %[2]s; nothing was changed: "+
			"enter its keys in the dashboard, or have an operator run: holdfast organization set %[2]s --payment-accounts %[1]s", account, h.Name)}
}

// meters has what this node remembers of each organization. Only operators create organizations, so it needs no limit.
type meters struct {
	mu     sync.Mutex // guards byName and each meter's level and at
	byName map[string]*meter
}

type meter struct {
	changing  chan struct{} // a semaphore: full while a change that uses a quota is on its way
	searching chan struct{} // a semaphore: see meter.inTurn
	// A leaky bucket: each command adds to level, which was last computed at the time at, and drains at the allowed rate.
	level float64
	at    time.Time
}

func (m *meter) levelAt(now time.Time, perMinute float64) float64 {
	return max(m.level-now.Sub(m.at).Minutes()*perMinute, 0)
}

func (all *meters) of(name string) *meter {
	all.mu.Lock()
	defer all.mu.Unlock()
	if all.byName == nil {
		all.byName = map[string]*meter{}
	}
	if all.byName[name] == nil {
		all.byName[name] = &meter{changing: make(chan struct{}, 1), searching: make(chan struct{}, 1)}
	}
	return all.byName[name]
}

// checkRate counts commands of an organization's users, who may send the quota of a minute at once. It protects the log,
// the disks and the deduplication table. Scans have a bucket of their own, so that nothing else can close the doors.
func (s *Server) checkRate(ctx context.Context, name string, commands float64, scans bool) error {
	var perMinute int64
	if _, err := s.node.ReadDirectory(ctx, true, func(m *directory.Machine) {
		perMinute = m.Organization(name).Quotas.WithDefaults().CommandsRate
	}); err != nil {
		return err
	}
	m := s.meters.of(name)
	if scans {
		m = s.meters.of(name + "/scans")
		perMinute = max(perMinute, scansPerMinute)
	}
	s.meters.mu.Lock()
	defer s.meters.mu.Unlock()
	limit := float64(perMinute)
	now := time.Now()
	m.level = m.levelAt(now, limit)
	m.at = now
	if excess := m.level + min(commands, limit) - limit; excess > 0 { // an empty bucket takes any batch
		return &holdfast.Error{Kind: holdfast.Overloaded, Field: "quota",
			RetryAfter: time.Duration(excess / limit * float64(time.Minute)),
			Message: fmt.Sprintf(`the quota "commands-per-minute" of %s is %d, and is used up; nothing was changed: `+
				"wait, or ask an operator to raise it", name, perMinute)}
	}
	m.level += commands
	return nil
}
