package fsm

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"io"
	"math"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/internal/dedup"
	"github.com/holdfast-db/holdfast/fsm/internal/migrations"
	"github.com/holdfast-db/holdfast/fsm/internal/orderindex"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/state/changelog"
	"github.com/holdfast-db/holdfast/internal/state/container"
	"github.com/holdfast-db/holdfast/internal/state/frame"
	"github.com/holdfast-db/holdfast/internal/state/invariant"
)

// A snapshot contains the machine's state, and the state hash is the SHA-256 of a snapshot. Machines that applied the
// same entries write the same bytes, even if one was restored in between. To ensure this, a snapshot contains
// everything that influences later results, even the order in which free records are reused and the progress of
// incremental cleanups. It omits whatever can be recomputed, except for state.orderIndex, which also covers offloaded
// events.
//
// A snapshot starts with snapshotMagic and the format number. Its parts, which snapshot_records.go lists, follow in
// checksummed frames (see package frame). A build refuses every format that it does not know.

// WriteTo writes the snapshot and returns the number of bytes.
func (sv *StateView) WriteTo(w io.Writer) (int64, error) {
	if sv.pin.Released() {
		invariant.Fail("a released view cannot be written")
	}
	head := append([]byte(snapshotMagic), snapshotFormat, 0, 0, 0)
	n, err := w.Write(head)
	if err != nil {
		return int64(n), err
	}
	f := frame.NewWriter(w)
	sv.state.write(f, sv.shard)
	frames, err := f.Finish()
	return int64(n) + frames, err
}

// Digest returns the state hash: the SHA-256 of the snapshot.
func (sv *StateView) Digest() (digest [32]byte) {
	h := sha256.New()
	if _, err := sv.WriteTo(h); err != nil {
		invariant.Fail("the hash refused the snapshot: %v", err)
	}
	h.Sum(digest[:0])
	return digest
}

func (s *state) write(f *frame.Writer, shard holdfast.ShardID) {
	f.Begin(partMachine)
	f.U32(uint32(shard))
	f.U64(s.index)
	f.U64(uint64(s.clock))
	f.U64(uint64(s.wallMs))
	f.U32(uint32(s.buyerSweepCursor))
	f.U32(uint32(s.commandOutcomes.Capacity))
	f.U32(uint32(len(s.events)))
	f.U8(s.clusterVersion)
	for _, e := range s.events {
		e.write(f)
	}
	s.writeShows(f)
	f.Begin(partAudit)
	s.audit.Write(f)
	writeSlab(f, partHolds, &s.holds, (*holdRecord).write)
	f.Begin(partImages)
	s.images.Write(f)
	writeSlab(f, partOrders, &s.orders, s.writeOrder)
	s.writePurchases(f)
	writeSlab(f, partBuyers, &s.buyers, (*buyerRecord).write)
	f.Begin(partMigrations)
	s.migrations.Write(f)
	s.writeCold(f)
	f.Begin(partOutcomes)
	s.commandOutcomes.Write(f)
	f.Begin(partRequests)
	s.requestOutcomes.Write(f)
	f.Begin(partEndedHolds)
	s.endedHolds.Write(f)
	s.writeQueues(f)
	s.writeScans(f)
	f.Begin(partCodes)
	s.accessCodes.Write(f)
	s.writePayments(f)
	s.writeBallots(f)
	f.Begin(partOrderIndex)
	s.orderIndex.Write(f)
}

func (e *event) write(f *frame.Writer) {
	f.Begin(partEvent)
	e.activity.Write(f)
	f.Record()
	f.U32(uint32(e.id))
	f.U8(uint8(e.saleState))
	f.U32(e.version)
	f.U64(uint64(e.revision))
	spec := e.spec.Append(nil)
	f.U32(uint32(len(spec)))
	f.Long(spec)
	f.Record()
	f.U16(e.termsVersion)
	e.units.Write(f)
	e.topicRecords.write(f)
	f.Record()
	for _, a := range e.possibleSweeps() {
		f.U32(uint32(a.next))
		f.U32(uint32(a.end))
	}
}

// Restore creates a machine from a snapshot, which must be the whole content of r. The size of the deduplication table
// comes from the snapshot and not from cfg, because all replicas must use the same size.
//
// Restore returns an error if the snapshot is damaged, belongs to another shard, or has another format. Memory use is
// bounded by the size of the input. Restore checks that all references between records are valid; Machine.Check
// verifies the rest.
func Restore(cfg Config, r io.Reader) (*Machine, error) {
	if err := readHead(r); err != nil {
		return nil, err
	}
	f := frame.NewReader(r, partName)
	m := New(cfg)
	m.hashSeed = m.state.read(f, cfg.Shard)
	if err := f.Finish(); err != nil {
		return nil, err
	}
	if err := m.state.validate(); err != nil {
		return nil, &holdfast.Error{Kind: holdfast.Invalid, Op: "restore", Err: err,
			Message: "the snapshot is inconsistent: take another one, or the snapshot of another member"}
	}
	m.rebuildDerived(everything)
	return m, nil
}

// readHead reads the start of a snapshot: the magic bytes and the format number.
func readHead(r io.Reader) error {
	fault := func(format string, args ...any) error {
		return &holdfast.Error{
			Kind:    holdfast.Invalid,
			Op:      "restore",
			Field:   "format",
			Message: fmt.Sprintf(format, args...),
		}
	}
	head := make([]byte, len(snapshotMagic)+4)
	if _, err := io.ReadFull(r, head); err == io.EOF || err == io.ErrUnexpectedEOF {
		return fault("not a snapshot: the file is too short")
	} else if err != nil {
		return fmt.Errorf("restore: %w", err)
	}
	number, ok := bytes.CutPrefix(head, []byte(snapshotMagic))
	if !ok {
		return fault("not a snapshot of a shard: it begins with %q", head)
	}
	if format := binary.LittleEndian.Uint32(number); format != snapshotFormat {
		return fault("the snapshot has format %d, but this build reads only format %d: see docs/operating/upgrades.md",
			format, snapshotFormat)
	}
	return nil
}

// read decodes the state from a snapshot. It returns the seed for the machine's hash indexes.
func (s *state) read(f *frame.Reader, shard holdfast.ShardID) (seed uint64) {
	f.Begin(partMachine)
	seed = container.SeedFrom(f.Payload())
	s.commandOutcomes.SetSeed(seed)
	s.requestOutcomes.SetSeed(seed)
	s.endedHolds.SetSeed(seed)
	if of := holdfast.ShardID(f.U32()); of != shard {
		f.Fail("the snapshot is of shard %s, and not of %s", of, shard)
	}
	s.index = f.U64()
	s.clock = holdfast.Clock(f.U64())
	s.wallMs = int64(f.U64())
	s.buyerSweepCursor = buyerSlot(f.U32())
	s.commandOutcomes.Capacity = f.Count("entries of the deduplication table", math.MaxInt32)
	events := f.Count("events", eventIndexes)
	s.clusterVersion = f.U8()
	if s.clusterVersion > command.ClusterVersion {
		f.Fail("cluster version %d, this build knows %d: upgrade this node", s.clusterVersion, command.ClusterVersion)
	}
	for range events {
		e := readEvent(f)
		if !f.Failed() {
			s.events = append(s.events, e)
		}
	}
	s.readShows(f)
	f.Begin(partAudit)
	s.audit.Read(f)
	readSlab(f, partHolds, &s.holds, (*holdRecord).read)
	f.Begin(partImages)
	s.images.Read(f)
	readSlab(f, partOrders, &s.orders, s.readOrder)
	s.readPurchases(f)
	readSlab(f, partBuyers, &s.buyers, (*buyerRecord).read)
	f.Begin(partMigrations)
	s.migrations = migrations.Read(f)
	if f.BeginEither(partOutcomes, partCold) == partCold {
		s.readCold(f)
		f.Begin(partOutcomes)
	}
	s.commandOutcomes.Read(f, s.clock)
	f.Begin(partRequests)
	s.requestOutcomes.Read(f)
	f.Begin(partEndedHolds)
	s.endedHolds.Read(f)
	s.readQueues(f)
	for next := 0; f.BeginEither(partCodes, partScans) == partScans && !f.Failed(); {
		next = s.readScans(f, next)
	}
	s.accessCodes.Read(f)
	s.readPayments(f)
	for f.BeginEither(partOrderIndex, partBallot) == partBallot && !f.Failed() {
		s.readBallot(f, seed)
	}
	s.orderIndex.Read(f)
	return seed
}

func readEvent(f *frame.Reader) *event {
	e := &event{}
	f.Begin(partEvent)
	e.activity.Read(f)
	e.id = holdfast.EventID(f.U32())
	e.saleState = holdfast.SaleState(f.U8())
	e.version = f.U32()
	e.revision = holdfast.Revision(f.U64())
	packed := f.Long(f.Count("bytes of description", holdfast.SpecBytesMax))
	e.termsVersion = f.U16()
	if f.Failed() {
		return nil
	}
	spec, err := eventspec.Decode(packed)
	if err != nil {
		f.Fail("invalid event description: %v", err)
		return nil
	}
	e.spec = &spec
	if e.id == 0 || e.saleState > holdfast.SaleClosed {
		f.Fail("event %d is %s", e.id, e.saleState)
	}
	e.units.Read(f, &spec)
	e.topicRecords.read(f)
	for i := range e.possibleSweeps() {
		e.orderSweeps[i] = orderSweep{orderSlot(f.U32()), orderSlot(f.U32())}
	}
	return e
}

// validate checks that all references between records are valid.
func (s *state) validate() error {
	if s.buyerSweepCursor > s.buyers.Last() {
		return fmt.Errorf("the sweep is at buyer %d of %d", s.buyerSweepCursor, s.buyers.Last())
	}
	seen := map[holdfast.EventID]bool{}
	for _, e := range s.events {
		if seen[e.id] || s.coldDates.of(e.id) != nil {
			return fmt.Errorf("%s exists twice", e.id)
		}
		seen[e.id] = true
		for u := range holdfast.SeatIndex(e.units.Len()) {
			is := e.units.State(u)
			owner := e.units.Owner(u)
			next := e.units.Next(u)
			if is >= holdfast.SeatStateCount || belongsToHold(is) != s.holds.Has(owner) ||
				owner != 0 && !belongsToHold(is) ||
				next != NoSeat && int(next) >= e.units.Len() ||
				int(e.units.PriceType(u)) >= e.spec.PriceTypes() {
				return fmt.Errorf("%s: unit %d is %s, owned by slot %d and followed by unit %d",
					e.id, u, is, owner, next)
			}
		}
	}
	for slot, h := range s.holds.All() {
		if !s.validHold(slot, h) {
			return fmt.Errorf("invalid hold in slot %d: %+v", slot, *h)
		}
	}
	for slot, o := range s.orders.All() {
		if !s.holds.Has(o.Hold) || s.holds.At(o.Hold).Order != slot || !o.Kind.Valid() {
			return fmt.Errorf("the order in slot %d has an invalid hold (slot %d) or kind (%d)", slot, o.Hold, o.Kind)
		}
		if err := cmp.Or(s.validateTickets(o), s.validateTransfers(o), s.validateHistory(o)); err != nil {
			return err
		}
	}
	for slot, b := range s.buyers.All() {
		if int(b.Event) >= len(s.events) || b.NewestHold != 0 && !s.holds.Has(b.NewestHold) {
			return fmt.Errorf("the buyer in slot %d has an invalid event (%d) or hold (slot %d)",
				slot, b.Event, b.NewestHold)
		}
	}
	if err := cmp.Or(s.validateQueues(), s.validateBallots(), s.validateCold(), s.validateExternal()); err != nil {
		return err
	}
	units := func(event eventIndex) int {
		if int(event) >= len(s.events) {
			return 0
		}
		return s.events[event].units.Len()
	}
	if err := s.accessCodes.Validate(units); err != nil {
		return err
	}
	if err := s.validatePayments(); err != nil {
		return err
	}
	return s.validatePurchases()
}

func (s *state) validHold(slot holdSlot, h *holdRecord) bool {
	if _, known := unitStateFor(h.State); !known || int(h.Event) >= len(s.events) || !s.buyers.Has(h.Buyer) {
		return false
	}
	e := s.events[h.Event]
	unit := h.FirstUnit
	for range h.UnitCount {
		if int(unit) >= e.units.Len() || e.units.Owner(unit) != slot {
			return false
		}
		unit = e.units.Next(unit)
	}
	sold := h.State == holdfast.HoldSold
	return (h.UnitCount > 0 || sold || s.isChangeInPlace(slot)) && h.UnitCount <= holdfast.UnitsPerHoldMax && unit == NoSeat &&
		(h.Newer == 0 || s.holds.Has(h.Newer)) && (h.Older == 0 || s.holds.Has(h.Older)) &&
		sold == s.orders.Has(h.Order) && (sold || h.Order == 0) && s.validDeadline(h)
}

// validDeadline reports whether the hold's deadline is in the future. A hold that is sold or being cancelled may also
// have no deadline.
func (s *state) validDeadline(h *holdRecord) bool {
	return h.Deadline > s.clock ||
		h.Deadline == 0 && (h.State == holdfast.HoldSold || h.State == holdfast.HoldCancelling)
}

// New returns an empty machine, which expects the first entry of the shard's log.
func New(cfg Config) *Machine {
	limits := cmp.Or(cfg.Limits, DefaultLimits())
	m := &Machine{
		shard: cfg.Shard,
		state: state{
			limits:          limits,
			commandOutcomes: dedup.NewTable(limits.OutcomesMax),
			eventRecords:    newEventRecords(),
			endedHolds:      dedup.NewEndedHolds(),
			orderIndex:      orderindex.New(),
		},
	}
	m.unmetWishes = map[waitlistWish]bool{}
	m.listingChanges = &changelog.Log{}
	m.listingVersions = map[holdfast.EventID]listingVersion{}
	m.rebuildDerived(everything)
	return m
}
