package organize

import (
	"errors"
	"io"
	"testing"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

func TestErrorsNameTheTypedCommandAndFlag(t *testing.T) {
	root, app := newRoot(io.Discard)
	c := generate(app, organizer.Refund.Row)
	c.Use = "pay-back"
	Group(root, "order").AddCommand(c.Command)

	cause := &holdfast.Error{Kind: holdfast.Invalid, Op: organizer.GetEvent.Row.Command, Field: "amount_minor",
		Message: "no"}
	err := c.inTypedTerms(cause)
	if want := "order pay-back: invalid: --amount: no"; err.Error() != want {
		t.Errorf("got %q, want %q", err, want)
	}
	overHTTP := c.inTypedTerms(&organizer.Error{Field: "amount_minor", Message: "no"})
	if want := "order pay-back: --amount: no"; overHTTP.Error() != want {
		t.Errorf("got %q, want %q", overHTTP, want)
	}
	if failure, _ := errors.AsType[*holdfast.Error](err); failure.Field != "amount_minor" {
		t.Errorf("the field for programs is %q, want %q", failure.Field, "amount_minor")
	}
}
