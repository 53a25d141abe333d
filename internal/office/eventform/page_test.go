package eventform_test

// This file is a browser with a form of the editor. It tells a fileModel of each edit, and compares when it saves.

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"image"
	"image/png"
	"maps"
	"net/url"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing/fstest"

	"go.yaml.in/yaml/v3"
	"pgregory.net/rapid"

	"github.com/holdfast-db/holdfast/client/eventfile"
	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/document/locale"
	"github.com/holdfast-db/holdfast/internal/office/eventform"
)

var barn = organizer.Venue{Slug: "barn", Name: "Barn", City: "Bath", TimeZone: "Europe/Dublin"}

var photo = sync.OnceValue(func() []byte {
	var b bytes.Buffer
	_ = png.Encode(&b, image.NewGray(image.Rect(0, 0, 4, 3))) // a buffer cannot fail
	return b.Bytes()
})

func must(t rapid.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// page is a loaded form, with what has been done to it.
type page struct {
	rapid.TB
	step    *eventform.Step
	stored  eventfile.File
	model   *fileModel
	cards   []eventform.Card
	posted  url.Values       // what the browser would send now
	image   []byte           // the file that it would upload
	entries map[string]block // the model's entry for each row, by the row's anchor
	touched map[string]bool  // the inputs that have been edited; a user edits each once
	numbers *int             // counts the uses of {n}
	done    []string
}

// A place is an input on a page.
type place struct {
	eventform.Input
	control
	list       string
	row        eventform.Row
	label, key string // see labelOf
}

func openPage(t rapid.TB, step *eventform.Step, stored eventfile.File, numbers *int) *page {
	var described yaml.Node
	var file block
	must(t, described.Encode(stored.Describe()))
	must(t, described.Decode(&file))
	if step == eventform.Dates {
		listOwnDate(file)
	}
	p := &page{TB: t, step: step, stored: stored, numbers: numbers, model: &fileModel{stored: file}}
	p.show(p.newForm())
	return p.fresh()
}

// fresh returns a copy of a page that has not been edited.
func (p *page) fresh() *page {
	next := *p
	next.model = newFileModel(p.model.stored)
	next.posted = maps.Clone(p.posted)
	next.touched = map[string]bool{}
	next.entries = map[string]block{}
	for _, card := range p.cards {
		for i, row := range card.Rows {
			next.entries[row.Anchor] = next.model.file
			if card.List == "dates" { // they are sorted, or only one is shown
				i = slices.IndexFunc(entries(next.model.file, card.List), func(date block) bool { return date["name"] == row.ID })
			}
			if card.List != "" {
				next.entries[row.Anchor] = entries(next.model.file, card.List)[i]
			}
		}
	}
	return &next
}

// datesOnOwnPlan returns the names of the dates that have the show's own seating plan. The editor is that of the first.
func datesOnOwnPlan(file eventfile.File) (names []string) {
	for _, date := range file.Dates {
		if date.Plan == "" {
			names = append(names, date.Name)
		}
	}
	return names
}

func (p *page) newForm() *eventform.Form {
	opened := cmp.Or(datesOnOwnPlan(p.stored)...)
	hasOwnAddress := func(d eventspec.Date) bool { return d.Venue.Name != "" && d.Plan == "" }
	if at := slices.IndexFunc(p.stored.Dates, hasOwnAddress); at >= 0 && p.step == eventform.OneDate {
		opened = p.stored.Dates[at].Name
	}
	form, err := eventform.New(p.step, p.stored, opened, locale.English)
	must(p, err)
	form.Accounts = []eventform.Option{{Value: "acct_one", Text: "First"}, {Value: "acct_two", Text: "Second"}}
	form.Methods = []string{"card", "paypal", "link"}
	form.SetVenues([]organizer.Venue{barn}, nil)
	form.SetTeam([]string{"north@example.org", "south@example.org"})
	return form
}

// submit returns the form of the request that the browser sends.
func (p *page) submit() *eventform.Form {
	form := p.newForm()
	form.Image = p.image
	form.Read(p.posted)
	return form
}

func (p *page) show(form *eventform.Form) {
	p.cards = form.Cards()
	p.posted = browserValues(form)
}

var localTime = regexp.MustCompile(`^\d{4}-\d\d-\d\dT\d\d:\d\d(:\d\d)?$`)

// browserValues returns what a browser sends for an untouched form, as the dashboard's template "cards" renders it.
func browserValues(form *eventform.Form) url.Values {
	posted := url.Values{"saved": {form.Saved()}}
	for _, card := range form.Cards() {
		for _, row := range card.Rows {
			if card.List != "" {
				posted.Add(card.List, row.ID)
			}
			if row.Gone {
				posted.Set(row.Remove, "on")
			}
			for _, in := range row.Inputs {
				addInput(posted, in)
			}
		}
	}
	return posted
}

func addInput(posted url.Values, in eventform.Input) {
	chosen := func(options []eventform.Option) (values []string) {
		for _, option := range options {
			if option.Chosen {
				values = append(values, option.Value)
			}
		}
		return values
	}
	switch in.Control {
	case "fixed", "image", "file", "listfile":
	case "tick":
		if in.Value != "" {
			posted.Set(in.Name, "yes")
		}
	case "ticks", "tiles":
		for _, value := range chosen(in.Options) {
			posted.Add(in.Name, value)
		}
	case "select":
		posted.Set(in.Name, append(chosen(in.Options), in.Options[0].Value)[0])
	case "paragraphs", "lines":
		posted.Set(in.Name, strings.ReplaceAll(in.Value, "\n", "\r\n"))
	case "saletime":
		posted.Set(in.Name+".amount", in.Distance.Amount)
		posted.Set(in.Name+".unit", chosen(in.Distance.Units)[0])
		fallthrough
	case "datetime-local":
		posted.Set(in.Name, localTime.FindString(in.Value))
	default:
		posted.Set(in.Name, strings.ReplaceAll(in.Value, "\n", ""))
	}
}

// testedWithSales matches the controls that the dashboard's tests try, because the model of the file does not know their effects.
var testedWithSales = regexp.MustCompile(`^(Own (on-sale|tax rate|early price|price for|add-on price|door staff)|(Dates|List|Or a file|Home team|03/04 means)$)`)

// places returns the inputs that have not been edited.
func (p *page) places() (all []place) {
	var priceTypes []string
	for _, row := range p.rows("price_types") {
		priceTypes = append(priceTypes, row.Inputs[0].Value)
	}
	for _, card := range p.cards {
		for _, row := range card.Rows {
			for _, in := range row.Inputs {
				if in.Control == "fixed" || p.touched[in.Name] || in.Label == "New price type" || testedWithSales.MatchString(in.Label) {
					continue
				}
				isNormalPrice := strings.HasSuffix(in.Label, priceInGrid) || strings.HasPrefix(in.Label, ownPrice)
				if in.InGrid && !isNormalPrice { // the dashboard's tests try the columns of price types
					continue
				}
				label, key := labelOf(card.List, in, priceTypes)
				c, isKnown := controls[card.List][label]
				if !isKnown {
					c, isKnown = plainControl(row, in)
				}
				if !isKnown {
					p.Fatalf("%s has the control %q in the list %q: add it to controls", p.step.Title, label, card.List)
				}
				all = append(all, place{in, c, card.List, row, label, key})
			}
		}
	}
	return all
}

func (p *page) rows(list string) []eventform.Row {
	for _, card := range p.cards {
		if card.List == list {
			return card.Rows
		}
	}
	return nil
}

// edit gives an input a value, in the browser and in the model.
func (p *page) edit(to place, v value) {
	*p.numbers++
	p.editWith(to, v)
}

func (p *page) editWith(to place, v value) {
	another := "another"
	for _, row := range p.rows(to.list) {
		if row.ID != to.row.ID && p.entries[row.Anchor]["name"] != nil {
			another = text(p.entries[row.Anchor]["name"])
		}
	}
	last := ""
	if len(to.Options) > 0 {
		last = to.Options[len(to.Options)-1].Text
	}
	expand := func(s string) string {
		if strings.Contains(s, "{list}") { // a new name must be unused, because the model knows entries by their names
			s = strings.ReplaceAll(s, "{n}", text(10+*p.numbers))
		}
		s = strings.ReplaceAll(s, "{n}", text(10+*p.numbers%19))
		s = strings.ReplaceAll(s, "{list}", to.list)
		s = strings.ReplaceAll(s, lastOption, last)
		return strings.ReplaceAll(s, anotherName, another)
	}
	p.touched[to.Name] = true
	p.done = append(p.done, fmt.Sprintf("%s (%s): %q", to.Name, to.Label, expand(cmp.Or(v.typed, v.kind))))
	for end, part := range v.parts {
		if end == ".unit" {
			part = p.option(to.Distance.Units, part)
		}
		p.posted.Set(to.Name+end, expand(part))
	}
	if v.parts == nil {
		p.enter(to.Input, expand(v.typed))
	}
	p.mean(to, rewrite(v.meant, expand), v.isMistake)
	p.fill(to.row, v.with)
}

// fill edits inputs of a row, by their labels, unless they have been edited.
func (p *page) fill(row eventform.Row, values map[string]value) {
	if len(values) == 0 {
		return
	}
	for _, to := range p.places() {
		if v, has := values[to.label]; has && to.row.Anchor == row.Anchor && !p.touched[to.Name] {
			p.editWith(to, v)
		}
	}
}

func (p *page) enter(in eventform.Input, typed string) {
	p.posted.Del(in.Name)
	switch {
	case in.Control == "image" && typed != "":
		p.image = photo()
	case in.Control == "image":
		p.posted.Set(in.Name+".remove", "on")
	case typed == "" && (in.Control == "tick" || in.Control == "ticks"):
	case in.Control == "tick":
		p.posted.Set(in.Name, "yes")
	case typed != "" && in.Options != nil:
		for option := range strings.SplitSeq(typed, "\n") {
			p.posted.Add(in.Name, p.option(in.Options, option))
		}
	default:
		p.posted.Set(in.Name, typed)
	}
}

func (p *page) option(options []eventform.Option, text string) string {
	at := slices.IndexFunc(options, func(o eventform.Option) bool { return o.Text == text })
	if at < 0 {
		p.Fatalf("there is no option %q among %+v", text, options)
	}
	return options[at].Value
}

// mean tells the model what an input now means.
func (p *page) mean(to place, meant any, isMistake bool) {
	entry := p.entries[to.row.Anchor]
	path := strings.Split(to.path, ".")
	if to.key != "" {
		path = append(path, to.key)
	}
	switch {
	case to.path == "name" && entry["name"] != nil && slices.Contains(referencedLists, to.list):
		p.model.renames[text(entry["name"])] = text(meant)
	case to.path == "_quantities" && meant == nil:
		put(entry, path, 0)
	default:
		put(entry, path, meant)
	}
	lacksDays := to.list == "tiers" && to.path == "days" && meant == nil // the file would take that as all days
	p.model.isRefused = p.model.isRefused || isMistake || lacksDays
}

// add presses the button that adds a row. edit, which may be nil, gets each input of the row before it is filled in.
func (p *page) add(list string, edit func(place)) {
	p.done = append(p.done, "add to "+list)
	form := p.submit()
	form.Add(list)
	p.show(form)
	if newRows[list] == nil {
		p.Fatalf("%s can add to the list %q: add it to newRows", p.step.Title, list)
	}
	for _, row := range p.rows(list) {
		if p.entries[row.Anchor] != nil {
			continue
		}
		entry := block{"_is_new": true}
		if suggested := row.Inputs[0].Value; suggested != "" {
			entry["name"] = suggested
		}
		p.entries[row.Anchor] = entry
		setEntries(p.model.file, list, append(entries(p.model.file, list), entry))
		for _, to := range p.places() {
			if edit != nil && to.row.Anchor == row.Anchor {
				edit(to)
			}
		}
		*p.numbers++
		if entry["name"] == nil || list != "price_types" {
			p.fill(row, newRows[list])
		}
	}
}

// reload shows the form again with what was typed, as after a mistake. New rows then appear in options and columns.
func (p *page) reload() { p.show(p.submit()) }

func (p *page) remove(list string, row eventform.Row) {
	p.done = append(p.done, row.Remove)
	p.posted.Set(row.Remove, "on")
	p.model.remove(list, p.entries[row.Anchor])
	for _, in := range row.Inputs {
		p.touched[in.Name] = true
	}
}

// save submits the form, and compares the result with the model's. It returns the file that is stored afterwards.
func (p *page) save() (_ eventfile.File, isSaved bool) {
	p.Helper()
	p.Logf("%s: %q", p.step.Title, p.done)
	form := p.submit()
	file, isSaved := form.Build()
	want, err := p.meantFacts()
	fail := func(format string, args ...any) {
		p.Helper()
		before, _ := json.Marshal(p.model.stored)
		p.Fatalf("%s\n%s, after\n  %s\n%s", before, p.step.Title, strings.Join(p.done, "\n  "),
			fmt.Sprintf(format, args...))
	}
	switch {
	case isSaved && err != nil:
		fail("the form is saved, want a mistake: %v", err)
	case !isSaved && err == nil:
		fail("the form has the mistakes %+v, want none", form.Mistakes())
	case !isSaved && len(form.Mistakes()) == 0:
		fail("the form is not saved and shows no mistake, want: %v", err)
	case !isSaved:
		return p.stored, false
	}
	if differences := factsOf(file.Events()).differences(want); differences != "" {
		fail("the file has\n%s", differences)
	}
	file.Spec = file.Spec.WithIDs(eventspec.Stored{Current: &p.stored.Spec}) // as the cluster does
	file.NameNewDates(nil)
	file.Image = nil
	return file, true
}

var errRefused = errors.New("the model refuses an input")

// meantFacts returns the events that the user means, or why there are none.
func (p *page) meantFacts() (facts, error) {
	m := p.model
	var kept []eventspec.Spec // the dates that the step does not change
	if p.step == eventform.SeatingPlan && len(p.stored.Dates) > 0 {
		chosen := p.chosenDates()
		isChosen := func(e eventspec.Spec) bool { return slices.Contains(chosen, e.Name) }
		kept = slices.DeleteFunc(p.stored.Events(), isChosen)
		dropEntries(m.file, "dates", func(date block) bool { return !slices.Contains(chosen, text(date["name"])) })
		delete(m.file, "plans")
		m.isRefused = m.isRefused || len(chosen) == 0
	}
	m.save(p.step)
	if m.isRefused {
		return nil, errRefused
	}
	written, err := json.Marshal(m.written())
	must(p, err)
	file, err := eventfile.Sources{Folder: fstest.MapFS{"image": {Data: p.image}}}.Parse("the model", written)
	if err != nil {
		return nil, err
	}
	want := factsOf(append(kept, file.Events()...))
	for _, event := range file.Events() {
		if event.Capacity() == 0 {
			return nil, fmt.Errorf("%s has no tickets", event.Name)
		}
		if len(file.Dates) == 0 || slices.Contains(p.chosenDates(), event.Name) {
			err = cmp.Or(err, want.setQuantities(event.Name, entries(m.file, "allocations")))
		}
	}
	return want, err
}

// chosenDates returns the dates that the browser has ticked, or the only one that the page could offer.
func (p *page) chosenDates() []string {
	if offered := datesOnOwnPlan(p.stored); len(offered) == 1 {
		return offered
	}
	return p.posted["for_dates"]
}

// facts has all that describes some events, by path. Of standing tickets it has only how many each allocation has.
type facts map[string]any

func factsOf(events []eventspec.Spec) facts {
	all := facts{}
	for _, event := range events {
		described := eventfile.Describe(&event)
		for i := range described.Allocations {
			described.Allocations[i].Seats = nil
		}
		all.add(event.Name, reflect.ValueOf(described))
		layout := event.FreshLayout()
		for i, allocation := range layout.Allocations(&event) {
			seat := holdfast.SeatIndex(i)
			location, _ := layout.SeatLocation(seat)
			section := &event.Sections[location.Section]
			if section.General() {
				all.count(quantityFact(event.Name, section.Name, event.AllocationName(allocation)), 1)
				continue
			}
			label := layout.Label(seat)
			all[seatFact(event.Name, "allocation", label)] = event.AllocationName(allocation)
			all[seatFact(event.Name, "tier", label)] = event.Tiers[layout.Tier(seat)].Name
			all[seatFact(event.Name, "restricted view", label)] = layout.HasRestrictedView(seat)
			all[seatFact(event.Name, "access", label)] = section.Rows[location.Row].SeatList()[location.Seat].Access
		}
	}
	return all
}

func seatFact(event, fact, label string) string { return event + ": " + fact + " of " + label }

func quantityFact(event, section, allocation string) string {
	return event + ": tickets of " + section + " in " + allocation
}

// fieldsOf returns the fields of a value that are not zero.
func fieldsOf(value any) facts {
	all := facts{}
	all.add("", reflect.ValueOf(value))
	return all
}

func (f facts) add(path string, v reflect.Value) {
	if v.IsZero() {
		return
	}
	switch v.Kind() {
	case reflect.Pointer:
		f[path] = "present"
		f.add(path, v.Elem())
	case reflect.Struct:
		for i := range v.NumField() {
			f.add(path+"."+v.Type().Field(i).Name, v.Field(i))
		}
	case reflect.Slice, reflect.Map:
		for key, element := range v.Seq2() {
			f.add(fmt.Sprintf("%s[%v]", path, key), element)
		}
	default:
		f[path] = fmt.Sprint(v)
	}
}

// count adds to a number, and returns the sum.
func (f facts) count(path string, more int) int {
	before, _ := f[path].(int)
	f[path] = before + more
	if before+more == 0 {
		delete(f, path)
	}
	return before + more
}

// setQuantities takes the standing tickets that the model's allocations ask for from public sale.
func (f facts) setQuantities(event string, allocations []block) error {
	left := map[string]int{}
	for _, allocation := range allocations {
		quantities, _ := allocation["_quantities"].(block)
		for section, quantity := range quantities {
			own := quantityFact(event, section, text(allocation["name"]))
			more := quantity.(int) - f.count(own, 0)
			f.count(own, more)
			left[section] = f.count(quantityFact(event, section, "public"), -more)
		}
	}
	for section, tickets := range left {
		if tickets < 0 {
			return fmt.Errorf("%s lacks %d tickets", section, -tickets)
		}
	}
	return nil
}

func (f facts) differences(want facts) string {
	both := maps.Clone(f)
	maps.Copy(both, want)
	var lines []string
	for path := range both {
		if f[path] != want[path] {
			lines = append(lines, fmt.Sprintf("  %s: %v, want %v", path, f[path], want[path]))
		}
	}
	slices.Sort(lines)
	return strings.Join(lines, "\n")
}
