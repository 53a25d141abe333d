package server

import (
	"time"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/internal/web/overload"
)

// This file finds a visitor's priority. It follows from what the visitor proves, not from the route: anyone can ask for
// a hold.

// Proof is the class that a request's credentials give it.
type Proof struct {
	Class overload.Class
	Key   [32]byte // identifies a visitor of the class Buyer
}

const (
	// One turn or hold gives priority to this many requests, so that a script cannot lend it to a flood. The frontend
	// does not learn when a turn or a hold ends, so the burst covers a purchase, and little is added later.
	buyerRequestsPerSecond = 1
	buyerRequestsBurst     = 200

	// holderLife is enough for a checkout and the order's page.
	holderLife = 20 * time.Minute
)

// A holder is a visitor with a hold, at the routes that name its event, or at those that name none.
type holder struct {
	visitor [32]byte
	event   string // as in a path
}

// provenClass does no I/O.
func (s *Server) provenClass(r *Request) overload.Class {
	var proof Proof
	if s.cfg.QueueProof != nil {
		proof = s.cfg.QueueProof(r)
	}
	key, isKnown := r.Visitor.key()
	if isKnown && proof.Class < overload.Buyer && s.holders.Has(holder{key, r.PathValue("event")}) {
		proof = Proof{Class: overload.Buyer, Key: key}
	}
	if proof.Class < overload.Buyer {
		return proof.Class
	}
	if _, withinRate := s.buyerRequests.Take(proof.Key); !withinRate {
		return overload.Waiter
	}
	return overload.Buyer
}

// RememberHolder gives the visitor's next requests to this frontend the class Buyer, except at other events.
// Call it when the shard has confirmed that the visitor has a hold. A sale without a waiting room has no token that
// would prove it.
func (r *Request) RememberHolder() {
	key, isKnown := r.Visitor.key()
	if !isKnown {
		return
	}
	r.server.holders.Add(holder{key, ""})
	if r.Event != nil {
		r.server.holders.Add(holder{key, r.Event.Ref.Name})
		r.server.holders.Add(holder{key, r.Event.Ref.ID.String()})
	}
	r.Conn().Prove(overload.Buyer)
}

// key returns the visitor's credential, if there is one.
func (v *Visitor) key() (_ [32]byte, isKnown bool) {
	if v.HasSecret {
		return v.Secret, true
	}
	return v.Account.Hash, v.Account.Kind != eventspec.Anonymous
}
