// Package queue implements the frontend's side of an event's waiting room, except for the HTTP handlers.
//
// A visitor goes through these steps:
//
//  1. They join, perhaps after a challenge such as a captcha, and get a queue entry. The entry's number is its order of
//     arrival. The visitor keeps the entry in a signed token, and sends the token with later requests.
//  2. At a fixed time a lottery, the draw, puts all entries in random order. An entry's rank in this order is its
//     position. Visitors who join after the draw go to the back.
//  3. They poll until their turn comes: a limited time in which they may enter the shop. The cluster gives out turns
//     ("calls" visitors) in the order of positions.
//  4. They enter the shop, which starts a session: a limited time to choose seats.
//
// A visitor is identified by a queue key (holdfast.QueueKey). It is the hash of a secret in their browser or, if the
// event requires signing in, of their account. A visitor who joins twice can get two entries, but gains nothing,
// because the draw gives the same position to all entries with the same key.
//
// Waiting visitors cost the event's shard almost no memory. A frontend collects joins into a batch, builds a Merkle
// tree of their keys, and sends only the root of the tree to the shard. Each token contains a Merkle proof, with which
// the shard can later check that the visitor's key was in the batch. (JoinBatcher.Join describes one exception.)
//
// A frontend stores nothing durably, so a visitor can continue at any other frontend. The files, in reading order:
//
//	token.go        the signed token that contains a queue entry
//	joins.go        collects joins into batches, and sends them to the shard
//	position.go     computes a visitor's position from their token
//	document.go     the public JSON document that waiting browsers poll, and how often they poll it
//	wait.go         estimates a visitor's wait, and their chance of getting seats
//	challenge.go    proofs of work and captchas, which make it expensive to join many times
//	signingkeys.go  creates, publishes and rotates the keys that sign tokens
//	beacon.go       fetches a public random value for the draw
package queue
