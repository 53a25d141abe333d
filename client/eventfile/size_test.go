package eventfile

import (
	"strings"
	"testing"
)

// The text ends in a syntax error, so any other message shows that the parser has not seen it.
func TestValuesAreCountedBeforeTheyAreParsed(t *testing.T) {
	text := []byte("tiers: [" + strings.Repeat("a,", valuesMax+1))
	_, eventErr := Parse("event.yaml", text)
	_, planErr := ParsePlan("plan.yaml", text)
	for _, err := range []error{eventErr, planErr} {
		if err == nil || !strings.Contains(err.Error(), "more than 1048576 values") {
			t.Errorf("got %.200v, want an error with %q", err, "more than 1048576 values")
		}
	}
}

func TestALongListIsRefusedBeforeItsEntriesAreChecked(t *testing.T) {
	_, err := Parse("event.yaml", []byte("tiers: ["+strings.Repeat("a,", entriesMax+1)+"]"))
	if all := Errors(err); len(all) != 1 || all[0].Field != "tiers" || all[0].Message != "65537 entries, at most 65536" {
		t.Errorf("%.300v", err)
	}
}

func TestTheEstimateKnowsAliasesFromProse(t *testing.T) {
	prose := ParseBytes([]byte("description: '*Rock & roll*, at https://example.org/?a=1&b=2'\n"))
	aliases := ParseBytes([]byte("a: &list [1, 2]\nb: [*list, *list]\n"))
	if prose > 1<<20 || aliases < 100<<20 {
		t.Errorf("%d bytes for prose, and %d with aliases; want prose <= %v, aliases >= %v",
			prose, aliases, 1<<20, 100<<20)
	}
}
