package frontend_test

import (
	"fmt"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/testkit/webtest"
	"github.com/holdfast-db/holdfast/internal/web/checkouthttp"
	"github.com/holdfast-db/holdfast/internal/web/orders"
)

// gamesFile has a season whose 100.00 split into 25.00, 25.00 and 50.00.
const gamesFile = `name: wolves
title: Wolves
organization: acme
currency: eur
venue: {name: Ice Arena, time_zone: UTC}
checkout: {mode: test, account: acct_sandbox, tax: {percent: 7, included: true}}
transfers: {enabled: true}
resale: {enabled: true}
tiers: [{name: Seats, price: '30.00'}]
sections: [{name: Stand, tier: Seats, rows: "A-B x 10"}]
dates:
  - {name: first, starts: '2091-09-12 19:00'}
  - {name: second, starts: '2091-09-19 19:00'}
  - {name: third, starts: '2091-09-26 19:00', prices: {Seats: '60.00'}}
seasons: [{name: season, title: Season ticket, prices: {Seats: '100.00'}}]
`

// allocatedGamesFile keeps row A for the season until two days before each game, and has a terrace that the season does not sell.
var allocatedGamesFile = strings.NewReplacer(
	"tiers: [", "allocations: [{name: Abo, seats: [{section: Stand, rows: A}], release: 2d before start}]\ntiers: [{name: Standing, price: '9.00'}, ",
	`x 10"}]`, `x 10"}, {name: Terrace, tier: Standing, capacity: 50}]`,
	"prices: {Seats: '100.00'}", "allocation: Abo, prices: {Seats: '100.00', Standing: '20.00'}",
).Replace(gamesFile)

// gamesShop is a club from which Ann has bought a season ticket for the first seat.
type gamesShop struct {
	*webtest.FullShop
	ann         *webtest.Browser
	order, link string
}

func newGamesShop(t *testing.T) *gamesShop { return newGamesShopOf(t, gamesFile) }

func newGamesShopOf(t *testing.T, file string) *gamesShop {
	s := &gamesShop{FullShop: webtest.NewFullShop(t, file), ann: webtest.NewBrowser(t)}
	webtest.StaffCall(s.FullShop, organizer.OpenSale, organizer.EventAction{Event: "season"})
	s.order = s.buyFirstSeat(s.ann, "season", "ann@example.org")
	s.link = s.Link(s.order)
	s.Settle()
	return s
}

func (s *gamesShop) buyFirstSeat(b *webtest.Browser, event, address string) string {
	h := b.API(s.Frontend, "POST", "/api/v1/events/"+event+"/holds", webtest.TheSeats(0)).Want(201).Hold()
	s.Bank.Pay(b.Checkout(s.Frontend, h, checkouthttp.CheckoutRequest{Email: address, Name: "Ann"}).ClientSecret, "pm_card_visa")
	order := b.Confirm(s.Frontend, h).WantPayment("sold").Order
	b.AwaitOrder(s.Frontend, order, "paid")
	return order
}

func (s *gamesShop) games(link string) []orders.GameResponse {
	var out orders.GamesResponse
	webtest.NewBrowser(s.T).API(s.Frontend, "GET", webtest.APIOf(link, "/tickets/1/games"), nil).Want(200).Into(&out)
	return out.Games
}

func (s *gamesShop) wantStates(link string, want ...string) {
	s.T.Helper()
	var states []string
	for _, g := range s.games(link) {
		states = append(states, g.State)
	}
	if !slices.Equal(states, want) {
		s.T.Errorf("the games are %q, want %q", states, want)
	}
}

// press posts a form of a game's page, and returns the list of games that follows.
func (s *gamesShop) press(b *webtest.Browser, link, game string, fields url.Values) webtest.Response {
	page := webtest.Below(link, "/tickets/1/games/"+game)
	list := webtest.Below(link, "/tickets/1/games")
	b.Form(s.Frontend, page, page, fields).WantRedirect(list)
	return b.Get(s.Frontend, list)
}

// emailTo returns the one email to an address, and the path of its link.
func (s *gamesShop) emailTo(emails []webtest.SentEmail, address string, texts ...string) (link string) {
	s.T.Helper()
	emails = slices.DeleteFunc(slices.Clone(emails), func(m webtest.SentEmail) bool { return m.To.Email.String() != address })
	if len(emails) != 1 {
		s.T.Fatalf("%s has got %d emails, want 1", address, len(emails))
	}
	m := emails[0].Message
	for _, text := range texts {
		if !strings.Contains(m.Subject+"\n"+m.Text, text) {
			s.T.Errorf("the email to %s lacks %q:\n%s\n%s", address, text, m.Subject, m.Text)
		}
	}
	return regexp.MustCompile(`/o/\S+`).FindString(m.Text)
}

func TestAHolderPassesOnAndGivesBackGames(t *testing.T) {
	t.Parallel()
	s := newGamesShop(t)
	s.ann.Get(s.Frontend, s.link).WantText("/tickets/1/games?t=")
	s.ann.Get(s.Frontend, webtest.Below(s.link, "/tickets/1/games")).WantText("On your season ticket", "Pass on", "Give back")
	s.ann.Get(s.Frontend, webtest.Below(s.link, "/tickets/1/games/third")).WantText("This changes only this game", "€50.00")
	stranger := webtest.NewBrowser(t)
	stranger.API(s.Frontend, "POST", webtest.APIOf(s.link, "/tickets/1/games/first/return"), nil).WantError(403, "verification_required")
	s.ann.API(s.Frontend, "POST", webtest.APIOf(s.link, "/tickets/1/games/season/return"), nil).Want(404)
	s.ann.API(s.Frontend, "POST", webtest.APIOf(s.link, "/tickets/1/games/first/transfer"), orders.TransferRequest{Email: "ben"}).Want(400)
	s.wantStates(s.link, "covered", "covered", "covered")

	s.press(s.ann, s.link, "first", url.Values{"action": {"transfer"}, "email": {"ben@example.org"}}).WantText("Transfer pending")
	emails, _ := s.Settle()
	s.emailTo(emails, "ann@example.org", "Your separate ticket", "Cancelled or separate games: −€25.00")
	s.emailTo(emails, "ben@example.org", "is being transferred to you")
	s.press(s.ann, s.link, "first", url.Values{"action": {"cancel-transfer"}}).WantText("Show its separate ticket")
	own, _ := url.Parse(s.games(s.link)[0].URL)
	stranger.Get(s.Frontend, own.RequestURI()).WantText("use this ticket instead of a season ticket", "data-code=")

	s.ann.API(s.Frontend, "POST", webtest.APIOf(s.link, "/tickets/1/games/third/return"), nil).Want(204)
	s.wantStates(s.link, "own_ticket", "covered", "returned")
	s.Settle()
	s.buyFirstSeat(webtest.NewBrowser(t), "third", "cem@example.org")
	emails, _ = s.Settle()
	s.emailTo(emails, "ann@example.org", "Your refund", "€50.00")
	s.wantStates(s.link, "own_ticket", "covered", "refunded")
	s.Dashboard(s.order).WantText("Single games", "From a season ticket", "A game was taken off the season ticket")
}

func TestAHolderLearnsWhenAReturnedSeatGoesOnSale(t *testing.T) {
	t.Parallel()
	s := newGamesShopOf(t, allocatedGamesFile)
	const when = "This seat does not go on sale until Monday, 24 September 2091, 19:00."
	game := webtest.Below(s.link, "/tickets/1/games/third")
	s.ann.Get(s.Frontend, game).WantText(when)
	s.press(s.ann, s.link, "third", url.Values{"action": {"return"}}).WantNoText("is on sale")
	s.ann.Get(s.Frontend, game).WantText(when, "Take it back").WantNoText("is on sale")
	webtest.NewBrowser(t).API(s.Frontend, "POST", "/api/v1/events/third/holds", webtest.TheSeats(0)).WantError(403, "seat_restricted")

	public := newGamesShop(t)
	public.ann.Get(public.Frontend, webtest.Below(public.link, "/tickets/1/games/third")).WantText("Return it").WantNoText("on sale until")
}

func TestASeasonListsOnlyThePricesThatItSells(t *testing.T) {
	t.Parallel()
	s := newGamesShopOf(t, allocatedGamesFile)
	s.ann.Get(s.Frontend, "/e/season").WantText("€100.00").WantNoText("€20.00")
	s.ann.Get(s.Frontend, "/e/first/dates").WantText("€100.00", "€9.00").WantNoText("€20.00")
}

func TestAFriendWhoHoldsASeasonTicketGivesBackAGame(t *testing.T) {
	t.Parallel()
	s := newGamesShop(t)
	s.ann.API(s.Frontend, "POST", webtest.APIOf(s.link, "/tickets/1/transfer"), orders.TransferRequest{Email: "ben@example.org"}).Want(204)
	emails, _ := s.Settle()
	ben := webtest.NewBrowser(t)
	ben.Header.Set("Authorization", "Visitor "+strings.Repeat("ab", 32))
	accept := strings.Replace(s.emailTo(emails, "ben@example.org"), "/o/", "/api/v1/orders/", 1)
	ben.API(s.Frontend, "POST", accept, orders.AcceptRequest{Name: "Ben"}).Want(200)
	emails, _ = s.Settle()
	link := s.emailTo(emails, "ben@example.org")
	s.ann.API(s.Frontend, "POST", webtest.APIOf(s.link, "/tickets/1/games/first/return"), nil).WantError(409, "transferred")

	ben.API(s.Frontend, "POST", webtest.APIOf(link, "/verification"), orders.VerificationRequest{Email: "ben@example.org"}).Want(204)
	emails, _ = s.Settle()
	code := "&code=" + webtest.CodeIn(emails[0].Message.Text)
	ben.API(s.Frontend, "POST", webtest.APIOf(link, "/tickets/1/games/first/return")+code, nil).Want(204)
	emails, _ = s.Settle()
	s.emailTo(emails, "ben@example.org", "Hello Ben", "any refund goes to the person who bought")
	ben.API(s.Frontend, "POST", webtest.APIOf(link, "/tickets/1/games/first/take-back")+code, nil).Want(204)
	game := s.games(link)[0]
	if game.State != "own_ticket" || game.ShareMinor != 0 {
		t.Errorf("Ben sees %+v, want his own ticket without its price", game)
	}
	own, _ := url.Parse(game.URL)
	ben.Get(s.Frontend, own.RequestURI()).WantText("Ben", "data-code=")
	s.Settle()

	webtest.StaffCall(s.FullShop, organizer.CancelEvent, organizer.Cancellation{EventAction: organizer.EventAction{Event: "third"}, Confirm: true})
	emails, _ = s.Settle()
	s.emailTo(emails, "ann@example.org", "€50.00")
	s.emailTo(emails, "ben@example.org", "is cancelled", "Any refund goes to the person who bought the season ticket.")
}

func TestACancelledOrPostponedGameReachesItsSeasonTickets(t *testing.T) {
	t.Parallel()
	s := newGamesShop(t)
	cancellation := organizer.Cancellation{EventAction: organizer.EventAction{Event: "second"}, Text: "The ice has melted.", Confirm: true}
	preview := webtest.StaffCall(s.FullShop, organizer.PreviewCancellation, cancellation)
	if preview.SeasonTickets != 1 || preview.Refund.AmountMinor != 2500 || !strings.Contains(preview.Text, "The ice has melted.") {
		t.Errorf("the preview is %+v, want one season ticket, its share and the email", preview)
	}
	if !strings.Contains(preview.Change, "Season tickets stay valid for their other games") {
		t.Errorf("the preview says %q, as if season tickets were refunded whole", preview.Change)
	}
	webtest.StaffCall(s.FullShop, organizer.CancelEvent, cancellation)
	emails, hooks := s.Settle()
	s.emailTo(emails, "ann@example.org", "19 September 2091 is cancelled", "The ice has melted.", "€25.00", "stays valid for the other games")
	if !strings.Contains(fmt.Sprint(hooks), holdfast.NotificationGameCancelled.String()) {
		t.Errorf("no webhook tells of the cancelled game: %+v", hooks)
	}
	s.ann.Get(s.Frontend, s.link).WantText("Cancelled or separate games", "€75.00")
	s.Owner.Get(s.Frontend, "/dashboard/events/season/reports/statement").WantText("Deferred revenue: games to come", "€75.00")
	s.Owner.Get(s.Frontend, "/dashboard/events/third/reports/statement").WantText("Shares of season tickets (1)", "€50.00")

	postponement := organizer.Postponement{EventAction: organizer.EventAction{Event: "first"}, Starts: "2091-09-13 18:00", Confirm: true}
	webtest.StaffCall(s.FullShop, organizer.PostponeEvent, postponement)
	emails, _ = s.Settle()
	s.emailTo(emails, "ann@example.org", "New date for", "13 September 2091", "Your season ticket is valid for it.")
}

func TestStaffChangeAGameForACaller(t *testing.T) {
	t.Parallel()
	s := newGamesShop(t)
	page := "/dashboard/events/season/orders/" + s.order + "/games"
	post := func(game, action string) webtest.Response {
		fields := url.Values{"ticket": {"1"}, "game": {game}, "action": {action}, "email": {"ben@example.org"}}
		return s.Owner.Form(s.Frontend, page, page, fields)
	}
	games := s.games(s.link)
	s.Owner.Get(s.Frontend, page).WantText("Pass on", "Give back for resale", "Reseat", "Refund €50.00 now")
	post(games[0].EventID, "transfer").WantRedirect(page + "?ticket=1")
	post(games[2].EventID, "refund").WantRedirect(page + "?ticket=1")
	if to := post(games[1].EventID, "detach").Header.Get("Location"); !strings.HasSuffix(to, "/reseat") {
		t.Errorf("reseating a game leads to %q", to)
	}
	s.wantStates(s.link, "transfer_pending", "own_ticket", "refunded")
	figures := webtest.StaffCall(s.FullShop, organizer.GetSeasonReport, organizer.SeasonReportRequest{EventRef: organizer.EventRef{Event: "season"}})
	want := organizer.GameFigures{SeasonTickets: 2, TicketsMinor: 5000, AveragePriceMinor: 2500, SharesMinor: 5000, RevenueMinor: 5000, DeferredMinor: 5000}
	if figures.Total != want {
		t.Errorf("the board's report has %+v, want %+v", figures.Total, want)
	}

	for field, change := range map[string]organizer.GameChange{
		"game":   {Game: "fourth", Action: "return"},
		"action": {Game: "first", Action: "sell"},
		"email":  {Game: "second", Action: "transfer"},
		"ticket": {Game: "first", Action: "return", Ticket: 2},
	} {
		change.OrderAction = s.Action(s.order)
		if _, err := organizer.ChangeGame.Call(t.Context(), s.Staff, change); err == nil || !strings.Contains(err.Error(), field) {
			t.Errorf("%+v: %v, want an error about the %s", change, err, field)
		}
	}
}
