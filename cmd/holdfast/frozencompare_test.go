//go:build e2e

package main

import (
	"fmt"
	"math"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// This file decides whether an answer of this build has all that a release answered, with the same values.

// ticketName matches the name of a ticket, such as K7M3QXA-2.
var ticketName = regexp.MustCompile(`\b[0-9A-Z]{7}-\d+\b`)

// exception has two regular expressions: one for a part of a request's path, and one for the whole of what may differ.
type exception struct{ request, subject string }

// changingValues lists the paths of the values that may change, most of them also without an upgrade.
var changingValues = []exception{
	// The log position of the read.
	{``, `(\.items\.\d+)?\.index`},
	// The time of the request, and what is counted from it.
	{``, `\.server_time_ms`},
	{`/overview$`, `\.(at_ms|sold_last_minute|last_hour|problems\.recent_paid)`},
	{`/(statement|door-list)$`, `\.at`},
	{`/ledger(/totals)?\?`, `\.months\.\d+\.closed|\.\d+\.state`},
	{`/voucher-report\?`, `\.items\.\d+\.closed`},
	{`/api-keys$`, `.*\.last_used_at`},
	// The link that staff get with an order lasts 15 minutes.
	{`/organizer/.*order`, `(\.items\.\d+)?\.url`},
	// The links in My tickets expire too.
	{`/my-tickets\?`, `\.dates\.\d+\.\w+\.\d+\.(url|token|receipts\.\d+)`},
	// Since v0.2.0, the link names the address instead of an order. checkUnsubscribeLinks uses the recorded one.
	{`/mailing-list$`, `\.\d+\.unsubscribe_url`},
	// A refusal keeps its status and its code, and may get other words.
	{``, `\.error\.(message|text)`},
}

// newLines lists the lines that a document may gain.
var newLines = []exception{
	// An event file may get new keys.
	{`/file$`, `.*`},
	// Since v0.2.0, an open invoice names the holder of the account.
	{`/receipts\.pdf`, `Account holder: .+`},
}

// The frozen site has so many imported orders, and so many exchanges, each of one ticket.
const (
	importedOrders = 2
	exchanges      = 3
)

// overcounted lists the counts that v0.1.0 had too high, and by how much.
var overcounted = map[exception]float64{
	// Imported orders never passed the checkout.
	{`/tour-kiel/overview$`, `\.funnel\.[0-2]\.count`}: importedOrders,
	// The daily sales count purchases.
	{`/organizer/sales\?`, `\.(days|totals)\.0\.(orders|tickets)`}: importedOrders + exchanges,
	{`/organizer/sales\?`, `\.(days|totals)\.0\.tickets_back`}:     exchanges,
}

// reloadedRevisions are those of the offloaded events. Earlier reads reload them, and the shop's cache follows a moment later.
// The revisions of v0.1.0 are far too low for that to matter.
var reloadedRevisions = []exception{{`^/api/v1/events/(reading-|open-air)`, `\.revision`}}

// runningMsMax is how far the clock of holds may run between the record and the test.
const runningMsMax = 10 * 60 * 1000

// lossesOf returns what the answer got lacks, of that of a release.
func lossesOf(release string, want recordedAnswer, got any) []string {
	c := comparison{ignored: exceptionsFor(want.Path, changingValues), newLines: exceptionsFor(want.Path, newLines),
		isForBuyers: strings.HasPrefix(want.Path, "/api/v1/events/")}
	if release == "v0.1.0" {
		for e, by := range overcounted {
			c.overcounted = append(c.overcounted, overcount{exceptionsFor(want.Path, []exception{e}), by})
		}
	} else {
		c.ignored = append(c.ignored, exceptionsFor(want.Path, reloadedRevisions)...)
	}
	c.compare("", got, want.Body)
	return c.losses
}

func exceptionsFor(request string, all []exception) (subjects []*regexp.Regexp) {
	for _, e := range all {
		if regexp.MustCompile(e.request).MatchString(request) {
			subjects = append(subjects, regexp.MustCompile(`^(`+e.subject+`)$`))
		}
	}
	return subjects
}

type overcount struct {
	paths []*regexp.Regexp
	by    float64
}

type comparison struct {
	ignored     []*regexp.Regexp
	newLines    []*regexp.Regexp
	overcounted []overcount
	isForBuyers bool
	losses      []string
}

func (c *comparison) report(format string, values ...any) {
	c.losses = append(c.losses, fmt.Sprintf(format, values...))
}

func (c *comparison) compare(path string, got, want any) {
	if matchesAny(c.ignored, path) {
		return
	}
	switch want := want.(type) {
	case jsonObject:
		fields, _ := got.(jsonObject)
		for name, value := range want {
			c.compare(path+"."+name, fields[name], value)
		}
	case []any:
		items, _ := got.([]any)
		if len(items) != len(want) {
			c.report("%s has %d items, want %d", path, len(items), len(want))
			return
		}
		for i := range want {
			c.compare(fmt.Sprintf("%s.%d", path, i), items[i], want[i])
		}
	case string:
		text, isText := got.(string)
		if isText && strings.Contains(want, "\n") {
			c.compareLines(path, text, want)
		} else if got != want {
			c.report("%s is %#v, want %q", path, got, want)
		}
	case float64:
		number, isNumber := got.(float64)
		for _, count := range c.overcounted {
			if matchesAny(count.paths, path) {
				want -= count.by
			}
		}
		hasRunOn := strings.HasSuffix(path, ".remaining_ms") && isNumber && math.Abs(want-number) < runningMsMax
		// Since v0.2.0, the buyers' revision is blurred. A client that has the old one must take it as newer.
		isLater := path == ".revision" && c.isForBuyers && isNumber && number > want
		if got != want && !hasRunOn && !isLater {
			c.report("%s is %#v, want %#v", path, got, want)
		}
	default:
		if got != want {
			c.report("%s is %#v, want %#v", path, got, want)
		}
	}
}

// compareLines compares a document, such as a receipt or an event file, without the lines that it may gain.
func (c *comparison) compareLines(path, got, want string) {
	rest := strings.Split(want, "\n")
	for line := range strings.SplitSeq(got, "\n") {
		if len(rest) > 0 && line == rest[0] {
			rest = rest[1:]
		} else if !matchesAny(c.newLines, line) {
			c.report("%s has the new line %q:\n%s\nwant:\n%s", path, line, got, want)
			return
		}
	}
	if len(rest) > 0 {
		c.report("%s lacks the line %q:\n%s", path, rest[0], got)
	}
}

func matchesAny(patterns []*regexp.Regexp, text string) bool {
	return slices.ContainsFunc(patterns, func(pattern *regexp.Regexp) bool { return pattern.MatchString(text) })
}

func TestChangedAnswersAreFound(t *testing.T) {
	order := recordedAnswer{Path: "/orders/1", Body: jsonObject{"index": 7.0, "paid": false, "codes": []any{"A", "B"}}}
	receipt := recordedAnswer{Path: "/orders/1/receipts.pdf", Body: "Invoice 1\nTotal 5.00"}
	for name, c := range map[string]struct {
		want   recordedAnswer
		got    any
		losses int
	}{
		"a new field":      {order, jsonObject{"index": 9.0, "paid": false, "codes": []any{"A", "B"}, "new": 1.0}, 0},
		"a removed field":  {order, jsonObject{"codes": []any{"A", "B"}}, 1},
		"another value":    {order, jsonObject{"paid": false, "codes": []any{"A", "C"}}, 1},
		"another item":     {order, jsonObject{"paid": false, "codes": []any{"A", "B", "C"}}, 1},
		"a listed line":    {receipt, "Invoice 1\nAccount holder: Ada\nTotal 5.00", 0},
		"an unlisted line": {receipt, "Invoice 1\nFee 1.00\nTotal 5.00", 1},
		"a changed line":   {receipt, "Invoice 1\nTotal 6.00", 1},
		"a removed line":   {receipt, "Invoice 1", 1},
	} {
		if got := lossesOf("v0.1.0", c.want, c.got); len(got) != c.losses {
			t.Errorf("%s: got the losses %q, want %d", name, got, c.losses)
		}
	}
}
