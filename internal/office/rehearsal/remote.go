package rehearsal

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"time"

	"github.com/holdfast-db/holdfast/internal/process/timing"
)

// This file carries the calls of Site over HTTP, through the site's public URL.

// Path is followed by a rehearsal's key, and then by /join, /progress, /results, or ProviderPath.
const Path = "/api/v1/rehearsals/"

// ProviderPath is where the test payment provider is.
const ProviderPath = "/provider"

// The limits of a request to the coordinator, in bytes and in values as package jsonsize counts them.
const (
	// DeliveryBytesMax is what proxies allow by default.
	DeliveryBytesMax  = 1 << 20
	DeliveryValuesMax = 32 * itemsPerPart // enough if orders have 16 seats on average
	// MessageBytesMax and MessageValuesMax apply to the other requests.
	MessageBytesMax  = 1 << 10
	MessageValuesMax = 16
)

// The headers of the crowd's requests for the copy, and of their responses.
const (
	// VisitorHeader has the key, a space, and the visitor's imagined IPv4 address, for which the site's limits then count.
	VisitorHeader = "Holdfast-Rehearsal"
	// AnswerHeader is different in each response of a frontend. So a value that repeats has come from a cache.
	AnswerHeader = "Holdfast-Answer"
)

// Remote is the coordinator of a rehearsal on a site. It is safe for concurrent use.
type Remote struct {
	URL string // of the site
	Key string
	// HasEnded, which may be nil, lets Join give up at once on a rehearsal that has failed to begin.
	HasEnded func() bool
}

// A LoadGenerator sends the whole crowd of a rehearsal to its site. It returns when the site has the results, or has ended
// the rehearsal.
type LoadGenerator func(context.Context, *Remote) error

// ErrUnknown means that the site has no running rehearsal with the key.
var ErrUnknown = errors.New("the site runs no such rehearsal")

// ProviderURL returns the URL of the test payment provider.
func (r *Remote) ProviderURL() string { return r.URL + Path + r.Key + ProviderPath }

// Join implements Site. It gives the site SilenceMax to learn of the rehearsal, and to make the copy.
func (r *Remote) Join(ctx context.Context, in JoinRequest) (out Brief, err error) {
	for began := time.Now(); ; {
		err = r.call(ctx, "join", in, &out)
		if !errors.Is(err, ErrUnknown) || r.HasEnded != nil && r.HasEnded() {
			return out, err
		}
		if time.Since(began) > SilenceMax || !timing.Sleep(ctx, retryDelay) {
			return out, err
		}
	}
}

// Progress implements Site.
func (r *Remote) Progress(ctx context.Context, in ProgressRequest) (out Progress, _ error) {
	return out, r.call(ctx, "progress", in, &out)
}

// Deliver implements Site.
func (r *Remote) Deliver(ctx context.Context, in Delivery) (out Progress, _ error) {
	return out, r.call(ctx, "results", in, &out)
}

const (
	retryDelay = 250 * time.Millisecond
	tryTimeout = 10 * time.Second
	// briefBytesMax has room for the largest description of an event. datesToCopy keeps those of a show within it.
	briefBytesMax = 16 << 20
)

// call repeats a request for up to SilenceMax while the site does not answer.
func (r *Remote) call(ctx context.Context, action string, in, out any) error {
	body, err := json.Marshal(in)
	if err != nil {
		return err
	}
	for began := time.Now(); ; {
		final, err := r.try(ctx, action, body, out)
		if final || time.Since(began) > SilenceMax || !timing.Sleep(ctx, retryDelay) {
			return err
		}
	}
}

func (r *Remote) try(ctx context.Context, action string, body []byte, out any) (final bool, _ error) {
	ctx, cancel := context.WithTimeout(ctx, tryTimeout)
	defer cancel()
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, r.URL+Path+r.Key+"/"+action, bytes.NewReader(body))
	if err != nil {
		return true, fmt.Errorf("%q is not the URL of a site", r.URL)
	}
	request.Header.Set("Content-Type", "application/json")
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		final = action == "join" && ctx.Err() == nil                                  // so early, a wrong address is likelier than an outage
		return final, fmt.Errorf("%s does not answer: %w", r.URL, errors.Unwrap(err)) // the wrapper has the key
	}
	defer response.Body.Close()
	answer := json.NewDecoder(io.LimitReader(response.Body, briefBytesMax))
	switch response.StatusCode {
	case http.StatusOK:
		err := answer.Decode(out)
		return err == nil, err
	case http.StatusNotFound:
		return true, ErrUnknown
	}
	var failure struct{ Error struct{ Message string } }
	_ = answer.Decode(&failure) // a proxy's answer has no message
	final = response.StatusCode < http.StatusInternalServerError && response.StatusCode != http.StatusTooManyRequests
	return final, fmt.Errorf("%s answers %s %s", r.URL, response.Status, failure.Error.Message)
}
