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
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
	"github.com/holdfast-db/holdfast/internal/web/apierror"
)

func init() {
	handle(organizer.CopyShow, copyShow)
	handle(organizer.RepeatDate, repeatDate)
}

func copyShow(c *Call, in *organizer.ShowCopy) (list organizer.DateList, _ error) {
	dates, err := c.DataClient.Dates(c, c.Event)
	if err != nil {
		return list, err
	}
	original := &c.Event.Spec
	if c.namesShow {
		original = &dates[len(dates)-1].Spec
	}
	file, err := copyOf(original, openingOf(original, dates), in, c.now())
	if err != nil {
		return list, err
	}
	if file.Picture, err = c.pictureOf(original); err != nil {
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
	return c.showDates(p.steps)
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
	existing, err := eventplan.Dates(c, c.Client, p.file.Spec.ShowKey())
	isAnother := func(e view.Event) bool {
		return !slices.ContainsFunc(p.steps, func(s eventplan.Step) bool { return s.Next.Name == e.Name })
	}
	if p.changesExisting() || slices.ContainsFunc(existing, isAnother) {
		return &holdfast.Refusal{Op: "copy show", Outcome: holdfast.EventConflict, Field: "name",
			Reason: "another event or show is called " + p.file.Spec.Name + ": choose another name"}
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
	openingMs := cmp.Or(original.Postponed.FromMs, original.Details.Starts.UnixMs)
	for i := range dates {
		if s := &dates[i].Spec; s.Details.Starts.IsSet() && slices.Equal(instants(s), instants(original)) {
			openingMs = min(openingMs, cmp.Or(s.Postponed.FromMs, s.Details.Starts.UnixMs))
		}
	}
	return timezone.In(openingMs, original.TimeZone.Name)
}

// saleTimes returns the times of an event's waiting room, phases, allocations and prices that are set.
func saleTimes(s *eventspec.Spec) []eventspec.TimeField {
	d := &s.Details
	return slices.DeleteFunc(s.TimeFields(), func(t eventspec.TimeField) bool {
		return *t.UnixMs == 0 || slices.Contains([]*int64{&d.Doors.UnixMs, &d.Starts.UnixMs, &d.Ends.UnixMs}, t.UnixMs)
	})
}

// copyOf returns the file of a new show. Its sale keeps its distance from the first date.
func copyOf(original *eventspec.Spec, opening time.Time, in *organizer.ShowCopy, now time.Time) (eventfile.File, error) {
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
	moveSale(s, opening, starts[0])
	for _, start := range starts {
		file.Dates = append(file.Dates, dateLike(original, start))
	}
	if len(starts) == 1 {
		s.Details.Doors = file.Dates[0].Doors
		s.Details.Starts = file.Dates[0].Starts
		s.Details.Ends = file.Dates[0].Ends
		s.Days = daysFrom(original, starts[0])
		if endsWithItsLastDay(original) {
			s.Details.Ends = s.Days[len(s.Days)-1].Ends
		}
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

// moveSale moves the times of a sale from one start to another. Those on earlier days keep their time of day, such as a
// presale at 10:00. The others keep their distance from the start, such as a phase that closes an hour before it.
func moveSale(s *eventspec.Spec, from, to time.Time) {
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

// dateLike returns a date whose doors and end are as far from its start as those of an event.
func dateLike(s *eventspec.Spec, start time.Time) eventfile.DateSpec {
	zone := s.TimeZone.Name
	d := &s.Details
	return eventfile.DateSpec{
		Doors:  localTime(shifted(d.Doors, d.Starts, start, zone), zone),
		Starts: localTime(start, zone),
		Ends:   localTime(shifted(d.Ends, d.Starts, start, zone), zone),
	}
}

// pictureOf returns the bytes of an event's picture, which a new event needs in its own shard. It may return nil.
func (c *Call) pictureOf(s *eventspec.Spec) ([]byte, error) {
	if s.Details.Picture == (eventspec.Picture{}) {
		return nil, nil
	}
	data, err := c.Client.Picture(c, ParseEventRef(s.Name))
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
	starts, err := weeksAfter(&c.Event.Spec, in, c.now())
	if err != nil {
		return list, err
	}
	existing, err := c.DataClient.Dates(c, c.Event)
	if err != nil {
		return list, err
	}
	// The new dates are like the show's coming ones, which may have changed since this date was over.
	file, _, err := eventplan.Export(c, c.DataClient, c.Event)
	if err == nil {
		file.Picture, err = c.pictureOf(&c.Event.Spec)
	}
	if err != nil {
		return list, err
	}
	picture := file.Picture
	if file.Spec.Details.Picture != c.Event.Spec.Details.Picture {
		picture = nil // a coming date has the show's picture, and the dates share their shard
	}
	var ownPrices map[string]int64
	if at := slices.IndexFunc(file.Dates, func(d eventfile.DateSpec) bool { return d.Name == c.Event.Name }); at >= 0 {
		ownPrices = file.Dates[at].PricesMinor
	}
	file.Dates = nil
	for _, start := range starts {
		startsThen := func(e view.Event) bool { return e.Spec.Details.Starts.UnixMs == start.UnixMilli() }
		if !slices.ContainsFunc(existing, startsThen) {
			date := dateLike(&c.Event.Spec, start)
			date.Venue = c.Event.Spec.Details.Venue
			date.PricesMinor = ownPrices
			file.Dates = append(file.Dates, date)
		}
	}
	if len(file.Dates) == 0 {
		return organizer.DateList{Show: c.Event.Spec.ShowName(), Items: []organizer.Event{}}, nil
	}
	if total := len(existing) + len(file.Dates); total > eventspec.DatesMax {
		return list, apierror.Invalid("weeks", "the show would have %d dates, at most %d: add fewer, or copy the show; "+
			"nothing was changed", total, eventspec.DatesMax)
	}
	if file, err = file.Describe().Build(); err != nil {
		return list, err
	}
	p, err := c.planNewDates(file.Events(), picture)
	if err == nil {
		err = c.nameShow()
	}
	if err == nil {
		err = c.apply(&p, false)
	}
	if err != nil {
		return list, err
	}
	return c.showDates(p.steps)
}

// nameShow makes an event that is to get further dates name its show, as they do. Only then does one file describe them all.
func (c *Call) nameShow() error {
	if c.Event.Spec.Details.Show != "" || c.Event.IsPast() {
		return nil
	}
	spec := c.Event.Spec
	spec.Details.Show = spec.Name
	_, err := eventplan.Put(c, c.Client, spec, eventplan.IfVersion(c.Event.Version))
	return err
}

// planNewDates plans to create events, and to leave the other dates of their show alone.
func (c *Call) planNewDates(specs []eventspec.Spec, picture []byte) (p filePlan, _ error) {
	for _, spec := range specs {
		plan, err := eventplan.Make(c, c.Client, spec)
		if err != nil {
			return p, err
		}
		step := eventplan.Step{Plan: plan, File: eventfile.File{Spec: spec, Picture: picture}}
		if err := c.checkIsOurs(&step); err != nil {
			return p, err
		}
		p.steps = append(p.steps, step)
		if p.changesExisting() {
			return p, &holdfast.Refusal{Op: "repeat date", Outcome: holdfast.EventConflict, Field: "weeks",
				Reason: fmt.Sprintf("an event called %s exists with another start: add that date by hand", spec.Name)}
		}
	}
	return p, nil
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
