package eventform

// This file has a show's price classes, each with a grid of prices.

import (
	"net/url"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

var priceClasses = group{title: "Price classes", list: "price_classes", add: "Add a price class", shown: isShow,
	folded: true, describe: countDatesOfClass,
	intro: "Such as top games and weekday games. Give each date its class under Dates. A blank field keeps the show's price, " +
		"but a concession never costs more than the normal price.",
	refs: []string{"dates.*." + classKey}, isWrittenFirst: true, fields: []field{name}, columns: classPrices}

// classCellsMax limits the grid of a class, so that all classes fit into one form. Further prices stay as they are.
const classCellsMax = 320

// classPrices returns a line for each tier and add-on, with a column for each price type, and one for early prices.
func classPrices(f *Form) (all []field) {
	types := f.spec.Prices.Types
	for i, tier := range f.spec.Tiers {
		index := holdfast.TierIndex(i)
		add := func(key, column string, exampleMinor int64, path ...string) {
			all = append(all, field{key: key + tier.Name, path: append(path, tier.Name), label: onlyName, kind: price,
				names:   []string{"name", tier.Name + ", " + column},
				example: holdfast.Money{AmountMinor: exampleMinor, Currency: f.spec.Currency}.Decimal(), cell: cell{tier.Name, column}})
		}
		if len(all)+len(types) >= classCellsMax {
			break
		}
		normal := f.normalColumn()
		if tier.AddOn {
			add("add_on_price.", normal, tier.PriceMinor, "add_on_prices")
			continue
		}
		add("price.", normal, tier.PriceMinor, "prices")
		for t := 1; t < len(types); t++ {
			add("type_price."+url.PathEscape(types[t].Name)+"/", types[t].Name, f.spec.NormalPrice(index, holdfast.PriceTypeIndex(t)),
				"type_prices", types[t].Name)
			if f.spec.NormalPrice(index, holdfast.PriceTypeIndex(t)) == tier.PriceMinor { // it follows the class's normal price
				all[len(all)-1].example = "Same"
			}
		}
		if slices.ContainsFunc(f.spec.Prices.Steps, func(step eventspec.PriceStep) bool { return step.Tier.Index() == index }) {
			add("early_price.", f.l.Text("Early price"), 0, "early_prices")
			all[len(all)-1].example = ""
		}
	}
	return all
}

// normalColumn returns the heading of the first column of a grid of prices.
func (f *Form) normalColumn() string {
	if types := f.spec.Prices.Types; len(types) > 0 {
		return types[0].Name
	}
	return f.l.Text("Price")
}

func countDatesOfClass(f *Form, out *Row, r row) {
	if r.entry == nil {
		return
	}
	var dates int64
	for _, date := range f.show.Dates {
		if date.Class == r.entry.text("name") {
			dates++
		}
	}
	out.Note = f.l.Plural(dates, "date", "dates")
}

// checkRemovedClasses refuses to remove a class that dates have, because that would change their prices.
func checkRemovedClasses(f *Form, file object) {
	names := file.names("price_classes")
	for _, date := range file.list("dates") {
		if class := date.text(classKey); class != "" && !slices.Contains(names, class) {
			delete(date, classKey)
			if len(f.skipped) == 0 {
				f.fail("", f.l.Text("dates still have the price class “{name}”: give them another under Dates first", "name", class))
			}
		}
	}
}

// cell is the place of a field in its row's grid.
type cell struct{ line, column string }

// Grid is a table of inputs.
type Grid struct {
	Columns []string
	Lines   []GridLine
}

// GridLine has an input for each column, or nil.
type GridLine struct {
	Title  string
	Inputs []*Input
}

// gridOf returns the inputs that have a cell, or nil.
func gridOf(inputs []Input) *Grid {
	var grid Grid
	for _, in := range inputs {
		if in.InGrid && !slices.Contains(grid.Columns, in.cell.column) {
			grid.Columns = append(grid.Columns, in.cell.column)
		}
	}
	for i, in := range inputs {
		if !in.InGrid {
			continue
		}
		if last := len(grid.Lines) - 1; last < 0 || grid.Lines[last].Title != in.cell.line {
			grid.Lines = append(grid.Lines, GridLine{Title: in.cell.line, Inputs: make([]*Input, len(grid.Columns))})
		}
		grid.Lines[len(grid.Lines)-1].Inputs[slices.Index(grid.Columns, in.cell.column)] = &inputs[i]
	}
	if len(grid.Lines) == 0 {
		return nil
	}
	return &grid
}
