package eventfile

import (
	"fmt"
	"strconv"
	"strings"
	"testing"
	"testing/fstest"
	"time"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// listOf returns a list of n entries, in which # is the entry's number and @ a date that follows the one before.
func listOf(n int, entry string) string {
	var entries []string
	for i := 1; i <= n; i++ {
		date := time.Date(2027, 5, i, 0, 0, 0, 0, time.UTC).Format(time.DateOnly)
		entries = append(entries, strings.NewReplacer("#", strconv.Itoa(i), "@", date).Replace(entry))
	}
	return "[" + strings.Join(entries, ", ") + "]"
}

func TestFilesCanHaveExactlyWhatTheLimitsAllow(t *testing.T) {
	const (
		head     = "name: gala\ncurrency: eur\nvenue: {time_zone: Europe/Berlin}\n"
		tiers    = "tiers: [{name: all, price: 10}]\n"
		sections = "sections: [{name: Floor, tier: all, capacity: 100}]\n"
		whole    = head + tiers + sections
		ballot   = "phases: [{name: a, opens: 2027-01-12 10:00, ballot: {closes: 2027-01-19 22:00}}]\n"
	)
	// Each file has the %s once: for a list of that many entries, or else for the number itself.
	for name, c := range map[string]struct {
		limit       int
		file, entry string
	}{
		"phases":        {eventspec.PhasesMax, whole + "phases: %s", "{name: p#, opens: @ 10:00}"},
		"days":          {holdfast.DaysMax, whole + "days: %s", "{name: d#, starts: @ 10:00, ends: @ 20:00}"},
		"dates":         {eventspec.DatesMax, whole + "dates: %s", "{starts: @ 20:00}"},
		"price classes": {eventspec.PriceClassesMax, whole + "dates: [{starts: 2027-01-12 20:00}]\nprice_classes: %s", "{name: c#}"},
		"entrances":     {eventspec.EntrancesMax, whole + "entrances: %s", "{name: e#}"},
		"sites":         {eventspec.EmbedSitesMax, whole + "embed: %s", "'https://s#.example.org'"},
		"performers":    {eventspec.PerformersMax, whole + "performers: %s", "p#"},
		"price types":   {eventspec.PriceTypesMax, whole + "price_types: %s", "{name: t#}"},
		"questions":     {eventspec.QuestionsMax, whole + "questions: %s", "{name: q#, label: Why, type: text}"},
		"allocations": {eventspec.AllocationsMax, whole + "allocations: %s",
			"{name: a#, seats: [{section: Floor, units: #-#}]}"},
		"price steps": {eventspec.PriceStepsMax, head + sections + "tiers: [{name: all, price: 10, steps: %s}]",
			"{name: s#, price: 5, until: @ 10:00}"},
		"payment methods": {eventspec.PaymentMethodsMax, whole + "checkout: {mode: test, account: acct, methods: %s}", "m#"},
		"promotion codes": {eventspec.PromosMax, whole + "checkout: {mode: test, account: acct, promos: %s}",
			"{code: CODE#, percent: 10}"},
		"add-ons of an order": {eventspec.AddOnsPerOrderMax,
			whole + "add_ons: [{name: Parking, price: 5, stock: 100, per_order: %s}]", ""},
		"seats of a ballot": {eventspec.BallotUnitsMax,
			head + tiers + ballot + "sections: [{name: Floor, tier: all, capacity: %s}]", ""},
	} {
		for n := c.limit - 1; n <= c.limit+1; n++ {
			value := strconv.Itoa(n)
			if c.entry != "" {
				value = listOf(n, c.entry)
			}
			_, err := Parse("event.yaml", fmt.Appendf(nil, c.file, value))
			switch {
			case n <= c.limit && err != nil:
				t.Errorf("%d %s are refused: %.300v", n, name, err)
			case n > c.limit && (err == nil || !strings.Contains(err.Error(), strconv.Itoa(c.limit))):
				t.Errorf("%d %s: %.300v, want an error that names the limit of %d", n, name, err, c.limit)
			}
		}
	}
}

func TestAFileOfTheLargestSizeIsRead(t *testing.T) {
	text := smallest + "#" + strings.Repeat("x", BytesMax-len(smallest)-1)
	_, err := Parse("event.yaml", []byte(text))
	must(t, err)
	if _, err := Parse("event.yaml", []byte(text+"x")); err == nil {
		t.Error("a file with one byte more is read too")
	}
}

func TestOnlyTheFirstErrorsAreListed(t *testing.T) {
	for _, n := range []int{errorsMax - 1, errorsMax, errorsMax + 1, errorsKeptMax + 1} {
		text := smallest
		for i := range n {
			text += fmt.Sprintf("unknown%d: 1\n", i)
		}
		_, err := Parse("event.yaml", []byte(text))
		if listed := strings.Count(fmt.Sprint(err), "no such field"); listed != min(n, errorsMax) {
			t.Errorf("%d of %d errors are listed, want %d", listed, n, min(n, errorsMax))
		}
	}
}

func TestRangesExpandToALimitedNumberOfLabels(t *testing.T) {
	for _, text := range []string{"1-%d", "1-9, 10-%d"} {
		labels, err := expandLabels(fmt.Sprintf(text, labelsMax))
		must(t, err)
		if _, err := expandLabels(fmt.Sprintf(text, labelsMax+1)); err == nil {
			t.Errorf("%s expands to one label more than the limit", text)
		}
		n, written := leadingLabelRange(append(labels, strconv.Itoa(labelsMax+1)))
		if n != labelsMax || written != fmt.Sprint("1-", labelsMax) {
			t.Errorf("%d labels are written as %s, want the longest range that can be read", n, written)
		}
	}
}

func TestTheDatesOfAShowHaveALimitedNumberOfSeats(t *testing.T) {
	const dates = 128
	parse := func(seats int) error {
		_, err := Parse("event.yaml", fmt.Appendf(nil, `{name: gala, currency: eur, venue: {time_zone: Europe/Berlin},
  tiers: [{name: all, price: 10}], sections: [{name: Floor, tier: all, capacity: %d}], dates: %s}`,
			seats, listOf(dates, "{starts: @ 20:00}")))
		return err
	}
	must(t, parse(showUnitsMax/dates))
	want := fmt.Sprint("seats across all dates, at most ", showUnitsMax)
	if err := parse(showUnitsMax/dates + 1); !strings.Contains(fmt.Sprint(err), want) {
		t.Errorf("one more seat on each date: %v, want %q", err, want)
	}
}

func TestThePlansOfAShowAreCountedTogether(t *testing.T) {
	oneSeat := eventspec.SeatingPlan{Sections: []eventspec.Section{{Capacity: 1}}}
	for name, fill := range map[string]func(*reader){
		"seats": func(f *reader) { f.planUnits = showUnitsMax - 1 },
		"rows":  func(f *reader) { f.planParts = showPartsMax - 1 },
	} {
		f, _ := readPlanFile("plan.yaml", []byte("tiers: [all]\nsections: [{name: Floor, tier: all, capacity: 1}]"),
			[]eventspec.Tier{{Name: "all"}})
		fill(f)
		if !f.countSeats(&oneSeat, "plans[0]") || len(f.errs) > 0 {
			t.Errorf("the last of the %s is refused: %v", name, f.errs)
		}
		if f.countSeats(&oneSeat, "plans[1]") || !strings.Contains(fmt.Sprint(f.errs), "plans[1]") {
			t.Errorf("too many %s: %v, want an error at plans[1]", name, f.errs)
		}
	}
}

// The files have only zeros, so the parser refuses at once the one that it gets.
func TestAPlanThatIsTooLargeIsNotRead(t *testing.T) {
	const file = "{name: gala, currency: eur, tiers: [{name: all, price: 10}], venue: {plan: plan.yaml}}"
	zeros := make([]byte, PlanBytesMax+1)
	for _, size := range []int{PlanBytesMax, PlanBytesMax + 1} {
		_, err := ParseIn(fstest.MapFS{"plan.yaml": {Data: zeros[:size]}}, "event.yaml", []byte(file))
		if strings.Contains(fmt.Sprint(err), "KiB, at most 32768") != (size > PlanBytesMax) {
			t.Errorf("a plan of %d bytes: %.300v", size, err)
		}
	}
}
