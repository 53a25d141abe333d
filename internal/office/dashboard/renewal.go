package dashboard

import (
	"errors"
	"fmt"
	"slices"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/document/locale"
	"github.com/holdfast-db/holdfast/internal/office/pagedata"
)

// This file has the page of an event's renewal: its start, its holders, and what staff do for a caller.

const renewalPath = "/renewal"

// renewalPage is the data of renewal.html.
type renewalPage struct {
	Renewal *organizer.Renewal      // nil if the event has none
	Seasons []holdfast.EventSummary // whose holders an owner can choose
	Plan    *organizer.RenewalPlan  // only after a preview, or a start that has left tickets out
	Started bool                    // Plan is that of a start
	Holders []renewalHolder
	organizer.Paging
}

// IsOpen reports whether rights can be claimed.
func (p renewalPage) IsOpen() bool {
	return p.Renewal != nil && p.Renewal.State == holdfast.RenewalOpen.String()
}

// A renewalHolder has the rights of one person that follow each other in a list.
type renewalHolder struct {
	organizer.Holder
	Rights  []organizer.Right
	HasOpen bool
}

// Order returns the id of the order of the holder's first ticket.
func (h renewalHolder) Order() string {
	ticket, _ := holdfast.ParseTicketID(h.Ticket) // an operation has written it
	return ticket.Order.String()
}

func groupByHolder(rights []organizer.Right) (all []renewalHolder) {
	isSame := func(a, b organizer.Holder) bool {
		return a.Email == b.Email && (a.Email != "" || a.FromOrder == b.FromOrder && a.Name == b.Name)
	}
	for _, right := range rights {
		if len(all) == 0 || !isSame(all[len(all)-1].Holder, right.Holder) {
			all = append(all, renewalHolder{Holder: right.Holder})
		}
		holder := &all[len(all)-1]
		holder.Rights = append(holder.Rights, right)
		holder.HasOpen = holder.HasOpen || right.State == holdfast.RightOpen.String() || right.State == holdfast.RightInCheckout.String()
	}
	return all
}

func (d *Dashboard) renewalPage(req *request) error { return req.renderRenewal(renewalPage{}) }

func (req *request) renderRenewal(page renewalPage) error {
	ctx := req.Context()
	renewal, err := organizer.GetRenewal.Call(ctx, req.caller(), req.eventRef())
	if err == nil {
		page.Renewal = &renewal
	} else if !errors.Is(err, holdfast.NotFound) {
		return err
	}
	if req.IsOwner() && (page.Renewal == nil || page.IsOpen()) {
		events, err := pagedata.NewestEvents.Call(ctx, req.caller(), organizer.None{})
		if err != nil {
			return err
		}
		page.Seasons = slices.DeleteFunc(events, func(e holdfast.EventSummary) bool { return e.ID == req.Event.ID || !e.Published })
		isSingle := func(e holdfast.EventSummary) bool { return !e.IsSeason }
		singles := slices.DeleteFunc(slices.Clone(page.Seasons), func(e holdfast.EventSummary) bool { return e.IsSeason })
		page.Seasons = append(slices.DeleteFunc(page.Seasons, isSingle), singles...)
	}
	if page.Renewal != nil {
		var list organizer.RightList
		if search := req.PostFormValue("search"); search != "" {
			list, err = organizer.FindRights.Call(ctx, req.caller(), organizer.RightSearch{EventRef: req.eventRef(), Query: search})
		} else {
			list, err = organizer.ListRights.Call(ctx, req.caller(),
				organizer.RightsRequest{EventRef: req.eventRef(), State: req.FormValue("state"), Cursor: req.FormValue("cursor")})
		}
		if err != nil {
			return err
		}
		page.Holders = groupByHolder(list.Items)
		page.Paging = list.Paging
	}
	return req.render("renewal", page)
}

// startRenewal shows the preview, whose form then starts it.
func (d *Dashboard) startRenewal(req *request) error {
	in := organizer.RenewalRequest{EventRef: req.eventRef(), From: req.PostFormValue("from"), Deadline: req.PostFormValue("deadline"),
		Wishes: req.PostFormValue("wishes")}
	page := renewalPage{Started: req.PostFormValue("do") == "start"}
	operation := organizer.PreviewRenewal
	if page.Started {
		operation = organizer.StartRenewal
	}
	plan, err := operation.Call(req.Context(), req.caller(), in)
	if err != nil {
		req.Notice = req.refusal(err)
		return req.renderRenewal(renewalPage{})
	}
	if page.Started {
		req.Notice.Text = fmt.Sprintf("Seats reserved: %s.", locale.English.Count(int64(plan.Seats)))
		if len(plan.Problems) == 0 {
			return req.redirectWithSuccess(renewalPath, req.Notice.Text)
		}
	}
	page.Plan = &plan
	return req.renderRenewal(page)
}

func (d *Dashboard) changeRenewalDeadline(req *request) error {
	var err error
	done := "The deadline was extended. Holders who have not answered will get a reminder before it."
	if req.PostFormValue("do") == "end" {
		err = call(req, organizer.EndRenewal, req.eventRef())
		done = "The renewal has ended. The seats that are left go to the waitlist, and then on sale."
	} else {
		err = call(req, organizer.ExtendRenewal, organizer.RenewalDeadline{EventRef: req.eventRef(), Deadline: req.PostFormValue("deadline")})
	}
	if err != nil {
		return req.redirectWithError(renewalPath, err)
	}
	return req.redirectWithSuccess(renewalPath, done)
}

// answerRights declines a caller's seats, or emails them their link.
func (d *Dashboard) answerRights(req *request) error {
	var err error
	done := "The seats were declined."
	if req.PostFormValue("do") == "decline" {
		err = call(req, organizer.DeclineRights, organizer.RightsChoice{EventRef: req.eventRef(), Tickets: req.PostForm["ticket"]})
	} else {
		action := organizer.EventAction{Event: req.Event.Name, IdempotencyKey: req.formKey()}
		err = call(req, organizer.EmailRights, organizer.RightAction{EventAction: action, Ticket: req.PostFormValue("ticket")})
		done = "The email is on its way."
	}
	if err != nil {
		return req.redirectWithError(renewalPath, err)
	}
	return req.redirectWithSuccess(renewalPath, done)
}

// sellRights opens the box office with a caller's seats in the basket. It does not redirect, because the form has their name and
// address for the sale, which must stay out of URLs.
func (d *Dashboard) sellRights(req *request) error {
	hold, err := organizer.ClaimRights.Call(req.Context(), req.caller(),
		organizer.RightsAction{EventAction: organizer.EventAction{Event: req.Event.Name}, Tickets: req.PostForm["ticket"]})
	if err != nil {
		return req.redirectWithError(renewalPath, err)
	}
	req.Form.Set("hold", hold.Hold)
	return req.renderSell(nil)
}

// AnswersRights reports whether the user may decline for a caller.
func (req *request) AnswersRights() bool { return req.hasRole(organizer.DeclineRights.Row.Roles) }
