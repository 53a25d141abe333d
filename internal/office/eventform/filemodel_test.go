package eventform_test

// This file edits an event file as the user of a form means it. It shares no code with the forms.

import (
	"cmp"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-db/holdfast/client/email"
	"github.com/holdfast-db/holdfast/client/eventfile"
	"github.com/holdfast-db/holdfast/internal/input/timezone"
	"github.com/holdfast-db/holdfast/internal/office/eventform"
)

// block is an event file, or a part of it with fields.
type block = map[string]any

func text(value any) string {
	if value == nil {
		return ""
	}
	return fmt.Sprint(value)
}

func get(b block, path string) any {
	first, rest, isNested := strings.Cut(path, ".")
	if isNested {
		inner, _ := b[first].(block)
		return get(inner, rest)
	}
	return b[first]
}

// put sets a value. nil removes it, and the blocks that are then empty.
func put(b block, path []string, value any) {
	if len(path) > 1 {
		inner := block{}
		old, _ := b[path[0]].(block)
		maps.Copy(inner, old)
		put(inner, path[1:], value)
		value = inner
	}
	b[path[0]] = value
	if inner, isBlock := value.(block); value == nil || isBlock && len(inner) == 0 {
		delete(b, path[0])
	}
}

func entries(b block, list string) (all []block) {
	values, _ := get(b, list).([]any)
	for _, value := range values {
		all = append(all, value.(block))
	}
	return all
}

func setEntries(b block, list string, all []block) {
	put(b, strings.Split(list, "."), nil)
	var values []any
	for _, entry := range all {
		values = append(values, entry)
		put(b, strings.Split(list, "."), values)
	}
}

func dropEntries(b block, list string, goes func(block) bool) {
	setEntries(b, list, slices.DeleteFunc(entries(b, list), goes))
}

// rewrite replaces every text in a value, also the keys. It drops a key that becomes a removed name.
func rewrite(value any, replace func(string) string) any {
	switch v := value.(type) {
	case string:
		return replace(v)
	case []any:
		out := []any{}
		for _, one := range v {
			out = append(out, rewrite(one, replace))
		}
		return out
	case block:
		out := block{}
		for key, one := range v {
			if key == "id" { // it stays, even if it is spelled like a name
				out[key] = one
			} else if !isRemoved(replace(key)) {
				out[replace(key)] = rewrite(one, replace)
			}
		}
		return out
	}
	return value
}

// removed begins the name of a removed entry, so that a reference to it leads nowhere.
const removed = "removed "

func isRemoved(name any) bool { return strings.HasPrefix(text(name), removed) }

// fileModel is the event file that a user has in mind. What a form asks and the file has no field for is under keys that
// begin with "_", until save.
type fileModel struct {
	file, stored block
	renames      map[string]string // no name occurs twice in a file, so a new name applies wherever the old one stands
	isRefused    bool              // although the file may be valid
}

// referencedLists are those whose entries are named elsewhere in a file.
var referencedLists = []string{"tiers", "sections", "price_types", "allocations", "add_ons", "days", "price_classes"}

// namedLists are those whose entries get their old name as an id when they are first renamed.
var namedLists = []string{"sections", "days", "entrances"}

func newFileModel(stored block) *fileModel {
	file := rewrite(stored, strings.Clone).(block)
	var steps []block
	for _, tier := range entries(file, "tiers") {
		for _, step := range entries(tier, "steps") {
			step["_tier"] = tier["name"]
			steps = append(steps, step)
		}
		delete(tier, "steps")
	}
	setEntries(file, "price_steps", steps)
	for _, phase := range entries(file, "phases") {
		put(phase, []string{"_audience"}, phase["audience"])
		if _, isList := phase["audience"].([]any); isList {
			phase["_audience"] = "invited"
		}
		if phase["ballot"] != nil {
			phase["_is_ballot"] = true
		}
	}
	for _, date := range entries(file, "dates") {
		day, clock, _ := strings.Cut(text(date["starts"]), " ")
		_, doors, _ := strings.Cut(text(date["doors"]), " ")
		for key, value := range map[string]string{"_day": day, "_time": clock, "_doors": doors} {
			if value != "" {
				date[key] = value
			}
		}
	}
	for _, list := range namedLists {
		for _, entry := range entries(file, list) {
			if entry["id"] == nil {
				entry["id"] = entry["name"]
				entry["_lacked_id"] = true
			}
		}
	}
	file["_keeps_queue"] = true
	return &fileModel{file: file, stored: stored, renames: map[string]string{}}
}

func (m *fileModel) remove(list string, entry block) {
	entry["_is_removed"] = true
	if entry["name"] != nil && slices.Contains(referencedLists, list) {
		m.renames[text(entry["name"])] = removed + text(entry["name"])
	}
}

// isBlank reports whether a new row has no value, not even the name that the form has suggested.
func (m *fileModel) isBlank(entry block) bool {
	name, isRenamed := m.renames[text(entry["name"])]
	return entry["_is_new"] != nil && (len(entry) == 1 || len(entry) == 2 && isRenamed && name == "")
}

// save applies what follows from the edits of a step.
func (m *fileModel) save(step *eventform.Step) {
	for list := range newRows {
		for _, entry := range entries(m.file, list) {
			if m.isBlank(entry) {
				m.remove(list, entry)
			}
		}
		dropEntries(m.file, list, func(entry block) bool { return entry["_is_removed"] != nil })
	}
	m.file = rewrite(m.file, func(name string) string {
		if next, isRenamed := m.renames[name]; isRenamed {
			return next
		}
		return name
	}).(block)
	for _, list := range namedLists {
		for _, entry := range entries(m.file, list) {
			if entry["_lacked_id"] != nil && entry["id"] == entry["name"] {
				delete(entry, "id")
			}
		}
	}
	m.savePrices()
	m.saveQuestions()
	switch step {
	case eventform.Details:
		m.saveVenues()
		m.saveDays()
	case eventform.Dates:
		m.saveVenues()
		m.saveDates()
	case eventform.OneDate:
		m.saveVenues()
	case eventform.Allocations:
		m.saveAllocations()
	case eventform.Phases:
		m.savePhases()
		m.saveQueue()
	}
}

func (m *fileModel) savePrices() {
	types := entries(m.file, "price_types")
	for _, priced := range slices.Concat(entries(m.file, "tiers"), entries(m.file, "price_steps")) {
		prices, _ := priced["prices"].(block)
		if len(types) > 0 && prices[text(types[0]["name"])] != nil { // the first type has the normal price
			priced["price"] = prices[text(types[0]["name"])]
			delete(prices, text(types[0]["name"]))
		}
	}
	for _, step := range entries(m.file, "price_steps") {
		m.isRefused = m.isRefused || step["_tier"] == nil
		for _, tier := range entries(m.file, "tiers") {
			if tier["name"] == step["_tier"] {
				setEntries(tier, "steps", append(entries(tier, "steps"), step))
			}
		}
	}
	delete(m.file, "price_steps")
}

func (m *fileModel) saveQuestions() {
	for _, question := range entries(m.file, "questions") {
		if question["name"] == nil {
			words := regexp.MustCompile(`\w+`).FindAllString(strings.ToLower(text(question["label"])), -1)
			question["name"] = strings.Join(words, "-")
		}
	}
}

func (m *fileModel) saveVenues() {
	for _, holder := range append(entries(m.file, "dates"), m.file) {
		picked := text(holder["_venue"])
		planBefore := get(holder, "venue.plan")
		if picked != "" {
			delete(holder, "venue")
		}
		if picked == barn.City+", "+barn.Name {
			holder["venue"] = block{"name": barn.Name, "city": barn.City, "time_zone": barn.TimeZone}
		}
		for _, other := range slices.Backward(entries(m.stored, "dates")) {
			place := strings.Trim(text(get(other, "venue.city"))+", "+text(get(other, "venue.name")), ", ")
			if picked == fmt.Sprintf("Same as %s: %s", other["starts"], place) {
				holder["venue"] = other["venue"]
			}
		}
		if get(holder, "venue.plan") != planBefore {
			delete(holder, "allocations")
		}
	}
}

// listOwnDate makes the times of a single event a date, as the table of dates shows them.
func listOwnDate(file block) {
	file["_is_show"] = file["dates"] != nil
	if file["dates"] == nil && file["days"] == nil && file["starts"] != nil {
		own := block{"name": file["name"]}
		for _, key := range []string{"starts", "doors", "ends"} {
			put(own, []string{key}, file[key])
			delete(file, key)
		}
		setEntries(file, "dates", []block{own})
	}
}

// saveTimes gives a date the day and the times of its row. Its end moves with its start.
func (m *fileModel) saveTimes(date block) {
	const layout = "2006-01-02 15:04"
	day := text(date["_day"])
	clock := text(date["_time"])
	oldDay, oldClock, _ := strings.Cut(text(date["starts"]), " ")
	m.isRefused = m.isRefused || day == "" && clock+text(date["_doors"]) != ""
	moves := day != oldDay || clock != oldClock
	delete(date, "starts")
	delete(date, "doors")
	if day == "" {
		return
	}
	date["starts"] = strings.TrimSpace(day + " " + clock)
	if date["_doors"] != nil {
		date["doors"] = day + " " + text(date["_doors"])
	}
	if clock == "" || oldClock == "" {
		clock = "00:00"
		oldClock = "00:00"
	}
	before, errBefore := time.Parse(layout, oldDay+" "+oldClock)
	after, errAfter := time.Parse(layout, day+" "+clock)
	ends, err := time.Parse(layout, text(date["ends"]))
	if instant, errInstant := time.Parse(time.RFC3339, text(date["ends"])); errInstant == nil {
		ends, err = time.Parse(layout, timezone.In(instant.UnixMilli(), text(get(m.file, "venue.time_zone"))).Format(layout))
	}
	if cmp.Or(err, errBefore, errAfter) == nil && moves {
		date["ends"] = ends.Add(after.Sub(before)).Format(layout)
	}
}

func (m *fileModel) saveDates() {
	for _, date := range entries(m.file, "dates") {
		m.saveTimes(date)
	}
	m.sort("dates", "starts")
	dates := entries(m.file, "dates")
	if m.file["_is_show"] == true || len(dates) == 0 {
		m.isRefused = m.isRefused || m.file["_is_show"] == true && len(dates) == 0
		return
	}
	if !slices.ContainsFunc(dates, func(date block) bool { return date["name"] == m.file["name"] }) {
		dates[0]["name"] = m.file["name"]
	}
	if own := dates[0]; len(dates) == 1 && own["title"] == nil && own["_venue"] == nil {
		for _, key := range []string{"starts", "doors", "ends"} {
			put(m.file, []string{key}, own[key])
		}
		delete(m.file, "dates")
	}
}

func (m *fileModel) saveDays() {
	m.sort("days", "starts")
	before := entries(m.stored, "days")
	if m.file["days"] != nil {
		delete(m.file, "starts")
		delete(m.file, "ends")
	} else if len(before) > 0 {
		m.file["starts"] = before[0]["starts"]
		m.file["ends"] = before[len(before)-1]["ends"]
	}
	for _, kind := range slices.Concat(entries(m.file, "tiers"), entries(m.file, "add_ons")) {
		days, _ := kind["days"].([]any)
		if left := slices.DeleteFunc(slices.Clone(days), isRemoved); len(left) > 0 {
			kind["days"] = left
		}
	}
}

// saveAllocations frees the seats that a removed allocation has in the plans that the form does not show.
func (m *fileModel) saveAllocations() {
	for _, holder := range slices.Concat(entries(m.file, "plans"), entries(m.file, "dates")) {
		if holder["sections"] != nil || get(holder, "venue.plan") != nil {
			dropEntries(holder, "allocations", func(a block) bool { return isRemoved(a["name"]) })
		}
	}
}

func (m *fileModel) savePhases() {
	m.sort("phases", "opens")
	for _, phase := range entries(m.file, "phases") {
		if phase["_is_ballot"] == nil {
			delete(phase, "ballot")
		} else if phase["ballot"] == nil {
			m.isRefused = true
		}
		if phase["_audience"] != "attendees" {
			delete(phase, "attended_before")
		}
		if phase["_audience"] != "invited" {
			put(phase, []string{"audience"}, phase["_audience"])
			continue
		}
		list, _ := phase["audience"].([]any)
		for _, hash := range m.hashes(phase["_uninvite"]) {
			m.isRefused = m.isRefused || !slices.Contains(list, hash)
			list = slices.DeleteFunc(list, func(other any) bool { return other == hash })
		}
		for _, hash := range m.hashes(phase["_invite"]) {
			if !slices.Contains(list, hash) {
				list = append(list, hash)
			}
		}
		m.isRefused = m.isRefused || len(list) == 0
		phase["audience"] = list
	}
}

func (m *fileModel) hashes(addresses any) (all []any) {
	for typed := range strings.FieldsSeq(text(addresses)) {
		address, err := email.Parse(typed)
		m.isRefused = m.isRefused || err != nil
		all = append(all, address.AccessCode().String())
	}
	return all
}

// saveQueue keeps a waiting room that the event has of its own. Otherwise a challenge alone makes none.
func (m *fileModel) saveQueue() {
	queue := block{}
	edited, _ := m.file["queue"].(block)
	maps.Copy(queue, edited)
	if queue["challenge"] == "work" && queue["work_bits"] == nil {
		queue["work_bits"] = 18
	}
	if m.file["_keeps_queue"] == nil {
		clear(queue)
	}
	delete(queue, "enabled")
	hadOwn := m.stored["queue"] != nil && get(m.stored, "queue.enabled") == nil &&
		!slices.ContainsFunc(entries(m.stored, "phases"), func(phase block) bool { return phase["waiting_room"] != nil })
	isUsed := hadOwn && m.file["_keeps_queue"] != nil && (m.stored["phases"] == nil || edited != nil)
	for key := range queue {
		isUsed = isUsed || key != "challenge" && key != "work_bits"
	}
	queue["enabled"] = isUsed
	for _, phase := range entries(m.file, "phases") {
		if (phase["_audience"] == "invited" || phase["_audience"] == "attendees") && queue["identity"] == nil {
			queue["identity"] = "link"
		}
	}
	m.file["queue"] = queue
}

// sort orders a list by a local time, or by one that is relative to the first start.
func (m *fileModel) sort(list, key string) {
	const layout = "2006-01-02 15:04"
	first := slices.Concat(entries(m.stored, "dates"), entries(m.stored, "days"), []block{m.stored})[0]
	start, _ := time.Parse(layout, text(first["starts"]))
	local := func(entry block) string {
		if offsetMs, isRelative, _ := eventfile.Time(text(entry[key])).Offset(); isRelative {
			return start.Add(time.Duration(offsetMs) * time.Millisecond).Format(layout)
		}
		return text(entry[key])
	}
	all := entries(m.file, list)
	slices.SortStableFunc(all, func(a, b block) int { return cmp.Compare(local(a), local(b)) })
	setEntries(m.file, list, all)
}

// written returns the file without the keys that only the model has.
func (m *fileModel) written() any {
	return rewrite(m.file, func(key string) string {
		if strings.HasPrefix(key, "_") {
			return removed
		}
		return key
	})
}
