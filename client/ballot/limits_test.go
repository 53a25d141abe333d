package ballot

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"
)

// dateLine has a row of five seats.
func dateLine(event int) string {
	return fmt.Sprintf(`{"date":{"event":%d,"price_types":[{}],"tiers":[{"prices":[{"minor":[1]}]}],`+
		`"sections":[{"rows":[{"runs":[{"seats":5}]}]}]}}`+"\n", event)
}

func entryLine(id int, wish string) string {
	return fmt.Sprintf(`{"entry":"%032x","wish":{%s}}`+"\n", id, wish)
}

// In each case, the first line fits, and the second is one too many.
func TestTheLineBeyondALimitIsRefused(t *testing.T) {
	twoDates := dateLine(1) + dateLine(2)
	twoEntries := entryLine(1, `"count":1`) + entryLine(2, `"count":2`)
	choices := func(list, element string) string {
		most := list + ":[" + element + strings.Repeat(","+element, choicesMax-1)
		return entryLine(1, most+"]") + entryLine(2, most+","+element+"]")
	}
	for name, c := range map[string]struct {
		before       sealed
		lines, field string
		limit        int64
	}{
		"dates":           {sealed{dates: slices.Repeat([]*date{{}}, datesMax-1)}, twoDates, "date", datesMax},
		"entries":         {sealed{entries: make([]entry, entriesMax-1, entriesMax)}, twoEntries, "entry", entriesMax},
		"bytes of dates":  {sealed{keptBytes: sealedMax - int64(len(twoDates)/2)}, twoDates, "date", sealedMax},
		"bytes of wishes": {sealed{keptBytes: sealedMax - int64(len(twoEntries)/2)}, twoEntries, "entry", sealedMax},
		"wished sections": {sealed{}, choices(`"count":1,"sections"`, `"a"`), "entry.wish", choicesMax},
		"wished dates":    {sealed{}, choices(`"count":1,"dates"`, "1"), "entry.wish", choicesMax},
		"wished types":    {sealed{}, choices(`"tickets"`, `{"count":1}`), "entry.wish", choicesMax},
		"seats": {sealed{}, dateLine(1) + strings.Replace(dateLine(2), "5", fmt.Sprint(seatsMax-4), 1),
			"date.sections.rows.runs.seats", seatsMax},
	} {
		in := newReader(strings.NewReader(c.lines))
		err := c.before.readDates(in)
		if err == nil {
			err = c.before.readEntries(in)
		}
		e, ok := errors.AsType[*RecordError](err)
		isAtField := ok && e.Line == 2 && e.Field == c.field
		if !isAtField || !strings.Contains(err.Error(), fmt.Sprint("more than ", c.limit)) {
			t.Errorf("%s: %v, want that %s in line 2 has more than %d", name, err, c.field, c.limit)
		}
	}
}

func TestOnlyTheFirstRequestsAreShared(t *testing.T) {
	var prices []int
	for price := range sharedRequestsMax + 1 {
		prices = append(prices, price)
	}
	prices = append(prices, sharedRequestsMax-1, sharedRequestsMax)
	var lines bytes.Buffer
	for id, price := range prices {
		lines.WriteString(entryLine(id, `"count":1,"price_max_minor":`+strconv.Itoa(price)))
	}
	var s sealed
	if err := s.readEntries(newReader(&lines)); err != nil {
		t.Fatal(err)
	}
	if !slices.EqualFunc(s.entries, prices, func(e entry, price int) bool { return e.Wish.PriceMaxMinor == int64(price) }) {
		t.Fatal("not every entry has its own wish")
	}
	last := s.entries[sharedRequestsMax-1:]
	if last[0].request != last[2].request || last[1].request == last[3].request {
		t.Errorf("got %v, want that only the first and the third share a request", last)
	}
}
