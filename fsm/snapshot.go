package fsm

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"runtime"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/internal/dedup"
	"github.com/holdfast-db/holdfast/fsm/internal/orderindex"
	"github.com/holdfast-db/holdfast/internal/process/invariant"
	"github.com/holdfast-db/holdfast/internal/state/changelog"
	"github.com/holdfast-db/holdfast/internal/state/frame"
	"github.com/holdfast-db/holdfast/internal/state/wire"
)

// A snapshot contains the machine's state, and the state hash is the SHA-256 of a snapshot. Machines that applied the
// same entries write the same bytes, even if one was restored in between. To ensure this, a snapshot contains
// everything that influences later results, even the order in which free records are reused and the progress of
// incremental cleanups. It omits whatever can be recomputed, except for state.orderIndex, which also covers offloaded
// events.
//
// A snapshot starts with snapshotMagic and the format number. The fields of the state follow (see package wire). A build
// writes one format. It converts older ones (see snapshot_convert.go), and refuses newer ones.

const (
	snapshotMagic     = "holdfast snapshot\n"
	snapshotHeadBytes = len(snapshotMagic) + 4
	// snapshotFormat rises only if older snapshots need a conversion. A new field that may be zero needs none.
	snapshotFormat = 11
)

// WriteTo writes the snapshot and returns the number of bytes.
func (sv *StateView) WriteTo(w io.Writer) (int64, error) {
	if sv.pin.Released() {
		invariant.Fail("a released view cannot be written")
	}
	n, err := w.Write(binary.LittleEndian.AppendUint32([]byte(snapshotMagic), snapshotFormat))
	if err != nil {
		return int64(n), err
	}
	c := wire.NewWriter(w)
	sv.state.fields(c, sv.shard)
	frames, err := c.Finish()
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

// Restore creates a machine from a snapshot, which must be the whole content of r. The size of the deduplication table
// comes from the snapshot and not from cfg, because all replicas must use the same size.
//
// Restore reads the snapshots of every release. It returns an error if the snapshot is damaged, belongs to another shard,
// or is newer than this build. Memory use is bounded by the size of the input. Restore checks that all references between
// records are valid; Machine.Check verifies the rest.
func Restore(cfg Config, r io.Reader) (_ *Machine, err error) {
	defer refuseBadPosition(&err)
	format, err := readHead(r)
	if err != nil {
		return nil, err
	}
	r, err = inCurrentEncoding(format, r)
	if err != nil {
		return nil, unreadable(err)
	}
	m := New(cfg)
	c := wire.NewReader(r)
	m.state.fields(c, cfg.Shard)
	if _, err := c.Finish(); err != nil {
		return nil, unreadable(err)
	}
	m.hashSeed = m.state.restoredSeed()
	err = m.state.validate()
	if err == nil {
		err = m.convertFrom(format)
	}
	if err == nil {
		err = m.state.validatePaymentNumbers()
	}
	if err != nil {
		return nil, inconsistent(err)
	}
	m.rebuildDerived(everything)
	if m.state.reserved.show != 0 {
		m.startArrival()
	}
	return m, nil
}

func inconsistent(cause error) error {
	return &holdfast.Error{Kind: holdfast.Invalid, Op: "restore", Err: cause,
		Message: "the snapshot is inconsistent: take another one, or the snapshot of another member"}
}

// refuseBadPosition turns a runtime error into *err. Stored event descriptions are not validated again, so one that names
// a tier or a row that it lacks shows only when its seats are rebuilt.
func refuseBadPosition(err *error) {
	switch cause := recover().(type) {
	case nil:
	case runtime.Error:
		*err = inconsistent(cause)
	default:
		panic(cause)
	}
}

// unreadable explains an error from reading a snapshot.
func unreadable(err error) error {
	invalid, isInvalid := errors.AsType[*wire.Error](err)
	if !isInvalid {
		return fmt.Errorf("restore: %w", err)
	}
	return &holdfast.Error{Kind: holdfast.Invalid, Op: "restore", Field: partName(invalid.Path),
		Message: invalid.Error() + "; do not use this snapshot: take another one, or the snapshot of another member"}
}

// readHead reads the start of a snapshot, and returns its format if this build reads it.
func readHead(r io.Reader) (format uint32, err error) {
	fault := func(format string, args ...any) error {
		return &holdfast.Error{
			Kind:    holdfast.Invalid,
			Op:      "restore",
			Field:   "format",
			Message: fmt.Sprintf(format, args...),
		}
	}
	head := make([]byte, snapshotHeadBytes)
	if _, err := io.ReadFull(r, head); err == io.EOF || err == io.ErrUnexpectedEOF {
		return 0, fault("not a snapshot: the file is too short")
	} else if err != nil {
		return 0, fmt.Errorf("restore: %w", err)
	}
	number, ok := bytes.CutPrefix(head, []byte(snapshotMagic))
	if !ok {
		return 0, fault("not a snapshot of a shard: it begins with %q", head)
	}
	format = binary.LittleEndian.Uint32(number)
	if format < oldestFormat || format > snapshotFormat {
		return 0, fault("the snapshot has format %d, but this build reads formats %d to %d: see docs/operating/upgrades.md",
			format, oldestFormat, snapshotFormat)
	}
	return format, nil
}

// isWholeSnapshot reports whether data goes on to the end of a snapshot. It does not check the content.
func isWholeSnapshot(data []byte) bool {
	return len(data) > snapshotHeadBytes && frame.IsComplete(data[snapshotHeadBytes:])
}

// validate checks that all references between records are valid.
func (s *state) validate() error {
	if s.buyerSweepCursor > s.buyers.Last() {
		return fmt.Errorf("the sweep is at buyer %d of %d", s.buyerSweepCursor, s.buyers.Last())
	}
	seen := map[holdfast.EventID]bool{}
	for e := range s.eachEvent {
		if seen[e.id] || s.coldDates.of(e.id) != nil {
			return fmt.Errorf("%s exists twice", e.id)
		}
		seen[e.id] = true
		for u := range holdfast.SeatIndex(e.units.Len()) {
			is := e.units.State(u)
			owner := e.units.Owner(u)
			next := e.units.Next(u)
			needsOwner := belongsToHold(is) && !e.units.IsMarked(u)
			if is >= holdfast.SeatStateCount || needsOwner != s.holds.Has(owner) ||
				owner != 0 && !needsOwner || is == holdfast.Available && e.units.IsMarked(u) ||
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
		if !s.hasEvent(b.Event) || b.NewestHold != 0 && !s.holds.Has(b.NewestHold) {
			return fmt.Errorf("the buyer in slot %d has an invalid event (%d) or hold (slot %d)",
				slot, b.Event, b.NewestHold)
		}
	}
	if err := cmp.Or(s.validateQueues(), s.validateBallots(), s.validateCold(), s.validateSeasons(), s.validateExternal(),
		s.validateReserved()); err != nil {
		return err
	}
	units := func(event eventIndex) int {
		if !s.hasEvent(event) {
			return 0
		}
		return s.events[event].units.Len()
	}
	if err := s.accessCodes.Validate(units); err != nil {
		return err
	}
	if err := s.validateBaskets(); err != nil {
		return err
	}
	if err := s.validatePayments(); err != nil {
		return err
	}
	return s.validatePurchases()
}

func (s *state) validHold(slot holdSlot, h *holdRecord) bool {
	if _, known := unitStateFor(h.State); !known || !s.hasEvent(h.Event) || !s.buyers.Has(h.Buyer) {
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
	return (h.UnitCount > 0 || sold || s.isChangeInPlace(slot)) && h.UnitCount <= holdfast.UnitsPerOrderMax && unit == NoSeat &&
		(h.Newer == 0 || s.holds.Has(h.Newer)) && (h.Older == 0 || s.holds.Has(h.Older)) &&
		sold == s.orders.Has(h.Order) && (sold || h.Order == 0) && s.validDeadline(h)
}

// validDeadline reports whether the hold's deadline is in the future. A reservation, and a hold that is sold or being
// cancelled, may also have no deadline.
func (s *state) validDeadline(h *holdRecord) bool {
	return h.Deadline > s.clock ||
		h.Deadline == 0 && (h.State == holdfast.HoldSold || h.State == holdfast.HoldCancelling || h.ID.IsReservation())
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
	m.unmetWishes = wishSet{}
	m.listingChanges = &changelog.Log{}
	m.listingVersions = map[holdfast.EventID]listingVersion{}
	m.rebuildDerived(everything)
	return m
}
