// Package query declares every read of a cluster once, for both the client and the server. The table is in reads.go;
// docs/internals/extending.md says how to add to it.
//
// A read has a request struct and an answer struct, which travel as CBOR with the names of their fields as keys. The
// shard, the event, the consistency and the log position travel beside them, in the envelope of the gRPC service Reads.
package query

import (
	"fmt"
	"reflect"
	"slices"
	"strings"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/role"
)

// Flags say what a read is about and how it is served. Without flags, a read is about one event, has one answer, and is
// answered under the shard's lock.
type Flags uint16

const (
	// OfDirectory: the read goes to shard 0 and is about no event. If users may call it, its answer function must
	// leave out what Call.MaySee denies.
	OfDirectory Flags = 1 << iota
	// OfShard: the read is about a whole shard, which has the events of many organizations. Users may not call it.
	OfShard
	// OfOrganization: the read is about the events that one organization has on a shard. For a user, its answer function
	// must take their own organization, whichever the request names.
	OfOrganization
	// FromView: the answer comes from a copy-on-write view of the shard, so it may take long.
	FromView
	// Paged: the answer is a stream of any number of pages.
	Paged
	// Paced: the pages are for a download. The server pauses between them, to leave CPU time for ticket sales, and
	// allows more time.
	Paced
	// Endless: the stream has no time limit. It ends when the client leaves or the server closes.
	Endless
	// NeverStale: only the leader answers, whatever consistency the request asks for.
	NeverStale
	// Long: the request may contain an event's description, and so exceed RequestBytesMax.
	Long
	// Short: the state machine answers at once and in a few KiB, so clients may send many such reads in one call.
	Short
)

// ShortReadsMax is the maximum number of Short reads in one call.
const ShortReadsMax = 128

// CallsPerConnMax is how many calls a member serves at a time on one connection. More wait in the client.
const CallsPerConnMax = 256

// Row is what the table says about one read.
type Row struct {
	Name  string // on the wire, and in errors, metrics and traces
	Roles role.Set
	Flags Flags

	Request, Answer reflect.Type

	complete completer // for an Answer; nil if it needs none
}

// Is reports whether the read has any of the flags.
func (r *Row) Is(flags Flags) bool { return r.Flags&flags != 0 }

// OfEvent reports whether the read is about one event.
func (r *Row) OfEvent() bool { return !r.Is(OfDirectory | OfShard | OfOrganization) }

// Read is a Row with the types of its request, Q, and of its answer or page, A.
type Read[Q, A any] struct {
	Row *Row // not embedded: its methods would be compiled again for every read
}

// None is the request of a read that has no parameters, or an answer without content.
type None struct{}

// rows has all reads by name. It does not change once the package is initialized.
var rows = map[string]*Row{}

func define[Q, A any](name string, roles role.Set, flags Flags) Read[Q, A] {
	return Read[Q, A]{addRow(name, roles, flags, (*Q)(nil), (*A)(nil))}
}

// addRow adds a read to the table. request and answer are nil pointers to its types.
func addRow(name string, roles role.Set, flags Flags, request, answer any) *Row {
	if rows[name] != nil || flags&OfShard != 0 && roles&role.AnyUser != 0 {
		panic("query: the read " + name + " is defined twice, or shows a whole shard to users")
	}
	row := &Row{Name: name, Roles: roles, Flags: flags}
	row.Request = reflect.TypeOf(request).Elem()
	row.Answer = reflect.TypeOf(answer).Elem()
	row.complete = completerOf(row.Answer)
	rows[name] = row
	return row
}

// Named returns the read with this name, or nil if there is none.
func Named(name string) *Row { return rows[name] }

// All returns all reads, sorted by name.
func All() (all []*Row) {
	for _, r := range rows {
		all = append(all, r)
	}
	slices.SortFunc(all, func(a, b *Row) int { return strings.Compare(a.Name, b.Name) })
	return all
}

// CallName returns the name of a gRPC call for metrics and traces. That is the name of its method, except that a read
// of the table replaces the part after the slash, as in /holdfast.v1.Reads/order.
func CallName(method string, request any) string {
	if envelope, ok := request.(interface{ GetRead() string }); ok && rows[envelope.GetRead()] != nil {
		return method[:strings.LastIndexByte(method, '/')+1] + envelope.GetRead()
	}
	return method
}

// NotFound returns the error for something that a read did not find.
func NotFound(noun string, id fmt.Stringer) error {
	return &holdfast.Error{Kind: holdfast.NotFound, Message: fmt.Sprintf("the %s %s does not exist", noun, id)}
}

func invalid(field, format string, args ...any) error {
	return &holdfast.Error{Kind: holdfast.Invalid, Field: field, Message: fmt.Sprintf(format, args...)}
}
