package frontend

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"html"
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
	"github.com/holdfast-db/holdfast/internal/office/eventplan"
	"github.com/holdfast-db/holdfast/internal/process/secretfile"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
	"github.com/holdfast-db/holdfast/internal/store/person"
	"github.com/holdfast-db/holdfast/internal/testkit/testcluster"
	"github.com/holdfast-db/holdfast/internal/web/clustersecret"
	"github.com/holdfast-db/holdfast/internal/web/httpcache"
	"github.com/holdfast-db/holdfast/internal/web/seatwish"
	"github.com/holdfast-db/holdfast/internal/web/shop"
)

// The times of withBallot.
const (
	ballotOpenFor    = time.Hour
	ballotDrawDelay  = 10 * time.Minute
	generalSaleAfter = 5 * 24 * time.Hour
)

// withBallot gives an event a ballot that has just opened, and a general sale after it.
func withBallot(spec eventspec.Spec, now time.Time) eventspec.Spec {
	spec.Phases = []eventspec.Phase{{Name: "Fan ballot"}, {Name: "General sale"}}
	spec.Phases[0].Opens.UnixMs = now.Add(-time.Minute).UnixMilli()
	spec.Phases[0].Ballot.Closes.UnixMs = now.Add(ballotOpenFor).UnixMilli()
	spec.Phases[0].Ballot.DrawDelayMs = uint32(ballotDrawDelay.Milliseconds())
	spec.Phases[1].Opens.UnixMs = now.Add(generalSaleAfter).UnixMilli()
	return spec
}

// pairSpec is an event with two free seats.
func pairSpec(name string) eventspec.Spec {
	return eventspec.Spec{Name: name, Title: "An evening", Currency: "eur", Tiers: []eventspec.Tier{{Name: "A"}},
		Sections: []eventspec.Section{
			{Name: "Stalls", Tier: eventspec.TierOf(0), Rows: []eventspec.Row{{Label: "1", First: 1, Seats: 2}}},
		}}
}

// ballotShop is a frontend for events that share a ballot. It sends email, and takes payments.
type ballotShop struct {
	*testFrontend
	t         *testing.T
	box       *mailbox
	money     *bank
	began     time.Time
	addresses map[*browser]string // of the visitors
}

// newBallotShop adds the phases of withBallot to the specs. Then change, unless it is nil, can alter each.
func newBallotShop(t *testing.T, change func(*eventspec.Spec), specs ...eventspec.Spec) *ballotShop {
	s := &ballotShop{t: t, box: &mailbox{}, began: time.Now(), addresses: map[*browser]string{}}
	g := newEmptyCluster(t, testcluster.Config{Wall: s.began})
	for _, spec := range specs {
		spec = withBallot(spec, s.began)
		if change != nil {
			change(&spec)
		}
		applied, err := eventplan.Put(t.Context(), g.client, spec)
		must(t, err)
		if g.event.ID == 0 {
			g.event = applied.EventRef
		}
	}
	s.money = newBank(g)
	s.testFrontend = g.serve(withEmail(s.box), withPersons, s.money.payments)
	return s
}

func withIdentity(identity eventspec.Identity) func(*eventspec.Spec) {
	return func(spec *eventspec.Spec) { spec.Queue = eventspec.QueueRules{Enabled: true, Identity: identity} }
}

// another starts a second frontend, with another configuration.
func (s *ballotShop) another(change func(*Config)) *ballotShop {
	other := *s
	other.testFrontend = s.g.serve(withEmail(s.box), func(c *Config) { c.Persons = s.cfg.Persons }, change)
	return &other
}

// after sets all clocks to a time after the start of the test.
func (s *ballotShop) after(d time.Duration) {
	to := s.began.Add(d + time.Second)
	s.g.clock.advance(to.Sub(s.g.clock.now()))
	s.g.cluster.SetWall(to)
}

func (g *testCluster) ballot() holdfast.Ballot {
	g.t.Helper()
	ballot, err := conn.Ask(g.t.Context(), g.client, g.event, query.Ballot, query.BallotRequest{})
	must(g.t, err)
	return ballot
}

func (g *testCluster) awaitBallot(state holdfast.BallotState) {
	g.t.Helper()
	until(g.t, "the ballot is "+state.String(), func() bool {
		g.cluster.Advance(time.Millisecond)
		return g.ballot().State == state
	})
}

// addEntry enters the ballot without a frontend.
func (g *testCluster) addEntry(number int, wish holdfast.BallotWish) {
	g.t.Helper()
	unique := [6]byte{byte(number), byte(number >> 8), 1}
	enter := &command.EnterBallot{Wish: wish, Person: []byte("address"),
		Entry: holdfast.NewBallotEntryID(g.event.ID, g.cluster.Wall(), unique)}
	copy(enter.Buyer[:], unique[:])
	must(g.t, conn.Of(g.client).Send(g.t.Context(), g.event, enter))
}

func (s *ballotShop) seal() {
	s.t.Helper()
	s.after(ballotOpenFor)
	s.g.awaitBallot(holdfast.BallotSealed)
}

func (s *ballotShop) decide() {
	s.t.Helper()
	if s.g.ballot().State == holdfast.BallotOpen {
		s.seal()
	}
	s.after(ballotOpenFor + ballotDrawDelay + time.Minute)
	must(s.t, conn.Of(s.g.client).Send(s.t.Context(), s.g.event, &command.DrawBallot{Secret: holdfast.QueueSecret{1}}))
	s.g.awaitBallot(holdfast.BallotDecided)
}

// visitor returns a browser that has confirmed an address.
func (s *ballotShop) visitor(address string) *browser {
	b := newBrowser(s.t)
	b.signInByEmail(s.testFrontend, address)
	s.addresses[b] = address
	return b
}

// page returns a page of the first event, with its texts as people read them.
func (s *ballotShop) page(b *browser, path string) answer {
	s.t.Helper()
	return readable(b.get(s.testFrontend, "/e/"+s.g.event.Name+path).want(200))
}

func readable(a answer) answer {
	a.body = []byte(html.UnescapeString(string(a.body)))
	return a
}

// awaitPage waits until a page has a text. Frontends keep a ballot's public state for a moment.
func (s *ballotShop) awaitPage(b *browser, path, text string) answer {
	s.t.Helper()
	until(s.t, path+" says: "+text, func() bool { return s.page(b, path).has(text) })
	return s.page(b, path)
}

// submit sends a form of the ballot's page. Its fields are given as in an address.
func (s *ballotShop) submit(b *browser, fields string) answer {
	s.t.Helper()
	form, err := url.ParseQuery(fields)
	must(s.t, err)
	return readable(b.form(s.testFrontend, pageWithForm, "/e/"+s.g.event.Name+"/ballot", form))
}

// call sends a request to a path of the API below the first event's ballot.
func (s *ballotShop) call(b *browser, method, path string, body any) answer {
	s.t.Helper()
	return b.api(s.testFrontend, method, "/api/v1/events/"+s.g.event.Name+"/ballot"+path, body)
}

func (s *ballotShop) put(b *browser, wish seatwish.Wish, code string) answer {
	s.t.Helper()
	return s.call(b, "PUT", "/entry", shop.EnterBallotRequest{Wish: wish, Code: code})
}

func (s *ballotShop) entry(b *browser) (entry shop.BallotEntryResponse) {
	s.t.Helper()
	s.call(b, "GET", "/entry", nil).want(200).into(&entry)
	return entry
}

// winnerAndLoser lets two people ask for both seats of pairSpec, and decides the ballot.
func (s *ballotShop) winnerAndLoser() (winner, loser *browser) {
	s.t.Helper()
	ann := s.visitor("ann@example.org")
	ben := s.visitor("ben@example.org")
	s.put(ann, twoTickets, "").want(200)
	s.put(ben, twoTickets, "").want(200)
	s.decide()
	if s.entry(ann).Position == 1 {
		return ann, ben
	}
	return ben, ann
}

// awaitEmail returns the first email that has all of some texts.
func (s *ballotShop) awaitEmail(texts ...string) (found string) {
	s.t.Helper()
	until(s.t, fmt.Sprint("an email has ", texts), func() bool {
		for _, found = range s.box.all() {
			if !slices.ContainsFunc(texts, func(text string) bool { return !strings.Contains(found, text) }) {
				return true
			}
		}
		return false
	})
	return found
}

var twoTickets = seatwish.Wish{Count: 2}

func TestBallotFromEntryToTicketsWithoutJavaScript(t *testing.T) {
	spec := pricedSpec()
	spec.AddAddOn("Parking", 800, 3, 2)
	s := newBallotShop(t, nil, spec)
	b := newBrowser(t)
	s.page(b, "/ballot").wantText("Enter the ballot", "Send me a code").wantNoText(`id="enter"`)
	s.submit(b, "count=2").wantRedirect("/e/evening/ballot")
	s.page(b, "/ballot").wantText("Please confirm your email address first")
	s.submit(b, "action=link&email=ann@example.org").wantRedirect("/e/evening/ballot")
	b.get(s.testFrontend, s.box.link(0)).wantRedirect("/e/evening/ballot")

	// A refused wish stays in the form.
	s.submit(b, "count=2&wheelchairs=1&section=1").want(200).wantText("not on sale", `value="1" data-from="0" selected`)
	s.submit(b, "count=2&together=1&section=0&section=0&section=&anywhere=1&date=evening&price=9000").want(303)
	s.page(b, "/ballot").wantText("You're in the ballot", "We have emailed you a receipt", "2 tickets, next to each other",
		"Parkett · otherwise any other", "€90.00")
	receipt := s.entry(b).Receipt
	s.page(b, "/ballot/receipt.json").wantText(receipt)
	s.awaitEmail("ann@example.org", "Tickets: 2 tickets", "attached: "+receipt, "/e/evening/ballot")

	s.seal()
	digest := s.g.ballot().Digest
	s.page(b, "/ballot").wantText("The draw takes place on", hex.EncodeToString(digest[:]), `http-equiv="refresh"`,
		"What this check does not prove").wantNoText(`id="enter"`)
	s.submit(b, "count=1").want(303)
	s.page(b, "/ballot").wantText("not open for entries", "2 tickets")

	s.decide()
	s.page(b, "/ballot").wantText("You've won tickets", "Parkett, row 1", "Reserved for you until").wantNoText("countdown", "refresh\"")
	s.submit(b, "action=buy").wantRedirect("/e/evening/checkout")
	s.page(b, "/checkout").wantText("Reserved for you until", "Decline the tickets").wantNoText("Change seats", `id="timer"`)
	pay := func() {
		fields := url.Values{"email": {"ann@example.org"}, "name": {"Ann"}, "action": {"pay"}, "add-on-3": {"1"}}
		b.form(s.testFrontend, "/e/evening/checkout", "/e/evening/checkout", fields)
	}
	pay() // it shows the total with the parking
	pay()
	s.money.pay(s.page(b, "/checkout").find(clientSecretField), "pm_card_visa")
	order := b.get(s.testFrontend, "/e/evening/checkout").want(303).header.Get("Location")
	b.get(s.testFrontend, order).want(200).wantText("Parkett", "Parking")
	s.page(b, "/ballot").wantText("Your purchase is complete")
}

func TestBallotOffersReturnedSeatsToTheNextEntry(t *testing.T) {
	s := newBallotShop(t, nil, pairSpec("evening"))
	winner, loser := s.winnerAndLoser()
	s.page(loser, "/ballot").wantText("You did not win tickets", "position 2 of 2", "still on the waitlist")
	s.call(loser, "POST", "/offer", nil).wantError(409, "no_ballot_offer")

	s.submit(winner, "action=decline").wantRedirect("/e/evening/ballot")
	s.page(winner, "/ballot").wantText("Your offer has ended")
	s.g.cluster.Advance(time.Second)
	s.page(loser, "/ballot").wantText("Tickets have become available for you", "Stalls, row 1, seat 2")
	if offer := s.entry(loser).Offer; offer.Won || offer.Event != "evening" || offer.DeadlineMs < s.g.clock.now().UnixMilli() {
		t.Errorf("the offer: %+v", offer)
	}
	hold := s.call(loser, "POST", "/offer", nil).want(200).hold()
	loser.api(s.testFrontend, "PATCH", "/api/v1/holds/"+hold.ID, bestSeats(1)).wantError(403, "ballot_only")
	if loser.checkout(s.testFrontend, hold, annsDetails).Order == "" || s.entry(loser).State != "bought" {
		t.Errorf("after the checkout: %+v", s.entry(loser))
	}
}

// The link in a winner's email works in any browser that has confirmed the winner's address, and in no other.
func TestBallotOfferOpensByItsLink(t *testing.T) {
	s := newBallotShop(t, nil, pairSpec("evening"))
	winner, loser := s.winnerAndLoser()
	id, err := holdfast.ParseHoldID(s.call(winner, "POST", "/offer", nil).want(200).hold().ID)
	must(t, err)
	link := s.cfg.Secret.OfferPath(s.g.event, id)
	_, token, _ := strings.Cut(link, "?t=")
	for _, other := range []*browser{newBrowser(t), loser} {
		other.form(s.testFrontend, link, "/e/evening/offer", url.Values{"t": {token}}).wantRedirect("/e/evening/ballot")
		s.page(other, "/ballot").wantText("Only the winner can buy these tickets")
		other.api(s.testFrontend, "GET", "/api/v1/holds/"+id.String(), nil).wantNoText("Stalls")
	}
	phone := s.visitor(s.addresses[winner])
	open := func() {
		phone.form(s.testFrontend, link, "/e/evening/offer", url.Values{"t": {token}}).wantRedirect("/e/evening/waitlist")
	}
	open()
	s.page(phone, "/waitlist").wantText("Reserved for you until", "Decline the tickets").wantNoText("countdown", "Join the waitlist")
	s.page(phone, "").wantText("Reserved for you until", "Go to checkout").wantNoText(`id="timer"`)
	s.page(winner, "/ballot").wantText("You've won tickets")

	phone.form(s.testFrontend, pageWithForm, "/e/evening/release", nil).wantRedirect("/e/evening/seats")
	phone.get(s.testFrontend, "/e/evening/seats").wantRedirect("/e/evening/ballot")
	s.page(phone, "/ballot").wantText("Your seats were released")
	open()
	phone.get(s.testFrontend, "/e/evening/waitlist").wantRedirect("/e/evening/ballot")
	s.page(phone, "/ballot").wantText(`class="notice warn"`)
}

func TestOnePersonHasOneBallotEntry(t *testing.T) {
	for _, identity := range []eventspec.Identity{eventspec.Anonymous, eventspec.ByLink} {
		s := newBallotShop(t, withIdentity(identity), pricedSpec())
		laptop := s.visitor("ann@example.org")
		phone := s.visitor("ANN@example.org")
		s.put(laptop, twoTickets, "").want(200)
		s.put(phone, seatwish.Wish{Count: 3}, "").want(200)
		if entry := s.entry(laptop); entry.Wish.Count != 3 || entry.Ballot.Entries != 1 {
			t.Errorf("after a change in another browser: %+v", entry)
		}
		s.awaitEmail("ann@example.org", "3 tickets")

		s.submit(phone, "action=leave").want(303)
		s.call(laptop, "GET", "/entry", nil).want(404)
		s.call(laptop, "DELETE", "/entry", nil).want(204)
		s.put(laptop, twoTickets, "").want(200)
		s.decide()
		first := s.call(laptop, "POST", "/offer", nil).want(200).hold()
		second := s.call(phone, "POST", "/offer", nil).want(200).hold()
		if first.ID != second.ID || phone.checkout(s.testFrontend, second, annsDetails).ClientSecret == "" {
			t.Errorf("the browsers got the holds %s and %s", first.ID, second.ID)
		}
	}
}

func TestBallotEntriesArePrivate(t *testing.T) {
	s := newBallotShop(t, nil, pairSpec("evening"))
	ann := s.visitor("ann@example.org")
	s.put(ann, twoTickets, "").want(200)
	receipt := s.entry(ann).Receipt
	s.decide()
	stranger := newBrowser(t)
	other := s.visitor("ben@example.org")
	for _, c := range []struct {
		method, path         string
		ofStranger, ofOthers int
	}{{"GET", "/entry", 401, 404}, {"PUT", "/entry", 401, 409}, {"DELETE", "/entry", 401, 204}, {"POST", "/offer", 401, 409}} {
		s.call(stranger, c.method, c.path, shop.EnterBallotRequest{Wish: twoTickets}).want(c.ofStranger)
		s.call(other, c.method, c.path, shop.EnterBallotRequest{Wish: twoTickets}).want(c.ofOthers)
	}
	for _, b := range []*browser{stranger, other} {
		s.submit(b, "action=decline").want(303)
		s.awaitPage(b, "/ballot", "has been drawn").wantNoText("ann@", "row 1")
		b.get(s.testFrontend, "/e/evening/ballot/receipt.json").wantNoText(receipt)
	}
	s.call(stranger, "GET", "/record", nil).want(200).wantText(receipt).wantNoText("example.org")
	if entry := s.entry(ann); entry.State != "offered" {
		t.Errorf("others have changed the entry: %+v", entry)
	}
}

// An entry stores an address and a language, once. An account without a confirmed address is asked for one.
func TestBallotEntryOfAnAccount(t *testing.T) {
	provider := newIssuer(t)
	s := newBallotShop(t, withIdentity(eventspec.ByAccount), hallSpec("evening"))
	keys := &countedKeys{Store: person.StoreOf(s.g.client)}
	s = s.another(func(c *Config) {
		provider.configure(c)
		c.Persons = person.NewVault(person.RandomMasterKeys(), keys)
	})
	b := s.visitor("ann@example.org") // the event does not take a confirmed address for an account
	s.put(b, twoTickets, "").wantError(401, "identity_required")
	s.page(b, "/ballot").wantText("/signin/oidc?to=%2Fe%2Fevening%2Fballot")
	provider.signIn(b, s.testFrontend)
	s.page(b, "/ballot?lang=de").wantText(`id="link-email"`).wantNoText(`id="enter"`)
	s.put(b, twoTickets, "").want(401)
	s.submit(b, "action=link&email=ann@example.net").want(303)
	code := url.Values{"code": {codeIn(s.awaitEmail("ann@example.net"))}, "to": {"/e/evening/ballot"}}
	b.form(s.testFrontend, "/e/evening/ballot", "/signin/code", code).wantRedirect("/e/evening/ballot")
	s.submit(b, "count=2").want(303)
	s.page(b, "/ballot").wantText("Sie nehmen an der Verlosung teil", "2 Tickets, auch getrennt")
	s.submit(b, "count=1&email=eve@example.net").want(303)
	s.awaitEmail("ann@example.net", "Tickets: 1 Ticket", "angehängten Beleg")

	request := query.PersonsOfRequest{EmailHash: s.cfg.Persons.EmailHash("", email.MustParse("ann@example.net"))}
	pages, err := conn.AllPages(t.Context(), s.g.client, s.g.event, query.PersonsOf, request)
	must(t, err)
	stored, _, err := s.cfg.Persons.Lookup(t.Context(), person.StoreOf(s.g.client), s.g.event, pages[0][0].Hold)
	must(t, err)
	if stored != (person.Person{Email: email.MustParse("ann@example.net"), Language: "de"}) || keys.put.Load() != 1 {
		t.Errorf("%d keys were stored, and the address %s in %q", keys.put.Load(), stored.Email, stored.Language)
	}
}

func TestBallotOfATour(t *testing.T) {
	date := func(name string, days int) eventspec.Spec {
		spec := pairSpec(name)
		spec.Details.Show = "tour"
		spec.Details.Venue.Name = "Hall of " + name
		spec.Details.Starts.UnixMs = time.Now().AddDate(0, 0, days).UnixMilli()
		return spec
	}
	rostock := date("rostock", 11)
	rostock.Sections = slices.Insert(rostock.Sections, 0, eventspec.Section{Name: "Floor", Tier: eventspec.TierOf(0), Capacity: 9})
	s := newBallotShop(t, nil, date("kiel", 10), rostock)
	ann := s.visitor("ann@example.org")
	s.page(ann, "/dates").wantText("Enter the ballot", "Ballot open").wantNoText("available")
	s.page(ann, "/ballot").wantText(`<option value="kiel" selected>`, `<option value="rostock">`)
	s.put(ann, seatwish.Wish{Count: 2, Dates: []string{"hamburg"}}, "").want(400).wantText("wish.dates")
	s.submit(ann, "count=2&together=1&section=0&date=rostock&date=kiel&date=rostock").want(303)

	// The entry is the same on the other date, where its section has another number.
	var entry shop.BallotEntryResponse
	path := "/api/v1/events/rostock/ballot/entry"
	ann.api(s.testFrontend, "GET", path, nil).want(200).into(&entry)
	want := seatwish.Wish{Count: 2, Sections: []int{1}, Dates: []string{"rostock", "kiel"}}
	if !reflect.DeepEqual(entry.Wish, want) || !slices.Equal(entry.Ballot.Dates, []string{"kiel", "rostock"}) {
		t.Errorf("on the other date: %+v", entry)
	}
	want.OrAnyDate = true
	ann.api(s.testFrontend, "PUT", path, shop.EnterBallotRequest{Wish: want}).want(200)
	s.awaitEmail("ann@example.org", "otherwise any other", "/e/rostock/ballot")

	s.decide()
	s.page(ann, "/ballot").wantText("You've won tickets", "Hall of rostock", "Stalls, row 1, seat 1")
	s.submit(ann, "action=buy").wantRedirect("/e/rostock/checkout")
	ann.get(s.testFrontend, "/e/rostock/checkout").want(200).wantText("Stalls, row 1, seat 1")
}

func TestBallotGoesOnWithoutACancelledDate(t *testing.T) {
	second := pairSpec("rostock")
	second.Details.Show = "kiel"
	s := newBallotShop(t, nil, pairSpec("kiel"), second)
	ann := s.visitor("ann@example.org")
	s.put(ann, twoTickets, "").want(200)
	must(t, conn.Of(s.g.client).Send(t.Context(), s.g.event, &command.CancelEvent{}))

	until(t, "the page leads to the other date", func() bool { return ann.get(s.testFrontend, "/e/kiel/ballot").status == 303 })
	ann.get(s.testFrontend, "/e/kiel/ballot").wantRedirect("/e/rostock/ballot")
	ann.get(s.testFrontend, "/e/rostock/ballot").want(200).wantText("all the dates you chose are cancelled", "Change my wish")
}

func TestBallotForHoldersOfACode(t *testing.T) {
	s := newBallotShop(t, func(spec *eventspec.Spec) { spec.Phases[0].Audience = eventspec.ForCodes }, hallSpec("evening"))
	s.g.putCode("GOLD", holdfast.CodeTerms{UsesMax: 1})
	ann := s.visitor("ann@example.org")
	s.page(ann, "").wantText("Enter the ballot").wantNoText("/e/evening/code")
	s.put(ann, twoTickets, "").wantError(403, "code_required")
	s.submit(ann, "count=2&code=TIN").want(200).wantText("not currently valid", `value="TIN"`)
	s.submit(ann, "count=2&code=GOLD").want(303)
	s.page(ann, "/ballot").wantText(`value="GOLD"`)
	s.put(ann, seatwish.Wish{Count: 1}, "").want(200) // the browser has kept the code
	s.put(s.visitor("ben@example.org"), twoTickets, "GOLD").wantError(403, "code_used_up")

	// Guesses are limited for new entries and for changes alike.
	strict := s.another(withFrontends(60))
	strict.put(ann, twoTickets, "IRON").wantError(403, "code_invalid")
	strict.put(ann, twoTickets, "LEAD").want(429).wantText("too_many_wrong_codes")
	strict.put(strict.visitor("eve@example.org"), twoTickets, "ZINC").want(429).wantText("too_many_wrong_codes")
}

// withFrontends divides the limits that are totals for the site, apart from that on requests.
func withFrontends(count int) func(*Config) {
	return func(c *Config) { c.Limits = Limits{Frontends: count, AddressPerSecond: 1e9, AddressBurst: 1e9} }
}

func TestBallotForInvitedAddresses(t *testing.T) {
	s := newBallotShop(t, func(spec *eventspec.Spec) {
		withIdentity(eventspec.ByLink)(spec)
		spec.Phases[0].Audience = eventspec.ForAddresses
		spec.Phases[0].Addresses = []holdfast.AccessCode{email.MustParse("ann@example.org").AccessCode()}
	}, hallSpec("evening"))
	ann := s.visitor("ann@example.org")
	s.put(ann, twoTickets, "").want(200)
	s.put(s.visitor("eve@example.org"), twoTickets, "").wantError(403, "code_invalid")
	s.decide()
	s.submit(ann, "action=buy").wantRedirect("/e/evening/checkout")
}

func TestBallotForWheelchairSpaces(t *testing.T) {
	s := newBallotShop(t, nil, arenaSpec("handball"))
	b := s.visitor("ann@example.org")
	s.page(b, "/ballot").wantText(`name="wheelchairs"`).wantNoText(`name="code"`)
	s.submit(b, "count=1&wheelchairs=1&together=1").want(303)
	s.page(b, "/ballot").wantText("<dt>Wheelchair spaces needed</dt><dd>1</dd>")
	s.decide()
	s.page(b, "/ballot").wantText("Block D, row 6, seat 13")
}

func TestBallotForKindsOfTickets(t *testing.T) {
	s := newBallotShop(t, nil, festivalSpec())
	b := s.visitor("ann@example.org")
	b.get(s.testFrontend, "/e/dunes/seats").wantRedirect("/e/dunes/ballot")
	s.submit(b, "tickets-0=0&tickets-1=0&date=dunes").want(200).wantText("Choose at least one ticket")
	s.submit(b, "tickets-0=1&tickets-1=0&tickets-2=2&date=dunes").want(303)
	s.page(b, "/ballot").wantText("1 × Pass, 2 × Second day", "<option selected>2</option>")
	s.decide()
	if hold := s.call(b, "POST", "/offer", nil).want(200).hold(); len(hold.Seats) != 3 {
		t.Errorf("the offer: %+v", hold)
	}
}

func TestPagesLeadToTheBallot(t *testing.T) {
	s := newBallotShop(t, func(spec *eventspec.Spec) { spec.Phases[0].Opens.UnixMs += 120_000 }, pairSpec("evening"))
	b := newBrowser(t)
	check := func(tag, button string, redirected ...string) {
		t.Helper()
		s.page(b, "").wantText(tag, button, `href="/e/evening/ballot"`).
			wantNoText("Sold out", "Available", "Choose seats", "waitlist", "On sale")
		b.get(s.testFrontend, "/").wantText(tag).wantNoText("Sold out", "All reserved", "on sale")
		for _, path := range append(redirected, "/queue", "/queue/shared", "/wish", "/waitlist", "/checkout", "/time") {
			b.get(s.testFrontend, "/e/evening"+path).wantRedirect("/e/evening/ballot")
		}
		s.page(b, "/ballot") // it takes the last notice
	}
	check("Ballot opens soon", "How the ballot works")
	s.page(b, "/ballot").wantText("The ballot opens on").wantNoText("<form")
	s.put(s.visitor("ann@example.org"), twoTickets, "").wantError(409, "ballot_not_open")

	s.after(2 * time.Minute)
	check("Ballot open", "Enter the ballot")
	s.page(b, "/seats").wantText(`data-readonly="ballot"`, "Enter the ballot").wantNoText("Find best seats", "waiting room")
	b.requestHold(s.testFrontend, bestSeats(1)).wantError(403, "ballot_only")
	b.api(s.testFrontend, "POST", "/api/v1/events/evening/waitlist", shop.JoinWaitlistRequest{Count: 1, Email: "b@example.org"}).
		wantError(403, "ballot_only")
	var event shop.EventResponse
	b.api(s.testFrontend, "GET", "/api/v1/events/evening", nil).want(200).into(&event)
	if event.Phases[0].Ballot.ClosesMs != s.began.Add(ballotOpenFor).UnixMilli() || event.Phases[1].Ballot != nil {
		t.Errorf("the phases: %+v", event.Phases)
	}

	winner, loser := s.winnerAndLoser()
	winner.checkout(s.testFrontend, s.call(winner, "POST", "/offer", nil).want(200).hold(), annsDetails)
	until(t, "the frontend knows that all is sold", func() bool { return s.cachedEvent().Summary(time.Now()).Stock.Sold == 2 })
	check("Ballot closed", "See the result", "/seats")

	s.after(generalSaleAfter)
	loser = s.visitor(s.addresses[loser]) // a sign-in does not last for days
	s.page(b, "").wantText("Sold out", `<a href="/e/evening/ballot">Result of the ballot: Fan ballot</a>`)
	s.page(loser, "/ballot").wantText("still on the waitlist")
	s.submit(loser, "action=leave").want(303)
	s.page(loser, "/ballot").wantText("You have left the ballot")
}

func TestBallotsThatGiveNothing(t *testing.T) {
	closeSale := func(s *ballotShop) {
		must(t, conn.Of(s.g.client).Send(t.Context(), s.g.event, &command.SetSale{State: holdfast.SaleClosed}))
		s.g.cluster.Advance(time.Second)
	}
	empty := newBallotShop(t, nil, pairSpec("evening"))
	empty.after(ballotOpenFor)
	empty.page(newBrowser(t), "/ballot").wantText("Nobody entered").wantNoText("<form", "Download")
	empty.call(newBrowser(t), "GET", "/record", nil).want(404)

	abandoned := newBallotShop(t, nil, pairSpec("evening"))
	ann := abandoned.visitor("ann@example.org")
	abandoned.put(ann, twoTickets, "").want(200)
	closeSale(abandoned)
	abandoned.page(ann, "/ballot").wantText("ballot was cancelled").wantNoText("Withdraw")

	ended := newBallotShop(t, nil, pairSpec("evening"))
	_, loser := ended.winnerAndLoser()
	closeSale(ended)
	ended.page(loser, "/ballot").wantText("The ballot has ended").wantNoText("Leave the waitlist")
}

func TestEarlierBallotStaysReadable(t *testing.T) {
	s := newBallotShop(t, func(spec *eventspec.Spec) {
		spec.Phases[1].Ballot.Closes.UnixMs = spec.Phases[1].Opens.UnixMs + time.Hour.Milliseconds()
	}, pairSpec("evening"))
	_, loser := s.winnerAndLoser()
	s.after(generalSaleAfter)
	loser = s.visitor(s.addresses[loser]) // a sign-in does not last for days
	s.page(loser, "").wantText("Enter the ballot", `href="/e/evening/ballot?phase=Fan+ballot"`)
	s.call(loser, "GET", "/entry", nil).want(404)
	s.put(loser, twoTickets, "").want(200)
	s.page(loser, "/ballot?phase=Fan+ballot").wantText("Position in the draw", "receipt.json?phase=Fan+ballot").
		wantNoText(`value="leave"`)
	s.call(loser, "DELETE", "/entry?phase=Fan+ballot", nil).wantError(409, "ballot_not_open")
	s.call(loser, "GET", "/entry", nil).want(200)
	s.call(loser, "GET", "?phase=None", nil).want(404)
}

func TestBallotEntriesAreLimited(t *testing.T) {
	s := newBallotShop(t, nil, hallSpec("evening")).another(withFrontends(600)) // two entries for a network
	ann := s.visitor("ann@example.org")
	s.put(ann, twoTickets, "").want(200)
	s.put(s.visitor("ben@example.org"), twoTickets, "").want(200)
	s.put(s.visitor("eve@example.org"), twoTickets, "").want(429).wantText("too_many_entries")
	for i := range 9 {
		s.submit(ann, fmt.Sprint("count=", 3+i%2)).want(303)
	}
	s.page(ann, "/ballot").wantText("You can download your receipt below") // three emails were enough
	s.put(ann, twoTickets, "").want(429).wantText("too_many_entry_changes")

	withoutVault := s.another(func(c *Config) { c.Persons = nil })
	eve := withoutVault.visitor("eve@example.org")
	withoutVault.page(eve, "/ballot").wantText("cannot take entries").wantNoText(`id="enter"`)
	withoutVault.put(eve, twoTickets, "").wantError(409, "ballot_needs_storage")
}

func TestBallotRecordIsCacheable(t *testing.T) {
	s := newBallotShop(t, nil, pairSpec("evening"))
	for i := range 1500 { // several pages
		s.g.addEntry(i, holdfast.BallotWish{Count: 2})
	}
	b := newBrowser(t)
	s.call(b, "GET", "/record", nil).want(404)
	s.seal()
	awaitState := func(state string) (ballot shop.BallotResponse) {
		until(t, "the frontend says "+state, func() bool {
			s.call(b, "GET", "", nil).want(200).into(&ballot)
			return ballot.State == state
		})
		return ballot
	}
	digest := awaitState("sealed").Digest
	path := "/api/v1/events/evening/ballot/record?digest=" + digest
	sealed := b.api(s.testFrontend, "GET", path, nil).want(200)
	if sum := sha256.Sum256(sealed.body); hex.EncodeToString(sum[:]) != digest || sealed.header.Get("Cache-Control") == httpcache.Forever {
		t.Errorf("the sealed record has the digest %x, want %s, and the headers %v", sum, digest, sealed.header)
	}
	b.api(s.testFrontend, "GET", path, nil, "If-None-Match", sealed.header.Get("ETag")).want(304)
	b.api(s.testFrontend, "GET", path+"00", nil).want(404)

	s.decide()
	if ballot := awaitState("decided"); ballot.Entries != 1500 || ballot.Winners != 1 || ballot.Waiting != 1499 {
		t.Errorf("the ballot: %+v", ballot)
	}
	decided := b.api(s.testFrontend, "GET", path, nil, "If-None-Match", sealed.header.Get("ETag")).want(200).wantText(`{"award"`)
	if control := decided.header.Get("Cache-Control"); control != httpcache.Forever {
		t.Errorf("the decided record has Cache-Control %q", control)
	}

	// The cluster's answer breaks off after its first page.
	broken := s.another(func(c *Config) { c.Client = s.g.cluster.Client(breakPagedReads) })
	response, err := b.http.Get(broken.base + path)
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
	s := newBallotShop(t, nil, pairSpec("final"))
	s.put(s.visitor("ann@example.org"), twoTickets, "").want(200)
	after := s.another(func(c *Config) { c.Secret = clustersecret.New(secretfile.Secret{0xEE}) })
	after.put(after.visitor("ann@example.org"), twoTickets, "").want(200)
	if entries := s.g.ballot().Entries; entries != 1 {
		t.Errorf("Ann has %d entries", entries)
	}
}
