package retry

// Leader is the known leader of a shard. The zero value means unknown.
type Leader struct {
	Address string // client address; empty if unknown
	Term    uint64
}

// UpdateFromHint returns a copy of l with the leader's address that a node sent in a redirect. Redirects carry no
// Raft term, so l's term is kept. This allows the next leader lookup to override the address.
func (l Leader) UpdateFromHint(address string) Leader { return Leader{address, l.Term} }

// UpdateFromMember returns the leader to use after a node has reported this address and Raft term. It ignores the
// report if the address is empty or the term is older than l.Term.
func (l Leader) UpdateFromMember(address string, term uint64) Leader {
	if address == "" || term < l.Term {
		return l
	}
	return Leader{address, term}
}
