package auditlog

import (
	"fmt"
	"slices"
	"testing"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

func TestRecordsDisplaceOnlyTheirOwnShare(t *testing.T) {
	var l Log
	kept := []*Record{{Organization: "other", Outcome: holdfast.OK}, {Organization: "acme", Outcome: holdfast.OK},
		{Organization: "other", Outcome: holdfast.EventChanged}, {Outcome: holdfast.OK}}
	for _, r := range kept {
		l.Add(r)
	}
	view := l.Freeze()
	large := make([]byte, holdfast.SpecBytesMax)
	for range 20 {
		l.Add(&Record{Organization: "acme", Outcome: holdfast.EventChanged, Command: large})
	}
	if l.bytes > BytesMax+len(kept)*recordBytesMin {
		t.Errorf("one share has grown to %d bytes", l.bytes)
	}
	for i := range 200 { // more organizations than the log has room for
		l.Add(&Record{Organization: fmt.Sprint("rival-", i%20), Outcome: holdfast.OK, Command: large})
	}
	if !slices.Equal(l.Records()[:len(kept)], kept) || !slices.Equal(view.Records(), kept) || l.bytes > AllBytesMax {
		t.Errorf("the log has %d bytes, and begins with %+v", l.bytes, l.Records()[0].Organization)
	}
}
