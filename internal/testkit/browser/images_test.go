package browser

import (
	"bytes"
	"context"
	"flag"
	"fmt"
	"image"
	"image/color"
	"image/draw"
	"image/png"
	"maps"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/chromedp/chromedp"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/simulation/visitor"
	"github.com/holdfast-db/holdfast/internal/testkit/companytest"
)

var images = flag.String("images", "", "write the images of the docs into this folder; needs -binary")

// TestImages makes pages.png, ticket.png and dashboard.png. The example theatre is on sale, and a buyer with a phone
// waits in the middle of a crowd.
func TestImages(t *testing.T) {
	if *images == "" {
		t.Skip("needs -images; make images sets it")
	}
	s := startDemo(t, "--nodes", "1", "--event", exampleOnSale(t, "theatre", "", "add_ons", "questions"))
	buyer := visit(t, s.Addresses[1], phone)
	buyer.about(s.Event)
	buyer.open("/e/" + s.Event + "/queue")

	join := func(n int) *visitor.Visitor {
		v := visitor.New(visitor.Config{Frontends: s.Addresses[:1], Event: s.Event,
			Address: fmt.Sprintf("10.%d.%d.1", n/200, n%200)})
		_, err := v.Join(t.Context())
		must(t, err)
		return v
	}
	s.until("the draw", func() bool { return strings.Contains(s.must("queue", "show", s.Event), "drawn") })
	const (
		ahead  = 140
		behind = 180
	)
	var others sync.WaitGroup
	t.Cleanup(others.Wait)
	var visitors []*visitor.Visitor
	for n := range ahead + behind {
		if n == ahead {
			buyer.do("join", chromedp.Click(chromedp.CSS("form button.main")),
				chromedp.WaitReady(chromedp.CSS(".waiting")))
		}
		visitors = append(visitors, join(n))
	}
	for n, v := range visitors[:ahead] {
		others.Go(func() {
			if err := s.buyAsCrowd(t.Context(), v, n); err != nil {
				t.Log(err)
			}
		})
	}

	buyer.until("the queue moves", `document.querySelector('progress')?.position > 0.4 &&
		!document.querySelector('[data-show=wait]').textContent.includes('unknown')`)
	pages := []image.Image{buyer.image("body")}
	others.Wait()
	owner := visit(t, s.Addresses[0], screen{name: "1280", width: 1280, height: 1320})
	owner.open(strings.TrimPrefix(s.Dashboard, s.Addresses[0]))
	owner.untilText("the page is live", "[data-stream]", "Live")
	writeImage(t, "dashboard.png", owner.image("body"))
	owner.open("/")

	buyer.goIn()
	buyer.openSection(0)
	pages = append(pages, buyer.image("body"))
	buyer.do("reserve and fill in", chromedp.Click(chromedp.CSS("#best button")),
		chromedp.WaitVisible(chromedp.CSS("#pay")),
		chromedp.SetValue(chromedp.CSS("#email"), "ada@example.org"),
		chromedp.SetValue(chromedp.CSS("#name"), "Ada Lovelace"))
	pages = append(pages, buyer.image("body"))
	buyer.payWith("pm_card_visa", "ada@example.org")
	buyer.until("the ticket is valid", `document.querySelector('.ticket .stub img')?.complete`)
	writeImage(t, "pages.png", sideBySide(append(pages, buyer.image("body"))))

	night := visit(t, s.Addresses[1], screen{name: "night", width: phone.width, height: 660, mobile: true, dark: true})
	night.open(eval[string](buyer, `location.pathname + location.search`))
	printed := rasterize(t, eval[string](night, `document.querySelector('a[href*="tickets.pdf"]').href`), 660)
	writeImage(t, "ticket.png", sideBySide([]image.Image{night.image(".ticket"), printed}))
}

// TestImagesOfTheDashboard visits the dashboard of a company. With -images it makes the images of the organizers' guides,
// and with -shots it checks and photographs each page on a desktop and a phone.
func TestImagesOfTheDashboard(t *testing.T) {
	if *images == "" && *shots == "" {
		t.Skip("needs -images or -shots")
	}
	s, site := serveCompany(t, companytest.Small)
	wide := screen{name: "1100", width: 1100, height: 800}
	o := &organizerTab{tab: visit(t, site.URL, wide)}
	inGuides := []string{"order", "box-office", "cash-report", "reports", "ledger", "team", "payments", "review",
		"email-holders", "editor-prices"}
	take := func(name string) {
		if *images != "" && slices.Contains(inGuides, name) {
			writeImage(t, name+".png", o.image("body"))
		}
		if *shots != "" {
			o.lookOn("page-"+name, wide, phone)
		}
	}
	o.open("/dashboard/")
	take("signin")
	o.open(strings.TrimPrefix(site.SignInLink(s.Organizations[0].Staff(holdfast.RoleOwner)), site.URL))

	tonight := "/events/" + s.Tonight.Name
	o.open("/dashboard" + tonight + "/sell")
	o.fill("count", "2")
	o.click("[value=add]")
	o.untilText("the basket", "#basket", "Total")
	take("box-office")
	o.fill("name", "Ada Lovelace", "email", "ada@example.org")
	o.press("[value=cash]", "Last sale")
	order := eval[string](o.tab, `document.querySelector('#sold a[href$="#buyer"]').pathname.replace("/dashboard", "")`)

	event := "/events/" + s.Everything.Name
	show := "/events/" + s.Show[0].Name
	pages := map[string]string{
		"home": "/", "events": "/events", "search": "/orders", "new": "/new",
		"ledger": "/ledger?year=" + s.Finished.Starts.Format("2006"),
		"order":  order, "exchange": order + "/change", "reseat": order + "/reseat", "tickets": order + "/tickets",
		"cash-report": tonight + "/sell/cash-report", "check-in": tonight + "/door", "guests": tonight + "/guests",
		"overview": event, "orders": event + "/orders?state=paid", "email-holders": event + "/write",
		"statement": event + "/reports/statement", "dates": show + "/dates",
		"editor-details": show + "/edit/details", "editor-prices": show + "/edit/prices",
		"branding": "/organization", "team": "/organization/people", "api-keys": "/api-keys",
	}
	for name := range strings.FieldsSeq("review reports holds import turnstiles controls block date rehearsals ballot") {
		pages[name] = event + "/" + name
	}
	for name := range strings.FieldsSeq("seating seats plan allocations phases codes checkout publish website copy file") {
		pages["editor-"+name] = event + "/edit/" + name
	}
	for name := range strings.FieldsSeq("defaults venues translations payments webhooks") {
		pages[name] = "/organization/" + name
	}
	for _, name := range slices.Sorted(maps.Keys(pages)) {
		o.open("/dashboard" + pages[name])
		take(name)
	}
}

// rasterize returns the top of a PDF's first page.
func rasterize(t *testing.T, url string, height int) image.Image {
	response, err := http.Get(url)
	must(t, err)
	defer response.Body.Close()
	poppler := exec.Command("pdftoppm", "-png", "-singlefile", "-r", "88", "-H", fmt.Sprint(height), "-")
	poppler.Stdin = response.Body
	file, err := poppler.Output()
	must(t, err)
	img, err := png.Decode(bytes.NewReader(file))
	must(t, err)
	return img
}

// buyAsCrowd waits for the visitor's turn, and buys two to six seats. Some buyers leave their hold unpaid.
func (s *demoCluster) buyAsCrowd(ctx context.Context, v *visitor.Visitor, n int) error {
	if _, err := v.AwaitTurn(ctx); err != nil {
		return err
	}
	best := visitor.Best{Count: 2 + n*7/3%5, Tier: &[]int{0, 1, 2, 0, 2}[n%5]}
	hold, err := v.Hold(ctx, visitor.NewKey(), visitor.SeatSelection{Best: &best})
	if err != nil || n%13 == 0 {
		return err
	}
	buyer := visitor.Buyer{Email: fmt.Sprintf("buyer@home%d.example", n), Name: fmt.Sprint("Buyer ", n)} // no group of touts
	_, err = v.PayHold(ctx, hold.ID, visitor.Purchase{Buyer: buyer, Provider: s.Sandbox})
	return err
}

// image returns what the screen shows when the element is at its top.
func (v *tab) image(selector string) image.Image {
	v.t.Helper()
	v.until("the page is loaded", `document.readyState === 'complete'`)
	v.eval("scroll", fmt.Sprintf("void document.querySelector(%q).scrollIntoView()", selector))
	ctx, cancel := context.WithTimeout(v.ctx, *stepTimeout)
	defer cancel()
	file, err := chromedp.Run(ctx, chromedp.CaptureScreenshot())
	must(v.t, err)
	img, err := png.Decode(bytes.NewReader(file))
	must(v.t, err)
	return img
}

// formForDocs writes an image of the editor's card that has an input whose name begins as given, if -images is set.
func (v *tab) formForDocs(file, input string) {
	v.t.Helper()
	v.cardForDocs(file, fmt.Sprintf(".card:has([name^=%q])", input))
}

// cardForDocs writes an image of the element with a selector, if the run makes images.
func (v *tab) cardForDocs(file, card string) {
	v.t.Helper()
	if *images == "" {
		return
	}
	v.unfold(card)
	screen := v.image(card).(interface {
		SubImage(image.Rectangle) image.Image
	})
	box := eval[[4]int](v, fmt.Sprintf(
		"(r => [r.left, r.top, r.right, r.bottom].map(Math.round))(document.querySelector(%q).getBoundingClientRect())", card))
	writeImage(v.t, file, screen.SubImage(image.Rect(box[0], box[1], box[2], box[3])))
}

// sideBySide puts images of equal height in a row.
func sideBySide(pages []image.Image) image.Image {
	const gap = 16
	left := []int{gap} // of each image, and then the width of all
	for i, page := range pages {
		left = append(left, left[i]+page.Bounds().Dx()+gap)
	}
	row := image.NewRGBA(image.Rect(0, 0, left[len(pages)], pages[0].Bounds().Dy()+2*gap))
	draw.Draw(row, row.Bounds(), image.NewUniform(color.RGBA{0xd5, 0xd8, 0xe0, 0xff}), image.Point{}, draw.Src)
	for i, page := range pages {
		draw.Draw(row, page.Bounds().Add(image.Pt(left[i], gap)), page, image.Point{}, draw.Src)
	}
	return row
}

// writeImage writes a PNG with the image's 256 most common colours, which is a third of the size.
func writeImage(t testing.TB, name string, img image.Image) {
	t.Helper()
	small := image.NewPaletted(img.Bounds(), commonColours(img))
	draw.Draw(small, small.Bounds(), img, img.Bounds().Min, draw.Src)
	var file bytes.Buffer
	must(t, (&png.Encoder{CompressionLevel: png.BestCompression}).Encode(&file, small))
	must(t, os.WriteFile(filepath.Join(*images, name), file.Bytes(), 0o644))
	if file.Len() > 200_000 {
		t.Errorf("%s has %d bytes", name, file.Len())
	}
}

// commonColours returns up to 256 colours of an image, the most common first. It skips a rare colour that looks like
// one that it has already.
func commonColours(img image.Image) (palette color.Palette) {
	counts := map[color.RGBA]int{}
	bounds := img.Bounds() // those of a cropped image do not begin at 0
	for y := bounds.Min.Y; y < bounds.Max.Y; y++ {
		for x := bounds.Min.X; x < bounds.Max.X; x++ {
			counts[color.RGBAModel.Convert(img.At(x, y)).(color.RGBA)]++
		}
	}
	taken := map[[3]uint8]bool{}
	for _, c := range slices.SortedFunc(maps.Keys(counts), func(a, b color.RGBA) int { return counts[b] - counts[a] }) {
		if like := [3]uint8{c.R >> 4, c.G >> 4, c.B >> 4}; len(palette) < 256 && (!taken[like] || counts[c] > 2000) {
			palette = append(palette, c)
			taken[like] = true
		}
	}
	return palette
}
