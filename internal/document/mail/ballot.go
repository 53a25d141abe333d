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

// This file has the mails that tell an entrant the result of a ballot.

// ballotResult is what such a mail says beyond an offer's seats.
type ballotResult struct {
	entry *holdfast.BallotEntry
	of    *holdfast.Ballot
	link  string // to the ballot's page
}

var ballotFootnote = locale.Message("You receive this email because you entered the ballot with this address.")

// readBallotResult is readMessageData for an entry. It returns nil if the mail is no longer true.
func (r *Receipts) readBallotResult(ctx context.Context, n ordersummary.Notification) (data *messageData, _ error) {
	status, event, err := r.cfg.Orders.BallotEntry(ctx, n.Event, n.Order.Hold())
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

// addBallotOffer adds what the mail with an entry's seats says.
func (v *messageView) addBallotOffer(data *messageData) {
	tr := v.Locale
	news := tr.Text("Tickets that fit your wish have come back, and it is your turn.")
	if data.ballot.entry.Won {
		news = tr.Text("Your entry in the ballot has won.")
	}
	until := eventinfo.Date(data.offerEnds.UnixMilli(), data.Spec, tr)
	v.Paragraphs = append(v.Paragraphs, news,
		tr.Text("We keep these tickets for you until {time}. If you have not paid by then, they go to the next entry.", "time", until))
	v.Order = ""
	v.Footnote = tr.Text(ballotFootnote) + " " + tr.Text("Only you can buy these tickets, so the link may ask you to confirm this address.")
}

// ballotLost returns the mail to an entrant without seats. It names no date, since the entry may have been for several.
func ballotLost(data *messageData, tr *locale.Locale) (Message, error) {
	data.link = data.ballot.link
	v := newMessageView(data, "", tr)
	v.Title = ""
	v.Subject = tr.Text("The result of the ballot for {title}", "title", data.Title)
	v.Buttons = []brand.Link{{Text: tr.Text("See the ballot"), URL: data.link}}
	v.Footnote = tr.Text(ballotFootnote)
	v.Paragraphs = data.ballot.whyLost(tr)
	switch {
	case data.ballot.of.Ended:
	case data.ballot.entry.Obstacle != 0:
		v.Paragraphs = append(v.Paragraphs, tr.Text("At the moment your entry cannot get any tickets. The ballot's page says why."))
	default:
		v.Paragraphs = append(v.Paragraphs,
			tr.Text("You stay on the waitlist at this position. If tickets come back for you, we email you."))
		v.Footnote += " " + tr.Text("You can leave the waitlist on the ballot's page.")
	}
	return render(v)
}

// whyLost returns the paragraphs that say why an entry has no seats.
func (r *ballotResult) whyLost(tr *locale.Locale) []string {
	if r.of.State == holdfast.BallotAbandoned {
		return []string{tr.Text("We are sorry: the ballot was called off before its draw. Nobody has won, and nothing was charged.")}
	}
	news := tr.Text("We are sorry: your entry has not won tickets in the draw.")
	if r.entry.OfferCancelled {
		news = tr.Text("We are sorry: the date of the tickets that we kept for you was cancelled. Nothing was charged.")
	}
	return []string{news, tr.Text("The draw gave you position {position} of {entries}.",
		"position", tr.Count(int64(r.entry.Position)), "entries", tr.Count(int64(r.of.Entries)))}
}
