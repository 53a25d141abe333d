package demo

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-db/holdfast/cmd/internal/console"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
)

// This file has what the screen shows of a ballot.

// demandSections is how many of the most wanted sections are shown.
const demandSections = 3

// invitation tells the user how to take part.
func (d *demonstration) invitation() []string {
	return []string{
		fmt.Sprintf("enter yourself, with any address: %s/e/%s/ballot", d.shop.Addresses[0], d.spec.Name),
		"your emails arrive here: " + d.ballot.mailbox.page.URL,
	}
}

// ballotLine describes the ballot's state.
func (d *demonstration) ballotLine(ctx context.Context) string {
	b, err := conn.Ask(ctx, d.client, d.event.EventRef, query.Ballot, query.BallotRequest{}, conn.AllowStale())
	switch {
	case err != nil:
		return "the node that was asked has not answered"
	case b.State == holdfast.BallotOpen:
		return fmt.Sprintf("%6d entries, closes in %v", b.Entries, time.Until(b.ClosesAt).Round(time.Second))
	case b.State == holdfast.BallotDecided:
		return fmt.Sprintf("%6d entries  %5d won  %4d got unpaid seats  %5d waiting",
			b.Entries, b.Winners, b.Offers-b.Winners, b.Waiting)
	}
	return fmt.Sprintf("%6d entries, %s", b.Entries, b.State)
}

// logDemand shows what the organizer sees before the close.
func (d *demonstration) logDemand(ctx context.Context) error {
	demand, err := conn.Ask(ctx, d.client, d.event.EventRef, query.BallotDemand, query.BallotRequest{})
	if err != nil {
		return err
	}
	d.screen.log("demand: %d entries want %d tickets; there are %d",
		demand.Total.Entries, demand.Total.Tickets, d.units()-d.blockedSeats)
	sections := slices.DeleteFunc(demand.Sections, func(row holdfast.DemandRow) bool { return row.Name == "" })
	slices.SortStableFunc(sections, func(a, b holdfast.DemandRow) int { return b.First.Tickets - a.First.Tickets })
	var wanted, prices []string
	for _, row := range sections[:min(len(sections), demandSections)] {
		wanted = append(wanted, fmt.Sprintf("%s %d for %d", row.Name, row.First.Tickets, row.Available))
	}
	for _, row := range demand.Prices {
		prices = append(prices, fmt.Sprintf("%d at %s", row.Accepted.Tickets, console.Minor(row.PriceMinor, demand.Currency)))
	}
	d.screen.log("  first choices, tickets for seats: %s", strings.Join(wanted, ", "))
	d.screen.log("  tickets wanted: %s", strings.Join(prices, ", "))
	return nil
}
