package dashboard

// This file has the page that repeats a date and copies a show.

import (
	"cmp"
	"fmt"
	"net/url"
	"strconv"
	"strings"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/internal/office/eventform"
	"github.com/holdfast-db/holdfast/internal/protocol/apierror"
)

// copyPage shows and handles both forms. A form with a mistake is shown again as it was sent.
func (d *Dashboard) copyPage(req *request) error {
	spec := &req.Event.Spec
	form := &settingsForm{Inputs: []*settingsInput{
		{Name: "weeks", Label: "Number of weeks to add", Control: "numeric"},
		{Name: "until", Label: "Or repeat weekly until", Control: "date"},
		{Name: "title", Label: "Title", Value: spec.ShowTitle()},
		{Name: "starts", Label: "First date", Control: "datetime-local"},
		{Name: "name", Label: "URL slug",
			Hint: "Leave blank to generate it from the title and the date. It cannot be changed later."},
	}}
	if req.PostForm.Has("weeks") || req.PostForm.Has("starts") {
		submit := req.repeatDate
		if req.PostForm.Has("starts") {
			submit = req.copyShow
		}
		err := submit()
		if err == nil {
			return nil
		}
		for _, in := range form.Inputs {
			if req.PostForm.Has(in.Name) {
				in.Value = req.PostFormValue(in.Name)
			}
		}
		form.explain(req, err)
	}
	return req.renderStatus(form.status(), "copy", form)
}

func (req *request) repeatDate() (err error) {
	in := organizer.Repetition{EventRef: req.eventRef(), Until: req.PostFormValue("until")}
	if typed := req.PostFormValue("weeks"); typed != "" {
		if in.Weeks, err = strconv.Atoi(typed); err != nil {
			return apierror.Invalid("weeks", "enter a whole number")
		}
	}
	added, err := organizer.RepeatDate.Call(req.Context(), req.caller(), in)
	switch {
	case err != nil:
		return err
	case len(added.Items) == 0:
		return req.redirectWithSuccess("/dates", "The show has all these dates.")
	}
	// This date may be over, so the checks and the link to share are those of a new one.
	return req.redirectTo(Path+"/events/"+url.PathEscape(added.Items[0].Name)+"/edit/publish",
		notice{Text: fmt.Sprintf("Dates added: %d. They are drafts until you publish them.", len(added.Items))})
}

func (req *request) copyShow() error {
	const titleBytesMax = 29 // leaves room for the day in a short name
	in := organizer.ShowCopy{
		EventRef: organizer.EventRef{Event: req.Event.ID.String()}, // its name may also be the show's
		Name:     req.PostFormValue("name"),
		Title:    req.PostFormValue("title"),
		Starts:   []string{req.PostFormValue("starts")},
	}
	if in.Name == "" {
		title := cmp.Or(eventform.ShortName(in.Title), req.Event.Spec.ShowName())
		day, _, _ := strings.Cut(req.PostFormValue("starts"), "T")
		in.Name = eventform.ShortName(title[:min(len(title), titleBytesMax)] + " " + day)
	}
	if in.Starts[0] == "" {
		return apierror.Invalid("starts", "fill this in")
	}
	copied, err := organizer.CopyShow.Call(req.Context(), req.caller(), in)
	if err != nil {
		return err
	}
	return req.redirectTo(Path+"/events/"+url.PathEscape(copied.Items[0].Name)+"/edit/details",
		notice{Text: "This is the copy. It is a draft: only your team can see it."})
}
