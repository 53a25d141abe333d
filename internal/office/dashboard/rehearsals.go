package dashboard

import "github.com/holdfast-db/holdfast/client/organizer"

// This file has the page with the reports of an event's rehearsals.

func (d *Dashboard) rehearsalsPage(req *request) error {
	list, err := organizer.ListRehearsals.Call(req.Context(), req.caller(), req.eventRef())
	if err != nil {
		return err
	}
	return req.render("rehearsals", list)
}

func (d *Dashboard) stopRehearsal(req *request) error {
	in := organizer.RehearsalRef{EventRef: req.eventRef(), Rehearsal: req.PostFormValue("rehearsal")}
	if err := call(req, organizer.StopRehearsal, in); err != nil {
		return err
	}
	return req.redirectWithSuccess("/rehearsals", "The rehearsal stops within a few seconds.")
}
