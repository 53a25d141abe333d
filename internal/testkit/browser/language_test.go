package browser

import "testing"

func TestTheScannerSpeaksGermanAlsoOffline(t *testing.T) {
	v := newVenue(t)
	_, codes := v.sell("Ada Lovelace", 95, 96)
	s := v.openScanner("North", "127.0.0.1")
	s.until("the page is stored", `navigator.serviceWorker.controller`)
	s.open(v.pages + "/door")
	s.eval("switch the language", `void document.querySelector('.language button').click()`)
	s.until("the page is German", `document.documentElement.lang === 'de'`)
	s.open(v.pages + "/scanner")
	s.untilText("the list is loaded", "#list-state", "Offline-Liste: 2 Tickets")

	s.down.Store(true)
	s.open(v.pages + "/scanner")
	s.untilText("the stored page has its list", "#list-state", "Offline-Liste: 2 Tickets")
	s.press(codes[0], german)
	s.says("Willkommen", "good", "Stalls centre, Reihe B, Platz 4")
	s.press(codes[0], german)
	s.says("Schon eingecheckt", "warn", "Eingecheckt: North")
	s.check("scanner-german")
}
