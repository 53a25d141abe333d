package eventform

import (
	"net/url"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"

	"github.com/holdfast-db/holdfast/client/eventfile"
)

// A field with a wrong key would fail only when an organizer fills it in.
func TestEveryFieldIsInTheEventFile(t *testing.T) {
	unknown := func(list, key string) bool {
		file := object{}
		entry := object{}
		entry.set(strings.Split(key, "."), "x")
		if list == "" {
			file = entry
		} else if list == priceSteps {
			file["tiers"] = []any{object{"steps": []any{entry}}}
		} else {
			file.set(strings.Split(list, "."), []any{entry})
		}
		text, _ := yaml.Marshal(file)
		_, err := eventfile.Parse("test", text)
		for _, e := range eventfile.Errors(err) {
			if strings.HasPrefix(e.Message, "no such field") {
				return true
			}
		}
		return false
	}
	if !unknown("phases", "open") {
		t.Fatal("a wrong key is not noticed")
	}
	for _, step := range append([]*Step{Create, ReplaceSeatingPlan, Website}, Steps...) {
		for _, g := range step.groups {
			for _, x := range g.fields {
				if x.get == nil && unknown(g.list, x.key) {
					t.Errorf("%s: the event file has no %s %s", step.Title, g.list, x.key)
				}
			}
		}
	}
}

func TestTransfersAndResaleCanBeSet(t *testing.T) {
	stored, err := eventfile.Parse("test", []byte("name: a\ncurrency: eur\ntiers: [{name: t, price: 1}]\n"+
		"sections: [{name: S, tier: t, capacity: 1}]\ncheckout: {mode: test, account: acct_test}\n"+
		"starts: 2041-01-01T20:00:00Z\ntransfers: {enabled: true}"))
	if err != nil {
		t.Fatal(err)
	}
	f, _ := New(Checkout, stored, "")
	f.Read(url.Values{"saved": {f.Saved()}, "resale.enabled": {ticked}, "resale.until_hours_before": {"24"}})
	file, ok := f.Build()
	if s := &file.Spec; !ok || s.Transfers.Enabled || !s.Resale.Enabled || s.Resale.HoursBefore != 24 {
		t.Errorf("%v: transfers %+v, resale %+v", f.Mistakes(), s.Transfers, s.Resale)
	}
}

func TestAFormWithTooManySavedValuesIsNotDecoded(t *testing.T) {
	f := Draft("eur")
	f.Read(url.Values{"saved": {"{" + strings.Repeat(`"a":"",`, 300_000) + `"a":""}`}})
	if got := strings.Join(f.general, "; "); got != "the form could not be read: reload the page" {
		t.Errorf("got the mistakes %q, want that the form could not be read: reload the page", got)
	}
}

func TestNoFoldHidesAnError(t *testing.T) {
	file, err := eventfile.Parse("test", []byte(`{name: a, title: A, currency: eur, tiers: [{name: a, price: "1.00"}],
  sections: [{name: s, tier: a, capacity: 5}]}`))
	if err != nil {
		t.Fatal(err)
	}
	tried := 0
	for _, step := range Steps {
		form, err := New(step, file, "")
		if err != nil {
			t.Fatal(err)
		}
		for i, card := range form.Cards() {
			if !card.Foldable || card.InUse || len(card.Rows) == 0 {
				continue
			}
			for _, input := range card.Rows[0].Inputs {
				tried++
				clear(form.errors)
				form.Fail(input.Name, "it is missing")
				if !form.Cards()[i].InUse {
					t.Errorf("%q is closed with an error at %s, want it open", card.Title, input.Name)
				}
			}
		}
	}
	if tried == 0 {
		t.Error("no input is in a closed fold, want some")
	}
}
