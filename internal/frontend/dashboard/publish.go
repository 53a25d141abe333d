package dashboard

import (
	"cmp"
	"net/http"
	"strings"
	"time"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/eventplan"
	"github.com/holdfast-db/holdfast/internal/frontend/apierror"
	"github.com/holdfast-db/holdfast/internal/frontend/eventcheck"
	"github.com/holdfast-db/holdfast/internal/frontend/eventform"
)

// This file has the editor's last page, with the checks of "holdfast event check", and the preview for buyers.

// checkSteps has the step that corrects the problem of a check.
var checkSteps = map[string]*eventform.Step{"description": eventform.Details, "prices": eventform.Prices,
	"payment account": eventform.Prices, "access codes": eventform.Codes, "times": eventform.Phases}

type check struct {
	eventcheck.Result
	Step *eventform.Step // may be nil
}

// OpensByHand reports whether the sale has not opened, and has no schedule that would open it.
func (req *request) OpensByHand() bool {
	return req.Event.Sale == holdfast.SaleDraft && len(req.Event.Spec.Phases) == 0 && !req.Event.Spec.Queue.Enabled
}

func (d *Dashboard) publishPage(req *request) error {
	e, err := req.Client.Event(req.Context(), req.Event.EventRef)
	if err != nil {
		return err
	}
	written := e.Spec.WithoutRemoved()
	page := struct {
		Checks   []check
		Hall     *hallPreview
		Timeline []milestone
	}{Hall: previewHall(&written), Timeline: timeline(&written)}
	for _, r := range eventcheck.Run(req.Context(), req.Client, &e, nil, nil, time.Now()) {
		if strings.HasPrefix(r.Advice, "not checked") && r.Problem == "" {
			continue // the operator's checks
		}
		r.Problem, _, _ = strings.Cut(r.Problem, `: see "holdfast code`)
		r.Problem = strings.TrimSuffix(r.Problem, ": correct the event's file and apply it")
		for _, field := range e.Spec.MissingFields() {
			if r.Check == "description" {
				r.Problem = strings.Replace(r.Problem, field, "“"+eventform.Label(field)+"”", 1)
			}
		}
		page.Checks = append(page.Checks, check{r, checkSteps[r.Check]})
	}
	return req.render("publish", page)
}

func (d *Dashboard) publish(req *request) error {
	open := req.PostFormValue("open") != "" && req.OpensByHand()
	e, err := eventplan.Publish(req.Context(), req.Client, req.Event.EventRef)
	if err == nil && open {
		err = req.Client.OpenSale(req.Context(), e.EventRef)
	}
	switch {
	case err != nil:
		field, message := req.objection(err)
		return req.redirect("/edit/publish", notice{Failed: true,
			Text: "Not done. " + capitalize(strings.TrimPrefix(eventform.Label(field)+": "+message, ": ")) + "."})
	case open || e.Sale == holdfast.SaleOpen:
		return req.redirectWithSuccess("/edit/publish", "The event is published and on sale.")
	}
	return req.redirectWithSuccess("/edit/publish", "The event is published. Its sale has not opened yet.")
}

func (d *Dashboard) deleteDraft(req *request) error {
	if err := req.Client.DeleteEvent(req.Context(), req.Event.EventRef); err != nil {
		return req.redirectWithError("/edit/publish", err)
	}
	http.Redirect(req.w, req.Request, Path+"/", http.StatusSeeOther)
	return nil
}

// ShopURL returns the address of the event's page for buyers.
func (req *request) ShopURL() string {
	return cmp.Or(strings.TrimSuffix(req.d.PublicURL, "/"), "//"+req.Host) + "/e/" + req.Event.Name
}

func (d *Dashboard) preview(req *request) error {
	return d.Preview(req.w, req.Request, *req.Event, string(req.PictureURL(nil)))
}

// picture serves the event's picture, which the shop does not while the event is a draft.
func (d *Dashboard) picture(req *request) error {
	data, err := d.Client.Picture(req.Context(), req.Event.EventRef)
	if err != nil {
		return err
	}
	kind := http.DetectContentType(data)
	if !strings.HasPrefix(kind, "image/") {
		return apierror.NotFound("picture")
	}
	req.w.Header().Set("Content-Type", kind)
	_, _ = req.w.Write(data) // fails only if the browser has disconnected
	return nil
}
