package browser

import (
	"bytes"
	"context"
	"fmt"
	"image"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"os/exec"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/chromedp/cdproto/cdp"
	"github.com/chromedp/cdproto/input"
	"github.com/chromedp/chromedp"
	"rsc.io/qr"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/client/email"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/document/ticket"
	"github.com/holdfast-db/holdfast/internal/frontend"
	"github.com/holdfast-db/holdfast/internal/process/secretfile"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
	"github.com/holdfast-db/holdfast/internal/store/person"
	"github.com/holdfast-db/holdfast/internal/testkit/testcluster"
	"github.com/holdfast-db/holdfast/internal/testkit/webtest"
	"github.com/holdfast-db/holdfast/internal/web/clustersecret"
)

const doorPages = "/dashboard/events/" + eventName

// venue is a frontend with an event whose tickets are sold by invoice.
type venue struct {
	*testing.T
	url     *url.URL
	cluster *testcluster.Cluster
	client  *client.Client
	event   holdfast.EventRef
	secrets *clustersecret.Secrets
	vault   *person.Vault
	now     func() time.Time // of the frontend
	pages   string           // the dashboard's path of the event at whose door the scanners stand
	// leavesInvoicesOpen makes sell leave its invoices unpaid.
	leavesInvoicesOpen bool
}

func newVenue(t *testing.T, entrances ...string) *venue {
	if *images == "" {
		skipIfExternal(t)
	}
	spec := moonlight()
	spec.Organization = "acme"
	spec.Queue = eventspec.QueueRules{}
	spec.Entrances = entrances
	spec.PaymentRules.AllowInvoices = true
	spec.Transfers.Enabled = true
	spec.TimeZone.Name = "UTC"
	spec.Details.Starts.UnixMs = time.Now().Add(time.Hour).Truncate(30 * time.Minute).UnixMilli()
	v := &venue{
		T:       t,
		now:     time.Now,
		pages:   doorPages,
		cluster: testcluster.New(t, testcluster.Config{}),
		secrets: clustersecret.New(secretfile.Secret{1}),
	}
	v.cluster.SetWall(time.Now())
	v.event = v.cluster.LoadEvent(spec)
	v.client = v.cluster.Client()
	v.vault = person.NewVault(person.RandomMasterKeys(), person.StoreOf(v.client))
	must(t, conn.Of(v.client).SubmitToDirectory(t.Context(), &command.PutUser{User: holdfast.User{Organization: "acme", Email: "door@example.org", Role: holdfast.RoleCheckIn}}))
	f := webtest.Start(t, frontend.Config{Client: v.client, Secret: v.secrets, Persons: v.vault}, webtest.WithPublicURL)
	v.url = &url.URL{Scheme: "http", Host: f.Config.Listener.Addr().String()}
	return v
}

// sell returns an order and the codes of its tickets.
func (v *venue) sell(name string, seats ...holdfast.SeatIndex) (holdfast.Order, []string) {
	ctx := v.Context()
	h, err := v.client.Hold(ctx, client.HoldRequest{Event: v.event, Buyer: holdfast.BuyerOf(name),
		Selections: []client.Selection{client.SeatIndexes(seats)}})
	must(v, err)
	blob, err := v.vault.Encrypt(ctx, v.event.ID, h.ID, person.Person{Name: name, Email: email.MustParse("buyer@example.org")})
	must(v, err)
	must(v, person.StoreOf(v.client).PutPerson(ctx, v.event, h.ID, blob))
	_, err = v.client.Sell(ctx, client.SellRequest{Event: v.event, Hold: h.ID, SaleKind: holdfast.SoldByInvoice,
		InvoiceOpen: v.leavesInvoicesOpen, Amount: h.Amount, EmailHash: v.vault.EmailHash("acme", email.MustParse("buyer@example.org"))})
	must(v, err)
	return v.read(h.ID.Order())
}

func (v *venue) read(id holdfast.OrderID) (o holdfast.Order, codes []string) {
	o, err := v.client.GetOrder(v.Context(), v.event, id)
	must(v, err)
	signer, err := v.secrets.TicketSigner(v.Context(), v.client)
	must(v, err)
	for _, t := range o.Tickets {
		codes = append(codes, ticket.Code(signer, &o, t))
	}
	return o, codes
}

// transferTicket gives a ticket to a friend, and returns its new code.
func (v *venue) transferTicket(order holdfast.OrderID, number holdfast.TicketNumber, friend string) string {
	ctx := v.Context()
	transfer, err := v.client.StartTransfer(ctx, client.TransferRequest{
		TicketRequest: client.TicketRequest{Event: v.event, Ticket: holdfast.TicketID{Order: order, Number: number}}})
	must(v, err)
	blob, err := v.vault.Encrypt(ctx, v.event.ID, transfer.Hold(), person.Person{
		Name:  friend,
		Email: email.MustParse("friend@example.org"),
	})
	must(v, err)
	must(v, v.client.AcceptTransfer(ctx, client.AcceptRequest{
		Event:    v.event,
		Order:    order,
		Transfer: transfer,
		Person:   blob,
	}))
	_, codes := v.read(order)
	return codes[number-1]
}

// likeSafari15 removes functions that the pages once needed, and that Safari 15 lacks.
const likeSafari15 = `delete AbortSignal.timeout; delete window.DecompressionStream`

// scanner is a phone at a door, with a network of its own.
type scanner struct {
	*tab
	down atomic.Bool
}

// openScanner signs in and waits for the offline list. host is 127.0.0.1, which browsers trust like HTTPS, or
// plainHost.
func (v *venue) openScanner(door, host string) *scanner {
	s := &scanner{}
	proxy := httputil.NewSingleHostReverseProxy(v.url)
	proxy.ModifyResponse = func(r *http.Response) error { // the scanner sets its clock by it
		r.Header.Set("Date", v.now().UTC().Format(http.TimeFormat))
		return nil
	}
	network := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if s.down.Load() {
			panic(http.ErrAbortHandler)
		}
		proxy.ServeHTTP(w, r)
	}))
	v.Cleanup(network.Close)
	s.tab = visit(v, strings.Replace(network.URL, "127.0.0.1", host, 1), phone)
	s.beforeEveryPage("keep answers on the screen, and wait longer for a busy machine", `{
		const later = setTimeout;
		window.setTimeout = (f, ms, ...rest) => later(f, { showReady: 600000, giveUp: 10 * ms }[f.name] ?? ms, ...rest);
	}`)
	s.beforeEveryPage("be like Safari 15", likeSafari15)
	v.signIn(s.tab, "door@example.org")
	s.open(v.pages + "/scanner")
	s.untilText("the list is loaded", "#list-state", "Offline list")
	s.eval("name the door", fmt.Sprintf(`void(door.value = %q, door.onchange())`, door))
	return s
}

// film holds a QR code before the fake camera.
func (s *scanner) film(code string) {
	s.t.Helper()
	drawn, err := qr.Encode(code, qr.M)
	must(s.t, err)
	s.filmModules(image.Pt(drawn.Size, drawn.Size), image.Pt(6, 6), drawn.Black)
}

// filmBarcode holds a code before the fake camera, as zint draws it in one of its symbologies.
func (s *scanner) filmBarcode(symbology, code string) {
	s.t.Helper()
	dump, err := exec.Command("zint", "--dump", "--barcode", symbology, "--data", code).Output()
	must(s.t, err)
	rows := strings.Fields(strings.ReplaceAll(string(dump), " ", "")) // a hexadecimal digit is four modules
	module := image.Pt(6, 6)
	if len(rows) == 1 {
		module = image.Pt(3, 120)
	} else if symbology == "PDF417" {
		module = image.Pt(3, 9)
	}
	s.filmModules(image.Pt(4*len(rows[0]), len(rows)), module, func(x, y int) bool {
		digit, _ := strconv.ParseUint(rows[y][x/4:x/4+1], 16, 4)
		return digit&(8>>(x%4)) != 0
	})
}

// filmModules shows size modules of so many pixels each. Chromium reads the file, one frame in the format Y4M, when the camera starts.
func (s *scanner) filmModules(size, module image.Point, isBlack func(x, y int) bool) {
	s.t.Helper()
	const width, height, quietZone = 640, 480, 36
	symbol := image.Rect(0, 0, size.X*module.X, size.Y*module.Y)
	frame := []byte(fmt.Sprintf("YUV4MPEG2 W%d H%d F5:1 Ip A1:1 C420jpeg\nFRAME\n", width, height))
	for i := range width * height {
		at := image.Pt(i%width-width/2, i/width-height/2).Add(symbol.Max.Div(2))
		switch {
		case !at.In(symbol.Inset(-quietZone)):
			frame = append(frame, 90)
		case at.In(symbol) && isBlack(at.X/module.X, at.Y/module.Y):
			frame = append(frame, 30)
		default:
			frame = append(frame, 225)
		}
	}
	s.eval("stop the camera", `void document.querySelector('#camera-stop:not([hidden])')?.click()`)
	must(s.t, os.WriteFile(cameraFile, append(frame, bytes.Repeat([]byte{128}, width*height/2)...), 0o600))
	s.forget()
	s.do("start the camera", click("#camera-start"))
}

// forget clears the verdict, so that the next one is not mistaken for it.
func (s *scanner) forget() { s.eval("clear the verdict", `void(verdict.textContent = '')`) }

// press types a code as a hand scanner does. layout returns the character that the device makes of a letter, and the
// letter of the US key that was pressed for it.
func (s *scanner) press(code string, layout func(rune) (character, position rune)) {
	s.t.Helper()
	s.forget()
	// Real key events would come too slowly on a busy machine, so only the last one is real.
	var keys []string
	for _, letter := range code {
		character, position := layout(letter)
		kind := "Key"
		if position < 'A' {
			kind = "Digit"
		}
		keys = append(keys, fmt.Sprintf(`{key: "%c", code: "%s%c", bubbles: true}`, character, kind, position))
	}
	s.eval("type the code", `[`+strings.Join(keys, ",")+
		`].forEach(key => document.activeElement.dispatchEvent(new KeyboardEvent('keydown', key)))`)
	s.do("press Enter", chromedp.Func(func(ctx context.Context, tab *chromedp.Target) error {
		_, err := cdp.Call(ctx, tab, input.DispatchKeyEvent,
			input.DispatchKeyEventParams{Type: "keyDown", Key: "Enter", Code: "Enter"})
		return err
	}))
}

func swap(letter rune, from, to string) rune {
	if i := strings.IndexRune(from, letter); i >= 0 {
		return []rune(to)[i]
	}
	return letter
}

func american(letter rune) (rune, rune) { return letter, letter }

// french is a scanner with its factory settings on a device with a French keyboard.
func french(letter rune) (rune, rune) { return swap(letter, "AQWZM234567", "QAZW?é²'(-è"), letter }

// german is a scanner that was set to the German keyboard of its device.
func german(letter rune) (rune, rune) { return letter, swap(letter, "YZ", "ZY") }

// says waits for a verdict, whose panel must have the other texts too.
func (s *scanner) says(verdict, tone string, more ...string) {
	s.t.Helper()
	s.until("the scanner says "+verdict, fmt.Sprintf(
		`verdict.textContent === %q && result.dataset.tone === %q && (window.said = result.textContent)`,
		verdict,
		tone,
	))
	for _, part := range more {
		if said := eval[string](s.tab, "said"); !strings.Contains(said, part) {
			s.t.Errorf("the scanner says %q, without %q", said, part)
		}
	}
}

func (s *scanner) find(text string) {
	s.t.Helper()
	s.eval("search", fmt.Sprintf(`void(text.value = %q, search.requestSubmit())`, text))
	s.until("a guest is found", `document.querySelector('#guests li')`)
}

func TestDoorAdmitsATicketOnce(t *testing.T) {
	v := newVenue(t)
	order, codes := v.sell("Ada Lovelace", 95, 96, 97, 98)
	_, others := v.sell("Grace Hopper", 120, 121)
	_, err := conn.Of(v.client).Submit(t.Context(), v.event, &command.Refund{Order: order.ID, Reason: holdfast.RefundBuyer, Seats: []holdfast.SeatIndex{96}})
	must(t, err)
	ofFriend := v.transferTicket(order.ID, 3, "Charles Babbage")
	s := v.openScanner("North", "127.0.0.1")
	s.check("scanner-ready")

	s.hears("*Ready. Scan a ticket.*")
	s.film(codes[0])
	s.says("Welcome", "good", "Stalls centre, row B, seat 4")
	screens := []image.Image{s.image("body")}
	s.check("scanner-welcome")
	s.film(codes[1])
	s.says("Refunded", "bad")
	s.check("scanner-refunded")
	s.film(codes[2])
	s.says("Transferred", "bad")
	s.film(codes[0])
	s.says("Already in", "warn", "Checked in at North")
	screens = append(screens, s.image("body"))
	s.check("scanner-already-in")

	s.do("stop the camera", click("#camera-stop"))
	s.eval("undo", `void document.querySelector('#recent button').click()`)
	s.untilText("the undo is sent", "#inside", "0 of 5 inside")
	s.hears("*Refunded*Already in*Checked in at North*Undone. *Stalls centre, row B, seat 4. *")
	s.press(codes[0], french)
	s.says("Welcome", "good")
	s.hears("Welcome. Stalls · Stalls centre, row B, seat 4. " + order.Code.String() + "-1")
	s.eval("scan out, with the focus in a field", `void(out.click(), text.focus())`)
	s.press(codes[0], german)
	s.says("Goodbye", "out")
	s.press(others[0][:60]+codes[0][60:], american)
	s.says("Not a valid code", "bad")

	s.eval("scan in", `void document.querySelector('#in').click()`)
	s.press(ofFriend, american)
	s.says("Welcome", "good", "row B, seat 6")

	s.find("hopper")
	s.hears("Goodbye*Not a valid code*Welcome*Searching… Tickets found: 2")
	s.eval("let the guest in", `void document.querySelector('#guests li button').click()`)
	s.says("Welcome", "good", "seat 7")
	s.find(order.Code.String())
	s.untilText("the friend is named", "#guests", "Charles Babbage")
	screens = append(screens, s.image("body"))
	s.check("scanner-search")
	s.wellBehaved()
	if *images != "" {
		writeImage(t, "scanner.png", sideBySide(screens))
	}
}

func TestDoorsGoOnOfflineAndNameConflicts(t *testing.T) {
	v := newVenue(t)
	order, codes := v.sell("Ada Lovelace", 95, 96, 97, 98)
	must(t, conn.Of(v.client).Send(t.Context(), v.event, &command.ReseatOrder{Order: order.ID, From: []holdfast.SeatIndex{96}, To: []holdfast.SeatIndex{0}}))
	v.transferTicket(order.ID, 3, "Charles Babbage")
	north := v.openScanner("North", "127.0.0.1")
	south := v.openScanner("South", plainHost)
	north.until("the page is stored", `navigator.serviceWorker.controller`)
	south.until("the page warns of plain HTTP", `!insecure.hidden && camera.hidden`)
	north.down.Store(true)
	south.down.Store(true)
	_, later := v.sell("Grace Hopper", 120)

	north.open(doorPages + "/scanner")
	north.untilText("the stored page has its list", "#list-state", "4 tickets")
	north.film(codes[0])
	north.says("Welcome", "good", "offline", "row B, seat 4")
	north.do("stop the camera", click("#camera-stop"))
	north.open(doorPages + "/scanner")
	north.untilText("the scan has survived the reload", "#network", "Offline · 1 to send")
	north.press(codes[0], french)
	north.says("Already in", "warn", "Checked in at North")
	north.press(codes[1], german)
	north.says("Replaced", "bad")
	north.press(codes[2], american)
	north.says("Transferred", "bad")
	north.press(codes[2][:60]+codes[3][60:], american)
	north.says("Not a valid code", "bad")
	north.press(later[0], german)
	north.says("Welcome", "good", "Newer than the offline list")
	north.find(order.Code.String() + "-4")
	north.eval("let the guest in", `void document.querySelector('#guests li button').click()`)
	north.untilText("it waits", "#network", "3 to send")
	north.eval("undo", `void document.querySelector('#recent button').click()`)

	south.press(later[0], american)
	south.says("Unknown ticket", "bad")
	south.press(codes[0], german)
	south.says("Welcome", "good", "offline")
	south.check("scanner-plain-http")

	v.cluster.SetWall(time.Now())
	for _, s := range []*scanner{north, south} {
		s.down.Store(false)
		s.eval("the network is back", `void dispatchEvent(new Event('online'))`)
		s.until("the scans are sent", `network.textContent === 'Online'`)
	}
	south.untilText("the conflict is named", "#conflicts", order.Code.String()+"-1 entered twice")
	south.check("scanner-conflict")
	south.wellBehaved()
	north.wellBehaved()
	north.open(doorPages + "/door")
	north.untilText("the dashboard names the conflict", "#conflicts", "Already checked in at North")
	north.untilText("the dashboard counts", ".totals", "2 of 5 tickets")
	north.check("door")
	north.wellBehaved()
}

func TestTheScannerOfARemovedUserAdmitsNoGuestAndKeepsItsScans(t *testing.T) {
	v := newVenue(t, "North", "South")
	_, codes := v.sell("Ada Lovelace", 95, 96)
	setRole := func(address string, role holdfast.UserRole) {
		user := holdfast.User{Organization: "acme", Email: address, Role: role}
		must(t, conn.Of(v.client).SubmitToDirectory(t.Context(), &command.PutUser{User: user}))
	}
	s := v.openScanner("South", "127.0.0.1")
	s.until("the page is stored", `navigator.serviceWorker.controller`)
	s.down.Store(true)
	s.press(codes[0], american)
	s.says("Welcome", "good", "offline")

	setRole("door@example.org", holdfast.NoRole)
	time.Sleep(1100 * time.Millisecond) // a frontend remembers roles for a second
	s.down.Store(false)
	s.eval("the network is back", `void dispatchEvent(new Event('online'))`)
	s.untilText("the upload is refused", "#network", "Signed out · 1 to send")
	s.press(codes[1], american)
	s.says("Not checked", "bad", "signed out")
	s.down.Store(true)
	s.open(doorPages + "/scanner")
	s.untilText("the stored page is offline", "#network", "Offline · 1 to send")
	s.press(codes[1], american)
	s.says("Not checked", "bad", "signed out")
	s.until("the page says how to send the scan", `!unsent.hidden && !unsent.parentElement.hidden`)

	s.down.Store(false)
	setRole("colleague@example.org", holdfast.RoleCheckIn)
	v.cluster.SetWall(time.Now())
	v.signIn(s.tab, "colleague@example.org")
	s.open(doorPages + "/scanner")
	s.until("the scan is sent", `network.textContent === 'Online'`)
	s.press(codes[0], american)
	s.says("Already in", "warn", "Checked in at South")
	s.press(codes[1], american)
	s.says("Welcome", "good")
}

func TestImportedTicketsEnterOnceAlsoOffline(t *testing.T) {
	v := newVenue(t)
	codes := []string{"kw3Yb7x", "=A+z/9", "1234567", "f8e0e9c4-c0d5-4bc2-8822-f0a2dcca056a"}
	order := &command.ImportOrder{Order: holdfast.NewImportedOrderID(v.event.ID, time.Now(), [16]byte{})}
	for i, code := range codes {
		order.Tickets = append(order.Tickets, command.ImportedTicket{Code: code, Seat: holdfast.SeatIndex(95 + i),
			Import: holdfast.Import{ID: fmt.Sprint(i), State: holdfast.ImportValid}})
	}
	must(t, conn.Of(v.client).Send(t.Context(), v.event, order))
	s := v.openScanner("North", "127.0.0.1")
	// A US scanner on a German device with Caps Lock, while the search has the focus.
	scan := func(keys string) {
		s.forget()
		s.eval("scan", `text.focus(), void `+"`"+`${`+strconv.Quote(keys)+`} Enter`+"`"+`.split(' ').forEach(code => text.dispatchEvent(new KeyboardEvent('keydown',
			{key: code === 'Enter' ? code : '?', code: code.replace('^', ''), shiftKey: code[0] === '^', bubbles: true})))`)
	}
	scan("KeyK KeyW Digit3 ^KeyY KeyB Digit7 KeyX")
	s.says("Welcome", "good", "row B, seat 4")

	s.down.Store(true)
	scan("Equal ^KeyA ^Equal KeyZ Slash Digit9")
	s.says("Welcome", "good", "offline")
	for code, verdict := range map[string][2]string{codes[0]: {"Already in", "warn"}, "01234567": {"Welcome", "good"},
		codes[3] + "/c2lnbmF0dXJl/=": {"Welcome", "good"}, "7654321": {"Unknown ticket", "bad"}} {
		s.film(code)
		s.says(verdict[0], verdict[1])
	}
	s.down.Store(false)
	s.until("the scans are sent", `network.textContent.startsWith('Online') && !network.textContent.includes('send')`)
	attendance, err := conn.Ask(t.Context(), v.client, v.event, query.Attendance, query.None{})
	must(t, err)
	if attendance.Inside != 4 {
		t.Errorf("%d guests are inside, want 4", attendance.Inside)
	}
}
