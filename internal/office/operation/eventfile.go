package operation

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"slices"

	"github.com/holdfast-db/holdfast/client/eventfile"
	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/view"
	"github.com/holdfast-db/holdfast/internal/input/memfolder"
	"github.com/holdfast-db/holdfast/internal/input/photo"
	"github.com/holdfast-db/holdfast/internal/office/eventcheck"
	"github.com/holdfast-db/holdfast/internal/office/eventplan"
	"github.com/holdfast-db/holdfast/internal/protocol/apierror"
	"github.com/holdfast-db/holdfast/internal/web/budget"
)

// This file has the operations on an event's description.

func init() {
	handle(organizer.PlanEvent, func(c *Call, in *organizer.EventFile) (organizer.Plan, error) {
		p, err := c.plan(in)
		if err == nil && p.Steps[0].Current.Spec.Parts() > quickPartsMax { // a short file can replace a large seating plan
			err = c.takeTurn(budget.File, showBytes(&p.Steps[0].Current)+eventfile.DescribeBytes(&p.File.Spec))
		}
		if err != nil {
			return organizer.Plan{}, err
		}
		return p.show()
	})
	handle(organizer.CreateEvent, createEvent)
	handleChange(organizer.UpdateEvent, func(c *Call, in *organizer.EventUpdate) error {
		if in.Version == 0 {
			return apierror.Invalid("version", "send the version that you have read; nothing was changed")
		}
		p, err := c.plan(&in.EventFile)
		if err == nil {
			err = p.check(in.Version, in.Confirm)
		}
		if err == nil {
			err = c.apply(&p, in.Confirm)
		}
		return err
	}, showWithPaymentProblem)
	handle(organizer.ExportEvent, exportEvent)
	handle(organizer.GetImage, func(c *Call, _ *organizer.EventRef) (organizer.File, error) {
		data, err := c.Client.Image(c, c.Event.EventRef)
		return organizer.File{Name: c.Event.Name, ContentType: http.DetectContentType(data),
			Write: func(w io.Writer) error {
				_, err := w.Write(data)
				return err
			}}, err
	})
	handleChange(organizer.PutImage, func(c *Call, in *organizer.ImageRequest) error {
		if err := c.takeTurn(budget.Image, photo.DecodeBytes(in.Data)+showBytes(c.Event)); err != nil {
			return err
		}
		file, version, err := eventplan.Export(c, c.Client, c.Event)
		if err != nil {
			return err
		}
		described := file.Describe()
		p := filePlan{}
		described.Image = &eventfile.Image{File: "data"}
		if file, err = described.BuildIn(memfolder.Folder{"data": in.Data}); err == nil {
			p.FilePlan, err = eventplan.PlanFile(c, c.Client, file)
		}
		if err == nil {
			err = p.check(version, false)
		}
		if err == nil {
			err = c.apply(&p, false)
		}
		return err
	}, showEvent)
}

// filePlan is what an event file would change.
type filePlan struct {
	eventplan.FilePlan
	warnings []string // about the file as a whole
}

func (p *filePlan) show() (out organizer.Plan, err error) {
	if len(p.File.Dates) > 0 {
		out, err = newShowPlan(&p.FilePlan)
	} else {
		out, err = NewPlan(&p.Steps[0].Plan)
	}
	out.Warnings = slices.Concat(p.Replacements(), out.Warnings, p.warnings)
	return out, err
}

// changesExisting reports whether the plan does more than create events.
func (p *filePlan) changesExisting() bool {
	changesShow := len(p.Before.Dates) > 0 && !eventspec.SameShared(p.Before.Spec, p.File.Spec.AsDraft())
	return changesShow || slices.ContainsFunc(p.Steps, func(s eventplan.Step) bool { return !s.IsNew() && s.Changes() })
}

// check refuses a file before any of its steps is applied.
func (p *filePlan) check(version uint32, confirm bool) error {
	for _, step := range p.Steps {
		if err := eventplan.Refusal(&step.Plan); err != nil {
			return p.withReplacements(err)
		}
	}
	if version != p.Version && p.Changes() {
		return &holdfast.Refusal{Op: "apply event", Outcome: holdfast.EventChanged, Version: p.Version}
	}
	for _, step := range p.Steps {
		if len(step.Impacts) > 0 && !confirm {
			return p.withReplacements(&holdfast.Refusal{Op: "apply event", Outcome: holdfast.ConfirmationRequired,
				Field:  step.Impacts[0].Field,
				Reason: "this change needs a confirmation" + becauseOfTickets(&step) + ": " + step.Impacts[0].Text})
		}
	}
	return nil
}

// withReplacements adds to a refusal how to rename the entries that the file replaces.
func (p *filePlan) withReplacements(err error) error {
	refusal, ok := errors.AsType[*holdfast.Refusal](err)
	if !ok {
		return err
	}
	explained := *refusal
	for _, sentence := range p.Replacements() {
		explained.Reason += "; " + sentence
	}
	return &explained
}

func becauseOfTickets(step *eventplan.Step) string {
	if step.Current.Orders == 0 {
		return ""
	}
	return ", because people have tickets"
}

// apply carries out a plan. If the call has no event, or its date is deleted, it gets the file's first date.
func (c *Call) apply(p *filePlan, confirm bool) error {
	first, err := p.Apply(c, c.Client, confirmed(confirm)...)
	if err != nil {
		return err
	}
	if c.Event == nil || slices.ContainsFunc(p.Steps, func(s eventplan.Step) bool { return s.Deletes() && s.Current.ID == c.Event.ID }) {
		c.Event = &view.Event{EventRef: first}
	}
	return nil
}

// plan reads an event file, and asks the cluster what it would change. The file need not name the caller's organization.
func (c *Call) plan(in *organizer.EventFile) (p filePlan, err error) {
	if (in.File == "") == (len(in.Spec) == 0) {
		return p, apierror.Invalid("file", "give either file or spec")
	}
	folder := memfolder.Folder(in.Files)
	text := []byte(in.File)
	needed := eventfile.ParseBytes(text) + eventfile.ParseBytes(in.Spec) + FolderBytes(folder)
	if err := c.takeTurn(budget.File, needed); err != nil {
		return p, err
	}
	if in.File == "" {
		// JSON is YAML, except for escapes that some encoders write, such as \/ and surrogate pairs. Go's does not.
		var spec any
		decoder := json.NewDecoder(bytes.NewReader(in.Spec))
		decoder.UseNumber()
		if decoder.Decode(&spec) == nil {
			text, _ = json.Marshal(spec) // cannot fail: it came from JSON
		}
	}
	var failure error
	file, err := eventfile.Sources{Folder: folder, Venues: c.savedVenues(&failure)}.Parse("event", text)
	if err != nil {
		return p, cmp.Or(failure, err)
	}
	return c.planFile(file)
}

// planFile is plan for a file that has been read. It adds the organization's defaults.
func (c *Call) planFile(file eventfile.File) (p filePlan, err error) {
	spec := &file.Spec
	spec.Organization = cmp.Or(spec.Organization, c.User.Organization)
	switch {
	case !c.isAbout(spec.Organization):
		return p, apierror.Invalid("organization", "it must be %s; nothing was changed", c.User.Organization)
	case c.Event != nil && len(file.Dates) > 0 && spec.ShowKey() != c.Event.Spec.ShowKey():
		return p, apierror.Invalid("name", "it must stay %s; nothing was changed", c.Event.Spec.ShowName())
	case c.Event != nil && len(file.Dates) == 0 && spec.Name != c.Event.Name:
		return p, apierror.Invalid("name", "it must stay %s; nothing was changed", c.Event.Name)
	}
	if err := c.checkIsOnlyVoucherShop(spec); err != nil {
		return p, err
	}
	if p.warnings, err = c.fillDefaults(&file); err != nil {
		return p, err
	}
	p.FilePlan, err = eventplan.PlanFile(c, c.Client, file)
	for i := 0; err == nil && i < len(p.Steps); i++ {
		if err = c.checkIsOurs(&p.Steps[i]); err == nil {
			err = c.checkAccountIsConfirmed(&p.Steps[i])
		}
	}
	askBeforeReplacingCopies(&p.FilePlan)
	return p, err
}

// FolderBytes estimates the memory for reading the files that an event file can refer to: one image and one plan.
func FolderBytes(folder memfolder.Folder) int64 {
	var image, plan int64
	for _, data := range folder {
		image = max(image, photo.DecodeBytes(data))
		plan = max(plan, eventfile.ParseBytes(data))
	}
	return image + plan
}

// checkIsOurs refuses a step that changes the event of another organization than the one that an operator has named.
func (c *Call) checkIsOurs(step *eventplan.Step) error {
	if step.IsNew() || c.isAbout(step.Current.Spec.Organization) {
		return nil
	}
	return &holdfast.Refusal{Op: "event", Outcome: holdfast.NameTaken, Field: "name",
		Reason: "another organization's event is called " + step.Next.Name + ": choose another name"}
}

var errNameTaken = &holdfast.Refusal{Op: "event", Outcome: holdfast.EventConflict,
	Reason: "an event with this name already exists, with different settings"}

func createEvent(c *Call, in *organizer.EventFile) (organizer.Event, error) {
	p, err := c.plan(in)
	if err == nil && p.changesExisting() {
		err = errNameTaken
	}
	if err == nil {
		err = c.apply(&p, false)
	}
	if err != nil {
		return organizer.Event{}, err
	}
	return showWithPaymentProblem(c, in)
}

// showWithPaymentProblem is showEvent with a warning if buyers could not pay.
func showWithPaymentProblem[In any](c *Call, _ *In) (organizer.Event, error) {
	e, err := c.DataClient.Event(c, c.Event.EventRef)
	if err != nil {
		return organizer.Event{}, err
	}
	out := NewEvent(e)
	if problem := eventcheck.Payable(&e.Spec, e.PaymentAccounts, false); problem != nil {
		out.PaymentProblem = problem.Error()
	}
	return out, nil
}

// exportEvent reads with the caller's rights, because the file has hashes that only some roles may see.
func exportEvent(c *Call, _ *organizer.EventRef) (organizer.ExportedEvent, error) {
	e, err := c.Client.Event(c, c.Event.EventRef)
	if err != nil {
		return organizer.ExportedEvent{}, err
	}
	file, version, err := eventplan.Export(c, c.Client, &e)
	if err != nil {
		return organizer.ExportedEvent{}, err
	}
	text, err := file.Format()
	return organizer.ExportedEvent{File: string(text), Version: version}, err
}

func confirmed(yes bool) []eventplan.Option {
	if yes {
		return []eventplan.Option{eventplan.Confirm()}
	}
	return nil
}
