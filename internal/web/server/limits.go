package server

import (
	"bytes"
	"cmp"
	"errors"
	"io"
	"net/http"
	"time"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/apierror"
	"github.com/holdfast-db/holdfast/internal/web/overload"
)

// guard wraps a handler in the route's rate limit and the overload controller, and sends the handler's error,
// if any, as the response. It reads the request body first, so that slow uploads do not count toward the concurrency
// limit.
func (s *Server) guard(limits Limits, next Handler) http.HandlerFunc {
	return func(w http.ResponseWriter, from *http.Request) {
		r := s.NewRequest(w, from)
		handshake := r.Conn().BeginRequest()
		if !limits.handlerReads && r.ContentLength != 0 {
			s.uploads.Add(1)
			body, err := io.ReadAll(r.Body)
			s.uploads.Add(-1)
			if _, large := errors.AsType[*http.MaxBytesError](err); err != nil && !large {
				r.fail(errBodyIncomplete)
				return
			}
			r.Body = &bufferedBody{Reader: bytes.NewReader(body), end: cmp.Or(err, io.EOF)}
		}
		var shopErr error // waits for the limits, which then apply to the sender's own address
		if limits.rate == VisitorRate && limits.class != overload.Staff {
			shopErr = s.takeAddressFromShop(r)
			s.countProxy(r)
		}
		if err := s.admit(r, limits, handshake); err != nil {
			s.shed(r, err)
			return
		}
		defer s.cfg.Gate.Leave(r.class, r.Address)
		if shopErr != nil {
			r.fail(shopErr)
		} else if err := next(r); err != nil {
			r.fail(err)
		}
	}
}

// admit sets the request's class, and returns an error unless it may run. If it may, the caller must leave the gate.
func (s *Server) admit(r *Request, limits Limits, handshake overload.Handshake) error {
	if wait, ok := s.perAddress[limits.rate].Take(r.Address); !ok {
		return r.LimitExceeded(wait, "too_many_requests", "too many requests from your address; nothing was changed")
	}
	r.class = limits.class
	if r.class < limits.classMax {
		proven := s.provenClass(r)
		r.Conn().Prove(proven)
		r.class = min(max(r.class, proven), limits.classMax)
	}
	if r.class == overload.Arrival && r.Method == http.MethodGet {
		if refusal := r.Conn().Postpone(handshake); refusal != nil {
			return refusal
		}
	}
	return s.cfg.Gate.Enter(r.Context(), r.class, r.Address)
}

// Demote applies the limits of the class Arrival to a request that turns out to be a new visitor's.
func (r *Request) Demote() error {
	if r.class == overload.Arrival {
		return nil
	}
	gate := r.server.cfg.Gate
	resume := gate.Suspend(r.Address) // while it waits, it must not take the capacity of others
	defer resume()
	err := gate.Enter(r.Context(), overload.Arrival, r.Address)
	if err == nil {
		gate.Leave(overload.Arrival, r.Address)
	}
	return err
}

// Conn returns the request's connection, which may be nil.
func (r *Request) Conn() *overload.Conn { return overload.ConnOf(r.Context()) }

var errBodyIncomplete = apierror.New(http.StatusRequestTimeout, "invalid",
	"the request did not arrive completely in time; nothing was changed: send it again").WithSubcode("body_too_slow")

// bufferedBody is a request body that has already been read into memory. After the last byte, Read returns io.EOF, or
// the error that interrupted the upload.
type bufferedBody struct {
	*bytes.Reader
	end error
}

func (b *bufferedBody) Read(p []byte) (int, error) {
	n, err := b.Reader.Read(p)
	if err != nil {
		err = b.end
	}
	return n, err
}

func (b *bufferedBody) Close() error { return nil }

// LimitExceeded counts a request that exceeded a limit, and returns the error for it.
func (r *Request) LimitExceeded(wait time.Duration, subcode, message string) error {
	r.server.overLimit.Add(1)
	return &holdfast.Error{Kind: holdfast.Overloaded, Subcode: subcode, RetryAfter: wait, Message: message}
}
