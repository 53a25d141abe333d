package browser

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"

	"github.com/holdfast-db/holdfast/internal/process/loopback"
)

const logoSVG = `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 280 70">
<circle cx="35" cy="35" r="24" fill="#f5c400"/><path d="M23 47l12-28 12 28z" fill="#14213d"/>
<text x="68" y="45" font-family="serif" font-size="27" font-weight="bold" fill="#14213d">City Theatre</text></svg>`

const showsLogo = `document.querySelector('.shop img')?.naturalWidth`

// An owner sets up the organization in a browser, with a logo and a colour that are hard to use, and a colleague joins.
func TestServeAnOrganizationWithItsOwnLook(t *testing.T) {
	if *binary == "" {
		t.Skip("needs -binary, the path of the holdfast binary; .ci/browser sets it")
	}
	addresses, err := loopback.Reserve(1)
	must(t, err)
	dir := t.TempDir()
	site := "http://" + addresses[0]
	link, _ := startServe(t, dir, addresses[0], "/setup/")
	o := &organizerTab{tab: visit(t, site, screen{name: "1280", width: 1280, height: 900})}
	o.open(strings.TrimPrefix(link, site))
	o.fill("organization", "City Theatre", "email", "olga@example.org")
	o.press("main button", "Create an event")
	o.press(`[action$="/example"] button`, "Lighthouse")

	o.press(`#menu a[href$="/organization"]`, "Legal links")
	logo := filepath.Join(t.TempDir(), "logo.svg")
	must(t, os.WriteFile(logo, []byte(logoSVG), 0o600))
	o.do("choose a logo", chromedp.SetUploadFiles(chromedp.CSS(named("logo")), []string{logo}))
	o.until("the logo is drawn", `document.getElementById('logo').files[0]?.type === 'image/png'`)
	o.fill("colour", "#f5c400", "legal_notice_url", "our legal notice", "email", "box office", "privacy_url",
		"example.org/privacy", "terms_url", "example.org/terms", "signature", "See you soon\nThe City Theatre",
		"footer", "City Theatre, 1 Market Street", "order_note", "The bar opens an hour before the show.")
	o.press(".save button", "these 2 things")
	o.look("organization-mistakes")
	o.fill("legal_notice_url", "example.org/legal-notice", "email", "tickets@example.org")
	o.press(".save button", "Saved")
	o.until("the email has the logo", `document.querySelector('iframe').contentDocument.images[0]?.naturalWidth > 0`)
	o.look("organization")

	o.press(`nav a[href*="/translations"]`, "Note with the tickets")
	o.fill("event", "city-theatre-example")
	o.press("form.card button", "Price category")
	o.fill("text.0", "Der Leuchtturmwärter")
	o.press(".save button", "Saved")
	o.look("translations")

	o.press(`nav a[href*="/webhooks"]`, "New webhook")
	o.fill("url", "https://shop.invalid/hooks")
	o.press("[value=save]", "signing secret")
	o.look("webhooks")
	o.press(`.item a`, "Nothing has been sent")
	o.look("webhook")
	o.press(`nav a[href*="/api-keys"]`, "New key")
	o.fill("name", "web shop")
	o.press("form.card > button", "Copy your new key")
	o.look("api-keys")
	o.press(`nav a[href*="/payments"]`, "Run the checks")
	o.look("payments")
	o.press(`[value=check]`, "3-D Secure")
	o.look("payment-checks")

	o.press(`nav a[href*="/people"]`, "Invite a team member")
	o.fill("email", "sam@example.org")
	o.press("[value=invite]", "on its way")
	o.look("people")
	sam := &organizerTab{tab: visit(t, site, dark)}
	sam.open(o.invitation())
	sam.check("invitation")
	sam.press("[name=accept]", "You have joined")

	o.openUntil("/e/city-theatre-example", "the logo", showsLogo)
	o.look("branded")
	sam.openUntil("/e/city-theatre-example?lang=de", "the title is translated", shows("Der Leuchtturmwärter"))
	sam.check("branded")
	sam.wellBehaved()
}
