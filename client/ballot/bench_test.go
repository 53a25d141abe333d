package ballot_test

import (
	"bytes"
	"fmt"
	"strings"
	"testing"

	"github.com/holdfast-db/holdfast/client/ballot"
)

// stadium returns a record with 50,000 seats in five tiers. Most entries cannot afford the most expensive tier, whose seats stay
// free for long. If wishes is small, entries share their wishes.
func stadium(t testing.TB, entries, wishes int) []byte {
	var tiers, sections []string
	for i := range 5 {
		tiers = append(tiers, fmt.Sprintf(`{"name":"%d","prices":[{"minor":[%d]}]}`, i, 25_000-5000*i))
	}
	for i := range 100 {
		var rows []string
		for j := range 20 {
			const row = `{"label":"%d","first":%d,"runs":[{"seats":25,"tier":%d,"free":true}]}`
			rows = append(rows, fmt.Sprintf(row, j, 500*i+25*j, i/20))
		}
		sections = append(sections, fmt.Sprintf(`{"name":"%d","rows":[%s]}`, i, strings.Join(rows, ",")))
	}
	var b bytes.Buffer
	fmt.Fprintln(&b, `{"ballot":{"format":1,"closes_ms":1}}`)
	fmt.Fprintf(&b, `{"date":{"event":1,"per_order":8,"no_orphans":true,"price_types":[{}],"tiers":[%s],"sections":[%s]}}`+"\n",
		strings.Join(tiers, ","), strings.Join(sections, ","))
	for i := range entries {
		d := newDice(i % wishes)
		const line = `{"entry":"%032x","wish":{"count":%d,"allow_split":%t,"price_max_minor":%d,"sections":["%d","%d"],` +
			`"or_anywhere":true,"dates":[1]}}` + "\n"
		fmt.Fprintf(&b, line, i, d.between(1, 6), d.oneIn(2), d.between(5000, 25_060), d.IntN(50), d.between(50, 99))
	}
	fmt.Fprintf(&b, `{"seal":{"at_ms":1,"entries":%d}}`+"\n"+`{"draw":{%s}}`+"\n", entries, secret)
	record, err := ballot.WithAwards(b.Bytes())
	must(t, err)
	return record
}

func BenchmarkMillionEntries(b *testing.B) {
	for _, wishes := range []int{50_000, 1_000_000} {
		b.Run(fmt.Sprint(wishes, " wishes"), func(b *testing.B) {
			record := stadium(b, 1_000_000, wishes)
			for b.Loop() {
				report, err := verify(record, ballot.Options{})
				must(b, err)
				b.ReportMetric(float64(report.Seats), "seats")
			}
		})
	}
}
