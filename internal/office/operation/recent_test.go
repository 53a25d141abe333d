package operation

import (
	"errors"
	"testing"
	"time"
)

func TestRecentForgetsAfterASecond(t *testing.T) {
	var r Recent[int]
	began := time.Unix(1000, 0)
	failure := errors.New("no leader")
	for i, c := range []struct {
		key   string
		after time.Duration
		err   error
		want  int // the number of the lookup that gave the value
	}{
		{"a", 0, failure, 0}, {"a", 0, nil, 1}, {"b", 0, nil, 2}, {"a", time.Second - 1, failure, 1},
		{"a", time.Second, nil, 4}, {"a", -time.Hour, nil, 5},
	} {
		if got, _ := r.Get(t.Context(), c.key, began.Add(c.after), func() (int, error) { return i, c.err }); got != c.want {
			t.Errorf("call %d got the value of call %d, want %d", i, got, c.want)
		}
	}
}
