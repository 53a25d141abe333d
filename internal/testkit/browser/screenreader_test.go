package browser

import (
	"context"
	_ "embed"
	"encoding/json"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/cdproto/cdp"
	"github.com/chromedp/cdproto/page"
	"github.com/chromedp/cdproto/runtime"
	"github.com/chromedp/chromedp"

	"github.com/holdfast-db/holdfast/internal/testkit/missingvalue"
)

// This file records in every tab what a screen reader announces, and the texts that lack a value.

//go:embed testdata/screenreader.js
var screenReaderScript string

// The functions through which the script reports.
const (
	announcements = "reportAnnouncement"
	missingValues = "reportMissingValue"
)

// startScreenReader watches this page and all later ones. A missing value fails the test when it ends.
func (v *tab) startScreenReader() {
	v.t.Helper()
	if _, isBenchmark := v.t.(*testing.B); isBenchmark {
		return
	}
	for _, name := range []string{announcements, missingValues} {
		v.do("add "+name, chromedp.Func(func(ctx context.Context, tab *chromedp.Target) error {
			_, err := cdp.Call(ctx, tab, runtime.AddBinding, runtime.AddBindingParams{Name: name})
			return err
		}))
	}
	settings, err := json.Marshal(map[string]any{
		"pattern":        missingvalue.Pattern,
		"attributes":     missingvalue.Attributes,
		"sourceElements": missingvalue.SourceElements,
	})
	must(v.t, err)
	script := fmt.Sprintf("(%s)(%s)", screenReaderScript, settings)
	v.do("start the screen reader", chromedp.Func(func(ctx context.Context, tab *chromedp.Target) error {
		params := page.AddScriptToEvaluateOnNewDocumentParams{Source: script, RunImmediately: new(true)}
		_, err := cdp.Call(ctx, tab, page.AddScriptToEvaluateOnNewDocument, params)
		return err
	}))
	v.t.Cleanup(func() {
		v.skipAnnouncements()
		for _, found := range slices.Compact(v.take(missingValues)) {
			v.t.Errorf("%s, want a text with all its values", found)
		}
	})
}

func (v *tab) record(call *runtime.EventBindingCalled) {
	v.mu.Lock()
	defer v.mu.Unlock()
	if v.reports == nil {
		v.reports = map[string][]string{}
	}
	v.reports[call.Name] = append(v.reports[call.Name], call.Payload)
}

// take returns and removes the reports of one kind.
func (v *tab) take(kind string) []string {
	v.mu.Lock()
	defer v.mu.Unlock()
	reports := v.reports[kind]
	delete(v.reports, kind)
	return reports
}

// skipAnnouncements logs and drops what was announced so far.
func (v *tab) skipAnnouncements() {
	if skipped := v.take(announcements); len(skipped) > 0 {
		v.t.Logf("announced: %q", skipped)
	}
}

// hears waits until all that was announced since the last call, joined by spaces, is want. A * stands for any text.
func (v *tab) hears(want string) {
	v.t.Helper()
	v.awaitReports(announcements, want)
}

func (v *tab) awaitReports(kind, want string) {
	v.t.Helper()
	pattern := regexp.MustCompile("^" + strings.ReplaceAll(regexp.QuoteMeta(want), `\*`, ".*") + "$")
	var got []string
	for end := time.Now().Add(*stepTimeout); time.Now().Before(end); time.Sleep(20 * time.Millisecond) {
		got = append(got, v.take(kind)...)
		if pattern.MatchString(strings.Join(got, " ")) {
			v.t.Logf("%s: %q", kind, got)
			return
		}
	}
	v.t.Errorf("%s: got %q, want %q", kind, got, want)
}

func TestMissingValuesAreNoticed(t *testing.T) {
	v := visit(t, serveSamples(t), phone)
	v.open("/state/list-full")
	v.until("the page is loaded", "true")
	for want, script := range map[string]string{
		"Reserved: undefined": `announcer.textContent = 'Reserved: ' + undefined, announcer.textContent = ''`,
		"Row null":            `main.ariaLabel = 'Row ' + null`,
		"{Count} seats":       `main.innerHTML = '<p><img alt="{Count} seats"></p>'`,
		"[object Object]":     `document.title = {}`,
		"NaN":                 `document.createElement('canvas').getContext('2d').fillText(0 / 0, 0, 0)`,
	} {
		v.eval("write the text", "void ("+script+")")
		v.awaitReports(missingValues, fmt.Sprintf("/state/list-full: got %q", want))
	}
}

// TestAPurchaseIsHeard compares all that is announced from the waiting room to the order. Anything more fails it too.
func TestAPurchaseIsHeard(t *testing.T) {
	for i, language := range []string{"en", "de"} {
		t.Run(language, func(t *testing.T) {
			s := testShop(t, nil)
			s.PauseQueue()
			v := visit(t, s.URL, desktop)
			hears := func(byLanguage ...string) {
				t.Helper()
				v.hears(byLanguage[i])
			}
			v.open("/e/" + *event + "?lang=" + language)
			v.do("join", click("#join button"))
			hears("*People ahead of you: 0. Your turn is near.*", "*Personen vor Ihnen: 0. Sie sind bald an der Reihe.*")

			v.eval("wish for too much", `{
				const { price, section } = wish.elements;
				price.value = 6400;
				section[0].value = 1;
				void price.dispatchEvent(new Event('change', { bubbles: true }));
			}`)
			hears("Stalls centre · €89.00: Costs more than your maximum price", "Stalls centre · 89,00 €: *")
			v.eval("save the wish", `document.querySelector('#wish [value=save]').click()`)
			hears("Your wish is saved. *", "Ihr Wunsch ist gespeichert. *")
			v.eval("remove it", `document.querySelector('#wish [value=remove]').click()`)
			hears("Your wish was removed.", "Ihr Wunsch wurde gelöscht.")
			s.ResumeQueue()
			hears("*You can buy tickets now", "*Sie können jetzt Tickets kaufen")

			v.goIn()
			v.openSection(1)
			v.do("press a seat", click(seatSelector(firstSeat)))
			hears("Reserved: Stalls centre, row A, seat 1. You have 1 reserved, total €89.00. Time left: * minutes.",
				"Reserviert: Stalls centre, Reihe A, Platz 1. Für Sie reserviert: 1, gesamt 89,00 €. Restzeit: * Minuten.")
			v.do("press the next", click(seatSelector(firstSeat+1)))
			hears("Reserved: Stalls centre, row A, seat 2. You have 2 reserved, total €178.00.",
				"Reserviert: Stalls centre, Reihe A, Platz 2. Für Sie reserviert: 2, gesamt 178,00 €.")
			v.do("press it again", click(seatSelector(firstSeat+1)))
			hears("Removed: Stalls centre, row A, seat 2. You have 1 reserved, total €89.00.",
				"Entfernt: Stalls centre, Reihe A, Platz 2. Für Sie reserviert: 1, gesamt 89,00 €.")

			v.open("/e/" + *event + "/checkout")
			v.do("try a promo code", click("details:has(#promo) summary"), chromedp.SendKeys(chromedp.CSS("#promo"), "X"),
				click("#apply-promo"), whenShown("#promo-error"))
			refusal := v.text("#promo-error")
			hears(refusal+" Total: €89.00", refusal+" Gesamt: 89,00 €")
			v.eval("remove the code", `void (promo.value = '')`)
			v.payWith("pm_card_visa", "ada@example.org")
			v.orderShown()
			// A fast payment leaves the checkout before it has spoken.
			hears("*Saved on this device: *", "*Auf diesem Gerät gespeichert: *")
			v.wellBehaved()
		})
	}
}
