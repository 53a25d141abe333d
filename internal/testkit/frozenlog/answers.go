package frozenlog

import (
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"reflect"
	"slices"
	"time"

	"github.com/holdfast-db/holdfast/fsm"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
	"github.com/holdfast-db/holdfast/internal/protocol/role"
	"github.com/holdfast-db/holdfast/internal/state/directory"
)

// This file asks a machine all that can be read. Frozen answers depend on the names and the requests below. So only add
// reads, under new names.

// Answers returns what the machine's reads answer to an operator.
func (m *Machine) Answers() (Answers, error) {
	r := &reader{answers: Answers{}, shard: holdfast.ShardID(m.log.Shard)}
	if m.Directory != nil {
		r.machine = m.Directory
		return r.answers, r.readDirectory(m.Directory, m.log)
	}
	r.machine = m.Shard
	r.view = m.Shard.StateView()
	defer r.view.Release()
	return r.answers, r.readShard(m.Shard, m.log)
}

type answerer interface {
	Answer(c *query.Call, send func(any) error) error
}

type reader struct {
	answers Answers
	shard   holdfast.ShardID
	machine answerer
	view    *fsm.StateView // nil for the directory

	event  holdfast.EventID // that the next reads are about, or 0
	prefix string           // of their names
}

func (r *reader) put(name string, answer any) { r.answers[r.prefix+name] = toJSON(answer) }

// run makes a read, and calls send for each page.
func (r *reader) run(row *query.Row, request any, send func(any)) error {
	from := r.machine
	if row.Is(query.FromView) {
		from = r.view
	}
	call := &query.Call{Row: row, Shard: r.shard, Event: r.event, Request: request, Role: role.Operator,
		Cluster: "cluster", Pause: func() {}}
	return from.Answer(call, func(page any) error {
		send(page)
		return nil
	})
}

// ask keeps the answer of a read, as a list of pages, or the kind of its error. about tells its requests apart.
func ask[Q, A any](r *reader, read query.Read[Q, A], request Q, about ...any) {
	name := read.Row.Name
	for _, part := range about {
		name += fmt.Sprint(" ", plain(reflect.ValueOf(part)))
	}
	pages := []json.RawMessage{}
	err := r.run(read.Row, &request, func(page any) { pages = append(pages, toJSON(page)) })
	if err == nil {
		r.answers[r.prefix+name], err = json.Marshal(pages)
	}
	if refusal, ok := errors.AsType[*holdfast.Error](err); ok {
		r.put(name, map[string]any{"Error": refusal.Kind})
	} else if err != nil {
		r.put(name, map[string]any{"Error": err.Error()})
	}
}

// decode returns all commands of the log.
func (l *Log) decode() (all []command.Command, _ error) {
	for _, e := range l.Entries {
		encoded, err := e.Commands()
		if err != nil {
			return nil, fmt.Errorf("entry %d: %w", e.Index, err)
		}
		for _, cmd := range encoded {
			c, err := command.Decode(cmd)
			if err != nil {
				return nil, fmt.Errorf("entry %d: %w", e.Index, err)
			}
			all = append(all, c)
		}
	}
	return all, nil
}

// subjects has what the commands of a whole log name, for the reads that need an id.
type subjects struct {
	events  map[holdfast.EventID]bool
	holds   map[holdfast.HoldID]bool
	buyers  map[holdfast.BuyerID]bool
	entries map[holdfast.HoldID]*command.EnterBallot
	keys    map[holdfast.IdempotencyKey]holdfast.EventID
}

func subjectsOf(commands []command.Command) *subjects {
	s := &subjects{
		events:  map[holdfast.EventID]bool{},
		holds:   map[holdfast.HoldID]bool{},
		buyers:  map[holdfast.BuyerID]bool{},
		entries: map[holdfast.HoldID]*command.EnterBallot{},
		keys:    map[holdfast.IdempotencyKey]holdfast.EventID{},
	}
	for _, c := range commands {
		s.events[c.Head().Event] = true
		if command.CreatesHold(c) {
			s.holds[holdfast.HoldID(c.Head().ID)] = true
		}
		encoded := command.Encode(c)
		if command.HasKey(encoded) {
			s.keys[command.KeyOf(encoded)] = c.Head().Event
		}
		switch c := c.(type) {
		case *command.BeginPayment: // these four also name offers, and holds that a migration has brought
			s.holds[c.Hold] = true
		case *command.Release:
			s.holds[c.Hold] = true
		case *command.ClaimOffer:
			s.holds[c.Hold] = true
		case *command.PutPerson:
			s.holds[c.Hold] = true
		case *command.Hold:
			s.buyers[c.Buyer] = true
		case *command.StartSession:
			s.buyers[c.Key.Buyer()] = true
		case *command.JoinWaitlist:
			s.buyers[c.Key.Buyer()] = true
		case *command.EnterBallot:
			s.holds[c.Entry] = true
			s.entries[c.Entry] = c
		}
	}
	return s
}

func (r *reader) readShard(m *fsm.Machine, log *Log) error {
	if log.subjects == nil {
		commands, err := log.decode()
		if err != nil {
			return err
		}
		log.subjects = subjectsOf(commands)
	}
	named := log.subjects

	epoch, isPaused := m.RestoreEpoch()
	r.put("shard", map[string]any{"Index": m.Index(), "Clock": m.Clock(), "WallMs": m.WallMs(), "Stats": m.Stats(),
		"HasTimers": m.HasTimers(), "NextScheduledMs": m.NextScheduledMs(), "RestoreEpoch": epoch, "Paused": isPaused})
	r.readAcrossEvents(m)
	for id := range named.events {
		r.prefix = fmt.Sprintf("event %d/", id)
		r.readWhereabouts(m, id)
	}
	r.prefix = ""
	ended := map[holdfast.HoldID]holdfast.Outcome{}
	for id := range named.holds {
		if reason, ok := m.HoldEndReason(id); ok {
			ended[id] = reason
		}
	}
	r.put("ended_holds", ended)
	r.put("ended_holds count", len(ended))

	var inMemory []holdfast.EventID
	for _, e := range m.Events() {
		inMemory = append(inMemory, e.ID)
		r.event = e.ID
		r.prefix = fmt.Sprintf("event %d/", e.ID)
		r.put("event", e)
		layout, err := eventspec.NewLayout(&e.Spec, e.GrowthSteps)
		if err != nil {
			return err
		}
		dayOf := func(ms int64) string { return time.UnixMilli(ms).UTC().Format(time.DateOnly) }
		r.put("sales", r.view.Sales(e.ID, layout, dayOf))
		r.readEvent()
		r.readBallots(&e.Spec, named)
		r.readOrders(m)
		r.readBankTransfers(&e.Spec)
		r.readSeasonAndVouchers(&e.Spec)
		r.readRenewal()
		r.readImports()
		r.readHoldsAndVisitors(m, named)
	}
	r.prefix = ""
	r.put("events", inMemory)
	return nil
}

// endOfTimeMs is a full quarter of an hour, in the year 2255.
const endOfTimeMs = 9_000_000_000_000

func (r *reader) readAcrossEvents(m *fsm.Machine) {
	ask(r, query.Effects, query.EffectsRequest{})
	ask(r, query.Sellers, query.None{})
	ask(r, query.EventsWithOrders, query.EventsRequest{})
	ask(r, query.OrderChanges, query.ChangesRequest{Limit: query.FeedOrdersMax})
	ask(r, query.Attention, query.AttentionRequest{NowMs: m.WallMs()})
	bookings, _, err := fsm.Bookings[query.None](r.view, &query.Call{}, "", 0, endOfTimeMs)
	r.put("bookings", map[string]any{"Sums": slices.Collect(bookings), "Refused": err != nil})
}

// readWhereabouts reads what a shard also knows of an event that is not in its memory.
func (r *reader) readWhereabouts(m *fsm.Machine, id holdfast.EventID) {
	listing, isListed := m.Listing(id)
	to, hasMigrated := m.MigratedTo(id)
	migration := m.Migrations().Of(id)
	where := map[string]any{"Listing": listing, "Listed": isListed, "MigratedTo": to, "Migrated": hasMigrated,
		"Migration": map[string]any{"Number": migration.Number, "To": migration.To, "With": migration.With,
			"Organization": migration.Organization, "HasData": len(migration.Data) > 0},
		"Cold": nil}
	if cold := m.Cold(id); cold != nil {
		where["Cold"] = map[string]any{"Event": cold.Event, "Dates": cold.Dates, "Sold": cold.Sold,
			"OffloadedMs": cold.OffloadedMs}
	}
	r.put("whereabouts", where)
	audit, _ := m.Audit(id, 0, 0)
	r.put("audit", audit)
}

func (r *reader) readEvent() {
	none := query.None{}
	ask(r, query.Show, none)
	ask(r, query.Image, query.ImageRequest{})
	ask(r, query.Seats, none)
	ask(r, query.Codes, query.Range{})
	ask(r, query.CodePool, none)
	ask(r, query.Queue, none)
	ask(r, query.DrawRecord, none)
	ask(r, query.Waitlist, query.WaitlistRequest{})
	ask(r, query.Review, query.ReviewRequest{})
	ask(r, query.Payments, none)
	ask(r, query.PaymentLinks, none)
	ask(r, query.Progress, none)
	ask(r, query.Statement, query.StatementRequest{})
	ask(r, query.Affected, query.AffectedRequest{})
	ask(r, query.Messages, none)
	ask(r, query.DoorList, none)
	ask(r, query.Scans, query.ScansRequest{Limit: math.MaxUint8})
	ask(r, query.Attendance, none)
	ask(r, query.ExternalTickets, none)
	r.put("receipts", slices.Collect(r.view.Receipts(r.event, 0, endOfTimeMs, func() {})))
	r.put("cash_report", r.view.CashReport(r.event, 0, endOfTimeMs))
}

func (r *reader) readBallots(spec *eventspec.Spec, named *subjects) {
	for _, phase := range spec.Phases {
		request := query.BallotRequest{Phase: phase.Name}
		ask(r, query.Ballot, request, phase.Name)
		ask(r, query.BallotDemand, request, phase.Name)
		ask(r, query.Entrants, query.EntrantsRequest{Phase: phase.Name}, phase.Name)
		var record []byte
		err := r.run(query.BallotRecord.Row, &request, func(page any) { record = append(record, *page.(*[]byte)...) })
		r.put("ballot_record "+phase.Name, map[string]any{"Text": string(record), "Refused": err != nil})
	}
	for id, c := range named.entries {
		if c.Event == r.event {
			ask(r, query.BallotEntry, query.BallotEntryRequest{Entry: id}, id)
		}
	}
}

func (r *reader) readOrders(m *fsm.Machine) {
	ask(r, query.ReportWithPersons, query.Range{})
	r.put("ledger", m.Ledger(r.event))
	addresses := map[holdfast.EmailHash]bool{}
	for o := range r.view.Orders(r.event) {
		request := query.OrderRequest{Order: o.ID}
		ask(r, query.OrderHistory, request, o.ID)
		ask(r, query.OrderPosition, request, o.ID)
		ask(r, query.Notes, request, o.ID)
		ask(r, query.Person, query.HoldRequest{Hold: o.ID.Hold()}, o.ID)
		ask(r, query.EventsOfOrder, query.NamedOrderRequest{Code: o.Code}, o.ID)
		ask(r, query.Purchase, request, o.ID)
		ask(r, query.OrderReceipts, request, o.ID)
		addresses[o.EmailHash] = true
	}
	for address := range addresses {
		ask(r, query.PersonsOf, query.PersonsOfRequest{EmailHash: address}, address)
		ask(r, query.EventsOfAddress, query.AddressRequest{EmailHashes: []holdfast.EmailHash{address}}, address)
	}
}

func (r *reader) readHoldsAndVisitors(m *fsm.Machine, named *subjects) {
	for id := range named.holds {
		if h, ok := m.Hold(id); ok && h.Event.ID == r.event && h.State != holdfast.HoldSold {
			request := query.HoldRequest{Hold: id}
			ask(r, query.Hold, request, id)
			ask(r, query.Person, request, id)
			ask(r, query.PaymentLink, request, id)
		}
	}
	for buyer := range named.buyers {
		ask(r, query.Visitor, query.VisitorRequest{Buyer: buyer}, buyer)
	}
	outcomes := map[holdfast.IdempotencyKey]holdfast.Outcome{}
	for key, event := range named.keys {
		if event == r.event { // after an error the key is missing
			_ = r.run(query.KeyOutcome.Row, &query.KeyRequest{Key: key}, func(outcome any) {
				outcomes[key] = *outcome.(*holdfast.Outcome)
			})
		}
	}
	r.put("key_outcomes", outcomes)
}

func (r *reader) readDirectory(m *directory.Machine, log *Log) error {
	commands, err := log.decode()
	if err != nil {
		return err
	}
	r.put("directory", map[string]any{"Index": m.Index(), "Clock": m.Clock(), "WallMs": m.WallMs(),
		"Organizations": m.OrganizationNames()})
	assignments := slices.Clone(m.Assignments())
	for i := range assignments {
		assignments[i].FirstSpecBytes = 0
	}
	r.put("assignments", assignments)
	r.put("audit", m.Audit())
	for shard := range m.Shards() {
		r.put(fmt.Sprint("initial_members ", shard+1), m.InitialMembers(holdfast.ShardID(shard+1)))
	}
	none := query.None{}
	ask(r, query.Keys, none)
	ask(r, query.ShardCount, none)
	ask(r, query.TicketSalt, none)
	ask(r, query.PaymentMode, none)
	ask(r, query.Removals, none)
	ask(r, query.WebhookOwners, none)
	ask(r, query.Members, query.UsersRequest{})
	ask(r, query.Invitations, query.UsersRequest{})
	ask(r, query.Rehearsals, query.RehearsalsRequest{})
	for _, name := range m.OrganizationNames() {
		r.put("organization "+name, m.Organization(name))
		ask(r, query.Profile, query.ProfileRequest{Organization: name}, name)
		ask(r, query.Venues, query.VenueRequest{Organization: name}, name)
		ask(r, query.PaymentKeys, query.PaymentAccountsRequest{Organization: name}, name)
		ask(r, query.Webhooks, query.WebhooksRequest{Organization: name, Deliveries: true}, name)
	}
	for _, c := range commands {
		switch c := c.(type) {
		case *command.AssignEvent:
			ask(r, query.CheckName, query.NameRequest{Name: c.Spec.Name}, c.Spec.Name)
		case *command.EndSession:
			ask(r, query.Session, c.Session, c.Session.ID)
		case *command.PutSeatingPlan:
			request := query.VenueRequest{Organization: c.Organization, Slug: c.Slug, Plan: c.Plan.Name}
			ask(r, query.SavedPlan, request, c.Organization, c.Slug, c.Plan.Name)
		case *command.PutCustomer:
			request := query.CustomersRequest{Organization: c.Organization, Addresses: []holdfast.EmailHash{c.Address}}
			ask(r, query.Customers, request, c.Organization, c.Address)
			ask(r, query.CustomerPage, query.CustomerPageRequest{Organization: c.Organization}, c.Organization)
			ask(r, query.UnconvertedEvents, none)
		case *command.PutBankRecords:
			r.readBank(c)
		case *command.RecordEmailProblem:
			request := query.EmailProblemsRequest{Organization: c.Organization, Address: c.Address}
			ask(r, query.EmailProblems, request, c.Organization, c.Address)
		}
	}
	return nil
}
