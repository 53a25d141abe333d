package locale

import (
	"strings"
	"testing"
)

func TestFinishedTextsAreTranslated(t *testing.T) {
	german := Find("de").ForStaff()
	for english, want := range map[string]string{
		"The sale is open.":         "Der Verkauf ist geöffnet.",
		"Seats blocked: 1,200.":     "Gesperrte Plätze: 1.200.",
		"VAT by rate":               "Mehrwertsteuer nach Satz",
		"1 ticket":                  "1 Ticket",
		"2,000 tickets":             "2.000 Tickets",
		"The order does not exist.": "Die Bestellung gibt es nicht.",
		"The sale is open. The message is removed.":                   "Der Verkauf ist geöffnet. Die Nachricht ist entfernt.",
		"A refund of €1,400.50 is due.":                               "Eine Erstattung von 1.400,50_€ ist fällig.",
		"Amount: give an amount such as 15.00; nothing was changed.":  "Betrag: geben Sie einen Betrag wie 15,00 an; es wurde nichts geändert.",
		"Reseated from Standing, row A, seat 1 to Box, row B, seat 2": "Umplatziert von Standing, Reihe A, Platz 1 nach Box, Reihe B, Platz 2",

		"−CHF\u00a01,000.00":                                  "−1.000,00_CHF",
		" · Wed 17 Feb 2027, 13:00":                           " · Mi., 17. Feb. 2027, 13:00",
		": 10% of the net box office":                         ": 10_% von den Karteneinnahmen netto",
		" (5 May 2027): €1.00 per paid ticket, after refunds": " (5. Mai 2027): 1,00_€ pro bezahltem Ticket, nach Erstattungen",
		"7.5%":                         "7,5_%",
		"Friday, 12 March 2027, 19:30": "Freitag, 12. März 2027, 19:30",
		"Tue 5 Oct 2027, 19:30 · Kiel": "Di., 5. Okt. 2027, 19:30 · Kiel",
		"12 May 2027, 19:30 CEST":      "12. Mai 2027, 19:30 MESZ",
		"2027-03-12 to 2027-03-14":     "12. März 2027 bis 14. März 2027",
		"December 2027":                "Dezember 2027",

		// What users wrote stays.
		`there is no row "The sale is open."`: "die Reihe „The sale is open.“ gibt es nicht",
		"Stalls: 5 of 1,200 sold":             "Stalls: 5 von 1.200 verkauft",
		"Night of Lights":                     "Night of Lights",
		"Back to Black":                       "Back to Black",
		`there is no row "{1}"`:               "die Reihe „{1}“ gibt es nicht",
		"":                                    "",
	} {
		if got := german.Translate(english); got != strings.ReplaceAll(want, "_", "\u00a0") {
			t.Errorf("%q: got %q, want %q", english, got, want)
		}
		if got := English.ForStaff().Translate(english); got != english {
			t.Errorf("%q has become %q in English", english, got)
		}
	}
}

// Each text of the catalogue must be found again once it has its values, although other patterns may fit it too.
func TestEveryPatternIsRecognized(t *testing.T) {
	german := Find("de").ForStaff()
	fill := func(text string) string {
		return numbered.ReplaceAllStringFunc(text, func(name string) string { return "X" + strings.Trim(name, "{}") })
	}
	for english, translation := range german.texts {
		if !numbered.MatchString(english) {
			continue
		}
		if got, want := german.Translate(fill(english)), fill(translation.Get()); got != want {
			t.Errorf("%q: got %q, want %q", english, got, want)
		}
	}
}

func TestTheWorkOfATranslationIsBounded(t *testing.T) {
	german := Find("de").ForStaff()
	for _, part := range []string{"a, ", "x of y to ", "é: (", "seat 1 and "} {
		r := phraseReader{Locale: german, read: map[string]reading{}}
		r.whole(strings.Repeat(part, phraseBytesMax/len(part)))
		if most := phraseWorkMax / phraseStepWork; len(r.read) > most || r.work > phraseWorkMax+2*phraseBytesMax {
			t.Errorf("%q repeated: got %d parts and %d bytes of work, want at most %d parts", part, len(r.read), r.work, most)
		}
	}
}

func TestTheShopKeepsItsOwnWords(t *testing.T) {
	german := Find("de")
	staff := german.ForStaff()
	if got := german.Text("The sale is open."); got != "The sale is open." {
		t.Errorf("the shop knows a text of the dashboard: %q", got)
	}
	if inShop, inTemplate := staff.Text("Cancelled"), staff.Template("<b>Cancelled</b>"); inShop != "Abgesagt" ||
		inTemplate != "<b>Storniert</b>" {
		t.Errorf("got %q from the shop's code and %q in a template of the dashboard", inShop, inTemplate)
	}
}

func TestTemplatesOfTheDashboard(t *testing.T) {
	german := Find("de").ForStaff()
	for source, want := range map[string]string{
		"<p>The sale\n  is open.</p>":                   "<p>Der Verkauf ist geöffnet.</p>",
		`{{or .Name "Welcome"}}`:                        `{{or .Name "Willkommen"}}`,
		`{{if eq .State "Welcome"}}`:                    `{{if eq .State "Welcome"}}`,
		`<td>{{.At.Format "2 Jan 2006"}}`:               `<td>{{.At.Format "2 Jan 2006" | t}}`,
		`<time datetime="{{.At.Format "2006-01-02"}}">`: `<time datetime="{{.At.Format "2006-01-02"}}">`,
	} {
		if got := german.Template(source); got != want {
			t.Errorf("%s: got %s, want %s", source, got, want)
		}
	}
}
