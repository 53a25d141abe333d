package clustersecret

import (
	"testing"

	"github.com/holdfast-db/holdfast/internal/process/secretfile"
	"github.com/holdfast-db/holdfast/internal/protocol/hashdomain"
)

func TestKeysDifferByPurposeAndEvent(t *testing.T) {
	s := New(secretfile.Secret{1, 2, 3})
	a := string(s.Keys(hashdomain.QueueTokenKey, 1)[0])
	b := string(s.Keys(hashdomain.QueueTokenKey, 2)[0])
	if a == b || a == string(s.Keys(hashdomain.ChallengeKey, 1)[0]) ||
		a != string(s.Keys(hashdomain.QueueTokenKey, 1)[0]) {
		t.Error("keys for different purposes or events are equal")
	}
}
