package eventform

import (
	"math"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"github.com/holdfast-db/holdfast/client/eventfile"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/internal/document/locale"
	"github.com/holdfast-db/holdfast/internal/input/timezone"
)

// This file has the control for a time of the sale: a date and a time, or else a distance from the event's start.

// The names of the control's further inputs follow its own.
const (
	amountKey = ".amount"
	unitKey   = ".unit"
)

// distanceUnits are the choices for a distance, the largest first. ms is negative before the start.
var distanceUnits = []struct {
	value, text, one string
	ms               int64
}{
	{"days", locale.Message("days before the start"), locale.Message("1 day before the start"), -24 * hourMs},
	{"hours", locale.Message("hours before the start"), locale.Message("1 hour before the start"), -hourMs},
	{"minutes", locale.Message("minutes before the start"), locale.Message("1 minute before the start"), -60_000},
	{"after", locale.Message("minutes after the start"), locale.Message("1 minute after the start"), 60_000},
}

// Distance is the part of a control that makes its time relative.
type Distance struct {
	Amount string // empty for a fixed time
	Units  []Option
}

// distanceOf splits the value of a saleTime. It chooses the largest unit that needs no rounding.
func distanceOf(value string, l *locale.Locale) (fixed string, d *Distance) {
	offsetMs, isRelative, _ := eventfile.Time(value).Offset()
	chosen := 1
	if isRelative {
		chosen = 0
		for chosen < 2 && offsetMs%distanceUnits[chosen].ms != 0 {
			chosen++
		}
		if offsetMs > 0 {
			chosen = 3
		}
	}
	d = &Distance{}
	for i, unit := range distanceUnits {
		d.Units = append(d.Units, Option{Value: unit.value, Text: l.Text(unit.text), Chosen: i == chosen})
	}
	if !isRelative {
		return value, d
	}
	d.Amount = strconv.FormatFloat(math.Abs(float64(offsetMs)/float64(distanceUnits[chosen].ms)), 'f', -1, 64)
	return "", d
}

// readSaleTime returns the value of a submitted control. If both of its parts are filled in, the one that is new counts.
func (f *Form) readSaleTime(name, fixed string, posted url.Values, loaded string) string {
	typed := strings.TrimSpace(posted.Get(name + amountKey))
	if typed == "" {
		return fixed
	}
	amount, err := strconv.ParseFloat(locale.PlainDecimal(typed), 64)
	relative := ""
	for _, unit := range distanceUnits {
		if unit.value == posted.Get(name+unitKey) && err == nil && amount >= 0 && amount < 1e7 {
			relative = string(eventfile.RelativeTime(int64(math.Round(amount * float64(unit.ms)))))
		}
	}
	switch {
	case relative == "":
		f.fail(name, f.l.Text("give the time before or after the start as a number"))
	case fixed == "" || fixed == loaded:
		return relative
	case relative != loaded:
		f.fail(name, f.l.Text("give either a date or a time relative to the start"))
	}
	return fixed
}

// distanceInWords returns a relative time as the control shows it. ok is false for a fixed time.
func distanceInWords(value string, l *locale.Locale) (text string, ok bool) {
	_, d := distanceOf(value, l)
	for i, unit := range d.Units {
		if unit.Chosen && d.Amount == "1" {
			text = l.Text(distanceUnits[i].one)
		} else if unit.Chosen {
			text = d.Amount + " " + unit.Text
		}
	}
	return text, d.Amount != ""
}

// endOfPhase says when a stored phase closes if its own time is blank. That is when the next one begins, which may be before
// it opens.
func endOfPhase(f *Form, phase object) string {
	spec := f.spec
	if f.show != nil { // relative times depend on the date
		spec = new(f.show.Event(f.opened))
	}
	at := slices.IndexFunc(spec.Phases, func(p eventspec.Phase) bool { return p.Name == phase.text("name") })
	if at < 0 || at+1 == len(spec.Phases) {
		return f.l.Text("Leave blank to sell until the event is over, or until a later phase or its waiting room opens.")
	}
	next := &spec.Phases[at+1]
	begins := f.l.Date(timezone.In(next.BeginsMs(), spec.TimeZone.Name))
	if next.WaitingRoom {
		return f.l.Text("Leave blank to close when the waiting room of “{name}” opens: {time}.", "time", begins, "name", next.Name)
	}
	return f.l.Text("Leave blank to close when “{name}” opens: {time}.", "time", begins, "name", next.Name)
}
