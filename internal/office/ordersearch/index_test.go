package ordersearch

import (
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/client/email"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
	"github.com/holdfast-db/holdfast/internal/store/person"
)

// indexOf returns an index whose event 1 has an order for each person.
func indexOf(people ...person.Person) (*Index, *indexedEvent) {
	x := &Index{size: new(atomic.Int64)}
	x.setEvents([]query.EventWithOrders{{ID: 1}})
	e := x.events[1]
	e.hasBegun = true
	for i := range people {
		x.put(e, uint32(i), entry{people: []foldedPerson{foldPerson(&people[i])}})
	}
	return x, e
}

func TestAFilterSelectsWhatAScanFinds(t *testing.T) {
	firstNames := []string{"Jürgen", "Zoë", "Li", "Anna-Lena", "Søren", "Łukasz", "Ян", "美咲", "Christopher", "Jo"}
	surnames := []string{"Großmann", "O’Neill", "Wei", "Meier", "Mayer", "Müller", "van der Berg", "Иванов", "Schmidt", "Featherstonehaugh"}
	var people []person.Person
	for i, first := range firstNames {
		for _, last := range surnames {
			people = append(people, person.Person{Name: first + " " + last, Email: email.MustParse(strings.Repeat("x", i+1) + "@müller.example")})
		}
	}
	texts := []string{"mueller", "muller jurgen", "Berg, Jo", "maier", "oneill", "o'neil", "schmitt", "kristofer", "fetherstonehaug", "lena",
		"ross", "i", "xx@müller.example", "xxxx@müler.example", "xn--mller", "soeren", "иваноф", "nobody", ","}
	x, e := indexOf(people...)
	for _, text := range slices.Concat(texts, firstNames, surnames) {
		filter, err := x.Filter(text)
		if err != nil {
			t.Fatal(err)
		}
		var all, exact []uint32
		for i := range people {
			fits := likenessOf(nameWords(text), &people[i])
			if fits != unlike {
				all = append(all, uint32(i))
			}
			if fits == same {
				exact = append(exact, uint32(i))
			}
		}
		if got := filter.positions(e, 0, len(people)); !slices.Equal(got, all) {
			t.Errorf("%q selects %v, want %v", text, got, all)
		}
		filter.OnlyExact = true
		if got := filter.positions(e, 0, len(people)); !slices.Equal(got, exact) {
			t.Errorf("%q selects %v without the similar ones, want %v", text, got, exact)
		}
	}
}

func TestNothingOfAChangedOrderStays(t *testing.T) {
	x, _ := indexOf(person.Person{Name: "Eve Erased", Email: email.MustParse("secret@example.org")}, person.Person{Name: "Eve Stays"})
	x.forget([]query.OrderChange{{Number: 1, Event: 1, Position: 0}})

	want, _ := indexOf(person.Person{}, person.Person{Name: "Eve Stays"})
	if !slices.EqualFunc(x.table.bits[:], want.table.bits[:], slices.Equal) || x.table.groups[0][0].people != nil {
		t.Error("the order's row is not empty")
	}
	var words []string
	for _, w := range x.table.names.words {
		words = append(words, w.text)
	}
	slices.Sort(words)
	if !slices.Equal(words, []string{"eve", "stays"}) || len(x.table.names.position) != len(words) {
		t.Errorf("the vocabulary is %q", words)
	}

	x.setEvents(nil)
	if len(x.table.names.words) > 0 || x.size.Load() != 0 {
		t.Errorf("without its event, the index has %d words and %d rows", len(x.table.names.words), x.size.Load())
	}
}

func TestComingDatesAreSortedBeforePastOnes(t *testing.T) {
	now := time.Date(2031, 3, 14, 22, 0, 0, 0, time.UTC)
	var events []query.EventWithOrders
	for i, days := range []int{-30, 30, 0, -2, 2} {
		starts := now.AddDate(0, 0, days).Add(-time.Hour)
		events = append(events, query.EventWithOrders{ID: holdfast.EventID(i + 1), StartsMs: starts.UnixMilli(),
			EndsMs: starts.Add(3 * time.Hour).UnixMilli()})
	}
	events = append(events, query.EventWithOrders{ID: 6})
	SortByDate(events, now)
	var ids []holdfast.EventID
	for _, e := range events {
		ids = append(ids, e.ID)
	}
	if want := []holdfast.EventID{3, 5, 2, 6, 4, 1}; !slices.Equal(ids, want) {
		t.Errorf("the order is %v, want %v", ids, want)
	}
}
