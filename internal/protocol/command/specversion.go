package command

import "encoding/binary"

// In a Hold or a Swap, this bit in the count of selections says that the command ends with its SpecVersion, as uint32.
const specVersionFlag = 0x80

// SpecVersionOf returns the SpecVersion of an encoded command, or 0 if it has none. It is the version of the event's
// spec from which the client took the command's indexes. If the event has another version, the shard refuses the command
// with holdfast.EventChanged and does not remember that, so the client can send the same request with new indexes.
func SpecVersionOf(cmd []byte) uint32 {
	version, _ := cutSpecVersion(cmd)
	return version
}

// cutSpecVersion also returns the rest of the command, for fingerprints: a request stays the same if only the version
// differs. rest need not be a valid command.
func cutSpecVersion(cmd []byte) (version uint32, rest []byte) {
	count := bodyOffset(cmd) + 16 + 1 // the selections follow the buyer and the allocation
	switch KindOf(cmd) {
	case KindSwap:
		count += 16 // the hold
		fallthrough
	case KindHold:
		if end := len(cmd) - 4; count < end && cmd[count]&specVersionFlag != 0 {
			return binary.LittleEndian.Uint32(cmd[end:]), cmd[:end]
		}
	case kindSetPriceTypes:
		if decoded, err := Decode(cmd); err == nil {
			c := decoded.(*SetPriceTypes)
			version = c.SpecVersion
			c.SpecVersion = 0
			return version, Encode(c)
		}
	case kindStaffHold:
		if c, err := DecodeAs[StaffHold](new(Decoder), cmd); err == nil {
			version = c.SpecVersion
			c.SpecVersion = 0
			return version, Encode(c)
		}
	case kindHoldChange:
		if c, err := DecodeAs[HoldChange](new(Decoder), cmd); err == nil {
			version = c.SpecVersion
			c.SpecVersion = 0
			return version, Encode(c)
		}
	}
	return 0, cmd
}

var (
	kindSetPriceTypes = KindFor[SetPriceTypes]()
	kindStaffHold     = KindFor[StaffHold]()
	kindHoldChange    = KindFor[HoldChange]()
)

// appendSpecVersion ends a Hold or a Swap whose count of selections is b[count].
func appendSpecVersion(b []byte, count int, version uint32) []byte {
	if version == 0 {
		return b
	}
	b[count] |= specVersionFlag
	return binary.LittleEndian.AppendUint32(b, version)
}

// flagsSpecVersion looks at the count of selections, which must come next, and leaves it unread.
func (r *reader) flagsSpecVersion() bool { return len(r.b) > 0 && r.b[0]&specVersionFlag != 0 }

func (r *reader) specVersion(flagged bool) (version uint32) {
	if flagged {
		if version = r.u32(); r.err == nil && version == 0 {
			r.fail("spec_version", "it is flagged, but 0")
		}
	}
	return version
}
