package mail

import (
	"context"
	"net/url"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/document/brand"
	"github.com/holdfast-db/holdfast/internal/document/eventinfo"
	"github.com/holdfast-db/holdfast/internal/document/locale"
	"github.com/holdfast-db/holdfast/internal/document/ordersummary"
)

// This file has the emails that tell an entrant the result of a ballot.

// ballotResult is what such an email says beyond an offer's seats.
type ballotResult struct {
	entry *holdfast.BallotEntry
	of    *holdfast.Ballot
	link  string // to the ballot's page
}

var ballotFootnote = locale.Message("You are receiving this email because you entered the ballot with this address.")

// readBallotResult is readMessageData for an entry. It returns nil if the email is no longer true.
func (r *Receipts) readBallotResult(ctx context.Context, n ordersummary.Notification) (data *messageData, _ error) {
	status, event, err := r.cfg.Orders.BallotEntry(ctx, n.Event, n.BallotEntry)
	entry := status.Entry
	switch {
	case err != nil || entry == nil:
	case n.Reason != holdfast.NotificationBallotLost && entry.Offer.IsZero(): // it was taken back
	case n.Reason != holdfast.NotificationBallotLost:
		data, err = r.readOffer(ctx, holdfast.EventRef{ID: entry.Date.ID, Shard: n.Event.Shard}, entry.Offer)
	case entry.State == holdfast.BallotWaiting,
		entry.State == holdfast.BallotEntered && status.Ballot.State == holdfast.BallotAbandoned:
		data = &messageData{Summary: ordersummary.New(holdfast.Order{Event: event.EventRef}, event.Spec, event.Layout)}
	}
	if data != nil {
		link := r.cfg.PublicURL + "/e/" + url.PathEscape(event.Name) + "/ballot"
		data.ballot = ballotResult{entry, &status.Ballot, link}
	}
	return data, err
}

// addBallotOffer adds what the email with an entry's seats says.
func (v *messageView) addBallotOffer(data *messageData) {
	tr := v.Locale
	news := tr.Text("Tickets that match your wish have become available, and it is your turn.")
	if data.ballot.entry.Won {
		news = tr.Text("You have won tickets in the ballot.")
	}
	until := eventinfo.Deadline(data.offerEnds, data.Spec, tr)
	v.Paragraphs = append(v.Paragraphs, news,
		tr.Text("These tickets are reserved for you until {time}. "+
			"If you have not completed your order by then, they will go to the next entrant.", "time", until))
	v.Footnote = tr.Text(ballotFootnote) + " " + tr.Text("Only you can buy these tickets, so the link may ask you to confirm this address.")
}

// ballotLost returns the email to an entrant without seats. It names no date, since the entry may have been for several.
func ballotLost(data *messageData, tr *locale.Locale) (Message, error) {
	data.link = data.ballot.link
	v := newMessageView(data, "", tr)
	v.Dates = nil
	v.Subject = tr.Text("Your ballot result for {title}", "title", data.Title)
	v.Buttons = []brand.Link{{Text: tr.Text("See the ballot"), URL: data.link}}
	v.Footnote = tr.Text(ballotFootnote)
	v.Paragraphs = data.ballot.whyLost(tr)
	switch {
	case data.ballot.of.Ended:
	case data.ballot.entry.Obstacle != 0:
		v.Paragraphs = append(v.Paragraphs, tr.Text("Your entry is not currently eligible for tickets. See the ballot page for details."))
	default:
		v.Paragraphs = append(v.Paragraphs,
			tr.Text("You stay on the waitlist at this position. We will email you if tickets become available."))
		v.Footnote += " " + tr.Text("You can leave the waitlist on the ballot page.")
	}
	return render(v)
}

// whyLost returns the paragraphs that say why an entry has no seats.
func (r *ballotResult) whyLost(tr *locale.Locale) []string {
	if r.of.State == holdfast.BallotAbandoned {
		return []string{tr.Text("Unfortunately, the ballot was cancelled before the draw. There are no winners, and nothing was charged.")}
	}
	news := tr.Text("Unfortunately, you have not won tickets in the draw.")
	if r.entry.OfferCancelled {
		news = tr.Text("Unfortunately, the date for which you had tickets reserved was cancelled. Nothing was charged.")
	}
	return []string{news, tr.Text("You were drawn at position {position} of {entries}.",
		"position", tr.Count(int64(r.entry.Position)), "entries", tr.Count(int64(r.of.Entries)))}
}
