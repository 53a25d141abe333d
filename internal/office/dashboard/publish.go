package dashboard

import (
	"cmp"
	"fmt"
	"html"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/document/eventinfo"
	"github.com/holdfast-db/holdfast/internal/document/locale"
	"github.com/holdfast-db/holdfast/internal/office/eventform"
	"github.com/holdfast-db/holdfast/internal/office/pagedata"
	"github.com/holdfast-db/holdfast/internal/protocol/apierror"
	"github.com/holdfast-db/holdfast/internal/web/page"
)

// This file has the editor's last page, with the checks of "holdfast event check", and the preview for buyers.

// checkSteps has the step that corrects the problem of a check.
var checkSteps = map[string]*eventform.Step{"description": eventform.Details, "prices": eventform.Prices,
	"payment account": eventform.Payment, "access codes": eventform.Codes, "times": eventform.Phases,
	organizer.TaxCheck: eventform.Payment, "receipts": eventform.Payment, organizer.BallotCheck: eventform.Phases,
	"quantities": eventform.Prices, "wheelchair spaces": eventform.Seats, "seating plan": eventform.Seats, "other dates": eventform.Details}

type check struct {
	Check, Problem, Warning string
	Step                    *eventform.Step // may be nil
}

// OpensManually reports whether the sale has not opened, and has no schedule that would open it.
func (req *request) OpensManually() bool {
	return req.Event.Sale == holdfast.SaleDraft && len(req.Event.Spec.Phases) == 0 && !req.Event.Spec.Queue.Enabled
}

// DatesToOpen reports whether any of req.Dates waits for its sale to be opened manually.
func (req *request) DatesToOpen() bool {
	return slices.ContainsFunc(req.Dates, (*request).OpensManually)
}

func (d *Dashboard) publishPage(req *request) error {
	if err := req.loadDates(); err != nil {
		return err
	}
	checks, err := organizer.CheckEvent.Call(req.Context(), req.caller(), req.eventRef())
	if err != nil {
		return err
	}
	written := req.Event.Spec.WithoutRemoved()
	page := struct {
		Checks      []check // problems, and then warnings
		Passed      []string
		NoTax       string // the warning beside the button that publishes
		SeatingPlan *seatingPlanPreview
		Timeline    []milestone
	}{SeatingPlan: previewSeatingPlan(&written, req.Locale()), Timeline: timeline(&written, req.Locale())}
	var problems, warnings []check
	for _, r := range checks.Checks {
		if r.Skipped && r.Problem == "" {
			continue // the operator's checks
		}
		if r.Check == organizer.TaxCheck {
			page.NoTax = r.Warning
		}
		if r.Check == "description" && r.Problem != "" {
			var labels []string
			for _, field := range req.Event.Spec.MissingFields() {
				labels = append(labels, req.Locale().Text("“{name}”", "name", eventform.Label(field, req.Locale())))
			}
			r.Problem = "buyers need to know " + strings.Join(labels, ", ")
		}
		if r.Check == "payment account" && r.Problem != "" {
			r.Problem = "buyers could not pay: choose an account and a mode in which this site takes money"
		}
		if r.Check == "receipts" && r.Problem != "" {
			r.Problem = "enter the tax rate, which may be 0, and the seller's name and address: receipts cannot be corrected"
		}
		step := checkSteps[r.Check]
		if r.Check == "times" && req.Event.Spec.IsOver(d.Staff.Now().UnixMilli()) {
			step = eventform.Details
		}
		switch result := (check{r.Check, r.Problem, r.Warning, step}); {
		case r.Problem != "":
			problems = append(problems, result)
		case r.Warning != "":
			warnings = append(warnings, result)
		default:
			page.Passed = append(page.Passed, r.Check)
		}
	}
	page.Checks = append(problems, warnings...)
	return req.render("publish", page)
}

func (d *Dashboard) publish(req *request) error {
	var e organizer.Event
	err := req.loadDates()
	for _, date := range req.Dates {
		action := organizer.EventAction{Event: date.Event.Name}
		if err == nil && (date.IsDraft() || date.Event.ID == req.Event.ID && !date.Event.IsPast()) {
			e, err = organizer.PublishEvent.Call(req.Context(), req.caller(), action)
		}
		if err == nil && req.PostFormValue("open") != "" && date.OpensManually() {
			e, err = organizer.OpenSale.Call(req.Context(), req.caller(), action)
		}
	}
	switch {
	case err != nil:
		field, message := req.objection(err)
		return req.redirect("/edit/publish", notice{Failed: true,
			Text: "Not done. " + eventinfo.Capitalize(strings.TrimPrefix(eventform.Label(field, locale.English)+": "+message, ": ")) + "."})
	case e.Sale == holdfast.SaleOpen.String() && slices.ContainsFunc(e.Phases, isOpenBallot):
		return req.redirectWithSuccess("/edit/publish", "The event is published. Follow its ballot under Overview › Ballot.")
	case e.Sale == holdfast.SaleOpen.String():
		return req.redirectWithSuccess("/edit/publish", "The event is published and on sale.")
	}
	return req.redirectWithSuccess("/edit/publish", "The event is published. Its sale has not opened yet.")
}

func isOpenBallot(p organizer.Phase) bool { return p.Open && p.Ballot != nil }

func (d *Dashboard) deleteDraft(req *request) error {
	if err := req.loadDates(); err != nil {
		return err
	}
	var others []*request
	if req.IsDraft() {
		others = slices.DeleteFunc(req.DraftDates(), func(date *request) bool { return date.Event.ID == req.Event.ID })
	}
	for _, date := range append(others, req) { // this date comes last, so that its page can show an error
		if err := call(req, organizer.DeleteEvent, organizer.EventRef{Event: date.Event.Name}); err != nil {
			return req.redirectWithError("/edit/publish", err)
		}
	}
	http.Redirect(req.w, req.Request, Path+"/", http.StatusSeeOther)
	return nil
}

// ShopURL returns the URL for buyers. For a show that is the list of its dates, because a date can have the show's own name.
func (req *request) ShopURL() string {
	shop := req.siteURL() + "/e/" + url.PathEscape(req.Event.Spec.ShowName())
	if req.IsShow() {
		return shop + "/dates"
	}
	return shop
}

func (req *request) siteURL() string {
	return cmp.Or(strings.TrimSuffix(req.d.PublicURL, "/"), "//"+req.Host)
}

// Snippets returns the HTML that puts the event's shop on another site: with a script, and as a plain frame.
func (req *request) Snippets() (snippets struct{ Script, Frame string }) {
	shop := req.ShopURL()
	name := req.Event.Spec.ShowName()
	snippets.Script = fmt.Sprintf(
		"<script src=%q data-event=\"%s\" async></script>\n<noscript><a href=%q>Tickets</a></noscript>",
		req.siteURL()+page.EmbedScriptPath,
		html.EscapeString(name),
		shop,
	)
	snippets.Frame = fmt.Sprintf(
		`<iframe src=%q title="Tickets" allow="payment; screen-wake-lock" style="width: 100%%; height: 90vh; border: 0"></iframe>`, shop)
	return snippets
}

func (d *Dashboard) preview(req *request) error {
	return d.Preview(req.w, req.Request, *req.Event, string(req.storedImageURL(req.Event.Spec.Details.Poster())))
}

// image serves the event's image, which the shop does not while the event is a draft.
func (d *Dashboard) image(req *request) error {
	isOfShow := req.FormValue("v") == eventinfo.ImageVersion(req.Event.Spec.Details.Image)
	data, err := pagedata.Image.Call(req.Context(), req.caller(), pagedata.ImageRequest{EventRef: req.eventRef(), OfShow: isOfShow})
	if err != nil {
		return err
	}
	contentType := http.DetectContentType(data)
	if !strings.HasPrefix(contentType, "image/") {
		return apierror.NotFound("image")
	}
	req.w.Header().Set("Content-Type", contentType)
	_, _ = req.w.Write(data) // fails only if the browser has disconnected
	return nil
}
