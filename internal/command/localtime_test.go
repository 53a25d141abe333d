package command

import "testing"

func TestLocalTimeKeepsItsValue(t *testing.T) {
	for _, want := range []LocalTime{
		{},
		{UnixMs: 1_797_354_000_000, Local: "2026-12-15 10:00"},
		{UnixMs: 1_797_354_030_000, Local: "2026-12-15 10:00:30"},
		{UnixMs: 1},
	} {
		if err := want.validate("starts"); err != nil {
			t.Errorf("%+v: %v", want, err)
		}
		b := want.append(nil)
		r := reader{b: b}
		if got := r.localTime("starts"); got != want || r.done() != nil || len(b) != 8+1+len(want.Local) {
			t.Errorf("got %+v, %v, %d of %d bytes; want %+v", got, r.done(), 8+1+len(want.Local), len(b), want)
		}
	}
}

func TestLocalTimeRefusesOtherForms(t *testing.T) {
	for _, bad := range []LocalTime{
		{Local: "2026-12-15 10:00"}, // invalid because UnixMs is missing
		{UnixMs: -1},
		{UnixMs: InstantMsMax + 1},
		{UnixMs: 1, Local: "2026-12-15T10:00"},
		{UnixMs: 1, Local: "2026-12-15 10:00:3"},
		{UnixMs: 1, Local: "2026-12-15 1x:00"},
		{UnixMs: 1, Local: "2026-12-15 100000"},
		{UnixMs: 1, Local: "2026-12-15"},
	} {
		if bad.validate("starts") == nil {
			t.Errorf("%+v is accepted", bad)
		}
	}
}
