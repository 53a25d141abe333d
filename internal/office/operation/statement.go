package operation

// This file has the settlement statement, its deductions, and the figures of the allocations, which are part of it.

import (
	"cmp"
	"io"
	"strings"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/view"
	"github.com/holdfast-db/holdfast/internal/document/eventinfo"
	"github.com/holdfast-db/holdfast/internal/document/locale"
	"github.com/holdfast-db/holdfast/internal/document/sheet"
	"github.com/holdfast-db/holdfast/internal/input/timezone"
	"github.com/holdfast-db/holdfast/internal/office/report"
	"github.com/holdfast-db/holdfast/internal/process/parallel"
	"github.com/holdfast-db/holdfast/internal/protocol/apierror"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
)

func init() {
	handle(organizer.GetStatement, getStatement)
	handle(organizer.ExportStatement, exportStatement)
	handle(organizer.SetDeduction, setDeduction)
	handle(organizer.ListAllocations, listAllocations)
}

// datesAskedFor returns the call's event, or all dates of its show if a request's field dates asks for them. They have the
// same currency.
func (c *Call) datesAskedFor(field string) (dates []view.Event, _ error) {
	isShow, err := c.asksForShow(field)
	if err != nil || !isShow {
		return []view.Event{*c.Event}, err
	}
	dates, err = c.DataClient.Dates(c, c.Event)
	for i := range dates {
		if dates[i].Spec.Currency != c.Event.Spec.Currency {
			return nil, apierror.Invalid("dates", "the dates use different currencies: request each separately")
		}
	}
	return dates, err
}

func (c *Call) statementsOf(dates []view.Event, q query.StatementRequest) ([]view.Statement, error) {
	parts := make([]view.Statement, len(dates))
	return parts, parallel.Each(len(dates), func(i int) (err error) {
		request := q
		request.WithoutSeasons = q.WithoutSeasons && len(dates[i].Seasons) > 0 // a node without seasons does not know the field
		parts[i], err = conn.Ask(c, c.Client, dates[i].EventRef, query.Statement, request, conn.MemberTimeout(conn.TimeoutDefault))
		return err
	})
}

func getStatement(c *Call, in *organizer.StatementRequest) (out organizer.Statement, _ error) {
	if c.Event.Spec.Vouchers.Enabled {
		return out, apierror.Invalid("event", "a voucher shop has no revenue to settle: read the report of vouchers")
	}
	dates, err := c.datesAskedFor(in.Dates)
	if err != nil {
		return out, err
	}
	parts, err := c.statementsOf(dates, query.StatementRequest{})
	if err != nil {
		return out, err
	}
	spec := &c.Event.Spec
	out = organizer.Statement{Title: spec.FullTitle(), Currency: spec.Currency, Seller: spec.Seller.Name,
		At: timezone.In(c.now().UnixMilli(), dates[0].Spec.TimeZone.Name), Test: spec.PaymentRules.Mode == holdfast.ModeTest}
	if len(dates) > 1 {
		out.Title = cmp.Or(spec.ShowTitle(), spec.Name)
	}
	for i := range dates {
		s := &dates[i].Spec
		if s.IsSeason() && len(dates) > 1 { // its seats are those of its games
			parts[i].Capacity = 0
			parts[i].Blocked = 0
			parts[i].Holds = nil
		}
		out.Add(&parts[i])
		share := organizer.StatementDate{Event: s.Name, TimeZone: s.TimeZone.Name, City: s.Details.Venue.City,
			Venue: s.Details.Venue.Name, Cancelled: s.Status == eventspec.StatusCancelled, Statement: withLists(parts[i])}
		share.Title = s.OwnTitle()
		share.IsSeason = s.IsSeason()
		if s.Details.Starts.IsSet() {
			share.Starts = timezone.In(s.Details.Starts.UnixMs, s.TimeZone.Name)
			share.DayOnly = s.Details.Starts.DayOnly
		}
		out.Dates = append(out.Dates, share)
	}
	out.Statement = withLists(out.Statement)
	return out, nil
}

// withLists returns a statement whose lists of prices are not null in JSON.
func withLists(s view.Statement) view.Statement {
	s.Prices = append([]view.PriceLine{}, s.Prices...)
	s.AddOns.Prices = append([]view.PriceLine{}, s.AddOns.Prices...)
	return s
}

func exportStatement(c *Call, in *organizer.StatementExport) (file organizer.File, _ error) {
	format := cmp.Or(in.Format, "pdf")
	if format != "pdf" && format != sheet.XLSX && format != sheet.CSV {
		return file, apierror.Invalid("format", "use pdf, xlsx or csv")
	}
	statement, err := getStatement(c, &in.StatementRequest)
	if err != nil {
		return file, err
	}
	name := c.Event.Name + "-statement"
	if len(statement.Dates) > 1 {
		name = c.Event.Name + "-all-dates-statement"
	}
	if format != "pdf" {
		return TableFile(name, format, report.StatementTable(&statement)), nil
	}
	content := report.StatementPDF(&statement, c.documentLanguage(c.Event.Spec.Organization))
	return organizer.File{Name: name + ".pdf", ContentType: "application/pdf", Write: func(w io.Writer) error {
		_, err := w.Write(content)
		return err
	}}, nil
}

func setDeduction(c *Call, in *organizer.DeductionRequest) (none organizer.Statement, _ error) {
	deduction, err := parseDeduction(in, c.Event.Spec.Currency)
	if err != nil {
		return none, err
	}
	dates, err := c.datesAskedFor(in.Dates)
	if err != nil {
		return none, err
	}
	for i := range dates {
		if len(dates) > 1 && dates[i].Spec.Status == eventspec.StatusCancelled && !deduction.IsEmpty() {
			continue
		}
		if err := conn.Of(c.Client).Send(c, dates[i].EventRef, &command.PutDeduction{Deduction: deduction}); err != nil {
			return none, err
		}
	}
	return getStatement(c, &organizer.StatementRequest{Dates: in.Dates})
}

func parseDeduction(in *organizer.DeductionRequest, currency holdfast.Currency) (d holdfast.Deduction, _ error) {
	var m mistakes
	d.Name = m.text("name", strings.Join(strings.Fields(in.Name), " "), holdfast.LabelMax)
	if d.Name == "" {
		m.add("name", "fill this in")
	}
	minor := func(field, text string) int64 {
		money, err := holdfast.ParseMoney(cmp.Or(strings.TrimSpace(text), "0"), currency)
		if err != nil || money.AmountMinor > eventspec.PriceMinorMax {
			m.add(field, "give an amount such as %s", holdfast.Money{AmountMinor: 150000, Currency: currency}.Decimal())
		}
		return money.AmountMinor
	}
	d.AmountMinor = minor("amount", in.Amount)
	d.PerTicketMinor = minor("per_ticket", in.PerTicket)
	var ok bool
	if d.Bps, ok = parsePercent(in.Percent); !ok {
		m.add("percent", wantPercent)
	}
	return d, m.err()
}

func listAllocations(c *Call, _ *organizer.EventRef) (list organizer.AllocationList, _ error) {
	all, err := c.DataClient.Dates(c, c.Event)
	if err != nil {
		return list, err
	}
	var dates []view.Event
	for _, date := range all {
		if !date.Spec.IsSeason() && len(date.Spec.Allocations) > min(1, int(date.Spec.Accessible.Allocation)) {
			dates = append(dates, date)
		}
	}
	statements, err := c.statementsOf(dates, query.StatementRequest{WithoutSeasons: true})
	list.Items = []organizer.DateAllocation{}
	for i := range statements {
		s := &dates[i].Spec
		for _, line := range statements[i].Holds {
			a, missing := s.FindAllocation(line.Name)
			if missing != nil { // it was renamed between the two reads
				continue
			}
			item := organizer.DateAllocation{Event: s.Name, Label: eventinfo.DateLabel(s, locale.English), HoldLine: line,
				CanChange: !dates[i].IsPast() && s.IsOnHold(a, c.now().UnixMilli())}
			if release := s.Allocations[a-1].Release; release.IsSet() {
				item.ReleaseAt = new(timezone.In(release.UnixMs, s.TimeZone.Name))
			}
			list.Items = append(list.Items, item)
		}
	}
	return list, err
}
