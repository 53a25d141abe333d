package check

import (
	"fmt"
	"slices"

	"github.com/holdfast-db/holdfast/jepsen/internal/history"
)

// Seasons checks that no place of a game is sold twice, and that a season ticket or a basket has all of its dates or none.
func Seasons(h *history.Seasons) (found []Violation) {
	violation := func(format string, args ...any) {
		found = append(found, Violation{"seasons", fmt.Sprintf(format, args...)})
	}
	for _, sale := range h.Sales {
		if sale.Found != len(sale.Orders) && (sale.Found > 0 || sale.Acknowledged > 0) {
			violation("%d of the orders %v of a %s exist", sale.Found, sale.Orders, sale.Kind)
		}
		room := 1
		if sale.Place == history.StandingPlace {
			room = h.Standing
		}
		for _, game := range sale.Games {
			if owners := ownersAt(h, &sale, game); len(owners) > room {
				violation("at %v, place %d of game %d belongs to %v", sale.Acknowledged, sale.Place, game, owners)
			}
		}
	}
	for game := range h.Sold {
		sold := slices.Sorted(slices.Values(h.Sold[game]))
		if ticketed := slices.Sorted(slices.Values(h.Ticketed[game])); !slices.Equal(sold, ticketed) {
			violation("game %d has sold the places %v, but there are tickets for %v", game, sold, ticketed)
		}
	}
	return found
}

// ownersAt returns the first order of each sale that surely had the place of a sale in a game, when that was acknowledged.
func ownersAt(h *history.Seasons, sale *history.SeasonSale, game int) (orders []string) {
	at := sale.Acknowledged
	for _, other := range h.Sales {
		isOwned := other.Acknowledged > 0 && other.Acknowledged <= at && (other.Refunding == 0 || at < other.Refunding)
		if isOwned && other.Place == sale.Place && slices.Contains(other.Games, game) {
			orders = append(orders, other.Orders[0])
		}
	}
	return orders
}
