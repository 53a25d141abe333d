package sample

import (
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/web/page"
)

// renewal returns a state of the page of first rights: open, decline or over.
func renewal(name string) State {
	seat := func(label string, state holdfast.RightState) page.RightSeat {
		return page.RightSeat{Ticket: "ord_1-1", Label: label, Price: holdfast.Money{AmountMinor: 32000, Currency: "eur"}, State: state.String()}
	}
	v := page.RenewalView{Frame: frame(), Event: Head(), Token: "token", DeadlineMs: 1_800_000_000_000,
		Open: []page.RightSeat{seat("North, row C, seat 11", holdfast.RightOpen), seat("North, row C, seat 12 (Child)", holdfast.RightOpen)}}
	switch name {
	case "decline":
		v.AsksToDecline = true
	case "over":
		v.IsOver = true
		v.Open = nil
		v.Others = []page.RightSeat{seat("North, row C, seat 11", holdfast.RightDeclined), seat("Terrace", holdfast.RightExpired)}
	default:
		v.Others = []page.RightSeat{seat("North, row C, seat 13", holdfast.RightClaimed)}
	}
	return state("renewal-"+name, (*page.Pages).Renewal, v)
}
