// Package access holds the permission table, which says which roles may call each RPC and send each kind of command.
// Nodes enforce it on every TLS connection. A node without TLS accepts only local connections, and does not check
// permissions.
package access

import (
	"fmt"
	"maps"
	"slices"

	"github.com/holdfast-db/holdfast"
	"github.com/holdfast-db/holdfast/fsm/command"
	"github.com/holdfast-db/holdfast/identity"
)

// roles is a set of roles, with one bit for each. It covers both programs (such as frontends) and human users.
type roles uint16

const (
	member roles = 1 << iota
	edge
	settlement
	operator
	leader // the shard leader proposes the command itself; no client may send it

	owner
	boxOffice
	checkIn
	viewer
	support
	auditor

	settlements = settlement | operator
	frontends   = edge | settlements
	users       = owner | boxOffice | checkIn | viewer | support | auditor
)

// programs and people give the name of each role, in the order in which docs/security.md lists them.
var (
	programs = []namedRole{{edge, "edge"}, {settlement, "settlement"}, {operator, "operator"}, {member, "member"}}
	people   = []namedRole{{owner, "owner"}, {boxOffice, "box-office"}, {checkIn, "check-in"}, {viewer, "viewer"}, {support, "support"}, {auditor, "auditor"}}
)

type namedRole struct {
	role roles
	name string
}

// Caller is the sender of an RPC or command: a program, possibly acting on behalf of a user.
type Caller struct {
	Program identity.Name
	User    holdfast.User // User.Role is NoRole if the program is not acting on behalf of a user
}

// roleName returns the name of the user's role or, if the program acts for itself, of the program's role.
func (c Caller) roleName() string {
	if c.User.Role != holdfast.NoRole {
		return c.User.Role.String()
	}
	return string(c.Program.Role)
}

func (c Caller) role() roles {
	name, all := c.roleName(), programs
	if c.User.Role != holdfast.NoRole {
		all = people
	}
	for _, r := range all {
		if r.name == name {
			return r.role
		}
	}
	return 0
}

// String returns the caller's name for logs, such as operator/anna or acme/anna@example.org.
func (c Caller) String() string {
	if c.User.Role != holdfast.NoRole {
		return c.User.Organization + "/" + c.User.Mail
	}
	return string(c.Program.Role) + "/" + c.Program.Instance
}

// methods maps each RPC to the roles that may call it.
var methods = map[string]roles{
	"/holdfast.v1.Claims/Submit":   frontends | users, // CheckBatch also checks each command in the batch
	"/holdfast.v1.Claims/Stream":   frontends | users,
	"/holdfast.v1.Events/List":     frontends | users,
	"/holdfast.v1.Events/Get":      frontends | users,
	"/holdfast.v1.Events/Picture":  frontends | users,
	"/holdfast.v1.Events/Seats":    frontends | users,
	"/holdfast.v1.Events/GetHold":  frontends | users,
	"/holdfast.v1.Events/GetOrder": frontends | users,
	// Edge frontends may list only one buyer's orders, not everyone's: see CheckAllOrders.
	"/holdfast.v1.Events/Orders": frontends | users&^checkIn,
	// Edge frontends may look up a single access code, but not list them all: see CheckAllCodes.
	"/holdfast.v1.Events/Codes":            frontends | owner | auditor,
	"/holdfast.v1.Events/Watch":            frontends | users,
	"/holdfast.v1.Events/Audit":            operator | owner | auditor,
	"/holdfast.v1.Queue/Get":               frontends | users,
	"/holdfast.v1.Queue/Entry":             frontends,
	"/holdfast.v1.Queue/Visitor":           frontends,
	"/holdfast.v1.Queue/DrawRecord":        frontends | users,
	"/holdfast.v1.Queue/ReportLatency":     frontends,
	"/holdfast.v1.Queue/Keys":              frontends | users,
	"/holdfast.v1.Cluster/Routes":          frontends | users,
	"/holdfast.v1.Cluster/Status":          settlements,
	"/holdfast.v1.Cluster/Backup":          operator,
	"/holdfast.v1.Cluster/Digest":          operator,
	"/holdfast.v1.Cluster/Users":           settlements | owner,
	"/holdfast.v1.Cluster/ChangeMember":    operator,
	"/holdfast.v1.Cluster/FinalizeUpgrade": operator,
	"/holdfast.v1.Cluster/Drain":           operator,
	"/holdfast.v1.Cluster/Leave":           operator,
	"/holdfast.v1.Cluster/Transfer":        operator,
	"/holdfast.v1.Moves/Get":               operator,
	"/holdfast.v1.Persons/Put":             frontends,
	"/holdfast.v1.Persons/Get":             settlements,
	"/holdfast.v1.Persons/Erase":           settlements,
	"/holdfast.v1.Persons/Export":          operator,
	"/holdfast.v1.Persons/Holds":           settlements,
	"/holdfast.v1.Persons/Find":            settlements,
	"/holdfast.v1.Persons/Summary":         settlements,
	"/holdfast.v1.Reports/Sales":           settlements | users&^checkIn,
	// To see the buyers' personal data in this report, the caller also needs access to Persons/Find.
	"/holdfast.v1.Reports/Orders":      settlements | users&^checkIn,
	"/holdfast.v1.Reports/Keys":        settlements,
	"/holdfast.v1.Settlement/Lease":    settlements,
	"/holdfast.v1.Settlement/Grant":    settlements,
	"/holdfast.v1.Settlement/Effects":  settlements,
	"/holdfast.v1.Settlement/Payments": settlements | owner | support | auditor,
	"/holdfast.v1.Settlement/Progress": settlements | users&^checkIn,
	"/holdfast.v1.Settlement/Quote":    frontends | boxOffice | owner,
	"/grpc.health.v1.Health/Check":     member | frontends,
	"/grpc.health.v1.Health/List":      member | frontends,
	"/grpc.health.v1.Health/Watch":     member | frontends,
}

// commands lists the roles that may send each kind of command. checkSale restricts Sell commands further.
var commands = [256]roles{
	command.KindHold:                   frontends | owner | boxOffice,
	command.KindSwap:                   frontends | owner | boxOffice,
	command.KindExtend:                 frontends | owner | boxOffice,
	command.KindRelease:                frontends | owner | boxOffice,
	command.KindBeginPayment:           frontends,
	command.KindCancelPayment:          frontends | owner | boxOffice,
	command.KindSetPriceTypes:          frontends | owner | boxOffice,
	command.KindSell:                   frontends | owner | boxOffice,
	command.KindJoinBatch:              frontends,
	command.KindDraw:                   frontends,
	command.KindStartSession:           frontends,
	command.KindLeaveQueue:             frontends,
	command.KindJoinWaitlist:           frontends,
	command.KindLeaveWaitlist:          frontends,
	command.KindPutKey:                 frontends,
	command.KindPutUser:                operator | owner,
	command.KindPutPerson:              frontends,
	command.KindMailOrder:              frontends | owner | boxOffice | support,
	command.KindReseatOrder:            operator | owner | boxOffice | support,
	command.KindReturnOrder:            frontends,
	command.KindClaimOffer:             frontends,
	command.KindAttachPayment:          settlements,
	command.KindFailPayment:            settlements,
	command.KindAckEffect:              settlements,
	command.KindReportUnmatchedPayment: settlements,
	command.KindDispute:                settlements,
	command.KindReportRefunds:          settlements,
	command.KindErasePerson:            settlements,
	command.KindPutEvent:               operator | owner,
	command.KindCorrectEvent:           operator | owner,
	command.KindPutPicture:             operator | owner,
	command.KindSetSale:                operator | owner,
	command.KindBlock:                  operator | owner | boxOffice,
	command.KindPutCodes:               operator | owner,
	command.KindOpenQueue:              operator | owner,
	command.KindSetQueue:               operator | owner,
	command.KindAssignEvent:            operator | owner,
	command.KindRefund:                 operator | owner | boxOffice | support,
	command.KindRetryEffect:            operator | owner | support,
	command.KindMarkRefunded:           operator | owner | support,
	command.KindSetRestoreEpoch:        operator,
	command.KindAddShard:               operator,
	command.KindMoveEvent:              operator,
	command.KindReassignEvent:          operator,
	command.KindHashState:              operator,
	command.KindAdvanceQueue:           leader,
}

// CheckMethod returns an error if a caller may not use an RPC. method has the form /package.Service/Method.
func CheckMethod(caller Caller, method string) error {
	if methods[method]&caller.role() != 0 {
		return nil
	}
	return denied(caller, "call "+method)
}

// CheckEvent returns an error if the caller is a user who does not belong to the given organization, which is the owner
// of an event ("" if the event has no owner). A program that acts for itself may access every event.
func CheckEvent(caller Caller, organization string) error {
	if caller.User.Role != holdfast.NoRole && caller.User.Organization != organization {
		return denied(caller, "see or change events of other organizations")
	}
	return nil
}

// CheckBatch returns an error if the batch contains a command that the caller may not send. The organizationOf callback
// looks up the owner of an event. The batch must be well-formed, as checked by command.Decoder.CheckBatch.
func CheckBatch(caller Caller, d *command.Decoder, batch []byte, organizationOf func(holdfast.EventID) (string, error)) error {
	role := caller.role()
	for len(batch) > 0 {
		cmd, rest, err := command.Split(batch)
		if err != nil {
			return err
		}
		batch = rest
		kind := command.KindOf(cmd)
		if commands[kind]&role == 0 {
			return denied(caller, "send "+kind.String()+" commands")
		}
		if kind == command.KindSell {
			if err := checkSale(caller, command.SaleKindOf(cmd)); err != nil {
				return err
			}
		}
		if caller.User.Role != holdfast.NoRole {
			if err := checkOrganization(caller, d, cmd, organizationOf); err != nil {
				return err
			}
		}
	}
	return nil
}

// checkSale returns an error if the caller may not make this kind of sale. Edge frontends may not complete a paid sale,
// because they cannot verify the payment with the payment provider. Only operators, owners and box office staff may
// sell by invoice.
func checkSale(caller Caller, kind command.SaleKind) error {
	switch role := caller.role(); {
	case kind == command.SoldByPayment && role&settlements == 0:
		return denied(caller, "sell against a payment")
	case kind == command.SoldByInvoice && role&(operator|owner|boxOffice) == 0:
		return denied(caller, "sell by invoice")
	}
	return nil
}

// checkOrganization returns an error if a user's command changes something that belongs to another organization.
func checkOrganization(caller Caller, d *command.Decoder, cmd []byte, organizationOf func(holdfast.EventID) (string, error)) (err error) {
	var organization string
	switch command.KindOf(cmd) {
	case command.KindPutUser:
		c, err := d.PutUser(cmd)
		if err != nil {
			return err
		}
		if c.User.Organization != caller.User.Organization {
			return denied(caller, "change users of other organizations")
		}
		return nil
	case command.KindAssignEvent:
		c, err := d.AssignEvent(cmd)
		if err != nil {
			return err
		}
		organization = c.Spec.Organization
	default:
		if organization, err = organizationOf(command.EventOf(cmd)); err != nil {
			return err
		}
	}
	return CheckEvent(caller, organization)
}

// CheckAllOrders returns an error if the caller may not list the orders of all buyers.
func CheckAllOrders(caller Caller) error {
	if caller.role() == edge {
		return denied(caller, "list the orders of all buyers")
	}
	return nil
}

// CheckAllCodes returns an error if the caller may not list all access codes.
func CheckAllCodes(caller Caller) error {
	if caller.role() == edge {
		return denied(caller, "list access codes")
	}
	return nil
}

// IsBuyerCommand reports whether cmd is one that frontends send on behalf of buyers, such as a hold. For all other
// commands, the node records who sent them.
func IsBuyerCommand(cmd []byte) bool {
	return commands[command.KindOf(cmd)]&edge != 0 && command.SaleKindOf(cmd) != command.SoldByInvoice
}

// IsStaff reports whether the caller is a user or an operator, and not a frontend that acts for buyers.
func (c Caller) IsStaff() bool { return c.role()&(users|operator) != 0 }

// LocalAuthor is recorded in the audit log as the author of a change when the cluster runs without certificates. Such a
// cluster accepts only local callers and cannot identify them.
const LocalAuthor = "local"

func denied(caller Caller, what string) error {
	return &holdfast.Error{Kind: holdfast.Denied, Op: "authorize", Message: fmt.Sprintf("%s may not %s; nothing was changed", caller, what)}
}

// Row is one row of the permission table, exported for documentation and tests.
type Row struct {
	Name     string   // an RPC, or a kind of command
	Programs []string // names of the allowed program roles
	People   []string
}

// Methods returns the permissions of all RPCs, sorted by name.
func Methods() (rows []Row) {
	for _, name := range slices.Sorted(maps.Keys(methods)) {
		rows = append(rows, row(name, methods[name]))
	}
	return rows
}

// Commands returns the permissions of all command kinds, sorted by the kind's number.
func Commands() (rows []Row) {
	for kind, allowed := range commands {
		if allowed != 0 {
			rows = append(rows, row(command.Kind(kind).String(), allowed))
		}
	}
	return rows
}

func row(name string, allowed roles) Row {
	list := func(all []namedRole) (names []string) {
		for _, r := range all {
			if allowed&r.role != 0 {
				names = append(names, r.name)
			}
		}
		return names
	}
	return Row{name, list(programs), list(people)}
}
