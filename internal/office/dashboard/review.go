package dashboard

import (
	"net/http"
	"net/url"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// This file has the pages on which staff find touts, and undo their purchases.

func (d *Dashboard) reviewPage(req *request) error {
	review, err := organizer.GetReview.Call(req.Context(), req.caller(), req.eventRef())
	if err != nil {
		return err
	}
	return req.render("review", review)
}

// findBuyer takes the address from a form, so that it stays out of URLs and logs.
func (d *Dashboard) findBuyer(req *request) error {
	group, err := organizer.FindBuyer.Call(req.Context(), req.caller(),
		organizer.BuyerSearch{EventRef: req.eventRef(), Email: req.PostFormValue("email")})
	if err != nil {
		return req.redirectWithError("/review", err)
	}
	return req.redirectWithSuccess("/review/"+group.Group, "This page is about one email address and its aliases.")
}

type groupPage struct {
	settingsForm
	organizer.GroupDetails
	Preview *organizer.Announcement // of a cancellation; nil before its first step
}

// groupPage shows a group, and takes a decision. A cancellation has two steps: its form leads to a preview, which posts the
// same words again with a key.
func (d *Dashboard) groupPage(req *request) (err error) {
	page := &groupPage{}
	page.Inputs = []*settingsInput{{Name: "appeal", Label: "How buyers can appeal", Control: "letter",
		Hint: "Included in the cancellation email. Give a contact and a deadline."}}
	if contact := req.Event.Spec.Details.Contact.Email; contact != "" {
		page.fill(url.Values{"appeal": {"Write to " + contact + " within 7 days, with your order number."}})
	}
	ref := organizer.GroupRef{EventRef: req.eventRef(), Group: req.PathValue("group")}
	if req.Method == http.MethodPost {
		page.fill(req.PostForm)
		done, err := page.submit(req, ref)
		if err != nil {
			page.explain(req, err)
		} else if done != "" {
			return req.redirectWithSuccess("/review", done)
		}
	}
	if page.GroupDetails, err = organizer.GetGroup.Call(req.Context(), req.caller(), ref); err != nil {
		return err
	}
	return req.renderStatus(page.status(), "group", page)
}

var decisionNotices = map[string]string{
	holdfast.Undecided.String():          "The decision was undone.",
	holdfast.Allowed.String():            "The group is allowed.",
	holdfast.Banned.String():             "The group is banned from the sale.",
	holdfast.BannedAndCancelled.String(): "The group is banned. Its orders are being cancelled and refunded.",
}

// submit returns a notice if it has recorded a decision, and otherwise "".
func (page *groupPage) submit(req *request, ref organizer.GroupRef) (string, error) {
	in := organizer.GroupDecision{
		EventAction: organizer.EventAction{Event: ref.Event, IdempotencyKey: req.formKey()},
		Group:       ref.Group,
		Decision:    req.PostFormValue("decision"),
		Appeal:      req.PostFormValue("appeal"),
		Confirm:     true,
	}
	if in.Decision != holdfast.BannedAndCancelled.String() || in.IdempotencyKey != "" {
		return decisionNotices[in.Decision], call(req, organizer.DecideGroup, in)
	}
	preview, err := organizer.PreviewGroupCancellation.Call(req.Context(), req.caller(),
		organizer.GroupCancellation{GroupRef: ref, Appeal: in.Appeal})
	if err == nil {
		page.Preview = &preview
	}
	return "", err
}
