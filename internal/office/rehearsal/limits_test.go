package rehearsal

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

func TestSilenceEndsARehearsal(t *testing.T) {
	for want, joins := range map[string]bool{"no crowd has come": false, "has not been heard of for 30s": true} {
		synctest.Test(t, func(t *testing.T) {
			d := NewCoordinator(Config{Plan: Plan{Generators: 2}})
			heardAt := time.Now()
			if joins {
				_, err := d.Join(t.Context(), JoinRequest{})
				must(t, err)
				heardAt = heardAt.Add(SilenceMax)
				time.AfterFunc(SilenceMax, func() { d.Progress(t.Context(), ProgressRequest{}) })
			}
			_, err := d.Run(t.Context())
			if got := time.Since(heardAt); got != SilenceMax+pollInterval || !strings.Contains(fmt.Sprint(err), want) {
				t.Errorf("after a silence of %v: %v, want %q at the first poll after %v", got, err, want, SilenceMax)
			}
		})
	}
}

func TestTheSizeOfABriefIsLimited(t *testing.T) {
	for size, want := range map[int]error{briefBytesMax: nil, briefBytesMax + 1: io.ErrUnexpectedEOF} {
		site := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			fmt.Fprint(w, `{"x":"`, strings.Repeat("a", size-len(`{"x":""}`)), `"}`)
		}))
		_, err := (&Remote{URL: site.URL}).try(t.Context(), "join", nil, &Brief{})
		site.Close()
		if !errors.Is(err, want) {
			t.Errorf("%d bytes: %v, want %v", size, err, want)
		}
	}
}
