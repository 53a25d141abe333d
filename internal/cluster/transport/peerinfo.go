package transport

import (
	"encoding/binary"
	"encoding/json"
	"errors"
	"io"
	"time"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// PeerInfo describes a node's identity and status. Nodes exchange it once a second.
type PeerInfo struct {
	ID              string   `json:"id"`
	Name            string   `json:"name"`
	Cluster         string   `json:"cluster"` // empty until the node has joined a cluster
	Address         string   `json:"address"` // where other nodes connect
	ClientAddress   string   `json:"client_address"`
	BuildVersion    string   `json:"version"`
	Zone            string   `json:"zone,omitempty"`
	Shards          int      `json:"shards"`             // the cluster's initial number of shards
	BootstrapExpect int      `json:"expect"`             // number of nodes that create the cluster
	ConfiguredPeers []string `json:"peers"`              // addresses in the node's configuration
	ReachablePeers  []string `json:"members,omitempty"`  // addresses of peers that recently answered
	WallMicros      int64    `json:"wall_us"`            // the node's wall clock when it answered
	DiskLow         bool     `json:"disk_low,omitempty"` // its disk is nearly full
	Draining        bool     `json:"draining,omitempty"` // an operator keeps the node from leading
	LeftCluster     bool     `json:"left,omitempty"`     // an operator has removed the node
	// RestoreEpoch increases each time the cluster is restored or recovered; 0 means never, as far as this node knows.
	RestoreEpoch holdfast.RestoreEpoch `json:"restore_epoch,omitempty"`
	// InLeaderZone is true if the node's zone should have the leaders. Each node says so of itself, so that all agree on it.
	InLeaderZone bool `json:"in_leader_zone,omitempty"`

	Voters          []string `json:"voters,omitempty"`            // of the directory, as the node knows them; sorted ids
	KeysSyncedUnder []string `json:"keys_synced_under,omitempty"` // see personkeys.Store.SyncedUnder

	ClusterVersion    uint8 `json:"cluster_version,omitempty"`     // version in use; see package upgrade
	ClusterVersionMax uint8 `json:"cluster_version_max,omitempty"` // newest version that the node's build supports
}

// peerInfoBytesMax limits the size of an encoded PeerInfo. A list of 64 long addresses takes about half of it.
const peerInfoBytesMax = 16 << 10

// requestPeerInfo sends this node's info over an established connection, and returns the peer's info. This way the peer
// also learns of this node, even if the peer's configuration does not list it.
func requestPeerInfo(conn io.ReadWriter, own PeerInfo) (info PeerInfo, err error) {
	if err := writePeerInfo(conn, own); err != nil {
		return PeerInfo{}, err
	}
	return readPeerInfo(conn)
}

// answerPeerInfo reads a peer's info and answers with this node's.
func answerPeerInfo(conn io.ReadWriter, self func() PeerInfo) (peer PeerInfo, err error) {
	if peer, err = readPeerInfo(conn); err != nil {
		return peer, err
	}
	return peer, writePeerInfo(conn, self())
}

func readPeerInfo(r io.Reader) (info PeerInfo, err error) {
	var length [4]byte
	if _, err := io.ReadFull(r, length[:]); err != nil {
		return PeerInfo{}, err
	}
	n := binary.LittleEndian.Uint32(length[:])
	if n > peerInfoBytesMax {
		return PeerInfo{}, errors.New("the peer info is too long")
	}
	body := make([]byte, n)
	if _, err := io.ReadFull(r, body); err != nil {
		return PeerInfo{}, err
	}
	err = json.Unmarshal(body, &info)
	return info, err
}

func writePeerInfo(w io.Writer, info PeerInfo) error {
	body, err := json.Marshal(info)
	if err != nil {
		return err
	}
	_, err = w.Write(append(binary.LittleEndian.AppendUint32(nil, uint32(len(body))), body...))
	return err
}

func (info PeerInfo) wall() time.Time { return time.UnixMicro(info.WallMicros) }
