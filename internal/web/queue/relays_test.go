package queue

import (
	"context"
	"errors"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/process/dependency"
	"github.com/holdfast-db/holdfast/internal/testkit/drandtest"
	"github.com/holdfast-db/holdfast/internal/testkit/soak"
)

func startRelay(t *testing.T, handler http.HandlerFunc) string {
	server := httptest.NewServer(handler)
	t.Cleanup(server.Close)
	return server.URL
}

// fetchAtAge fetches a round for a draw when it has the given age, and returns the log.
func fetchAtAge(t *testing.T, age time.Duration, relays ...string) (string, error) {
	var log strings.Builder
	beacon := holdfast.Quicknet()
	b := BeaconFetcher{Relays: relays, Dependencies: dependency.NewMonitor(slog.New(slog.NewTextHandler(&log, nil))),
		Now: func() time.Time { return time.UnixMilli(beacon.RoundTimeMs(probeRound)).Add(age) }}
	_, err := b.fetch(t.Context(), &upcomingDraw{}, &beacon, probeRound)
	return log.String(), err
}

func TestSilentRelaysDoNotDelayADraw(t *testing.T) {
	silent := startRelay(t, func(_ http.ResponseWriter, r *http.Request) { <-r.Context().Done() })
	began := time.Now()
	log, err := fetchAtAge(t, time.Minute, silent, silent, silent, startRelay(t, drandtest.Relay))
	if err != nil || log != "" || time.Since(began) >= relayTimeout {
		t.Errorf("after %v: %v, %s; want log = %q, time.Since(began) < %v",
			time.Since(began), err, log, "", relayTimeout)
	}
}

func TestARoundIsNotAskedForBeforeItsTime(t *testing.T) {
	relay := startRelay(t, func(http.ResponseWriter, *http.Request) { t.Error("the relay was asked") })
	if _, err := fetchAtAge(t, -time.Millisecond, relay); !errors.Is(err, errNotPublished) {
		t.Errorf("got %v, want %v", err, errNotPublished)
	}
}

func TestARelayMayHoldARequestForAWholePeriod(t *testing.T) {
	soak.Only(t)
	relay := startRelay(t, func(w http.ResponseWriter, r *http.Request) {
		time.Sleep(3 * time.Second)
		drandtest.Relay(w, r)
	})
	if _, err := fetchAtAge(t, 0, relay); err != nil {
		t.Error(err)
	}
}

func TestAnOverdueRoundIsAFailureWhateverTheStatus(t *testing.T) {
	for _, status := range []int{http.StatusNotFound, http.StatusTooEarly, http.StatusInternalServerError, http.StatusOK} {
		host := strings.TrimPrefix(startRelay(t, func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(status) }), "http://")
		relay := "http://shop:hunter2@" + host
		if log, err := fetchAtAge(t, time.Second, relay); !errors.Is(err, errNotPublished) || log != "" {
			t.Errorf("status %d after a second: %v, %s; want err = %v, log = %q", status, err, log, errNotPublished, "")
		}
		log, err := fetchAtAge(t, roundOverdueAfter, relay)
		if errors.Is(err, errNotPublished) || !strings.Contains(log, host) || strings.Contains(log, "hunter2") {
			t.Errorf("status %d when overdue: %v, %s; want err not %v, log to contain %q, log not to contain %q",
				status, err, log, errNotPublished, host, "hunter2")
		}
	}
	if log, _ := fetchAtAge(t, roundOverdueAfter); !strings.Contains(log, "drand_relays is empty") {
		t.Errorf("without relays: %q, want it to contain %q", log, "drand_relays is empty")
	}
}

func TestRelaysAreProbedIfAnyEventNeedsThem(t *testing.T) {
	for needing := range holdfast.EventID(4) { // 0 is none
		var events []holdfast.EventSummary
		b := BeaconFetcher{upcoming: map[holdfast.EventID]*upcomingDraw{},
			ListEvents: func(context.Context) ([]holdfast.EventSummary, error) { return events, nil }}
		for id := holdfast.EventID(1); id <= 3; id++ {
			events = append(events, holdfast.EventSummary{EventRef: holdfast.EventRef{ID: id}})
			b.upcoming[id] = &upcomingDraw{beacon: holdfast.Quicknet(), done: id != needing, loadedAt: time.Now()}
		}
		b.refresh(t.Context())
		if b.needsRelays.Load() != (needing != 0) {
			t.Errorf("with a draw of event %d: %v, want %v", needing, b.needsRelays.Load(), needing != 0)
		}
	}
}
