package command

import (
	"encoding/binary"
	"strings"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// This file defines the cluster-level commands. They manage frontends' keys, the users of organizations, and the set of
// shards. They also move events between shards.

// PutKey publishes a frontend's public key, or changes the validity period of a published key. Setting NotAfterMs to a
// past time revokes the key. Publishing the same key again changes nothing.
type PutKey struct {
	Header
	Key holdfast.FrontendKey
}

// Append appends the command's binary encoding to b.
func (c *PutKey) Append(b []byte) []byte {
	b, at := c.begin(b, KindPutKey)
	return finishCommand(AppendKey(b, &c.Key), at)
}

// AppendKey appends the binary encoding of a frontend's key to b.
func AppendKey(b []byte, k *holdfast.FrontendKey) []byte {
	b = append(b, k.Public[:]...)
	b = binary.LittleEndian.AppendUint64(b, uint64(k.NotBeforeMs))
	b = binary.LittleEndian.AppendUint64(b, uint64(k.NotAfterMs))
	return appendString(b, k.Frontend)
}

// PutKey decodes a PutKey command from its binary form. The Key field stays valid after later calls.
func (d *Decoder) PutKey(cmd []byte) (*PutKey, error) {
	r, c := newReader(cmd, KindPutKey), &d.putKey
	c.Header = r.header()
	c.Key = r.key()
	return c, r.done()
}

// DecodeKey decodes a frontend's public key from its binary form. Trailing bytes in b are an error.
func DecodeKey(b []byte) (holdfast.FrontendKey, error) {
	r := reader{b: b}
	k := r.key()
	return k, r.done()
}

func (r *reader) key() (k holdfast.FrontendKey) {
	k.Public = [32]byte(r.take(32))
	k.NotBeforeMs, k.NotAfterMs = int64(r.u64()), int64(r.u64())
	k.Frontend = r.text("frontend", holdfast.NameBytesMax)
	switch {
	case r.err != nil:
	case k.Frontend == "":
		r.fail("frontend", "a key needs the name of its frontend")
	case k.Public == [32]byte{}:
		r.fail("public", "the key has only zeros")
	case k.NotBeforeMs < 0 || k.NotAfterMs <= k.NotBeforeMs:
		r.fail("not_after", "the key's validity from %d to %d is empty", k.NotBeforeMs, k.NotAfterMs)
	case k.NotAfterMs-k.NotBeforeMs > holdfast.FrontendKeyLifeMax.Milliseconds():
		r.fail("not_after", "a key is valid for at most %v", holdfast.FrontendKeyLifeMax)
	}
	return k
}

// PutUser adds a user to an organization, or changes the user's role. The role NoRole removes the user.
type PutUser struct {
	Header
	User holdfast.User
}

// Append appends the command's binary encoding to b.
func (c *PutUser) Append(b []byte) []byte {
	b, at := c.begin(b, KindPutUser)
	return finishCommand(AppendUser(b, c.User), at)
}

// AppendUser appends the binary encoding of u to b.
func AppendUser(b []byte, u holdfast.User) []byte {
	return append(appendString(appendString(b, u.Organization), u.Mail), byte(u.Role))
}

// PutUser decodes a PutUser command from its binary form.
func (d *Decoder) PutUser(cmd []byte) (*PutUser, error) {
	r, c := newReader(cmd, KindPutUser), &d.putUser
	c.Header = r.header()
	c.User = r.user()
	return c, r.done()
}

// DecodeUser decodes an encoded user. Trailing bytes in b are an error.
func DecodeUser(b []byte) (holdfast.User, error) {
	r := reader{b: b}
	u := r.user()
	return u, r.done()
}

func (r *reader) user() (u holdfast.User) {
	u.Organization = r.text("organization", holdfast.NameBytesMax)
	u.Mail = r.text("mail", holdfast.MailBytesMax)
	u.Role = holdfast.UserRole(r.u8())
	if r.err != nil {
		return u
	}
	if r.err = validName("organization", u.Organization, true); r.err != nil {
		return u
	}
	local, domain, ok := strings.Cut(u.Mail, "@")
	switch {
	case !ok || local == "" || domain == "" || strings.ContainsAny(u.Mail, " <>\"") || !printable(u.Mail):
		r.fail("mail", "%q is not a mail address", u.Mail)
	case u.Mail != strings.ToLower(u.Mail):
		r.fail("mail", "%q has capital letters", u.Mail)
	case u.Role > holdfast.RoleAuditor:
		r.fail("role", "unknown role %d", u.Role)
	}
	return u
}

// AddShard adds a shard to the cluster. Result.Shard is then the new number of shards.
type AddShard struct {
	Header
	Shard   holdfast.ShardID // must be the current shard count plus 1, or the command does nothing
	Members []ShardMember    // the shard's initial Raft voters, at most holdfast.MembersMax
}

// ShardMember is a node in the initial Raft configuration of a shard.
type ShardMember struct{ ID, Address string }

const addressBytesMax = 255

// Append appends the command's binary encoding to b.
func (c *AddShard) Append(b []byte) []byte {
	b, at := c.begin(b, KindAddShard)
	return finishCommand(AppendShardMembers(append(b, byte(c.Shard)), c.Members), at)
}

// AppendShardMembers appends the binary encoding of members to b.
func AppendShardMembers(b []byte, members []ShardMember) []byte {
	b = append(b, byte(len(members)))
	for _, m := range members {
		b = appendString(appendString(b, m.ID), m.Address)
	}
	return b
}

// AddShard decodes an AddShard command from its binary form. The Members field stays valid after later calls.
func (d *Decoder) AddShard(cmd []byte) (*AddShard, error) {
	r, c := newReader(cmd, KindAddShard), &d.addShard
	c.Header = r.header()
	if c.Shard = holdfast.ShardID(r.u8()); r.err == nil && (c.Shard < 2 || c.Shard > holdfast.ShardsMax) {
		r.fail("shard", "%d is not between 2 and %d", c.Shard, holdfast.ShardsMax)
	}
	c.Members = r.shardMembers()
	return c, r.done()
}

// DecodeShardMembers decodes encoded members. Trailing bytes in b are an error.
func DecodeShardMembers(b []byte) ([]ShardMember, error) {
	r := reader{b: b}
	members := r.shardMembers()
	return members, r.done()
}

func (r *reader) shardMembers() (members []ShardMember) {
	n := int(r.u8())
	if r.err == nil && (n == 0 || n > holdfast.MembersMax) {
		r.fail("members", "%d, 1 to %d", n, holdfast.MembersMax)
	}
	for range n {
		m := ShardMember{ID: r.text("member", addressBytesMax), Address: r.text("address", addressBytesMax)}
		if r.err == nil && (m.ID == "" || m.Address == "") {
			r.fail("members", "a member has no id or no address")
		}
		if r.err != nil {
			return nil
		}
		members = append(members, m)
	}
	return members
}

// MoveEvent performs one step of moving an event to another shard. After the last step, a ReassignEvent command records
// the new shard in the cluster's list of events.
type MoveEvent struct {
	Header
	Step       MoveStep
	MoveNumber uint16           // 1 for the event's first move to another shard, 2 for its second, and so on
	To         holdfast.ShardID // the destination shard
	Offset     uint32           // for MoveReceive: position of Data in the exported event
	Data       []byte           // for MoveReceive: 1 to MovePartBytesMax bytes
}

// MoveStep is a step in moving an event to another shard. The values are stored in logs and must not change.
type MoveStep uint8

// The steps of moving an event, in the order in which they run.
const (
	MoveExport  MoveStep = 1 // the source shard serializes the event and stops serving it
	MoveReceive MoveStep = 2 // the target shard stores one chunk of the serialized event
	MoveImport  MoveStep = 3 // the target shard loads the event from the chunks
	MoveFinish  MoveStep = 4 // the source shard deletes its copy and redirects clients to the target
)

// MovePartBytesMax is the largest chunk of an event's data that one MoveEvent command can carry to another shard.
const MovePartBytesMax = 256 << 10

// Append appends the command's binary encoding to b.
func (c *MoveEvent) Append(b []byte) []byte {
	b, at := c.begin(b, KindMoveEvent)
	b = binary.LittleEndian.AppendUint32(appendMove(append(b, byte(c.Step)), c.MoveNumber, c.To), c.Offset)
	return finishCommand(append(b, c.Data...), at)
}

// MoveEvent decodes a MoveEvent command from its binary form. The result's Data field shares memory with cmd.
func (d *Decoder) MoveEvent(cmd []byte) (*MoveEvent, error) {
	r := newReader(cmd, KindMoveEvent)
	c := &MoveEvent{Header: r.header(), Step: MoveStep(r.u8())}
	c.MoveNumber, c.To = r.move()
	c.Offset = r.u32()
	switch {
	case r.err != nil:
	case c.Step < MoveExport || c.Step > MoveFinish:
		r.fail("step", "unknown step %d", c.Step)
	case c.Step != MoveReceive:
	case len(r.b) == 0 || len(r.b) > MovePartBytesMax:
		r.fail("data", "%d bytes, 1 to %d", len(r.b), MovePartBytesMax)
	default:
		c.Data, r.b = r.b, nil
	}
	return c, r.done()
}

// ReassignEvent records in the cluster's directory of events that an event has moved to another shard. It does nothing
// if this move or a later one is already recorded.
type ReassignEvent struct {
	Header
	MoveNumber uint16 // sequence number of the move; see MoveEvent.MoveNumber
	To         holdfast.ShardID
}

// Append appends the command's binary encoding to b.
func (c *ReassignEvent) Append(b []byte) []byte {
	b, at := c.begin(b, KindReassignEvent)
	return finishCommand(appendMove(b, c.MoveNumber, c.To), at)
}

// ReassignEvent decodes a ReassignEvent command from its binary form.
func (d *Decoder) ReassignEvent(cmd []byte) (*ReassignEvent, error) {
	r := newReader(cmd, KindReassignEvent)
	c := &ReassignEvent{Header: r.header()}
	c.MoveNumber, c.To = r.move()
	return c, r.done()
}

func appendMove(b []byte, number uint16, to holdfast.ShardID) []byte {
	return binary.LittleEndian.AppendUint32(binary.LittleEndian.AppendUint16(b, number), uint32(to))
}

func (r *reader) move() (number uint16, to holdfast.ShardID) {
	switch number, to = r.u16(), holdfast.ShardID(r.u32()); {
	case r.err != nil:
	case number == 0:
		r.fail("number", "moves are numbered from 1")
	case to < 1 || to > holdfast.ShardsMax:
		r.fail("to", "shard %d is not between 1 and %d", to, holdfast.ShardsMax)
	}
	return number, to
}

func validName(field, name string, slug bool) error {
	if name == "" || len(name) > holdfast.NameBytesMax {
		return malformed(field, "%d bytes, 1 to %d", len(name), holdfast.NameBytesMax)
	}
	for _, c := range []byte(name) {
		if slug && !(c >= 'a' && c <= 'z' || c >= '0' && c <= '9' || c == '-') {
			return malformed(field, "%q: lower-case letters, digits and dashes only", name)
		}
	}
	if !printable(name) {
		return malformed(field, "%q is not UTF-8 without control characters", name)
	}
	return nil
}
