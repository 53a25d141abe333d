package page

import (
	"encoding/json"
	"fmt"
	"io/fs"
	"os/exec"
	"regexp"
	"strings"
	"testing"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/document/locale"
)

// The server formats numbers when it renders a page, and the page's scripts format them in the browser when the values
// change. The tables below hold the output that both must produce.

// in milliseconds.
const (
	second = 1000
	minute = 60_000
	hour   = 3_600_000
)

var german = locale.Find("de")

var waits = map[[2]int64]map[*locale.Locale]string{
	{0, 0}: {locale.English: "unknown", german: "unbekannt"},
	{1, 1}: {
		locale.English: "about a minute or less",
		german:         "höchstens etwa eine Minute",
	},
	{0, minute}: {locale.English: "about a minute or less"},
	// Waiting times are rounded up to whole minutes.
	{minute, minute + 1}: {
		locale.English: "1 to 2 minutes",
		german:         "1 bis 2 Minuten",
	},
	{minute + 1, 2 * minute}: {locale.English: "about 2 minutes"},
	{0, 59 * minute}: {
		locale.English: "1 to 59 minutes",
	},
	{59*minute + 1, hour}: {locale.English: "about 1 hour", german: "etwa 1 Stunde"},
	{minute, hour}: {
		locale.English: "1 minute to 1 hour",
	},
	{50 * minute, 70 * minute}: {
		locale.English: "50 minutes to 1 hour 10 minutes",
		german:         "50 Minuten bis 1 Stunde 10 Minuten",
	},
	{61 * minute, 2 * hour}: {
		locale.English: "1 hour 1 minute to 2 hours",
	},
	{24 * hour, 24 * hour}: {locale.English: "about 24 hours", german: "etwa 24 Stunden"},
}

// clocks maps a remaining time in milliseconds to the text that a countdown shows for it. Fractions of a second are
// dropped.
var clocks = map[int64]string{
	-second: "0:00", 0: "0:00", 999: "0:00", second: "0:01", 59_999: "0:59", minute: "1:00", 5*minute - 1: "4:59",
	hour - 1: "59:59", hour: "1:00:00", hour + 61*second: "1:01:01", 25 * hour: "25:00:00",
}

var amounts = map[holdfast.Money]map[*locale.Locale]string{
	{AmountMinor: 5, Currency: "eur"}:           {locale.English: "€0.05", german: "0,05 €"},
	{AmountMinor: 123_456_789, Currency: "usd"}: {locale.English: "$1,234,567.89", german: "1.234.567,89 $"},
	{AmountMinor: 1_029_00, Currency: "gbp"}: {
		locale.English: "£1,029.00",
	},
	{AmountMinor: 4900, Currency: "isk"}: {locale.English: "ISK 4,900", german: "4.900 ISK"},
	{AmountMinor: 50_000, Currency: "mga"}: {
		locale.English: "MGA 50,000",
	},
	{AmountMinor: 5000, Currency: "jpy"}:    {locale.English: "¥5,000", german: "5.000 ¥"},
	{AmountMinor: 490_000, Currency: "huf"}: {locale.English: "HUF 4,900.00", german: "4.900,00 HUF"},
	{AmountMinor: 12_340, Currency: "kwd"}: {
		locale.English: "KWD 12.340",
	},
	{AmountMinor: 1999, Currency: "idr"}: {locale.English: "IDR 19.99"},
}

func TestFormatNumbers(t *testing.T) {
	for limits, texts := range waits {
		for l, want := range texts {
			if got := l.Wait(limits[0], limits[1]); got != want {
				t.Errorf("a wait of %d to %d ms is %q, want %q", limits[0], limits[1], got, want)
			}
		}
	}
	for ms, want := range clocks {
		if got := formatClock(ms); got != want {
			t.Errorf("%d ms are %q, want %q", ms, got, want)
		}
	}
	for m, texts := range amounts {
		for l, want := range texts {
			if got := strings.ReplaceAll(l.Money(m), "\u00a0", " "); got != want {
				t.Errorf("%v is %q, want %q", m, got, want)
			}
		}
	}
}

// TestScriptsFormatNumbersLikeServer runs the pages' JavaScript functions for formatting numbers in Node.js, and checks
// that their output matches the server's.
func TestScriptsFormatNumbersLikeServer(t *testing.T) {
	node, err := exec.LookPath("node")
	if err != nil {
		t.Skip("needs node")
	}
	for _, l := range []*locale.Locale{locale.English, german} {
		var program strings.Builder
		program.WriteString("const lang = '" + l.Tag + "';\n")
		for _, f := range []struct{ file, function string }{
			{"static/live.js", `(?ms)^export (const count = .*?;)$`}, {"static/live.js", `(?ms)^export (const t = .*?;)$`}, {"static/live.js", `(?ms)^export (const plural = .*?;)$`},
			{"static/live.js", `(?ms)^export (const money = .*?;)$`}, {"static/live.js", `(?ms)^(function clock\(.*?^})$`}, {"static/queue.js", `(?ms)^(function range\(.*?^})$`},
		} {
			text, err := fs.ReadFile(StaticFiles, f.file)
			if err != nil {
				t.Fatal(err)
			}
			found := regexp.MustCompile(f.function).FindStringSubmatch(l.Script(string(text)))
			if found == nil {
				t.Fatalf("%s has no %s", f.file, f.function)
			}
			program.WriteString(found[1] + "\n")
		}
		var want []string
		call := func(text, function string, args ...any) {
			raw, err := json.Marshal(args)
			if err != nil {
				t.Fatal(err)
			}
			want = append(want, text)
			program.WriteString("console.log(" + function + "(..." + string(raw) + "));\n")
		}
		for limits, texts := range waits {
			if text := texts[l]; text != "" {
				call(text, "range", limits[0], limits[1])
			}
		}
		for ms, text := range clocks {
			call(text, "clock", ms)
		}
		for m, texts := range amounts {
			if text := texts[l]; text != "" {
				_, part, _ := strings.Cut(texts[locale.English], ".")
				before, after := l.CurrencyAffixes(m.Currency)
				// The script takes the currency format as strings, which it normally reads from the page's data
				// attributes.
				call(text, "money", m.AmountMinor, map[string]any{
					"prefix":   before,
					"suffix":   after,
					"decimals": fmt.Sprint(len(part)),
				})
			}
		}
		cmd := exec.Command(node, "-")
		cmd.Stdin = strings.NewReader(program.String())
		out, err := cmd.CombinedOutput()
		if err != nil {
			t.Fatalf("%v\n%s", err, out)
		}
		got := strings.Split(strings.TrimSpace(strings.ReplaceAll(string(out), "\u00a0", " ")), "\n")
		for i, w := range want {
			if i >= len(got) || got[i] != w {
				t.Errorf("want %q, the scripts write %q", w, got[min(i, len(got)-1)])
			}
		}
	}
}
