package server

import (
	"context"
	"crypto/sha256"
	"errors"
	"sync/atomic"
	"time"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/internal/document/brand"
	"github.com/holdfast-db/holdfast/internal/input/photo"
	"github.com/holdfast-db/holdfast/internal/process/cache"
	"github.com/holdfast-db/holdfast/internal/web/budget"
)

// This file finds the main colour of each poster once, for all dates and pages that show it.

const (
	// posterWait is how long pages wait for the colour of a new poster. After that they go without it until it is known.
	posterWait = 500 * time.Millisecond
	// posterRetry is the time from one attempt to the next, and the longest that one may take.
	posterRetry = 30 * time.Second
	posterKeep  = 30 * 24 * time.Hour
)

// posterColours has the colours of posters by the hashes of their files. The zero value is ready to use.
type posterColours struct {
	posters cache.Cache[[sha256.Size]byte, *posterColour]
}

type posterColour struct {
	colour    atomic.Pointer[brand.Colour] // nil until it is known
	waitOver  context.Context              // done when the first attempt has ended, or after posterWait
	endWait   context.CancelFunc
	nextTryAt atomic.Int64 // Unix nanoseconds
}

// known returns the colour of a poster, or nil if it has not been found yet.
func (c *posterColours) known(hash [sha256.Size]byte) *brand.Colour {
	if p, ok := c.posters.Get(hash); ok {
		return p.colour.Load()
	}
	return nil
}

// await is known for a poster that may be new. It runs find in the background, unless that was tried a moment ago.
func (c *posterColours) await(hash [sha256.Size]byte, find func(context.Context) (brand.Colour, error)) *brand.Colour {
	p, _ := c.posters.Load(context.Background(), hash, func() (*posterColour, time.Duration, error) {
		p := &posterColour{}
		p.waitOver, p.endWait = context.WithTimeout(context.Background(), posterWait)
		return p, posterKeep, nil
	})
	now := time.Now()
	due := p.nextTryAt.Load()
	isDue := p.colour.Load() == nil && now.UnixNano() >= due
	if isDue && p.nextTryAt.CompareAndSwap(due, now.Add(posterRetry).UnixNano()) {
		go func() {
			defer p.endWait()
			ctx, cancel := context.WithTimeout(context.Background(), posterRetry)
			defer cancel()
			if colour, err := find(ctx); err == nil {
				p.colour.Store(&colour)
			}
		}()
	}
	<-p.waitOver.Done()
	return p.colour.Load()
}

// imageLoader is a method of eventcache.Event that returns one of its images.
type imageLoader func(context.Context, *client.Client) (data []byte, hash [sha256.Size]byte, err error)

var errPosterReplaced = errors.New("the poster is being replaced")

// UseShowPoster gives the page the colours of the show's poster, instead of those of its date's own.
func (p *PageRequest) UseShowPoster() {
	if details := &p.Event.Spec().Details; details.Image != details.Poster() {
		p.Frame.Theme = p.Brand.Look(p.Locale)
		p.applyPoster(details.Image, p.Event.ShowImage)
	}
}

// applyPoster gives the page the colours of one of its event's images.
func (p *PageRequest) applyPoster(poster eventspec.Image, load imageLoader) {
	if poster.Width == 0 {
		return
	}
	s := p.server
	colour := s.posterColours.known(poster.Hash)
	if colour == nil && !p.View.Event.Offloaded { // a node would have to load the event's file
		visitors := budget.Party{Organization: p.View.Event.Spec.Organization, Visitors: true}
		colour = s.posterColours.await(poster.Hash, func(ctx context.Context) (brand.Colour, error) {
			return s.findPosterColour(ctx, visitors, poster, load)
		})
	}
	if colour != nil {
		p.Frame.Theme = p.Frame.Theme.WithPoster(*colour)
	}
}

func (s *Server) findPosterColour(ctx context.Context, party budget.Party, poster eventspec.Image,
	load imageLoader) (colour brand.Colour, _ error) {
	data, hash, err := load(ctx, s.cfg.Client)
	if err != nil {
		return colour, err
	}
	if hash != poster.Hash {
		return colour, errPosterReplaced
	}
	err = s.cfg.Budget.Do(ctx, party, budget.Image, photo.FitBytes(data), func() error {
		colour, _ = photo.MainColour(data) // a damaged image stays so, and counts as black
		return nil
	})
	return colour, err
}
