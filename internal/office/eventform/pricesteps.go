package eventform

import (
	"cmp"
	"fmt"
	"maps"
	"net/url"
	"strings"
)

// This file shows the price steps of all tiers, such as early bird prices, as one list.

// priceSteps is that list. It exists only while the form has the file.
const priceSteps = "price_steps"

// liftPriceSteps moves the steps out of their tiers. Each gets an id, and the id of its tier's row.
func liftPriceSteps(file object) {
	var all []any
	taken := map[string]bool{}
	for _, tier := range file.list("tiers") {
		for _, step := range tier.list("steps") {
			id := idOf(tier) + ":" + step.text("name")
			for taken[id] {
				id += "+"
			}
			taken[id] = true
			step["id"] = id
			step["tier"] = url.PathEscape(idOf(tier))
			all = append(all, step)
		}
		delete(tier, "steps")
	}
	file[priceSteps] = all
}

// tierRows offers the tiers that the form has, saved or not.
func tierRows(f *Form) []Option {
	return optionsOf(f.l.Text("Choose…"), f.rows["tiers"], func(id string) string {
		return cmp.Or(f.typed[rowName("tiers", id)+".name"], f.l.Text("The new category"))
	})
}

// editPrices puts each step into the tier that its row names. The steps of a removed tier go with it.
func editPrices(f *Form, file object) {
	written := maps.Clone(f.written)
	for i, step := range file.list(priceSteps) {
		from := fmt.Sprintf("%s[%d]", priceSteps, i)
		input := written[from] + ".tier"
		if f.typed[input] == "" {
			f.fail(input, f.l.Text("choose one"))
		}
		delete(step, "id")
		delete(step, "tier")
		for t, tier := range file.list("tiers") {
			if written[fmt.Sprintf("tiers[%d]", t)] != rowName("tiers", f.typed[input]) {
				continue
			}
			steps, _ := tier["steps"].([]any)
			tier["steps"] = append(steps, step)
			for path, name := range written {
				if rest, ok := strings.CutPrefix(path, from); ok {
					f.written[fmt.Sprintf("tiers[%d].steps[%d]%s", t, len(steps), rest)] = name
				}
			}
		}
	}
	delete(file, priceSteps)
	promoteFirstType(file)
	checkTicketTypes(f, file)
	checkRemovedClasses(f, file)
}
