package command

import (
	"encoding/binary"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// A Hold or a Swap ends with a trailer of the fields that may differ when its request is repeated. These bits in the
// count of selections say which it has, in this order.
const (
	networkFlag     = 0x40
	specVersionFlag = 0x80 // as uint32
)

// SpecVersionOf returns the SpecVersion of an encoded command, or 0 if it has none. It is the version of the event's
// spec from which the client took the command's indexes. If the event has another version, the shard refuses the command
// with holdfast.EventChanged and does not remember that, so the client can send the same request with new indexes.
func SpecVersionOf(cmd []byte) uint32 {
	version, _ := cutSpecVersion(cmd)
	return version
}

// cutSpecVersion also returns the rest of the command, for fingerprints: a request stays the same if only the version
// or the buyer's network differs. rest need not be a valid command.
func cutSpecVersion(cmd []byte) (version uint32, rest []byte) {
	const buyerAndAllocation, hold = 16 + 1, 16 // bytes before the selections
	switch kind := KindOf(cmd); {
	case kind == KindSwap:
		return cutTrailer(cmd, bodyOffset(cmd)+buyerAndAllocation+hold)
	case kind == KindHold:
		return cutTrailer(cmd, bodyOffset(cmd)+buyerAndAllocation)
	case table[kind].isVersioned:
		if c, err := Decode(cmd); err == nil {
			version = c.(versioned).takeSpecVersion()
			return version, Encode(c)
		}
	}
	return 0, cmd
}

// versioned is a command, other than a claim, that has a SpecVersion.
type versioned interface {
	// takeSpecVersion returns it, and clears the fields that a Hold has in its trailer.
	takeSpecVersion() uint32
}

// take returns a version and sets it to 0.
func take(version *uint32) uint32 {
	taken := *version
	*version = 0
	return taken
}

// appendTrailer ends a Hold or a Swap whose count of selections is b[count].
func appendTrailer(b []byte, count int, network holdfast.Trait, version uint32) []byte {
	if !network.IsZero() {
		b[count] |= networkFlag
		b = append(b, network[:]...)
	}
	if version != 0 {
		b[count] |= specVersionFlag
		b = binary.LittleEndian.AppendUint32(b, version)
	}
	return b
}

// cutTrailer is cutSpecVersion for a Hold or a Swap whose count of selections is cmd[count].
func cutTrailer(cmd []byte, count int) (version uint32, rest []byte) {
	if end := len(cmd) - 4; count < end && cmd[count]&specVersionFlag != 0 {
		version = binary.LittleEndian.Uint32(cmd[end:])
		cmd = cmd[:end]
	}
	if end := len(cmd) - len(holdfast.Trait{}); count < end && cmd[count]&networkFlag != 0 {
		cmd = cmd[:end]
	}
	return version, cmd
}

// trailerFlags looks at the count of selections, which must come next, and leaves it unread.
func (r *reader) trailerFlags() byte {
	if len(r.b) == 0 {
		return 0
	}
	return r.b[0]
}

func (r *reader) trailer(flags byte) (network holdfast.Trait, version uint32) {
	if flags&networkFlag != 0 {
		copy(network[:], r.take(len(network)))
		if r.err == nil && network.IsZero() {
			r.fail("network", "it is flagged, but has only zeros")
		}
	}
	if flags&specVersionFlag != 0 {
		if version = r.u32(); r.err == nil && version == 0 {
			r.fail("spec_version", "it is flagged, but 0")
		}
	}
	return network, version
}
