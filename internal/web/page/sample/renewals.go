package sample

import (
	"strings"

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
		v.Wish = &page.PlaceWish{Entries: []page.PlaceWishEntry{{ID: "9150842713306520177", State: "offered"}}, Digest: strings.Repeat("3f", 32)}
		v.Others = []page.RightSeat{seat("North, row C, seat 11", holdfast.RightDeclined), seat("Terrace", holdfast.RightExpired)}
	default:
		v.Wish = &page.PlaceWish{Chosen: []holdfast.Place{holdfast.SectionPlace(1), 0, 0},
			Tiers:    []page.PlaceOption{{Place: holdfast.TierPlace(0), Name: "Seats"}},
			Sections: []page.PlaceOption{{Place: holdfast.SectionPlace(0), Name: "North"}, {Place: holdfast.SectionPlace(1), Name: "Main stand"}}}
		v.Others = []page.RightSeat{seat("North, row C, seat 13", holdfast.RightClaimed)}
	}
	return state("renewal-"+name, (*page.Pages).Renewal, v)
}
