package dashboard

// This file has what the seating plan editor does for any plan: its page, and the requests of its scripts that store nothing.
// editorseats.go saves the plan of a date, and venues.go that of a saved venue.

import (
	"encoding/json"
	"errors"
	"net/http"

	"github.com/holdfast-db/holdfast/client/eventfile"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/document/locale"
	"github.com/holdfast-db/holdfast/internal/input/venue"
	"github.com/holdfast-db/holdfast/internal/office/planeditor"
	"github.com/holdfast-db/holdfast/internal/protocol/apierror"
	"github.com/holdfast-db/holdfast/internal/web/budget"
)

// planPage is the data of the editor's page.
type planPage struct {
	*editor            // nil for the plan of a saved venue
	Title, Back string // the heading, and the URL that it leads to
	PlanName    string // of a saved plan
	Start       planStart
}

// planStart is what the page hands to its scripts.
type planStart struct {
	Drawing *planeditor.Drawing `json:"drawing"`
	// Version is that of the stored plan. The scripts send it back, so that they cannot overwrite a colleague's work.
	Version string `json:"version"`
	// FixedTiers is how many of the drawing's tiers cannot be renamed here, because they have prices.
	FixedTiers int `json:"fixedTiers"`
	// OrderIsFixed is true if a sale has begun, so that the selling order stays.
	OrderIsFixed bool `json:"orderIsFixed"`
}

// IsDate reports whether the page edits the plan of an event.
func (p *planPage) IsDate() bool { return p.editor != nil }

// RowNamings returns the choices of an input.
func (*planPage) RowNamings() []planeditor.RowNaming { return planeditor.RowNamings }

// Numberings returns the choices of an input.
func (*planPage) Numberings() []planeditor.Numbering { return planeditor.Numberings }

// planAnswer is the JSON that answers a request of the scripts.
type planAnswer struct {
	Error    string              `json:"error,omitempty"`
	Drawing  *planeditor.Drawing `json:"drawing,omitempty"`
	Warnings []string            `json:"warnings,omitempty"`
	Report   *planeditor.Report  `json:"report,omitempty"`
	File     string              `json:"file,omitempty"`
	Review   string              `json:"review,omitempty"`   // HTML that asks to confirm the change
	Location string              `json:"location,omitempty"` // the page to open, once the plan is saved
}

// translate puts the answer's texts into a language.
func (a *planAnswer) translate(l *locale.Locale) {
	a.Error = l.Translate(a.Error)
	for i, warning := range a.Warnings {
		a.Warnings[i] = l.Translate(warning)
	}
	if a.Report != nil {
		for i, problem := range a.Report.Problems {
			a.Report.Problems[i].Text = l.Translate(problem.Text)
		}
	}
}

var errPlanChanged = apierror.New(http.StatusConflict, "plan_changed",
	"a colleague has saved this seating plan since you opened it, so yours was not saved. "+
		"To keep yours, download it under File. Discard my changes then shows theirs")

// errDrawing returns the refusal of a drawing, or nil for nil.
func errDrawing(err error) error {
	if _, isRefusal := errors.AsType[*apierror.Error](err); isRefusal || err == nil {
		return err
	}
	return apierror.New(http.StatusUnprocessableEntity, "invalid", err.Error())
}

// openDrawing returns the drawing of a stored plan.
func (req *request) openDrawing(spec *eventspec.Spec) (d *planeditor.Drawing, err error) {
	if refusal := req.draw(spec, func() { d, err = planeditor.Open(spec) }); refusal != nil {
		return nil, refusal
	}
	return d, errDrawing(err)
}

// answerPlanRequest carries out a request of the editor's scripts. save stores a valid plan, with the drawing that it is from.
// It may be nil if the action is another.
func (req *request) answerPlanRequest(save func(*planeditor.Drawing, *eventspec.Spec) (planAnswer, error)) error {
	var answer planAnswer
	var err error
	switch action := req.PostFormValue("action"); action {
	case "open":
		answer, err = req.openPlanFile()
	case "save":
		var drawing *planeditor.Drawing
		var plan *eventspec.Spec
		err = req.withDrawing(func(d *planeditor.Drawing) (err error) {
			drawing = d
			plan, err = d.Plan()
			return err
		})
		if err == nil {
			answer, err = save(drawing, plan)
		}
	default:
		err = req.withDrawing(func(d *planeditor.Drawing) (err error) {
			answer, err = workOnDrawing(action, d, req.PostFormValue("fields"))
			return err
		})
	}
	status := http.StatusOK
	if err != nil {
		if errors.Is(err, holdfast.PlanChanged) {
			err = errPlanChanged
		}
		refusal := req.explain(err)
		status = refusal.Status
		answer = planAnswer{Error: sentence(refusal)}
	}
	answer.translate(req.Locale())
	req.w.Header().Set("Content-Type", "application/json")
	req.w.WriteHeader(status)
	_ = json.NewEncoder(req.w).Encode(answer) // fails only if the browser has disconnected
	return nil
}

// withDrawing runs f on the request's drawing, in a turn of the budget.
func (req *request) withDrawing(f func(*planeditor.Drawing) error) error {
	text := []byte(req.PostFormValue("drawing"))
	bytes := planeditor.WorkBytes(text)
	if req.PostFormValue("fields") != "" { // they can add seats
		bytes += planeditor.GrowthBytesMax
	}
	return req.compute(budget.File, bytes, func() error {
		d, err := planeditor.Decode(text)
		if err == nil {
			err = f(d)
		}
		return errDrawing(err)
	})
}

func workOnDrawing(action string, d *planeditor.Drawing, fields string) (planAnswer, error) {
	switch action {
	case "check":
		return planAnswer{Report: new(d.Check())}, nil
	case "change":
		return planAnswer{Drawing: d}, d.Change([]byte(fields))
	case "download":
		plan, err := d.Plan()
		if err != nil {
			return planAnswer{}, err
		}
		text, err := (&eventfile.Plan{Spec: *plan}).Format()
		return planAnswer{File: string(text)}, err
	}
	return planAnswer{}, errors.New("the editor has no such action: reload the page")
}

// openPlanFile answers with the drawing of an uploaded file, or else of a template.
func (req *request) openPlanFile() (answer planAnswer, err error) {
	var data []byte
	files := req.uploaded("file")
	if len(files) > 0 {
		if data, err = contentOf(files[0]); err != nil {
			return answer, err
		}
	}
	err = req.compute(budget.File, planeditor.ImportBytes(data), func() (err error) {
		if len(files) == 0 {
			answer.Drawing, err = planeditor.Template(req.PostFormValue("template"))
		} else {
			answer.Drawing, answer.Warnings, err = planeditor.Import(venue.FormatOf(files[0].Filename), data, req.PostFormValue(planEncoding))
		}
		return errDrawing(err)
	})
	return answer, err
}
