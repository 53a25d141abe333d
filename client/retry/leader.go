package retry

// Leader is the known leader of a shard. The zero value means unknown.
type Leader struct {
	Address string // client address; empty if unknown
	Term    uint64
}

// UpdateFromHint returns l with the address from a member's redirect. Redirects carry no Raft term, so the term stays
// the same and the next leader lookup can override the address.
func (l Leader) UpdateFromHint(address string) Leader { return Leader{address, l.Term} }

// UpdateFromMember records a member's answer about the leader. The highest term wins; an empty address is ignored,
// whatever its term.
func (l Leader) UpdateFromMember(address string, term uint64) Leader {
	if address == "" || term < l.Term {
		return l
	}
	return Leader{address, term}
}
