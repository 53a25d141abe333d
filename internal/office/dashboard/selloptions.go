package dashboard

import (
	"slices"
	"strconv"
	"strings"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/document/locale"
	"github.com/holdfast-db/holdfast/internal/protocol/apierror"
)

// This file has the ways to add tickets to the box office's basket without the map.

// A sellOption is an entry of the list of what can be added. The common ones also have a tile, whose keys add one to four.
type sellOption struct {
	Value   string // in forms; it is the English text
	Text    string
	Price   *holdfast.Money // of a single ticket; nil if it depends on the seat
	HasTile bool
	Tier    *pricedTier // for its colour on the map, or nil
	choose  func(count int) organizer.Selection
}

// tilesMax leaves room for the map.
const tilesMax = 12

func (req *request) newSellOption(text, name string, choose func(count int) organizer.Selection) sellOption {
	return sellOption{Value: locale.English.Text(text, "name", name), Text: req.Locale().Text(text, "name", name), choose: choose}
}

// SellOptions lists the best seats, overall and by tier and section, the general-admission sections, and wheelchair spaces.
func (req *request) SellOptions() []sellOption {
	e := req.Event
	var general, sections []sellOption
	for i, s := range e.Spec.Sections {
		switch {
		case e.Spec.IsAddOn(holdfast.SectionIndex(i)), e.Sections[i] == holdfast.Counts{}:
		case s.General():
			general = append(general, sellOption{
				Value:   s.Name,
				Text:    s.Name,
				Price:   new(e.FullPrice(s.Tier.Index(), 0)),
				HasTile: true,
				choose:  func(n int) organizer.Selection { return organizer.Selection{General: n, Section: s.Name} },
			})
		default:
			sections = append(sections, req.newSellOption(locale.Message("Best in section {name}"), s.Name,
				func(n int) organizer.Selection { return organizer.Selection{Best: n, Section: s.Name} }))
		}
	}
	if e.Spec.Accessible.Allocation != holdfast.Public {
		general = append(general, req.newSellOption(locale.Message("Wheelchair space with companions"), "",
			func(n int) organizer.Selection { return organizer.Selection{Wheelchair: n} }))
	}
	if len(sections) == 0 {
		return general
	}
	if len(sections) == 1 { // the best seats are in it anyway
		sections = nil
	}
	split := req.newSellOption(locale.Message("Best seats, split if needed"), "",
		func(n int) organizer.Selection { return organizer.Selection{Best: n, AllowApart: true} })
	return slices.Concat(req.bestSeatOptions(), general, sections, []sellOption{split})
}

// bestSeatOptions returns the best seats overall and, if seats have several tiers, those of each.
func (req *request) bestSeatOptions() []sellOption {
	e := req.Event
	seated := map[int]bool{}
	for seat := range holdfast.SeatIndex(e.Spec.Units()) {
		if at, _ := e.Layout.SeatLocation(seat); !e.Spec.Sections[at.Section].General() {
			seated[int(e.Layout.Tier(seat))] = true
		}
	}
	best := req.newSellOption(locale.Message("Best seats"), "",
		func(n int) organizer.Selection { return organizer.Selection{Best: n} })
	best.HasTile = true
	options := []sellOption{best}
	for _, tier := range req.PricedTiers() {
		switch {
		case !seated[tier.Index]:
		case len(seated) == 1:
			options[0].Price = &tier.Price
		default:
			option := req.newSellOption(locale.Message("Best in {name}"), tier.Name,
				func(n int) organizer.Selection { return organizer.Selection{Best: n, Tier: tier.Name} })
			option.Price = &tier.Price
			option.Tier = &tier
			option.HasTile = true
			options = append(options, option)
		}
	}
	return options
}

// Tiles returns the options that have a tile.
func (req *request) Tiles(options []sellOption) []sellOption {
	tiles := slices.DeleteFunc(slices.Clone(options), func(o sellOption) bool { return !o.HasTile })
	return tiles[:min(len(tiles), tilesMax)]
}

// Keys returns the quantities that a tile offers.
func (sellOption) Keys() []int { return []int{1, 2, 3, 4} }

// addTickets adds to a change of h what the pressed button asks for: Add, a tile's key, or the plus of a line item.
func (req *request) addTickets(change *organizer.BoxOfficeHoldRequest, h *holdfast.Hold) error {
	var quantity, value string
	priceType := req.chosenPriceType("")
	item, isMore := req.pressedLineItem(h, "more")
	switch {
	case isMore:
		quantity = "1"
		value = item.Section
		priceType = req.chosenPriceType(req.PostFormValue("type." + strconv.Itoa(int(item.First().Seat))))
	case req.PostFormValue("tile") != "":
		quantity, value, _ = strings.Cut(req.PostFormValue("tile"), " ")
	case req.PostFormValue("do") == "add":
		quantity = req.PostFormValue("count")
		value = req.PostFormValue("option")
	default:
		return nil
	}

	options := req.SellOptions()
	at := slices.IndexFunc(options, func(o sellOption) bool { return o.Value == value })
	if at < 0 {
		return apierror.Invalid("option", "the event has changed: reload the page")
	}
	count, _ := strconv.Atoi(quantity)
	if count < 1 || count > holdfast.UnitsPerOrderMax {
		return apierror.Invalid("count", "an order has 1 to %d tickets; sell a larger group in parts", holdfast.UnitsPerOrderMax)
	}
	change.Selection = options[at].choose(count)
	change.Allocation = req.PostFormValue("from")
	change.PriceTypes = append(change.PriceTypes, slices.Repeat([]string{priceType}, count)...)
	return nil
}
