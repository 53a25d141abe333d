package eventfile

import (
	"cmp"
	"fmt"
	"math"
	"regexp"
	"strconv"
	"strings"
	"time"

	"go.yaml.in/yaml/v3"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
)

// This file has durations and percentages. Their values are validated by the schema before decoding.

// checkDuration checks a time span, written like 5m or 1h30m.
func checkDuration(text string) error {
	d, err := time.ParseDuration(text)
	if err != nil || d < time.Millisecond || d%time.Millisecond != 0 || d > eventspec.DurationMsMax*time.Millisecond {
		return fmt.Errorf("%q is not a duration like 5m or 90s, above zero and up to 24h", text)
	}
	return nil
}

func milliseconds(ms uint32) time.Duration { return time.Duration(ms) * time.Millisecond }

// Period is a length of time that can have days of 24 hours, and can be zero: "2d", "1d12h", "5m" or "0".
type Period string

const dayMs = 24 * 60 * 60 * 1000

var periodPattern = regexp.MustCompile(`^(?:([0-9]{1,4})d)?([0-9].*)?$`)

// Milliseconds returns the period's length, or 0 if it is empty. One that is too long for the result gives its largest value.
func (p Period) Milliseconds() (uint32, error) {
	ms, err := p.longMilliseconds()
	return uint32(min(ms, math.MaxUint32)), err
}

func (p Period) longMilliseconds() (int64, error) {
	invalid := fmt.Errorf("%q is not a duration like 2d, 12h or 5m", p)
	parts := periodPattern.FindStringSubmatch(string(p))
	if parts == nil {
		return 0, invalid
	}
	days, _ := strconv.ParseInt(parts[1], 10, 64) // 0 without days
	rest, err := time.ParseDuration(cmp.Or(parts[2], "0"))
	if err != nil || rest%time.Millisecond != 0 {
		return 0, invalid
	}
	return days*dayMs + rest.Milliseconds(), nil
}

// PeriodOf is the inverse of Period.Milliseconds.
func PeriodOf(ms uint32) Period { return periodOf(int64(ms)) }

func periodOf(ms int64) Period {
	text := ""
	for _, unit := range []struct {
		name string
		ms   int64
	}{{"d", dayMs}, {"h", 3_600_000}, {"m", 60_000}, {"s", 1000}, {"ms", 1}} {
		if ms >= unit.ms {
			text += fmt.Sprint(ms/unit.ms, unit.name)
			ms %= unit.ms
		}
	}
	return Period(cmp.Or(text, "0"))
}

// DurationOrNone is a time.Duration, or None.
type DurationOrNone time.Duration

// None turns off what would otherwise take the default duration. A file writes it as "none".
const None DurationOrNone = -1

func durationOrNone(ms uint32, none bool) DurationOrNone {
	if none {
		return None
	}
	return DurationOrNone(milliseconds(ms))
}

// split is the inverse of durationOrNone.
func (d DurationOrNone) split() (ms uint32, none bool) {
	return uint32(time.Duration(d).Milliseconds()), d == None // None is less than a millisecond
}

// UnmarshalYAML implements yaml.Unmarshaler.
func (d *DurationOrNone) UnmarshalYAML(n *yaml.Node) error {
	if n.Value == "none" {
		*d = None
		return nil
	}
	return n.Decode((*time.Duration)(d))
}

// MarshalYAML implements yaml.Marshaler.
func (d DurationOrNone) MarshalYAML() (any, error) {
	if d == None {
		return "none", nil
	}
	return time.Duration(d), nil
}

// CountOrNone is a number from 1 to 65,535, NoLimit, or 0 for the default.
type CountOrNone int32

// NoLimit turns off a limit. A file writes it as "none".
const NoLimit CountOrNone = -1

// UnmarshalYAML implements yaml.Unmarshaler.
func (c *CountOrNone) UnmarshalYAML(n *yaml.Node) error {
	if n.Value == "none" {
		*c = NoLimit
		return nil
	}
	return n.Decode((*int32)(c))
}

// MarshalYAML implements yaml.Marshaler.
func (c CountOrNone) MarshalYAML() (any, error) {
	if c == NoLimit {
		return "none", nil
	}
	return int32(c), nil
}

// Percent is a percentage from 0 to 100 with at most two decimals, such as "19" or "7.5".
type Percent string

// bps returns the percentage in hundredths of a percent.
func (p Percent) bps() (uint64, error) {
	whole, fraction, _ := strings.Cut(string(p), ".")
	bps, err := strconv.ParseUint(whole+(fraction + "00")[:2], 10, 16)
	if err != nil || len(fraction) > 2 || whole == "" || bps > eventspec.BpsMax {
		return 0, fmt.Errorf("%q is not a percentage from 0 to 100 with at most two decimals", p)
	}
	return bps, nil
}

func formatPercent(bps uint64) Percent {
	return Percent(strings.TrimSuffix(strings.TrimRight(fmt.Sprintf("%d.%02d", bps/100, bps%100), "0"), "."))
}
