package missingvalue

import "testing"

func TestEnglishIsFoundAmongUsersTexts(t *testing.T) {
	const catalogue = `msgid "The order {Name} is in the basket"
msgstr "Die Bestellung {Name} ist in dem Warenkorb"
`
	english := NewEnglish(catalogue, []string{"The Tempest", "The"})
	for page, want := range map[string]int{
		"<p>Die Bestellung ist in dem Warenkorb":                 0,
		"<h1>The Tempest</h1><p>the-tempest, basket@example.org": 0,
		"<code>holdfast order list</code>":                       0,
		"<p>1.200,00 €<p>12. März 2027":                          0,
		"<p>Die Bestellung is in dem Warenkorb":                  1,
		`<a aria-label="Basket">Warenkorb</a>`:                   1,
		"<td>€12.00<td>1,200<td>12 March 2027":                   3,
	} {
		if got := english.Find([]byte(page)); len(got) != want {
			t.Errorf("%s: got %q, want %d lines", page, got, want)
		}
	}
}
