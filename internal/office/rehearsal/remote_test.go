package rehearsal

import (
	"errors"
	"net/http"
	"net/http/httptest"
	"sync/atomic"
	"testing"
)

func TestJoinAsksOnceIfItCannotSucceed(t *testing.T) {
	var asked atomic.Int32
	var hangsUp atomic.Bool
	site := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		asked.Add(1)
		if hangsUp.Load() {
			panic(http.ErrAbortHandler)
		}
		http.NotFound(w, r)
	}))
	defer site.Close()
	remote := Remote{URL: site.URL, Key: "key", HasEnded: func() bool { return true }}
	if _, err := remote.Join(t.Context(), JoinRequest{}); !errors.Is(err, ErrUnknown) || asked.Swap(0) != 1 {
		t.Errorf("a rehearsal that has ended was asked for again, or gave %v", err)
	}
	hangsUp.Store(true)
	if _, err := remote.Join(t.Context(), JoinRequest{}); err == nil || asked.Load() != 1 {
		t.Errorf("an address that does not answer was asked %d times: %v; want an error, asked.Load() = 1",
			asked.Load(), err)
	}
}
