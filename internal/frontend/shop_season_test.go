package frontend_test

import (
	"bytes"
	"image"
	"image/png"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/client/eventfile"
	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/document/locale"
	"github.com/holdfast-db/holdfast/internal/frontend"
	"github.com/holdfast-db/holdfast/internal/office/report"
	"github.com/holdfast-db/holdfast/internal/testkit/soak"
	"github.com/holdfast-db/holdfast/internal/testkit/testcluster"
	"github.com/holdfast-db/holdfast/internal/testkit/webtest"
	"github.com/holdfast-db/holdfast/internal/web/checkouthttp"
	"github.com/holdfast-db/holdfast/internal/web/shop"
)

// titledClubFile has a season whose 100.00 split into 25.00, 25.00 and 50.00.
const titledClubFile = `name: seals
title: Kiel Seals
organization: acme
description: Ice hockey by the sea.
currency: eur
venue: {name: Ice Arena, time_zone: UTC}
tiers: [{name: Seats, price: "30.00"}]
sections: [{name: Stand, tier: Seats, rows: "A-B x 10"}]
dates:
  - {name: first, starts: 2091-09-01 19:00, title: Seals v Bears, description: With fireworks.}
  - {name: second, starts: 2091-09-08 19:00, title: Seals v Foxes}
  - {name: third, starts: 2091-09-15 19:00, title: Seals v Sharks, prices: {Seats: "60.00"}}
seasons: [{name: abo, title: Season ticket, prices: {Seats: "100.00"}}]
` + webtest.WithoutFees

func buySeatOf(s *webtest.FullShop, b *webtest.Browser, event string, seat holdfast.SeatIndex) string {
	s.T.Helper()
	h := b.API(s.Frontend, "POST", "/api/v1/events/"+event+"/holds", webtest.TheSeats(seat)).Want(201).Hold()
	c := b.Checkout(s.Frontend, h, checkouthttp.CheckoutRequest{Email: "ann@example.org", Name: "Ann"})
	s.Bank.Pay(c.ClientSecret, "pm_card_visa")
	order := b.Confirm(s.Frontend, h).WantPayment("sold").Order
	b.AwaitOrder(s.Frontend, order, "paid")
	return order
}

func wantInOrder(t *testing.T, what string, body []byte, texts ...string) {
	t.Helper()
	rest := string(body)
	for _, text := range texts {
		var found bool
		if _, rest, found = strings.Cut(rest, text); !found {
			t.Fatalf("%s lacks %q after what precedes it in %q:\n%s", what, text, texts, body)
		}
	}
}

func TestADatesOwnTitleLeads(t *testing.T) {
	t.Parallel()
	s := webtest.NewFullShop(t, titledClubFile)
	b := webtest.NewBrowser(t)
	wantInOrder(t, "the programme", b.Get(s.Frontend, "/").Body, "<h2>Kiel Seals</h2>", "Season ticket", "Seals v Bears", "Seals v Sharks")
	b.Get(s.Frontend, "/?q=kiel+foxes").WantText("Seals v Foxes").WantNoText("Seals v Bears")
	dates := b.Get(s.Frontend, "/e/first/dates")
	wantInOrder(t, "the show's page", dates.Body, "<h1>Kiel Seals</h1>", "Seals v Bears", "Seals v Foxes", "by the sea")
	dates.WantNoText("fireworks")
	wantInOrder(t, "the date's page", b.Get(s.Frontend, "/e/first").Body,
		"<title>Seals v Bears · Kiel Seals", "<h1>Seals v Bears</h1>", "Kiel Seals", "With fireworks.", "by the sea")

	order := buySeatOf(s, b, "first", 0)
	wantInOrder(t, "the order's page", b.Get(s.Frontend, s.Link(order)).Body, "Seals v Bears</h2>", "Kiel Seals")
	emails, _ := s.Settle()
	email := webtest.WantEmail(t, emails, holdfast.NotificationPaid, "Seals v Bears\nKiel Seals\n", "With fireworks.")
	const both = "Seals v Bears · Kiel Seals"
	if !strings.Contains(email.Message.Subject, both) || !bytes.Contains(email.Calendar, []byte("SUMMARY:"+both)) {
		t.Errorf("the subject %q or the calendar entry lacks %q:\n%s", email.Message.Subject, both, email.Calendar)
	}
	receipts, err := s.Cluster.Client.OrderReceipts(t.Context(), s.Order(order).Event, s.Order(order).ID)
	if err != nil || receipts[0].Title != both {
		t.Errorf("the receipts are %+v, %v; want the title %q", receipts, err, both)
	}
}

func TestADateAndItsShowServeTheirOwnImages(t *testing.T) {
	t.Parallel()
	files := map[string][]byte{}
	for name, width := range map[string]int{"crest.png": 16, "rival.png": 32} {
		var file bytes.Buffer
		if err := png.Encode(&file, image.NewGray(image.Rect(0, 0, width, 9))); err != nil {
			t.Fatal(err)
		}
		files[name] = file.Bytes()
	}
	s := webtest.NewFullShop(t, titledClubFile)
	in := organizer.EventFile{Files: files,
		File: "image: crest.png\n" + strings.ReplaceAll(titledClubFile, ", title: Seals", ", image: rival.png, title: Seals")}
	webtest.StaffCall(s, organizer.UpdateEvent, organizer.EventUpdate{EventAction: organizer.EventAction{Event: "first"}, EventFile: in,
		Version: webtest.StaffCall(s, organizer.PlanEvent, in).Version})
	b := webtest.NewBrowser(t)
	webtest.Until(t, "the date has an image", func() bool { return b.Get(s.Frontend, "/e/first").Has("/e/first/image") })
	for path, name := range map[string]string{"/e/first": "rival.png", "/e/first/dates": "crest.png"} {
		served := b.Get(s.Frontend, b.Get(s.Frontend, path).Find(`src="(/e/first/image[^"]*)"`)).Want(200)
		if !bytes.Equal(served.Body, files[name]) || !strings.Contains(served.Header.Get("Cache-Control"), "immutable") {
			t.Errorf("%s does not show %s, or it is not cached: %q", path, name, served.Header.Get("Cache-Control"))
		}
	}
}

func TestASeasonIsOfferedBesideItsGamesAndIsOneLine(t *testing.T) {
	t.Parallel()
	s := webtest.NewFullShop(t, titledClubFile)
	b := webtest.NewBrowser(t)
	const offer = "3 games from 1 September 2091"
	wantInOrder(t, "the show's page", b.Get(s.Frontend, "/e/first/dates").Body, "Season tickets", offer, "€100.00", `id="dates-h"`)
	b.Get(s.Frontend, "/e/second").WantText(`href="/e/abo"`)
	season := b.Get(s.Frontend, "/e/abo")
	wantInOrder(t, "the season's page", season.Body, "<h1>Season ticket</h1>", offer, "Seals v Bears", "Seals v Foxes", "Seals v Sharks")
	season.WantNoText("reduced", "Other dates", "application/ld+json")
	b.Get(s.Frontend, "/e/abo", "Accept-Language", "de").WantText("3 Spiele ab 1. September 2091")
	if to := b.Get(s.Frontend, "/e/abo/dates").Header.Get("Location"); to != "/e/first/dates" {
		t.Errorf("the season's list of dates leads to %q", to)
	}
	var list shop.EventListResponse
	var game shop.EventResponse
	b.API(s.Frontend, "GET", "/api/v1/events", nil).Want(200).Into(&list)
	b.API(s.Frontend, "GET", "/api/v1/events/third", nil).Want(200).Into(&game)
	if len(list.Events) != 3 || strings.Join(game.Seasons, " ") != "abo" {
		t.Errorf("the API lists %+v, and the seasons %q for a game", list.Events, game.Seasons)
	}

	order := buySeatOf(s, b, "abo", 4)
	const next = "Next game: Seals v Bears · Saturday, 1 September 2091, 19:00"
	b.Get(s.Frontend, s.Link(order)).WantText(next, "Season ticket for 3 games")
	b.Get(s.Frontend, webtest.Below(s.Link(order), "/tickets.pdf")).Want(200)
	webtest.NewBrowser(t).API(s.Frontend, "POST", "/api/v1/events/second/holds", webtest.TheSeats(4)).Want(http.StatusConflict)
	emails, _ := s.Settle()
	email := webtest.WantEmail(t, emails, holdfast.NotificationPaid, "Season ticket\nKiel Seals\n"+next)
	wantEntries := func(what string, calendar []byte) {
		t.Helper()
		if uids := regexp.MustCompile(`UID:\w+`).FindAll(calendar, -1); string(bytes.Join(uids, nil)) != "UID:firstUID:secondUID:third" {
			t.Errorf("%s has the entries %q, want one for each game", what, uids)
		}
	}
	wantEntries("the email", email.Calendar)
	wantEntries("the calendar file", b.Get(s.Frontend, "/e/abo/calendar.ics").Want(200).Body)

	webtest.StaffCall(s, organizer.Refund, organizer.RefundRequest{OrderAction: s.Action(order), All: true})
	emails, _ = s.Settle()
	withdrawn := webtest.WantEmail(t, emails, holdfast.NotificationRefunded).Calendar
	wantEntries("the refund's email", withdrawn)
	if !bytes.Contains(withdrawn, []byte("METHOD:CANCEL")) {
		t.Errorf("the refund leaves the games in the calendar:\n%s", withdrawn)
	}
}

func TestASeasonThatHasBegunGoesByItsNextGame(t *testing.T) {
	soak.Parallel(t)
	s := webtest.NewFullShop(t, titledClubFile)
	b := webtest.NewBrowser(t)
	buySeatOf(s, b, "abo", 4)
	buySeatOf(s, b, "second", 5)
	s.Settle()
	g := s.Cluster
	g.Clock.Advance(time.Date(2091, 9, 9, 12, 0, 0, 0, time.UTC).Sub(g.Clock.Now()))
	g.Shards.SetWall(g.Clock.Now())
	g.Shards.Advance(time.Second)

	box := &webtest.Mailbox{}
	later := g.Serve(s.Bank.Configure, webtest.WithEmail(box), func(c *frontend.Config) { c.Persons = s.Vault })
	fan := webtest.NewBrowser(t)
	webtest.Until(t, "the season has one game left", func() bool { return fan.Get(later, "/e/abo").Has("covers 1 of the 3 games") })
	fan.Get(later, "/e/abo").WantText("1 game on 15 September 2091", "€50.00").WantNoText("Seals v Bears", "€100.00")
	// The second game counts as going on until a day after its start.
	mine := fan.SignInToMyTickets(later, box, "/find", "ann@example.org")
	wantInOrder(t, "My tickets", mine.Body, "Seals v Foxes · Kiel Seals", "Season ticket · Kiel Seals", "Next game: Seals v Sharks")
}

func TestSeasonTicketsAreImportedAndSoldByStaff(t *testing.T) {
	t.Parallel()
	s := webtest.NewFullShop(t, titledClubFile)
	sell := func(event, seat string) organizer.Order {
		return webtest.StaffCall(s, organizer.Sell, organizer.SellRequest{EventAction: organizer.EventAction{Event: event},
			Selection: organizer.Selection{Seats: []string{seat}}, By: "cash"})
	}
	sell("second", "Stand/A/2")
	if order := s.Order(sell("abo", "Stand/B/1").Order); order.Amount.AmountMinor != 10_000 {
		t.Errorf("the box office has sold the season for %s", order.Amount)
	}
	columns := []string{"code=", "starts=date"}
	in := organizer.ImportRequest{EventRef: organizer.EventRef{Event: "abo"}, Columns: columns, Data: []byte(
		"id,name,email,date,section,row,seat\n1,Ann,ann@example.org,2091-09-08,Stand,A,1\n2,Bob,bob@example.org,2091-09-08,Stand,A,2\n")}
	var result organizer.ImportResult
	for _, in.DryRun = range []bool{true, false} {
		result = webtest.StaffCall(s, organizer.ImportTickets, in)
		if result.Added != 1 || len(result.Problems) != 1 || !strings.Contains(result.Problems[0].Message, "for Seals v Foxes · Saturday") {
			t.Fatalf("dry run %t: %+v, want one ticket and a conflict that names the game", in.DryRun, result)
		}
	}
	wantSold := func(when string, want int) {
		t.Helper()
		if sold := webtest.StaffCall(s, organizer.GetEvent, organizer.EventRef{Event: "third"}).Total.Sold; sold != want {
			t.Errorf("%s a game has sold %d seats, want %d", when, sold, want)
		}
	}
	wantSold("after the import", 2)
	webtest.StaffCall(s, organizer.UndoImport, organizer.ImportUndoing{ImportRef: organizer.ImportRef{EventRef: in.EventRef, Import: result.Import}})
	wantSold("after undoing it", 1)

	// The season starts with its first game, and must not compete with it for a line of that day.
	single := organizer.ImportRequest{EventRef: organizer.EventRef{Event: "third"}, Columns: columns,
		Data: []byte("id,date,section,row,seat\n9,2091-09-01 19:00,Stand,A,9\n")}
	if dates := webtest.StaffCall(s, organizer.ImportTickets, single).Dates; len(dates) != 1 || dates[0].Event != "first" {
		t.Errorf("a single ticket was imported into %+v", dates)
	}
	statement := webtest.StaffCall(s, organizer.GetStatement, organizer.StatementRequest{EventRef: in.EventRef, Dates: "all"})
	if statement.Title != "Kiel Seals" || statement.Capacity != 60 || statement.RevenueMinor != 13_000 {
		t.Errorf("the statement of %q has the capacity %d and the revenue %d", statement.Title, statement.Capacity, statement.RevenueMinor)
	}
}

func TestTheSeasonReportShowsWhatImportedTicketsHaveCost(t *testing.T) {
	t.Parallel()
	s := webtest.NewFullShop(t, gamesFile)
	season := organizer.SeasonReportRequest{EventRef: organizer.EventRef{Event: "season"}}
	webtest.StaffCall(s, organizer.ImportTickets, organizer.ImportRequest{EventRef: season.EventRef,
		Data: []byte("code,section,row,seat,price\nOLD-0001,Stand,A,1,80.00\n")})
	webtest.StaffCall(s, organizer.ImportTickets, organizer.ImportRequest{EventRef: organizer.EventRef{Event: "third"},
		Data: []byte("code,section,row,seat,price\nOLD-0002,Stand,A,2,50.00\n")})
	figures := webtest.StaffCall(s, organizer.GetSeasonReport, season)
	headings, rows := report.SeasonLines(&figures, locale.English)
	got := strings.Join(slices.Concat(headings[7:], rows[2][7:], rows[3][7:]), "|")
	if want := "Average price|Revenue|Deferred|Sold elsewhere|€45.00|€0.00|€0.00|€90.00|€32.50|€0.00|€0.00|€130.00"; got != want {
		t.Errorf("the last game and the total are\n%s, want\n%s", got, want)
	}
}

func TestASeasonSellsThroughItsWaitingRoom(t *testing.T) {
	t.Parallel()
	file, err := eventfile.Parse("club", []byte(strings.Replace(titledClubFile, "organization: acme", "queue: {}", 1)))
	if err != nil {
		t.Fatal(err)
	}
	g := webtest.NewEmptyCluster(t, testcluster.Config{})
	for _, spec := range file.Events() { // the season is last
		g.Event = g.Load(spec)
	}
	f := g.Serve(webtest.NewBank(g).Configure)
	b := webtest.NewBrowser(t)
	b.RequestHold(f, webtest.BestSeats(1)).Want(http.StatusForbidden)
	b.Join(f)
	b.Get(f, "/e/abo/queue").WantText("Season ticket", "Kiel Seals", "3 games from")
	f.Draw()
	f.Admit(1)
	b.Poll(f)
	b.Hold(f, webtest.BestSeats(1))
	b.Get(f, "/e/abo/checkout").Want(200).WantText("Season ticket", "3 games from", "€100.00")
}
