package eventspec

import "testing"

func TestLocalTimeAcceptsItsForms(t *testing.T) {
	for _, want := range []LocalTime{
		{},
		{UnixMs: 1_797_354_000_000, Local: "2026-12-15 10:00"},
		{UnixMs: 1_797_354_030_000, Local: "2026-12-15 10:00:30"},
		{UnixMs: 1},
	} {
		if err := want.Validate("starts"); err != nil {
			t.Errorf("%+v: %v", want, err)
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
		if bad.Validate("starts") == nil {
			t.Errorf("%+v is accepted", bad)
		}
	}
}
