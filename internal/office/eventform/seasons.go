package eventform

// This file has the step for a show's seasons. The other steps see the show without them, and withSeasons puts them back.

import (
	"cmp"
	"fmt"
	"maps"
	"net/url"
	"slices"
	"strings"

	"github.com/holdfast-db/holdfast/client/eventfile"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/document/locale"
)

const (
	seasonsKey     = "seasons"
	seasonOnSale   = "on_sale"
	seasonQueueKey = "waiting_room"
)

// Seasons is the step for the season tickets of a show.
var Seasons = &Step{Path: "seasons", Title: "Season tickets", edit: editSeasons, hasSeasons: true, groups: []group{
	{title: "Seasons", list: seasonsKey, add: "Add a season", shown: isShow, columns: seasonColumns, describe: nameByTitle,
		intro: "A season ticket has one seat, one price and one code for several dates. It has the show's fees, tax and questions.",
		fields: []field{
			{key: "title", label: "Title", width: 6, example: "Season ticket 2027/28"},
			{key: "name", label: "URL slug", kind: fixed, width: 6, shown: has("name"),
				get: func(_ *Form, season object) string { return season.text("name") }},
			{key: "name", label: "URL slug", kind: address, width: 6, shown: isNew, standIn: anyName, derive: seasonName,
				hint: "Leave blank to generate it from the title. It cannot be changed later."},
			{key: "description", label: "Description", kind: paragraphs, width: 12, hint: "The show's description follows it."},
			{key: "games", label: "Games", kind: ticks, width: 12, options: gameOptions,
				hint: "With none ticked, it has all dates, including those that you add later."},
			{key: "allocation", label: "Seats", kind: choice, options: namesOf("allocations", locale.Message("All public seats")),
				hint: "One single ticket takes a public seat out of the season. An allocation prevents that."},
			{key: seasonOnSale, label: "On sale from", kind: dateTime, shown: hasPlainSale, get: onSaleOfSeason,
				hint: "Leave blank to open it under Sale controls."},
			{key: "seats_per_buyer", label: "Season tickets per person", kind: number, example: "As for the show"},
			{key: seasonQueueKey, label: "Use a waiting room", kind: tick, width: 12, shown: hasPlainSale, get: queueOfSeason},
			{key: "phases", label: "Sale phases", kind: fixed, width: 12, get: func(f *Form, _ object) string { return f.l.Text("Change them under Event file.") },
				shown: func(f *Form, season object) bool { return !hasPlainSale(f, season) }},
		}},
}}

func nameByTitle(f *Form, out *Row, r row) { out.Title = cmp.Or(f.typed[r.prefix+"title"], out.Title) }

func seasonName(f *Form, prefix string) string {
	return ShortName(f.stored.text("name") + " " + cmp.Or(f.typed[prefix+"title"], "season"))
}

func gameOptions(f *Form) (all []Option) {
	for i := 0; f.show != nil && i < len(f.show.Dates); i++ {
		if d := &f.show.Dates[i]; !d.IsSeason() {
			all = append(all, Option{Value: d.Name, Text: f.labelOf(d)})
		}
	}
	return all
}

// seasonColumns returns the grid of prices: a line for each tier, with a column for each price type. Add-ons follow.
func seasonColumns(f *Form) (all []field) {
	types := f.stored.names("price_types")
	add := func(x field, line, column string) {
		x.kind = price
		x.label = onlyName
		x.names = []string{"name", line + ", " + column}
		x.cell = cell{line, column}
		all = append(all, x)
	}
	for _, tier := range f.stored.names("tiers") {
		add(field{key: seasonPriceKey(tier), path: []string{"prices", tier}, standIn: "0"}, tier, f.normalColumn())
		for _, priceType := range types[min(1, len(types)):] {
			key := "type_price." + url.PathEscape(priceType) + "/" + tier
			add(field{key: key, path: []string{"type_prices", priceType, tier}, example: "Same"}, tier, priceType)
		}
	}
	for _, addOn := range f.stored.names("add_ons") {
		add(field{key: "add_on_price." + addOn, path: []string{"add_on_prices", addOn}, example: "Not offered"}, addOn, f.normalColumn())
	}
	return all
}

func seasonPriceKey(tier string) string { return "price." + tier }

// hasPlainSale reports whether a time and a tick can say all about a season's sale.
func hasPlainSale(_ *Form, season object) bool {
	phases := season.list("phases")
	return len(phases) == 0 || len(phases) == 1 && !slices.ContainsFunc(slices.Collect(maps.Keys(phases[0])), func(key string) bool {
		return !slices.Contains([]string{"id", "name", "opens", "waiting_room"}, key)
	})
}

func onSaleOfSeason(f *Form, season object) string {
	opens := season.get(seasonOnSale)
	if phases := season.list("phases"); len(phases) > 0 {
		opens = phases[0].get("opens")
	}
	return dateTime.show(opens, f.stored.text(timeZone.key))
}

func queueOfSeason(f *Form, season object) string {
	hasRoom := season.get(seasonOnSale) != nil && f.spec.Queue.Enabled
	if phases := season.list("phases"); len(phases) > 0 {
		hasRoom = phases[0].get("waiting_room") == true
	}
	return tick.show(hasRoom, "")
}

// editSeasons writes each season's sale as one phase, and asks for the prices that it lacks.
func editSeasons(f *Form, file object) {
	for i, season := range file.list(seasonsKey) {
		path := fmt.Sprintf("%s[%d]", seasonsKey, i)
		prefix := f.written[path] + "."
		f.requireSeasonPrices(season, prefix)
		opens := prefix + seasonOnSale
		hasRoom := prefix + seasonQueueKey
		if f.typed[opens] == f.saved[opens] && f.typed[hasRoom] == f.saved[hasRoom] {
			continue
		}
		phase := object{"name": "Season tickets"}
		if phases := season.list("phases"); len(phases) > 0 {
			phase = phases[0]
		}
		delete(season, seasonOnSale)
		delete(season, "phases")
		switch {
		case f.typed[opens] == "" && f.typed[hasRoom] != "":
			f.fail(opens, f.l.Text("a waiting room needs this time"))
		case f.typed[opens] != "" && !f.skipped[opens]:
			phase["opens"] = dateTime.parse(f.typed[opens])
			phase.set([]string{"waiting_room"}, tick.parse(f.typed[hasRoom]))
			season["phases"] = []any{phase}
			f.written[path+".phases"] = opens
		}
	}
}

// requireSeasonPrices marks the empty prices of the tiers that the season's first game has. They get a stand-in, so that Build
// finds the other mistakes too.
func (f *Form) requireSeasonPrices(season object, prefix string) {
	games := strings.Split(f.typed[prefix+"games"], "\n")
	first := max(0, slices.IndexFunc(f.show.Dates, func(d eventspec.Date) bool { return slices.Contains(games, d.Name) }))
	for _, tier := range tiersWithSeats(f.show, &f.show.Dates[first]) {
		if path := []string{"prices", tier.Name}; season.at(path) == nil {
			f.fail(prefix+seasonPriceKey(tier.Name), f.l.Text("fill this in"))
			season.set(path, "0")
		}
	}
}

// tiersWithSeats returns the tiers of a date's seating plan, without the add-ons.
func tiersWithSeats(show *eventspec.Show, d *eventspec.Date) (tiers []eventspec.Tier) {
	shared := show.SharedOn(d)
	used := shared.UsedTiers()
	for i, t := range shared.Tiers {
		if used.Has(holdfast.TierIndex(i)) && !t.AddOn {
			tiers = append(tiers, t)
		}
	}
	return tiers
}

// setSeasonsAside keeps the seasons of a stored file in the form, and returns the file without them.
func (f *Form) setSeasonsAside(stored eventfile.File) eventfile.File {
	show := eventspec.Show{Dates: slices.Clone(stored.Dates)}
	dates := show.MoveSeasonsLast()
	f.seasons = show.Dates[dates:]
	stored.Dates = slices.Clip(show.Dates[:dates])
	return stored
}

// withSeasons returns an edited file with the seasons that were set aside. They follow what was renamed, removed or added.
func (f *Form) withSeasons(file eventfile.File) eventfile.File {
	named := file.Show()
	for _, season := range f.seasons {
		season.Season = new(*season.Season)
		f.followSeats(season.Season, &file.Spec)
		season.Prices = f.followPrices(season.Prices, &file.Spec)
		games := &season.Season.Season.Games
		*games = slices.DeleteFunc(slices.Clone(*games), func(name string) bool {
			return !slices.ContainsFunc(named.Dates, func(d eventspec.Date) bool { return d.Name == name })
		})
		if len(*games) == 0 && !season.Season.AllDates {
			f.fail("", f.l.Text("{season} would have no game left: remove it under Season tickets first",
				"season", cmp.Or(season.Title, season.Name)))
		}
		f.priceNewTiers(&season, &named)
		file.Dates = append(slices.Clip(file.Dates), season)
	}
	return file
}

// newName returns what the last written file calls an entry of one of some lists, or "" if it was removed.
func (f *Form) newName(old string, lists ...string) string {
	for _, list := range lists {
		if name, wasListed := f.renamed[list][old]; wasListed {
			return name
		} else if f.renamed[list] != nil && slices.Contains(f.stored.names(list), old) {
			return ""
		}
	}
	return old
}

// followSeats gives a season the new names and positions of the allocations that it sells.
func (f *Form) followSeats(season *eventspec.DateSeason, next *eventspec.Spec) {
	if own := &season.Season.Allocation; *own != "" {
		*own = cmp.Or(f.newName(*own, "allocations"), *own) // the file refuses a removed one
	}
	season.Phases = slices.Clone(season.Phases)
	for i, phase := range season.Phases {
		season.Phases[i].Allocations = nil
		for _, a := range phase.Allocations {
			name := f.show.Spec.AllocationName(a)
			at, missing := next.FindAllocation(cmp.Or(f.newName(name, "allocations"), name))
			if missing != nil {
				f.fail("", f.l.Text("the phase {phase} of a season sells {allocation}: change it under Event file first",
					"phase", phase.Name, "allocation", name))
			}
			season.Phases[i].Allocations = append(season.Phases[i].Allocations, at)
		}
	}
}

// followPrices returns a season's prices under the new names, without those whose tier or price type is gone.
func (f *Form) followPrices(prices []eventspec.TierPrice, next *eventspec.Spec) (kept []eventspec.TierPrice) {
	furtherTypes := next.Prices.Types[min(1, len(next.Prices.Types)):]
	for _, p := range prices {
		p.Tier = f.newName(p.Tier, "tiers", "add_ons")
		isKept := slices.ContainsFunc(next.Tiers, func(t eventspec.Tier) bool { return t.Name == p.Tier })
		if p.PriceType != "" {
			p.PriceType = f.newName(p.PriceType, "price_types")
			isKept = isKept && slices.ContainsFunc(furtherTypes, func(t eventspec.PriceType) bool { return t.Name == p.PriceType })
		}
		if isKept {
			kept = append(kept, p)
		}
	}
	return kept
}

// priceNewTiers gives a season a price for each tier that lacks one, because its own step can offer only tiers that are saved.
func (f *Form) priceNewTiers(season *eventspec.Date, show *eventspec.Show) {
	games := slices.DeleteFunc(slices.Clone(show.Dates), func(d eventspec.Date) bool {
		return !season.Season.AllDates && !slices.Contains(season.Season.Season.Games, d.Name)
	})
	if len(games) == 0 {
		return
	}
	for _, tier := range tiersWithSeats(show, &games[0]) {
		if !slices.ContainsFunc(season.Prices, func(p eventspec.TierPrice) bool { return p.Tier == tier.Name && p.PriceType == "" }) {
			season.Prices = append(season.Prices, eventspec.TierPrice{Tier: tier.Name, PriceMinor: tier.PriceMinor * int64(len(games))})
			f.note(f.l.Text("a season ticket for {name} costs as much as its single tickets: check that under Season tickets",
				"name", tier.Name))
		}
	}
}
