package frontend_test

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"io"
	"net/url"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/grpc"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/client/email"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/frontend"
	"github.com/holdfast-db/holdfast/internal/process/httpcache"
	"github.com/holdfast-db/holdfast/internal/process/secretfile"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
	"github.com/holdfast-db/holdfast/internal/store/person"
	"github.com/holdfast-db/holdfast/internal/testkit/soak"
	"github.com/holdfast-db/holdfast/internal/testkit/webtest"
	"github.com/holdfast-db/holdfast/internal/web/clustersecret"
	"github.com/holdfast-db/holdfast/internal/web/seatwish"
	"github.com/holdfast-db/holdfast/internal/web/shop"
)

func withIdentity(identity eventspec.Identity) func(*eventspec.Spec) {
	return func(spec *eventspec.Spec) { spec.Queue = eventspec.QueueRules{Enabled: true, Identity: identity} }
}

func TestBallotFromEntryToTicketsWithoutJavaScript(t *testing.T) {
	spec := webtest.PricedSpec()
	spec.AddAddOn("Parking", 800, 3, 2)
	s := webtest.NewBallotShop(t, nil, spec)
	b := webtest.NewBrowser(t)
	s.Page(b, "/ballot").WantText("Enter the ballot", "Send me a code").WantNoText(`id="enter"`)
	s.Submit(b, "count=2").WantRedirect("/e/evening/ballot")
	s.Page(b, "/ballot").WantText("Please confirm your email address first")
	s.Submit(b, "action=link&email=ann@example.org").WantRedirect("/e/evening/ballot")
	b.Get(s.Frontend, s.Mailbox.Link(0)).WantRedirect("/e/evening/ballot")

	// A refused wish stays in the form.
	s.Submit(b, "count=2&wheelchairs=1&section=1").Want(200).WantText("not on sale", `value="1" data-from="0" selected`)
	s.Submit(b, "count=2&together=1&section=0&section=0&section=&anywhere=1&date=evening&price=9000").Want(303)
	s.Page(b, "/ballot").WantText("You're in the ballot", "We have emailed you a receipt", "2 tickets, next to each other",
		"Parkett · otherwise any other", "€90.00")
	receipt := s.Entry(b).Receipt
	s.Page(b, "/ballot/receipt.json").WantText(receipt)
	s.AwaitEmail("ann@example.org", "Tickets: 2 tickets", "attached: "+receipt, "/e/evening/ballot")

	s.Seal()
	digest := s.Cluster.Ballot().Digest
	s.Page(b, "/ballot").WantText("The draw takes place on", hex.EncodeToString(digest[:]), `http-equiv="refresh"`,
		"What this check does not prove").WantNoText(`id="enter"`)
	s.Submit(b, "count=1").Want(303)
	s.Page(b, "/ballot").WantText("not open for entries", "2 tickets")

	s.Decide()
	s.Page(b, "/ballot").WantText("You've won tickets", "Parkett, row 1", "Reserved for you until").WantNoText("countdown", "refresh\"")
	s.Submit(b, "action=buy").WantRedirect("/e/evening/checkout")
	s.Page(b, "/checkout").WantText("Reserved for you until", "Decline the tickets", `value="ann@example.org"`).
		WantNoText("Change seats", `id="timer"`)
	pay := func() {
		fields := url.Values{"email": {"ann@example.org"}, "name": {"Ann"}, "action": {"pay"}, "add-on-4": {"1"}}
		b.Form(s.Frontend, "/e/evening/checkout", "/e/evening/checkout", fields)
	}
	pay() // it shows the total with the parking
	pay()
	s.Bank.Pay(s.Page(b, "/checkout").Find(webtest.ClientSecretField), "pm_card_visa")
	order := b.Get(s.Frontend, "/e/evening/checkout").Want(303).Header.Get("Location")
	b.Get(s.Frontend, order).Want(200).WantText("Parkett", "Parking")
	s.Page(b, "/ballot").WantText("Your purchase is complete", "We have emailed your tickets")
}

func TestBallotOffersReturnedSeatsToTheNextEntry(t *testing.T) {
	s := webtest.NewBallotShop(t, nil, webtest.PairSpec("evening"))
	winner, loser := s.WinnerAndLoser()
	s.Page(loser, "/ballot").WantText("You did not win tickets", "position 2 of 2", "still on the waitlist")
	s.Call(loser, "POST", "/offer", nil).WantError(409, "no_ballot_offer")

	s.Submit(winner, "action=decline").WantRedirect("/e/evening/ballot")
	s.Page(winner, "/ballot").WantText("Your offer has ended")
	s.Cluster.Shards.Advance(time.Second)
	s.Page(loser, "/ballot").WantText("Tickets have become available for you", "Stalls, row 1, seat 2")
	if offer := s.Entry(loser).Offer; offer.Won || offer.Event != "evening" || offer.DeadlineMs < s.Cluster.Clock.Now().UnixMilli() {
		t.Errorf("the offer: %+v", offer)
	}
	hold := s.Call(loser, "POST", "/offer", nil).Want(200).Hold()
	loser.API(s.Frontend, "PATCH", "/api/v1/holds/"+hold.ID, webtest.BestSeats(1)).WantError(403, "ballot_only")
	if loser.Checkout(s.Frontend, hold, webtest.AnnsDetails).Order == "" || s.Entry(loser).State != "bought" {
		t.Errorf("after the checkout: %+v", s.Entry(loser))
	}
}

// The link in a winner's email works in any browser that has confirmed the winner's address, and in no other.
func TestBallotOfferOpensByItsLink(t *testing.T) {
	s := webtest.NewBallotShop(t, nil, webtest.PairSpec("evening"))
	winner, loser := s.WinnerAndLoser()
	id, err := holdfast.ParseHoldID(s.Call(winner, "POST", "/offer", nil).Want(200).Hold().ID)
	must(t, err)
	link := s.Config.Secret.OfferPath(s.Cluster.Event, id)
	_, token, _ := strings.Cut(link, "?t=")
	for _, other := range []*webtest.Browser{webtest.NewBrowser(t), loser} {
		other.Form(s.Frontend, link, "/e/evening/offer", url.Values{"t": {token}}).WantRedirect("/e/evening/ballot")
		s.Page(other, "/ballot").WantText("Only the winner can buy these tickets")
		other.API(s.Frontend, "GET", "/api/v1/holds/"+id.String(), nil).WantNoText("Stalls")
	}
	phone := s.Visitor(s.Addresses[winner])
	open := func() {
		phone.Form(s.Frontend, link, "/e/evening/offer", url.Values{"t": {token}}).WantRedirect("/e/evening/waitlist")
	}
	open()
	s.Page(phone, "/waitlist").WantText("Reserved for you until", "Decline the tickets").WantNoText("countdown", "Join the waitlist")
	s.Page(phone, "").WantText("Reserved for you until", "Go to checkout").WantNoText(`id="timer"`)
	s.Page(winner, "/ballot").WantText("You've won tickets")

	phone.Form(s.Frontend, "/find", "/e/evening/release", nil).WantRedirect("/e/evening/seats")
	phone.Get(s.Frontend, "/e/evening/seats").WantRedirect("/e/evening/ballot")
	s.Page(phone, "/ballot").WantText("Your seats were released")
	open()
	phone.Get(s.Frontend, "/e/evening/waitlist").WantRedirect("/e/evening/ballot")
	s.Page(phone, "/ballot").WantText(`class="notice warn"`)
}

func TestOnePersonHasOneBallotEntry(t *testing.T) {
	for _, identity := range []eventspec.Identity{eventspec.Anonymous, eventspec.ByLink} {
		s := webtest.NewBallotShop(t, withIdentity(identity), webtest.PricedSpec())
		laptop := s.Visitor("ann@example.org")
		phone := s.Visitor("ANN@example.org")
		s.Put(laptop, webtest.TwoTickets, "").Want(200)
		s.Put(phone, seatwish.Wish{Count: 3}, "").Want(200)
		if entry := s.Entry(laptop); entry.Wish.Count != 3 || entry.Ballot.Entries != 1 {
			t.Errorf("after a change in another browser: %+v; want entry.Wish.Count = 3, entry.Ballot.Entries = 1",
				entry)
		}
		s.AwaitEmail("ann@example.org", "3 tickets")

		s.Submit(phone, "action=leave").Want(303)
		s.Call(laptop, "GET", "/entry", nil).Want(404)
		s.Call(laptop, "DELETE", "/entry", nil).Want(204)
		s.Put(laptop, webtest.TwoTickets, "").Want(200)
		s.Decide()
		first := s.Call(laptop, "POST", "/offer", nil).Want(200).Hold()
		second := s.Call(phone, "POST", "/offer", nil).Want(200).Hold()
		if first.ID != second.ID || phone.Checkout(s.Frontend, second, webtest.AnnsDetails).ClientSecret == "" {
			t.Errorf("the browsers got the holds %s and %s", first.ID, second.ID)
		}
	}
}

func TestBallotEntriesArePrivate(t *testing.T) {
	s := webtest.NewBallotShop(t, nil, webtest.PairSpec("evening"))
	ann := s.Visitor("ann@example.org")
	s.Put(ann, webtest.TwoTickets, "").Want(200)
	receipt := s.Entry(ann).Receipt
	s.Decide()
	stranger := webtest.NewBrowser(t)
	other := s.Visitor("ben@example.org")
	for _, c := range []struct {
		method, path         string
		ofStranger, ofOthers int
	}{{"GET", "/entry", 401, 404}, {"PUT", "/entry", 401, 409}, {"DELETE", "/entry", 401, 204}, {"POST", "/offer", 401, 409}} {
		s.Call(stranger, c.method, c.path, shop.EnterBallotRequest{Wish: webtest.TwoTickets}).Want(c.ofStranger)
		s.Call(other, c.method, c.path, shop.EnterBallotRequest{Wish: webtest.TwoTickets}).Want(c.ofOthers)
	}
	for _, b := range []*webtest.Browser{stranger, other} {
		s.Submit(b, "action=decline").Want(303)
		s.AwaitPage(b, "/ballot", "has been drawn").WantNoText("ann@", "row 1")
		b.Get(s.Frontend, "/e/evening/ballot/receipt.json").WantNoText(receipt)
	}
	s.Call(stranger, "GET", "/record", nil).Want(200).WantText(receipt).WantNoText("example.org")
	if entry := s.Entry(ann); entry.State != "offered" {
		t.Errorf("others have changed the entry: %+v, want entry.State = %q", entry, "offered")
	}
}

// An entry stores an address and a language, once. An account without a confirmed address is asked for one.
func TestBallotEntryOfAnAccount(t *testing.T) {
	provider := webtest.NewIssuer(t)
	s := webtest.NewBallotShop(t, withIdentity(eventspec.ByAccount), webtest.VenueSpec("evening"))
	keys := &webtest.CountedKeys{Store: person.StoreOf(s.Cluster.Client)}
	s = s.Another(func(c *frontend.Config) {
		provider.Configure(c)
		c.Persons = person.NewVault(person.RandomMasterKeys(), keys)
	})
	b := s.Visitor("ann@example.org") // the event does not take a confirmed address for an account
	s.Put(b, webtest.TwoTickets, "").WantError(401, "identity_required")
	s.Page(b, "/ballot").WantText("/signin/oidc?to=%2Fe%2Fevening%2Fballot")
	provider.SignIn(b, s.Frontend)
	s.Page(b, "/ballot?lang=de").WantText(`id="link-email"`).WantNoText(`id="enter"`)
	s.Put(b, webtest.TwoTickets, "").Want(401)
	s.Submit(b, "action=link&email=ann@example.net").Want(303)
	code := url.Values{"code": {webtest.CodeIn(s.AwaitEmail("ann@example.net"))}, "to": {"/e/evening/ballot"}}
	b.Form(s.Frontend, "/e/evening/ballot", "/signin/code", code).WantRedirect("/e/evening/ballot")
	s.Submit(b, "count=2").Want(303)
	s.Page(b, "/ballot").WantText("Sie nehmen an der Verlosung teil", "2 Tickets, auch getrennt")
	s.Submit(b, "count=1&email=eve@example.net").Want(303)
	s.AwaitEmail("ann@example.net", "Tickets: 1 Ticket", "angehängten Beleg")

	request := query.PersonsOfRequest{EmailHash: s.Config.Persons.EmailHash("", email.MustParse("ann@example.net"))}
	pages, err := conn.AllPages(t.Context(), s.Cluster.Client, s.Cluster.Event, query.PersonsOf, request)
	must(t, err)
	stored, _, err := s.Config.Persons.Lookup(t.Context(), person.StoreOf(s.Cluster.Client), s.Cluster.Event, pages[0][0].Hold)
	must(t, err)
	if stored != (person.Person{Email: email.MustParse("ann@example.net"), Language: "de"}) || keys.Put.Load() != 1 {
		t.Errorf("%d keys were stored, and the address %s in %q", keys.Put.Load(), stored.Email, stored.Language)
	}
}

func TestBallotOfATour(t *testing.T) {
	date := func(name string, days int) eventspec.Spec {
		spec := webtest.PairSpec(name)
		spec.Details.Show = "tour"
		spec.Details.Venue.Name = "Hall of " + name
		spec.Details.Starts.UnixMs = time.Now().AddDate(0, 0, days).UnixMilli()
		return spec
	}
	rostock := date("rostock", 11)
	rostock.Sections = slices.Insert(rostock.Sections, 0, eventspec.Section{Name: "Floor", Tier: eventspec.TierOf(0), Capacity: 9})
	s := webtest.NewBallotShop(t, nil, date("kiel", 10), rostock)
	ann := s.Visitor("ann@example.org")
	s.Page(ann, "/dates").WantText("Enter the ballot", "Ballot open").WantNoText("available")
	s.Page(ann, "/ballot").WantText(`<option value="kiel" selected>`, `<option value="rostock">`)
	s.Put(ann, seatwish.Wish{Count: 2, Dates: []string{"hamburg"}}, "").Want(400).WantText("wish.dates")
	s.Submit(ann, "count=2&together=1&section=0&date=rostock&date=kiel&date=rostock").Want(303)

	// The entry is the same on the other date, where its section has another number.
	var entry shop.BallotEntryResponse
	path := "/api/v1/events/rostock/ballot/entry"
	ann.API(s.Frontend, "GET", path, nil).Want(200).Into(&entry)
	want := seatwish.Wish{Count: 2, Sections: []int{1}, Dates: []string{"rostock", "kiel"}}
	if !reflect.DeepEqual(entry.Wish, want) || !slices.Equal(entry.Ballot.Dates, []string{"kiel", "rostock"}) {
		t.Errorf("on the other date: %+v; want entry.Wish = %+v, entry.Ballot.Dates = %q",
			entry, want, []string{"kiel", "rostock"})
	}
	want.OrAnyDate = true
	ann.API(s.Frontend, "PUT", path, shop.EnterBallotRequest{Wish: want}).Want(200)
	s.AwaitEmail("ann@example.org", "otherwise any other", "/e/rostock/ballot")

	s.Decide()
	s.Page(ann, "/ballot").WantText("You've won tickets", "Hall of rostock", "Stalls, row 1, seat 1")
	s.Submit(ann, "action=buy").WantRedirect("/e/rostock/checkout")
	ann.Get(s.Frontend, "/e/rostock/checkout").Want(200).WantText("Stalls, row 1, seat 1")
}

// Staff find and ban a tout's entries, whichever dates they were made on.
func TestEntriesOnAllDatesShareTheirGroups(t *testing.T) {
	second := webtest.PairSpec("rostock")
	second.Details.Show = "kiel"
	s := webtest.NewBallotShop(t, nil, webtest.PairSpec("kiel"), second)
	for _, date := range []string{"kiel", "rostock"} {
		s.Visitor(date+"@tout.example").API(s.Frontend, "PUT", "/api/v1/events/"+date+"/ballot/entry",
			shop.EnterBallotRequest{Wish: webtest.TwoTickets}).Want(200)
	}
	review, err := conn.Ask(t.Context(), s.Cluster.Client, s.Cluster.Event, query.Review, query.ReviewRequest{})
	must(t, err)
	entries := map[holdfast.TraitKind]int{}
	for _, g := range review.Groups {
		entries[g.Kind] = g.Entries
	}
	if want := (map[holdfast.TraitKind]int{holdfast.Network: 2, holdfast.Domain: 2}); !reflect.DeepEqual(entries, want) {
		t.Errorf("the review's groups have the entries %v, want %v", entries, want)
	}
}

func TestBallotGoesOnWithoutACancelledDate(t *testing.T) {
	soak.Parallel(t)
	second := webtest.PairSpec("rostock")
	second.Details.Show = "kiel"
	s := webtest.NewBallotShop(t, nil, webtest.PairSpec("kiel"), second)
	ann := s.Visitor("ann@example.org")
	s.Put(ann, webtest.TwoTickets, "").Want(200)
	must(t, conn.Of(s.Cluster.Client).Send(t.Context(), s.Cluster.Event, &command.CancelEvent{}))

	webtest.Until(t, "the page leads to the other date", func() bool { return ann.Get(s.Frontend, "/e/kiel/ballot").Status == 303 })
	ann.Get(s.Frontend, "/e/kiel/ballot").WantRedirect("/e/rostock/ballot")
	ann.Get(s.Frontend, "/e/rostock/ballot").Want(200).WantText("all the dates you chose are cancelled", "Change my wish")
}

func TestBallotForHoldersOfACode(t *testing.T) {
	s := webtest.NewBallotShop(t, func(spec *eventspec.Spec) { spec.Phases[0].Audience = eventspec.ForCodes }, webtest.VenueSpec("evening"))
	s.Cluster.PutCode("GOLD", holdfast.CodeTerms{UsesMax: 1})
	ann := s.Visitor("ann@example.org")
	s.Page(ann, "").WantText("Enter the ballot").WantNoText("/e/evening/code")
	s.Put(ann, webtest.TwoTickets, "").WantError(403, "code_required")
	s.Submit(ann, "count=2&code=TIN").Want(200).WantText("not currently valid", `value="TIN"`)
	s.Submit(ann, "count=2&code=GOLD").Want(303)
	s.Page(ann, "/ballot").WantText(`value="GOLD"`)
	s.Put(ann, seatwish.Wish{Count: 1}, "").Want(200) // the browser has kept the code
	s.Put(s.Visitor("ben@example.org"), webtest.TwoTickets, "GOLD").WantError(403, "code_used_up")

	// Guesses are limited for new entries and for changes alike.
	strict := s.Another(withFrontends(60))
	strict.Put(ann, webtest.TwoTickets, "IRON").WantError(403, "code_invalid")
	strict.Put(ann, webtest.TwoTickets, "LEAD").Want(429).WantText("too_many_wrong_codes")
	strict.Put(strict.Visitor("eve@example.org"), webtest.TwoTickets, "ZINC").Want(429).WantText("too_many_wrong_codes")
}

// withFrontends divides the limits that are totals for the site, apart from that on requests.
func withFrontends(count int) func(*frontend.Config) {
	return func(c *frontend.Config) {
		c.Limits = frontend.Limits{Frontends: count, AddressPerSecond: 1e9, AddressBurst: 1e9}
	}
}

func TestBallotForInvitedAddresses(t *testing.T) {
	s := webtest.NewBallotShop(t, func(spec *eventspec.Spec) {
		withIdentity(eventspec.ByLink)(spec)
		spec.Phases[0].Audience = eventspec.ForAddresses
		spec.Phases[0].Addresses = []holdfast.AccessCode{email.MustParse("ann@example.org").AccessCode()}
	}, webtest.VenueSpec("evening"))
	ann := s.Visitor("ann@example.org")
	s.Put(ann, webtest.TwoTickets, "").Want(200)
	s.Put(s.Visitor("eve@example.org"), webtest.TwoTickets, "").WantError(403, "code_invalid")
	s.Decide()
	s.Submit(ann, "action=buy").WantRedirect("/e/evening/checkout")
}

func TestBallotForWheelchairSpaces(t *testing.T) {
	s := webtest.NewBallotShop(t, nil, arenaSpec("handball"))
	b := s.Visitor("ann@example.org")
	s.Page(b, "/ballot").WantText(`name="wheelchairs"`).WantNoText(`name="code"`)
	s.Submit(b, "count=1&wheelchairs=1&together=1").Want(303)
	s.Page(b, "/ballot").WantText("<dt>Wheelchair spaces needed</dt><dd>1</dd>")
	s.Decide()
	s.Page(b, "/ballot").WantText("Block D, row 6, seat 13")
}

func TestBallotForKindsOfTickets(t *testing.T) {
	s := webtest.NewBallotShop(t, nil, festivalSpec())
	b := s.Visitor("ann@example.org")
	b.Get(s.Frontend, "/e/dunes/seats").WantRedirect("/e/dunes/ballot")
	s.Submit(b, "tickets-0=0&tickets-1=0&date=dunes").Want(200).WantText("Choose at least one ticket")
	s.Submit(b, "tickets-0=1&tickets-1=0&tickets-2=2&date=dunes").Want(303)
	s.Page(b, "/ballot").WantText("1 × Pass, 2 × Second day", "<option selected>2</option>")
	s.Decide()
	if hold := s.Call(b, "POST", "/offer", nil).Want(200).Hold(); len(hold.Seats) != 3 {
		t.Errorf("the offer: %+v, want len(hold.Seats) = 3", hold)
	}
}

func TestPagesLeadToTheBallot(t *testing.T) {
	s := webtest.NewBallotShop(t, func(spec *eventspec.Spec) { spec.Phases[0].Opens.UnixMs += 120_000 }, webtest.PairSpec("evening"))
	b := webtest.NewBrowser(t)
	check := func(tag, button string, redirected ...string) {
		t.Helper()
		s.Page(b, "").WantText(tag, button, `href="/e/evening/ballot"`).
			WantNoText("Sold out", "Available", "Choose seats", "waitlist", "On sale")
		b.Get(s.Frontend, "/").WantText(tag).WantNoText("Sold out", "All reserved", "on sale")
		for _, path := range append(redirected, "/queue", "/queue/shared", "/wish", "/waitlist", "/checkout", "/time") {
			b.Get(s.Frontend, "/e/evening"+path).WantRedirect("/e/evening/ballot")
		}
		s.Page(b, "/ballot") // it takes the last notice
	}
	check("Ballot opens soon", "How the ballot works")
	s.Page(b, "/ballot").WantText("The ballot opens on").WantNoText("<form")
	s.Put(s.Visitor("ann@example.org"), webtest.TwoTickets, "").WantError(409, "ballot_not_open")

	s.After(2 * time.Minute)
	check("Ballot open", "Enter the ballot")
	s.Page(b, "/seats").WantText(`data-readonly="ballot"`, "Enter the ballot").WantNoText("Find best seats", "waiting room")
	b.RequestHold(s.Frontend, webtest.BestSeats(1)).WantError(403, "ballot_only")
	b.API(s.Frontend, "POST", "/api/v1/events/evening/waitlist", shop.JoinWaitlistRequest{Wish: seatwish.Wish{Count: 1}, Email: "b@example.org"}).
		WantError(403, "ballot_only")
	var event shop.EventResponse
	b.API(s.Frontend, "GET", "/api/v1/events/evening", nil).Want(200).Into(&event)
	if event.Phases[0].Ballot.ClosesMs != s.Began.Add(webtest.BallotOpenFor).UnixMilli() || event.Phases[1].Ballot != nil {
		t.Errorf("the phases: %+v", event.Phases)
	}

	winner, loser := s.WinnerAndLoser()
	winner.Checkout(s.Frontend, s.Call(winner, "POST", "/offer", nil).Want(200).Hold(), webtest.AnnsDetails)
	webtest.Until(t, "the frontend knows that all is sold", func() bool { return s.CachedEvent().Summary(time.Now()).Stock.Sold == 2 })
	check("Ballot closed", "See the result", "/seats")

	s.After(webtest.GeneralSaleAfter)
	loser = s.Visitor(s.Addresses[loser]) // a sign-in does not last for days
	s.Page(b, "").WantText("Sold out", `<a href="/e/evening/ballot">Result of the ballot: Fan ballot</a>`)
	s.Page(loser, "/ballot").WantText("still on the waitlist")
	s.Submit(loser, "action=leave").Want(303)
	s.Page(loser, "/ballot").WantText("You have left the ballot")
}

func TestBallotsThatGiveNothing(t *testing.T) {
	closeSale := func(s *webtest.BallotShop) {
		must(t, conn.Of(s.Cluster.Client).Send(t.Context(), s.Cluster.Event, &command.SetSale{State: holdfast.SaleClosed}))
		s.Cluster.Shards.Advance(time.Second)
	}
	empty := webtest.NewBallotShop(t, nil, webtest.PairSpec("evening"))
	empty.After(webtest.BallotOpenFor)
	empty.Page(webtest.NewBrowser(t), "/ballot").WantText("Nobody entered").WantNoText("<form", "Download")
	empty.Call(webtest.NewBrowser(t), "GET", "/record", nil).Want(404)

	abandoned := webtest.NewBallotShop(t, nil, webtest.PairSpec("evening"))
	ann := abandoned.Visitor("ann@example.org")
	abandoned.Put(ann, webtest.TwoTickets, "").Want(200)
	closeSale(abandoned)
	abandoned.Page(ann, "/ballot").WantText("ballot was cancelled").WantNoText("Withdraw")

	ended := webtest.NewBallotShop(t, nil, webtest.PairSpec("evening"))
	_, loser := ended.WinnerAndLoser()
	closeSale(ended)
	ended.Page(loser, "/ballot").WantText("The ballot has ended").WantNoText("Leave the waitlist")
}

func TestEarlierBallotStaysReadable(t *testing.T) {
	s := webtest.NewBallotShop(t, func(spec *eventspec.Spec) {
		spec.Phases[1].Ballot.Closes.UnixMs = spec.Phases[1].Opens.UnixMs + time.Hour.Milliseconds()
	}, webtest.PairSpec("evening"))
	_, loser := s.WinnerAndLoser()
	s.After(webtest.GeneralSaleAfter)
	loser = s.Visitor(s.Addresses[loser]) // a sign-in does not last for days
	s.Page(loser, "").WantText("Enter the ballot", `href="/e/evening/ballot?phase=Fan+ballot"`)
	s.Call(loser, "GET", "/entry", nil).Want(404)
	s.Put(loser, webtest.TwoTickets, "").Want(200)
	s.Page(loser, "/ballot?phase=Fan+ballot").WantText("Position in the draw", "receipt.json?phase=Fan+ballot").
		WantNoText(`value="leave"`)
	s.Call(loser, "DELETE", "/entry?phase=Fan+ballot", nil).WantError(409, "ballot_not_open")
	s.Call(loser, "GET", "/entry", nil).Want(200)
	s.Call(loser, "GET", "?phase=None", nil).Want(404)
}

func TestBallotEntriesAreLimited(t *testing.T) {
	s := webtest.NewBallotShop(t, nil, webtest.VenueSpec("evening")).Another(withFrontends(600)) // two entries for a network
	ann := s.Visitor("ann@example.org")
	s.Put(ann, webtest.TwoTickets, "").Want(200)
	s.Put(s.Visitor("ben@example.org"), webtest.TwoTickets, "").Want(200)
	s.Put(s.Visitor("eve@example.org"), webtest.TwoTickets, "").Want(429).WantText("too_many_entries")
	for i := range 9 {
		s.Submit(ann, fmt.Sprint("count=", 3+i%2)).Want(303)
	}
	s.Page(ann, "/ballot").WantText("You can download your receipt below") // three emails were enough
	s.Put(ann, webtest.TwoTickets, "").Want(429).WantText("too_many_entry_changes")

	withoutVault := s.Another(func(c *frontend.Config) { c.Persons = nil })
	eve := withoutVault.Visitor("eve@example.org")
	withoutVault.Page(eve, "/ballot").WantText("cannot take entries").WantNoText(`id="enter"`)
	withoutVault.Put(eve, webtest.TwoTickets, "").WantError(409, "ballot_needs_storage")
}

func TestBallotRecordIsCacheable(t *testing.T) {
	s := webtest.NewBallotShop(t, nil, webtest.PairSpec("evening"))
	for i := range 1500 { // several pages
		s.Cluster.AddEntry(i, holdfast.BallotWish{Count: 2})
	}
	b := webtest.NewBrowser(t)
	s.Call(b, "GET", "/record", nil).Want(404)
	s.Seal()
	awaitState := func(state string) (ballot shop.BallotResponse) {
		webtest.Until(t, "the frontend says "+state, func() bool {
			s.Call(b, "GET", "", nil).Want(200).Into(&ballot)
			return ballot.State == state
		})
		return ballot
	}
	digest := awaitState("sealed").Digest
	path := "/api/v1/events/evening/ballot/record?digest=" + digest
	sealed := b.API(s.Frontend, "GET", path, nil).Want(200)
	if sum := sha256.Sum256(sealed.Body); hex.EncodeToString(sum[:]) != digest || sealed.Header.Get("Cache-Control") == httpcache.Forever {
		t.Errorf("the sealed record has the digest %x, want %s, and the headers %v", sum, digest, sealed.Header)
	}
	b.API(s.Frontend, "GET", path, nil, "If-None-Match", sealed.Header.Get("ETag")).Want(304)
	b.API(s.Frontend, "GET", path+"00", nil).Want(404)

	s.Decide()
	if ballot := awaitState("decided"); ballot.Entries != 1500 || ballot.Winners != 1 || ballot.Waiting != 1499 {
		t.Errorf("the ballot: %+v; want ballot.Entries = 1500, ballot.Winners = 1, ballot.Waiting = 1499", ballot)
	}
	decided := b.API(s.Frontend, "GET", path, nil, "If-None-Match", sealed.Header.Get("ETag")).Want(200).WantText(`{"award"`)
	if control := decided.Header.Get("Cache-Control"); control != httpcache.Forever {
		t.Errorf("the decided record has Cache-Control %q, want %q", control, httpcache.Forever)
	}

	// The cluster's answer breaks off after its first page.
	broken := s.Another(func(c *frontend.Config) { c.Client = s.Cluster.Shards.Client(breakPagedReads) })
	response, err := b.HTTP.Get(broken.URL + path)
	must(t, err)
	defer response.Body.Close()
	if part, err := io.ReadAll(response.Body); err == nil || len(part) == 0 {
		t.Errorf("a broken download ends after %d bytes with the error %v", len(part), err)
	}
}

// breakPagedReads makes a client whose paged reads fail after their first page.
var breakPagedReads = client.WithDialOptions(grpc.WithChainStreamInterceptor(func(ctx context.Context, desc *grpc.StreamDesc,
	cc *grpc.ClientConn, method string, open grpc.Streamer, options ...grpc.CallOption) (grpc.ClientStream, error) {
	stream, err := open(ctx, desc, cc, method, options...)
	if err != nil || !strings.HasSuffix(method, "Reads/Stream") {
		return stream, err
	}
	return &brokenStream{ClientStream: stream}, nil
}))

type brokenStream struct {
	grpc.ClientStream
	hasAnswered bool
}

func (s *brokenStream) RecvMsg(m any) error {
	if s.hasAnswered {
		return io.ErrUnexpectedEOF
	}
	s.hasAnswered = true
	return s.ClientStream.RecvMsg(m)
}

// The frontends' secret was stolen, and is replaced. The master keys stay.
func TestAnEntrantIsTheSamePersonAfterTheSecretIsReplaced(t *testing.T) {
	s := webtest.NewBallotShop(t, nil, webtest.PairSpec("final"))
	s.Put(s.Visitor("ann@example.org"), webtest.TwoTickets, "").Want(200)
	after := s.Another(func(c *frontend.Config) { c.Secret = clustersecret.New(secretfile.Secret{0xEE}) })
	after.Put(after.Visitor("ann@example.org"), webtest.TwoTickets, "").Want(200)
	if entries := s.Cluster.Ballot().Entries; entries != 1 {
		t.Errorf("Ann has %d entries, want 1", entries)
	}
}
