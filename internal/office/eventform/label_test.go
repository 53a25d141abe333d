package eventform

import (
	"reflect"
	"slices"
	"strings"
	"testing"
	"unicode"

	"github.com/holdfast-db/holdfast/client/eventfile"
	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/internal/document/locale"
)

// A setting without a label would reach organizers under its name in the file.
func TestEverySettingHasALabel(t *testing.T) {
	all := pathsOf("", reflect.TypeFor[eventfile.Event]())
	if !slices.Contains(all, "phases[A].ballot.pay_within") {
		t.Fatalf("the paths are %v, want it to contain %q", all, "phases[A].ballot.pay_within")
	}
	for _, path := range all {
		for part := range strings.SplitSeq(Label(path, locale.English), " › ") {
			if !unicode.IsUpper(rune(part[0])) {
				t.Errorf("%s is called %q: add it to a step, or to otherSettings", path, Label(path, locale.English))
			}
		}
	}
}

func pathsOf(path string, t reflect.Type) (all []string) {
	switch {
	case t.Kind() == reflect.Pointer:
		return pathsOf(path, t.Elem())
	case t.Kind() == reflect.Slice && t.Elem().Kind() == reflect.Struct:
		return pathsOf(path+"[A]", t.Elem())
	case t.Kind() != reflect.Struct:
		return []string{path}
	}
	for f := range t.Fields() {
		if key, _, _ := strings.Cut(f.Tag.Get("yaml"), ","); f.IsExported() && key != "-" {
			all = append(all, pathsOf(strings.Trim(path+"."+key, "."), f.Type)...)
		}
	}
	return all
}

func TestWordsForAChange(t *testing.T) {
	w := Wording{Locale: locale.English, TimeZone: "Europe/Berlin", Account: func(string) string { return "Ours" }}
	for change, want := range map[string]string{
		"checkout.account||acct_sandbox":                    "Account|–|Ours",
		"phases[A].audience|code_a|code_b":                  "Phases › A › Who may buy||Changed",
		"tiers[A].days|Friday|all":                          "Price categories › A › Days|Friday|All days",
		"checkout.methods|card|card, sepa_debit, p24":       "Payment methods|Card|Card, SEPA Direct Debit, Przelewy24",
		"checkout.promos[promo_12ab34].percent|10|15":       "Promo codes › Hidden (…ab34) › Discount|10 %|15 %",
		"checkout.promos[promo_12ab34].hash|promo_12ab34|":  "Promo codes › Hidden (…ab34)||Removed",
		"checkout.mode|test|live":                           "Mode|Test (no real payments)|Live",
		"rules.cool_down|1m30s|none":                        "Wait after held seats have expired|90 seconds|none",
		"phases[A].ballot.pay_within|1h|2d12h":              "Phases › A › Winners pay within|1 hour|60 hours",
		"phases[A].ballot.beacon||quicknet":                 "Phases › A › Draw method|–|Public lottery (verifiable)",
		"ends||2041-03-14T21:00:00Z":                        "Ends|–|Thursday, 14 March 2041, 22:00",
		"tiers[Cat. 1 [front]].prices.Child [6+]|1.00|2.00": "Price categories › Cat. 1 [front] › Child [6+]|1.00|2.00",
		"sections[A].rows[B].seats|4|5":                     "Sections › A › Rows||Changed",
		"price_steps[0].until|a in B = c|a in D = e":        "Times not listed||The same on the venue's clock, but earlier or later elsewhere",
	} {
		parts := strings.Split(change, "|")
		row := w.Changes([]organizer.Difference{{Field: parts[0], Before: parts[1], After: parts[2]}})[0]
		if got := row.Field + "|" + row.Before + "|" + row.After; got != want {
			t.Errorf("%s\ngot  %s\nwant %s", change, got, want)
		}
	}
}

func TestEveryPaymentMethodHasAName(t *testing.T) {
	for _, method := range PaymentMethods("", locale.English) {
		if method.Text == method.Value {
			t.Errorf("%s has no name: add it to methodNames", method.Value)
		}
	}
}
