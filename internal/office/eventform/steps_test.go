package eventform

import (
	"net/url"
	"strings"
	"testing"

	"github.com/holdfast-db/holdfast/client/eventfile"
	"github.com/holdfast-db/holdfast/internal/document/locale"
)

func TestAFormWithTooManySavedValuesIsNotDecoded(t *testing.T) {
	f := Draft("eur", locale.English)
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
		form, err := New(step, file, "", locale.English)
		if err != nil {
			t.Fatal(err)
		}
		for i, card := range form.Cards() {
			if !card.Foldable || card.IsOpen || len(card.Rows) == 0 {
				continue
			}
			for _, input := range card.Rows[0].Inputs {
				tried++
				clear(form.errors)
				form.Fail(input.Name, "it is missing")
				if !form.Cards()[i].IsOpen {
					t.Errorf("%q is closed with an error at %s, want it open", card.Title, input.Name)
				}
			}
		}
	}
	if tried == 0 {
		t.Error("no input is in a closed fold, want some")
	}
}
