// Package queue implements the frontend's side of an event's waiting room, except for the HTTP handlers:
//
//	joins.go        combines visitors who join together into one command, and numbers them by arrival
//	token.go        the signed token with which a visitor proves their place in the queue
//	signingkeys.go  the keys that sign tokens, shared through the cluster's directory (shard 0)
//	position.go     a visitor's position, computed from the token and the queue's current state
//	document.go     the public state of the queue, from which browsers compute their position and next poll
//	wait.go         the expected wait, measured from how fast visitors are admitted
//	challenge.go    proofs of work, delays and captchas before joining
//	beacon.go       fetches a public random value from drand for the draw, the lottery that orders early visitors
//
// Each visitor has a queue key (holdfast.QueueKey): the hash of a secret in the browser or, if the event requires
// signing in, of the visitor's identity. It also identifies the visitor as a buyer. Joining again at another frontend
// can add a second queue entry for a key. This gives no advantage: all entries of a key get the same position in the
// draw, and an entry after the draw goes to the back. An entry's number is its order of arrival; its position is its
// order of admission.
//
// The shard does not store the keys of waiting visitors. For each batch of joins, it stores only the root of a Merkle
// tree of their keys. Each visitor keeps the path from their key to that root, the proof, and later shows with it that
// the entry is theirs. Joins with an idempotency key are the exception: the shard stores a hash of each, so that a
// repetition at another frontend gets the same entry.
//
// Nothing here is kept when a frontend stops. Any other frontend can take over.
package queue
