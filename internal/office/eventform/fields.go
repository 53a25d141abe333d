package eventform

import (
	"cmp"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/holdfast-db/holdfast/client/eventfile"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/document/locale"
	"github.com/holdfast-db/holdfast/internal/input/slug"
	"github.com/holdfast-db/holdfast/internal/input/timezone"
)

// This file has the kinds of fields, which convert between an input's text and a value of the event file, and the
// functions that the steps refer to.

type kind int

const (
	text kind = iota
	paragraphs
	lines // a list of texts
	sites // a list of origins
	mail
	address // the event's name
	number
	price
	percent
	minutes // a time span; a plain number means minutes
	hours   // an eventfile.Period; a plain number means hours
	day
	clock // a time of day
	dateTime
	saleTime // a dateTime, or a time relative to the start
	tick
	block  // a tick that says whether the file has a block, which may be empty
	ticks  // a list of options
	choice // one of the options
	tiles  // a choice with a drawing for each option
	audience
	fixed // shown, but not changed
	imageUpload
	planFile
	pasted   // the lines of a table
	listFile // a file with such lines
)

// controls says how each kind is rendered: see Input.Control. The others are one line of text.
var controls = map[kind]string{
	paragraphs:  "paragraphs",
	lines:       "lines",
	sites:       "lines",
	mail:        "email",
	day:         "date",
	clock:       "time",
	dateTime:    "datetime-local",
	saleTime:    "saletime",
	number:      "numeric",
	minutes:     "numeric",
	hours:       "numeric",
	price:       "decimal",
	percent:     "decimal",
	tick:        "tick",
	block:       "tick",
	ticks:       "ticks",
	choice:      "select",
	audience:    "select",
	tiles:       "tiles",
	fixed:       "fixed",
	imageUpload: "image",
	planFile:    "file",
	pasted:      "pasted",
	listFile:    "listfile",
}

const (
	ticked    = "yes"
	invited   = "invited" // the audience of a phase that has a list of email addresses
	attendees = "attendees"
	// anyName is the stand-in for names that must differ within a list.
	anyName    = "\x00"
	imageKey   = "image"
	accountKey = "checkout.account"
	hourMs     = 3_600_000

	inputTimeLayout = "2006-01-02T15:04"
)

// show returns the text of an input for a value of the event file, which may be nil.
func (k kind) show(value any, zone string) string {
	switch v := value.(type) {
	case nil:
		return ""
	case bool:
		return map[bool]string{true: ticked}[v]
	case object:
		return cmp.Or(v.text("sha256"), ticked)
	case []any:
		if k == audience {
			return invited
		}
		var all []string
		for _, one := range v {
			all = append(all, fmt.Sprint(one))
		}
		return strings.Join(all, "\n")
	}
	s := strings.TrimSpace(fmt.Sprint(value))
	switch k {
	case minutes:
		if d, err := time.ParseDuration(s); err == nil && d%time.Minute == 0 {
			return inMinutes(d.Milliseconds())
		}
	case hours:
		if ms, err := eventfile.Period(s).Milliseconds(); err == nil && ms%hourMs == 0 {
			return fmt.Sprint(ms / hourMs)
		}
	case dateTime, saleTime:
		if _, isRelative, _ := eventfile.Time(s).Offset(); isRelative {
			return s
		}
		if t, err := time.Parse(time.RFC3339, s); err == nil {
			return timezone.In(t.UnixMilli(), zone).Format(inputTimeLayout)
		}
		return strings.Replace(s, " ", "T", 1)
	}
	return s
}

var pageAddress = regexp.MustCompile(`^(\w+://)?([^/?#]*)`)

// parse is the inverse of show. It returns nil for an empty input. It passes on what it cannot convert, for package
// eventfile to refuse.
func (k kind) parse(s string) any {
	if s == "" {
		return nil
	}
	n, err := strconv.ParseInt(s, 10, 64)
	switch {
	case k == tick:
		return true
	case k == number && err == nil:
		return n
	case k == minutes && err == nil:
		return s + "m"
	case k == hours && err == nil:
		return s + "h"
	case k == price:
		return locale.PlainDecimal(s)
	case k == percent:
		return locale.Percentage(s)
	case k == dateTime, k == saleTime:
		return strings.Replace(s, "T", " ", 1)
	case k == sites:
		var all []any
		for site := range strings.FieldsSeq(strings.ToLower(s)) {
			if site != eventspec.EmbedAnywhere { // people paste the URL of a page, or type only the host
				parts := pageAddress.FindStringSubmatch(site)
				site = cmp.Or(parts[1], "https://") + parts[2]
			}
			all = append(all, site)
		}
		return all
	case k == lines, k == ticks:
		var all []any
		for line := range strings.Lines(s) {
			if line = strings.TrimSpace(line); line != "" {
				all = append(all, line)
			}
		}
		return all
	}
	return s
}

func (k kind) isDecimal() bool { return k == price || k == percent }

var decimalPoint = regexp.MustCompile(`^\d+\.\d\d?$`)

// shown returns a field's value as the reader writes it.
func (f *Form) shown(x field, value string) string {
	if x.kind.isDecimal() {
		return decimalIn(f.l, value)
	}
	return value
}

// decimalIn is the inverse of locale.PlainDecimal.
func decimalIn(l *locale.Locale, number string) string {
	if decimalPoint.MatchString(number) {
		return l.Translate(number)
	}
	return number
}

func inMinutes(ms int64) string { return strconv.FormatInt(ms/60_000, 10) }

// Option is one value that an input offers.
type Option struct {
	Value, Text, Note string
	Chosen            bool
}

// options returns fixed options, from pairs of a value and its text.
func options(pairs ...string) func(*Form) []Option {
	return func(f *Form) (all []Option) {
		for pair := range slices.Chunk(pairs, 2) {
			all = append(all, Option{Value: pair[0], Text: f.l.Text(pair[1])})
		}
		return all
	}
}

func optionsOf(none string, values []string, text func(string) string) []Option {
	all := []Option{{Text: none}}
	for _, value := range values {
		all = append(all, Option{Value: value, Text: text(value)})
	}
	return all
}

var zoneNames = sync.OnceValue(func() []string {
	place := regexp.MustCompile(`^(UTC$|(Africa|America|Antarctica|Asia|Atlantic|Australia|Europe|Indian|Pacific)/)`)
	return slices.DeleteFunc(timezone.Names(), func(name string) bool { return !place.MatchString(name) })
})

func zones(f *Form) []Option {
	all := TimeZones()
	all[0].Text = f.l.Text("Choose…")
	return all
}

// TimeZones returns the choices for a time zone, after an empty one.
func TimeZones() []Option {
	return optionsOf("Choose…", zoneNames(), strings.NewReplacer("_", " ").Replace)
}

var currencyCodes = sync.OnceValue(func() []string {
	all := []string{"eur", "usd", "gbp", "chf"}
	for n := range 26 * 26 * 26 {
		code := string([]byte{'a' + byte(n/26/26), 'a' + byte(n/26%26), 'a' + byte(n%26)})
		if rule, known := holdfast.Currency(code).Rule(); known && rule.Successor == "" && !slices.Contains(all, code) {
			all = append(all, code)
		}
	}
	return all
})

func currencies(*Form) []Option { return optionsOf("", currencyCodes(), strings.ToUpper)[1:] }

func accounts(f *Form) []Option { return append([]Option{{Text: f.l.Text("None")}}, f.Accounts...) }

func namesOf(list, none string) func(*Form) []Option {
	return func(f *Form) []Option { return optionsOf(f.l.Text(none), f.stored.names(list), strings.Clone) }
}

func allocationNames(f *Form) []Option {
	return append([]Option{{Value: "public", Text: f.l.Text("Public seats")}}, namesOf("allocations", "")(f)[1:]...)
}

func isNew(_ *Form, entry object) bool { return entry == nil }

func has(key string) func(*Form, object) bool {
	return func(_ *Form, entry object) bool { return entry.get(key) != nil }
}

func lacks(key string) func(*Form, object) bool {
	return func(_ *Form, entry object) bool { return entry.get(key) == nil }
}

func eventHas(key string) func(*Form, object) bool {
	return func(f *Form, _ object) bool { return f.stored.get(key) != nil }
}

func always(value string) func(*Form, object) string {
	return func(*Form, object) string { return value }
}

func endOfHash(f *Form, entry object) string { return hiddenCode(entry.text("hash"), f.l) }

// hiddenCode returns what pages call a promo code of which only the hash is stored.
func hiddenCode(hash string, l *locale.Locale) string {
	return l.Text("Hidden (…{end})", "end", hash[max(len(hash)-4, 0):])
}

// fromTitle returns a name for a new event. If another event has the title's name, it adds the date.
func fromTitle(f *Form, _ string) string {
	name := ShortName(f.typed["title"])
	day, _, _ := strings.Cut(f.typed["starts"], "T")
	if name != "" && f.Taken != nil && f.Taken(name) {
		return ShortName(name[:min(len(name), 29)] + " " + day)
	}
	return name
}

func fromLabel(f *Form, prefix string) string { return ShortName(f.typed[prefix+"label"]) }

// ShortName turns what a person typed into a URL slug: "Théâtre d'Été" becomes theatre-d-ete.
func ShortName(typed string) string {
	const bytesMax = 40
	return slug.Make(typed, bytesMax)
}

// priceColumns returns a price for each price type that the form has, saved or not. The first type keeps its column while
// it is being removed, so that no other column changes its meaning: see promoteFirstType.
func priceColumns(f *Form) []field {
	all := []field{{key: "price", label: "Price", kind: price, standIn: "0"}}
	for i, id := range f.rows["price_types"] {
		row := rowName("price_types", id)
		names := []string{"name", cmp.Or(f.typed[row+".name"], f.l.Text("New price type"))}
		if i == 0 {
			all[0].label = onlyName
			all[0].names = names
		} else if f.typed[row+removeKey] == "" && len(all) <= eventspec.PriceTypesMax {
			all = append(all, field{key: typePrices + id, label: onlyName, names: names, kind: price, example: "Same"})
		}
	}
	return all
}

// onlyName is the label of a field that is called by a user's name.
const onlyName = "{name}"

// promoteFirstType makes the prices of the first price type the normal ones. It has its own only if the type before it
// was just removed.
func promoteFirstType(file object) {
	types := file.names("price_types")
	if len(types) == 0 {
		return
	}
	for _, tier := range file.list("tiers") {
		for _, entry := range append(tier.list("steps"), tier) {
			if own := []string{"prices", types[0]}; entry.at(own) != nil {
				entry["price"] = entry.at(own)
				entry.set(own, nil)
			}
		}
	}
}

// typePrices begins the key of a price type's price. The id of the type's row follows; see Form.path.
const typePrices = "prices."

func hasOwnQueue(f *Form) bool { return hasQueue(f.stored) && f.stored.get("phases") == nil }

func hasQueue(file object) bool {
	return file.get("queue") != nil && file.get("queue.enabled") != false
}

// dropUnusedQueue removes or disables a block of the queue that is there only for a phase's waiting room or for the challenge.
// It would give an event without phases a waiting room that never opens.
func dropUnusedQueue(f *Form, file object) {
	queue, _ := file["queue"].(object)
	if file.text("queue.beacon.network") == "" {
		delete(queue, "beacon") // with its fallback
	}
	implied := slices.ContainsFunc(f.stored.list("phases"), func(p object) bool { return p["waiting_room"] != nil })
	if queue == nil || hasQueue(f.stored) && !implied {
		return
	}
	delete(queue, "enabled")
	others := maps.Clone(queue)
	delete(others, "challenge")
	delete(others, "work_bits")
	switch {
	case len(queue) == 0:
		delete(file, "queue")
	case len(others) == 0:
		queue["enabled"] = false
	}
}
