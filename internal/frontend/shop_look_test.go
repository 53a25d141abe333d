package frontend_test

import (
	"bytes"
	"crypto/sha256"
	"image"
	"image/color"
	"image/png"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/internal/document/brand"
	"github.com/holdfast-db/holdfast/internal/frontend"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/testkit/webtest"
)

func TestPagesTakeTheirColoursFromThePoster(t *testing.T) {
	var file bytes.Buffer
	must(t, png.Encode(&file, image.NewPaletted(image.Rect(0, 0, 40, 20), color.Palette{color.RGBA{200, 20, 40, 255}})))
	spec := webtest.QueuedSpec("evening")
	spec.Details.Image = eventspec.Image{Hash: sha256.Sum256(file.Bytes()), Width: 40, Height: 20}
	g := webtest.NewCluster(t, spec)
	g.Load(webtest.VenueSpec("plain"))
	must(t, conn.Of(g.Client).Send(t.Context(), g.Event, &command.PutImage{Data: file.Bytes()}))
	isRed := func(css webtest.Response, variable string) bool {
		c, _ := brand.ParseColour(css.Find(variable + `:(#\w{6})`))
		return c[0]/2 > max(c[1], c[2])
	}
	for _, chosen := range []string{"", "teal"} {
		s := g.Serve(func(c *frontend.Config) { c.Theme.Colour = chosen })
		b := webtest.NewBrowser(t)
		webtest.Until(t, "the colour is known", func() bool { return b.Get(s, "/e/evening/seats").Has(".c81428.css") })
		sheet := b.Get(s, b.Get(s, "/e/evening/seats").Find(`href="(/static/brand[^"]*)"`)).Want(200)
		if !isRed(sheet, "--banner") || isRed(sheet, "--brand") != (chosen == "") {
			t.Errorf("with the brand colour %q: want a red banner, and red buttons only without one:\n%s", chosen, sheet.Body)
		}
		arrival, html := getGzipped(t, b, s.URL+"/e/evening")
		wantSelfContained(t, arrival, html, 3)
		if !strings.Contains(html, string(sheet.Body)) {
			t.Error("the event's page lacks the poster's colours")
		}
		b.Get(s, "/e/plain").Want(200).WantNoText("c81428")
	}
}

const reducedPricesFile = `name: first
title: Dunes
venue: {name: Meadow, address: Dyke Road 1, city: Kiel, time_zone: Europe/Berlin}
starts: 2091-09-07 14:00
currency: eur
price_types: [{name: Adult}, {name: Child}]
tiers:
  - {name: Front, price: "50.00", prices: {Child: "25.00"}}
  - {name: Back, price: "20.00", prices: {Child: "20.00"}}
  - {name: Middle, price: "30.00", prices: {Child: "15.00"}}
`

func TestPagesLeaveOutFiller(t *testing.T) {
	t.Parallel()
	s := webtest.NewFullShop(t, reducedPricesFile+webtest.WithoutFees+
		"sections: [{name: Front, tier: Front, capacity: 9}, {name: Back, tier: Back, capacity: 9}]\n")
	b := webtest.NewBrowser(t)
	b.Get(s.Frontend, "/e/first").WantText("Dyke Road 1", "Child €25.00").WantNoText("Child €20.00", "Good to know", `class="image`)
	b.Get(s.Frontend, "/e/first/seats").WantText("Meadow, Kiel", `name="tickets-0-1"`).WantNoText("Dyke Road", `name="tickets-1-1"`)
}

func TestPriceChipsHaveNamesAndAreSorted(t *testing.T) {
	t.Parallel()
	s := webtest.NewFullShop(t, reducedPricesFile+webtest.WithoutFees+`sections:
  - {name: A, tier: Front, rows: "A x 4"}
  - {name: B, tier: Back, rows: "A x 4"}
  - {name: C, tier: Middle, rows: "A x 4"}
`)
	var got []string
	html := webtest.NewBrowser(t).Get(s.Frontend, "/e/first/seats").Body
	for _, chip := range regexp.MustCompile(`class="price">(\S+) <small>(\w+)`).FindAllStringSubmatch(string(html), -1) {
		got = append(got, chip[1]+" "+chip[2])
	}
	if want := []string{"€20.00 Back", "€30.00 Middle", "€50.00 Front"}; !slices.Equal(got, want) {
		t.Errorf("the chips are %q, want %q", got, want)
	}
}

func TestAnExchangeTellsTicketsApartAndKeepsTheChoice(t *testing.T) {
	t.Parallel()
	s := webtest.NewFullShop(t, webtest.FestivalFile+webtest.WithoutFees)
	b := webtest.NewBrowser(t)
	order := s.Buy(b, 2, "ann@example.org")
	code := s.Order(order).Code.String()
	choice := b.Get(s.Frontend, s.Link(order)).Find(`id="change-order" href="([^"]*)"`)
	b.Get(s.Frontend, choice).WantText("Good · €30.00<br><small>Saturday · "+code+"-1", "Saturday · "+code+"-2")
	submit := func(form url.Values) webtest.Response {
		return b.Get(s.Frontend, b.Form(s.Frontend, choice, choice, form).Want(303).Header.Get("Location")).Want(200)
	}

	submit(url.Values{"ticket": {"2"}, "add-on-3": {"1"}}).
		WantText(`class="notice warn"`, `name="ticket" value="2" checked`, "<option selected>1").WantNoText(`value="1" checked`)
	submit(url.Values{"target": {"section:Best"}}).WantText(`class="notice warn"`, `value="section:Best" checked`)

	review := submit(url.Values{"ticket": {"2"}, "target": {"section:Best"}})
	returned := review.Find(`(?s)You return(.*?)</ul>`)
	if !strings.Contains(returned, "Saturday, 8 September") || strings.Contains(returned, "Friday") ||
		!strings.Contains(returned, "€30.00") {
		t.Errorf("want the returned ticket with its price and only its own day: %s", returned)
	}
}
