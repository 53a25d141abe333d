package page

import (
	"cmp"
	"encoding/base64"
	"fmt"
	"html/template"
	"strconv"
	"strings"
	"time"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/document/locale"
)

// funcs are the functions that templates can call. They format numbers, money and times.
func funcs(l *locale.Locale) template.FuncMap {
	return template.FuncMap{
		"money": l.Money,
		"prefix": func(c holdfast.Currency) string {
			before, _ := l.CurrencyAffixes(c)
			return before
		},
		"suffix": func(c holdfast.Currency) string {
			_, after := l.CurrencyAffixes(c)
			return after
		},
		"decimals": holdfast.CurrencyDecimals,
		"charge":   holdfast.Money.ProviderAmount, // the amount in the unit that the payment provider expects
		"count": func(n any) (string, error) {
			i, err := integer(n)
			return l.Count(i), err
		},
		"clock": func(ms int64) string {
			if days := ms / 86_400_000; days >= 2 {
				// Use a separate translation instead of the general Plural helper. This text appears after "opens in",
				// and in some languages that phrase changes the grammatical form of "days".
				return l.Text("{count} days", "count", fmt.Sprint(days))
			}
			return formatClock(ms)
		},
		"wait": l.Wait,
		"rfc":  formatRFC3339,
		"local": func(ms int64, zone *time.Location) string {
			return l.Time(time.UnixMilli(ms).In(cmp.Or(zone, time.UTC)))
		},
		"plural": func(n any, one, many string) (string, error) {
			i, err := integer(n)
			return l.Plural(i, one, many), err
		},
		// "form" and "hue" select the symbol and the colour of a price tier on the seat map.
		"form":    func(i holdfast.TierIndex) int { return int(i+i/tierColours) % 4 },
		"hue":     func(i holdfast.TierIndex) int { return int(i) % tierColours },
		"anyTier": func() holdfast.TierIndex { return holdfast.AnyTier },
		"image":   dataURL,
		// The "intent" function returns the id of the Stripe PaymentIntent that a client secret belongs to.
		"intent": func(secret string) string {
			id, _, _ := strings.Cut(secret, "_secret_")
			return id
		},
		"fields":  templateFields,
		"venue":   newVenue,
		"plusOne": func(n uint32) uint64 { return uint64(n) + 1 },
		"upto":    oneTo,
	}
}

// integer converts a value of any integer type to int64, so that templates can pass any numeric field.
func integer(n any) (int64, error) { return strconv.ParseInt(fmt.Sprint(n), 10, 64) }

// formatClock formats a remaining time as 4:59 or 1:02:03. It rounds down, so that a countdown never shows too much
// time.
func formatClock(ms int64) string {
	s := max(0, ms/1000)
	if s >= 3600 {
		return fmt.Sprintf("%d:%02d:%02d", s/3600, s/60%60, s%60)
	}
	return fmt.Sprintf("%d:%02d", s/60, s%60)
}

// formatRFC3339 formats Unix milliseconds for the datetime attribute of a <time> element.
func formatRFC3339(ms int64) string { return time.UnixMilli(ms).UTC().Format(time.RFC3339) }

// dataURL returns a data: URL for an SVG document. Marking it as safe is fine, because browsers do not run an SVG's
// scripts inside an <img> element.
func dataURL(svg []byte) template.URL {
	return template.URL("data:image/svg+xml;base64," + base64.StdEncoding.EncodeToString(svg))
}

// oneTo returns 1 to n, for the options of a select element.
func oneTo(n int) []int {
	list := make([]int, 0, max(0, n))
	for i := 1; i <= n; i++ {
		list = append(list, i)
	}
	return list
}

// templateFields makes a map from names and values, to pass several values to a nested template.
func templateFields(pairs ...any) (map[string]any, error) {
	if len(pairs)%2 != 0 {
		return nil, fmt.Errorf("fields: a name without a value")
	}
	m := make(map[string]any, len(pairs)/2)
	for i := 0; i < len(pairs); i += 2 {
		name, ok := pairs[i].(string)
		if !ok {
			return nil, fmt.Errorf("fields: %v is not a name", pairs[i])
		}
		m[name] = pairs[i+1]
	}
	return m, nil
}

// tierColours is the number of colours that the style sheet defines for price categories. If an event has more
// categories, the colours repeat and are told apart by different symbols.
const tierColours = 8
