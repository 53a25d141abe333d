package dashboard

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/input/timezone"
	"github.com/holdfast-db/holdfast/internal/protocol/apikey"
	"github.com/holdfast-db/holdfast/internal/protocol/permission"
)

// CashierName returns a cashier's name without the organization.
func (req *request) CashierName(author string) string {
	if author == permission.LocalAuthor {
		return req.translate("the site operator")
	}
	name := strings.TrimPrefix(apikey.AuthorLabel(author), req.User.Organization+"/")
	if key, isKey := strings.CutPrefix(name, "API key "); isKey {
		return req.translate("API key") + " " + key
	}
	return name
}

// SeesCashReport reports whether the user may see the cash report.
func (req *request) SeesCashReport() bool {
	return slices.Contains(organizer.CashReportReaders, req.User.Role)
}

// cashierDay is one cashier's table on the page of the cash report.
type cashierDay struct {
	Name   string
	Totals []cashierTotal
}

type cashierTotal struct {
	By                                       string
	Orders, Tickets                          int
	Sold, Collected, Corrected, PaidOut, Net holdfast.Money
}

func (d *Dashboard) cashReportPage(req *request) error {
	today := timezone.In(time.Now().UnixMilli(), req.Event.Spec.TimeZone.Name).Format(time.DateOnly)
	cashReport, err := organizer.GetCashReport.Call(req.Context(), req.caller(),
		organizer.CashReportRequest{Day: cmp.Or(req.FormValue("day"), today)})
	if err != nil {
		return err
	}
	cashiers := []cashierDay{{Name: req.User.Email}} // the user's own table comes first
	for _, t := range cashReport.Totals {
		name := cmp.Or(req.CashierName(t.Cashier), req.translate("Others"))
		at := slices.IndexFunc(cashiers, func(c cashierDay) bool { return c.Name == name })
		if at < 0 {
			at = len(cashiers)
			cashiers = append(cashiers, cashierDay{Name: name})
		}
		money := func(minor int64) holdfast.Money { return holdfast.Money{AmountMinor: minor, Currency: t.Currency} }
		cashiers[at].Totals = append(cashiers[at].Totals, cashierTotal{req.PaidBy(t.By), t.Orders, t.Tickets,
			money(t.SoldMinor), money(t.CollectedMinor), money(t.CorrectedMinor), money(t.RefundedMinor), money(t.NetMinor())})
	}
	return req.render("cashreport", map[string]any{"Day": cashReport.Day, "Cashiers": cashiers})
}
