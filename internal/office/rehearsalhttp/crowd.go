package rehearsalhttp

import (
	"context"
	"errors"
	"net/http"
	"time"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/office/rehearsal"
	"github.com/holdfast-db/holdfast/internal/protocol/apierror"
)

// This file serves the dashboard: it makes this frontend the load generator of a rehearsal, and tells how far one is. The crowd
// goes only to Config.PublicURL, which the operator has set, and only after the site there has confirmed the rehearsal's key.

// crowd is a rehearsal whose visitors this frontend is to simulate.
type crowd struct{ rehearsal, key string }

// reachTimeout limits the question whether the site answers at its own URL.
const reachTimeout = 5 * time.Second

var errNoCrowd = apierror.New(http.StatusConflict, "no_load_generator",
	"this server cannot reach the shop at its own URL, so nothing was started: ask the site's operator, or use the command line")

// CheckCrowd returns an error unless SendCrowd can reach the site.
func (s *Service) CheckCrowd(ctx context.Context) error {
	if s.cfg.LoadGenerator == nil || s.cfg.PublicURL == "" {
		return errNoCrowd
	}
	ctx, cancel := context.WithTimeout(ctx, reachTimeout)
	defer cancel()
	site := rehearsal.Remote{URL: s.cfg.PublicURL, Key: "none", HasEnded: func() bool { return true }}
	if _, err := site.Join(ctx, rehearsal.JoinRequest{}); !errors.Is(err, rehearsal.ErrUnknown) {
		s.cfg.Log.Warn("this frontend cannot send the crowd of a rehearsal to its public URL", "error", err)
		return errNoCrowd
	}
	return nil
}

// SendCrowd sends the visitors of a rehearsal that has just started, in the background. Call CheckCrowd first. A repeat does
// no harm, because the coordinator admits one load generator.
func (s *Service) SendCrowd(r organizer.Rehearsal) {
	next := crowd{rehearsal: r.ID, key: r.Key}
	for r.Key != "" {
		select {
		case s.crowds <- next:
			return
		case <-s.crowds: // a site runs one rehearsal at a time, so this is a repeat or has ended
		}
	}
}

// sendCrowds sends one crowd after the other until ctx ends. If one fails, the coordinator notices its silence.
func (s *Service) sendCrowds(ctx context.Context) {
	var last crowd
	for {
		select {
		case <-ctx.Done():
			return
		case next := <-s.crowds:
			if next != last {
				last = next
				s.send(ctx, next)
			}
		}
	}
}

func (s *Service) send(ctx context.Context, c crowd) {
	hasEnded := func() bool {
		r, err := s.readRunning(ctx)
		return err == nil && (r == nil || r.ID != c.rehearsal || r.Stopped)
	}
	err := s.cfg.LoadGenerator(ctx, &rehearsal.Remote{URL: s.cfg.PublicURL, Key: c.key, HasEnded: hasEnded})
	if err != nil && !errors.Is(err, rehearsal.ErrUnknown) && ctx.Err() == nil {
		s.cfg.Log.Warn("the crowd of a rehearsal has failed", "rehearsal", c.rehearsal, "error", err)
	}
}

// WaitingRoom returns that of the copy of a running rehearsal, whichever frontend is its host. It is nil while there is no
// copy, and if the read fails. The caller checks who may see it.
func (s *Service) WaitingRoom(ctx context.Context, id string) *holdfast.Queue {
	r := s.running.Load()
	if r == nil || r.ID != id || len(r.Host.Copies) == 0 {
		return nil
	}
	q, err := s.cfg.Client.Queue(ctx, holdfast.EventRef{ID: r.Host.Copies[0]}, client.AllowStale())
	if err != nil {
		return nil
	}
	return &q
}
