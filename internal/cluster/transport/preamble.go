package transport

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// Every connection between nodes begins with a preamble, which the receiver answers with one byte:
//
//	magic [4] | version uint8 | purpose uint8 | shard uint32 | target length uint8 | target | source length uint8 | source
//
// target is the id of the intended node. It is needed because the Raft library identifies the other end of a connection
// only by its network address. A node that has lost its data comes back with a new id, but at the same address. If it
// did not check target, it would vote and acknowledge entries under its old id.
type preamble struct {
	purpose purpose
	shard   holdfast.ShardID
	target  string // id of the node being dialed; empty if any node may answer
	source  string // id of the dialing node
}

type purpose uint8

const (
	purposeRaft       purpose = 1
	purposePeerInfo   purpose = 2
	purposePersonKeys purpose = 3 // copying the encryption keys of buyers' personal data
	purposeColdFiles  purpose = 4 // copying the files of offloaded events
	purposeReadIndex  purpose = 5 // asking a shard's leader for its read index
	purposeTunnel     purpose = 6 // carrying the connection of a client that does not reach the node directly
)

const (
	preambleMagic   = "HFN1"
	preambleVersion = 2
)

func (p preamble) append(b []byte) []byte {
	b = append(b, preambleMagic...)
	b = append(b, preambleVersion, byte(p.purpose))
	b = binary.LittleEndian.AppendUint32(b, uint32(p.shard))
	b = append(append(b, byte(len(p.target))), p.target...)
	return append(append(b, byte(len(p.source))), p.source...)
}

// readPreamble reads the preamble without reading ahead, because the bytes that follow are for the Raft library.
func readPreamble(r io.Reader) (p preamble, err error) {
	var fixed [10]byte
	if _, err := io.ReadFull(r, fixed[:]); err != nil {
		return p, err
	}
	if string(fixed[:4]) != preambleMagic || fixed[4] != preambleVersion {
		return p, fmt.Errorf("%q does not begin a connection of this protocol version", fixed[:5])
	}
	p.purpose = purpose(fixed[5])
	p.shard = holdfast.ShardID(binary.LittleEndian.Uint32(fixed[6:]))
	for _, s := range []*string{&p.target, &p.source} {
		var length [1]byte
		if _, err := io.ReadFull(r, length[:]); err != nil {
			return p, err
		}
		text := make([]byte, length[0])
		if _, err := io.ReadFull(r, text); err != nil {
			return p, err
		}
		*s = string(text)
	}
	return p, nil
}

// handshakeReply is the byte with which a node accepts or refuses a connection, after reading its header (the
// preamble).
type handshakeReply byte

const (
	replyAccepted  handshakeReply = 1
	replyOtherNode handshakeReply = 2
	replyNoShard   handshakeReply = 3
)

var (
	// ErrOtherNode means that the node at the dialed address has a different id than expected, for example because it
	// lost its data and started afresh.
	ErrOtherNode = errors.New("another node runs at this address now")
	ErrNoShard   = errors.New("the node does not serve this shard: it is starting, or the shard has halted")
)

func (r handshakeReply) err() error {
	switch r {
	case replyAccepted:
		return nil
	case replyOtherNode:
		return ErrOtherNode
	case replyNoShard:
		return ErrNoShard
	}
	return fmt.Errorf("unknown answer %d to the preamble", r)
}
