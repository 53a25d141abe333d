package jsonsize

import "testing"

func TestValues(t *testing.T) {
	for text, want := range map[string]int{
		`1`:                     1,
		`[1, 2, 3]`:             4,
		`{"a": [1], "b": {}}`:   5,
		`["a,[{", "b"]`:         3,
		`["a\",,,", "b"]`:       3,
		`["a\\", 1, 2, "b\\"]`:  5,
		`["it is not closed,,\`: 2,
	} {
		if got := Values([]byte(text)); got != want {
			t.Errorf("%s: got %d values, want %d", text, got, want)
		}
	}
}
