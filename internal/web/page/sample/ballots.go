package sample

import (
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/web/page"
)

func openBallot() *page.BallotTimes {
	return &page.BallotTimes{OpensMs: instant - 604_800_000, ClosesMs: instant, Zone: Head().Zone, Open: true}
}

// ballotIn returns the page of a ballot in some state, for a visitor who is not signed in.
func ballotIn(state holdfast.BallotState) page.BallotView {
	v := page.BallotView{Frame: frame(), Event: Head(), Sale: open(), State: state, PayWithin: "2 days",
		Path: "/e/moonlight/ballot", ReceiptURL: "/e/moonlight/ballot/receipt.json", Entrant: page.Entrant{ByEmail: true}}
	v.Sale.Ballot = openBallot()
	v.OpensMs = v.Sale.Ballot.OpensMs
	v.ClosesMs = v.Sale.Ballot.ClosesMs
	if state >= holdfast.BallotSealed {
		v.Entries = 48_211
		v.DrawMs = instant + 600_000
		v.Digest = DrawFacts(true).Root
		v.Beacon = DrawFacts(true).Beacon
		v.RecordURL = "/api/v1/events/moonlight/ballot/record?digest=" + v.Digest
	}
	if state == holdfast.BallotDecided {
		v.Winners = 1093
		v.Seats = 2840
	}
	return v
}

// enter signs the visitor in, and gives them an entry in some state.
func enter(v *page.BallotView, state holdfast.BallotEntryState) {
	v.Entrant.Known = true
	v.Entrant.Email = "ada@example.org"
	v.Entry = &page.BallotEntry{State: state, MayLeave: state <= holdfast.BallotWaiting, Wish: []page.Fact{
		{Label: "Tickets", Text: "2 tickets, next to each other"},
		{Label: "Sections", Text: "Stalls centre · otherwise any other"},
	}}
	if v.State == holdfast.BallotDecided {
		v.Entry.Position = 1207
	}
}

func ballots() []State {
	in := func(state holdfast.BallotState) func(string, func(*page.BallotView)) State {
		return variants("ballot-", (*page.Pages).Ballot, func() page.BallotView { return ballotIn(state) })
	}
	opened := in(holdfast.BallotOpen)
	decided := in(holdfast.BallotDecided)
	asIs := func(*page.BallotView) {}
	return []State{
		in(holdfast.BallotUpcoming)("upcoming", asIs),
		opened("confirm-address", asIs),
		opened("type-code", func(v *page.BallotView) {
			v.Entrant.Confirmation = &page.Confirmation{Email: "ada@example.org", To: v.Path}
			v.Challenge = page.Challenge{Kind: "work", URL: "/api/v1/events/moonlight/challenge", Wait: "18 seconds", WaitToken: "ab12cd"}
		}),
		opened("sign-in", func(v *page.BallotView) { v.Entrant = page.Entrant{SignIn: "/signin/oidc"} }),
		opened("unavailable", func(v *page.BallotView) { v.Entrant.Unavailable = true }),
		opened("form", func(v *page.BallotView) {
			v.Entrant = page.Entrant{Known: true}
			v.Form = &page.BallotForm{Wish: wishForm(), NeedsCode: true}
			v.Form.Wish.Dates = []page.WishDate{
				{Name: "moonlight", When: Head().When, Venue: "Leeds, City Hall", From: euros(4500), To: euros(9100)},
				{Name: "moonlight-2", When: "Sunday, 13 June 2027, 18:00", Venue: "York, Barbican", From: euros(5000), To: euros(5000)},
			}
			v.Form.Wish.DatesDiffer = true
			v.Form.Wish.Travels = true
			v.Form.Wish.OrAnyDate = false
		}),
		opened("entered", func(v *page.BallotView) {
			enter(v, holdfast.BallotEntered)
			v.Form = &page.BallotForm{Wish: wishForm(), AcceptsCode: true}
			v.Form.Wish.Dates = []page.WishDate{{Name: "moonlight", When: Head().When}}
		}),
		in(holdfast.BallotClosed)("closed", asIs),
		in(holdfast.BallotSealed)("sealed", func(v *page.BallotView) {
			enter(v, holdfast.BallotEntered)
			v.Refresh = 600
		}),
		in(holdfast.BallotDrawing)("drawing", func(v *page.BallotView) {
			enter(v, holdfast.BallotEntered)
			v.IsDue = true
		}),
		decided("decided", asIs),
		decided("won", func(v *page.BallotView) {
			enter(v, holdfast.BallotOffered)
			v.Entry.Won = true
			v.Entry.Offer = new(hold())
			v.Entry.Offer.PayByMs = instant + 172_800_000
			v.Entry.Offer.Zone = Head().Zone
		}),
		decided("returned-seats", func(v *page.BallotView) {
			enter(v, holdfast.BallotOffered)
			v.Entry.Offer = new(hold())
		}),
		decided("waiting", func(v *page.BallotView) { enter(v, holdfast.BallotWaiting) }),
		decided("bought", func(v *page.BallotView) { enter(v, holdfast.BallotBought) }),
		decided("missed", func(v *page.BallotView) {
			enter(v, holdfast.BallotMissed)
			v.Sale.Ballot = nil // the general sale has begun
		}),
		decided("withdrawn", func(v *page.BallotView) { enter(v, holdfast.BallotWithdrawn) }),
		decided("ended", func(v *page.BallotView) {
			enter(v, holdfast.BallotWaiting)
			v.Ended = true
			v.Entry.MayLeave = false
		}),
		decided("empty", func(v *page.BallotView) {
			v.Entries = 0
			v.Digest = ""
		}),
		in(holdfast.BallotAbandoned)("abandoned", asIs),
	}
}
