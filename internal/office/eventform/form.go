package eventform

import (
	"cmp"
	"encoding/json"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"github.com/holdfast-db/holdfast/client/eventfile"
	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/document/locale"
	"github.com/holdfast-db/holdfast/internal/input/jsonsize"
)

// Form is one step's form for one request. It is not safe for concurrent use.
//
// An input's name is its field's path. An entry of a list is named by its id, not by its position, as in
// tiers[stalls].price, so that the name means the same after a colleague has added, removed or renamed entries. If an entry
// has no id, its name serves as one.
type Form struct {
	Step          *Step
	Accounts      []Option          // the payment accounts to choose from
	Methods       []string          // the payment methods that they have; nil if that is not known
	Organizations []string          // those for which the person may create an event
	Taken         func(string) bool // reports whether an event has this name; may be nil
	Image         []byte            // a new image, or nil
	Plan          []byte            // a seating plan from venue.Convert, or nil
	Drawn         *DrawnPlan        // what the step Seats saves, or nil
	// Notes are what Build wants the organizer to know before its file is applied.
	Notes []string
	// OneOfSeveralFiles is true if the event has other dates that this file does not describe. It then gets none.
	OneOfSeveralFiles bool
	// Marked are the seats that the step Allocations gives to the allocation whose row has the id Target, or to public sale if
	// that is empty. Their indexes are those of Spec: see eventspec.Spec.FreshLayout.
	Marked []holdfast.SeatIndex
	Target string

	l                 *locale.Locale       // of the reader
	seats             map[string]dateSeats // for some dates
	held              *heldChange
	openedAllocations []holdfast.AllocationIndex
	team              []string // the addresses of the users with the role check-in

	spec          *eventspec.Spec  // the event as written; nil for a new one
	stored        object           // its file
	show          *eventspec.Show  // nil for a single event
	seasons       []eventspec.Date // of the show, if the step's file lacks them
	venues        []organizer.Venue
	readPlan      func(slug, name string) (*eventfile.Plan, error)
	changesPlans  bool                         // the last file that was written has a new seating plan
	opened        *eventspec.Date              // the date of show whose editor this is
	usuallyPriced *eventspec.Spec              // opened without its own prices, once it was needed
	openedName    string                       // of that date, even if the show does not list it
	renamed       map[string]map[string]string // for each list of the last file that was written, its entries' new names by their old
	saved, typed  map[string]string
	rows          map[string][]string // for each list, the ids of its rows
	errors        map[string]string   // by the name of an input or a row
	general       []string            // mistakes that belong to nothing on this form
	focus         string              // the row that was just added
	written       map[string]string   // for each path of the last file that was written, the name of its input or row
	skipped       map[string]bool     // the inputs and rows that this file leaves out
}

const (
	// newRow begins the id of a row that was added in the form. Other ids are escaped, and cannot begin like this.
	newRow     = "#"
	newRowsMax = 100
	removeKey  = ".remove" // after a row's name: the box that removes it
	// savedValuesMax limits the values in the input "saved". It is far above the inputs that a posted form can have.
	savedValuesMax = 1 << 17
)

// listsWithIDs are the lists of the event file whose entries keep an id when they are renamed.
var listsWithIDs = []string{"tiers", "add_ons", "price_types", "phases", "allocations", "questions"}

// listsWithNamesAsIDs are the lists whose entries keep their first name as their id. The file has it only after a rename.
var listsWithNamesAsIDs = []string{"sections", "days", "entrances"}

var allListsWithIDs = slices.Concat(listsWithIDs, listsWithNamesAsIDs)

// idKey returns where Form.saved has the id of the entry with a name.
func idKey(list, name string) string { return "id:" + rowName(list, name) }

// New returns a step's form, filled in from the file of a stored event or show. date names the date that was opened; a step
// about seats shows that date's seating plan.
func New(step *Step, stored eventfile.File, date string, l *locale.Locale) (*Form, error) {
	stored.Spec = stored.Spec.WithoutRemoved()
	f := &Form{Step: step, openedName: date, l: l}
	if !step.hasSeasons {
		stored = f.setSeasonsAside(stored)
	}
	if len(stored.Dates) > 0 {
		f.show = new(stored.Show())
		f.opened = &f.show.Dates[max(0, slices.IndexFunc(stored.Dates, func(d eventspec.Date) bool { return d.Name == date }))]
	}
	if f.isOfOnePlan() {
		stored = f.fileOfPlan()
	}
	stored.Spec = stored.Spec.WithKeptIDs(nil) // a date's own plan is stored as it was written
	file, err := objectOf(stored.Describe())
	f.spec = &stored.Spec
	return f.fill(file), err
}

// Draft returns the form Create. The caller completes the event that it builds with its organization and its checkout.
func Draft(currency string, l *locale.Locale) *Form {
	return (&Form{Step: Create, l: l}).fill(object{"currency": currency})
}

func (f *Form) fill(file object) *Form {
	f.stored = file
	f.saved = map[string]string{}
	f.typed = map[string]string{}
	f.rows = map[string][]string{}
	f.errors = map[string]string{}
	if f.Step.prepare != nil {
		f.Step.prepare(file)
	}
	for _, list := range allListsWithIDs {
		for _, entry := range file.list(list) {
			if entry.get("rows") == nil { // no input refers to a section with seats, and a stadium has thousands
				f.saved[idKey(list, entry.text("name"))] = idOf(entry)
			}
		}
	}
	for _, g := range f.groups() {
		delete(f.rows, g.list) // several groups can share a list
		for _, entry := range file.list(g.list) {
			f.rows[g.list] = append(f.rows[g.list], g.id(entry))
		}
		for _, r := range f.rowsOf(g) {
			f.saved[r.name] = "row"
			for _, field := range r.fields {
				value := field.kind.show(r.values.at(f.path(field)), zoneOf(r.values, file))
				if field.get != nil {
					value = field.get(f, r.entry)
				}
				f.saved[r.prefix+field.key] = value
				f.typed[r.prefix+field.key] = value
			}
		}
	}
	return f
}

// zoneOf returns the time zone of an entry of a file. A date may have its own.
func zoneOf(entry, file object) string {
	return cmp.Or(entry.text(timeZone.key), file.text(timeZone.key))
}

// Spec returns the event as it is written, without what was removed during the sale. It is nil for a new event.
func (f *Form) Spec() *eventspec.Spec { return f.spec }

func (f *Form) groups() []group {
	return slices.DeleteFunc(slices.Clone(f.Step.groups), func(g group) bool { return g.shown != nil && !g.shown(f) })
}

func (g group) id(entry object) string { return url.PathEscape(cmp.Or(entry.text(g.key), idOf(entry))) }

func idOf(entry object) string { return cmp.Or(entry.text("id"), entry.text("name")) }

func rowName(list, id string) string { return list + "[" + id + "]" }

// row is one entry of a group's list, or all of a group that has no list.
type row struct {
	id, name, prefix string // empty without a list
	number           int    // position in the form, from 1
	index            int    // position in the stored list, or -1
	entry            object // nil unless the row is stored
	values           object // where the fields' stored values are
	fields           []field
}

// fieldsOf returns all fields that an entry of a group can have.
func (f *Form) fieldsOf(g group) []field {
	if g.columns == nil {
		return g.fields
	}
	return slices.Concat(g.fields, g.columns(f))
}

func (f *Form) rowsOf(g group) (rows []row) {
	all := f.fieldsOf(g)
	if g.list == "" {
		rows = []row{{number: 1, values: f.stored}}
	}
	entries := f.stored.list(g.list)
	indexes := map[string]int{}
	for i, entry := range entries {
		indexes[g.id(entry)] = i + 1
	}
	for _, id := range f.rows[g.list] {
		r := row{id: id, name: rowName(g.list, id), prefix: rowName(g.list, id) + ".", index: indexes[id] - 1}
		r.number = len(rows) + 1
		if r.index >= 0 {
			r.entry = entries[r.index]
			r.values = entries[r.index]
		}
		rows = append(rows, r)
	}
	for i, r := range rows {
		if g.only != nil && !g.only(f, r.entry) {
			continue
		}
		rows[i].fields = slices.DeleteFunc(slices.Clone(all), func(x field) bool {
			return x.shown != nil && !x.shown(f, r.entry)
		})
	}
	return rows
}

// path returns where a field is in its entry. The price of a price type is under that type's typed name.
func (f *Form) path(x field) []string {
	if id, ok := strings.CutPrefix(x.key, typePrices); ok {
		return []string{"prices", f.typed[rowName("price_types", id)+".name"]}
	}
	if x.path != nil {
		return x.path
	}
	return strings.Split(x.key, ".")
}

// Saved returns the stored values, which the page sends back in the input "saved".
func (f *Form) Saved() string {
	text, _ := json.Marshal(f.saved) // a map of strings cannot fail
	return string(text)
}

// Read takes over what was typed into a submitted form, and merges it with what colleagues have saved since the form
// was loaded: an input that was not changed gets the stored value, and one that both have changed gets an error. So does
// a changed row whose name may have passed to another entry.
func (f *Form) Read(posted url.Values) {
	loaded := f.saved
	if text := posted.Get("saved"); text != "" {
		loaded = nil
		if jsonsize.Values([]byte(text)) > savedValuesMax || json.Unmarshal([]byte(text), &loaded) != nil {
			f.fail("", f.l.Text("the form could not be read: reload the page"))
		}
	}
	for _, g := range f.groups() {
		f.readRows(g.list, posted[g.list])
		for _, r := range f.rowsOf(g) {
			gone := loaded[r.name] != "" && f.saved[r.name] == ""
			changed := f.readRow(r, posted, loaded)
			getsSeats := len(f.Marked) > 0 && posted.Get("target") == r.id
			isEdited := changed || getsSeats || posted.Has(r.name+removeKey)
			hasConflict := slices.ContainsFunc(r.fields, func(x field) bool { return f.errors[r.prefix+x.key] != "" })
			if isEdited && !hasConflict && f.mayBeAnotherEntry(g, r, posted[g.list], loaded) {
				f.fail(r.name, f.l.Text("a colleague has just changed this list, and this name may belong to another entry now; "+
					"check it, and save again"))
			}
			if gone && changed {
				f.fail(r.name, f.l.Text("a colleague has just removed or renamed this; save again to add it once more"))
			} else if gone {
				f.rows[g.list] = slices.DeleteFunc(f.rows[g.list], func(id string) bool { return id == r.id })
			}
		}
	}
	if f.Step == Allocations {
		f.readTarget(posted)
	}
}

// mayBeAnotherEntry reports whether a colleague may have given a row's name to another entry since the page was loaded. ids
// are the page's rows, in its order. For entries without ids it goes by their order and their values, and in doubt it
// reports true.
func (f *Form) mayBeAnotherEntry(g group, r row, ids []string, loaded map[string]string) bool {
	hasID := slices.Contains(listsWithIDs, g.list) || r.entry.text("id") != ""
	if r.entry == nil || hasID || loaded[r.prefix+"name"] == "" {
		return false
	}
	hasValuesOf := func(id string) bool {
		return !slices.ContainsFunc(r.fields, func(x field) bool {
			was, wasShown := loaded[rowName(g.list, id)+"."+x.key]
			now, isStored := f.saved[r.prefix+x.key]
			return x.key != "name" && wasShown && isStored && was != now
		})
	}
	stored := f.stored.list(g.list)
	ids = ids[:min(len(ids), len(stored)+newRowsMax)]
	ids = slices.DeleteFunc(slices.Clone(ids), func(id string) bool { return loaded[rowName(g.list, id)] == "" })
	keepsOrder := slices.EqualFunc(ids, stored[:min(len(ids), len(stored))], func(id string, entry object) bool {
		return id == g.id(entry)
	})
	isLikeAnother := slices.ContainsFunc(ids, func(id string) bool { return id != r.id && hasValuesOf(id) })
	if hasValuesOf(r.id) {
		return !keepsOrder && isLikeAnother
	}
	return !keepsOrder || isLikeAnother
}

// readRows adds the posted rows that are not stored to the stored ones.
func (f *Form) readRows(list string, ids []string) {
	for _, id := range ids {
		if list == "" || slices.Contains(f.rows[list], id) {
			continue
		}
		if !f.addRow(list, id) {
			return
		}
	}
}

// addRow adds a row that is not stored. If the list has too many of those, it fails the form and returns false.
func (f *Form) addRow(list, id string) bool {
	most := newRowsMax
	if list == "dates" {
		most = eventspec.DatesMax
	}
	if len(f.rows[list]) >= len(f.stored.list(list))+most {
		f.fail("", f.l.Text("add at most {count} entries to a list at a time: save these, and then add more", "count", strconv.Itoa(most)))
		return false
	}
	f.rows[list] = append(f.rows[list], id)
	return true
}

func (f *Form) readRow(r row, posted url.Values, loaded map[string]string) (changed bool) {
	if r.name != "" && posted.Has(r.name+removeKey) {
		f.typed[r.name+removeKey] = ticked
	}
	for _, x := range r.fields {
		name := r.prefix + x.key
		mine := strings.TrimSpace(strings.ReplaceAll(strings.Join(posted[name], "\n"), "\r\n", "\n"))
		if x.kind == pasted { // an empty first cell counts, and messages have the numbers of its lines
			mine = strings.TrimRight(strings.ReplaceAll(posted.Get(name), "\r\n", "\n"), " \t\n")
		}
		if x.kind == saleTime {
			mine = f.readSaleTime(name, mine, posted, loaded[name])
		}
		if x.kind == dateTime {
			mine = withTimeOfDay(name, mine, posted)
		}
		if x.kind.isDecimal() {
			mine = locale.PlainDecimal(mine)
		}
		switch _, wasShown := loaded[name]; {
		case x.kind == imageUpload:
			mine = loaded[name]
			if f.Image != nil {
				mine = imageKey // the name of the file beside the event file
			} else if posted.Has(name + removeKey) {
				mine = ""
			}
		case x.kind == fixed, x.kind == planFile, x.kind == listFile:
			continue
		case posted.Has(name):
		case x.kind != tick && x.kind != block && x.kind != ticks, !posted.Has("saved"), !wasShown:
			continue // the input was not on the page; a box that is not ticked sends nothing either
		}
		now, stored := f.saved[name]
		if mine == loaded[name] && stored {
			continue
		}
		f.typed[name] = mine
		changed = changed || mine != loaded[name]
		if passed := f.passedName(x, mine, loaded); passed != "" {
			f.fail(name, f.l.Text("a colleague has just given the name “{name}” to another entry; check this, and save again",
				"name", passed))
		}
		if stored && now != loaded[name] && now != mine {
			if x.kind == imageUpload || x.kind == paragraphs {
				f.fail(name, f.l.Text("a colleague has just changed this; save again to replace it with yours"))
			} else {
				f.fail(name,
					f.l.Text("a colleague has just changed this to “{value}”; save again to replace it with yours", "value", f.shown(x, now)))
			}
		}
	}
	return changed
}

// passedName returns a name by which an input refers to an entry, and which has passed to another entry since the page was
// loaded. It returns "" if there is none.
func (f *Form) passedName(x field, typed string, loaded map[string]string) string {
	var names []string
	if x.path != nil {
		names = x.path[1:]
	} else if escaped, ok := strings.CutPrefix(x.key, standingKey); ok {
		section, _ := url.PathUnescape(escaped) // standingColumns has escaped it
		names = []string{section}
	} else if x.options != nil {
		names = strings.SplitN(typed, "\n", eventspec.TiersMax+1) // no input offers more entries
	}
	for _, name := range names {
		for _, list := range allListsWithIDs {
			was := loaded[idKey(list, name)]
			now := f.saved[idKey(list, name)]
			if was != "" && now != "" && was != now {
				return name
			}
		}
	}
	return ""
}

// Add adds an empty row to one of the form's lists.
func (f *Form) Add(list string) {
	for _, g := range f.groups() {
		if g.list != list || g.add == "" {
			continue
		}
		names := []string{""}
		if len(f.rows[list]) == 0 && g.first != nil {
			names = g.first
		}
		for _, name := range names {
			n := 1
			for slices.Contains(f.rows[list], newRow+strconv.Itoa(n)) {
				n++
			}
			if !f.addRow(list, newRow+strconv.Itoa(n)) {
				return
			}
			f.focus = rowName(list, newRow+strconv.Itoa(n))
			f.typed[f.focus+".name"] = f.l.Text(name)
			if list == "tiers" && f.stored.get("days") != nil {
				f.typed[f.focus+".days"] = eventfile.AllDays
			}
			if f.Step == Allocations {
				f.Target = newRow + strconv.Itoa(n)
			}
		}
	}
}

// TickOnlyOpened makes the opened date the only one that is ticked. Call it before Read.
func (f *Form) TickOnlyOpened() {
	if _, hasChoice := f.typed[scopeKey]; hasChoice {
		f.typed[scopeKey] = f.opened.Name
		f.saved[scopeKey] = f.opened.Name
	}
}

// Typed returns the text of an input.
func (f *Form) Typed(name string) string { return f.typed[name] }

// Clear empties inputs.
func (f *Form) Clear(names ...string) {
	for _, name := range names {
		delete(f.typed, name)
	}
}

// Fail records a mistake at an input or a row, unless it has one. With an empty name, it concerns the whole form. The message
// is in English, as operations and package eventfile write it.
func (f *Form) Fail(name, message string) { f.fail(name, f.l.Translate(message)) }

// fail is Fail for a message in the reader's language.
func (f *Form) fail(name, message string) {
	if name == "" && !slices.Contains(f.general, message) {
		f.general = append(f.general, message)
	} else if name != "" && f.errors[name] == "" {
		f.errors[name] = message
	}
}

// Failed reports whether the form has a mistake.
func (f *Form) Failed() bool { return len(f.errors)+len(f.general) > 0 }
