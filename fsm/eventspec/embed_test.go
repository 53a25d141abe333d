package eventspec

import (
	"strings"
	"testing"
)

func TestASiteThatEmbedsHasAtMost128Bytes(t *testing.T) {
	for size, fits := range map[int]bool{128: true, 129: false} {
		s := Spec{Embed: []string{"https://" + strings.Repeat("a", size-len("https://"))}}
		if err := s.validateEmbed(); (err == nil) != fits {
			t.Errorf("a site of %d bytes: %v", size, err)
		}
	}
}
