package eventform

import (
	"cmp"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/holdfast-db/holdfast/client/eventfile"
	"github.com/holdfast-db/holdfast/internal/input/memfolder"
	"github.com/holdfast-db/holdfast/internal/input/timezone"
)

// This file writes a form into the event file, and puts the file's errors at the form's inputs.

// roundsMax limits how often Build checks the file.
const roundsMax = 12

// Build returns the event with the form's changes, or false if the form has mistakes.
//
// Package eventfile checks in stages, and the last one stops at its first error. To find all mistakes at once, Build
// writes the file again without the inputs that are wrong, until the rest is valid. A field that the file needs gets
// its stand-in, and a row that is still wrong then is left out.
func (f *Form) Build() (eventfile.File, bool) {
	skipped := map[string]bool{}
	for range roundsMax {
		written := f.write(skipped)
		before := len(skipped)
		file, err := f.parse(written)
		if err == nil {
			return file, !f.Failed()
		}
		errs := eventfile.Errors(err)
		earlier := maps.Clone(skipped)
		if errs == nil {
			f.Fail("", err.Error())
		}
		for _, e := range errs {
			name := f.inputAt(e.Field)
			if len(e.OneOf) > 0 {
				name = f.inputAt(e.Field + "." + e.OneOf[0])
			}
			row := name[:strings.LastIndex(name, "]")+1]
			switch {
			case name == "" && len(earlier) == 0:
				f.fail("", Label(nameEntries(e.Field, written), f.l)+": "+f.l.Translate(e.Message))
			case name == "": // it may be the result of leaving something out
			case earlier[name] || name == row && hasPrefix(earlier, row):
				skipped[row] = true
			default:
				f.fail(name, f.messageAtInput(e))
				skipped[name] = true
			}
		}
		delete(skipped, "")
		if len(skipped) == before {
			break
		}
	}
	return eventfile.File{}, false
}

// messageAtInput returns what a form says at the input of an error. A form has no fields that could be missing, and
// often only one way to write what a file can say in two.
func (f *Form) messageAtInput(e *eventfile.FieldError) string {
	var first string
	if len(e.OneOf) > 0 {
		first = e.OneOf[0]
	}
	switch {
	case e.Missing, first == "name", first == "price", first == "code":
		return f.l.Text("fill this in")
	case first == "until":
		return f.l.Text("give a date, a number of seats, or both")
	}
	return f.l.Translate(e.Message)
}

func hasPrefix(names map[string]bool, prefix string) bool {
	for name := range names {
		if strings.HasPrefix(name, prefix) {
			return true
		}
	}
	return false
}

// parse checks a file. It can refer only to the new image and to saved venues.
func (f *Form) parse(written object) (eventfile.File, error) {
	text, err := yaml.Marshal(written)
	if err != nil {
		return eventfile.File{}, err
	}
	sources := eventfile.Sources{Folder: memfolder.Folder{imageKey: f.Image}, Venues: f.savedVenues}
	file, err := sources.Parse("the event", text)
	if err != nil {
		return file, err
	}
	if f.Step.finish != nil {
		f.Step.finish(f, &file)
	}
	if f.isOfOnePlan() {
		file = f.widen(&file)
	}
	checked := file
	switch {
	case f.changesPlans:
		checked, err = withoutUnusedTiers(&file).Build()
	case f.Step.finish != nil || f.isOfOnePlan():
		checked, err = file.Describe().Build()
	}
	if err == nil && len(f.seasons) > 0 {
		checked, err = new(f.withSeasons(checked)).Describe().Build()
	}
	checked.Image = file.Image
	checked.DateImages = file.DateImages
	return checked, err
}

// write returns the stored file with the inputs that were changed, apart from the skipped inputs and rows.
func (f *Form) write(skipped map[string]bool) object {
	file := clone(f.stored).(object)
	f.written = map[string]string{}
	f.renamed = map[string]map[string]string{}
	f.changesPlans = false
	f.Notes = nil
	if f.isOfOnePlan() {
		f.narrowToChosen(file)
	}
	groups := f.groups()
	if at := slices.IndexFunc(groups, func(g group) bool { return g.isWrittenFirst }); at > 0 {
		groups = slices.Concat(groups[at:at+1], groups[:at], groups[at+1:])
	}
	for _, g := range groups {
		if g.list == "" {
			f.writeRow(f.rowsOf(g)[0], file, "", skipped)
		} else if g.only != nil {
			f.writeInPlace(g, file, skipped)
		} else {
			f.writeList(g, file, skipped)
		}
	}
	for _, g := range f.groups() { // after all lists, because an input that refers to a row has its stored name
		for _, ref := range g.refs {
			rename(file, strings.Split(ref, "."), f.namesInReferences(g.list))
		}
	}
	for _, g := range f.groups() { // last, because the fields inside a block create and remove it too
		for _, x := range g.fields {
			if x.kind == block && f.typed[x.key] == "" {
				file.set(f.path(x), nil)
			} else if x.kind == block && file.get(x.key) == nil {
				file.set(f.path(x), object{})
			}
		}
	}
	if f.Step.edit != nil {
		f.skipped = skipped
		f.Step.edit(f, file)
	}
	return file
}

// writeInPlace is writeList for a group that cannot add, remove or move entries. Other groups may write the same list.
func (f *Form) writeInPlace(g group, file object, skipped map[string]bool) {
	entries := file.list(g.list)
	for _, r := range f.rowsOf(g) {
		if r.entry != nil && !skipped[r.name] {
			path := fmt.Sprintf("%s[%d]", g.list, r.index)
			f.written[path] = r.name
			f.writeRow(r, entries[r.index], path+".", skipped)
		}
	}
}

func (f *Form) writeList(g group, file object, skipped map[string]bool) {
	rows := slices.DeleteFunc(f.rowsOf(g), func(r row) bool {
		return skipped[r.name] || f.typed[r.name+removeKey] != "" ||
			r.entry == nil &&
				!slices.ContainsFunc(r.fields, func(x field) bool { return f.typed[r.prefix+x.key] != "" })
	})
	if g.sortBy != "" {
		slices.SortStableFunc(rows, func(a, b row) int {
			return cmp.Compare(f.sortKey(f.typed[a.prefix+g.sortBy]), f.sortKey(f.typed[b.prefix+g.sortBy]))
		})
	}
	var list []any
	entries := file.list(g.list)
	names := map[string]string{}
	for i, r := range rows {
		entry := object{}
		path := fmt.Sprintf("%s[%d]", g.list, i)
		if r.entry != nil {
			entry = entries[r.index]
		}
		f.written[path] = r.name
		f.writeRow(r, entry, path+".", skipped)
		isRenamed := r.entry != nil && entry.text("name") != r.entry.text("name")
		if isRenamed && slices.Contains(listsWithNamesAsIDs, g.list) {
			entry["id"] = idOf(r.entry)
		}
		list = append(list, entry)
		names[r.entry.text("name")] = entry.text("name")
	}
	path := strings.Split(g.list, ".")
	if list == nil && g.list != "tiers" {
		file.set(path, nil)
	} else {
		file.set(path, list)
	}
	f.renamed[g.list] = names
	for _, ref := range g.priceRefs { // at once, because a price that is typed in a later list has the new name as its key
		rename(file, strings.Split(ref, "."), names)
	}
}

// namesInReferences returns what a reference to each stored entry of a written list becomes. A reference to a removed entry
// must lead nowhere, so it gets an unused name if another row has taken its own.
func (f *Form) namesInReferences(list string) map[string]string {
	names := map[string]string{}
	isTaken := map[string]bool{}
	for _, id := range f.rows[list] {
		if row := rowName(list, id); f.typed[row+removeKey] == "" {
			isTaken[f.typed[row+".name"]] = true
		}
	}
	for _, old := range f.stored.names(list) {
		name, stays := f.renamed[list][old]
		if !stays {
			name = old
			for isTaken[name] {
				name += " (removed)"
			}
		}
		names[old] = name
	}
	return names
}

// sortKey returns a typed time as the venue's clock shows it. A relative one counts from the event's start.
func (f *Form) sortKey(typed string) string {
	offsetMs, isRelative, _ := eventfile.Time(typed).Offset()
	if !isRelative || f.spec == nil {
		return typed
	}
	return timezone.In(f.spec.Details.Starts.UnixMs+offsetMs, f.spec.TimeZone.Name).Format(inputTimeLayout)
}

func (f *Form) writeRow(r row, into object, at string, skipped map[string]bool) {
	for _, x := range r.fields {
		name := r.prefix + x.key
		path := f.path(x)
		value := f.typed[name]
		if value == "" && x.derive != nil {
			value = x.derive(f, r.prefix)
		}
		if x.get != nil || x.kind == block || slices.Contains(path, "") {
			continue
		}
		f.written[at+strings.Join(path, ".")] = name
		switch {
		case skipped[name] && x.standIn == anyName:
			into.set(path, fmt.Sprint("number-", r.number)) // messages about its other fields show this name
		case skipped[name]:
			into.set(path, x.kind.parse(x.standIn))
		case value != f.saved[name]:
			into.set(path, x.kind.parse(value))
		}
	}
}

// inputAt returns the name of the input or row to which a path of the written file belongs, or "".
func (f *Form) inputAt(path string) string {
	for at := path; at != ""; at = at[:max(strings.LastIndexAny(at, ".["), 0)] {
		if name := f.written[at]; name != "" {
			return name
		}
	}
	return ""
}

// FailAt records the cluster's objection to a field of the file that Build returned.
func (f *Form) FailAt(path, message string) {
	// The cluster counts removed entries too, so a position in a list may mean another row here.
	if name := f.inputAt(path); name != "" && !strings.Contains(path, "[") {
		f.Fail(name, message)
	} else if path == "" {
		f.Fail("", message)
	} else {
		f.fail("", Label(position.ReplaceAllString(path, ""), f.l)+": "+f.l.Translate(message))
	}
}

var position = regexp.MustCompile(`\[\d+\]`)

// nameEntries replaces the first position in a path by the entry's name.
func nameEntries(path string, file object) string {
	list, rest, _ := strings.Cut(path, "[")
	digits, rest, _ := strings.Cut(rest, "]")
	if i, err := strconv.Atoi(digits); err == nil && i < len(file.list(list)) {
		return rowName(list, cmp.Or(file.names(list)[i], digits)) + rest
	}
	return path
}
