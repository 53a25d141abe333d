package eventfile

import (
	"strings"
	"testing"
)

func TestSurprises(t *testing.T) {
	for sections, want := range map[string]string{
		`{name: S, tier: a, rows: "A-Z x 24, AA-AF x 30"}`:                     "",
		`{name: S, tier: a, rows: [{rows: "AA, BB, CC", seats: 24}]}`:          "",
		`{name: S, tier: a, rows: [{row: A, seats: "1-11, 12A, 13-17 odd"}]}`:  "",
		`{name: S, tier: a, rows: [{row: A, seats: "7-11 odd, 15 | 30-31"}]}`:  "",
		`{name: S, tier: a, rows: "AA-KK x 40"}`:                               `section "S" has 271 rows, AA to KK, with 10840 seats: after AA come AB`,
		`{name: S, tier: a, rows: "AA-BB x 1"}`:                                "has 28 rows",
		`{name: S, tier: a, rows: "1-101 x 2"}`:                                "has 101 rows, 1 to 101, with 202 seats",
		`{name: S, tier: a, rows: "A x 240"}`:                                  `row A of section "S" has 240 seats`,
		`{name: S, tier: a, rows: "A-Z x 240"}`:                                "and 16 more",
		`{name: S, tier: a, rows: [{row: BB, seats: "11-12, 23-24"}]}`:         "seats 12 and 23 are sold as neighbours",
		`{name: S, tier: a, rows: "A x 2, a x 2"}`:                             `"A" and "a" look alike, but are two rows of section "S"`,
		`{name: Box, tier: a, capacity: 2}, {name: BOX, tier: a, capacity: 2}`: "are two sections",
	} {
		f, err := Parse("e.yaml",
			[]byte("{name: e, currency: eur, tiers: [{name: a, price: 1}], sections: ["+sections+"]}"))
		if err != nil {
			t.Fatal(err)
		}
		if got := strings.Join(Surprises(&f.Spec), "\n"); !strings.Contains(got, want) || want == "" && got != "" {
			t.Errorf("%s: %q, want %q", sections, got, want)
		}
	}
}
