// Package role has the sets of roles with which the tables of commands and reads say who may use each.
package role

// Set is a set of roles, with one bit for each. It covers both programs (such as frontends) and human users.
type Set uint16

// The roles of programs.
const (
	Member   Set = 1 << iota // a node
	Edge                     // a public frontend, without the payment provider's secret key
	Payment                  // a frontend that has this key, and moves money
	Operator                 // the command line and automation
	Leader                   // the shard leader proposes the command itself; no client may send it
)

// The roles of human users.
const (
	Owner Set = Leader << (iota + 1)
	BoxOffice
	CheckIn
	Viewer
	Support
	Auditor
)

// Sets that many rows share.
const (
	Frontend = Edge | Payment
	AnyUser  = Owner | BoxOffice | CheckIn | Viewer | Support | Auditor
)
