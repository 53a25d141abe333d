package dashboard

import (
	"cmp"
	"crypto/sha256"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/holdfast-db/holdfast/client/eventfile"
	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/view"
	"github.com/holdfast-db/holdfast/internal/office/eventform"
	"github.com/holdfast-db/holdfast/internal/office/pagedata"
	"github.com/holdfast-db/holdfast/internal/protocol/apierror"
	"github.com/holdfast-db/holdfast/internal/protocol/hashdomain"
	"github.com/holdfast-db/holdfast/internal/web/budget"
)

// This file has the editor's steps. Package eventform turns a submitted form into an event file, which goes to the
// operations PlanEvent and UpdateEvent. A draft is saved at once. For a published event the page first shows what would
// change.

// editor is the data of a step's page.
type editor struct {
	*eventform.Form
	Review *review

	NewImage    string // Form.Image, signed, so that it survives until the form is saved
	NewPlan     string // the same for Form.Plan
	SeatingPlan *seatingPlanPreview
	Timeline    []milestone
	Map         *seatMap
	Legend      []legendEntry
	Groups      []organizer.CodeGroup
	NewCodes    *newCodes
	// FixtureNotes say what a fixture list has done to the table of dates.
	FixtureNotes []string

	surprises []string         // in an uploaded plan
	dates     []eventspec.Date // of the stored file
	version   uint32           // of the event or show that the form was filled from
}

// firstStep returns the page with which the editor opens.
func (req *request) firstStep() *eventform.Step {
	if req.Event.Spec.IsSeason() {
		return eventform.Seasons
	}
	return eventform.Details
}

// IsDraft reports whether visitors cannot see the event yet.
func (req *request) IsDraft() bool {
	queue := holdfast.QueueUnopened
	if req.Event.Queue != nil {
		queue = req.Event.Queue.State
	}
	return !req.Event.Spec.Published(req.Event.Sale, queue)
}

func (d *Dashboard) editStep(req *request) error {
	steps := append(slices.Clip(eventform.Steps), eventform.ReplaceSeatingPlan, eventform.Seats, eventform.Website,
		eventform.OneDate, eventform.Seasons)
	path := cmp.Or(req.PathValue("step"), req.firstStep().Path)
	at := slices.IndexFunc(steps, func(s *eventform.Step) bool { return s.Path == path })
	if at < 0 {
		return apierror.NotFound("page of the editor")
	}
	switch steps[at] {
	case eventform.Dates:
		readAhead(req, organizer.ListVenues, organizer.None{})
		readAhead(req, pagedata.Dates, req.eventRef())
	case eventform.Details, eventform.OneDate:
		readAhead(req, organizer.ListVenues, organizer.None{})
		readAhead(req, organizer.ListUsers, wholeTeam)
	case eventform.Payment:
		readAhead(req, organizer.ListPaymentAccounts, organizer.None{})
	case eventform.Allocations:
		req.readSeatsAhead()
	case eventform.Seats:
		if req.Method == http.MethodPost && req.PostFormValue("action") != "save" {
			return req.answerPlanRequest(nil)
		}
		readAhead(req, pagedata.Seats, req.eventRef())
	}
	stored, err := pagedata.File.Call(req.Context(), req.caller(), req.eventRef())
	if err != nil {
		return err
	}
	if steps[at] == eventform.OneDate && req.Event.Spec.IsSeason() {
		return req.redirect("/edit/seasons", notice{})
	} else if steps[at] == eventform.Seasons && len(stored.Dates) == 0 {
		return req.redirect("/edit/dates", notice{Failed: true, Text: "A season needs a show with dates: add them here first."})
	}
	form, err := eventform.New(steps[at], stored.File, req.Event.Name, req.Locale())
	if err != nil {
		return err
	}
	if form.Step == eventform.Details || form.Step == eventform.OneDate {
		err = cmp.Or(req.setSavedVenues(form, req.User.Organization), req.setTeam(form))
	} else if form.Step == eventform.Dates {
		err = cmp.Or(req.setSavedVenues(form, req.User.Organization), req.loadDates())
	} else if form.Step == eventform.Allocations && !req.IsDraft() {
		form.TickOnlyOpened()
	}
	if err != nil {
		return err
	}
	form.OneOfSeveralFiles = req.IsShow() && len(stored.Dates) == 0
	page := &editor{Form: form, version: stored.Version, dates: stored.Dates}
	if form.Step == eventform.Seats {
		return page.editSeats(req)
	}
	if req.Method == http.MethodPost {
		if saved := page.submit(req); saved {
			return req.redirectWithSuccess("/edit/"+nextStep(req, form.Step), "Saved: "+form.Step.Title+".")
		}
	}
	switch form.Step {
	case eventform.SeatingPlan:
		if err := req.draw(form.Spec(), func() { page.SeatingPlan = previewSeatingPlan(form.Spec(), req.Locale()) }); err != nil {
			return err
		}
	case eventform.Payment:
		err = req.setAccounts(form)
	case eventform.Allocations:
		page.Legend, page.Map, err = req.drawAllocations(form)
	case eventform.Phases:
		page.Timeline = timeline(&req.Event.Spec, req.Locale())
		if req.Event.IsPast() { // edits of its show no longer reach it
			page.Timeline = timeline(form.Spec(), req.Locale())
		}
	case eventform.Codes:
		var groups organizer.CodeGroups
		groups, err = organizer.CountCodes.Call(req.Context(), req.caller(), req.eventRef())
		page.Groups = groups.Items
	}
	if err != nil {
		form.Fail("", req.explain(err).Message) // still show the form, with all that was typed
	}
	return req.renderForm("edit", page, form.Failed())
}

// usersListedMax is the most users that one page of a list has.
const usersListedMax = 200

var wholeTeam = organizer.ListRequest{Limit: usersListedMax}

// setTeam lets a form offer the organization's users with the role check-in.
func (req *request) setTeam(form *eventform.Form) error {
	users, err := organizer.ListUsers.Call(req.Context(), req.caller(), wholeTeam)
	var addresses []string
	for _, u := range users.Items {
		if u.Role == holdfast.RoleCheckIn {
			addresses = append(addresses, u.Email)
		}
	}
	form.SetTeam(addresses)
	return err
}

func (req *request) renderForm(name string, page any, failed bool) error {
	// An image that is not saved yet is shown from a data: address.
	req.w.Header().Set("Content-Security-Policy",
		req.w.Header().Get("Content-Security-Policy")+"; img-src 'self' data:")
	if failed {
		return req.renderStatus(http.StatusUnprocessableEntity, name, page)
	}
	return req.render(name, page)
}

// nextStep returns the page that follows a saved step. Only a draft is set up from step to step.
func nextStep(req *request, saved *eventform.Step) string {
	switch at := slices.Index(eventform.Steps, saved); {
	case saved == eventform.ReplaceSeatingPlan:
		return eventform.SeatingPlan.Path
	case saved == eventform.OneDate:
		return eventform.Dates.Path
	case at < 0 || !req.IsDraft() || req.PostFormValue("stay") != "":
		return saved.Path
	case saved == eventform.Details && !req.IsShow(): // its date is among its details
		return eventform.SeatingPlan.Path
	case at+1 < len(eventform.Steps):
		return eventform.Steps[at+1].Path
	}
	return "publish"
}

// submit handles a submitted step, and reports whether it was saved. Otherwise the page shows the form again.
func (e *editor) submit(req *request) (saved bool) {
	if e.Step == eventform.Details || e.Step == eventform.OneDate || e.Step == eventform.ReplaceSeatingPlan {
		e.readUploads(req)
	}
	e.read(req)
	if list := req.PostFormValue("add"); list != "" {
		e.Add(list)
		return false
	}
	if e.Step == eventform.Dates && e.readFixtures(req) {
		return false
	}
	if e.Step == eventform.Codes && e.submitAccessCodes(req) {
		return false
	}
	if e.Step == eventform.Allocations {
		if err := req.setSeats(e.Form); err != nil {
			e.FailAt(req.objection(err))
		}
	}
	return e.save(req)
}

// save applies a form that has been read, and reports whether it has done so. Otherwise the form has mistakes, or needs a review.
func (e *editor) save(req *request) (saved bool) {
	file, ok := req.build(e.Form)
	if !ok {
		return false
	}
	if e.Step == eventform.ReplaceSeatingPlan {
		changed := e.changedSeats(&file)
		if err := req.draw(changed, func() { e.SeatingPlan = previewSeatingPlan(changed, req.Locale()) }); err != nil {
			e.Fail("", messageOf(err))
			return false
		}
		e.surprises = slices.Compact(slices.Sorted(slices.Values(append(e.surprises, eventfile.Surprises(changed)...))))
	}
	file.SkipDefaults = eventfile.AllDefaults() // what was emptied in the form stays empty
	if err := req.loadDates(); err != nil {
		e.FailAt(req.objection(err))
		return false
	}
	var taken []string
	for _, date := range req.Dates {
		if e.lists(date.Event.Name) || !date.IsDraft() { // another draft may be left from a save that was interrupted
			taken = append(taken, date.Event.Name)
		}
	}
	file.NameNewDates(taken) // the form has the name of every date that exists
	var err error
	needsReview := e.Step == eventform.ReplaceSeatingPlan || e.PicksVenue() || len(e.Notes) > 0
	e.Review, err = req.applyIf(change{file: file, renamed: req.withCurrentNames(file, taken), version: e.version,
		promos: e.TypedPromos()}, req.accepts(needsReview))
	if err != nil {
		e.FailAt(req.objection(err))
	} else if e.Review != nil {
		for _, surprise := range e.surprises {
			e.Review.Warnings = append(e.Review.Warnings, req.translate(surprise))
		}
		e.Review.Warnings = append(e.Review.Warnings, e.Notes...)
	}
	return err == nil && e.Review == nil
}

// read reads a submitted form, with the seats that are marked on its map.
func (e *editor) read(req *request) {
	var err error
	if e.Marked, err = req.markedSeats(e.Spec().FreshLayout()); err != nil {
		e.Fail("", req.explain(err).Message)
	}
	e.Read(req.PostForm)
}

// changedSeats returns the event of a built file, or the first of its dates that the form changes.
func (e *editor) changedSeats(file *eventfile.File) *eventspec.Spec {
	show := file.Show()
	for _, d := range show.Dates {
		if slices.Contains(e.ChosenDates(), d.Name) {
			return new(show.Event(&d))
		}
	}
	return &file.Spec
}

// build is form.Build within the budget.
func (req *request) build(form *eventform.Form) (file eventfile.File, ok bool) {
	if err := req.compute(budget.File, form.BuildBytes(), func() error {
		file, ok = form.Build()
		return nil
	}); err != nil {
		form.Fail("", messageOf(err))
	}
	return file, ok
}

// objection returns the field of the event file that an error of the cluster concerns, if any, and its message.
func (req *request) objection(err error) (field, message string) {
	e := req.explain(err)
	if e.Field == "checkout" {
		return "checkout.account", e.Message
	}
	return e.Field, e.Message
}

// review is what a change would do. The page asks before it is applied.
type review struct {
	Dates    []organizer.DatePlan   // those of a show that change
	Changes  []organizer.Difference // with the forms' labels as their fields
	More     int                    // changes that are not listed
	Orders   int
	Impacts  []organizer.Impact
	Warnings []string // in the reader's language
	// Token identifies the version that was shown and all that would change, so that a confirmation holds only for that.
	Token string
}

// ChangesSeason reports whether a season is among what changes.
func (r *review) ChangesSeason() bool {
	return slices.ContainsFunc(r.Dates, func(d organizer.DatePlan) bool { return d.IsSeason })
}

var errSameMoment = apierror.New(http.StatusConflict, "event_changed",
	"a colleague saved the event at the same moment; nothing was changed: save again")

// apply changes req.Event to match a file. It returns a review instead if the organizer should see the change first, and
// has not confirmed exactly this one: for a published event, with side effects, or if always is set. version,
// unless it is 0, is that from which the file was made.
func (req *request) apply(file eventfile.File, version uint32, always bool) (*review, error) {
	return req.applyIf(change{file: file, version: version}, req.accepts(always))
}

// accepts returns the rule of apply for whether a change needs no further review.
func (req *request) accepts(always bool) func(*review) bool {
	return func(r *review) bool {
		asks := always || len(req.DraftDates()) < len(req.Dates) || len(r.Warnings)+len(r.Impacts) > 0
		return !asks || req.PostFormValue("confirm") == r.Token
	}
}

// change is a file that is to be applied.
type change struct {
	file eventfile.File
	// renamed, unless it is nil, is the file with new names for some drafts. It is applied instead, but the review compares
	// each date with what it was.
	renamed *eventfile.File
	version uint32            // as for apply
	promos  map[string]string // as in eventform.Wording
}

// applyIf is apply for a change that isAccepted allows. That gets a review without its table.
func (req *request) applyIf(c change, isAccepted func(*review) bool) (*review, error) {
	in, err := fileRequest(&c.file)
	if err == nil {
		err = req.loadDates()
	}
	if err != nil {
		return nil, err
	}
	plan, err := organizer.PlanEvent.Call(req.Context(), req.caller(), in)
	switch {
	case err != nil:
		return nil, err
	case c.version != 0 && plan.Version != c.version:
		return nil, errSameMoment
	case plan.Action == "refuse":
		return nil, req.refusalOf(&plan)
	}
	r := &review{Orders: plan.Orders, Impacts: plan.Impacts}
	for _, warning := range plan.Warnings {
		r.Warnings = append(r.Warnings, req.translate(req.withDateLabels(warning)))
	}
	r.Token = fmt.Sprintf("%x", hashdomain.ReviewedChange.Sum(fmt.Append(nil, in.File, c.file.Spec.Details.Image.Hash,
		plan.Version, len(plan.Warnings), len(plan.Impacts))))
	if plan.Action != "none" && !isAccepted(r) {
		plan.Changes = append(plan.Changes, changedURLs(&c.file, c.renamed)...)
		r.describe(req, c.file, &plan, c.promos)
		return r, nil
	}
	if c.renamed != nil {
		if in, err = fileRequest(c.renamed); err != nil {
			return nil, err
		}
	}
	updated, err := organizer.UpdateEvent.Call(req.Context(), req.caller(), organizer.EventUpdate{
		EventAction: organizer.EventAction{Event: req.Event.Name},
		EventFile:   in,
		Version:     plan.Version,
		Confirm:     len(plan.Impacts) > 0,
	})
	if errors.Is(err, holdfast.EventChanged) {
		return nil, errSameMoment
	}
	if err == nil {
		req.Event.Name = updated.Name // another date, if the file no longer has this one
	}
	return nil, err
}

// fileRequest returns an event file as the operations take it.
func fileRequest(file *eventfile.File) (in organizer.EventFile, _ error) {
	described := file.Describe()
	in.Files = map[string][]byte{}
	if file.Image != nil {
		described.Image = &eventfile.Image{File: "image"}
		in.Files["image"] = file.Image
	}
	for _, data := range file.DateImages {
		hash := fmt.Sprintf("%x", sha256.Sum256(data))
		in.Files[hash] = data
		for i, date := range described.Dates {
			if date.Image != nil && date.Image.SHA256 == hash {
				described.Dates[i].Image = &eventfile.Image{File: hash}
			}
		}
	}
	text, err := yaml.Marshal(described)
	in.File = string(text)
	return in, err
}

func (req *request) refusalOf(plan *organizer.Plan) error {
	message := req.withDateLabels(plan.Refusal) + "; nothing was changed"
	var labels []string // they may be of another date, with another seating plan
	for _, seat := range plan.Seats {
		labels = append(labels, seat.Label)
	}
	if labels != nil {
		message += ". Conflicting seats: " + strings.Join(labels, "; ")
	}
	return &apierror.Error{Status: http.StatusConflict, Field: plan.Field, Message: message}
}

// accountByID returns what the pages call a payment account.
func (req *request) accountByID(id string) string {
	accounts, _ := req.paymentAccounts(req.User.Organization) // after an error, the end of the id names the account
	for _, account := range accounts {
		if account.Value == id {
			return req.translate(account.Text)
		}
	}
	return req.translate(req.AccountName(organizer.PaymentAccount{Account: id}))
}

// setAccounts lets a form offer the organization's payment accounts, and their payment methods.
func (req *request) setAccounts(form *eventform.Form) error {
	found, err := organizer.ListPaymentAccounts.Call(req.Context(), req.caller(), organizer.None{})
	areMethodsKnown := true
	for _, a := range found.Items {
		form.Accounts = append(form.Accounts, eventform.Option{Value: a.Account, Text: req.translate(req.AccountName(a))})
		form.Methods = append(form.Methods, a.Methods...)
		areMethodsKnown = areMethodsKnown && a.Methods != nil
	}
	if !areMethodsKnown {
		form.Methods = nil
	}
	return err
}

// paymentAccounts returns the accounts that the events of one of the person's organizations may name.
func (req *request) paymentAccounts(organization string) (all []eventform.Option, _ error) {
	found, err := organizer.ListPaymentAccounts.Call(req.Context(), req.callerFor(organization), organizer.None{})
	for _, a := range found.Items {
		all = append(all, eventform.Option{Value: a.Account, Text: req.AccountName(a)})
	}
	return all, err
}

// newEvent shows and handles the form that creates a draft.
func (d *Dashboard) newEvent(req *request) error {
	defaults, err := organizer.GetDefaults.Call(req.Context(), req.caller(), organizer.None{})
	if err != nil {
		return err
	}
	form := eventform.Draft(cmp.Or(defaults.Currency, "eur"), req.Locale())
	form.Taken = func(name string) bool {
		taken, _ := pagedata.NameTaken.Call(req.Context(), req.caller(), pagedata.NameRequest{Name: name})
		return taken // after an error, create asks again
	}
	if err := req.setSavedVenues(form, req.User.Organization); err != nil {
		return err
	}
	for _, user := range req.users {
		if user.Role == holdfast.RoleOwner {
			form.Organizations = append(form.Organizations, user.Organization)
		}
	}
	if req.Method == http.MethodPost {
		form.Read(req.PostForm)
		if file, ok := req.build(form); ok {
			file.Spec.Organization = form.Typed("organization")
			err := d.create(req, file, true)
			if err == nil {
				text := "The draft is created. Only your team can see it."
				if len(form.Notes) > 0 {
					text += " Set the prices of its seating plan under Prices."
				}
				return req.redirectWithSuccess("/edit/details", text)
			}
			form.FailAt(req.objection(err))
		}
	}
	return req.renderForm("new", &editor{Form: form}, form.Failed())
}

var errNameTaken = apierror.Invalid("name", "another event or show has this URL slug; choose another one")

// create stores a new draft for the organization that the file names, or else the person's first one, and sets
// req.Event. With addCheckout, the event is paid to the organization's first account.
func (d *Dashboard) create(req *request, file eventfile.File, addCheckout bool) error {
	ctx := req.Context()
	spec := &file.Spec
	spec.Organization = cmp.Or(spec.Organization, req.User.Organization)
	if !slices.Contains(req.Owned(), spec.Organization) {
		return apierror.Invalid("organization", "you are not an owner of %q", spec.Organization)
	}
	caller := req.callerFor(spec.Organization)
	// CreateEvent would also accept an event that exists and equals the file.
	taken, err := pagedata.NameTaken.Call(ctx, caller,
		pagedata.NameRequest{Name: spec.Name, Show: spec.Details.Show})
	if taken || err != nil {
		return cmp.Or[error](err, errNameTaken)
	}
	accounts, err := req.paymentAccounts(spec.Organization)
	if err != nil {
		return err
	}
	if rule, _ := spec.Currency.Rule(); addCheckout && len(accounts) > 0 && !rule.Unsupported {
		spec.PaymentRules = eventspec.PaymentRules{Account: accounts[0].Value, Mode: holdfast.ModeLive}
		if d.TestMode {
			spec.PaymentRules.Mode = holdfast.ModeTest
		}
	}
	in, err := fileRequest(&file)
	if err != nil {
		return err
	}
	created, err := organizer.CreateEvent.Call(ctx, caller, in)
	if err == nil {
		req.Event = &view.Event{EventRef: holdfast.EventRef{Name: created.Name}}
	}
	return err
}
