// Package permission holds the permission table, which says which roles may call each RPC and send each kind of command.
// Nodes enforce it on every TLS connection. A node without TLS accepts only local connections, and checks only the calls
// that act for a user.
//
// A caller is a program, whose role is in its certificate (see identity.Role). A program can also act for a user, who
// belongs to an organizer's staff. Then only the user's role counts.
package permission

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
	"github.com/holdfast-db/holdfast/internal/protocol/role"
	"github.com/holdfast-db/holdfast/rpc/identity"
)

// programRoles and userRoles give the name of each role, in the order in which docs/reference/permissions.md lists them.
var (
	programRoles = []namedRole{
		{role.Edge, "edge"},
		{role.Payment, "payment"},
		{role.Operator, "operator"},
		{role.Member, "member"},
	}
	userRoles = []namedRole{
		{role.Owner, "owner"},
		{role.BoxOffice, "box-office"},
		{role.CheckIn, "check-in"},
		{role.Viewer, "viewer"},
		{role.Support, "support"},
		{role.Auditor, "auditor"},
	}
)

type namedRole struct {
	role role.Set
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

// Role returns the role by which the caller is authorized.
func (c Caller) Role() role.Set {
	name := c.roleName()
	all := programRoles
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
		return c.User.Organization + "/" + c.User.Email
	}
	return string(c.Program.Role) + "/" + c.Program.Instance
}

// methodRoles maps each RPC to the roles that may call it.
var methodRoles = map[string]role.Set{
	"/holdfast.v1.Claims/Submit":              role.Frontend | role.Operator | role.AnyUser, // CheckBatch also checks each command in the batch
	"/holdfast.v1.Claims/Stream":              role.Frontend | role.Operator | role.AnyUser,
	"/holdfast.v1.Reads/Get":                  role.Frontend | role.Operator | role.AnyUser, // CheckRead also checks the read
	"/holdfast.v1.Reads/GetMany":              role.Frontend | role.Operator | role.AnyUser,
	"/holdfast.v1.Reads/Stream":               role.Frontend | role.Operator | role.AnyUser,
	"/holdfast.v1.Cluster/Routes":             role.Member | role.Frontend | role.Operator | role.AnyUser,
	"/holdfast.v1.Cluster/Tunnel":             role.Member | role.Frontend | role.Operator | role.AnyUser,
	"/holdfast.v1.Cluster/ReportReachability": role.Frontend,
	"/holdfast.v1.Cluster/Status":             role.Member | role.Payment | role.Operator,
	"/holdfast.v1.Cluster/Backup":             role.Operator,
	"/holdfast.v1.Cluster/CopyLog":            role.Operator,
	"/holdfast.v1.Cluster/NoteBackup":         role.Operator,
	"/holdfast.v1.Cluster/Digest":             role.Operator,
	"/holdfast.v1.Cluster/ChangeMember":       role.Member | role.Operator, // see CheckRemoval
	"/holdfast.v1.Cluster/FinalizeUpgrade":    role.Operator,
	"/holdfast.v1.Cluster/Drain":              role.Operator,
	"/holdfast.v1.Cluster/Leave":              role.Operator,
	"/holdfast.v1.Cluster/Transfer":           role.Operator,
	"/holdfast.v1.Persons/Put":                role.Frontend | role.Operator,
	"/holdfast.v1.Persons/Erase":              role.Payment | role.Operator,
	"/holdfast.v1.Persons/Export":             role.Operator,
	"/holdfast.v1.Persons/Holds":              role.Payment | role.Operator,
	"/holdfast.v1.Persons/Summary":            role.Frontend | role.Operator,
	"/holdfast.v1.Persons/Keys":               role.Payment | role.Operator,
	"/grpc.health.v1.Health/Check":            role.Member | role.Frontend | role.Operator,
	"/grpc.health.v1.Health/List":             role.Member | role.Frontend | role.Operator,
	"/grpc.health.v1.Health/Watch":            role.Member | role.Frontend | role.Operator,
}

// CheckMethod returns an error if a caller may not use an RPC. method has the form /package.Service/Method.
func CheckMethod(caller Caller, method string) error {
	if methodRoles[method]&caller.Role() != 0 {
		return nil
	}
	return denied(caller, "call "+method)
}

// CheckRemoval returns an error if the caller may not take a member's vote away. Members may only promote: that is how
// a machine that has joined gets its vote.
func CheckRemoval(caller Caller) error {
	if caller.Role() == role.Operator {
		return nil
	}
	return denied(caller, "demote or remove members")
}

// CheckRead returns an error if the caller's role may not make a read.
func CheckRead(caller Caller, read *query.Row) error {
	if read.Roles&caller.Role() != 0 {
		return nil
	}
	return denied(caller, "use the read "+read.Name)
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
func CheckBatch(
	caller Caller, d *command.Decoder, batch []byte, organizationOf func(holdfast.EventID) (string, error),
) error {
	has := caller.Role()
	for len(batch) > 0 {
		cmd, rest, err := command.Split(batch)
		if err != nil {
			return err
		}
		batch = rest
		kind := command.KindOf(cmd)
		if kind.Roles()&has == 0 && has == role.Payment && kind.Roles()&role.Owner != 0 {
			if err := checkOrganization(ownerOfRehearsals, d, cmd, organizationOf); err == nil {
				continue
			} else if !errors.Is(err, holdfast.Denied) && !errors.Is(err, holdfast.NotFound) {
				return err
			}
		}
		if kind.Roles()&has == 0 {
			return denied(caller, "send "+kind.String()+" commands")
		}
		if kind == command.KindSell {
			if err := checkSale(caller, command.SaleKindOf(cmd)); err != nil {
				return err
			}
		}
		if caller.User.Role != holdfast.NoRole {
			if err := cmp.Or(checkCharge(caller, d, cmd), checkSecondEvent(caller, d, cmd, organizationOf),
				checkOrganization(caller, d, cmd, organizationOf)); err != nil {
				return err
			}
		}
	}
	return nil
}

// ownerOfRehearsals has rights that payment frontends have too: they create, open and delete the copies of rehearsals.
var ownerOfRehearsals = Caller{User: holdfast.User{Organization: eventspec.RehearsalOrganization, Role: holdfast.RoleOwner}}

// checkSale returns an error if the caller may not make this kind of sale. Edge frontends lack the payment provider's
// secret key and cannot verify a payment, so they may not complete a paid sale. Only operators, owners and box office
// staff may sell without the provider, such as for cash.
func checkSale(caller Caller, kind holdfast.SaleKind) error {
	switch has := caller.Role(); {
	case kind == holdfast.SoldByPayment && has&(role.Payment|role.Operator) == 0:
		return denied(caller, "sell against a payment")
	case kind.ByStaff() && has&(role.Operator|role.Owner|role.BoxOffice) == 0:
		return denied(caller, "sell by "+kind.String())
	}
	return nil
}

// checkCharge keeps a user from settling the charge of a voucher, which would give it back what it has spent.
func checkCharge(caller Caller, d *command.Decoder, cmd []byte) error {
	if command.KindOf(cmd) != command.KindFor[command.ChargeVoucher]() {
		return nil
	}
	c, err := d.Decode(cmd)
	if err == nil && c.(*command.ChargeVoucher).Settle {
		return denied(caller, "settle the charge of a voucher")
	}
	return err
}

// checkSecondEvent keeps a user from naming another organization's event where workers would act on it: they charge a voucher,
// and email the holders of a renewal's source. The command's shard cannot check this, because the event may be on another.
func checkSecondEvent(caller Caller, d *command.Decoder, cmd []byte, organizationOf func(holdfast.EventID) (string, error)) error {
	if kind := command.KindOf(cmd); kind != command.KindFor[command.UseVoucher]() && kind != command.KindFor[command.StartRenewal]() {
		return nil
	}
	c, err := d.Decode(cmd)
	if err != nil {
		return err
	}
	var event holdfast.EventID
	switch c := c.(type) {
	case *command.StartRenewal:
		event = c.Source
	case *command.UseVoucher:
		if c.Step != command.VoucherNote {
			return nil
		}
		event = c.Voucher.Order.Event()
	}
	organization, err := organizationOf(event)
	if err != nil && !errors.Is(err, holdfast.NotFound) { // an unknown event gets the same answer
		return err
	}
	return CheckEvent(caller, organization)
}

// checkOrganization returns an error if a user's command changes something that belongs to another organization.
func checkOrganization(
	caller Caller, d *command.Decoder, cmd []byte, organizationOf func(holdfast.EventID) (string, error),
) error {
	if command.KindOf(cmd).ForDirectory() {
		c, err := d.Decode(cmd)
		if err == nil && command.OrganizationOf(c) != caller.User.Organization {
			err = denied(caller, "change other organizations")
		}
		return err
	}
	organization, err := organizationOf(command.EventOf(cmd))
	if err != nil {
		return err
	}
	return CheckEvent(caller, organization)
}

// IsBuyerCommand reports whether cmd is one that frontends send on behalf of buyers, such as a hold. For all other
// commands, the node records who sent them.
func IsBuyerCommand(cmd []byte) bool {
	return command.KindOf(cmd).Roles()&role.Edge != 0 && !command.SaleKindOf(cmd).ByStaff()
}

// IsStaff reports whether the caller is a user or an operator, and not a frontend that acts for buyers.
func (c Caller) IsStaff() bool { return c.Role()&(role.AnyUser|role.Operator) != 0 }

// LocalAuthor is recorded in the audit log as the author of a change that no user has made, when the cluster runs without
// certificates. Such a cluster accepts only local programs and cannot identify them.
const LocalAuthor = "local"

func denied(caller Caller, what string) error {
	return &holdfast.Error{
		Kind:    holdfast.Denied,
		Op:      "authorize",
		Message: fmt.Sprintf("%s may not %s; nothing was changed", caller, what),
	}
}

// Row is one row of the permission table, exported for documentation and tests.
type Row struct {
	Name         string   // an RPC, a read, or a kind of command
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

// Reads returns the permissions of all reads, sorted by name.
func Reads() (rows []Row) {
	for _, read := range query.All() {
		rows = append(rows, row(read.Name, read.Roles))
	}
	return rows
}

// Commands returns the permissions of all command kinds, sorted by the kind's number.
func Commands() (rows []Row) {
	for _, kind := range command.Kinds() {
		rows = append(rows, row(kind.String(), kind.Roles()))
	}
	return rows
}

func row(name string, allowed role.Set) Row {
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
