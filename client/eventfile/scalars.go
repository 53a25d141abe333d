package eventfile

import (
	"fmt"
	"math"
	"strconv"
	"strings"
	"time"

	"go.yaml.in/yaml/v3"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
)

// This file has the YAML types for durations and percentages. Their values are validated by the schema before decoding.

// duration is a time span in milliseconds, written like 5m or 1h30m.
type duration uint32

// noDuration represents the keyword "none", which some duration fields accept to turn a feature off.
const noDuration duration = math.MaxUint32

func parseDuration(text string) (duration, error) {
	d, err := time.ParseDuration(text)
	if err != nil || d < time.Millisecond || d%time.Millisecond != 0 || d > eventspec.DurationMsMax*time.Millisecond {
		return 0, fmt.Errorf("%q is not a time like 5m or 90s, between 1ms and 24h", text)
	}
	return duration(d / time.Millisecond), nil
}

func (d *duration) UnmarshalYAML(n *yaml.Node) (err error) {
	if n.Value == "none" {
		*d = noDuration
		return nil
	}
	*d, err = parseDuration(n.Value)
	return err
}

// MarshalYAML implements yaml.Marshaler.
func (d duration) MarshalYAML() (any, error) {
	if d == noDuration {
		return "none", nil
	}
	return (time.Duration(d) * time.Millisecond).String(), nil
}

// percent is a percentage, stored in hundredths of a percent. For example, 7.5 in the file is stored as 750.
type percent uint16

func parsePercent(text string) (percent, error) {
	whole, fraction, _ := strings.Cut(text, ".")
	bps, err := strconv.ParseUint(whole+(fraction + "00")[:2], 10, 16)
	if err != nil || len(fraction) > 2 || whole == "" || bps > eventspec.BpsMax {
		return 0, fmt.Errorf("%q is not a percentage from 0 to 100 with at most two decimals", text)
	}
	return percent(bps), nil
}

func (p *percent) UnmarshalYAML(n *yaml.Node) (err error) {
	*p, err = parsePercent(n.Value)
	return err
}

// MarshalYAML implements yaml.Marshaler.
func (p percent) MarshalYAML() (any, error) {
	return strings.TrimSuffix(strings.TrimRight(fmt.Sprintf("%d.%02d", p/100, p%100), "0"), "."), nil
}
