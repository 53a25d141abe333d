package holdfast_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// pinnedKinds records the number that each error kind has on the wire. Add new lines, but never change existing ones.
const pinnedKinds = `
1 invalid
2 not_found
3 denied
4 not_leader
5 unavailable
6 overloaded
7 outcome_unknown
8 halted
9 compacted
10 internal
`

func TestKindsKeepTheirNumbersAndNames(t *testing.T) {
	var got strings.Builder
	got.WriteString("\n")
	for _, k := range holdfast.Kinds() {
		fmt.Fprintf(&got, "%d %s\n", uint8(k), k)
		if k.Error() != k.String() {
			t.Errorf("%s has the error text %s", k, k.Error())
		}
	}
	if got.String() != pinnedKinds {
		t.Errorf("the kinds changed:%swant:%s", got.String(), pinnedKinds)
	}
	if names := typedConstants(t, "errors.go", "Kind"); len(names) != len(holdfast.Kinds()) {
		t.Errorf("constants %v, listed %v", names, holdfast.Kinds())
	}
	if got := holdfast.Kind(99).String(); got != "kind_99" {
		t.Errorf("an unknown kind prints %q, want %q", got, "kind_99")
	}
}

func TestErrorsIsMatchesKind(t *testing.T) {
	for _, k := range holdfast.Kinds() {
		err := error(&holdfast.Error{Kind: k, Op: "hold create"})
		for _, err := range []error{err, fmt.Errorf("outer: %w", err), errors.Join(errors.New("other"), err)} {
			for _, other := range holdfast.Kinds() {
				if got := errors.Is(err, other); got != (k == other) {
					t.Errorf("errors.Is(%v, %s); got %v, want %v", err, other, got, k == other)
				}
			}
			if holdfast.KindOf(err) != k {
				t.Errorf("KindOf(%v) = %s, want %v", err, holdfast.KindOf(err), k)
			}
		}
	}
}

func TestKindOfOtherErrors(t *testing.T) {
	if k := holdfast.KindOf(nil); k != 0 {
		t.Errorf("nil has kind %s, want %v", k, 0)
	}
	if k := holdfast.KindOf(context.Canceled); k != holdfast.Internal {
		t.Errorf("an error of another package has kind %s, want %v", k, holdfast.Internal)
	}
}

// An Unknown error (the command may have been executed) must not match a NotLeader error (not executed) that it wraps.
// Otherwise a caller would retry with a new command id, and could hold seats twice.
func TestErrorsIsMatchesOutermostKindOnly(t *testing.T) {
	cause := &holdfast.Error{Kind: holdfast.NotLeader, Op: "propose", Err: context.DeadlineExceeded}
	err := fmt.Errorf("client: %w", &holdfast.Error{Kind: holdfast.Unknown, Op: "hold create", Err: cause})
	if holdfast.KindOf(err) != holdfast.Unknown || !errors.Is(err, holdfast.Unknown) {
		t.Errorf("kind %s; want holdfast.KindOf(err) = %v, err = %v",
			holdfast.KindOf(err), holdfast.Unknown, holdfast.Unknown)
	}
	if errors.Is(err, holdfast.NotLeader) {
		t.Error("errors.Is sees the kind of the cause")
	}
	if !errors.Is(err, context.DeadlineExceeded) {
		t.Errorf("errors.Is does not see the cause: got %v, want %v", err, context.DeadlineExceeded)
	}
}

func TestErrorText(t *testing.T) {
	for _, c := range []struct {
		err  *holdfast.Error
		want string
	}{
		{&holdfast.Error{Kind: holdfast.Invalid, Op: "event", Field: "tiers[0].price", Message: "-1 minor units"}, "event: invalid: tiers[0].price: -1 minor units"},
		{&holdfast.Error{Kind: holdfast.Unknown, Err: context.DeadlineExceeded}, "outcome_unknown: context deadline exceeded"},
		{&holdfast.Error{Kind: holdfast.Halted}, "halted"},
	} {
		if got := c.err.Error(); got != c.want {
			t.Errorf("got %q, want %q", got, c.want)
		}
	}
}
