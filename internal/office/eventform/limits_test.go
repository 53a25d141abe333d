package eventform

import (
	"fmt"
	"net/url"
	"strings"
	"testing"

	"github.com/holdfast-db/holdfast/client/eventfile"
	"github.com/holdfast-db/holdfast/internal/document/locale"
)

// formOf opens a step of an event whose file has the given fields beside those that all need.
func formOf(t *testing.T, step *Step, fields string) *Form {
	t.Helper()
	const head = "name: gala, title: Gala, currency: eur, venue: {name: Hall, time_zone: Europe/Berlin}, "
	file, err := eventfile.Parse("test", []byte("{"+head+fields+"}"))
	if err != nil {
		t.Fatal(err)
	}
	form, err := New(step, file, "", locale.English)
	if err != nil {
		t.Fatal(err)
	}
	return form
}

func sections(count int) string {
	return fmt.Sprintf("tiers: [{name: all, price: 1}], sections: [{names: 1-%d, tier: all, capacity: 5}]", count)
}

// newSections returns what a browser posts for new rows of the step SeatingPlan.
func newSections(count int, name func(i int) string) url.Values {
	posted := url.Values{}
	for i := range count {
		id := fmt.Sprint(newRow, i+1)
		posted.Add("sections", id)
		posted.Set(rowName("sections", id)+".name", name(i))
		posted.Set(rowName("sections", id)+".tier", "all")
		posted.Set(rowName("sections", id)+".capacity", "5")
	}
	return posted
}

func TestNoNewRowIsLostWithoutAMessage(t *testing.T) {
	read := func(rows int) *Form {
		f := formOf(t, SeatingPlan, sections(2))
		f.Read(newSections(rows, func(i int) string { return fmt.Sprint("Box ", i) }))
		return f
	}
	full := read(newRowsMax)
	if file, ok := full.Build(); !ok || len(file.Spec.Sections) != 2+newRowsMax {
		t.Fatalf("got %d sections and %v, want %d", len(file.Spec.Sections), full.Mistakes(), 2+newRowsMax)
	}
	full.Add("sections")
	for name, f := range map[string]*Form{"added": full, "posted": read(newRowsMax + 1)} {
		rows := len(f.rows["sections"])
		if rows != 2+newRowsMax || !strings.Contains(fmt.Sprint(f.Mistakes()), "at most 100") {
			t.Errorf("one more row is %s: got %d rows and %v, want a refusal", name, rows, f.Mistakes())
		}
	}
}

// Each round finds one name that is too long.
func TestAFormWithManyMistakesShowsTheFirst(t *testing.T) {
	f := formOf(t, SeatingPlan, sections(2))
	f.Read(newSections(roundsMax+1, func(i int) string { return fmt.Sprintf("%0200d", i) }))
	if _, ok := f.Build(); ok || len(f.Mistakes()) != roundsMax {
		t.Errorf("got %t and %v, want %d mistakes", ok, f.Mistakes(), roundsMax)
	}
}

func TestSectionsThatAreTooManyToListAreKept(t *testing.T) {
	for count, want := range map[int]int{sectionsShownMax: sectionsShownMax, sectionsShownMax + 1: 0} {
		f := formOf(t, SeatingPlan, sections(count))
		f.Read(url.Values{"saved": {f.Saved()}})
		file, _ := f.Build()
		if listed := len(f.rows["sections"]); listed != want || len(file.Spec.Sections) != count {
			t.Errorf("of %d sections, %d are listed and %d kept, want %d and all", count, listed, len(file.Spec.Sections), want)
		}
	}
}

func TestADateKeepsAPriceForWhichItHasNoInput(t *testing.T) {
	var tiers string
	for i := range dateColumnsMax + 1 {
		tiers += fmt.Sprintf("{name: t%d, price: 10, quantity: 5},", i+1)
	}
	f := formOf(t, OneDate, "tiers: ["+tiers+`], dates: [{name: may, starts: 2091-05-02 21:00},
  {name: june, starts: 2091-06-02 21:00, prices: {t9: 19}}]`)
	f.openedName = "june"
	f.Read(url.Values{"dates[june].price.t8": {"18"}, "dates[june].price.t9": {"1"}})
	file, ok := f.Build()
	if !ok {
		t.Fatal(f.Mistakes())
	}
	if june := file.Events()[1].Tiers; june[7].PriceMinor != 18_00 || june[8].PriceMinor != 19_00 {
		t.Errorf("got %+v, want the prices 18.00 and 19.00", june[7:])
	}
}

func TestALongSlugIsCut(t *testing.T) {
	start := strings.Repeat("a", 39)
	for end, want := range map[string]string{"b": "b", "éc": "e", " b": ""} {
		if got := ShortName(start + end); got != start+want {
			t.Errorf("%s becomes %s, want %s", start+end, got, start+want)
		}
	}
}
