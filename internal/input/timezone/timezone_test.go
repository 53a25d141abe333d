package timezone

import (
	"slices"
	"strings"
	"testing"
	"testing/fstest"
	"time"
)

// 10:00 local time on 15 December 2026 must convert to the right UTC time. The test covers the time zones whose rules
// changed in 2026, and some whose rules did not.
func TestTenInTheMorningOnTheFifteenthOfDecember(t *testing.T) {
	for zone, want := range map[string]string{
		"America/Vancouver": "17:00", "America/Edmonton": "16:00", "America/Winnipeg": "15:00", "Africa/Casablanca": "10:00", "America/Havana": "14:00",
		"Europe/Berlin": "09:00", "America/New_York": "15:00", "Asia/Kolkata": "04:30", "UTC": "10:00",
	} {
		got, err := Parse("2026-12-15 10:00", zone)
		if err != nil {
			t.Errorf("%s: %v", zone, err)
			continue
		}
		if at := time.UnixMilli(got.UnixMs).
			UTC().
			Format("2006-01-02 15:04"); at != "2026-12-15 "+want ||
			got.Local != "2026-12-15 10:00" {
			t.Errorf("10:00 in %s is %s UTC, want %s; local %q", zone, at, want, got.Local)
		}
		if back := In(got.UnixMs, zone).Format("2006-01-02 15:04"); back != got.Local {
			t.Errorf("%s: printed as %s, want %q", zone, back, got.Local)
		}
	}
}

func TestParse(t *testing.T) {
	const berlin = "Europe/Berlin"
	for _, c := range []struct{ text, zone, utc, local, refused string }{
		{text: "2027-03-12 19:30", zone: berlin, utc: "2027-03-12T18:30:00Z", local: "2027-03-12 19:30"},
		{text: "2027-07-12T19:30:05", zone: berlin, utc: "2027-07-12T17:30:05Z", local: "2027-07-12 19:30:05"},
		{text: "2027-03-12T19:30:00+05:30", zone: berlin, utc: "2027-03-12T14:00:00Z"},
		{text: "2027-03-12T19:30:00.25Z", utc: "2027-03-12T19:30:00.25Z"},
		// On 2026-03-29 the clocks go from 02:00 to 03:00, on 2026-10-25 from 03:00 to 02:00.
		{text: "2026-03-29 01:59", zone: berlin, utc: "2026-03-29T00:59:00Z", local: "2026-03-29 01:59"},
		{text: "2026-03-29 02:30", zone: berlin, refused: "does not exist in Europe/Berlin: the clocks go forward from 02:00 to 03:00"},
		{text: "2026-03-29 03:00", zone: berlin, utc: "2026-03-29T01:00:00Z", local: "2026-03-29 03:00"},
		{text: "2026-10-25 02:30", zone: berlin, refused: "write 2026-10-25T02:30:00+02:00 or 2026-10-25T02:30:00+01:00"},
		{text: "2026-10-25 02:30+01:00", zone: berlin, utc: "2026-10-25T01:30:00Z"},
		{text: "2026-10-25 03:00", zone: berlin, utc: "2026-10-25T02:00:00Z", local: "2026-10-25 03:00"},
		{text: "2026-10-25 10:00", refused: "needs the venue's time zone"},
		{text: "2026-10-25 10:00", zone: "Europe/Berln", refused: "no time zone"},
		{text: "2026-10-25 10:00", zone: "../../../etc/passwd", refused: "no time zone"},
		{text: "2026-10-25 10:00", zone: "tzdata.zi", refused: "no time zone"},
		{text: "2026-02-30 10:00", zone: berlin, refused: "is not a time"},
		{text: "25.10.2026 10:00", zone: berlin, refused: "is not a time"},
		{text: "1969-12-31T23:00:00Z", refused: "before 1970"},
	} {
		got, err := Parse(c.text, c.zone)
		if c.refused != "" {
			if err == nil || !strings.Contains(err.Error(), c.refused) {
				t.Errorf("%s %s: got %+v, %v; want an error with %q", c.text, c.zone, got, err, c.refused)
			}
			continue
		}
		if utc := time.UnixMilli(got.UnixMs).
			UTC().
			Format(time.RFC3339Nano); err != nil || utc != c.utc ||
			got.Local != c.local {
			t.Errorf("%s %s: got %s, %q, %v; want %s, %q", c.text, c.zone, utc, got.Local, err, c.utc, c.local)
		}
	}
}

// Every zone must load, and every local time in the coming years must either round-trip or be reported as ambiguous.
func TestAllZonesConvertBackAndForth(t *testing.T) {
	names := Names()
	if len(names) < 400 || !slices.Contains(names, "Europe/Berlin") {
		t.Fatalf("%d zones; got names = %.2000q; want len(names) >= 400, names to contain %q",
			len(names), names, "Europe/Berlin")
	}
	for _, name := range names {
		if _, err := Load(name); err != nil {
			t.Error(err)
		}
		for at := time.Date(2026, 1, 1, 0, 30, 0, 0, time.UTC); at.Year() < 2028; at = at.Add(101 * time.Hour) {
			local := In(at.UnixMilli(), name).Format("2006-01-02 15:04")
			got, err := Parse(local, name)
			if got.UnixMs != at.UnixMilli() &&
				(err == nil || !strings.Contains(err.Error(), at.In(In(0, name).Location()).Format(time.RFC3339))) {
				t.Fatalf("%s: %s is %d, want %d: %v", name, local, got.UnixMs, at.UnixMilli(), err)
			}
		}
	}
}

func TestSystemDataReleases(t *testing.T) {
	for _, c := range []struct {
		folder fstest.MapFS
		want   string
	}{
		{fstest.MapFS{"tzdata.zi": {Data: []byte("# version 2027a\n# redo posix_only\n")}}, "2027a"},
		{fstest.MapFS{"+VERSION": {Data: []byte("2025b\n")}}, "2025b"},
		{fstest.MapFS{}, ""},
	} {
		if got := system(c.folder).release; got != c.want {
			t.Errorf("got release %q, want %q", got, c.want)
		}
	}
	order := []string{"", "2025b", "2025c", "2026a", "2026z", "2026za", "2027a"}
	for i, a := range order {
		for j, b := range order {
			if isNewer(a, b) != (i > j) {
				t.Errorf("%q is newer than %q: %v, want %v", a, b, isNewer(a, b), i > j)
			}
		}
	}
	if embedded().release < "2026f" {
		t.Errorf("the binary has release %q, want at least %q", embedded().release, "2026f")
	}
}

func TestStartOfDay(t *testing.T) {
	for _, c := range []struct{ day, zone, want string }{
		{"2026-03-29", "Europe/Berlin", "2026-03-28T23:00:00Z"},
		{"2026-03-30", "Europe/Berlin", "2026-03-29T22:00:00Z"},
		{"2025-09-07", "America/Santiago", "2025-09-07T04:00:00Z"}, // this day began at 01:00
		{"2026-01-01", "Pacific/Kiritimati", "2025-12-31T10:00:00Z"},
		{"2026-01-01", "", "2026-01-01T00:00:00Z"},
	} {
		day, _ := time.Parse(time.DateOnly, c.day)
		if got := time.UnixMilli(StartOfDay(day, c.zone)).UTC().Format(time.RFC3339); got != c.want {
			t.Errorf("%s begins in %q at %s, want %s", c.day, c.zone, got, c.want)
		}
	}
}
