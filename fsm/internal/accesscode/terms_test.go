package accesscode

import (
	"testing"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

func TestChangesOfOneCodeDoNotFillTheTable(t *testing.T) {
	var table Table
	changed := holdfast.AccessCode{1}
	other := holdfast.AccessCode{2}
	for n := uint32(1); n <= 3*unusedTermsMin; n++ {
		table.Put(0, holdfast.CodeTerms{UsesMax: n}, []holdfast.AccessCode{changed})
		if n == 7 {
			table.Put(1, holdfast.CodeTerms{Phase: 2}, []holdfast.AccessCode{other})
		}
		if got := table.At(table.Find(0, changed)); got.UsesMax != n || len(table.terms) > unusedTermsMin+4 {
			t.Fatalf("after %d changes the code is %+v, and the table has %d terms; want got.UsesMax = %v, len(table.terms) <= %v",
				n, got, len(table.terms), n, unusedTermsMin+4)
		}
	}
	if got := table.At(table.Find(1, other)); got.Phase != 2 || got.UsesMax != 0 {
		t.Errorf("the code of another event is %+v; want got.Phase = 2, got.UsesMax = 0", got)
	}
}

func TestTermsAreLimited(t *testing.T) {
	table := &Table{terms: make([]holdfast.CodeTerms, termsMax-1, termsMax)}
	other := &Table{terms: make([]holdfast.CodeTerms, 1)}
	put := func(uses uint32, code int) bool {
		return table.Put(7, holdfast.CodeTerms{UsesMax: uses}, []holdfast.AccessCode{codeNo(code)})
	}
	if !table.HasRoomFor(1) || !table.CanAddAll(other) || !put(1, 1) {
		t.Error("there is no room for the last terms")
	}
	table.terms = make([]holdfast.CodeTerms, termsMax) // Put has dropped those that no code uses
	if table.HasRoomFor(1) || table.CanAddAll(other) || put(2, 2) {
		t.Error("there is room beyond the limit")
	}
	if !put(0, 3) || table.Len(7) != 2 {
		t.Errorf("%d codes after another one with the last terms, want 2", table.Len(7))
	}
}
