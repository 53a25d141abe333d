package person

import (
	"slices"
	"strings"
	"testing"
)

func TestPersonalDataCanHaveExactlyWhatTheLimitsAllow(t *testing.T) {
	const emptyAnswerBytes = 5 // a ticket's number and two lengths
	for name, c := range map[string]struct {
		limit   int
		accepts func(n int) bool
	}{
		"bytes of a language": {languageBytesMax, func(n int) bool {
			_, err := cleanWithoutEmail(Person{Language: strings.Repeat("a", n)})
			return err == nil
		}},
		"characters of a name": {nameMax, func(n int) bool {
			_, err := cleanWithoutEmail(Person{Name: strings.Repeat("劇", n)})
			return err == nil
		}},
		"bytes of an answer": {nameBytesMax, func(n int) bool {
			_, ok := NewAnswers([]Answer{{Value: strings.Repeat("a", n)}})
			return ok
		}},
		"bytes of all answers": {answersBytesMax, func(n int) bool {
			answers := slices.Repeat([]Answer{{}}, n/emptyAnswerBytes)
			answers[0].Value = strings.Repeat("a", n%emptyAnswerBytes)
			_, ok := NewAnswers(answers)
			return ok
		}},
	} {
		for n := c.limit - 1; n <= c.limit+1; n++ {
			if accepted := c.accepts(n); accepted != (n <= c.limit) {
				t.Errorf("%d %s are accepted: %t; the limit is %d", n, name, accepted, c.limit)
			}
		}
	}
}
