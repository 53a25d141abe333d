package command

import (
	"fmt"
	"reflect"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/role"
)

// Kind is the number of a command's row in the table, from 1 to 255. The numbers are stored in logs: never change them,
// only add new ones. KindFor returns the kind of a command struct.
type Kind uint8

// The kinds of the claims, which are recognised without decoding them.
const (
	KindHold Kind = iota + 1
	KindSwap
	KindExtend
	KindRelease
	KindBeginPayment
	KindSell
)

// table has a row for each kind of command. The declarations beside the commands' structs fill it while the package is
// initialized, so no initializer of this package may read it. docs/reference/permissions.md lists them all.
var (
	table       [256]row
	kindsByType = map[reflect.Type]Kind{}
)

// Sets of roles that many rows share. Package permission restricts sales further.
const (
	frontends        = role.Frontend | role.Operator
	sellers          = frontends | role.Owner | role.BoxOffice
	paymentFrontends = role.Payment | role.Operator
	owners           = role.Owner | role.Operator
)

type flags uint16

const (
	priority     flags = 1 << iota // releases seats, completes a payment, stops a sale or admits a guest: see HasPriority
	keyed                          // can have an idempotency key: see CanHaveKey
	preparatory                    // can carry the next command's key: see IsPreparatory
	directory                      // only the directory executes it, not a shard
	long                           // may exceed holdfast.CommandBytesMax
	audited                        // recorded in the audit log: see audit.go
	shopping                       // any visitor can cause it, and it needs a sale: see IsShopping
	forOffloaded                   // runs without a reload of its event: see IsForOffloaded
	needsOwner                     // the directory refuses it if its author is no longer an owner: see NeedsOwner
	beforeHold                     // its hold id is for a later offer, so HoldOf does not return it
)

type row struct {
	name   string
	roles  role.Set
	flags  flags
	zero   Command // a nil pointer to the command's struct
	decode func(d *Decoder, cmd []byte) (Command, error)

	holdField   []int // the struct's first hold or order, for reflect.Value.FieldByIndex; nil if it has none
	isVersioned bool  // it implements versioned
}

// Pointer is the type *C, for a command struct C.
type Pointer[C any] interface {
	*C
	Command
}

// declare adds a command whose body is the struct C in CBOR: its number, its name, the roles that may send it, and its flags.
// Inlined, its closure would be compiled three times for every command.
//
//go:noinline
func declare[C any, P Pointer[C]](kind Kind, name string, roles role.Set, flags flags) Kind {
	decode := func(_ *Decoder, cmd []byte) (Command, error) {
		c := P(new(C))
		return c, decodeCBOR(cmd, c)
	}
	return addRow(kind, row{name: name, roles: roles, flags: flags, zero: P(nil), decode: decode})
}

// declareClaim is declare for a command that has its own decoder.
func declareClaim[P Command](kind Kind, name string, decodeClaim func(*Decoder, []byte) (P, error), roles role.Set, flags flags) Kind {
	var zero P
	decode := func(d *Decoder, cmd []byte) (Command, error) { return decodeClaim(d, cmd) }
	return addRow(kind, row{name: name, roles: roles, flags: flags, zero: zero, decode: decode})
}

// addRow completes a row with what follows from its struct, and stores it. It panics if the number is taken.
func addRow(kind Kind, r row) Kind {
	if table[kind].zero != nil {
		panic(fmt.Sprintf("command: %s and %s both have the number %d", table[kind].name, r.name, uint8(kind)))
	}
	pointer := reflect.TypeOf(r.zero)
	if r.flags&(directory|beforeHold) == 0 {
		r.holdField = firstHoldField(pointer.Elem())
	}
	_, r.isVersioned = r.zero.(versioned)
	table[kind] = r
	kindsByType[pointer] = kind
	return kind
}

// Kinds returns all kinds of commands, in the order of their numbers.
func Kinds() (all []Kind) {
	for k := range table {
		if table[k].zero != nil {
			all = append(all, Kind(k))
		}
	}
	return all
}

// KindFor returns the kind of the command struct C.
func KindFor[C any, P Pointer[C]]() Kind { return kindOfType(reflect.TypeFor[P]()) }

// KindOfCommand returns the kind of a command, even before it has been encoded.
func KindOfCommand(c Command) Kind { return kindOfType(reflect.TypeOf(c)) }

func kindOfType(t reflect.Type) Kind {
	k, ok := kindsByType[t]
	if !ok {
		panic(fmt.Sprintf("command: %s is not declared", t))
	}
	return k
}

// New returns an empty command of this kind, which must be one of Kinds.
func (k Kind) New() Command {
	return reflect.New(reflect.TypeOf(table[k].zero).Elem()).Interface().(Command)
}

// Roles returns the roles that may send commands of this kind.
func (k Kind) Roles() role.Set { return table[k].roles }

// IsClaim reports whether this is the kind of one of the six claims.
func (k Kind) IsClaim() bool { return k >= KindHold && k <= KindSell }

func (k Kind) String() string {
	if name := table[k].name; name != "" {
		return name
	}
	return fmt.Sprintf("kind_%d", uint8(k))
}

// ForDirectory reports whether commands of this kind are only for the directory, the special shard that records which
// shard stores each event.
func (k Kind) ForDirectory() bool { return table[k].flags&directory != 0 }

// MayBeLong reports whether commands of this kind may be longer than holdfast.CommandBytesMax.
func (k Kind) MayBeLong() bool { return table[k].flags&long != 0 }

// HasPriority reports whether commands of this kind release seats, complete a payment, stop a sale or admit a guest. The leader
// reserves part of its command queue for them, so that a flood of new holds cannot keep buyers from paying.
func (k Kind) HasPriority() bool { return table[k].flags&priority != 0 }

// CanHaveKey reports whether commands of this kind can have an idempotency key. This is true only for commands that
// come from web forms or the HTTP API, and that change nothing when they are refused.
func (k Kind) CanHaveKey() bool { return table[k].flags&keyed != 0 }

// TakesOperationKey reports whether commands of this kind carry the idempotency key of the organizer's operation that
// sends them: see conn.WithOperationKey.
func (k Kind) TakesOperationKey() bool { return table[k].flags&(keyed|audited) == keyed|audited }

// IsPreparatory reports whether a command of this kind can be the first step of a request with two commands, such as
// CancelPayment followed by BeginPayment. Both commands then carry the same idempotency key. If the shard already has
// an outcome for that key, the whole request is a repeat, and the first command is refused with holdfast.CommandReused.
// Otherwise the shard executes the first command, and stores nothing under the key.
func (k Kind) IsPreparatory() bool { return table[k].flags&preparatory != 0 }

// IsShopping reports whether commands of this kind are a visitor's steps before an order. They have no use once the
// sale is closed and its holds have ended.
func (k Kind) IsShopping() bool { return table[k].flags&shopping != 0 }

// IsForOffloaded reports whether commands of this kind offload or reload an event. Others get holdfast.EventOffloaded
// while their event is not in memory.
func (k Kind) IsForOffloaded() bool { return table[k].flags&forOffloaded != 0 }

// NeedsOwner reports whether the directory checks again, in the order of the log, that a user who sends this kind of command
// is an owner. This decides commands in a replay, so it never changes for a released kind.
func (k Kind) NeedsOwner() bool { return table[k].flags&needsOwner != 0 }

// bytesMax returns the limit of a command's length field.
func (k Kind) bytesMax() int {
	if k.MayBeLong() {
		return headerBytes + 64 + holdfast.SpecBytesMax // 64 for the fields beside a spec
	}
	return holdfast.CommandBytesMax - 2
}
