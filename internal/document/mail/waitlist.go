package mail

import (
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/document/eventinfo"
	"github.com/holdfast-db/holdfast/internal/document/locale"
)

// toWaitlist renders the organizer's message to a person on a date's waitlist, or the news that the date is cancelled.
func toWaitlist(data *messageData, reason holdfast.NotificationReason, tr *locale.Locale) (Message, error) {
	v := newMessageView(data, "", tr)
	v.Dates = nil
	date := data.Title
	if data.Spec.Details.Starts.IsSet() {
		date += " (" + eventinfo.When(data.Spec, tr) + ")"
	}
	if reason == holdfast.NotificationWaitlistCancelled {
		v.Subject = tr.Text("{title} is cancelled", "title", data.Title)
		v.Paragraphs = []string{tr.Text("Unfortunately, {date} does not take place. Its waitlist is closed, and you have not been charged.",
			"date", date)}
		v.Footnote = tr.Text("You are receiving this email because this address was on the waitlist. We have now deleted it from the list.")
	} else {
		v.Footnote = tr.Text("You are receiving this email because this address is on the waitlist for {date}.", "date", date)
	}
	v.addWords(data.words)
	return render(v)
}
