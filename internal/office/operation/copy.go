package operation

// This file makes new events from one that exists: a copy of its show, or the same date in the following weeks.

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-db/holdfast/client/eventfile"
	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/view"
	"github.com/holdfast-db/holdfast/internal/input/timezone"
	"github.com/holdfast-db/holdfast/internal/office/eventplan"
	"github.com/holdfast-db/holdfast/internal/protocol/apierror"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
)

func init() {
	handle(organizer.CopyShow, copyShow)
	handle(organizer.RepeatDate, repeatDate)
}

var errSeasonIsNoDate = apierror.Invalid("event", "this is a season: choose one of its games; nothing was changed")

func copyShow(c *Call, in *organizer.ShowCopy) (list organizer.DateList, _ error) {
	dates, err := c.DataClient.Dates(c, c.Event)
	if err != nil {
		return list, err
	}
	dates = slices.DeleteFunc(dates, func(e view.Event) bool { return e.Spec.IsSeason() })
	if c.Event.Spec.IsSeason() && !c.namesShow || len(dates) == 0 {
		return list, errSeasonIsNoDate
	}
	original := new(c.Event.Spec.WithShowTexts())
	if c.namesShow {
		if original, err = c.sharedDescription(dates); err != nil {
			return list, err
		}
	}
	opening := openingOf(original, dates)
	prices, original, err := c.pricesToCopy(original, dates)
	if err != nil {
		return list, err
	}
	file, err := copyOf(original, prices, opening, in, c.now())
	if err != nil {
		return list, err
	}
	if file.Image, err = c.imageOf(original, dates); err != nil {
		return list, err
	}
	if err := c.useOwnAccount(&file.Spec); err != nil {
		return list, err
	}
	c.Event = nil
	p, err := c.planFile(file)
	if err == nil {
		err = c.checkIsNew(&p)
	}
	if err == nil {
		err = c.apply(&p, false)
	}
	if err != nil {
		return list, err
	}
	return c.showDates(p.Steps)
}

// sharedDescription returns what a show's dates share, at the times of the last one. Without a record, it is that date.
func (c *Call) sharedDescription(dates []view.Event) (*eventspec.Spec, error) {
	last := new(dates[len(dates)-1].Spec.WithShowTexts())
	record, err := eventplan.Record(c, c.Client, dates)
	if record.Version == 0 {
		return last, err
	}
	zone := record.Spec.TimeZone.Name
	starts := onTheWall(timezone.In(last.Details.Starts.UnixMs, last.TimeZone.Name))
	sameClock, err := parseTime(starts.Format(time.DateTime), zone)
	if err != nil {
		sameClock = timezone.In(last.Details.Starts.UnixMs, zone)
	}
	date := dateLike(last, sameClock, zone)
	record.Spec.Details.Doors = date.Doors
	record.Spec.Details.Starts = date.Starts
	record.Spec.Details.Ends = date.Ends
	record.Spec.ResolveTimes()
	return &record.Spec, nil
}

// useOwnAccount lets a copy be paid into the organization's own account, as new events are, if it has connected one since the
// original was made.
func (c *Call) useOwnAccount(s *eventspec.Spec) error {
	if !s.PaymentRules.Enabled() || s.Organization == "" {
		return nil
	}
	list, err := conn.AskDirectory(c, c.Client, query.PaymentAccounts, query.PaymentAccountsRequest{Organization: s.Organization})
	if len(list.Own) > 0 && !slices.Contains(list.Usable[:len(list.Own)], s.PaymentRules.Account) {
		s.PaymentRules.Account = list.Own[0].Account.ID
		s.PaymentRules.Mode = list.Own[0].Account.Mode
	}
	return err
}

// checkIsNew refuses a copy that would change an event or join a show. It accepts a repeat of the same request.
func (c *Call) checkIsNew(p *filePlan) error {
	existing, err := eventplan.Dates(c, c.Client, p.File.Spec.ShowKey())
	isAnother := func(e view.Event) bool {
		return !slices.ContainsFunc(p.Steps, func(s eventplan.Step) bool { return s.Next.Name == e.Name })
	}
	if p.changesExisting() || slices.ContainsFunc(existing, isAnother) {
		return &holdfast.Refusal{Op: "copy show", Outcome: holdfast.EventConflict, Field: "name",
			Reason: "another event or show is called " + p.File.Spec.Name + ": choose another name"}
	}
	return err
}

// openingOf returns the start for which an event's sale was planned. The dates of a show share their phases, so it is
// that of the first date with the same times of sale.
func openingOf(original *eventspec.Spec, dates []view.Event) time.Time {
	instants := func(s *eventspec.Spec) (all []int64) {
		for _, t := range saleTimes(s) {
			all = append(all, *t.UnixMs)
		}
		return all
	}
	openingMs := original.OriginalStartMs()
	for i := range dates {
		if s := &dates[i].Spec; s.Details.Starts.IsSet() && slices.Equal(instants(s), instants(original)) {
			openingMs = min(openingMs, s.OriginalStartMs())
		}
	}
	return timezone.In(openingMs, original.TimeZone.Name)
}

// saleTimes returns the fixed times of an event's waiting room, phases, allocations and prices.
func saleTimes(s *eventspec.Spec) []eventspec.TimeField {
	d := &s.Details
	ofDate := []*int64{&d.Doors.UnixMs, &d.Starts.UnixMs, &d.Ends.UnixMs}
	for _, t := range s.SaleTimes() {
		if t.Time.Relative {
			ofDate = append(ofDate, &t.Time.UnixMs)
		}
	}
	return slices.DeleteFunc(s.TimeFields(), func(t eventspec.TimeField) bool { return *t.UnixMs == 0 || slices.Contains(ofDate, t.UnixMs) })
}

// copyOf returns the file of a new show. Its sale keeps its distance from the first date.
func copyOf(
	original *eventspec.Spec, prices copiedPrices, opening time.Time, in *organizer.ShowCopy, now time.Time,
) (eventfile.File, error) {
	if err := checkHasStart(original); err != nil {
		return eventfile.File{}, err
	}
	starts, err := parseStarts(in.Starts, original.TimeZone.Name, now)
	if err != nil {
		return eventfile.File{}, err
	}
	file, err := eventfile.Describe(original).Build() // shares no memory, and has nothing of the original's life
	if err != nil {
		return file, err
	}
	s := &file.Spec
	s.Name = strings.TrimSpace(in.Name)
	s.Title = cmp.Or(strings.TrimSpace(in.Title), s.Title)
	s.Details.Show = ""
	s.PaymentRules.Promos = nil
	days := daysFrom(original, starts[0])
	*s = eventplan.WithWeekdaysOf(s, days)
	rescheduleSale(s, opening, starts[0])
	for _, start := range starts {
		file.Dates = append(file.Dates, dateLike(original, start, s.TimeZone.Name))
	}
	prices.addTo(&file)
	if len(starts) == 1 && len(file.Classes) == 0 {
		s.Details.Doors = file.Dates[0].Doors
		s.Details.Starts = file.Dates[0].Starts
		s.Details.Ends = file.Dates[0].Ends
		for i := range days {
			days[i].Name = s.Days[i].Name
		}
		s.Days = days
		s.DropDayIDs()
		file.Dates = nil
	}
	file.SkipDefaults = []string{eventfile.DefaultFees} // the copy costs what the original did
	return file.Describe().Build()
}

func checkHasStart(s *eventspec.Spec) error {
	if !s.Details.Starts.IsSet() {
		return apierror.Invalid("event", "%s has no date yet: give it one first; nothing was changed", s.Name)
	}
	return nil
}

// parseStarts returns the starts of new dates in rising order.
func parseStarts(texts []string, zone string, now time.Time) (starts []time.Time, _ error) {
	if len(texts) == 0 || len(texts) > eventspec.DatesMax {
		return nil, apierror.Invalid("starts", "give 1 to %d dates; nothing was changed", eventspec.DatesMax)
	}
	for _, text := range texts {
		t, err := parseTime(text, zone)
		switch {
		case err != nil:
			return nil, apierror.Invalid("starts", "%v", err)
		case !t.After(now):
			return nil, apierror.Invalid("starts", "%s is in the past; nothing was changed", text)
		}
		starts = append(starts, timezone.In(t.UnixMilli(), zone))
	}
	slices.SortFunc(starts, time.Time.Compare)
	return slices.CompactFunc(starts, time.Time.Equal), nil
}

// rescheduleSale moves the times of a sale from one start to another. Those on earlier days keep their time of day, such as a
// presale at 10:00. The others keep their distance from the start, such as a phase that closes an hour before it.
func rescheduleSale(s *eventspec.Spec, from, to time.Time) {
	zone := s.TimeZone.Name
	days := daysBetween(from, to)
	for _, field := range saleTimes(s) {
		old := timezone.In(*field.UnixMs, zone)
		moved := old.AddDate(0, 0, days)
		if daysBetween(from, old) >= 0 {
			moved = shifted(localTime(old, zone), localTime(from, zone), to, zone)
		}
		local := localTime(moved, zone)
		*field.UnixMs = local.UnixMs
		*field.Local = local.Local
	}
}

// dateLike returns a date in a time zone, whose doors and end are as far from its start as those of an event.
func dateLike(s *eventspec.Spec, start time.Time, zone string) eventspec.Date {
	d := &s.Details
	if d.Starts.DayOnly { // there are no distances to keep
		return eventspec.Date{Starts: localTime(start, zone)}
	}
	return eventspec.Date{
		Doors:  localTime(shifted(d.Doors, d.Starts, start, s.TimeZone.Name), zone),
		Starts: localTime(start, zone),
		Ends:   localTime(shifted(d.Ends, d.Starts, start, s.TimeZone.Name), zone),
	}
}

// imageOf returns the bytes of a description's image, from one of the dates that has it. It may return nil.
func (c *Call) imageOf(s *eventspec.Spec, dates []view.Event) ([]byte, error) {
	image := s.Details.Image
	at := slices.IndexFunc(dates, func(e view.Event) bool { return e.Spec.Details.Image == image })
	if at < 0 || image == (eventspec.Image{}) {
		return nil, nil
	}
	data, err := conn.Ask(c, c.Client, dates[at].EventRef, query.Image, query.ImageRequest{OfShow: true})
	if errors.Is(err, holdfast.NotFound) { // it was never uploaded
		return nil, nil
	}
	return data, err
}

// showDates returns the events of steps that were applied.
func (c *Call) showDates(steps []eventplan.Step) (list organizer.DateList, _ error) {
	list.Items = []organizer.Event{}
	for _, step := range steps {
		e, err := c.DataClient.Event(c, ParseEventRef(step.Next.Name))
		if err != nil {
			return list, &holdfast.Error{Kind: holdfast.Unknown, Err: err,
				Message: "the dates are created, but cannot be read"}
		}
		list.Show = e.Spec.ShowName()
		list.Items = append(list.Items, NewEvent(e))
	}
	return list, nil
}

func repeatDate(c *Call, in *organizer.Repetition) (list organizer.DateList, _ error) {
	if c.Event.Spec.IsSeason() {
		return list, errSeasonIsNoDate
	}
	starts, err := weeksAfter(&c.Event.Spec, in, c.now())
	if err != nil {
		return list, err
	}
	existing, err := c.DataClient.Dates(c, c.Event)
	if err != nil {
		return list, err
	}
	show, like, err := c.showToRepeat(existing)
	if err != nil {
		return list, err
	}
	listed := len(show.Dates)
	firstAdded := show.MoveSeasonsLast()
	for _, start := range starts {
		isThatWeek := func(e view.Event) bool {
			hasStart := e.Spec.Details.Starts.UnixMs == start.UnixMilli() || e.Spec.OriginalStartMs() == start.UnixMilli()
			return hasStart && !e.Spec.IsSeason()
		}
		if slices.ContainsFunc(existing, isThatWeek) {
			continue
		}
		times := dateLike(&c.Event.Spec, start, c.Event.Spec.TimeZone.Name)
		date := like.Repeated()
		date.Doors = times.Doors
		date.Starts = times.Starts
		date.Ends = times.Ends
		if c.Event.Spec.Details.Starts.DayOnly {
			if date.Starts, err = timezone.ParseStart(start.Format(time.DateOnly), c.Event.Spec.TimeZone.Name); err != nil {
				return list, err
			}
		}
		show.Dates = append(show.Dates, date)
	}
	if len(show.Dates) == listed {
		return organizer.DateList{Show: c.Event.Spec.ShowName(), Items: []organizer.Event{}}, nil
	}
	if total := len(existing) + len(show.Dates) - listed; total > eventspec.DatesMax {
		return list, apierror.Invalid("weeks", "the show would have %d dates, at most %d: add fewer, or copy the show; "+
			"nothing was changed", total, eventspec.DatesMax)
	}
	file, err := new(eventfile.FileOf(show)).Describe().Build()
	if err == nil {
		file.Image, err = c.imageOf(&file.Spec, existing)
	}
	if err != nil {
		return list, err
	}
	file.SkipDefaults = eventfile.AllDefaults()
	p, err := c.planFile(file)
	if err != nil {
		return list, err
	}
	added := p.Steps[firstAdded:][:len(show.Dates)-listed]
	if at := slices.IndexFunc(added, func(s eventplan.Step) bool { return !s.IsNew() }); at >= 0 {
		return list, &holdfast.Refusal{Op: "repeat date", Outcome: holdfast.EventConflict, Field: "weeks",
			Reason: fmt.Sprintf("an event called %s exists with a different start time: add that date manually", added[at].Next.Name)}
	}
	if err := p.check(p.Version, false); err != nil {
		return list, err
	}
	if err := c.apply(&p, false); err != nil {
		return list, err
	}
	return c.showDates(added)
}

// showToRepeat returns the show of the call's event with its coming dates, and the overrides that a repetition of that event
// gets. An event that has no record yet becomes one.
func (c *Call) showToRepeat(dates []view.Event) (show eventspec.Show, like eventspec.Date, _ error) {
	record, err := eventplan.Record(c, c.DataClient, dates)
	if err != nil {
		return show, like, err
	}
	show = record.Show
	if record.Version == 0 {
		show = eventplan.ShowOfOne(&c.Event.Spec)
	}
	if at := slices.IndexFunc(show.Dates, func(d eventspec.Date) bool { return d.Name == c.Event.Name }); at >= 0 {
		like = show.Dates[at]
	} else if own := &c.Event.Spec; own.Details.Venue != show.Spec.Details.Venue || own.TimeZone.Name != show.Spec.TimeZone.Name {
		if !haveSameSeats(own, &show.Spec) {
			return show, like, &holdfast.Refusal{Op: "repeat date", Outcome: holdfast.EventConflict, Field: "event",
				Reason: "the show does not have the seating plan of this date: add a date, and pick its venue"}
		}
		like = eventspec.Date{Venue: own.Details.Venue, TimeZone: own.TimeZone.Name}
	}
	show.Dates = slices.DeleteFunc(show.Dates, func(d eventspec.Date) bool {
		return slices.ContainsFunc(dates, func(e view.Event) bool { return e.Name == d.Name && e.IsPast() })
	})
	return show, like, nil
}

// weeksAfter returns the starts in the weeks after an event, at the same time on the venue's clock. It leaves out those
// that have passed.
func weeksAfter(s *eventspec.Spec, in *organizer.Repetition, now time.Time) (starts []time.Time, _ error) {
	if err := checkHasStart(s); err != nil {
		return nil, err
	}
	first := timezone.In(s.Details.Starts.UnixMs, s.TimeZone.Name)
	field := "weeks"
	weeks := in.Weeks
	if (in.Until == "") == (in.Weeks == 0) {
		return nil, apierror.Invalid(field, "give either a number of weeks or a last day; nothing was changed")
	}
	if in.Until != "" {
		field = "until"
		last, err := time.Parse(time.DateOnly, in.Until)
		if err != nil {
			return nil, apierror.Invalid(field, "%q is not a day like 2027-06-30", in.Until)
		}
		weeks = daysBetween(first, last) / 7
	}
	if weeks < 1 || weeks >= eventspec.DatesMax {
		return nil, apierror.Invalid(field, "it must be 1 to %d weeks after %s; nothing was changed",
			eventspec.DatesMax-1, first.Format(time.DateOnly))
	}
	for week := 1; week <= weeks; week++ {
		if start := first.AddDate(0, 0, 7*week); start.After(now) {
			starts = append(starts, start)
		}
	}
	if len(starts) == 0 {
		return nil, apierror.Invalid(field, "all these dates are in the past; nothing was changed")
	}
	return starts, nil
}
