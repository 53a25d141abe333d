package operation

import (
	"bytes"
	"cmp"
	"encoding/json"
	"io"
	"net/http"
	"testing/fstest"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/client/eventfile"
	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/view"
	"github.com/holdfast-db/holdfast/internal/eventplan"
	"github.com/holdfast-db/holdfast/internal/frontend/apierror"
)

// This file has the operations on an event's description.

func init() {
	handle(organizer.PlanEvent, func(c *Call, in *organizer.EventFile) (organizer.Plan, error) {
		_, plan, err := c.plan(in)
		if err != nil {
			return organizer.Plan{}, err
		}
		return NewPlan(&plan)
	})
	handle(organizer.CreateEvent, createEvent)
	handleChange(organizer.UpdateEvent, func(c *Call, in *organizer.EventUpdate) error {
		if in.Version == 0 {
			return apierror.Invalid("version", "send the version that you have read; nothing was changed")
		}
		file, plan, err := c.plan(&in.EventFile)
		if err == nil {
			err = eventplan.Refusal(&plan)
		}
		if err == nil {
			_, err = eventplan.Apply(c, c.Client, file, append(confirmed(in.Confirm), client.IfVersion(in.Version))...)
		}
		return err
	}, showEvent)
	handle(organizer.ExportEvent, exportEvent)
	handle(organizer.GetPicture, func(c *Call, _ *organizer.EventRef) (organizer.File, error) {
		data, err := c.Client.Picture(c, c.Event.EventRef)
		return organizer.File{Name: c.Event.Name, ContentType: http.DetectContentType(data),
			Write: func(w io.Writer) error { _, err := w.Write(data); return err }}, err
	})
	handleChange(organizer.PutPicture, func(c *Call, in *organizer.PictureRequest) error {
		described := eventfile.Describe(&c.Event.Spec)
		described.Picture = &eventfile.Picture{File: "data"}
		file, err := described.BuildIn(fstest.MapFS{"data": {Data: in.Data}})
		if err == nil {
			_, err = eventplan.Apply(c, c.Client, file, client.IfVersion(c.Event.Version))
		}
		return err
	}, showEvent)
}

// plan reads an event file, and asks the cluster what it would change. The file need not name the caller's organization.
func (c *Call) plan(in *organizer.EventFile) (file eventfile.File, plan view.Plan, err error) {
	if (in.File == "") == (len(in.Spec) == 0) {
		return file, plan, apierror.Invalid("file", "give either file or spec")
	}
	folder, text := fstest.MapFS{}, []byte(in.File)
	for name, data := range in.Files {
		folder[name] = &fstest.MapFile{Data: data}
	}
	if in.File == "" {
		// JSON is YAML, except for escapes that some encoders write, such as \/ and surrogate pairs. Go's does not.
		var spec any
		decoder := json.NewDecoder(bytes.NewReader(in.Spec))
		if decoder.UseNumber(); decoder.Decode(&spec) == nil {
			text, _ = json.Marshal(spec) // cannot fail: it came from JSON
		}
	}
	if file, err = eventfile.ParseIn(folder, "event", text); err != nil {
		return file, plan, err
	}
	spec := &file.Spec
	switch spec.Organization = cmp.Or(spec.Organization, c.User.Organization); {
	case !c.owns(spec.Organization):
		return file, plan, apierror.Invalid("organization", "it must be %s; nothing was changed", c.User.Organization)
	case c.Event != nil && spec.Name != c.Event.Name:
		return file, plan, apierror.Invalid("name", "it must stay %s; nothing was changed", c.Event.Name)
	}
	plan, err = eventplan.Make(c, c.Client, *spec)
	if err == nil && !plan.IsNew() && !c.owns(plan.Current.Spec.Organization) {
		err = errNameTaken
	}
	return file, plan, err
}

var errNameTaken = &holdfast.Refusal{Op: "event", Outcome: holdfast.EventConflict,
	Reason: "an event of this name exists, with another description"}

func createEvent(c *Call, in *organizer.EventFile) (organizer.Event, error) {
	file, plan, err := c.plan(in)
	if err == nil && !plan.IsNew() && plan.Changes() {
		err = errNameTaken
	}
	if err != nil {
		return organizer.Event{}, err
	}
	applied, err := eventplan.Apply(c, c.Client, file)
	if err != nil {
		return organizer.Event{}, err
	}
	c.Event = &view.Event{EventRef: applied.EventRef}
	return showEvent(c, in)
}

// exportEvent reads with the caller's rights, because the file has hashes that only some roles may see.
func exportEvent(c *Call, _ *organizer.EventRef) (organizer.ExportedEvent, error) {
	e, err := c.Client.Event(c, c.Event.EventRef)
	if err != nil {
		return organizer.ExportedEvent{}, err
	}
	if e.CodesHidden() {
		return organizer.ExportedEvent{}, &holdfast.Error{Kind: holdfast.Denied, Message: "your role may not see the " +
			"event's promotion codes and invited addresses, so the file would be incomplete: ask an owner"}
	}
	text, err := eventfile.Format(&e.Spec)
	return organizer.ExportedEvent{File: string(text), Version: e.Version}, err
}
