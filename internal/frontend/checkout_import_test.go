package frontend_test

import (
	"bytes"
	"compress/gzip"
	"encoding/json"
	"fmt"
	"os"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/view"
	"github.com/holdfast-db/holdfast/internal/testkit/webtest"
	"github.com/holdfast-db/holdfast/internal/web/checkouthttp"
)

// These tests move the show of soldtickets' samples to a whole shop.

const clubFile = `name: first
title: Club Night
organization: acme
currency: eur
venue: {name: Club, time_zone: Europe/Berlin}
tiers: [{name: Seat, price: "30.00"}]
sections:
  - {name: Hall, tier: Seat, rows: [{row: "1", seats: 6}, {row: "2", seats: 6}, {row: Table 7, seats: 4}]}
  - {name: Good, tier: Seat, capacity: 5}
add_ons: [{name: Cloakroom, price: "3.00", stock: 9}]
questions: [{name: news, label: Send me news, type: marketing}]
checkout: {account: acct_sandbox, mode: test}
dates: [{name: first, starts: 2031-03-14 20:00}, {name: second, starts: 2031-04-04 20:00}]
`

// Codes of the samples.
const (
	adasCode = "asd3peybe9duhz3ee2bybehu2rtqgvcd"
	bensCode = "8w7g4g956kzfuruzttz6tphtgzwrkz5r"
)

type club struct{ *webtest.FullShop }

func newClub(t *testing.T) club {
	t.Parallel()
	return club{webtest.NewFullShop(t, clubFile)}
}

func (c club) api(method, path string, body any) webtest.Response {
	return c.Owner.Do(method, c.URL+"/dashboard/api/events/first"+path, body, "Content-Type", "application/json")
}

func (c club) sample(name string) []byte {
	data, err := os.ReadFile("../input/soldtickets/testdata/" + name)
	if err != nil {
		c.T.Fatal(err)
	}
	return data
}

// load imports a file, and compares the counts and the problems.
func (c club) load(in organizer.ImportRequest, want string) (r organizer.ImportResult) {
	c.T.Helper()
	c.api("POST", "/imports", in).Want(200).Into(&r)
	got := fmt.Sprintf("+%d ~%d -%d =%d", r.Added, r.Changed, r.Cancelled, r.Unchanged)
	for _, p := range r.Problems {
		got += fmt.Sprintf("; %s: %s", p.ID, p.Message)
	}
	if got != want || r.Remaining != 0 {
		c.T.Fatalf("got %s and %d remaining, want %s", got, r.Remaining, want)
	}
	return r
}

func table(lines ...string) organizer.ImportRequest {
	return organizer.ImportRequest{Data: []byte("id,code,email,row,seat,product,status,price\n" + strings.Join(lines, "\n"))}
}

func (c club) wantScan(code, want string) (s organizer.Scan) {
	c.T.Helper()
	c.api("POST", "/scans", organizer.ScanRequest{Code: code, Door: "Main"}).Want(200).Into(&s)
	if s.Verdict != want {
		c.T.Errorf("%.12s: got %s, want %s", code, s.Verdict, want)
	}
	return s
}

func (c club) find(text string) organizer.Order {
	c.T.Helper()
	found := webtest.StaffCall(c.FullShop, organizer.FindOrders, organizer.FindRequest{Query: text}).Items
	if len(found) == 0 {
		c.T.Fatalf("%q finds no order", text)
	}
	return found[len(found)-1].Order
}

func (c club) wantSeats(want string) {
	c.T.Helper()
	total := webtest.StaffCall(c.FullShop, organizer.GetEvent, organizer.EventRef{Event: "first"}).Total
	if got := fmt.Sprintf("%d sold, %d held, %d blocked", total.Sold, total.Held, total.Blocked); got != want {
		c.T.Errorf("got %s, want %s", got, want)
	}
}

func TestAShowMovesFromPretix(t *testing.T) {
	c := newClub(t)
	english := organizer.ImportRequest{Data: c.sample("pretix-positions-en.csv"), DryRun: true}
	dry := c.load(english, "+8 ~0 -0 =0")
	if got := fmt.Sprint(dry.Skipped, dry.Suspended, dry.Dates[0].Tickets, dry.Dates[0].AddOns, dry.Dates[0].AmountMinor, dry.Dates[1].Tickets); got != "3 2 6 1 20850 1" {
		t.Errorf("the dry run has %s", got)
	}
	c.wantSeats("0 sold, 0 held, 0 blocked")
	english.DryRun = false
	c.load(english, "+8 ~0 -0 =0")
	c.wantSeats("6 sold, 0 held, 0 blocked")
	if emails, hooks := c.Settle(); len(emails)+len(hooks) > 0 {
		t.Errorf("the import has sent %v and %v", emails, hooks)
	}
	c.load(organizer.ImportRequest{Data: c.sample("pretix-positions-de.csv")}, "+0 ~0 -0 =8")
	c.load(organizer.ImportRequest{Data: c.sample("pretix-orders.json"), Plan: c.sample("pretix-plan.json")}, "+0 ~0 -0 =8")
	c.api("POST", "/imports", organizer.ImportRequest{Data: c.sample("pretix-orders.json")}).Want(400).WantText("give the seating plan")

	if s := c.wantScan(adasCode+"\n", "welcome"); s.Seat != "Hall, row 1, seat 1" {
		t.Errorf("Ada sits on %s", s.Seat)
	}
	codes := regexp.MustCompile(`=\w+[\w+/]+`).FindAllString(string(english.Data), -1)
	for code, want := range map[string]string{adasCode: "already_in", "6rx4gg4q2ngmx5hsbjmkmvpsxx5m9g2d": "add_on", codes[0]: "welcome",
		codes[1]: "unpaid", "295bbsw57jjugq5zngpb5rpzghgmnkz9": "wrong_event", "gctdm47u6ssnezqsebjwmm66kub3mdzz": "unpaid",
		"25z62eqr9ffrtey7vn4ps7g5smasny3g": "invalid", "qqktb9kp5dcdpftkfxbncuepk63z27dm": "invalid", strings.ToUpper(bensCode): "invalid"} {
		c.wantScan(code, want)
	}
	if s := c.wantScan("72qr3pe5924892t8mqhuj4crbe6vk6z6", "welcome"); !s.InvoiceOpen {
		t.Error("the door is not told that Dan has not paid")
	}

	c.Buy(webtest.NewBrowser(t), 1, "ada@example.org")
	var statement organizer.Statement
	c.api("GET", "/statement", nil).Want(200).Into(&statement)
	if s := statement.Statement; s.Imported != (view.Imported{Tickets: 6, AmountMinor: 20850}) || s.RevenueMinor != 3000 || s.Comps != 0 || s.Tickets != 7 || s.Valid != 5 {
		t.Errorf("the statement is %+v", s)
	}
	c.Owner.Get(c.Frontend, "/dashboard/events/first/reports/statement").WantText("Sold elsewhere", "€208.50")
	c.Owner.Get(c.Frontend, "/dashboard/events/first/reports/sales.csv").WantText(`"sold elsewhere, not in the total",6,eur,,,208.50`)
	c.Owner.Get(c.Frontend, "/dashboard/events/first/reports/tickets.csv").WantText("pretix:KD7TA-2,2.50")
	c.Owner.Get(c.Frontend, "/dashboard/events/first/orders").WantText("Blocked or not paid", "Not paid, but enters")
	c.Dashboard(c.find("kd7ta").Order).WantText("Imported from order", ">Imported<", "€29.00", "owner@example.org")
	c.Owner.Get(c.Frontend, "/dashboard/events/first/orders/"+c.find(adasCode).Order+"/customer").WantText("Orders: 2", "€30.00", "€31.50")

	// pretix's JSON shows a cancelled ticket by leaving it out of its order.
	var export map[string]map[string]any
	_ = json.Unmarshal(c.sample("pretix-orders.json"), &export)
	order := export["event"]["orders"].([]any)[2].(map[string]any)
	order["positions"] = order["positions"].([]any)[:1]
	export["event"]["orders"] = []any{order}
	later, _ := json.Marshal(export)
	if r := c.load(organizer.ImportRequest{Data: later, Plan: c.sample("pretix-plan.json")}, "+0 ~0 -1 =1"); !strings.Contains(fmt.Sprint(r.Warnings), "lacks: 5") {
		t.Errorf("the warnings are %q", r.Warnings)
	}
	c.wantScan(codes[1], "refunded")
}

func TestALaterFileAddsChangesAndCancels(t *testing.T) {
	c := newClub(t)
	c.load(table("1,aaaaa,a@example.org,1,1,,paid,10", "2,bbbbb,,1,2,,paid,10", "3,ccccc,,1,3,,pending,10", "4,ddddd,,1,4,,paid,10",
		"5,,e@example.org,,,Good,paid,7"), "+5 ~0 -0 =0")
	emails, _ := c.Settle()
	if len(emails) != 1 || emails[0].To.Email.String() != "e@example.org" || strings.Contains(emails[0].Message.Text, "€0.00") {
		t.Fatalf("only the ticket without a code is emailed, and without a total; got %+v", emails)
	}
	later := table("1,AAAAA,a@example.org,1,1,,paid,10", "6,fffff,,1,2,,checked in,10", "2,bbbbb,,1,2,,canceled,10", "3,ccccc,,1,3,,paid,12",
		"4,ddddd,,2,4,,paid,10", "5,,e@example.org,,,Good,paid,7")
	c.load(later, "+1 ~3 -1 =1")
	c.load(later, "+0 ~0 -0 =5")
	c.wantSeats("5 sold, 0 held, 0 blocked")
	for code, want := range map[string]string{"aaaaa": "replaced", "AAAAA": "welcome", "bbbbb": "refunded", "ccccc": "welcome", "fffff": "already_in"} {
		c.wantScan(code, want)
	}
	if s := c.wantScan("ddddd", "welcome"); s.Seat != "Hall, row 2, seat 4" {
		t.Errorf("the moved ticket has %s", s.Seat)
	}
	c.load(table("4,ddddd,,2,5,,paid,10", "2,bbbbb,,2,2,,paid,10", "7,ccccc,,2,3,,paid,10"), "+1 ~1 -0 =0; 7: another ticket here has its code")
	c.wantScan("ddddd", "already_in")
	c.wantScan("bbbbb", "welcome")
	c.load(table("1,AAAAA,a@example.org,1,1,,canceled,10"), "+0 ~0 -1 =0")
	c.wantScan("aaaaa", "refunded") // no newer code would enter either
	if emails, _ := c.Settle(); len(emails) > 0 {
		t.Errorf("the seller's changes were emailed: %v", emails)
	}
}

func TestAPackedFileIsLimitedByItsUnpackedSize(t *testing.T) {
	c := newClub(t)
	var packed bytes.Buffer
	w := gzip.NewWriter(&packed)
	_, _ = w.Write(table("1,aaaaa,,1,1,,paid,10").Data)
	_, _ = w.Write(bytes.Repeat([]byte("\n"), organizer.ImportBytesMax))
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}
	c.api("POST", "/imports", organizer.ImportRequest{Data: packed.Bytes()}).Want(400).WantText("data", "at most 64 MiB")
	c.wantSeats("0 sold, 0 held, 0 blocked")
}

func TestAnImportDuringASale(t *testing.T) {
	c := newClub(t)
	webtest.StaffCall(c.FullShop, organizer.BlockSeats, organizer.SeatsRequest{EventAction: organizer.EventAction{Event: "first"}, Seats: []string{"Hall/1/3"}})
	c.Buy(webtest.NewBrowser(t), 4, "ada@example.org")
	buyer := webtest.NewBrowser(t)
	sold := buyer.API(c.Frontend, "POST", "/api/v1/events/first/holds", webtest.TheSeats(0)).Want(201).Hold()
	c.Bank.Pay(buyer.Checkout(c.Frontend, sold, checkouthttp.CheckoutRequest{Email: "b@example.org", Name: "B"}).ClientSecret, "pm_card_visa_2")
	buyer.Confirm(c.Frontend, sold).WantPayment("sold")
	webtest.NewBrowser(t).API(c.Frontend, "POST", "/api/v1/events/first/holds", webtest.TheSeats(1, 5)).Want(201)

	file := table("1,aaaaa,,1,1,,paid,", "2,bbbbb,,1,2,,paid,", "3,ccccc,,1,3,,paid,", "4,ddddd,,,,Good,paid,", "5,eeeee,,,,Good,paid,",
		"6,fffff,,9,9,,paid,", "7,ggggg,,1,2,,paid,", "8,hhhhh,,,,Shirt,paid,")
	c.api("POST", "/imports", file).Want(400).WantText("line 7", "Nothing was changed")
	c.wantSeats("5 sold, 2 held, 1 blocked")
	webtest.StaffCall(c.FullShop, organizer.PauseSale, organizer.EventAction{Event: "first"})
	file.SkipProblems = true
	file.Products = []string{"Shirt="}
	c.load(file, `+2 ~0 -0 =0; 1: Hall, row 1, seat 1 is already sold here: search the orders for this seat; `+
		`2: Hall, row 1, seat 2 is in a buyer's basket: pause the sale, and try again when the basket has ended; `+
		`5: Good is sold out here; 6: the seating plan has no seat "9/9"; `+
		"7: line 3 has the same seat, Hall, row 1, seat 2")
	c.wantSeats("7 sold, 2 held, 0 blocked")
}

func TestStaffLookAfterAnImportedOrder(t *testing.T) {
	c := newClub(t)
	file := organizer.ImportRequest{Data: c.sample("pretix-positions-en.csv")}
	c.load(file, "+8 ~0 -0 =0")
	ada := c.find("Ada Example").Order
	c.Owner.Get(c.Frontend, "/dashboard/events/first/orders/"+ada).WantText("Ada Example")
	c.api("POST", "/orders/"+ada+"/reseat", organizer.ReseatRequest{From: []string{"Hall/1/1"}, To: []string{"Hall/2/6"}}).Want(200)
	c.wantScan(adasCode, "replaced")
	emails, _ := c.Settle()
	webtest.WantEmail(t, emails, holdfast.NotificationReseated, "row 2")

	ben := c.find(bensCode).Order
	c.api("POST", "/orders/"+ben+"/refunds/preview", organizer.RefundRequest{All: true}).Want(200).WantText(`"imported_minor":2900`)
	c.api("POST", "/orders/"+ben+"/refunds", organizer.RefundRequest{All: true}).Want(200)
	c.wantScan(bensCode, "refunded")
	emails, _ = c.Settle()
	webtest.WantEmail(t, emails, holdfast.NotificationRefunded, "another shop")
	c.load(file, "+0 ~0 -0 =7; M3RWX-1: it was refunded here, and stays so")
	c.Owner.Get(c.Frontend, "/dashboard/events/first/reports/statement").WantText("Refunded here, to be paid back outside holdfast<td><td>€29.00")
	if o := c.Order(c.find("cleo@example.org").Order); o.Tickets[0].Actions&(holdfast.MayResell|holdfast.StaffMayExchange) != 0 || len(o.Entries) != 1 || o.Entries[0].Receipt != "" {
		t.Errorf("an imported order has %+v and %+v", o.Tickets[0], o.Entries)
	}

	c.api("POST", "/orders/"+ada+"/erase-buyer", nil).Want(200)
	c.load(file, "+0 ~0 -0 =7; M3RWX-1: it was refunded here, and stays so")
	c.Dashboard(ada).WantNoText("Ada Example")
}

func TestTurnstilesGetExactCodesAndGiveTheirScans(t *testing.T) {
	c := newClub(t)
	cursors := map[string]string{}
	want := func(list, lines string) {
		t.Helper()
		a := c.api("GET", "/turnstile-codes/export?revoked="+fmt.Sprint(list == "revoked")+"&cursor="+cursors[list], nil).Want(200)
		cursors[list] = regexp.MustCompile(`(\d+)\.txt`).FindStringSubmatch(a.Header.Get("Content-Disposition"))[1]
		if got := regexp.MustCompile(`HF[A-Z2-7]{120}`).ReplaceAllString(string(a.Body), "signed"); got != lines {
			t.Errorf("the %s codes are %q, want %q", list, got, lines)
		}
	}
	upload := func(codes, counts string) {
		t.Helper()
		c.api("POST", "/code-pool", organizer.CodePoolUpload{Data: []byte(codes)}).Want(200).WantText(counts)
	}
	c.load(table("1,=1+1/x,,1,1,,paid,", "2,0012345678901234567,,1,2,,paid,"), "+2 ~0 -0 =0")
	early := c.Buy(webtest.NewBrowser(t), 1, "ada@example.org")
	want("valid", "=1+1/x\n0012345678901234567\nsigned\n")
	want("valid", "")
	want("revoked", "")
	c.Settle()

	upload("40001\n=1+1/x\n40002\n", `"available":1,"waiting":0`)
	emails, _ := c.Settle()
	webtest.WantEmail(t, emails, holdfast.NotificationPaid, "have new codes")
	late := c.Buy(webtest.NewBrowser(t), 2, "ben@example.org")
	want("valid", "40001\n40002\nsigned\n")
	upload("40001\n40002\n", `"available":0,"waiting":1`)
	c.Owner.Do("POST", c.URL+"/dashboard/api/events/second/code-pool", organizer.CodePoolUpload{Data: []byte("40002")}).WantText(`"available":0`)
	upload("40003\n40004\n", `"available":1,"waiting":0`)
	c.api("POST", "/orders/"+early+"/refunds", organizer.RefundRequest{All: true}).Want(200)
	c.Settle()
	want("valid", "40002\n40003\n")
	want("revoked", "40001\nsigned\n")
	c.api("GET", "/orders/"+late+"/tickets", nil).WantText(`"40002"`)

	at := time.Now().Add(-time.Minute).Format(time.RFC3339)
	scans := organizer.ScanUpload{Data: []byte("40002," + at + ",in,North\n40001," + at + "\n99999," + at + "\n00012345678901234567," + at)}
	for range 2 {
		c.api("POST", "/scans/import", scans).Want(200).WantText(`"recorded":3`, `"unknown":1`)
	}
	c.api("GET", "/attendance", nil).WantText(`"name":"North","in":1,`)
	c.load(table("3,blocked,,1,3,,blocked,"), "+1 ~0 -0 =0")
	c.api("POST", "/scans/import", organizer.ScanUpload{Data: []byte("blocked," + at)}).WantText(`"conflicts":1`)
	c.wantScan("40002", "already_in")
	c.wantScan("40004", "invalid")
	c.wantScan("40003", "welcome")
}

func TestCampaigns(t *testing.T) {
	c := newClub(t)
	buy := func(link, address string) string {
		b := webtest.NewBrowser(t)
		b.Get(c.Frontend, "/e/first"+link).Want(200)
		return c.BuyAs(b, 1, checkouthttp.CheckoutRequest{Email: address, Name: "Ada"})
	}
	buy("?utm_source=Insta&utm_campaign=spring+sale&x=1", "ada@example.org")
	buy("?utm_campaign=Spring%20Sale&utm_source=insta", "ada@example.org")
	ben := buy("", "ben@example.org")
	buy("?utm_source=%3Dpaper", "cleo@example.org")
	c.api("POST", "/orders/"+ben+"/refunds", organizer.RefundRequest{All: true}).Want(200)
	c.Owner.Get(c.Frontend, "/dashboard/events/first/reports/campaigns.csv").
		WantText("insta,,spring sale,,,2,2,eur,60.00", "'=paper,,,,,1,1,eur,30.00", "(none),,,,,1,0,eur,0.00")
}
