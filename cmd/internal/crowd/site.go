package crowd

import (
	"context"
	"net/http"
	"strings"
	"sync"
	"time"

	"github.com/holdfast-db/holdfast/internal/office/rehearsal"
	"github.com/holdfast-db/holdfast/internal/process/timing"
)

// This file has what differs when the crowd goes to a real site.

// Generate is a rehearsal.LoadGenerator.
func Generate(ctx context.Context, site *rehearsal.Remote) error {
	buyers, err := Join(ctx, site, ConfigFor(site))
	if err != nil {
		return err
	}
	return buyers.Play(ctx, site, nil)
}

// ConfigFor returns the configuration of a crowd that goes to the site of a rehearsal, and nowhere else.
func ConfigFor(site *rehearsal.Remote) Config {
	return Config{Frontends: []string{site.URL}, Provider: site.ProviderURL(), RehearsalKey: site.Key}.Realistic()
}

// siteTransport is an http.RoundTripper that names the rehearsal in each request, counts the polls that a cache has
// answered, and imitates a lost leader.
type siteTransport struct {
	pools
	crowd *Crowd

	mu      sync.Mutex
	answers map[string]bool // recent values of rehearsal.AnswerHeader in polls
}

const (
	answersMax = 1 << 16
	// failoverTime is the longest time without a leader that holdfast aims at.
	failoverTime = time.Second
)

func (t *siteTransport) RoundTrip(request *http.Request) (*http.Response, error) {
	if address := request.Header.Get("X-Forwarded-For"); address != "" { // it is a buyer's request to the shop
		request = request.Clone(request.Context())
		request.Header.Del("X-Forwarded-For")
		request.Header.Set(rehearsal.VisitorHeader, t.crowd.cfg.RehearsalKey+" "+address)
		if request.Method != http.MethodGet {
			timing.Sleep(request.Context(), t.untilLeaderIsBack())
		}
	}
	response, err := t.pools.RoundTrip(request)
	if err == nil && request.Method == http.MethodGet && strings.HasSuffix(request.URL.Path, "/queue") {
		t.countPoll(response.Header.Get(rehearsal.AnswerHeader))
	}
	return response, err
}

// untilLeaderIsBack returns how long a change must wait now. As after a real loss, all that have waited then arrive at once.
func (t *siteTransport) untilLeaderIsBack() time.Duration {
	plan := &t.crowd.brief.Plan
	openedAt := time.Duration(t.crowd.openedAt.Load())
	sinceLoss := time.Since(epoch) - (openedAt + plan.Window*2/5)
	if !plan.LoseLeader || openedAt == 0 || sinceLoss < 0 {
		return 0
	}
	return max(failoverTime-sinceLoss, 0)
}

func (t *siteTransport) countPoll(answer string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if answer != "" && t.answers[answer] {
		t.crowd.Live.PollsCached.Add(1)
		return
	}
	if t.answers == nil || len(t.answers) == answersMax {
		t.answers = map[string]bool{}
	}
	t.answers[answer] = true
}
