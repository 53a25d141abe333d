package dashboard

import "github.com/holdfast-db/holdfast/client/organizer"

// This file has the page on which staff see a date's waitlist, and remove people from it.

func (d *Dashboard) waitlistPage(req *request) error {
	list, err := organizer.ListWaitlist.Call(req.Context(), req.caller(),
		organizer.WaitlistRequest{EventRef: req.eventRef(), Cursor: req.FormValue("cursor")})
	if err != nil {
		return err
	}
	return req.render("waitlist", list)
}

func (d *Dashboard) removeFromWaitlist(req *request) error {
	in := organizer.WaitlistEntryRef{EventRef: req.eventRef(), Entry: req.PostFormValue("entry")}
	if err := call(req, organizer.RemoveFromWaitlist, in); err != nil {
		return req.redirectWithError("/waitlist", err)
	}
	return req.redirectWithSuccess("/waitlist", "The person was removed from the waitlist.")
}
