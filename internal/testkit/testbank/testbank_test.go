package testbank

import (
	"regexp"
	"strings"
	"testing"
)

func TestAStatementKeepsEqualEntriesTogether(t *testing.T) {
	var account Account
	for _, e := range []Entry{
		{AmountMinor: 100, Text: "A"}, {AmountMinor: 200, Text: "B"}, {AmountMinor: 300, Text: "C"}, {AmountMinor: 200, Text: "B"},
		{AmountMinor: 300, Text: "C"}, {AmountMinor: 100, Text: "D"}, {AmountMinor: 400, Text: "A"},
	} {
		account.Receive(e)
	}
	for latest, want := range map[int]string{1: "7", 2: "6 7", 3: "2 3 4 5 6 7", 9: "1 2 3 4 5 6 7"} {
		statement, err := account.Statement(latest)
		if err != nil {
			t.Fatal(err)
		}
		var numbers []string
		for _, match := range regexp.MustCompile(`Entry (\d+)`).FindAllStringSubmatch(string(statement.Data), -1) {
			numbers = append(numbers, match[1])
		}
		if got := strings.Join(numbers, " "); got != want {
			t.Errorf("the latest %d: got the entries %s, want %s", latest, got, want)
		}
	}
}
