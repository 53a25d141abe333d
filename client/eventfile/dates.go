package eventfile

// This file reads and writes the dates of a show. The rest of the file describes what they share, and each date becomes
// an event of its own.

import (
	"cmp"
	"fmt"
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/input/slug"
	"github.com/holdfast-db/holdfast/internal/input/suggest"
	"github.com/holdfast-db/holdfast/internal/input/timezone"
)

// Date is one date of a show.
type Date struct {
	// When this date starts. With only a day, such as 2027-03-12, buyers read "time to be announced".
	Starts Time `yaml:"starts,omitempty" jsonschema:"required" example:"2027-03-12 19:30"`
	// When its doors open.
	Doors Time `yaml:"doors,omitempty" example:"2027-03-12 18:45"`
	// When it ends.
	Ends Time `yaml:"ends,omitempty" example:"2027-03-12 22:15"`
	// Identifies this date in URLs and commands. Without it, a date that exists is recognized by its start, and a new
	// one is named after the show, its start and any city of its own. So write it to change the start.
	Name string `yaml:"name,omitempty" example:"hamlet-premiere"`
	// What buyers read first, such as the opponent. The show's title follows it.
	Title string `yaml:"title,omitempty" example:"Opening night"`
	// What buyers read about this date, before the show's description. Markdown.
	Description string `yaml:"description,omitempty" example:"With a talk by the director."`
	// Another image than the show's.
	Image *Image `yaml:"image,omitempty" example:"premiere.jpg"`
	// Another venue than the show's. Without `time_zone` or `plan`, it has the show's.
	Venue Venue `yaml:"venue,omitempty"`
	// One of the show's `price_classes`. The date's own prices replace those of its class.
	PriceClass string `yaml:"price_class,omitempty" example:"Top game"`
	// Other prices than the show's, by the names of its tiers. Such a tier has none of the show's early prices. A price
	// type keeps its price, unless a concession would then cost more than this one, or a surcharge less.
	Prices map[string]Price `yaml:"prices,omitempty" example:"{Stalls: '59.00'}"`
	// Prices of price types for the whole sale, by the name of the type and then that of the tier.
	TypePrices map[string]map[string]Price `yaml:"type_prices,omitempty" example:"{child: {Stalls: '29.00'}}"`
	// Prices that apply while a tier's `steps` last, by its name.
	EarlyPrices map[string]Price `yaml:"early_prices,omitempty" example:"{Stalls: '49.00'}"`
	// Other prices of add-ons, by their names.
	AddOnPrices map[string]Price `yaml:"add_on_prices,omitempty" example:"{Parking: '12.00'}"`
	// Other tax rates than the show's. Whether prices include the tax is the same for all dates.
	Tax DateTax `yaml:"tax,omitempty"`
	// When this date goes on sale to everyone. Presales and waiting rooms keep their distance from it. If the show has no
	// schedule, the date gets one phase.
	OnSale Time `yaml:"on_sale,omitempty" example:"2027-01-15 10:00"`
	// Other door staff than the show's.
	DoorStaff []string `yaml:"door_staff,omitempty" max:"DoorStaffMax" example:"[steward@example.org]"`
	// List of further seats that are not on public sale on this date.
	Allocations []DateAllocation `yaml:"allocations,omitempty"`
}

// DateTax has the tax rates of one date.
type DateTax struct {
	// Rate of the tax on tickets.
	Percent Percent `yaml:"percent,omitempty" jsonschema:"required" example:"9"`
	// Rate of the tax on fees.
	Fees Percent `yaml:"fees,omitempty" default:"that of this date's tickets" example:"21"`
	// Rate of the tax on add-ons.
	AddOns Percent `yaml:"add_ons,omitempty" default:"that of this date's tickets" example:"21"`
}

func (f *DateTax) links(spec any) []link {
	s := spec.(*eventspec.DateTax)
	return []link{{&f.Percent, &s.Tickets}, {&f.Fees, &s.Fees}, {&f.AddOns, &s.AddOns}}
}

// DateAllocation adds seats to an allocation on one date.
type DateAllocation struct {
	// Name of one of the show's allocations. For a date, `public` puts seats of those on public sale.
	Name string `yaml:"name,omitempty" jsonschema:"required" example:"sponsor"`
	// List of the seats, written as in the show's allocations.
	Seats []AllocationSeats `yaml:"seats,omitempty"`
}

// Limits of all dates of a file together.
const (
	showUnitsMax = 4 * holdfast.UnitsPerEventMax
	showPartsMax = 8 * eventspec.RowsMax
)

// Show returns the show of a file that has dates. Each date has a name, and each season its games. It shares memory with f.
func (f *File) Show() eventspec.Show {
	named := *f
	named.Dates = slices.Clone(f.Dates)
	named.NameNewDates(nil)
	show := eventspec.Show{Spec: f.Spec, Classes: f.Classes, Plans: f.Plans, Dates: named.Dates}
	show.CompleteSeasons()
	return show
}

// FileOf is the inverse of File.Show.
func FileOf(show eventspec.Show) File {
	return File{Spec: show.Spec, Classes: show.Classes, Plans: show.Plans, Dates: show.Dates}
}

// Events returns the events that the file describes: one for each date, or else Spec alone. They share memory with Spec.
func (f *File) Events() (all []eventspec.Spec) {
	if len(f.Dates) == 0 {
		return []eventspec.Spec{f.Spec}
	}
	show := f.Show()
	for i := range show.Dates {
		all = append(all, show.Event(&show.Dates[i]))
	}
	return all
}

// NameNewDates gives each date without a name one that is not among the taken ones. It is then a new date, even if one
// that was cancelled has the same start.
func (f *File) NameNewDates(taken []string) {
	for i, d := range f.Dates {
		f.Dates[i].Name = cmp.Or(d.Name, f.freeName(&d, taken))
	}
}

// freeName returns a name such as hamlet-2027-03-12-1930, or hamlet-2027-03-12-1930-leeds for a date with its own city. It
// gets a number if it is taken, or belongs to a date of the file that starts at another time by now.
func (f *File) freeName(date *eventspec.Date, taken []string) string {
	starts := date.Starts
	show := cmp.Or(asName(f.Spec.ShowName()), f.Spec.Name)
	at := f.nameSuffix(date)
	for n, suffix := 2, at; ; n++ {
		name := show[:min(len(show), holdfast.NameBytesMax-len(suffix))] + suffix
		hasMoved := func(d eventspec.Date) bool { return d.Name == name && d.Starts.UnixMs != starts.UnixMs }
		if !slices.Contains(taken, name) && !slices.ContainsFunc(f.Dates, hasMoved) {
			return name
		}
		suffix = fmt.Sprint(at, "-", n)
	}
}

func (f *File) nameSuffix(date *eventspec.Date) string {
	const cityBytesMax = 16
	at := timezone.In(date.Starts.UnixMs, cmp.Or(date.TimeZone, f.Spec.TimeZone.Name)).Format("-2006-01-02-1504")
	if date.Starts.DayOnly {
		at = "-" + date.Starts.Day()
	}
	return strings.TrimSuffix(at+"-"+slug.Make(date.Venue.City, cityBytesMax), "-")
}

var generatedName = regexp.MustCompile(`(-\d{4}-\d\d-\d\d-\d{4}(-.*?)??)(-\d+)?$`)

// HasOutdatedName reports whether a date has a name as NameNewDates makes them, but with another start or city.
func (f *File) HasOutdatedName(date *eventspec.Date) bool {
	suffix := generatedName.FindStringSubmatch(date.Name)
	return suffix != nil && suffix[0] != f.nameSuffix(date) && suffix[1] != f.nameSuffix(date)
}

// asName returns the name of a show if an event could have it too, and otherwise "".
func asName(show string) string {
	if len(show) > holdfast.NameBytesMax || strings.Trim(show, "abcdefghijklmnopqrstuvwxyz0123456789-") != "" {
		return ""
	}
	return show
}

// readDates reads the dates into f.dates. What they share gets the times of the first, so that it is an event itself.
func (f *reader) readDates(in *Event) {
	if len(in.Dates) > eventspec.DatesMax {
		f.addError("dates", "%d dates, at most %d", len(in.Dates), eventspec.DatesMax)
		return
	}
	for key, at := range map[string]Time{"doors": in.Doors, "starts": in.Starts, "ends": in.Ends} {
		if at != "" && len(in.Dates) > 0 {
			f.addError(key, "in a show with dates, set the times on each date")
		}
	}
	if len(in.Dates) == 0 && len(in.Plans) > 0 {
		f.addError("plans", "only a show with dates has several seating plans: use sections")
		return
	}
	if len(in.Dates) == 0 && len(in.PriceClasses) > 0 {
		f.addError("price_classes", "only a show with dates has price classes: use the prices of the tiers")
		return
	}
	f.readPriceClasses(in.PriceClasses)
	listed := f.readPlans(in.Plans)
	for i, d := range in.Dates {
		f.show.Dates = append(f.show.Dates, f.readDate(in, &d, listed, fmt.Sprintf("dates[%d]", i)))
	}
	if len(in.Dates) > 0 {
		f.spec.Details.Doors = f.show.Dates[0].Doors
		f.spec.Details.Starts = f.show.Dates[0].Starts
		f.spec.Details.Ends = f.show.Dates[0].Ends
		for _, key := range []string{"doors", "starts", "ends"} {
			f.fileFields[key] = "dates[0]." + key
		}
	}
}

// readDate reads one date. listed has the plans that dates can name; it adds those that it reads from files.
func (f *reader) readDate(event *Event, in *Date, listed map[string]eventspec.SeatingPlan, field string) eventspec.Date {
	saved := f.fillSavedVenue(event.Organization, &in.Venue, field+".venue")
	out := eventspec.Date{Name: in.Name, Title: in.Title, Description: in.Description}
	out.Image = f.readDateImage(in.Image, field+".image")
	f.readLinked(&in.Venue, &out.Venue, field+".venue")
	if out.Venue.Name == "" && out.Venue != (eventspec.Venue{}) {
		f.addError(field+".venue.name", "a different venue needs a name")
	}
	zone := f.spec.TimeZone.Name
	if in.Venue.TimeZone != "" && zone == "" {
		f.addError("venue.time_zone", "the show needs a time zone too, for the times of its sale")
	}
	if in.Venue.TimeZone != "" {
		zone = f.checkedZone(in.Venue.TimeZone, field+".venue.time_zone")
		out.TimeZone = zone
	}
	out.Doors = f.timeIn(zone, in.Doors, field+".doors")
	out.Starts = f.timeIn(zone, in.Starts, field+".starts")
	out.Ends = f.timeIn(zone, in.Ends, field+".ends")
	out.OnSale = f.timeIn(zone, in.OnSale, field+".on_sale")
	out.DoorStaff = lowerCase(in.DoorStaff)
	out.Class = f.checkedClass(in.PriceClass, field+".price_class")
	out.Prices = f.readOwnPrices(in.priceLists(), field)
	f.readLinked(&in.Tax, &out.Tax, field+".tax")
	if out.Tax.Tickets.Set && !f.spec.PaymentRules.Enabled() {
		f.addError(field+".tax.percent", "the show takes no payments, so it has no tax")
	}

	plan, known := listed[in.Venue.Plan]
	switch {
	case saved != nil:
		plan = f.copyPlan(saved, field+".venue")
		plan.Name = SavedPlanName(in.Venue.Name, plan.Name)
	case in.Venue.Saved != "" || in.Venue.Plan == "":
		plan = eventspec.SeatingPlan{Sections: f.spec.Sections}
	case !known && path.Ext(in.Venue.Plan) == "":
		f.addError(field+".venue.plan", "there is no seating plan %q%s", in.Venue.Plan,
			suggest.DidYouMean(in.Venue.Plan, slices.Sorted(maps.Keys(listed))))
	case !known && len(f.errs) == 0:
		plan = f.readPlanIn(in.Venue.Plan, field+".venue.plan")
		f.countSeats(&plan, field+".venue.plan")
		listed[in.Venue.Plan] = plan
	}
	if plan.Name != "" {
		out.Plan = f.show.AddPlan(plan)
		f.fileFields[fmt.Sprintf("plans[%d]", len(f.show.Plans)-1)] = field + ".venue.plan"
	}
	part := f.partAt(field, plan.Sections)
	var quantities dateQuantities
	out.Allocations, quantities = part.readAllocationsOfDate(in.Allocations)
	f.quantities = append(f.quantities, quantities)
	f.errs = append(f.errs, part.errs...)
	return out
}

func lowerCase(texts []string) (lower []string) {
	for _, text := range texts {
		lower = append(lower, strings.ToLower(text))
	}
	return lower
}

// SavedPlanName returns what a show calls its copy of a saved venue's plan.
func SavedPlanName(venue, plan string) string {
	return fmt.Sprintf("%.*s: %s", eventspec.DetailMax-holdfast.LabelMax-len(": "), venue, plan)
}

// checkDates validates each date as an event. What they share must be valid.
func (f *reader) checkDates() {
	if len(f.show.Dates) == 0 {
		return
	}
	f.show.Spec = f.spec
	show := new(FileOf(f.show)).Show()
	names := map[string]bool{}
	for i, d := range show.Dates {
		if names[d.Name] && f.show.Dates[i].Name == "" {
			f.addError(fmt.Sprintf("dates[%d].starts", i), "another date starts at the same time: give one of them a name")
			return
		}
		names[d.Name] = true
	}
	if invalid, ok := show.ValidateParts().(*holdfast.Error); ok {
		f.addSpecError(invalid)
		return
	}
	units := 0
	for i := range show.Dates {
		units += new(show.SharedOn(&show.Dates[i])).Units()
	}
	if units > showUnitsMax {
		f.addError("dates", "%d seats across all dates, at most %d", units, showUnitsMax)
		return
	}
	for i := range show.Dates {
		f.applyQuantities(&show, i)
		if invalid, ok := new(show.Event(&show.Dates[i])).ValidateNew().(*holdfast.Error); ok {
			f.addError(f.fieldOfDate(i)+"."+invalid.Field, "%s", withField(invalid))
		}
	}
}

// withField returns the message of a date's error. It names the field if that is one of the show's.
func withField(e *holdfast.Error) string {
	if strings.Contains(e.Field, "[") {
		return "on this date, " + e.Field + ": " + e.Message
	}
	return e.Message
}

// Describe is like the function Describe, and includes the dates.
func (f *File) Describe() Event {
	out := Describe(&f.Spec)
	out.SkipDefaults = f.SkipDefaults
	if len(f.Dates) == 0 {
		return out
	}
	out.Doors = ""
	out.Starts = ""
	out.Ends = ""
	out.PriceClasses = formatPriceClasses(f.Classes, &f.Spec)
	show := eventspec.Show{Spec: f.Spec.WithoutRemoved(), Plans: f.Plans}
	for i := range f.Plans {
		out.Plans = append(out.Plans, DescribePlan(&f.Plans[i], show.Spec.Tiers))
	}
	out.Seasons = f.describeSeasons()
	for _, d := range f.Dates {
		if d.IsSeason() {
			continue
		}
		date := Date{Name: d.Name, Doors: formatTime(d.Doors), Starts: formatTime(d.Starts), Ends: formatTime(d.Ends),
			Venue: Venue{TimeZone: d.TimeZone, Plan: d.Plan}}
		date.Title = d.Title
		date.Description = d.Description
		date.Image = describeImage(d.Image)
		formatLinked(&date.Venue, &d.Venue, f.Spec.Currency)
		date.PriceClass = d.Class
		formatOwnPrices(date.priceLists(), d.Prices, &f.Spec)
		formatLinked(&date.Tax, &d.Tax, f.Spec.Currency)
		date.OnSale = formatTime(d.OnSale)
		date.DoorStaff = d.DoorStaff
		if len(d.Allocations) > 0 {
			date.Allocations = formatAllocationsOfDate(&show, &d)
		}
		out.Dates = append(out.Dates, date)
	}
	return out
}
