// Package permission holds the permission table, which says which roles may call each RPC and send each kind of command.
// Nodes enforce it on every TLS connection. A node without TLS accepts only local connections, and does not check
// permissions.
//
// A caller is a program, whose role is in its certificate (see identity.Role). A program can also act for a user, who
// belongs to an organizer's staff. Then only the user's role counts.
package permission

import (
	"fmt"
	"maps"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/command"
	"github.com/holdfast-db/holdfast/rpc/identity"
)

// roles is a set of roles, with one bit for each. It covers both programs (such as frontends) and human users.
type roles uint16

const (
	// The following roles are for programs rather than human users.
	member     roles = 1 << iota // a node
	edge                         // a public frontend, without the payment provider's secret key
	settlement                   // a frontend that has this key, and moves money
	operator                     // the command line and automation
	leader                       // the shard leader proposes the command itself; no client may send it

	// The following roles are for human users rather than programs.
	owner
	boxOffice
	checkIn
	viewer
	support
	auditor

	settlementOrOperator = settlement | operator
	frontendOrOperator   = edge | settlementOrOperator
	anyUser              = owner | boxOffice | checkIn | viewer | support | auditor
)

// programRoles and userRoles give the name of each role, in the order in which docs/security.md lists them.
var (
	programRoles = []namedRole{{edge, "edge"}, {settlement, "settlement"}, {operator, "operator"}, {member, "member"}}
	userRoles    = []namedRole{{owner, "owner"}, {boxOffice, "box-office"}, {checkIn, "check-in"}, {viewer, "viewer"}, {support, "support"}, {auditor, "auditor"}}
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
	name, all := c.roleName(), programRoles
	if c.User.Role != holdfast.NoRole {
		all = userRoles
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

// methodRoles maps each RPC to the roles that may call it.
var methodRoles = map[string]roles{
	"/holdfast.v1.Claims/Submit":   frontendOrOperator | anyUser, // CheckBatch also checks each command in the batch
	"/holdfast.v1.Claims/Stream":   frontendOrOperator | anyUser,
	"/holdfast.v1.Events/List":     frontendOrOperator | anyUser,
	"/holdfast.v1.Events/Get":      frontendOrOperator | anyUser,
	"/holdfast.v1.Events/Picture":  frontendOrOperator | anyUser,
	"/holdfast.v1.Events/Seats":    frontendOrOperator | anyUser,
	"/holdfast.v1.Events/GetHold":  frontendOrOperator | anyUser,
	"/holdfast.v1.Events/GetOrder": frontendOrOperator | anyUser,
	// A public (edge) frontend may list one buyer's orders, but not everyone's: see CheckAllOrders.
	"/holdfast.v1.Events/Orders": frontendOrOperator | anyUser&^checkIn,
	// A public (edge) frontend may look up one access code, but may not list them all: see CheckAllCodes.
	"/holdfast.v1.Events/Codes":            frontendOrOperator | owner | auditor,
	"/holdfast.v1.Events/Watch":            frontendOrOperator | anyUser,
	"/holdfast.v1.Events/Audit":            operator | owner | auditor,
	"/holdfast.v1.Queue/Get":               frontendOrOperator | anyUser,
	"/holdfast.v1.Queue/Entry":             frontendOrOperator,
	"/holdfast.v1.Queue/Visitor":           frontendOrOperator,
	"/holdfast.v1.Queue/DrawRecord":        frontendOrOperator | anyUser,
	"/holdfast.v1.Queue/ReportLatency":     frontendOrOperator,
	"/holdfast.v1.Queue/Keys":              frontendOrOperator | anyUser,
	"/holdfast.v1.Cluster/Routes":          frontendOrOperator | anyUser,
	"/holdfast.v1.Cluster/Status":          settlementOrOperator,
	"/holdfast.v1.Cluster/Backup":          operator,
	"/holdfast.v1.Cluster/Digest":          operator,
	"/holdfast.v1.Cluster/Users":           settlementOrOperator | owner,
	"/holdfast.v1.Cluster/ChangeMember":    operator,
	"/holdfast.v1.Cluster/FinalizeUpgrade": operator,
	"/holdfast.v1.Cluster/Drain":           operator,
	"/holdfast.v1.Cluster/Leave":           operator,
	"/holdfast.v1.Cluster/Transfer":        operator,
	"/holdfast.v1.Moves/Get":               operator,
	"/holdfast.v1.Persons/Put":             frontendOrOperator,
	"/holdfast.v1.Persons/Get":             settlementOrOperator,
	"/holdfast.v1.Persons/Erase":           settlementOrOperator,
	"/holdfast.v1.Persons/Export":          operator,
	"/holdfast.v1.Persons/Holds":           settlementOrOperator,
	"/holdfast.v1.Persons/Find":            settlementOrOperator,
	"/holdfast.v1.Persons/Summary":         settlementOrOperator,
	"/holdfast.v1.Reports/Sales":           settlementOrOperator | anyUser&^checkIn,
	// To see the buyers' personal data in this report, the caller also needs access to Persons/Find.
	"/holdfast.v1.Reports/Orders":      settlementOrOperator | anyUser&^checkIn,
	"/holdfast.v1.Reports/Keys":        settlementOrOperator,
	"/holdfast.v1.Settlement/Lease":    settlementOrOperator,
	"/holdfast.v1.Settlement/Grant":    settlementOrOperator,
	"/holdfast.v1.Settlement/Effects":  settlementOrOperator,
	"/holdfast.v1.Settlement/Payments": settlementOrOperator | owner | support | auditor,
	"/holdfast.v1.Settlement/Progress": settlementOrOperator | anyUser&^checkIn,
	"/holdfast.v1.Settlement/Quote":    frontendOrOperator | boxOffice | owner,
	"/grpc.health.v1.Health/Check":     member | frontendOrOperator,
	"/grpc.health.v1.Health/List":      member | frontendOrOperator,
	"/grpc.health.v1.Health/Watch":     member | frontendOrOperator,
}

// commandRoles lists the roles that may send each kind of command. checkSale restricts Sell commands further.
var commandRoles = [256]roles{
	command.KindHold:                   frontendOrOperator | owner | boxOffice,
	command.KindSwap:                   frontendOrOperator | owner | boxOffice,
	command.KindExtend:                 frontendOrOperator | owner | boxOffice,
	command.KindRelease:                frontendOrOperator | owner | boxOffice,
	command.KindBeginPayment:           frontendOrOperator,
	command.KindCancelPayment:          frontendOrOperator | owner | boxOffice,
	command.KindSetPriceTypes:          frontendOrOperator | owner | boxOffice,
	command.KindSell:                   frontendOrOperator | owner | boxOffice,
	command.KindJoinBatch:              frontendOrOperator,
	command.KindDraw:                   frontendOrOperator,
	command.KindStartSession:           frontendOrOperator,
	command.KindLeaveQueue:             frontendOrOperator,
	command.KindJoinWaitlist:           frontendOrOperator,
	command.KindLeaveWaitlist:          frontendOrOperator,
	command.KindPutKey:                 frontendOrOperator,
	command.KindPutUser:                operator | owner,
	command.KindPutPerson:              frontendOrOperator,
	command.KindMailOrder:              frontendOrOperator | owner | boxOffice | support,
	command.KindReseatOrder:            operator | owner | boxOffice | support,
	command.KindReturnOrder:            frontendOrOperator,
	command.KindClaimOffer:             frontendOrOperator,
	command.KindAttachPayment:          settlementOrOperator,
	command.KindFailPayment:            settlementOrOperator,
	command.KindAckEffect:              settlementOrOperator,
	command.KindReportUnmatchedPayment: settlementOrOperator,
	command.KindDispute:                settlementOrOperator,
	command.KindReportRefunds:          settlementOrOperator,
	command.KindErasePerson:            settlementOrOperator,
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
	if methodRoles[method]&caller.role() != 0 {
		return nil
	}
	return denied(caller, "call "+method)
}

// CheckEvent returns an error if the caller is a user and the event belongs to another organization. organization is
// the event's owner, or "" if it has none. A program that does not act for a user may access every event.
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
		if commandRoles[kind]&role == 0 {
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

// checkSale returns an error if the caller may not make this kind of sale. Edge frontends lack the payment provider's
// secret key and cannot verify a payment, so they may not complete a paid sale. Only operators, owners and box office
// staff may sell by invoice.
func checkSale(caller Caller, kind command.SaleKind) error {
	switch role := caller.role(); {
	case kind == command.SoldByPayment && role&settlementOrOperator == 0:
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
	return commandRoles[command.KindOf(cmd)]&edge != 0 && command.SaleKindOf(cmd) != command.SoldByInvoice
}

// IsStaff reports whether the caller is a user or an operator, and not a frontend that acts for buyers.
func (c Caller) IsStaff() bool { return c.role()&(anyUser|operator) != 0 }

// LocalAuthor is recorded in the audit log as the author of a change when the cluster runs without certificates. Such a
// cluster accepts only local callers and cannot identify them.
const LocalAuthor = "local"

func denied(caller Caller, what string) error {
	return &holdfast.Error{Kind: holdfast.Denied, Op: "authorize", Message: fmt.Sprintf("%s may not %s; nothing was changed", caller, what)}
}

// Row is one row of the permission table, exported for documentation and tests.
type Row struct {
	Name         string   // an RPC, or a kind of command
	ProgramRoles []string // names of the allowed program roles
	UserRoles    []string
}

// Methods returns the permissions of all RPCs, sorted by name.
func Methods() (rows []Row) {
	for _, name := range slices.Sorted(maps.Keys(methodRoles)) {
		rows = append(rows, row(name, methodRoles[name]))
	}
	return rows
}

// Commands returns the permissions of all command kinds, sorted by the kind's number.
func Commands() (rows []Row) {
	for kind, allowed := range commandRoles {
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
	return Row{name, list(programRoles), list(userRoles)}
}
