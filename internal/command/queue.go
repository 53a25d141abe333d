package command

import (
	"encoding/binary"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// This file defines the commands of the queue (waiting room), and their binary encoding. To "call" a visitor is to give
// them their turn: a limited time in which to start a shopping session.

// OpenQueue opens the waiting room at QueueRules.OpensMs, or immediately if no time is set. Secret seeds the lottery
// that orders the visitors; its hash is published before anyone can join. Repeating the command with the same secret
// changes nothing.
type OpenQueue struct {
	Header
	Secret holdfast.QueueSecret
}

// JoinBatch adds Count visitors to the queue. To stay small, it carries only a Merkle root over the keys that identify
// the visitors (see package draw). The result has the first visitor's queue number; the others are numbered
// consecutively, in the order of the tree's leaves.
type JoinBatch struct {
	Header
	Count uint16 // number of entries, 1 to JoinBatchEntriesMax
	Root  [32]byte
	// Leaves lists the visitors individually, by the hashes of their keys (see draw.Leaf). It has at most JoinLeavesMax
	// items, and if it is set, Count and Root must be zero. The shard remembers these hashes, so a visitor who joins
	// twice keeps their first queue entry. The visitors' entries are returned in Result.Entries.
	Leaves [][32]byte
}

// JoinedEntry holds a visitor's queue number and a Merkle proof that a JoinBatch command added that visitor.
type JoinedEntry struct {
	QueueNumber holdfast.QueueNumber
	Index       uint16     // index within the batch
	Path        [][32]byte // Merkle path from the entry to the batch's root
}

// Draw runs the lottery that puts the waiting visitors in random order. Only those who joined before a cut-off time
// take part. If the event has no scheduled cut-off and needs no public random value, everyone who has joined so far
// takes part.
type Draw struct {
	Header
	Beacon holdfast.BeaconRound // public randomness that seeds the draw; zero if there is none
}

// Proof shows that a queue number belongs to the visitor with this Key. Path is the Merkle proof that links the key to
// the Root of the JoinBatch command that added the visitor.
type Proof struct {
	QueueNumber holdfast.QueueNumber
	Key         holdfast.QueueKey
	Path        [][32]byte // Merkle path of at most MerklePathMax hashes
}

// StartSession lets a visitor enter the shop when their turn in the queue has come. Repeating it while the visitor is
// still shopping returns OK.
type StartSession struct {
	Header
	Proof
}

// AdvanceQueue gives the next Count visitors in the queue their turn, or fewer if the event's rules or the free seats
// do not allow more. The other fields save the state from which the leader computes how fast to admit visitors (package
// internal/admission), so that a new leader can continue with it.
type AdvanceQueue struct {
	Header
	Count             uint32
	Target            uint32             // the controller's target number of visitors without a hold
	BusyPermille      uint16             // share of time that the leader spends on commands, in 1/1000
	ProviderPerMinute uint32             // the payment provider's capacity in payments per minute; 0 if unknown
	LimitedBy         holdfast.LimitedBy // the limit that determined Count
}

// QueueChange says what a SetQueue command changes.
type QueueChange uint8

// The changes that SetQueue can make.
const (
	QueuePause   QueueChange = 1 // stops calling visitors and starting sessions
	QueueResume  QueueChange = 2
	QueueCeiling QueueChange = 3 // limits concurrent sessions to Value; 0 restores the event's own limit
	QueueRate    QueueChange = 4 // limits visitors called per second to Value; 0 restores the event's own limit
	QueueFreeze  QueueChange = 5 // excludes later arrivals from the draw; only if QueueRules.DrawMs is not set
	QueueClose   QueueChange = 6 // ends the queue for good
	QueueMessage QueueChange = 7 // shows Message to waiting visitors
)

// MessageBytesMax is the maximum length of the message shown to waiting visitors.
const MessageBytesMax = 255

// SetQueue changes how the queue runs.
type SetQueue struct {
	Header
	Change  QueueChange
	Value   uint32 // the new limit, for QueueCeiling and QueueRate
	Message string // one line of text, for QueueMessage; empty clears the message
}

// LeaveQueue removes a visitor from the queue, and ends their shopping session if they have one.
type LeaveQueue struct {
	Header
	Proof
}

// JoinWaitlist puts a visitor on the waitlist for Count adjacent seats, optionally in a given section or tier. Only
// seats on public sale are offered. A visitor who is already on the list keeps their position, with the new request.
type JoinWaitlist struct {
	Header
	Proof
	Section holdfast.SectionIndex // the wanted section, or AnySection
	Tier    holdfast.TierIndex    // the wanted tier, or AnyTier
	Count   uint8                 // number of seats, 1 to UnitsPerHoldMax

	// WithoutEntry is set for a buyer who has not joined the queue. Such a buyer must set Offer; of the Proof, only Key
	// is used.
	WithoutEntry bool
	// If Offer is set, the buyer gets an email when seats become available. Offer is the id for the hold that will
	// reserve those seats (see holdfast.NewOfferID). Person is the buyer's encrypted email address.
	Offer  holdfast.HoldID
	Person []byte
}

// ClaimOffer transfers seats that were offered by email to someone on the waitlist. They go to the buyer who opened the
// email's link, because the same person has a different buyer id on each device. The deadline does not change.
type ClaimOffer struct {
	Header
	Hold  holdfast.HoldID
	Buyer holdfast.BuyerID
}

// LeaveWaitlist removes a buyer from the waitlist.
type LeaveWaitlist struct {
	Header
	Buyer holdfast.BuyerID
}

// Append appends the command's binary encoding to b.
func (c *OpenQueue) Append(b []byte) []byte {
	b, at := c.begin(b, KindOpenQueue)
	b = append(b, c.Secret[:]...)
	return finishCommand(b, at)
}

// Append appends the command's binary encoding to b.
func (c *JoinBatch) Append(b []byte) []byte {
	b, at := c.begin(b, KindJoinBatch)
	if len(c.Leaves) == 0 {
		return finishCommand(append(binary.LittleEndian.AppendUint16(b, c.Count), c.Root[:]...), at)
	}
	// Encode the list of visitor hashes (Leaves). The first hash takes the place of Root. A marker byte with the value
	// 1 and the remaining hashes follow.
	b = binary.LittleEndian.AppendUint16(b, uint16(len(c.Leaves)))
	b = append(append(b, c.Leaves[0][:]...), 1)
	return finishCommand(appendHashes(b, c.Leaves[1:]), at)
}

func appendHashes(b []byte, hashes [][32]byte) []byte {
	for i := range hashes {
		b = append(b, hashes[i][:]...)
	}
	return b
}

// Append appends the command's binary encoding to b. If c.Beacon is zero, only the header is encoded.
func (c *Draw) Append(b []byte) []byte {
	b, at := c.begin(b, KindDraw)
	if !c.Beacon.IsZero() {
		b = binary.LittleEndian.AppendUint64(b, c.Beacon.Round)
		b = append(b, c.Beacon.Previous[:]...)
		b = append(b, c.Beacon.Signature[:]...)
	}
	return finishCommand(b, at)
}

// Append appends the command's binary encoding to b.
func (c *StartSession) Append(b []byte) []byte {
	b, at := c.begin(b, KindStartSession)
	return finishCommand(appendProof(b, &c.Proof), at)
}

// Append appends the command's binary encoding to b.
func (c *AdvanceQueue) Append(b []byte) []byte {
	b, at := c.begin(b, KindAdvanceQueue)
	b = binary.LittleEndian.AppendUint32(b, c.Count)
	b = binary.LittleEndian.AppendUint32(b, c.Target)
	b = binary.LittleEndian.AppendUint16(b, c.BusyPermille)
	b = binary.LittleEndian.AppendUint32(b, c.ProviderPerMinute)
	b = append(b, byte(c.LimitedBy))
	return finishCommand(b, at)
}

// Append appends the command's binary encoding to b.
func (c *SetQueue) Append(b []byte) []byte {
	b, at := c.begin(b, KindSetQueue)
	b = append(b, byte(c.Change))
	b = binary.LittleEndian.AppendUint32(b, c.Value)
	if c.Change == QueueMessage {
		b = appendString(b, c.Message)
	}
	return finishCommand(b, at)
}

// Append appends the command's binary encoding to b.
func (c *LeaveQueue) Append(b []byte) []byte {
	b, at := c.begin(b, KindLeaveQueue)
	return finishCommand(appendProof(b, &c.Proof), at)
}

// Append appends the command's binary encoding to b.
func (c *JoinWaitlist) Append(b []byte) []byte {
	b, at := c.begin(b, KindJoinWaitlist)
	b = appendProof(b, &c.Proof)
	b = binary.LittleEndian.AppendUint16(b, uint16(c.Section))
	b = append(b, byte(c.Tier), c.Count)
	if c.WithoutEntry || !c.Offer.IsZero() {
		b = append(b, boolByte(c.WithoutEntry))
		b = binary.LittleEndian.AppendUint16(append(b, c.Offer[:]...), uint16(len(c.Person)))
		b = append(b, c.Person...)
	}
	return finishCommand(b, at)
}

// Append appends the command's binary encoding to b.
func (c *ClaimOffer) Append(b []byte) []byte {
	b, at := c.begin(b, KindClaimOffer)
	return finishCommand(append(append(b, c.Hold[:]...), c.Buyer[:]...), at)
}

// Append appends the command's binary encoding to b.
func (c *LeaveWaitlist) Append(b []byte) []byte {
	b, at := c.begin(b, KindLeaveWaitlist)
	b = append(b, c.Buyer[:]...)
	return finishCommand(b, at)
}

func appendProof(b []byte, p *Proof) []byte {
	b = binary.LittleEndian.AppendUint32(b, uint32(p.QueueNumber))
	b = append(b, p.Key[:]...)
	return appendHashes(append(b, byte(len(p.Path))), p.Path)
}

// queueCommands holds one reusable struct for each command in this file. A Decoder decodes into them.
type queueCommands struct {
	open          OpenQueue
	joinBatch     JoinBatch
	draw          Draw
	startSession  StartSession
	advance       AdvanceQueue
	set           SetQueue
	leave         LeaveQueue
	joinWaitlist  JoinWaitlist
	leaveWaitlist LeaveWaitlist
	claimOffer    ClaimOffer
}

// OpenQueue decodes an OpenQueue command from its binary form.
func (d *Decoder) OpenQueue(cmd []byte) (*OpenQueue, error) {
	r, c := newReader(cmd, KindOpenQueue), &d.queue.open
	c.Header = r.header()
	c.Secret = r.id32()
	if r.err == nil && c.Secret == (holdfast.QueueSecret{}) {
		r.fail("secret", "the secret has only zeros")
	}
	return c, r.done()
}

// JoinBatch decodes a JoinBatch command from its binary form.
func (d *Decoder) JoinBatch(cmd []byte) (*JoinBatch, error) {
	r, c := newReader(cmd, KindJoinBatch), &d.queue.joinBatch
	c.Header = r.header()
	c.Count = r.u16()
	c.Root, c.Leaves = r.id32(), nil
	if r.err == nil && (c.Count == 0 || c.Count > holdfast.JoinBatchEntriesMax) {
		r.fail("count", "%d entries, 1 to %d", c.Count, holdfast.JoinBatchEntriesMax)
	}
	if r.more() {
		if !r.bool() || c.Count > holdfast.JoinLeavesMax {
			r.fail("leaves", "not a list of at most %d leaves", holdfast.JoinLeavesMax)
		}
		for c.Leaves = append(c.Leaves, c.Root); r.err == nil && len(c.Leaves) < int(c.Count); {
			c.Leaves = append(c.Leaves, r.id32())
		}
		c.Count, c.Root = 0, [32]byte{}
	}
	return c, r.done()
}

// Draw decodes a Draw command from its binary form.
func (d *Decoder) Draw(cmd []byte) (*Draw, error) {
	r, c := newReader(cmd, KindDraw), &d.queue.draw
	c.Header, c.Beacon = r.header(), holdfast.BeaconRound{}
	if r.more() {
		c.Beacon.Round = r.u64()
		c.Beacon.Previous = [64]byte(r.take(64))
		c.Beacon.Signature = [64]byte(r.take(64))
		if r.err == nil && c.Beacon.Round == 0 {
			r.fail("round", "rounds count from 1")
		}
	}
	return c, r.done()
}

// StartSession decodes a StartSession command from its binary form.
func (d *Decoder) StartSession(cmd []byte) (*StartSession, error) {
	r, c := newReader(cmd, KindStartSession), &d.queue.startSession
	c.Header = r.header()
	r.proof(&c.Proof)
	return c, r.done()
}

// AdvanceQueue decodes an AdvanceQueue command from its binary form.
func (d *Decoder) AdvanceQueue(cmd []byte) (*AdvanceQueue, error) {
	r, c := newReader(cmd, KindAdvanceQueue), &d.queue.advance
	c.Header = r.header()
	c.Count, c.Target, c.BusyPermille, c.ProviderPerMinute = r.u32(), r.u32(), r.u16(), r.u32()
	c.LimitedBy = holdfast.LimitedBy(r.u8())
	if r.err == nil && c.LimitedBy >= holdfast.LimitedByCount {
		r.fail("bound", "unknown limit %d", c.LimitedBy)
	}
	return c, r.done()
}

// SetQueue decodes a SetQueue command from its binary form.
func (d *Decoder) SetQueue(cmd []byte) (*SetQueue, error) {
	r, c := newReader(cmd, KindSetQueue), &d.queue.set
	c.Header = r.header()
	c.Change, c.Value, c.Message = QueueChange(r.u8()), r.u32(), ""
	if c.Change == QueueMessage {
		c.Message = r.text("message", MessageBytesMax)
	}
	switch {
	case r.err != nil:
	case !printable(c.Message):
		r.fail("message", "it has control characters, or is not UTF-8")
	case c.Change < QueuePause || c.Change > QueueMessage:
		r.fail("change", "unknown change %d", c.Change)
	case c.Value != 0 && c.Change != QueueCeiling && c.Change != QueueRate:
		r.fail("value", "value %d, but this change has none", c.Value)
	}
	return c, r.done()
}

// LeaveQueue decodes a LeaveQueue command from its binary form.
func (d *Decoder) LeaveQueue(cmd []byte) (*LeaveQueue, error) {
	r, c := newReader(cmd, KindLeaveQueue), &d.queue.leave
	c.Header = r.header()
	r.proof(&c.Proof)
	return c, r.done()
}

// JoinWaitlist decodes a JoinWaitlist command from its binary form.
func (d *Decoder) JoinWaitlist(cmd []byte) (*JoinWaitlist, error) {
	r, c := newReader(cmd, KindJoinWaitlist), &d.queue.joinWaitlist
	c.Header = r.header()
	r.proof(&c.Proof)
	c.Section, c.Tier, c.Count = holdfast.SectionIndex(r.u16()), holdfast.TierIndex(r.u8()), r.u8()
	if r.err == nil && (c.Count == 0 || c.Count > holdfast.UnitsPerHoldMax) {
		r.fail("count", "%d units, 1 to %d", c.Count, holdfast.UnitsPerHoldMax)
	}
	c.WithoutEntry, c.Offer, c.Person = false, holdfast.HoldID{}, nil
	if r.more() {
		if c.WithoutEntry, c.Offer, c.Person = r.bool(), r.id16(), r.person(); r.err == nil && !c.Offer.IsMailedOffer() {
			r.fail("offer", "%s is not the id of an offer", c.Offer)
		}
	}
	return c, r.done()
}

// ClaimOffer decodes a ClaimOffer command from its binary form.
func (d *Decoder) ClaimOffer(cmd []byte) (*ClaimOffer, error) {
	r, c := newReader(cmd, KindClaimOffer), &d.queue.claimOffer
	c.Header, c.Hold, c.Buyer = r.header(), r.id16(), r.id16()
	return c, r.done()
}

// person reads encrypted personal data. The result shares the memory of the command.
func (r *reader) person() (blob []byte) {
	n := int(r.u16())
	if r.err == nil && (n == 0 || n > holdfast.PersonBytesMax || n > len(r.b)) {
		r.fail("blob", "%d bytes, 1 to %d", n, holdfast.PersonBytesMax)
	}
	if r.err == nil {
		blob, r.b = r.b[:n:n], r.b[n:]
	}
	return blob
}

// LeaveWaitlist decodes a LeaveWaitlist command from its binary form.
func (d *Decoder) LeaveWaitlist(cmd []byte) (*LeaveWaitlist, error) {
	r, c := newReader(cmd, KindLeaveWaitlist), &d.queue.leaveWaitlist
	c.Header = r.header()
	c.Buyer = r.id16()
	return c, r.done()
}

func (r *reader) id32() [32]byte { return [32]byte(r.take(32)) }

func (r *reader) proof(p *Proof) {
	p.QueueNumber, p.Key = holdfast.QueueNumber(r.u32()), r.id32()
	if p.Path = r.path(p.Path[:0]); p.Path == nil {
		p.Path = [][32]byte{} // never nil, so that new and reused decoders give equal results
	}
}

// path reads a Merkle path and appends it to hashes.
func (r *reader) path(hashes [][32]byte) [][32]byte {
	n := int(r.u8())
	if r.err == nil && n > holdfast.MerklePathMax {
		r.fail("path", "%d hashes, at most %d", n, holdfast.MerklePathMax)
	}
	for i := 0; i < n && r.err == nil; i++ {
		hashes = append(hashes, r.id32())
	}
	return hashes
}
