package operation

import (
	"cmp"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/view"
	"github.com/holdfast-db/holdfast/internal/input/timezone"
	"github.com/holdfast-db/holdfast/internal/process/parallel"
	"github.com/holdfast-db/holdfast/internal/protocol/apierror"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
)

func init() { handle(organizer.GetStatement, getStatement) }

func getStatement(c *Call, in *organizer.StatementRequest) (out organizer.Statement, _ error) {
	dates := []view.Event{*c.Event}
	isShow, err := c.asksForShow(in.Dates)
	if isShow {
		dates, err = c.DataClient.Dates(c, c.Event)
	}
	if err != nil {
		return out, err
	}
	out = organizer.Statement{Title: cmp.Or(c.Event.Spec.Title, c.Event.Name), Currency: c.Event.Spec.Currency}
	out.Prices = []view.PriceLine{}
	parts := make([]view.Statement, len(dates))
	err = parallel.Each(len(dates), func(i int) (err error) {
		if dates[i].Spec.Currency != out.Currency {
			return apierror.Invalid("dates", "the dates use different currencies: request each separately")
		}
		parts[i], err = conn.Ask(c, c.Client, dates[i].EventRef, query.Statement, query.None{}, conn.MemberTimeout(conn.TimeoutDefault))
		return err
	})
	if err != nil {
		return out, err
	}
	for i, date := range dates {
		part := &parts[i]
		out.Add(part)
		share := organizer.StatementDate{Event: date.Name, Tickets: part.Tickets, GrossMinor: part.GrossMinor,
			NetMinor: part.NetMinor}
		if starts := date.Spec.Details.Starts; starts.IsSet() {
			share.Starts = timezone.In(starts.UnixMs, date.Spec.TimeZone.Name)
		}
		out.Dates = append(out.Dates, share)
	}
	return out, nil
}
