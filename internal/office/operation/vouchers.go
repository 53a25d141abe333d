package operation

import (
	"errors"
	"strconv"
	"time"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/view"
	"github.com/holdfast-db/holdfast/internal/document/orderjson"
	"github.com/holdfast-db/holdfast/internal/document/ordersummary"
	"github.com/holdfast-db/holdfast/internal/input/timezone"
	"github.com/holdfast-db/holdfast/internal/office/report"
	"github.com/holdfast-db/holdfast/internal/protocol/apierror"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
	"github.com/holdfast-db/holdfast/internal/store/voucher"
	"github.com/holdfast-db/holdfast/internal/web/budget"
)

// This file looks up and changes vouchers, and reports what is owed on them.

func init() {
	handle(organizer.FindVoucher, findVoucher)
	handleChange(organizer.ChangeVoucher, changeVoucher, func(c *Call, in *organizer.VoucherChange) (organizer.Voucher, error) {
		found, err := c.voucherOfOrder(in)
		if err != nil {
			return organizer.Voucher{}, err
		}
		return c.showVoucher(c.Event.EventRef, &found)
	})
	handle(organizer.GetVoucherReport, getVoucherReport)
}

func findVoucher(c *Call, in *organizer.VoucherSearch) (none organizer.Voucher, _ error) {
	shops, err := c.voucherShops()
	if err != nil {
		return none, err
	}
	for _, shop := range shops {
		found, err := c.findVoucherIn(shop.EventRef, in.Voucher)
		if err == nil {
			return c.showVoucher(shop.EventRef, &found)
		}
		if !errors.Is(err, holdfast.NotFound) {
			return none, err
		}
	}
	return none, apierror.NotFound("voucher with this code or number")
}

// findVoucherIn returns the voucher of a shop that has a code, or a name such as K7M3QXA-1.
func (c *Call) findVoucherIn(shop holdfast.EventRef, text string) (voucher.Found, error) {
	if name, err := holdfast.ParseTicketName(text); err == nil {
		order, err := conn.Ask(c, c.Client, shop, query.OrderByCode, query.OrderCodeRequest{Code: name.Order})
		if err != nil {
			return voucher.Found{}, err
		}
		return voucherAt(order, int(name.Number))
	}
	signer, err := c.TicketSigner()
	if err != nil {
		return voucher.Found{}, err
	}
	return voucher.Find(c, c.Client, signer, shop, text)
}

func voucherAt(order holdfast.Order, number int) (voucher.Found, error) {
	if number < 1 || number > len(order.Tickets) || order.Tickets[number-1].Voucher == nil {
		return voucher.Found{}, &holdfast.Error{Kind: holdfast.NotFound, Op: "voucher", Message: "the order has no such voucher"}
	}
	return voucher.Found{Order: order, Ticket: order.Tickets[number-1]}, nil
}

func (c *Call) showVoucher(shop holdfast.EventRef, found *voucher.Found) (organizer.Voucher, error) {
	v, err := conn.Ask(c, c.Client, shop, query.Voucher, query.VoucherRequest{Voucher: found.ID()})
	order := &found.Order
	t := found.Ticket
	out := organizer.Voucher{Name: ordersummary.TicketName(order.Code, t.Number), Event: shop.Name, Order: order.ID.String(),
		Number: int(t.Number), IsCredit: order.SaleKind == holdfast.SoldAsCredit, Status: t.Status.String(),
		Usable: v.IsUsable && v.BalanceMinor > 0, Currency: v.Currency, VoucherBalance: *orderjson.VoucherBalance(t),
		HasCard: !v.Card.IsZero(), History: []organizer.VoucherMovement{}}
	for _, x := range v.Movements {
		movement := organizer.VoucherMovement{At: x.At.UTC(), Kind: x.Kind.String(), AmountMinor: x.AmountMinor}
		if x.Order != (holdfast.OrderID{}) {
			movement.Order = x.Order.String()
		}
		out.History = append(out.History, movement)
	}
	return out, err
}

func (c *Call) voucherOfOrder(in *organizer.VoucherChange) (voucher.Found, error) {
	number, err := strconv.Atoi(in.Number)
	if err != nil {
		return voucher.Found{}, apierror.Invalid("number", "give the voucher's position in its order, such as 1; nothing was changed")
	}
	finder := c.finder()
	finder.Vault = nil
	o, err := c.orderAt(finder, in.Order)
	if err != nil {
		return voucher.Found{}, err
	}
	return voucherAt(o.Order, number)
}

func changeVoucher(c *Call, in *organizer.VoucherChange) error {
	if !in.ReplaceCode && !in.ExemptCard {
		return apierror.Invalid("replace_code", "set it, or exempt_card; nothing was changed")
	}
	found, err := c.voucherOfOrder(in)
	if err != nil {
		return err
	}
	return c.send(&command.ChangeVoucher{Order: found.Order.ID, Number: found.Ticket.Number, ReplaceCode: in.ReplaceCode,
		ExemptCard: in.ExemptCard})
}

func getVoucherReport(c *Call, in *organizer.VoucherReportRequest) (out organizer.VoucherReport, err error) {
	period := holdfast.Period(in.Period)
	if err := period.Validate(); err != nil {
		return out, err
	}
	free, err := c.begin(budget.Export, 0)
	if err != nil {
		return out, err
	}
	defer free()
	out.Items = []organizer.VoucherMonth{}
	shops, err := c.voucherShops()
	if err != nil || len(shops) == 0 {
		return out, err
	}
	ledgers := map[string]view.LedgerTotals{}
	for _, shop := range shops {
		if _, isRead := ledgers[shop.Organization]; !isRead {
			ledger, err := report.Ledger(c, c.Client, query.PeriodRequest{Period: period, Organization: shop.Organization})
			if err != nil {
				return out, err
			}
			ledgers[shop.Organization] = ledger.Totals
		}
		months, err := c.voucherMonths(&shop, period, ledgers[shop.Organization])
		if err != nil {
			return out, err
		}
		out.Items = append(out.Items, months...)
	}
	return out, nil
}

// voucherMonths returns those months of a period that have begun.
func (c *Call) voucherMonths(shop *holdfast.EventSummary, period holdfast.Period, ledger view.LedgerTotals) (
	months []organizer.VoucherMonth, _ error,
) {
	zone := timezone.In(0, shop.TimeZone).Location()
	first, until, _ := period.Days()
	var startsMs []int64 // and the end of the last month
	for day := first; !day.After(until); day = day.AddDate(0, 1, 0) {
		startsMs = append(startsMs, time.Date(day.Year(), day.Month(), 1, 0, 0, 0, 0, zone).UnixMilli())
	}
	periods, err := conn.Ask(c, c.Client, shop.EventRef, query.VoucherTotals, query.VoucherTotalsRequest{EndsMs: startsMs})
	if err != nil {
		return nil, err
	}
	for i, totals := range periods.Totals[1:] {
		if startsMs[i] > max(periods.WallMs, c.now().UnixMilli()) {
			break
		}
		name := holdfast.Period(first.AddDate(0, i, 0).Format(holdfast.MonthLayout))
		month := organizer.VoucherMonth{Month: string(name), Closed: name.IsClosedAt(periods.WallMs), Event: shop.Name,
			Currency: shop.VoucherShop.Currency, Test: shop.VoucherShop.Mode == holdfast.ModeTest, VoucherTotals: totals}
		for _, t := range ledger {
			if t.Month == name && t.Currency == month.Currency && t.Test == month.Test && t.By == holdfast.TenderVoucher.String() {
				month.LedgerSpentMinor += t.SalesMinor
			}
		}
		months = append(months, month)
	}
	return months, nil
}
