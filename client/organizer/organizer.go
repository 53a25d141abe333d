package organizer

import (
	"context"
	"io"
	"reflect"
	"slices"
	"strings"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// Path is the prefix of the URL paths of all operations.
const Path = "/api/v1/organizer"

// OrganizationHeader names the organization that a call is for. Only a person who works for several needs it, and only
// for operations without an event.
const OrganizationHeader = "Holdfast-Organization"

// Row describes an operation.
type Row struct {
	Name    string // in lower camel case; the operationId of the OpenAPI document
	Route   string // the method, and the path below Path; the wildcard {event} names the event
	Roles   Roles  // who may call it; the cluster checks each command again
	Command string // the command line's way to do the same, such as "order show"
	Summary string // one line, without a full stop

	BodyBytesMax int64 // 0 means 64 KiB
	Unlimited    bool  // exempt from the caller's rate limit, but not from that of the address
	TakesShow    bool  // {event} may also be the name of a show, which stands for one of its dates

	// The rest says how the command line shows the operation. All of it is optional: see commandline.go.
	Args    string  // such as "ORGANIZATION EMAIL [ROLE]" or "EVENT SEAT..."; by default the wildcards of the route
	Help    string  // what "holdfast … --help" says after the summary
	Example string  // command lines, one on each line
	Columns string  // such as "id:webhook url total.unsold": JSON names of the response or its items, and other headings
	Then    *Row    // a list that is printed in place of the response
	OnePage bool    // the command takes --cursor and --limit; otherwise it reads all pages
	Needs   Secrets // what an operator must give the command; after "holdfast login" the site has it

	Request, Response reflect.Type
}

// Pattern returns the operation's method and whole path, in the form of http.ServeMux.
func (r *Row) Pattern() string { return strings.Replace(r.Route, " ", " "+Path, 1) }

// Roles is a set of staff roles.
type Roles []holdfast.UserRole

// And returns a new set with more roles.
func (r Roles) And(more ...holdfast.UserRole) Roles { return slices.Concat(r, more) }

// The sets of roles that several operations share. Do not modify them.
var (
	Owners         = Roles{holdfast.RoleOwner}
	SeatManagers   = Owners.And(holdfast.RoleBoxOffice)
	RefundManagers = Owners.And(holdfast.RoleSupport)
	Auditors       = Owners.And(holdfast.RoleAuditor)
	OrderEditors   = SeatManagers.And(holdfast.RoleSupport)
	OrderReaders   = OrderEditors.And(holdfast.RoleAuditor) // these roles see buyers' names and addresses
	GuestReaders   = OrderReaders.And(holdfast.RoleCheckIn)
	FigureReaders  = OrderReaders.And(holdfast.RoleViewer)
	AllStaff       = FigureReaders.And(holdfast.RoleCheckIn)
)

// Operation is a Row with the types of its request and its response.
type Operation[In, Out any] struct {
	Row *Row // not embedded: its methods would be compiled again for every operation
}

var table []*Row

func define[In, Out any](row Row) Operation[In, Out] {
	return Operation[In, Out]{addRow(row, (*In)(nil), (*Out)(nil))}
}

// addRow adds an operation to the table. request and response are nil pointers to its types.
func addRow(row Row, request, response any) *Row {
	row.Request = reflect.TypeOf(request).Elem()
	row.Response = reflect.TypeOf(response).Elem()
	table = append(table, &row)
	return &row
}

// All returns the rows of all operations, ordered by path. The caller must not modify them.
func All() []*Row {
	path := func(r *Row) string { return r.Route[strings.IndexByte(r.Route, ' '):] + " " + r.Route }
	return slices.SortedFunc(slices.Values(table), func(a, b *Row) int { return strings.Compare(path(a), path(b)) })
}

// A Caller executes operations: a Client over HTTP, or holdfast's own programs in their process.
type Caller interface {
	// Do executes one operation. in and out point to values of row.Request and row.Response.
	Do(ctx context.Context, row *Row, in, out any) error
}

// Call executes the operation.
func (o Operation[In, Out]) Call(ctx context.Context, c Caller, in In) (out Out, err error) {
	err = c.Do(ctx, o.Row, &in, &out)
	return out, err
}

// None is the request or the response of an operation that has none.
type None struct{}

// Paging says how a list goes on. Its request has a Cursor, and a Limit of 1 to 200 items with the default 50.
type Paging struct {
	HasMore    bool   `json:"has_more"`
	NextCursor string `json:"next_cursor,omitempty"` // the cursor of the next request
}

// Page returns the paging of a response that embeds it.
func (p *Paging) Page() *Paging { return p }

// File is a response that is not JSON, such as a spreadsheet.
type File struct {
	Name, ContentType string
	// Write writes the content as it arrives. Call it once, before the context of the call ends. After an error the
	// content is incomplete.
	Write func(io.Writer) error
}

// Parameter is a field of a request whose tag puts it into the path, the query or a header instead of the JSON body. It
// is a string, a bool or an integer. One in the query is optional, unless it has the tag required.
type Parameter struct {
	In    string // path, query or header
	Name  string
	Field reflect.StructField
}

// Parameters returns the fields of the request that are not in the body.
func (r *Row) Parameters() (all []Parameter) {
	for _, field := range reflect.VisibleFields(r.Request) {
		for _, in := range []string{"path", "query", "header"} {
			if name := field.Tag.Get(in); name != "" {
				all = append(all, Parameter{in, name, field})
			}
		}
	}
	return all
}

// HasBody reports whether the request has fields in its JSON body.
func (r *Row) HasBody() bool {
	return slices.ContainsFunc(reflect.VisibleFields(r.Request),
		func(f reflect.StructField) bool { return !f.Anonymous && f.Tag.Get("json") != "-" })
}
