package console

import (
	"fmt"
	"io"
	"slices"
	"testing"
)

type addresses struct{}

func (addresses) Table(w io.Writer) {
	Row(w, "Shop", "/")
	Row(w, "Dashboard", "/dashboard/")
	fmt.Fprint(w, "\nOpen this link:\n\n  /setup\n")
}

// writes records each call of Write.
type writes []string

func (w *writes) Write(p []byte) (int, error) {
	*w = append(*w, string(p))
	return len(p), nil
}

func TestAnAnswerIsPrintedInOneWrite(t *testing.T) {
	var got writes
	err := (&Console{Out: &got, Format: FormatTable}).Print(addresses{})
	want := writes{"Shop       /\nDashboard  /dashboard/\n\nOpen this link:\n\n  /setup\n"}
	if err != nil || !slices.Equal(got, want) {
		t.Errorf("got %q, %v; want %q", got, err, want)
	}
}
