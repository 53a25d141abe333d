// Package sample provides example data for every page in every state. The golden-file tests and the accessibility tests
// in internal/testkit/browser render these examples. When you add a state to a page, add an example here.
package sample

import (
	"html/template"
	"io"
	"slices"
	"time"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/web/page"
)

// State is a named example of a page in a particular situation, such as an expired checkout.
type State struct {
	Name  string
	Write func(p *page.Pages, w io.Writer) error
}

// All sample pages use this Content-Security-Policy nonce and this CSRF token.
const (
	Nonce = "bm9uY2U"
	CSRF  = "csrf-token"
)

// All returns all sample pages, in the order in which a buyer would see them.
func All() []State {
	return slices.Concat(shop(), shows(), waitingRoom(), ballots(), buying(), orders(), transfers(), seasonGames(), vouchers(), otherPages())
}

// state returns a named sample page, which is rendered by passing v to the given method of page.Pages.
func state[V any](name string, write func(*page.Pages, io.Writer, V) error, v V) State {
	return State{name, func(p *page.Pages, w io.Writer) error { return write(p, w, v) }}
}

// variants returns a function that makes examples of one page. Each example starts from fresh page data, returned by
// base, which the example's own callback then modifies.
func variants[V any](prefix string, write func(*page.Pages, io.Writer, V) error,
	base func() V) func(string, func(*V)) State {
	return func(name string, change func(*V)) State {
		v := base()
		change(&v)
		return state(prefix+name, write, v)
	}
}

func frame() page.Frame { return page.Frame{Nonce: Nonce, CSRF: CSRF} }

// Head returns the event that all sample pages show.
func Head() page.EventHead {
	return page.EventHead{
		Name:      "moonlight",
		Title:     "Moonlight Serenade",
		When:      "Saturday, 12 June 2027, 20:00",
		Doors:     "19:00",
		Where:     "Old Theatre, Bristol",
		VenueName: "Old Theatre",
		Address:   "Harbour Street 4, Bristol",
		Zone:      time.FixedZone("BST", 3600),
		Image:     &page.Image{URL: "/e/moonlight/image?v=0011", Width: 1600, Height: 900},
		About: func() template.HTML {
			return "<p>An evening with the <em>Harbour Orchestra</em>: Miller, Ellington, and a late set on the terrace.</p>"
		},
	}
}

func euros(minor int64) holdfast.Money { return holdfast.Money{AmountMinor: minor, Currency: "eur"} }

// instant is the timestamp used in all samples, in Unix milliseconds. It is fixed so that the golden files do not
// change.
const instant = 1_812_700_800_000 // 11 June 2027, 08:00 UTC

func open() page.Sale {
	return page.Sale{State: holdfast.SaleOpen, Stock: page.Stock{Available: 1204}, Held: 188, Paying: 31, Total: 2840}
}

func soon() page.Sale {
	return page.Sale{State: holdfast.SaleDraft, OpensInMs: 5_000_000, OpensMs: instant, Stock: page.Stock{Available: 2840}, Total: 2840}
}

// Tiers returns the price categories of the sample event.
func Tiers() []page.Tier {
	return []page.Tier{
		{
			Index:       0,
			Name:        "Stalls",
			Price:       euros(8900),
			Stock:       page.Stock{Available: 312},
			Total:       900,
			Step:        "Early bird",
			StepUntilMs: instant,
			Zone:        Head().Zone,
			Others:      PriceTypes()[1:],
		},
		{Index: 1, Name: "Circle", Price: euros(6400), Stock: page.Stock{Available: 492}, Total: 1100},
		{
			Index: 2,
			Name:  "Balcony",
			Price: euros(3900),
			Stock: page.Stock{Available: 0},
			Total: 440,
		},
		{Index: 3, Name: "Standing", Price: euros(4500), Stock: page.Stock{Available: 400}, Total: 400},
	}
}

// PriceTypes returns sample prices by kind of buyer, such as adult and child, for the "Stalls" tier.
func PriceTypes() []page.PriceType {
	return []page.PriceType{
		{Index: 0, Name: "Adult", Price: euros(8900)},
		{Index: 1, Name: "Child", Price: euros(4500)},
	}
}

// Sections returns the sections of the sample venue.
func Sections() []page.Section {
	section := func(i int, name string, tier int, price int64, available, total int, general bool) page.Section {
		return page.Section{
			Index:   holdfast.SectionIndex(i),
			Name:    name,
			Tier:    holdfast.TierIndex(tier),
			From:    euros(price),
			To:      euros(price),
			Stock:   page.Stock{Available: available},
			Total:   total,
			General: general,
		}
	}
	return []page.Section{
		section(0, "Stalls left", 0, 8900, 92, 260, false),
		section(1, "Stalls centre", 0, 8900, 120, 380, false),
		section(2, "Stalls right", 0, 8900, 100, 260, false),
		section(3, "Circle left", 1, 6400, 140, 330, false),
		section(4, "Circle centre", 1, 6400, 212, 440, false),
		section(5, "Circle right", 1, 6400, 140, 330, false),
		section(6, "Balcony", 2, 3900, 0, 440, false),
		section(7, "Standing", 3, 4500, 400, 400, true),
	}
}

func seats() []page.Seat {
	return []page.Seat{
		{Index: 412, Section: "Stalls centre", Row: "F", Number: "12", Tier: "Stalls", Price: euros(8900)},
		{Index: 413, Section: "Stalls centre", Row: "F", Number: "13", Tier: "Stalls", Price: euros(8900)},
	}
}

func hold() page.Hold {
	return page.Hold{
		ID:          "hold_7_00112233445566778899aabbccddeeff",
		State:       holdfast.HoldHeld,
		Seats:       seats(),
		Total:       euros(17800),
		RemainingMs: 252_000,
	}
}

// DrawFacts returns sample data about the waiting room's lottery, from before or after the draw.
func DrawFacts(drawn bool) *page.Draw {
	d := &page.Draw{
		Commit: "5b6f0e6e2f5c0d1d2f2f6a3c9f2f1f0f8d1d7a3a4b5c6d7e8f90a1b2c3d4e5f6",
		AtInMs: 754_000,
		AtMs:   instant,
	}
	if drawn {
		d.Frozen = true
		d.Drawn = true
		d.Entries = 48_211
		d.AtInMs = 0
		d.Root = "0f1e2d3c4b5a69788796a5b4c3d2e1f00f1e2d3c4b5a69788796a5b4c3d2e1f0"
		d.Seed = "a0b1c2d3e4f5061728394a5b6c7d8e9fa0b1c2d3e4f5061728394a5b6c7d8e9f"
		d.Beacon = "drand quicknet, round 18,240,113"
	}
	return d
}

func joinOpen() page.JoinForm { return page.JoinForm{Open: true} }

func shop() []State {
	second := page.ListedEvent{
		EventHead: Head(),
		Sale:      page.Sale{State: holdfast.SaleOpen, Total: 900},
		From:      euros(3900),
	}
	second.Name = "moonlight-2"
	second.When = "Sunday, 13 June 2027, 20:00"
	derby := page.EventHead{
		Name:      "derby",
		Title:     "City Derby",
		When:      "Monday, 3 May 2027, 19:30",
		Where:     "North Ground",
		VenueName: "North Ground",
	}
	opera := page.EventHead{Name: "opera", Title: "The Magic Flute"}
	shows := []page.ListedShow{
		{EventHead: derby, Dates: []page.ListedEvent{{EventHead: derby, Sale: soon(), From: euros(1500)}}},
		{EventHead: Head(), Dates: []page.ListedEvent{{EventHead: Head(), Sale: open(), From: euros(3900)}, second}},
		{
			EventHead: opera,
			Dates: []page.ListedEvent{
				{EventHead: opera, Sale: page.Sale{State: holdfast.SaleOpen, Total: 900}, From: euros(4800)},
			},
		},
	}
	event := variants("event-", (*page.Pages).Event, func() page.EventView {
		return page.EventView{
			Frame:        frame(),
			Event:        Head(),
			Sale:         open(),
			Tiers:        Tiers(),
			PerHold:      8,
			PerBuyer:     8,
			Ends:         "22:30",
			Performers:   []string{"Harbour Orchestra"},
			ContactName:  "Old Theatre",
			ContactEmail: "tickets@example.org",
			Calendar:     "/e/moonlight/calendar.ics",
			OtherDates:   []page.ListedEvent{second},
			Structured:   map[string]any{"@type": "Event"},
		}
	})
	h := hold()
	return []State{
		state("list-full", (*page.Pages).List, page.ListView{Frame: frame(), Shows: shows}),
		state("list-searched", (*page.Pages).List, page.ListView{
			Frame:      frame(),
			Shows:      []page.ListedShow{shows[0], {EventHead: Head(), Dates: shows[1].Dates, MoreDates: 12}},
			Searchable: true,
			Path:       "/",
			Search:     "hall",
			Month:      "2027-03",
			Months: []page.MonthLink{
				{Link: page.Link{Text: "All dates", URL: "/?q=hall"}},
				{Link: page.Link{Text: "March 2027", URL: "/?month=2027-03&q=hall"}, Current: true},
			},
			Earlier:    "/?month=2027-03&q=hall",
			Later:      "/?month=2027-03&page=3&q=hall",
			Organizers: []page.Link{{Text: "City Arena", URL: "/organizers/arena"}, {Text: "Opera House", URL: "/organizers/opera"}},
		}),
		state("list-empty", (*page.Pages).List, page.ListView{Frame: frame()}),
		event("without-queue", func(*page.EventView) {}),
		event("soon", func(v *page.EventView) { v.Sale = soon() }),
		event("join", func(v *page.EventView) {
			v.HasQueue = true
			v.Join = joinOpen()
			v.Draw = DrawFacts(false)
			v.Sale = soon()
		}),
		event("queue-opens", func(v *page.EventView) {
			v.HasQueue = true
			v.Sale = soon()
			v.Join = page.JoinForm{OpensInMs: 90_000, OpensMs: instant - 3_600_000}
		}),
		event("in-queue", func(v *page.EventView) {
			v.HasQueue = true
			v.InQueue = true
		}),
		event("admitted", func(v *page.EventView) {
			v.HasQueue = true
			v.InQueue = true
			v.Admitted = true
		}),
		event("hold", func(v *page.EventView) { v.Hold = &h }),
		event("paused", func(v *page.EventView) { v.Sale.State = holdfast.SalePaused }),
		event("restored", func(v *page.EventView) {
			v.Sale.State = holdfast.SalePaused
			v.Sale.Suspended = true
		}),
		event("leaderless", func(v *page.EventView) { v.Sale.Leaderless = true }),
		event("all-reserved", func(v *page.EventView) { v.Sale.Available = 0 }),
		event("sold-out", func(v *page.EventView) { v.Sale = page.Sale{State: holdfast.SaleOpen, Total: 2840} }),
		event("on-waitlist", func(v *page.EventView) {
			v.Sale = page.Sale{State: holdfast.SaleOpen, Total: 2840}
			v.IsOnWaitlist = true
		}),
		event("bare", func(v *page.EventView) {
			*v = page.EventView{Frame: frame(), Event: opera, Sale: open(), Tiers: Tiers()[1:2]}
		}),
		event("more-coming", func(v *page.EventView) {
			v.Sale = page.Sale{State: holdfast.SaleOpen, Total: 2840, MoreMs: instant, Zone: Head().Zone}
		}),
		event("over", func(v *page.EventView) {
			v.Sale.State = holdfast.SaleClosed
			v.Sale.Over = true
		}),
		event("phases", func(v *page.EventView) {
			v.NeedsCode = true
			v.Phases = []page.Phase{
				{
					Name:     "Members' presale",
					OpensMs:  instant,
					ClosesMs: instant + 172_800_000,
					Zone:     Head().Zone,
					Open:     true,
					ForCodes: true,
				},
				{Name: "General sale", OpensMs: instant + 259_200_000, Zone: Head().Zone},
			}
		}),
		event("ballot", func(v *page.EventView) {
			v.Sale.Ballot = openBallot()
			v.Phases = []page.Phase{{Name: "Fan ballot", Open: true, Ballot: openBallot()}, {Name: "General sale", OpensMs: instant}}
			for i := range v.Tiers {
				v.Tiers[i].ByBallot = true
			}
		}),
		event("after-ballot", func(v *page.EventView) { v.Results = []page.Link{{Text: "Fan ballot", URL: "/e/moonlight/ballot"}} }),
		event("closed", func(v *page.EventView) { v.Sale.State = holdfast.SaleClosed }),
	}
}
