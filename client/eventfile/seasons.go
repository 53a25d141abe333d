package eventfile

// This file reads and writes the seasons of a show. Each becomes an entry of File.Dates, behind the dates.

import (
	"fmt"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/internal/input/suggest"
)

// Season sells one ticket for several dates of a show, its games. It is an event of its own, with the show's seats and settings.
type Season struct {
	// Identifies the season in URLs and commands.
	Name string `yaml:"name,omitempty" jsonschema:"required" example:"wolves-season-2027"`
	// What buyers read.
	Title string `yaml:"title,omitempty" default:"the show's" example:"Season ticket 2027/28"`
	// What buyers read about it, above the show's description. Markdown.
	Description string `yaml:"description,omitempty" example:"Your seat at all home games."`
	// Names of its dates, which need the same seating plan. A date that is added later is included at no charge.
	Games []string `yaml:"games,omitempty" max:"SeasonGamesMax" default:"all dates" example:"[wolves-bears, wolves-foxes]"`
	// The price of each tier for all games together. A latecomer pays the part for the games that have not begun.
	Prices map[string]Price `yaml:"prices,omitempty" jsonschema:"required" example:"{Stalls: '390.00'}"`
	// Prices of price types, by the name of the type and then that of the tier. The others cost the normal price.
	TypePrices map[string]map[string]Price `yaml:"type_prices,omitempty" example:"{child: {Stalls: '190.00'}}"`
	// The add-ons that are sold with the season, and their prices.
	AddOnPrices map[string]Price `yaml:"add_on_prices,omitempty" example:"{Parking: '90.00'}"`
	// One of the show's allocations. The season sells only its seats, so single tickets cannot take them. Without it, one
	// single ticket takes its seat out of the season.
	Allocation string `yaml:"allocation,omitempty" example:"Season seats"`
	// When the season goes on sale to everyone. The show's phases do not apply to it.
	OnSale Time `yaml:"on_sale,omitempty" example:"2027-06-01 10:00"`
	// List of the parts of its sale, written as the show's `phases`, with fixed times.
	Phases []Phase `yaml:"phases,omitempty"`
	// How many of its tickets one person may have. Single tickets do not count.
	SeatsPerBuyer uint16 `yaml:"seats_per_buyer,omitempty" default:"the show's limit" example:"4"`
}

func (f *Season) links(spec any) []link {
	s := spec.(*eventspec.DateSeason)
	return []link{{&f.Games, &s.Season.Games}, {&f.Allocation, &s.Season.Allocation},
		{&f.Phases, &s.Phases}, {&f.SeatsPerBuyer, &s.SeatsPerBuyer}}
}

func (f *Season) priceLists() priceLists {
	return priceLists{normal: &f.Prices, early: new(map[string]Price), addOns: &f.AddOnPrices, types: &f.TypePrices}
}

// readSeasons appends the seasons to the dates, which must have been read.
func (f *reader) readSeasons(in *Event) {
	switch {
	case len(in.Seasons) == 0:
		return
	case len(in.Dates) == 0:
		f.addError("seasons", "only a show with dates has seasons")
		return
	case len(in.Dates)+len(in.Seasons) > eventspec.DatesMax:
		f.addError("seasons", "%d dates and seasons, at most %d", len(in.Dates)+len(in.Seasons), eventspec.DatesMax)
		return
	}
	var names []string
	for _, d := range (&File{Spec: f.spec, Dates: f.show.Dates}).Show().Dates {
		names = append(names, d.Name)
	}
	for i := range in.Seasons {
		field := fmt.Sprintf("seasons[%d]", i)
		for j, game := range in.Seasons[i].Games {
			if !slices.Contains(names, game) {
				f.addError(fmt.Sprintf("%s.games[%d]", field, j), "there is no date %q%s", game, suggest.DidYouMean(game, names))
			}
		}
		for _, key := range []string{"name", "games", "prices", "type_prices", "allocation", "on_sale", "phases"} {
			f.fileFields[fmt.Sprintf("dates[%d].%s", len(f.show.Dates), key)] = field + "." + key
		}
		f.show.Dates = append(f.show.Dates, f.readSeason(&in.Seasons[i], field))
		f.quantities = append(f.quantities, nil)
	}
}

func (f *reader) readSeason(in *Season, field string) eventspec.Date {
	season := &eventspec.DateSeason{AllDates: len(in.Games) == 0}
	f.readLinked(in, season, field)
	part := f.partAt(field, nil)
	part.spec.TimeZone = f.spec.TimeZone
	part.spec.Phases = season.Phases
	part.readPhases(in.Phases)
	f.errs = append(f.errs, part.errs...)
	if in.OnSale != "" && len(in.Phases) > 0 {
		f.addError(field+".on_sale", "the phases open the sale: remove one of the two")
	}
	return eventspec.Date{Name: in.Name, Title: in.Title, Description: in.Description, Season: season,
		OnSale: f.time(in.OnSale, field+".on_sale"), Prices: f.readOwnPrices(in.priceLists(), field)}
}

// fieldOfDate returns the path in the file of an entry of f.show.Dates.
func (f *reader) fieldOfDate(i int) string {
	if first := slices.IndexFunc(f.show.Dates, func(d eventspec.Date) bool { return d.IsSeason() }); first >= 0 && i >= first {
		return fmt.Sprintf("seasons[%d]", i-first)
	}
	return fmt.Sprintf("dates[%d]", i)
}

// describeSeasons leaves out the games that the file lacks, such as past ones, and a season that has only such games.
func (f *File) describeSeasons() (all []Season) {
	for _, d := range f.Dates {
		if !d.IsSeason() {
			continue
		}
		out := Season{Name: d.Name, Title: d.Title, Description: d.Description, OnSale: formatTime(d.OnSale)}
		formatOwnPrices(out.priceLists(), d.Prices, &f.Spec)
		formatLinked(&out, d.Season, f.Spec.Currency)
		formatPhases(out.Phases, &eventspec.Spec{Phases: d.Season.Phases, Allocations: f.Spec.Allocations})
		named := f.Show().Dates
		out.Games = slices.DeleteFunc(out.Games, func(name string) bool {
			return d.Season.AllDates || !slices.ContainsFunc(named, func(game eventspec.Date) bool { return game.Name == name })
		})
		if d.Season.AllDates || len(out.Games) > 0 {
			all = append(all, out)
		}
	}
	return all
}
