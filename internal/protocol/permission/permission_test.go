package permission

import (
	"encoding/binary"
	"errors"
	"flag"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/role"
	"github.com/holdfast-db/holdfast/rpc/identity"
)

var rewrite = flag.Bool("rewrite", false, "write the table into the documentation")

func program(role identity.Role) Caller {
	return Caller{Program: identity.Name{Cluster: "c", Role: role, Instance: "x"}}
}

// user returns a caller who works for the organization acme and connects through a frontend.
func user(role holdfast.UserRole) Caller {
	c := program(identity.Payment)
	c.User = holdfast.User{Organization: "acme", Email: "anna@example.org", Role: role}
	return c
}

// everybody lists a caller for each role.
func everybody() (all []Caller) {
	for _, role := range identity.Roles() {
		all = append(all, program(role))
	}
	for role := holdfast.RoleOwner; role <= holdfast.RoleAuditor; role++ {
		all = append(all, user(role))
	}
	return all
}

func ownedBy(organization string) func(holdfast.EventID) (string, error) {
	return func(holdfast.EventID) (string, error) { return organization, nil }
}

// bare returns an encoded command that consists of a header only. For most kinds, the access check reads nothing else.
func bare(kind command.Kind) []byte {
	header := append([]byte{byte(kind)}, make([]byte, 20)...)
	if kind >= 128 {
		header[0] = 0
		header = append(header, byte(kind))
	}
	b := binary.LittleEndian.AppendUint16(nil, uint16(len(header)))
	if kind.MayBeLong() {
		b = binary.LittleEndian.AppendUint32([]byte{0xFF, 0xFF}, uint32(len(header)))
	}
	return append(b, header...)
}

func TestUsersReserveVouchersButDoNotSettleThem(t *testing.T) {
	var d command.Decoder
	cashier := Caller{User: holdfast.User{Organization: "acme", Role: holdfast.RoleBoxOffice}}
	for _, c := range []struct {
		settle    bool
		owner     string
		isAllowed bool
	}{{false, "acme", true}, {true, "acme", false}, {false, "other", false}} {
		batch := command.Append(nil, &command.ChargeVoucher{Header: command.Header{Event: 1}, Ticket: 1, Use: holdfast.VoucherUseID{1}, Settle: c.settle})
		if err := CheckBatch(cashier, &d, batch, ownedBy(c.owner)); c.isAllowed != (err == nil) || err != nil && !errors.Is(err, holdfast.Denied) {
			t.Errorf("%+v: %v", c, err)
		}
	}
}

func TestAUserAppliesOnlyVouchersOfTheirOrganization(t *testing.T) {
	var d command.Decoder
	owners := map[holdfast.EventID]string{1: "acme", 2: "acme", 3: "other"}
	organizationOf := func(event holdfast.EventID) (string, error) { return owners[event], nil }
	for events, isAllowed := range map[[2]holdfast.EventID]bool{{1, 2}: true, {1, 3}: false, {3, 2}: false} {
		voucher := holdfast.TicketID{Order: holdfast.OrderID(holdfast.CommandID{1}.ForEvent(events[1])), Number: 1}
		batch := command.Append(nil, &command.UseVoucher{Header: command.Header{Event: events[0]}, Use: holdfast.VoucherUseID{1},
			Step: command.VoucherNote, Voucher: voucher, Amount: holdfast.Money{AmountMinor: 1, Currency: "eur"}})
		if err := CheckBatch(user(holdfast.RoleBoxOffice), &d, batch, organizationOf); isAllowed != (err == nil) {
			t.Errorf("a hold of %s with a voucher of %s: %v", events[0], events[1], err)
		}
	}
}

func TestBatchIsRefusedForOneForbiddenCommand(t *testing.T) {
	var d command.Decoder
	for _, row := range Commands() {
		kind := kindNamed(t, row.Name)
		isOfVoucher := kind == command.KindFor[command.ChargeVoucher]() || kind == command.KindFor[command.UseVoucher]()
		if kind == command.KindSell || isOfVoucher || kind.ForDirectory() && kind.Roles()&role.AnyUser != 0 {
			// Skip these kinds: their access check reads the command's body, and the test's commands have only a
			// header.
			continue
		}
		for _, caller := range everybody() {
			batch := bare(kind)
			if kind == command.KindFor[command.StartRenewal]() { // its source is checked too
				batch = command.Append(nil, &command.StartRenewal{Header: command.Header{Event: 1}, Source: 2, DeadlineMs: 1})
			}
			if caller.Role()&(role.Frontend|role.Operator) != 0 {
				batch = append(bare(command.KindHold), batch...)
			}
			err := CheckBatch(caller, &d, batch, ownedBy("acme"))
			allowed := slices.Contains(append(row.ProgramRoles, row.UserRoles...), caller.roleName())
			if allowed != (err == nil) || err != nil && !errors.Is(err, holdfast.Denied) {
				t.Errorf("%s (%s) sends %s: %v", caller, caller.roleName(), row.Name, err)
			}
			if caller.User.Role != holdfast.NoRole && CheckBatch(caller, &d, batch, ownedBy("other")) == nil {
				t.Errorf("%s sends %s about another organization's event", caller.roleName(), row.Name)
			}
		}
	}
}

func kindNamed(t *testing.T, name string) command.Kind {
	for kind := range 256 {
		if command.Kind(kind).String() == name {
			return command.Kind(kind)
		}
	}
	t.Fatalf("no kind %s", name)
	return 0
}

func TestUsersStayInTheirOrganization(t *testing.T) {
	var d command.Decoder
	put := func(organization string) []byte {
		return command.Append(nil, &command.PutUser{
			User: holdfast.User{Organization: organization, Email: "ben@example.org", Role: holdfast.RoleOwner},
		})
	}
	assign := func(organization string) []byte {
		return command.Append(nil, &command.AssignEvent{
			Spec: eventspec.Spec{
				Name:         "x",
				Currency:     "eur",
				Organization: organization,
				Tiers:        []eventspec.Tier{{Name: "t"}},
				Sections:     []eventspec.Section{{Name: "s", Tier: eventspec.TierOf(0), Capacity: 1}},
			},
		})
	}
	for _, c := range []struct {
		caller Caller
		batch  []byte
		ok     bool
	}{
		{user(holdfast.RoleOwner), put("acme"), true},
		{user(holdfast.RoleOwner), put("other"), false},
		{user(holdfast.RoleSupport), put("acme"), false},
		{program(identity.Operator), put("other"), true},
		{user(holdfast.RoleOwner), assign("acme"), true},
		{user(holdfast.RoleOwner), assign("other"), false},
		{user(holdfast.RoleOwner), assign(""), false},
		{program(identity.Operator), assign(""), true},
	} {
		if err := CheckBatch(c.caller, &d, c.batch, ownedBy("acme")); (err == nil) != c.ok {
			t.Errorf("%s: %v, want ok %v", c.caller, err, c.ok)
		}
	}
}

func TestOnlyVerifiedPaymentsBuy(t *testing.T) {
	var d command.Decoder
	sale := func(kind holdfast.SaleKind, key holdfast.IdempotencyKey) []byte {
		c := command.Sell{SaleKind: kind, Amount: holdfast.Money{Currency: "eur"}}
		// An idempotency key changes the offset of SaleKind in the encoded command. The access check must find SaleKind
		// both with and without a key.
		c.IdempotencyKey = key
		if kind == holdfast.SoldByPayment {
			c.Attempt = 1
			c.Payment = "pi_1"
		}
		return command.Append(nil, &c)
	}
	for _, c := range []struct {
		caller Caller
		kind   holdfast.SaleKind
		ok     bool
	}{
		{program(identity.Edge), holdfast.SoldWithoutCharge, true},
		{program(identity.Edge), holdfast.SoldByPayment, false},
		{program(identity.Edge), holdfast.SoldByInvoice, false},
		{program(identity.Edge), holdfast.SoldForCash, false},
		{program(identity.Edge), holdfast.SoldComplimentary, false},
		{program(identity.Payment), holdfast.SoldByCard, false},
		{user(holdfast.RoleBoxOffice), holdfast.SoldComplimentary, true},
		{program(identity.Payment), holdfast.SoldByPayment, true},
		{program(identity.Payment), holdfast.SoldByInvoice, false},
		{program(identity.Operator), holdfast.SoldByInvoice, true},
		{user(holdfast.RoleBoxOffice), holdfast.SoldByInvoice, true},
		{user(holdfast.RoleBoxOffice), holdfast.SoldByPayment, false},
		{user(holdfast.RoleOwner), holdfast.SoldByPayment, false},
	} {
		for _, key := range []holdfast.IdempotencyKey{{}, {2, 2, 2}} {
			if err := CheckBatch(c.caller, &d, sale(c.kind, key), ownedBy("acme")); (err == nil) != c.ok {
				t.Errorf("%s, sale kind %d, key %v: %v, want success: %v", c.caller.roleName(), c.kind, key, err, c.ok)
			}
		}
	}
}

// The table in docs/reference/permissions.md must match the code. To update it: go test ./internal/protocol/permission -rewrite
func TestDocumentedTable(t *testing.T) {
	const (
		file  = "../../../docs/reference/permissions.md"
		begin = "<!-- access: generated by go test ./internal/protocol/permission -rewrite -->\n"
		end   = "<!-- end of access -->"
	)
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	head, rest, ok := strings.Cut(string(text), begin)
	old, tail, found := strings.Cut(rest, end)
	if !ok || !found {
		t.Fatalf("%s has no generated table", file)
	}
	var b strings.Builder
	writeTable(&b, "RPC", Methods())
	writeTable(&b, "read", Reads())
	writeTable(&b, "command", Commands())
	if b.String() == old {
		return
	}
	if !*rewrite {
		t.Fatalf("the table in %s is not current: run go test ./internal/protocol/permission -rewrite, and read the diff", file)
	}
	if err := os.WriteFile(file, []byte(head+begin+b.String()+end+tail), 0o644); err != nil {
		t.Fatal(err)
	}
}

func writeTable(b *strings.Builder, title string, rows []Row) {
	columns := append(programRoles[:3:3], userRoles...)
	fmt.Fprintf(b, "\n| %s |", title)
	for _, c := range columns {
		fmt.Fprintf(b, " %s |", c.name)
	}
	b.WriteString("\n|---|" + strings.Repeat("---|", len(columns)) + "\n")
	for _, row := range rows {
		fmt.Fprintf(b, "| `%s` |", strings.TrimPrefix(row.Name, "/"))
		for _, c := range columns {
			b.WriteString(
				map[bool]string{true: " yes |", false: " |"}[slices.Contains(append(row.ProgramRoles, row.UserRoles...), c.name)])
		}
		b.WriteString("\n")
	}
	b.WriteString("\n")
}
