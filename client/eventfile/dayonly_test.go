package eventfile

import (
	"strings"
	"testing"
)

func TestOnlyAStartCanLackItsTime(t *testing.T) {
	single, _, _ := strings.Cut(showFile, "dates:\n")
	spec := read(t, single+"starts: 2027-03-12\n")
	if starts := spec.Details.Starts; !starts.DayOnly || starts.Local != "2027-03-12 00:00" {
		t.Errorf("the start is %+v, want the day alone", starts)
	}
	roundTrip(t, spec)

	show, err := Parse("x.yaml", []byte(single+"dates: [{starts: 2027-03-12}, {starts: 2027-03-19 19:30}]\n"))
	must(t, err)
	if dates := show.Events(); dates[0].Name != "hamlet-2027-03-12" || !dates[0].Details.Starts.DayOnly || dates[1].Details.Starts.DayOnly {
		t.Errorf("the dates are %+v", show.Show().Dates)
	}

	refused(t, single+"starts: 2027-03-12\ndoors: 2027-03-11 23:00\n", "the start has no time yet")
	refused(t, single+"starts: 2027-03-12 19:30\nends: 2027-03-13\n", "is not a time like")
	refused(t, single+"dates: [{starts: 2027-03-12, on_sale: 2027-01-01}]\n", "is not a time like")
}
