package ballot_test

import (
	"bytes"
	"crypto/ed25519"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/iotest"

	"github.com/holdfast-db/holdfast/client/ballot"
	"github.com/holdfast-db/holdfast/fsm/draw"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
)

// Two real rounds of quicknet.
const (
	round1000 = "b44679b9a59af2ec876b1a6b1ad52ea9b1615fc3982b19576350f93447cb1125e342b73a8dd2bacbe47e4b6b63ed5e39"
	round1001 = "b33bf3667cbd5a82de3a24b4e0e9fe5513cc1a0e840368c6e31f5fcfa79bea03f73896b25883abf2853d10337fb8fa41"
)

// The lines of a small ballot's record, from 1. Its eight entries each want two of ten seats.
const (
	dateLine  = 2
	entryLine = 3
	sealLine  = 11
	drawLine  = 12
	awardLine = 13
	lastLine  = 16
)

// A small ballot has been decided by the real shard.
type small struct {
	record   []byte
	digest   []byte
	receipts [][]byte // by line
}

func smallHall(beacon holdfast.Beacon) eventspec.Spec {
	spec := newSpec("friday", beacon)
	spec.Tiers = []eventspec.Tier{{Name: "standard", PriceMinor: 5000}}
	rows := []eventspec.Row{{Label: "A", First: 1, Seats: 5}, {Label: "B", First: 1, Seats: 5}}
	spec.Sections = []eventspec.Section{{Name: "stalls", Tier: eventspec.TierOf(0), Rows: rows}}
	spec.HoldRules.NoOrphans = true
	return spec
}

func newSmall(t testing.TB, kind string) small {
	var beacon holdfast.Beacon
	c := &command.DrawBallot{Beacon: holdfast.BeaconRound{Round: 1000}}
	switch kind {
	case ballot.BeaconQuicknet:
		beacon = holdfast.Quicknet()
		_, err := hex.Decode(c.Beacon.Signature[:], []byte(round1000))
		must(t, err)
	case ballot.BeaconChain:
		key := ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize))
		beacon = holdfast.Quicknet()
		beacon.Kind = holdfast.BeaconChain
		beacon.PublicKey = [32]byte(key.Public().(ed25519.PublicKey))
		c.Beacon.Previous[0] = 7
		message := draw.SignedMessage(1000, &c.Beacon.Previous)
		c.Beacon.Signature = [64]byte(ed25519.Sign(key, message[:]))
	default:
		c = &command.DrawBallot{Secret: holdfast.QueueSecret{7}}
	}
	s := newShard(t)
	s.open(firstDate, smallHall(beacon))
	s.passTo(opensMs)
	var b small
	for n := range sealLine - entryLine {
		s.enter(firstDate, n, holdfast.BallotWish{Count: 2}, holdfast.AccessCode{})
		b.receipts = append(b.receipts, []byte(s.entry(n).Receipt))
	}
	sealed := s.seal()
	s.draw(c)
	b.digest = sealed.Digest[:]
	b.record = s.record()
	lineOf := func(receipt []byte) int { return bytes.Index(b.record, entryID.Find(receipt)) }
	slices.SortFunc(b.receipts, func(x, y []byte) int { return lineOf(x) - lineOf(y) })
	return b
}

var entryID = regexp.MustCompile(`[0-9a-f]{32}`)

// An edit changes the lines of a record. Element 0 is empty, so that an index is a line's number.
type edit func(lines []string) []string

func (b small) edited(t testing.TB, edits ...edit) []byte {
	t.Helper()
	lines := slices.AppendSeq([]string{""}, strings.Lines(string(b.record)))
	for i, e := range edits {
		before := slices.Clone(lines)
		if lines = e(lines); slices.Equal(lines, before) {
			t.Fatalf("edit %d changes nothing in\n%s", i, b.record)
		}
	}
	return []byte(strings.Join(lines, ""))
}

// replace replaces the first match of a pattern in a line.
func replace(line int, pattern, with string) edit {
	return func(lines []string) []string {
		lines[line] = regexp.MustCompile(`(?s)^(.*?)`+pattern).ReplaceAllString(lines[line], "${1}"+with)
		return lines
	}
}

func drop(line int) edit { return func(l []string) []string { return slices.Delete(l, line, line+1) } }
func keep(last int) edit { return func(l []string) []string { return l[:last+1] } }

func insert(line int, text string) edit {
	return func(l []string) []string { return slices.Insert(l, line, text+"\n") }
}

func repeat(line int) edit {
	return func(l []string) []string { return slices.Insert(l, line, l[line]) }
}

// swap exchanges the first matches of a pattern in a line and the next.
func swap(line int, pattern string) edit {
	return func(l []string) []string {
		find := regexp.MustCompile(pattern).FindString
		a := find(l[line])
		b := find(l[line+1])
		l[line] = strings.Replace(l[line], a, b, 1)
		l[line+1] = strings.Replace(l[line+1], b, a, 1)
		return l
	}
}

func mustFail(t testing.TB, err error, line int, field string) {
	t.Helper()
	if e, ok := errors.AsType[*ballot.RecordError](err); !ok || e.Line != line || e.Field != field {
		t.Errorf("got %v, want an error in line %d about %s", err, line, field)
	}
}

func TestRecordsOfEveryBeaconVerify(t *testing.T) {
	for _, kind := range []string{ballot.BeaconQuicknet, ballot.BeaconChain, ballot.BeaconNone} {
		b := newSmall(t, kind)
		r, err := verify(b.record, ballot.Options{Digest: b.digest, Receipts: b.receipts})
		must(t, err)
		got := fmt.Sprintln(r.Show, r.Phase, r.Beacon, r.Entries, r.Drawn, r.Winners, r.Seats, r.DigestChecked)
		if want := fmt.Sprintln("tour lottery", kind, "8 true 4 8 true"); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
		if hasRound := r.Round == 1000 && r.RoundAt.UnixMilli() == round1000Ms; hasRound != (kind != ballot.BeaconNone) {
			t.Errorf("%s: round %d at %v; got hasRound = %v, want %v",
				kind, r.Round, r.RoundAt, hasRound, kind != ballot.BeaconNone)
		}
		slices.SortFunc(r.Receipts, func(a, b ballot.Result) int { return a.Position - b.Position })
		var seats []string
		for _, result := range r.Receipts {
			for _, s := range result.Seats {
				seats = append(seats, fmt.Sprint(result.Position, ":", s.Row, s.Place))
			}
		}
		// The first pair in a row avoids an orphan, and the second cannot.
		if got := strings.Join(seats, " "); got != "1:A1 1:A2 2:A3 2:A4 3:B1 3:B2 4:B3 4:B4" {
			t.Errorf("%s: the seats are %s, want %q", kind, got, "1:A1 1:A2 2:A3 2:A4 3:B1 3:B2 4:B3 4:B4")
		}
	}
}

// The saved record was published in format 1, so it must verify for ever. Do not write it again.
func TestSavedRecordVerifies(t *testing.T) {
	record, err := os.ReadFile("testdata/record.jsonl")
	must(t, err)
	r, err := verify(record, ballot.Options{})
	must(t, err)
	if !r.Drawn || r.Winners != 4 || r.DigestChecked {
		t.Errorf("got %+v; want r.Drawn = true, r.Winners = 4, r.DigestChecked = false", r)
	}
}

func TestSealedRecordVerifiesAsFarAsItGoes(t *testing.T) {
	b := newSmall(t, ballot.BeaconQuicknet)
	sealed := b.edited(t, keep(sealLine))
	r, err := verify(sealed, ballot.Options{Digest: b.digest, Receipts: b.receipts[:1]})
	must(t, err)
	if r.Drawn || r.Winners != 0 || r.Digest != fmt.Sprintf("%x", sha256.Sum256(sealed)) || r.Round != 1000 {
		t.Errorf("%+v", r)
	}
	if result := r.Receipts[0]; result.Line != entryLine || result.Position != 0 {
		t.Errorf("got %+v; want result.Line = %v, result.Position = 0", result, entryLine)
	}
}

var (
	stranger = `{"entry":"` + strings.Repeat("ab", 16) + `","wish":{"count":2}}`
	secret   = `"secret":"` + strings.Repeat("01", 32) + `"`
)

func entries(n int) edit {
	return func(l []string) []string {
		return replace(entryLine+n, `"entries":8`, fmt.Sprint(`"entries":`, n))(l)
	}
}

// These forgeries leave the sealed part well-formed.
var sealedForgeries = map[string][]edit{
	"an entry dropped": {drop(entryLine), entries(7)},
	"an entry added":   {insert(entryLine, stranger), entries(9)},
	"an entry changed": {replace(entryLine, `"count":2`, `"count":1`)},
	"an entry moved":   {swap(entryLine, `.*`)},
	"an entry barred":  {replace(entryLine, `}\n`, `,"excluded":true}`+"\n")},
	"a row shortened":  {replace(dateLine, `"seats":5`, `"seats":4`)},
	"a price changed":  {replace(dateLine, `5000`, `4000`)},
}

func TestAnyChangeBeforeTheSealChangesTheOrder(t *testing.T) {
	b := newSmall(t, ballot.BeaconQuicknet)
	for name, edits := range sealedForgeries {
		_, err := verify(b.edited(t, edits...), ballot.Options{})
		if e, ok := errors.AsType[*ballot.RecordError](err); !ok || !strings.HasPrefix(e.Field, "award.") {
			t.Errorf("%s: %v", name, err)
		}
	}
}

// A forger who knows the round can compute new awards. Only what was noted before then shows it.
func TestThoroughForgerIsCaughtOnlyByDigestOrReceipt(t *testing.T) {
	b := newSmall(t, ballot.BeaconQuicknet)
	for name, edits := range sealedForgeries {
		t.Run(name, func(t *testing.T) {
			forged, err := ballot.WithAwards(b.edited(t, edits...))
			must(t, err)
			r, err := verify(forged, ballot.Options{})
			must(t, err)
			_, err = verify(forged, ballot.Options{Digest: b.digest})
			mustFail(t, err, entryLine+r.Entries, "digest")

			r, err = verify(forged, ballot.Options{Receipts: b.receipts[:1]})
			switch name {
			case "an entry dropped":
				mustFail(t, err, sealLine-1, "entry")
			case "an entry changed":
				mustFail(t, err, entryLine, "wish")
			default:
				must(t, err)
				if r.Receipts[0].Excluded != (name == "an entry barred") {
					t.Errorf("got %+v, want r.Receipts[0].Excluded = %v", r.Receipts[0], name == "an entry barred")
				}
			}
		})
	}
}

func TestReceiptShowsDatesOnWhichItsEntryIsBarred(t *testing.T) {
	b := newSmall(t, ballot.BeaconNone)
	record := b.edited(t, keep(sealLine), replace(entryLine, `}\n`, `,"terms":[null]}`+"\n"))
	r, err := verify(record, ballot.Options{Receipts: b.receipts[:1]})
	must(t, err)
	if got := r.Receipts[0].Barred; !slices.Equal(got, []string{"friday"}) {
		t.Errorf("barred on %q, want %q", got, []string{"friday"})
	}
}

func TestErrorNamesLineAndField(t *testing.T) {
	const quicknet, chain, none = ballot.BeaconQuicknet, ballot.BeaconChain, ballot.BeaconNone
	records := map[string]small{quicknet: newSmall(t, quicknet), chain: newSmall(t, chain), none: newSmall(t, none)}
	for _, c := range []struct {
		name, beacon string
		edit         edit
		line         int
		field        string
	}{
		{"seats swapped", quicknet, swap(awardLine, `"seats":.*]`), awardLine, "award.seats"},
		{"winners swapped", quicknet, swap(awardLine, entryID.String()), awardLine, "award.entry"},
		{"a seat added", quicknet, replace(lastLine, `]`, `,9]`), lastLine, "award.seats"},
		{"another date", quicknet, replace(awardLine, `"event":1`, `"event":2`), awardLine, "award.event"},
		{"an award dropped", quicknet, drop(awardLine + 1), awardLine + 1, "award.position"},
		{"the last award dropped", quicknet, drop(lastLine), lastLine, "award"},
		{"an award added", quicknet, repeat(lastLine), lastLine + 1, "award"},
		{"an empty line at the end", quicknet, insert(lastLine+1, ""), lastLine + 1, "award"},
		{"an entry dropped", quicknet, drop(entryLine), sealLine - 1, "seal.entries"},
		{"an entry twice", quicknet, repeat(entryLine), entryLine + 1, "entry"},
		{"an entry after the seal", quicknet, insert(drawLine, stranger), drawLine, "draw"},

		{"another round", quicknet, replace(sealLine, `"round":1000`, `"round":1001`), sealLine, "seal.round"},
		{"another round's signature", quicknet, replace(drawLine, round1000, round1001), drawLine, "draw.signature"},
		{"a padded signature", quicknet, replace(drawLine, round1000, round1000+"01"), drawLine, "draw.signature"},
		{"a secret beside a beacon", quicknet, replace(drawLine, `"sig`, secret+`,"sig`), drawLine, "draw.secret"},
		{"a secret for a beacon", quicknet, replace(drawLine, `"signature":"\w+"`, secret), drawLine, "draw.secret"},
		{"a previous round", quicknet, replace(drawLine, `"sig`, `"previous":"01","sig`), drawLine, "draw.previous"},
		{"a slower quicknet", quicknet, replace(1, `"period_ms":3000`, `"period_ms":3001`), 1, "ballot.beacon"},
		{"an unknown beacon", quicknet, replace(1, `quicknet`, `dice`), 1, "ballot.beacon.kind"},
		{"an early seal", quicknet, replace(sealLine, `"at_ms":\d+`, `"at_ms":5`), sealLine, "seal.at_ms"},
		{"an endless seal", quicknet, replace(sealLine, `"at_ms":\d+`, `"at_ms":9223372036854775807`), sealLine, "seal.at_ms"},
		{"another chain", chain, replace(drawLine, `"previous":"07`, `"previous":"08`), drawLine, "draw.signature"},
		{"a chain that stands still", chain, replace(1, `"period_ms":3000`, `"period_ms":0`), 1, "ballot.beacon"},
		{"another secret", none, replace(drawLine, `"secret":"\w+"`, secret), awardLine, "award.entry"},
		{"a signature without a beacon", none, replace(drawLine, `"sec`, `"signature":"01","sec`), drawLine, "draw.signature"},

		{"a later format", none, replace(1, `"format":3`, `"format":4,"new":1`), 1, "ballot.format"},
		{"a limit without a crowd", none, replace(sealLine, `"entries"`, `"network_limits":[2],"entries"`), sealLine, "seal.network_limits"},
		{"an unknown field", none, replace(awardLine, `"seats"`, `"note":1,"seats"`), awardLine, "award"},
		{"a field twice", none, replace(awardLine, `"seats"`, `"seats":[9],"seats"`), awardLine, "award"},
		{"a field in capitals", none, replace(awardLine, `"seats"`, `"seats":[9],"Seats"`), awardLine, "award"},
		{"two awards in a line", none, replace(awardLine, `}\n`, `,"award":{}}`+"\n"), awardLine, "award"},
		{"two ids in an entry", none, replace(entryLine, `"wish"`, `"entry":"","wish"`), entryLine, "entry"},
		{"a line without end", none, replace(dateLine, `friday`, strings.Repeat("x", 64<<20)), dateLine, "date"},
		{"a date twice", none, repeat(dateLine), dateLine + 1, "date.event"},
		{"too many seats", none, replace(dateLine, `"seats":5`, `"seats":4000000000`), dateLine, "date.sections.rows.runs.seats"},
		{"a seat in two rows", none, replace(dateLine, `"first":5`, `"first":4`), dateLine, "date.sections.rows.first"},
		{"a missing price", none, replace(dateLine, `5000`, ``), dateLine, "date.tiers.prices.minor"},
		{"no such tier", none, replace(dateLine, `"free"`, `"tier":1,"free"`), dateLine, "date.sections.rows.runs.tier"},
		{"no such day", none, replace(dateLine, `"prices"`, `"days":[0],"prices"`), dateLine, "date.tiers.days"},
		{"prices that end", none, replace(dateLine, `"minor"`, `"until_taken":1,"minor"`), dateLine, "date.tiers.prices"},
		{"no price type", none, replace(dateLine, `\[{}]`, `[]`), dateLine, "date.price_types"},
		{"a section twice", none, replace(dateLine, `"rows"`, `"rows":[]},{"name":"stalls","rows"`), dateLine, "date.sections.name"},
		{"only wheelchairs", none, replace(entryLine, `"count":2`, `"count":2,"wheelchairs":3`), entryLine, "entry.wish.wheelchairs"},
		{"a short id", none, replace(entryLine, `[0-9a-f]{32}`, `ab`), entryLine, "entry"},
		{"too many tickets", none, replace(entryLine, `"count":2`, `"count":65`), entryLine, "entry.wish.count"},
		{"a negative count", none, replace(entryLine, `"count":2`, `"count":-2`), entryLine, "entry.wish.count"},
		{"terms for two dates", none, replace(entryLine, `"wish"`, `"terms":[{},{}],"wish"`), entryLine, "entry.terms"},
		{"no such price type", none, replace(entryLine, `"wish"`, `"terms":[{"price_type":1}],"wish"`), entryLine,
			"entry.terms.price_type"},
	} {
		t.Run(c.name, func(t *testing.T) {
			_, err := verify(records[c.beacon].edited(t, c.edit), ballot.Options{})
			mustFail(t, err, c.line, c.field)
		})
	}
}

func TestTruncatedRecordVerifiesOnlyAtItsSeal(t *testing.T) {
	b := newSmall(t, ballot.BeaconNone)
	sealEnd := len(b.edited(t, keep(sealLine)))
	for size := range len(b.record) {
		r, err := verify(b.record[:size], ballot.Options{})
		_, isRefused := errors.AsType[*ballot.RecordError](err)
		if isRefused == (size == sealEnd) || err == nil && r.Drawn {
			t.Fatalf("%d of %d bytes: %+v, %v", size, len(b.record), r, err)
		}
	}
}

// A download that breaks off is neither a forgery nor a record without a draw.
func TestReadersErrorIsReturned(t *testing.T) {
	b := newSmall(t, ballot.BeaconNone)
	for size := 1; size <= len(b.record); size++ {
		// It fails once, at its second read, and then pretends that the file has ended.
		broken := iotest.TimeoutReader(bytes.NewReader(b.record[:size]))
		if _, err := ballot.Verify(broken, ballot.Options{}); !errors.Is(err, iotest.ErrTimeout) {
			t.Fatalf("after %d bytes: %v, want %v", size, err, iotest.ErrTimeout)
		}
	}
}

func TestMalformedOptionsAreNoForgery(t *testing.T) {
	receipts := func(text string) ballot.Options { return ballot.Options{Receipts: [][]byte{[]byte(text)}} }
	for _, opts := range []ballot.Options{{Digest: []byte{1}}, receipts(""), receipts(`{"entry":"ab","wish":{}}`), receipts("{}")} {
		_, err := ballot.Verify(io.MultiReader(), opts)
		if _, ok := errors.AsType[*ballot.OptionError](err); !ok {
			t.Errorf("%q: %v", opts, err)
		}
	}
}

func TestLimitsAreNotBelowTheShards(t *testing.T) {
	for name, limits := range map[string][2]int{
		"entries":            {ballot.EntriesMax, holdfast.BallotEntriesMax},
		"dates":              {ballot.DatesMax, holdfast.EventsInMemoryMax},
		"tickets":            {ballot.TicketsMax, holdfast.UnitsPerHoldMax},
		"dates in a wish":    {ballot.ChoicesMax, holdfast.BallotDatesMax},
		"sections of a wish": {ballot.ChoicesMax, holdfast.WishSectionsMax},
	} {
		if limits[0] < limits[1] {
			t.Errorf("%s: %d are read, but the shard allows %d", name, limits[0], limits[1])
		}
	}
}

// FuzzVerify also gives each input its true awards, so that a changed seating plan or wish is allocated to the end.
func FuzzVerify(f *testing.F) {
	f.Add(newSmall(f, ballot.BeaconChain).record)
	for seed := range 8 {
		s := newShow(f, seed, map[string]int{})
		s.run()
		f.Add(s.record())
	}
	f.Fuzz(func(t *testing.T, record []byte) {
		_, err := verify(record, ballot.Options{})
		if _, ok := errors.AsType[*ballot.RecordError](err); err != nil && !ok {
			t.Fatalf("an error without a line: %v", err)
		}
		if complete, err := ballot.WithAwards(record); err == nil {
			_, err = verify(complete, ballot.Options{})
			must(t, err)
		}
	})
}
