package directory

import (
	"bufio"
	"cmp"
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"io"
	"slices"
	"strings"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/process/invariant"
	"github.com/holdfast-db/holdfast/internal/protocol/codec"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/organization"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
	"github.com/holdfast-db/holdfast/internal/state/auditlog"
	"github.com/holdfast-db/holdfast/internal/state/container"
)

// A snapshot has this layout, with little-endian integers:
//
//	"HFDR" | format uint32 | shards uint32 | index uint64 | clock µs uint64 | wall ms int64 | count uint32
//	count × (shard uint16 | migrations uint16 | state uint8 | bytes uint32 | content)
//	bytes uint32 | the struct snapshotTables, in CBOR
//	the customers that it announces: see customerTable.encoded
//	crc32c uint32, over everything before it
//
// The content of an unfinished event is its encoded first spec. That of any other is its name, its organization and its
// show, with a line feed after each of the first two.
//
// Equal states produce equal bytes. Event ids are not stored, but follow from the order of the list.
const (
	snapshotMagic  = "HFDR"
	snapshotFormat = 6

	snapshotHeaderBytes = len(snapshotMagic) + 4 + 4 + 8 + 8 + 8 + 4
)

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// StateView is the state at one log index. Any goroutine may read it while the machine continues.
type StateView struct {
	shardCount  int
	index       uint64
	clock       holdfast.Clock
	wallMs      int64
	assignments []Assignment
	keys        []holdfast.FrontendKey
	users       []organization.Member
	audit       []*query.AuditRecord
	addedShards [][]command.ShardMember

	organizations []holdfast.Organization
	ticketSalt    [32]byte
	records       []*records
	cluster       cluster
	endedSessions []organization.Session
	auditArchive  auditlog.Archive

	customers       []*customerTable
	customerUpgrade customerUpgrade
	pin             *container.Pin
}

// StateView returns the current state. It shares the machine's slices, whose elements the machine never modifies in
// place.
func (m *Machine) StateView() *StateView {
	pin := new(container.Pin)
	var customers []*customerTable
	for _, t := range m.customers {
		customers = append(customers, t.freeze(pin))
	}
	return &StateView{
		shardCount:  m.shardCount,
		index:       m.index,
		clock:       m.clock,
		wallMs:      m.wallMs,
		assignments: m.Assignments(),
		keys:        m.Keys(),
		users:       m.users,
		audit:       m.Audit(),
		addedShards: m.addedShards[:len(m.addedShards):len(m.addedShards)],

		organizations: m.organizations,
		ticketSalt:    m.ticketSalt,
		records:       slices.Clone(m.records),
		cluster:       m.cluster,
		endedSessions: m.endedSessions,
		auditArchive:  m.auditArchive.Freeze(),

		customers:       customers,
		customerUpgrade: m.customerUpgrade,
		pin:             pin,
	}
}

// Index returns the index of the last log entry that the view includes.
func (v *StateView) Index() uint64 { return v.index }

// Clock returns the hold clock at the time when the view was taken.
func (v *StateView) Clock() holdfast.Clock { return v.clock }

// Release lets the machine change its customers in place again. The view must not be used afterwards.
func (v *StateView) Release() { v.pin.Release() }

// Digest returns the SHA-256 of the snapshot.
func (v *StateView) Digest() [32]byte {
	h := sha256.New()
	_, err := v.WriteTo(h)
	invariant.Require(err == nil, "a hash refused bytes: %v", err)
	return [32]byte(h.Sum(nil))
}

// WriteTo writes a snapshot.
func (v *StateView) WriteTo(w io.Writer) (int64, error) {
	b := append([]byte(nil), snapshotMagic...)
	b = binary.LittleEndian.AppendUint32(b, snapshotFormat)
	b = binary.LittleEndian.AppendUint32(b, uint32(v.shardCount))
	b = binary.LittleEndian.AppendUint64(b, v.index)
	b = binary.LittleEndian.AppendUint64(b, uint64(v.clock))
	b = binary.LittleEndian.AppendUint64(b, uint64(v.wallMs))
	b = binary.LittleEndian.AppendUint32(b, uint32(len(v.assignments)))
	total := int64(0)
	sum := uint32(0)
	flush := func() error {
		sum = crc32.Update(sum, castagnoli, b)
		n, err := w.Write(b)
		total = total + int64(n)
		b = b[:0]
		return err
	}
	for _, a := range v.assignments {
		b = binary.LittleEndian.AppendUint16(binary.LittleEndian.AppendUint16(b, uint16(a.Shard)), a.MigrationCount)
		b = append(b, a.state())
		at := len(b)
		b = a.appendContent(append(b, 0, 0, 0, 0))
		binary.LittleEndian.PutUint32(b[at:], uint32(len(b)-at-4))
		if len(b) >= 64<<10 { // flush every 64 KiB, to keep the buffer small
			if err := flush(); err != nil {
				return total, err
			}
		}
	}
	tables := codec.Append(nil,
		&snapshotTables{Keys: v.keys, Users: v.users, Audit: v.audit, AddedShards: v.addedShards,
			Organizations: v.organizations, TicketSalt: v.ticketSalt, Records: v.records, Cluster: v.cluster,
			EndedSessions: v.endedSessions, AuditArchive: v.auditArchive.Encode(),
			Customers: v.storedCustomers(), CustomerUpgrade: v.customerUpgrade})
	b = append(binary.LittleEndian.AppendUint32(b, uint32(len(tables))), tables...)
	for _, t := range v.customers {
		for part := range t.encoded {
			if b = append(b, part...); len(b) >= 64<<10 {
				if err := flush(); err != nil {
					return total, err
				}
			}
		}
	}
	if err := flush(); err != nil {
		return total, err
	}
	n, err := w.Write(binary.LittleEndian.AppendUint32(nil, sum))
	return total + int64(n), err
}

// The states of an event in a snapshot.
const (
	stateUnfinished = iota
	stateFinished
	stateDeleted
)

func (a *Assignment) state() byte {
	switch {
	case a.Deleted:
		return stateDeleted
	case a.FirstSpec == nil:
		return stateFinished
	}
	return stateUnfinished
}

func (a *Assignment) appendContent(b []byte) []byte {
	if a.FirstSpec != nil {
		return a.FirstSpec.Append(b)
	}
	return append(b, a.Name+"\n"+a.Organization+"\n"+a.Show...)
}

// decodeAssignment returns an assignment without its id, shard and migrations.
func decodeAssignment(state byte, content []byte) (Assignment, error) {
	if state == stateUnfinished {
		var spec eventspec.Spec
		if err := codec.Decode(content, &spec); err != nil {
			return Assignment{}, damaged("its description cannot be decoded: %v", err)
		}
		return newAssignment(0, 0, &spec, len(content)), nil
	}
	names := strings.SplitN(string(content), "\n", 3)
	if state > stateDeleted || len(names) != 3 {
		return Assignment{}, damaged("state %d, %d names", state, len(names))
	}
	return Assignment{Name: names[0], Organization: names[1], Show: names[2], Deleted: state == stateDeleted}, nil
}

// Restore reads a snapshot. It returns an error if the snapshot is damaged, of another format, or from a cluster that
// was created with a different number of shards than cfg.Shards.
func Restore(cfg Config, r io.Reader) (*Machine, error) {
	m := New(cfg)
	in := &checksumReader{r: bufio.NewReaderSize(r, 64<<10)}
	b, err := in.take(snapshotHeaderBytes)
	if err != nil {
		return nil, err
	}
	if string(b[:4]) != snapshotMagic {
		return nil, damaged("it does not begin like one")
	}
	u32 := binary.LittleEndian.Uint32
	u64 := binary.LittleEndian.Uint64
	if format := u32(b[4:]); format != snapshotFormat {
		return nil, damaged("format %d, but this build reads only format %d: see docs/operating/upgrades.md",
			format, snapshotFormat)
	}
	shards := u32(b[8:])
	if int(shards) < cfg.Shards || shards > holdfast.ShardsMax {
		return nil, damaged("it is of a cluster of %d shards, and this node is told of %d", shards, cfg.Shards)
	}
	m.setShards(int(shards))
	m.index = u64(b[12:])
	m.clock = holdfast.Clock(u64(b[20:]))
	m.wallMs = int64(u64(b[28:]))
	for i := range u32(b[36:]) {
		if err := m.restoreAssignment(in); err != nil {
			return nil, fmt.Errorf("event %d: %w", i+1, err)
		}
	}
	if err := m.restoreTables(in); err != nil {
		return nil, err
	}
	if created := m.shardCount - len(m.addedShards); created != cfg.Shards {
		return nil, damaged("it is of a cluster that was created with %d shards, and this node is told of %d",
			created, cfg.Shards)
	}
	sum := in.sum
	if b, err = in.take(4); err != nil {
		return nil, err
	}
	if u32(b) != sum {
		return nil, damaged("checksum differs")
	}
	if _, err := in.r.ReadByte(); err != io.EOF {
		return nil, damaged("bytes after its end")
	}
	return m, nil
}

func (m *Machine) restoreAssignment(in *checksumReader) error {
	b, err := in.take(9)
	if err != nil {
		return err
	}
	shard := binary.LittleEndian.Uint16(b)
	migrations := binary.LittleEndian.Uint16(b[2:])
	state := b[4]
	size := binary.LittleEndian.Uint32(b[5:])
	if shard < 1 || int(shard) > m.shardCount || size > holdfast.SpecBytesMax {
		return damaged("shard %d, %d bytes", shard, size)
	}
	if b, err = in.take(int(size)); err != nil {
		return err
	}
	a, err := decodeAssignment(state, b)
	if err != nil {
		return err
	}
	if _, twice := m.byName[a.Name]; twice && !a.Deleted {
		return damaged("%q appears twice", a.Name)
	}
	a.Event = holdfast.EventID(len(m.assignments) + 1)
	a.Shard = holdfast.ShardID(shard)
	a.MigrationCount = migrations
	m.add(a)
	return nil
}

// snapshotTables is the part of a snapshot that follows the events.
type snapshotTables struct {
	Keys        []holdfast.FrontendKey  `cbor:"1,keyasint,omitempty"`
	Users       []organization.Member   `cbor:"2,keyasint,omitempty"`
	Audit       []*query.AuditRecord    `cbor:"3,keyasint,omitempty"`
	AddedShards [][]command.ShardMember `cbor:"4,keyasint,omitempty"`

	Organizations []holdfast.Organization `cbor:"20,keyasint,omitempty"`
	TicketSalt    [32]byte                `cbor:"21,keyasint,omitzero"`
	Records       []*records              `cbor:"22,keyasint,omitempty"`
	Cluster       cluster                 `cbor:"30,keyasint,omitzero"`
	EndedSessions []organization.Session  `cbor:"40,keyasint,omitempty"`
	AuditArchive  []byte                  `cbor:"41,keyasint,omitempty"`

	Customers       []storedCustomers `cbor:"45,keyasint,omitempty"`
	CustomerUpgrade customerUpgrade   `cbor:"46,keyasint,omitzero"`
}

// tablesBytesMax is more than the tables can take. A key, a user, an organization, a removal, an ended session and a
// shard's member each take less than 1 KiB.
const tablesBytesMax = auditlog.AllBytesMax + auditArchiveBytesMax + AllRecordsBytesMax + (holdfast.RemovalsMax+endedSessionsMax)<<10 +
	organization.AllRehearsalsKept*2*organization.RehearsalReportBytesMax +
	(holdfast.FrontendKeysMax+holdfast.UsersMax+holdfast.OrganizationsMax+holdfast.ShardsMax*holdfast.MembersMax)<<10

// auditArchiveBytesMax is far more than the list of the archive's files, and the few whose content waits for a quorum's disks.
const auditArchiveBytesMax = 512 << 20

func (m *Machine) restoreTables(in *checksumReader) error {
	b, err := in.take(4)
	if err != nil {
		return err
	}
	size := binary.LittleEndian.Uint32(b)
	if size > tablesBytesMax {
		return damaged("tables of %d bytes", size)
	}
	if b, err = in.take(int(size)); err != nil {
		return err
	}
	var tables snapshotTables
	// An author's name may have been cut in the middle of a character.
	if err := codec.DecodeRawText(b, &tables); err != nil || slices.Contains(tables.Audit, nil) ||
		slices.Contains(tables.Records, nil) {
		return damaged("its tables cannot be decoded: %v", err)
	}
	if m.auditArchive, err = auditlog.DecodeArchive(tables.AuditArchive); err != nil {
		return damaged("the archive of its audit log cannot be decoded: %v", err)
	}
	m.keys = tables.Keys
	m.users = tables.Users
	m.addedShards = tables.AddedShards
	m.organizations = tables.Organizations
	m.ticketSalt = tables.TicketSalt
	m.records = tables.Records
	m.cluster = tables.Cluster
	m.endedSessions = tables.EndedSessions
	m.customerUpgrade = tables.CustomerUpgrade
	for _, stored := range tables.Customers {
		if err := m.restoreCustomers(in, stored); err != nil {
			return err
		}
	}
	for _, r := range m.records {
		r.bytes = r.size()
		m.recordsBytes += r.bytes
	}
	for _, r := range tables.Audit {
		m.audit.Add(r)
	}
	broken := func(_, format string, args ...any) { err = cmp.Or(err, damaged(format, args...)) }
	m.checkKeys(broken)
	m.checkUsers(broken)
	m.checkSessions(broken)
	m.checkOrganizations(broken)
	m.checkRecords(broken)
	m.checkCustomers(broken)
	m.checkShards(broken)
	m.checkCluster(broken)
	return err
}

// checksumReader reads bytes and computes their checksum.
type checksumReader struct {
	r   *bufio.Reader
	sum uint32
	b   []byte
}

// take returns the next n bytes, valid until the next call.
func (c *checksumReader) take(n int) ([]byte, error) {
	if cap(c.b) < n {
		c.b = make([]byte, n)
	}
	b := c.b[:n]
	if _, err := io.ReadFull(c.r, b); err != nil {
		return nil, damaged("cut off: %v", err)
	}
	c.sum = crc32.Update(c.sum, castagnoli, b)
	return b, nil
}

func damaged(format string, args ...any) error {
	return &holdfast.Error{
		Kind:    holdfast.Internal,
		Op:      "restore directory snapshot",
		Message: fmt.Sprintf(format, args...),
	}
}
