package operation

// This file gives the copy of a show its price classes, so that the next season needs only its fixture list.

import (
	"slices"

	"github.com/holdfast-db/holdfast/client/eventfile"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/view"
	"github.com/holdfast-db/holdfast/internal/office/eventplan"
)

// copiedPrices are the price classes of a copy, and the class and the own prices of each of its dates.
type copiedPrices struct {
	classes []eventspec.PriceClass
	class   string
	own     []eventspec.TierPrice
}

// pricesToCopy returns the classes of the call's show, and the description that they apply to. For a date of a show with classes,
// that is original with the show's prices.
func (c *Call) pricesToCopy(original *eventspec.Spec, dates []view.Event) (copiedPrices, *eventspec.Spec, error) {
	record, err := eventplan.Record(c, c.Client, dates)
	at := slices.IndexFunc(record.Dates, func(d eventspec.Date) bool { return d.Name == c.Event.Name && !d.IsSeason() })
	switch {
	case c.namesShow:
		return copiedPrices{classes: record.Classes}, original, err
	case at < 0 || len(record.Classes) == 0:
		return copiedPrices{}, original, err
	}
	date := record.Dates[at]
	prices := copiedPrices{classes: record.Classes, class: date.Class, own: date.Prices}
	date.Class = ""
	date.Prices = nil
	return prices, new(record.Event(&date).WithShowTexts()), nil
}

// addTo gives the prices to the file of a copy that has dates. It leaves out those of tiers that the copy lacks.
func (p copiedPrices) addTo(file *eventfile.File) {
	fitting := func(prices []eventspec.TierPrice) []eventspec.TierPrice {
		return slices.DeleteFunc(slices.Clone(prices), func(own eventspec.TierPrice) bool {
			return !slices.ContainsFunc(file.Spec.Tiers, func(t eventspec.Tier) bool { return t.Name == own.Tier })
		})
	}
	for _, class := range p.classes {
		file.Classes = append(file.Classes, eventspec.PriceClass{Name: class.Name, Prices: fitting(class.Prices)})
	}
	for i := range file.Dates {
		file.Dates[i].Class = p.class
		file.Dates[i].Prices = fitting(p.own)
	}
}
