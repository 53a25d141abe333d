package companytest

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"image"
	"image/png"
	"io"
	"maps"
	"net/http"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/simulation/company"
	"github.com/holdfast-db/holdfast/internal/testkit/soak"
)

// Each role calls every operation of the table, and the owner for events in every state. No answer may be a server error.
// A role that the row lists is never refused for its role, and any other always is. For the owner of another organization
// the events do not exist. A new row needs no edit here; a line in samples makes its call get further.
func TestEveryRoleCallsEveryOperation(t *testing.T) {
	t.Parallel()
	s := New(t, Small)
	site := s.Serve()
	edge := site.Edge()
	club := site.sellSeason()
	events := []*company.Event{s.Everything, s.Offloaded, s.Cancelled, s.Show[0], s.Queued, s.Draft, club.season}
	if soak.Enabled() {
		events = append(events, s.Finished, s.Tonight)
	}
	c := &caller{T: t, Frontend: site, keys: map[holdfast.UserRole]*organizer.Client{}, calls: map[holdfast.UserRole]int{}}
	c.voucher = site.sellVoucher()
	c.club = club

	rows := organizer.All()
	slices.SortStableFunc(rows, func(a, b *organizer.Row) int { return cmp.Compare(harm(a), harm(b)) })
	var neverDone []string
	for _, row := range rows {
		c.tryAsRival(row)
		done := false
		for _, role := range slices.Backward(company.Roles) {
			if e := club.eventFor(row); e != nil && slices.Contains(row.Roles, role) {
				status, err := c.call(c.key(role), row, e)
				if err != nil {
					t.Errorf("%s of %s as %s: %d %v", row.Name, e.Name, role, status, err)
				}
				done = done || err == nil
			}
			for i, e := range events {
				triesAll := role == holdfast.RoleOwner || soak.Enabled() && slices.Contains(row.Roles, role)
				if i > 0 && (!triesAll || !strings.Contains(row.Route, "{event}")) {
					break
				}
				done = c.try(row, role, e) || done
			}
		}
		atEdge := *c.key(holdfast.RoleOwner)
		atEdge.URL = edge.URL
		if status, err := c.call(&atEdge, row, s.Everything); status < 400 || status >= 500 {
			t.Errorf("%s at an edge frontend: %d %v, want a refusal", row.Name, status, err)
		}
		if !done {
			neverDone = append(neverDone, row.Name)
		}
	}
	t.Logf("always refused: %v", neverDone)
	if len(neverDone) > len(rows)/5 {
		t.Errorf("%d of %d operations were always refused: add to samples, want len(neverDone) <= %v",
			len(neverDone), len(rows), len(rows)/5)
	}
}

var harmful = regexp.MustCompile(`^DELETE|/(cancel|close|revoke|release|pause|freeze|end)$`)

// harm sorts reads first, and last what leaves other operations less to work on.
func harm(row *organizer.Row) int {
	switch {
	case row == organizer.CancelEvent.Row || row == organizer.CloseSale.Row:
		return 3
	case harmful.MatchString(row.Route):
		return 2
	case strings.HasPrefix(row.Route, "GET"):
		return 0
	}
	return 1
}

type caller struct {
	*testing.T
	*Frontend
	keys  map[holdfast.UserRole]*organizer.Client
	calls map[holdfast.UserRole]int
	made  int // requests so far

	voucher organizer.Voucher
	club    *club

	rival      *organizer.Client // an owner of another organization
	rivalCalls int
}

// key returns an API key, and a new one before that would reach its rate limit.
func (c *caller) key(role holdfast.UserRole) *organizer.Client {
	const callsMax = 100
	if c.calls[role]%callsMax == 0 {
		c.keys[role] = c.APIKey(company.Theatre, fmt.Sprint(role, "-", c.calls[role]), role)
	}
	c.calls[role]++
	return c.keys[role]
}

// try reports whether the call has succeeded.
func (c *caller) try(row *organizer.Row, role holdfast.UserRole, e *company.Event) bool {
	status, err := c.call(c.key(role), row, e)
	may := slices.Contains(row.Roles, role)
	switch isDenied := status == http.StatusForbidden || status == http.StatusUnauthorized; {
	case status >= http.StatusInternalServerError, may && isDenied:
		c.Errorf("%s of %s as %s: %d %v", row.Name, e.Name, role, status, err)
	case !may && !isDenied:
		c.Errorf("%s as %s: %d %v, want a refusal of the role", row.Name, role, status, err)
	}
	return err == nil
}

// tryAsRival calls an operation as the owner of another organization, with the names of the theatre's objects.
func (c *caller) tryAsRival(row *organizer.Row) {
	const callsMax = 50
	if c.rivalCalls%callsMax == 0 {
		c.rival = c.APIKey(company.Promoter, fmt.Sprint("rival-", c.rivalCalls), holdfast.RoleOwner)
	}
	c.rivalCalls++
	s := c.site
	if strings.Contains(row.Route, "{event}") {
		for _, e := range []*company.Event{s.Everything, s.Offloaded} {
			if status, err := c.call(c.rival, row, e); status != http.StatusNotFound {
				c.Errorf("%s of %s as another organization: %d %v, want 404", row.Name, e.Name, status, err)
			}
		}
		return
	}
	if !strings.HasPrefix(row.Route, "GET") && row != organizer.FindOrders.Row {
		return
	}
	var answer bytes.Buffer
	out := reflect.New(row.Response).Interface()
	if c.rival.Do(c.Context(), row, c.request(c.rival, row, s.Everything), out) != nil {
		return
	}
	if file, ok := out.(*organizer.File); ok {
		s.must(file.Write(&answer))
	} else {
		s.must(json.NewEncoder(&answer).Encode(out))
	}
	for _, secret := range []string{company.Theatre, "Harbour Theatre", s.Everything.Name, s.Offloaded.Name, s.Regulars[0].Email.String()} {
		if strings.Contains(answer.String(), secret) {
			c.Errorf("%s shows %q to another organization", row.Name, secret)
		}
	}
}

func (c *caller) call(key *organizer.Client, row *organizer.Row, e *company.Event) (status int, _ error) {
	ctx, cancel := context.WithCancel(c.Context())
	defer cancel()
	out := reflect.New(row.Response).Interface()
	err := key.Do(ctx, row, c.request(key, row, e), out)
	if file, ok := out.(*organizer.File); ok && err == nil {
		err = file.Write(io.Discard)
	}
	if refusal, ok := errors.AsType[*organizer.Error](err); ok {
		return refusal.Status, err
	} else if err != nil {
		return http.StatusBadGateway, err
	}
	return http.StatusOK, nil
}

// request fills the fields that a request needs, and those that samples has for its row.
func (c *caller) request(key *organizer.Client, row *organizer.Row, e *company.Event) any {
	c.made++
	samples := c.samples(key, row, e)
	in := reflect.New(row.Request)
	for _, field := range reflect.VisibleFields(row.Request) {
		inJSON, options, _ := strings.Cut(field.Tag.Get("json"), ",")
		name := cmp.Or(field.Tag.Get("path"), field.Tag.Get("query"), inJSON)
		isNeeded := field.Tag.Get("path")+field.Tag.Get("required") != "" || inJSON != "-" && options == ""
		sample, ok := samples[row.Name+"."+name]
		if !ok && isNeeded {
			sample, ok = samples[name]
		}
		value := in.Elem().FieldByIndex(field.Index)
		switch {
		case field.Anonymous:
		case ok:
			text, _ := json.Marshal(sample)
			_ = json.Unmarshal(text, value.Addr().Interface()) // another field of this name may have another type
		case isNeeded && value.Kind() == reflect.String:
			value.SetString("anything")
		}
	}
	return in.Interface()
}

// samples returns values for fields, by the field's name, or by that of the row and the field.
func (c *caller) samples(key *organizer.Client, row *organizer.Row, e *company.Event) map[string]any {
	s := c.site
	order := &company.Order{}
	if len(e.Orders) > 0 {
		order = e.Orders[0]
	}
	fates := map[*organizer.Row]company.Fate{organizer.RecallTicket.Row: company.Transferred,
		organizer.RecordPayment.Row: company.InvoiceOpen, organizer.CancelInvoice.Row: company.InvoiceOpen,
		organizer.CorrectPayment.Row: company.Cash, organizer.PayOutRefund.Row: company.RefundFailed,
		organizer.ChangeOrder.Row: company.Card, organizer.PreviewChange.Row: company.Reseated,
		organizer.EraseBuyer.Row: company.Refunded}
	order = cmp.Or(e.Order(fates[row]), order)
	var img bytes.Buffer
	s.must(png.Encode(&img, image.NewGray(image.Rect(0, 0, 4, 3))))
	file := fmt.Sprintf("{name: new-%d, title: New, currency: eur, tiers: [{name: all, price: 0}], "+
		"sections: [{name: Floor, tier: all, capacity: 9}]}", c.made)
	samples := map[string]any{
		"event": e.Name, "order": order.ID.String(), "date": s.Show[1].Name, "ticket": 2, "note": "1",
		"day": time.Now().Format(time.DateOnly), "period": s.Finished.Starts.Format("2006"), "report": "guests",
		"language": "de", "email": "anna@example.org", "role": "viewer", "name": fmt.Sprint("name-", c.made),
		"seats": []string{"Gallery/A/9"}, "to": "public", "codes": []string{"CODE-123456"}, "text": "Zwirnemann",
		"starts": "2041-05-02 19:30", "by": "cash", "url": fmt.Sprint("https://hooks.example.invalid/", c.made),
		"data": img.Bytes(), "door": "North", "price_type": "Child", "value": 5, "reference": "SEPA 47",
		"exportLedger.report": "receipts", "getReport.format": "csv", "revokeAPIKey.name": "website",
		"createEvent.file": file, "planEvent.file": file, "findOrders.query": s.Regulars[0].Email.String(),
		"sellTickets.best": 1, "sellTickets.skip_questions": true, "createHold.best": 1, "holdAtBoxOffice.best": 1,
		"refund.amount_minor": 1_00, "previewRefund.all": true, "retryEffects.all": true, "changeBuyer.name": "Anna",
		"reseat.tickets": []string{"1"}, "reseat.to": []string{"Gallery/A/7"}, "changeDate.tickets": []string{"1"},
		"changeDate.seats": []string{"Gallery/A/6"}, "payment": "1", "refund": "1", "correctPayment.by": "card",
		"changeOrder.tickets": []string{"2"}, "changeOrder.best": 1, "changeOrder.waive": true,
		"previewChange.tickets": []string{"2"}, "previewChange.best": 1,
		"sendPaymentLink.best": 1, "sendChangeLink.add_ons": map[string]int{"Programme": 1},
		"postponeEvent.confirm": true, "changeVenue.confirm": true,
		"cancelEvent.confirm": true, "emailHolders.confirm": true, "repeatDate.weeks": 1,
		"venue": "studio", "plan": "Seated", "time_zone": "UTC", "saveSeatingPlan.type": "csv",
		"saveSeatingPlan.data":   []byte("section,row,seat\nStalls,A,1\n"),
		"importDates.data":       []byte("2041-05-09 19:30"),
		"copyShow.starts":        []string{"2041-05-02 19:30"},
		"setUpVouchers.currency": "chf", "setUpVouchers.amounts": []string{"25"}, "findVoucher.voucher": c.voucher.Name,
		"changeVoucher.event": c.voucher.Event, "changeVoucher.order": c.voucher.Order, "changeVoucher.number": "1",
		"changeVoucher.replace_code": true,
	}
	if e == c.club.eventFor(row) {
		maps.Copy(samples, c.club.samples())
	}
	if row == organizer.GetReport.Row && key == c.keys[holdfast.RoleViewer] {
		samples["report"] = "sales" // each report is for some roles
	}

	// These exist only if an earlier call has made them. If that is refused, so is this one.
	owner := func() organizer.Caller { return c.key(holdfast.RoleOwner) }
	event := organizer.EventAction{Event: e.Name}
	ref := organizer.EventRef{Event: e.Name}
	switch ctx := c.Context(); {
	case strings.Contains(row.Route, "/bank/"):
		samples["data"] = bankTable(c.made)
		samples["importBankStatement.account"] = bankAccount
		samples["orders"] = []string{order.ID.String()}
		samples["entry"] = seedBank(ctx, owner(), order.ID, c.made)
		if strings.Contains(row.Route, "{file}") {
			created, _ := organizer.CreateRefundFile.Call(ctx, owner(), organizer.RefundFileRequest{})
			samples["file"] = cmp.Or(created.ID, "none")
		}
	case strings.Contains(row.Route, "payment-links/{hold}"):
		link, _ := organizer.SendPaymentLink.Call(ctx, owner(),
			organizer.PaymentLinkRequest{EventAction: event, Selection: organizer.Selection{Best: 1}, Email: "anna@example.org"})
		samples["hold"] = cmp.Or(link.Hold, holdfast.HoldID{1}.String())
	case strings.Contains(row.Route, "{hold}"):
		h, _ := organizer.HoldAtBoxOffice.Call(ctx, owner(),
			organizer.BoxOfficeHoldRequest{EventAction: event, Selection: organizer.Selection{Best: 1}})
		samples["hold"] = cmp.Or(h.Hold, holdfast.HoldID{1}.String())
	case strings.Contains(row.Route, "{webhook}"):
		if list, _ := organizer.ListWebhooks.Call(ctx, owner(), organizer.None{}); len(list.Items) > 0 {
			samples["webhook"] = list.Items[0].ID
		}
	case row == organizer.ScanTicket.Row || row == organizer.UndoScan.Row:
		o, _ := organizer.GetOrder.Call(ctx, owner(), organizer.OrderRef{Event: e.Name, Order: order.ID.String()})
		samples["scanTicket.ticket"] = o.Code + "-1"
		if list, _ := organizer.ListScans.Call(ctx, owner(), organizer.ScansRequest{EventRef: ref}); len(list.Items) > 0 {
			samples["scan"] = list.Items[0].ID
		}
	case row == organizer.ImportTickets.Row:
		samples["importTickets.data"] = fmt.Appendf(nil, "code,seat\nelsewhere-%d,Gallery/A/8\n", c.made)
		samples["importTickets.dry_run"] = true
	case strings.Contains(row.Route, "{import}"):
		if list, _ := organizer.ListImports.Call(ctx, owner(), ref); len(list.Items) > 0 {
			samples["import"] = list.Items[0].ID
		}
	case row == organizer.UpdateEvent.Row:
		exported, _ := organizer.ExportEvent.Call(ctx, owner(), ref)
		samples["updateEvent.file"] = strings.Replace(exported.File, "title: ", "title: New ", 1)
		samples["version"] = exported.Version
	}
	return samples
}

const bankAccount = "DE02120300000000202051"

// bankTable returns a statement of today with two entries that name no invoice. Each serial gives other entries.
func bankTable(serial int) []byte {
	return fmt.Appendf(nil, "Date,Amount,Currency,Name,IBAN,Text\n%[1]s,5.00,EUR,Anna,%[2]s,Tickets %[3]d\n%[1]s,6.00,EUR,Anna,%[2]s,Gift %[3]d\n",
		time.Now().Format(time.DateOnly), "DE89370400440532013000", serial)
}

// seedBank makes a refund by bank transfer due for an order that is paid, and returns the id of an open entry.
func seedBank(ctx context.Context, owner organizer.Caller, order holdfast.OrderID, serial int) string {
	imported, err := organizer.ImportBankStatement.Call(ctx, owner, organizer.BankImportRequest{Data: bankTable(serial), Account: bankAccount})
	if err != nil {
		return "none"
	}
	_, _ = organizer.AssignBankEntry.Call(ctx, owner,
		organizer.BankAssignment{BankEntryRef: organizer.BankEntryRef{Entry: imported.Items[0].ID}, Orders: []string{order.String()}})
	return imported.Items[1].ID
}
