package browser

import (
	"bufio"
	"bytes"
	"fmt"
	"os/exec"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/chromedp/chromedp"

	"github.com/holdfast-db/holdfast/internal/process/loopback"
)

// startServe runs `holdfast serve` until the test ends or kill sends SIGKILL. It returns the first printed line that
// matches the pattern.
func startServe(t *testing.T, dir, address, pattern string) (line string, kill func()) {
	t.Helper()
	cmd := exec.Command(*binary, "serve", "--data-dir", dir, "--listen", address)
	errs := &bytes.Buffer{}
	cmd.Stderr = errs
	out, err := cmd.StdoutPipe()
	must(t, err)
	must(t, cmd.Start())
	kill = sync.OnceFunc(func() {
		_ = cmd.Process.Kill()
		_ = cmd.Wait()
	})
	t.Cleanup(kill)
	defer time.AfterFunc(*stepTimeout, kill).Stop()
	for lines := bufio.NewScanner(out); lines.Scan(); {
		if regexp.MustCompile(pattern).MatchString(lines.Text()) {
			return strings.TrimSpace(lines.Text()), kill
		}
	}
	kill()
	t.Fatalf("holdfast serve did not print %q\n%s", pattern, errs)
	return "", nil
}

// A newcomer goes from the link that `holdfast serve` prints to a ticket, with nothing but a browser. The order is still
// there after the process was killed.
func TestServeFromNothingToATicket(t *testing.T) {
	if *binary == "" {
		t.Skip("needs -binary, the path of the holdfast binary; .ci/browser sets it")
	}
	addresses, err := loopback.Reserve(1)
	must(t, err)
	dir := t.TempDir()
	site := "http://" + addresses[0]
	link, kill := startServe(t, dir, addresses[0], "/setup/")
	sees := func(v *tab, name, text string) {
		t.Helper()
		v.until(text, shows(text))
		v.until("the page says that this is a test", `document.querySelector('.test-mode')?.offsetHeight`)
		v.check("serve-" + name)
		v.wellBehaved()
	}
	press := func(v *tab, selector string) {
		t.Helper()
		v.do("press "+selector, click(selector))
	}

	owner := visit(t, site, desktop)
	owner.open(strings.TrimPrefix(link, site))
	sees(owner, "1-setup", "Welcome")
	owner.do("name the organization",
		chromedp.SendKeys(chromedp.CSS("[name=organization]"), "City Theatre"),
		chromedp.SendKeys(chromedp.CSS("[name=email]"), "olga@example.org"))
	press(owner, "main button")
	sees(owner, "2-empty", "Publish the example event")
	press(owner, `form[action$="/example"] button`)
	sees(owner, "3-published", "On sale")

	buyer := visit(t, site, phone)
	buyer.openUntil(eval[string](owner, `document.querySelector('#shop').pathname`), "the sale",
		`document.querySelector('a.main[href$="/seats"]')`)
	sees(buyer, "4-event", "The Lighthouse Keeper")
	press(buyer, `a.main[href$="/seats"]`)
	buyer.until("the seat map is ready", `document.body.dataset.ready === 'seats'`)
	press(buyer, "#best button")
	buyer.until("the checkout", shows("Card number"))
	buyer.do("fill in",
		chromedp.SendKeys(chromedp.CSS("#email"), "ada@example.org"),
		chromedp.SendKeys(chromedp.CSS("#name"), "Ada Lovelace"))
	sees(buyer, "5-checkout", "Card number")
	press(buyer, "#test-cases summary")
	press(buyer, `[value^="pm_card_authenticationRequired_"]`)
	press(buyer, "#pay button.large")
	buyer.until("the bank's page is under the shop's address",
		fmt.Sprintf("location.href.startsWith(%q)", site+"/sandbox/"))
	press(buyer, `button[value="yes"]`)
	buyer.do("the tickets", whenShown(".tickets .ticket"))
	sees(buyer, "6-tickets", "Your tickets")

	owner.openUntil("/dashboard/email", "the receipt", shows("ada@example.org"))
	sees(owner, "7-email", "The Lighthouse Keeper")
	emailed := eval[string](owner, `document.querySelector('.letter a[href*="/o/"]').href`)

	owner.open("/")
	sees(owner, "8-shop", "holdfast")

	kill()
	startServe(t, dir, addresses[0], "Dashboard")
	owner.openUntil("/dashboard/events/city-theatre-example/orders", "the order", shows("Ada Lovelace"))
	sees(owner, "9-order", "Ada Lovelace")
	stranger := visit(t, site, desktop)
	stranger.open(strings.TrimPrefix(emailed, site))
	stranger.do("the emailed link shows the tickets", whenShown(".tickets .ticket"))
}
