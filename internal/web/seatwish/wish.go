// Package seatwish has a buyer's wish for seats as the API, the cookies and the pages' addresses carry it, and the
// choices that a buyer gets instead of a refused one. See docs/concepts/admission.md.
package seatwish

import (
	"fmt"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/apierror"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
)

// Wish asks for the best tickets, seats or standing tickets, that meet all its conditions.
type Wish struct {
	Count       int  `json:"count,omitempty"`       // needed unless there are tickets
	Wheelchairs int  `json:"wheelchairs,omitempty"` // how many of the tickets are wheelchair spaces
	AllowSplit  bool `json:"allow_split,omitempty"` // accept seats that are not adjacent
	// The most that one ticket may cost, with fees and tax; 0 means no limit.
	PriceMaxMinor int64 `json:"price_max_minor,omitempty"`
	// At most 7 sections, in order of preference; none means any.
	Sections   []int `json:"sections,omitempty"`
	OrAnywhere bool  `json:"or_anywhere,omitempty"` // if none of the sections has the tickets, take any other
	// Quantities of ticket types, all or none, instead of the fields above.
	Tickets []TicketQuantity `json:"tickets,omitempty"`
	// At most 7 names of the show's dates, in order of preference; none means the event that is asked.
	Dates     []string `json:"dates,omitempty"`
	OrAnyDate bool     `json:"or_any_date,omitempty"` // if none of them has the tickets, take another date of the waiting room or ballot
}

// TicketQuantity asks for a quantity of one ticket type.
type TicketQuantity struct {
	Section int `json:"section"`
	Count   int `json:"count"`
}

// DatesMax limits Wish.Dates.
const DatesMax = 7

// TicketCount returns how many tickets the wish is for.
func (w *Wish) TicketCount() int {
	count := w.Count
	for _, quantity := range w.Tickets {
		count += quantity.Count
	}
	return count
}

// Selections validates the wish, and converts it for the client. An error names the JSON field.
func (w *Wish) Selections() (list client.IndexSelections, err error) {
	isNoName := func(name string) bool {
		return name == "" || len(name) > holdfast.NameBytesMax || strings.Trim(name, "abcdefghijklmnopqrstuvwxyz0123456789-") != ""
	}
	switch {
	case len(w.Dates) > DatesMax || slices.ContainsFunc(w.Dates, isNoName):
		return list, apierror.Invalid("wish.dates", "give the names of at most %d dates", DatesMax)
	case len(w.Tickets) == 0:
		wish, err := w.selection()
		list.AddWish(wish)
		return list, err
	case w.Count != 0 || w.Wheelchairs != 0 || w.PriceMaxMinor != 0 || len(w.Sections) > 0:
		return list, apierror.Invalid("wish.tickets", "only dates can go with them")
	case len(w.Tickets) > wishSectionsMax:
		return list, apierror.Invalid("wish.tickets", "%d ticket types were given; give at most %d", len(w.Tickets), wishSectionsMax)
	}
	for _, quantity := range w.Tickets {
		if quantity.Count < 1 || quantity.Count > holdfast.UnitsPerHoldMax || quantity.Section < 0 || quantity.Section >= int(holdfast.AnySection) {
			return list, apierror.Invalid("wish.tickets", "each needs a section, and a count of 1 to %d", holdfast.UnitsPerHoldMax)
		}
		list.AddGeneral(uint8(quantity.Count), holdfast.SectionIndex(quantity.Section))
	}
	return list, nil
}

// On returns a valid wish with the numbers that its sections have on another date. ok is false if that date has none of
// the sections that the wish insists on, or no wheelchair spaces that it needs.
func (w Wish) On(from, to *eventspec.Spec) (_ Wish, ok bool) {
	find := func(section int) int {
		if section >= len(from.Sections) {
			return -1
		}
		return to.SameSection(from, &from.Sections[section])
	}
	if w.Wheelchairs > 0 && to.Accessible.Allocation == holdfast.Public && from != to {
		return w, false
	}
	wanted := w.Sections
	w.Sections = nil
	for _, section := range wanted {
		if at := find(section); at >= 0 {
			w.Sections = append(w.Sections, at)
		}
	}
	w.Tickets = slices.Clone(w.Tickets)
	for i, quantity := range w.Tickets {
		w.Tickets[i].Section = find(quantity.Section)
		if w.Tickets[i].Section < 0 {
			return w, false
		}
	}
	return w, len(wanted) == 0 || len(w.Sections) > 0 || w.OrAnywhere
}

func (w *Wish) selection() (out client.IndexWish, err error) {
	switch {
	case w.Count < 1 || w.Count > holdfast.UnitsPerHoldMax:
		return out, apierror.Invalid("wish.count", "the count is %d, but must be 1 to %d",
			w.Count, holdfast.UnitsPerHoldMax)
	case w.Wheelchairs < 0 || w.Wheelchairs > w.Count:
		return out, apierror.Invalid("wish.wheelchairs", "the number of wheelchair spaces is %d, but must be 0 to %d",
			w.Wheelchairs, w.Count)
	case w.PriceMaxMinor < 0:
		return out, apierror.Invalid("wish.price_max_minor", "the maximum price is %d, but cannot be negative",
			w.PriceMaxMinor)
	case len(w.Sections) > wishSectionsMax:
		return out, apierror.Invalid("wish.sections", "%d sections were given; give at most %d",
			len(w.Sections), wishSectionsMax)
	}
	wish := client.IndexWish{Count: uint8(w.Count), Wheelchairs: uint8(w.Wheelchairs), AllowSplit: w.AllowSplit,
		PriceMaxMinor: w.PriceMaxMinor}
	for _, section := range w.Sections {
		if section < 0 || section >= int(holdfast.AnySection) {
			return out, apierror.Invalid("wish.sections", "there is no section %d", section)
		}
		wish.Sections = append(wish.Sections, holdfast.SectionIndex(section))
	}
	if w.OrAnywhere && len(w.Sections) > 0 {
		wish.Sections = append(wish.Sections, holdfast.AnySection)
	}
	return wish, nil
}

// ForWaitlist validates the wish, and writes it into a command. An error names the JSON field.
func (w *Wish) ForWaitlist(join *command.JoinWaitlist) error {
	if _, err := w.Selections(); err != nil {
		return err
	}
	switch {
	case len(w.Dates) > 0 || w.OrAnyDate:
		return apierror.Invalid("wish.dates", "each date has its own waitlist: join those of the dates that you want")
	case w.TicketCount() > holdfast.UnitsPerHoldMax:
		return apierror.Invalid("wish.tickets", "at most %d together", holdfast.UnitsPerHoldMax)
	}
	for _, quantity := range w.Tickets {
		join.Tickets = append(join.Tickets,
			command.SectionQuantity{Section: holdfast.SectionIndex(quantity.Section), Count: uint8(quantity.Count)})
	}
	if len(w.Tickets) == 0 {
		wish, _ := w.selection() // Selections has accepted it
		join.Count = wish.Count
		join.AllowSplit = wish.AllowSplit
		join.Wish = command.Wish{Sections: wish.Sections, PriceMaxMinor: wish.PriceMaxMinor, Wheelchairs: wish.Wheelchairs}
	}
	return nil
}

// wishSectionsMax leaves room in the command for "or anywhere".
const wishSectionsMax = holdfast.WishSectionsMax - 1

// Choice is something close to a refused wish that was available at the time.
type Choice struct {
	PriceMinor int64 `json:"price_minor"` // of the most expensive ticket, with fees and tax
	Wish       Wish  `json:"wish"`        // send it to hold these tickets
}

// Choices converts the choices of a refusal to wishes that the buyer can send.
func Choices(choices []holdfast.WishChoice) (out []Choice) {
	for _, c := range choices {
		wish := Wish{Count: int(c.Count), Wheelchairs: int(c.Wheelchairs), AllowSplit: !c.Adjacent,
			PriceMaxMinor: c.PriceMaxMinor()}
		if c.Section != holdfast.AnySection {
			wish.Sections = []int{int(c.Section)}
		}
		out = append(out, Choice{PriceMinor: c.PriceMinor, Wish: wish})
	}
	return out
}

// Text returns the wish as numbers between dots: count, wheelchairs, split, maximum price, anywhere, and the sections.
// Each ticket type follows as "~2x3", with the count last, each date as "~@name", and any date as "~@".
func (w *Wish) Text() string {
	bit := map[bool]int{true: 1}
	text := fmt.Sprintf("%d.%d.%d.%d.%d", w.Count, w.Wheelchairs, bit[w.AllowSplit], w.PriceMaxMinor, bit[w.OrAnywhere])
	for _, section := range w.Sections {
		text += "." + strconv.Itoa(section)
	}
	for _, quantity := range w.Tickets {
		text += fmt.Sprintf("~%dx%d", quantity.Section, quantity.Count)
	}
	for _, date := range w.Dates {
		text += "~@" + date
	}
	if w.OrAnyDate {
		text += "~@"
	}
	return text
}

// FromForm reads the fields of the template "wishfields" for an event. The result may be invalid: see Wish.Selections.
func FromForm(form url.Values, spec *eventspec.Spec) Wish {
	number := func(field string) int {
		n, _ := strconv.Atoi(form.Get(field))
		return n
	}
	w := Wish{Count: max(number("count"), number("wheelchairs")), Wheelchairs: number("wheelchairs"),
		AllowSplit: form.Get("together") == "", PriceMaxMinor: int64(number("price")),
		OrAnywhere: form.Get("anywhere") != ""}
	for _, field := range form["section"] {
		section, err := strconv.Atoi(field)
		if err != nil {
			break // "any section" ends the list
		}
		w.Sections = append(w.Sections, section)
	}
	w.Dates = slices.DeleteFunc(slices.Clone(form["date"]), func(name string) bool { return name == "" })
	w.OrAnyDate = form.Get("any_date") != "" || form.Has("date") && len(w.Dates) == 0
	for section := range spec.Sections {
		if count := number("tickets-" + strconv.Itoa(section)); count != 0 {
			w.Tickets = append(w.Tickets, TicketQuantity{Section: section, Count: count})
		}
	}
	return w
}

// Parse reverses Wish.Text. It returns nil unless text is a valid wish for the event.
func Parse(text string, spec *eventspec.Spec) *Wish {
	var n []int
	parts := strings.Split(text, "~")
	for field := range strings.SplitSeq(parts[0], ".") {
		number, err := strconv.Atoi(field)
		if err != nil {
			return nil
		}
		n = append(n, number)
	}
	if len(n) < 5 {
		return nil
	}
	w := &Wish{Count: n[0], Wheelchairs: n[1], AllowSplit: n[2] != 0, PriceMaxMinor: int64(n[3]),
		OrAnywhere: n[4] != 0, Sections: n[5:]}
	unknown := func(section int) bool { return section >= len(spec.Sections) }
	for _, part := range parts[1:] {
		var quantity TicketQuantity
		if date, isDate := strings.CutPrefix(part, "@"); isDate && date == "" {
			w.OrAnyDate = true
		} else if isDate {
			w.Dates = append(w.Dates, date)
		} else if _, err := fmt.Sscanf(part, "%dx%d", &quantity.Section, &quantity.Count); err != nil || unknown(quantity.Section) {
			return nil
		} else {
			w.Tickets = append(w.Tickets, quantity)
		}
	}
	if _, err := w.Selections(); err != nil || slices.ContainsFunc(w.Sections, unknown) {
		return nil
	}
	return w
}
